//! The search for the commit in which a stop began.

use super::*;

fn apps(policy: &str) -> History {
    History::new(&repository(
        &(web(policy) + &config_map("counter", "count: x") + MORE),
    ))
}

#[test]
fn a_fault_is_followed_through_many_edits_of_its_file() {
    let mut history = apps("Always");
    history
        .commit(&[(MORE, &claim("data"))])
        .commit(&[BREAK])
        .commit(&[(&claim("data"), "")]);
    for _ in 0..30 {
        history.commit(&[("count: x", "count: xx")]);
    }
    history.commit(&[REPAIR]).review().loses_claim();
}

#[test]
fn one_working_commit_between_two_equal_faults_counts() {
    // The second fault has no line that could be followed.
    let unnamed = ("- name: app\n", "-\n");
    for fault in [BREAK, unnamed] {
        let repair = if fault == BREAK {
            REPAIR
        } else {
            (" -\n", " - name: app\n")
        };
        let mut history = apps("Always");
        history
            .commit(&[fault])
            .commit(&[repair, (MORE, &claim("data"))])
            .commit(&[fault]);
        history.commit(&[(&claim("data"), "")]).commit(&[]);
        history.commit(&[repair]).review().loses_claim();
    }
}

#[test]
fn one_fault_can_follow_on_another() {
    let mut history = apps("Always");
    history
        .commit(&[(MORE, &claim("data"))])
        .commit(&[(&claim("data"), "- broken\n")]);
    history.commit(&[("- broken\n", ""), BREAK]);
    history.commit(&[REPAIR]).review().loses_claim();
}

#[test]
fn the_base_counts_if_no_commit_applies() {
    let mut history = apps("Sometimes");
    history.commit(&[(MORE, &claim("data"))]);
    history
        .commit(&[REPAIR, (&claim("data"), "")])
        .review()
        .loses_claim()
        .says("was not found");
}

#[test]
fn a_shallow_clone_is_named() {
    let mut history = apps("Always");
    history.commit(&[BREAK]).commit(&[REPAIR]);

    let base = history.repo.git(&["rev-parse", "HEAD~1"]);
    history.repo.write(".git/shallow", base + "\n");
    let first = history.repo.git(&["cat-file", "-p", "HEAD~1"]);
    let first = first
        .lines()
        .find_map(|line| line.strip_prefix("parent "))
        .unwrap();
    std::fs::remove_file(history.repo.join(format!(
        ".git/objects/{}/{}",
        &first[..2],
        &first[2..]
    )))
    .unwrap();

    history.review().is_safe().says("shallow clone");
}

#[test]
fn a_faulty_file_can_be_unlisted_for_a_while() {
    let files = format!(
        "{}{MORE}=== apps/web.yaml\n{}=== apps/kustomization.yaml\nresources: [all.yaml, web.yaml]\n",
        worker(),
        web("Always")
    );
    let (unlist, list) = ((", web.yaml]", "]"), ("all.yaml]", "all.yaml, web.yaml]"));

    let mut history = History::new(&repository(&files));
    history
        .commit(&[BREAK])
        .commit(&[unlist])
        .commit(&[(MORE, &claim("data"))])
        .commit(&[list]);
    history
        .commit(&[(&claim("data"), "")])
        .commit(&[unlist])
        .review()
        .loses_claim();
}

#[test]
fn a_removed_api_stops_a_component_only_since_the_upgrade() {
    let level = "---\napiVersion: flowcontrol.apiserver.k8s.io/v1beta3\nkind: PriorityLevelConfiguration\n\
        metadata: {name: low}\nspec: {type: Limited, limited: {limitResponse: {type: Reject}}}\n";
    let mut history =
        History::new(&(repository(&(worker() + MORE + MORE)) + &config("kubeVersion: '1.31'")));
    history
        .commit(&[(MORE, level)])
        .commit(&[(MORE, &claim("data"))])
        .commit(&[("1.31", "1.32")]);
    history
        .commit(&[("v1beta3", "v1"), (&claim("data"), "")])
        .review()
        .loses_claim();
}

#[test]
fn an_unknown_commit_of_the_parent_is_named() {
    let store = kustomization("store", "") + "=== store/all.yaml\n" + &worker();
    let mut history = History::new(&repository(&(web("Sometimes") + &store)));
    history
        .commit(&[UPDATE])
        .review()
        .is_safe()
        .says("flux-system/apps is compared with the base");
}
