//! Reviews of a clone that lacks a Git object.

use engine::{Error, OpenOptions, Project, RenderOptions};
use review::{Request, Verdict};
use testkit::TempRepo;

use crate::fixture::*;
use crate::merges::{behind, replace};

fn fleet() -> String {
    repository(&local_release("1.0.0"))
        + "=== chart/values.yaml\nsize: 1\n=== apps/web.yaml\n"
        + &web("Always")
        + "=== setup.sh\necho one\n=== docs/sample.yaml\nkey: value\n"
}

/// Reviews an edit while the object of `path` in `main` is missing.
fn review_without(repo: &TempRepo, path: &str) -> Result<Outcome, Error> {
    replace(repo, "apps/web.yaml", "Always", "Never");
    let id = repo.git(&["rev-parse", &format!("main:{path}")]);
    std::fs::remove_file(repo.join(format!(".git/objects/{}/{}", &id[..2], &id[2..]))).unwrap();

    let head = Project::open(&OpenOptions::directory(repo.path()))?;
    let request = Request::against(head, "main")?;
    let reviewed = review::internal::run(&request, &RenderOptions::default())?;
    Ok(Outcome::of(&reviewed.review))
}

fn current(files: &str) -> TempRepo {
    let repo = TempRepo::from_text(files);
    repo.commit();
    repo
}

#[test]
fn a_file_that_is_only_searched_is_named() {
    let edited_by_both = behind(&fleet(), |main| main.write("setup.sh", "echo two\n"));
    edited_by_both.write("setup.sh", "echo three\n");

    for repo in [current(&fleet()), edited_by_both] {
        let outcome = review_without(&repo, "setup.sh").unwrap();
        outcome
            .assert(Verdict::Safe, false)
            .says("no build reads them: setup.sh");
    }
}

#[test]
fn a_file_that_may_define_a_cluster_must_be_checked_out() {
    let outcome = review_without(&current(&fleet()), "docs/sample.yaml").unwrap();
    outcome
        .assert(Verdict::Safe, false)
        .says("docs/sample.yaml");

    let root = "clusters/other/root.yaml";
    let files = fleet() + &cluster("other", "path: ./apps");
    assert!(review_without(&current(&files), root).is_err());

    // Without its root, nothing shows that the directory is a cluster.
    let repo = behind(&files, |main| {
        replace(main, root, "", "# Edited\n");
        main.git(&["rm", "-q", "clusters/other/apps.yaml"]);
    });
    let outcome = review_without(&repo, root).unwrap();
    outcome.assert(Verdict::NotProven, true).says(root);
}

#[test]
fn a_file_that_a_build_reads_ends_the_run() {
    let files = fleet() + &config("rules: {}");
    for path in [
        ".fluxlint.yaml",
        "apps/web.yaml",
        "chart/Chart.yaml",
        "chart/templates/all.yaml",
        "chart/values.yaml",
    ] {
        let edited = behind(&files, |main| replace(main, path, "", "# Edited\n"));
        for repo in [current(&files), edited] {
            let error = review_without(&repo, path).err().expect(path).to_string();
            assert!(
                error.contains(&format!("{path} is missing or corrupt")),
                "{error}"
            );
        }
    }
}
