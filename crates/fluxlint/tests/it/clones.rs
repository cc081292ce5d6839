//! `--clone`: Git sources that are read from a clone, at the reference that they name.

use testkit::{TempRepo, git};

use crate::common::{ROOT, run_in, tree};
use crate::packaging::theme;

const URL: &str = "https://git.example.org/team/shop.git";

/// A repository whose revisions differ in a colour, and a clone of it.
struct Team {
    origin: TempRepo,
    clone: TempRepo,
    first: String,
}

impl Team {
    fn new(clone_flags: &[&str]) -> Self {
        let origin = tree(&[("deploy/kustomization.yaml", "resources: [theme.yaml]\n")]);
        let first = paint(&origin, "amber");
        origin.git(&["tag", "v1.9.0"]);
        paint(&origin, "beige");
        origin.git(&["tag", "-a", "-m", "annotated", "v1.10.0"]);
        paint(&origin, "coral");
        origin.git(&["tag", "v2.0.0"]);
        origin.git(&["branch", "v1.9.0"]);
        paint(&origin, "denim");
        origin.git(&["config", "uploadpack.allowFilter", "true"]);

        let clone = TempRepo::new();
        let from = format!("file://{}", origin.path().display());
        git(
            clone.path(),
            &[&["clone", "-q"], clone_flags, &[&from, "."]].concat(),
        );
        clone.git(&[
            "remote",
            "set-url",
            "origin",
            "git@git.example.org:team/shop",
        ]);
        Team {
            origin,
            clone,
            first,
        }
    }

    /// Runs a command with the clone, and returns all that it prints.
    fn run(&self, fleet: &TempRepo, args: &[&str]) -> String {
        let flag = format!("--clone={}", self.clone.path().display());
        let (_, stdout, stderr) = run_in(fleet, &[args, &[&flag]].concat());
        stdout + &stderr
    }

    /// Reviews a change of `spec.ref`.
    fn promote(&self, old: &str, new: &str) -> String {
        let fleet = fleet(old);
        fleet.commit();
        fleet.write("cluster/shop.yaml", tenant(new));
        self.run(&fleet, &["review", "--base=HEAD", "--format=json"])
    }
}

fn paint(repo: &TempRepo, colour: &str) -> String {
    repo.write("deploy/theme.yaml", theme(colour));
    repo.commit()
}

fn tenant(reference: &str) -> String {
    ROOT.replace(" name: flux-system", " name: shop")
        .replace("./cluster", "./deploy")
        .replace("https://git.example.org/fleet.git", URL)
        .replace("branch: main", &format!("{{{reference}}}"))
}

fn fleet(reference: &str) -> TempRepo {
    tree(&[
        ("cluster/root.yaml", ROOT),
        ("cluster/shop.yaml", &tenant(reference)),
    ])
}

fn answer(review: &str) -> serde_json::Value {
    serde_json::from_str::<serde_json::Value>(review).expect(review)["verdict"].take()
}

#[test]
fn references_resolve_as_in_source_controller() {
    for flags in [&[][..], &["--bare"]] {
        let team = Team::new(flags);
        let commit = format!("commit: '{}', name: refs/tags/v2.0.0", team.first);

        for (reference, colour) in [
            ("branch: main", "denim"),
            ("branch: v1.9.0", "coral"),
            ("semver: 1.x, branch: main", "beige"),
            ("tag: v1.9.0, semver: 1.x", "amber"),
            ("name: refs/tags/v1.10.0, tag: v1.9.0", "beige"),
            (&commit, "amber"),
        ] {
            let printed = team.run(&fleet(reference), &["render"]);
            assert!(printed.contains(colour), "{reference}: {printed}");
        }
    }
}

#[test]
fn a_branch_has_only_what_was_pushed() {
    let team = Team::new(&[]);
    paint(&team.clone, "ebony");
    team.clone.git(&["branch", "unpushed"]);

    assert!(
        team.run(&fleet("branch: main"), &["render"])
            .contains("denim")
    );
    assert!(
        team.promote("branch: main", "branch: unpushed")
            .contains("has no branch unpushed")
    );
}

#[test]
fn a_remote_base_is_read_at_its_ref() {
    let team = Team::new(&[]);
    for (query, colour) in [
        ("?ref=v1.10.0", "beige"),
        ("?ref=main", "denim"),
        ("", "denim"),
    ] {
        let file = format!("resources:\n- root.yaml\n- {URL}//deploy{query}\n");
        let fleet = tree(&[
            ("cluster/root.yaml", ROOT),
            ("cluster/kustomization.yaml", &file),
        ]);

        let printed = team.run(&fleet, &["render"]);
        assert!(printed.contains(colour), "{query}: {printed}");
    }
}

#[test]
fn a_promotion_compares_both_tags() {
    let review = Team::new(&[]).promote("tag: v1.9.0", "tag: v2.0.0");
    assert_eq!(answer(&review), "safe", "{review}");
    assert!(
        review.contains("amber") && review.contains("coral"),
        "{review}"
    );
}

#[test]
fn what_a_clone_lacks_is_not_proven() {
    let commit = format!("commit: {}", "a".repeat(40));
    for (flags, reference, reason) in [
        (&[][..], "tag: v2.0.1", "has no tag v2.0.1; closest"),
        (&[], "semver: 3.x", "has no tag that satisfies 3.x"),
        (&[], &commit, "has no commit aaaa"),
        (&["--depth=2"], "semver: 2.x", "is shallow"),
        (&["--filter=blob:none"], "tag: v2.0.0", "cannot read commit"),
    ] {
        let review = Team::new(flags).promote("branch: main", reference);
        assert_eq!(answer(&review), "not-proven", "{review}");
        assert!(review.contains(reason), "{reason}: {review}");
    }
}

#[test]
fn a_clone_without_a_remote_needs_the_url() {
    let (team, fleet) = (Team::new(&[]), fleet("tag: v2.0.0"));
    let render = |value: &str| run_in(&fleet, &["render", "--clone", value]);
    let directory = team.origin.path().display().to_string();

    assert!(render(&directory).2.contains("--clone URL="));
    assert!(render("cluster").2.contains("not the root of a Git clone"));
    assert!(render(&format!("{URL}={directory}")).1.contains("coral"));
    assert!(
        !render(&format!("{URL}/other={directory}"))
            .1
            .contains("coral")
    );
}
