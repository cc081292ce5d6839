//! The suppressions that the base has already.

use lint::Severity;
use review::{Policy, Verdict};

use crate::fixture::*;

/// Returns changes that a suppression of the base hides, each with its rule.
fn serious_changes(is_permanent: bool) -> [(String, &'static str); 3] {
    let marker = if is_permanent { "permanent: " } else { "" };
    let entry = |rule: &str| {
        config(&format!(
            "ignore: [{{rule: {rule}, reason: earlier, permanent: {is_permanent}}}]"
        ))
    };

    let upgrade = database(&format!(
        "«16|17» # fluxlint: ignore FL-D035 {marker}dumped"
    ));
    let loss = format!("{}«{}|»", config_map("a", ""), claim("data"));
    let other_mode = claim("data").replace("ReadWriteOnce", "«ReadWriteOnce|ReadWriteMany»");
    [
        (repository(&upgrade), "FL-D035"),
        (repository(&loss) + &entry("FL-D013"), "FL-D013"),
        (repository(&other_mode) + &entry("FL-D002"), "FL-D002"),
    ]
}

/// Accepts FL-D041 too, which holds these changes for an unchecked image or for being no update.
fn automerge_of(change: &str, words: &[String]) -> Outcome {
    let mut accepted = review(change, automerge()).words();
    accepted.retain(|word| word.starts_with("FL-D041"));
    accepted.extend_from_slice(words);
    review(change, accepting(automerge(), &accepted))
}

#[test]
fn an_earlier_suppression_of_something_serious_needs_a_look() {
    let mut strict = Policy::default();
    strict.fail_on = Severity::Warning;

    for (change, rule) in serious_changes(false) {
        let outcome = review(&change, strict.clone());
        outcome
            .assert(Verdict::Check, false)
            .says("an earlier suppression hides 1 new");
        assert_eq!(outcome.rules("silenced"), [rule]);
        assert!(outcome.json["silenced"][0]["by"].is_string());

        automerge_of(&change, &[]).assert(Verdict::Check, true);
        automerge_of(&change, &outcome.words()).assert(Verdict::Safe, false);
    }
}

#[test]
fn a_permanent_suppression_is_only_named() {
    for (change, rule) in serious_changes(true) {
        let outcome = automerge_of(&change, &[]);
        outcome.assert(Verdict::Safe, false);
        assert_eq!(outcome.rules("silenced"), [rule]);
    }
}

#[test]
fn a_change_cannot_make_an_earlier_suppression_permanent_for_itself() {
    let comment = database("«16|17» # fluxlint: ignore FL-D035 «|permanent: »dumped");
    let loss = format!("{}«{}|»", config_map("a", ""), claim("data"));
    let entry = config("ignore: [{rule: FL-D013, reason: earlier«|, permanent: true»}]");

    for change in [repository(&comment), repository(&loss) + &entry] {
        automerge_of(&change, &[]).assert(Verdict::Check, true);
    }
}

#[test]
fn an_earlier_suppression_of_anything_else_is_only_named() {
    let change = repository(&web("«Always|Sometimes» # fluxlint: ignore FL-V004 later"));
    automerge_of(&change, &[])
        .assert(Verdict::Safe, false)
        .says("silenced: FL-V004 ")
        .says("(by the comment at apps/all.yaml:14)");
}

#[test]
fn a_suppressed_finding_that_the_base_has_too_is_not_named() {
    let old = web("Sometimes # fluxlint: ignore FL-V004 later");
    let outcome = plain_review(&repository(&(old + &config_map("a", "a: «b|c»"))));
    assert!(outcome.rules("silenced").is_empty(), "{}", outcome.markdown);
}

#[test]
fn a_comment_that_moves_to_another_cluster_or_container_is_the_changes_own() {
    const COMMENT: &str = " # fluxlint: ignore FL-V004 permanent: a test";
    let leaves = format!("«Sometimes{COMMENT}|Always»");
    let arrives = format!("«Always|Sometimes{COMMENT}»");

    let clusters = [("test", &leaves), ("production", &arrives)].map(|(name, policy)| {
        cluster(name, &format!("path: ./{name}")) + &format!("=== {name}/all.yaml\n{}", web(policy))
    });
    let sidecar = format!(
        "        - image: proxy:1\n          imagePullPolicy: {arrives}\n          name: proxy\n"
    );

    for change in [clusters.concat(), repository(&(web(&leaves) + &sidecar))] {
        automerge_of(&change, &[])
            .assert(Verdict::Check, true)
            .says("adds a suppression comment");
    }
}

#[test]
fn a_silenced_note_is_listed_and_holds_nothing() {
    let pod = deployment(
        "web",
        &[
            "image: web:1",
            "securityContext: {privileged: «false|true»}",
        ],
    );

    for settings in [
        "ignore: [{rule: FL-D037, reason: fine}]",
        "«|rules: {FL-D037: off}»",
    ] {
        let outcome = automerge_of(&(repository(&pod) + &config(settings)), &[]);
        outcome.assert(Verdict::Safe, false);
        assert_eq!(outcome.rules("silenced"), ["FL-D037"]);
    }
}
