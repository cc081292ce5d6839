//! Reviews of a branch that is behind its target.

use engine::{OpenOptions, Project};
use review::{Request, Verdict};
use serde_json::json;
use testkit::TempRepo;

use crate::fixture::*;

const ACCOUNT: &str =
    "apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: runner, namespace: default}\n";

/// Commits `files`, and then the edits of `main`. Checks out `topic` at the first commit.
pub fn behind(files: &str, edit_main: impl FnOnce(&TempRepo)) -> TempRepo {
    let repo = TempRepo::from_text(files);
    let first = repo.commit();
    edit_main(&repo);
    repo.commit();
    repo.git(&["checkout", "-qb", "topic", &first]);
    repo
}

pub fn against_main(options: &OpenOptions) -> Request {
    Request::against(Project::open(options).unwrap(), "main").unwrap()
}

pub fn replace(repo: &TempRepo, path: &str, old: &str, new: &str) {
    repo.write(path, repo.read(path).replacen(old, new, 1));
}

fn request_of(repo: &TempRepo) -> Request {
    against_main(&OpenOptions::directory(repo.path()))
}

fn review_of(repo: &TempRepo) -> Outcome {
    run(&request_of(repo))
}

fn merged_text(repo: &TempRepo, path: &str) -> String {
    let bytes = request_of(repo).head.tree().read(path).unwrap();
    String::from_utf8(bytes.to_vec()).unwrap()
}

#[test]
fn a_removal_deletes_the_claim_that_the_target_has_added() {
    let repo = behind(&repository(&web("Always")), |main| {
        main.write("apps/claim.yaml", claim("data"));
    });
    repo.git(&["rm", "-q", "clusters/main/apps.yaml"]);

    let objects = repo.git(&["count-objects"]);
    let outcome = review_of(&repo);
    outcome.assert(Verdict::Unsafe, true).says("default/data");
    outcome.says("lacks 1 newer commit of main, so the merge was reviewed");
    assert_eq!(repo.git(&["count-objects"]), objects);

    let [merge_base, target] = ["HEAD", "main"].map(|name| repo.git(&["rev-parse", name]));
    assert_eq!(request_of(&repo).base.revision(), Some(&*target));
    assert_eq!(
        outcome.json["base"],
        json!({"reference": "main", "commit": merge_base, "newerCommits": 1, "mergedInto": target})
    );

    // The approval survives an update of the branch.
    repo.commit();
    repo.git(&["merge", "-q", "--no-edit", "main"]);
    assert_eq!(review_of(&repo).words(), outcome.words());
}

#[test]
fn a_revision_cannot_use_what_the_target_has_deleted() {
    let files = repository(&web("Always")) + "=== apps/account.yaml\n" + ACCOUNT;
    let repo = behind(&files, |main| {
        main.git(&["rm", "-q", "apps/account.yaml"]);
    });
    repo.write(
        "apps/all.yaml",
        web("Always") + "      serviceAccountName: runner\n",
    );
    repo.commit();
    repo.git(&["checkout", "-q", "main"]);

    let mut options = OpenOptions::directory(repo.path());
    options.revision = Some("topic".into());
    run(&against_main(&options))
        .assert(Verdict::Unsafe, true)
        .says("runner");
}

#[test]
fn a_conflict_is_compared_with_the_merge_base_whatever_the_driver() {
    let files = repository(&web("Always")) + "=== .gitattributes\n*.yaml merge=mark\n";
    let repo = behind(&files, |main| main.write("apps/all.yaml", web("Never")));
    let driver = format!("touch {}", repo.join("driver-ran").display());
    repo.git(&["config", "merge.mark.driver", &driver]);
    repo.write("apps/all.yaml", web("IfNotPresent"));

    let outcome = review_of(&repo);
    outcome.assert(Verdict::Safe, false).says("Always");
    outcome.says("conflicts in apps/all.yaml, so it was compared with the merge base");
    assert!(outcome.json["base"]["mergedInto"].is_null());
    assert!(!repo.join("driver-ran").exists());
}

#[test]
fn findings_and_fixes_are_in_the_files_of_the_change() {
    let files = repository(&config_map("ports", "http: '80'")).replace("=== ", "=== fleet/")
        + "=== .gitattributes\n*.yaml text\n";
    let repo = behind(&files, |main| {
        main.git(&["mv", "fleet/apps/all.yaml", "fleet/apps/ports.yaml"]);
        replace(main, "fleet/apps/ports.yaml", "---", "# One\n# Two\n---");
    });

    for ending in ["\n", "\r\n"] {
        let own = |data| config_map("ports", data).replace('\n', ending);
        let mut text = own("http: 81");
        repo.write("fleet/apps/all.yaml", &text);

        let outcome = run(&against_main(&OpenOptions::directory(repo.join("fleet"))));
        outcome
            .says("so the merge was reviewed")
            .says("fleet/apps/all.yaml:5");

        let edits = outcome.json["findings"][0]["fix"].as_array().unwrap();
        for fix in edits.iter().rev() {
            assert_eq!(fix["file"], "fleet/apps/all.yaml");
            let [start, end] = ["start", "end"].map(|key| fix[key].as_u64().unwrap() as usize);
            text.replace_range(start..end, fix["text"].as_str().unwrap());
        }
        assert_eq!(text, own("http: \"81\""));
    }
}

#[test]
fn an_edit_follows_the_most_similar_file() {
    let repo = behind(&repository(&web("Always")), |main| {
        main.write("apps/all.yaml", web("Never"));
    });
    repo.git(&["rm", "-q", "apps/all.yaml"]);
    repo.write("apps/moved.yaml", format!("# Moved\n{}", web("Always")));
    for name in ["api", "jobs", "proxy", "worker"] {
        repo.write(
            format!("apps/{name}.yaml"),
            web("Always").replacen("web", name, 3),
        );
    }

    assert_eq!(
        merged_text(&repo, "apps/moved.yaml"),
        format!("# Moved\n{}", web("Never"))
    );
}

#[test]
fn the_settings_of_the_target_apply_and_are_no_edit() {
    let repo = behind(&repository(&web("Always")), |main| {
        main.write("vendor/index.json", "{}");
        let settings = "rules: {FL-D039: error}\nsources: {mirrors: [{path: vendor}]}\n";
        main.write(".fluxlint.yaml", settings);
    });
    replace(&repo, "apps/all.yaml", "spec:\n", "spec:\n  replicas: 0\n");

    let outcome = review_of(&repo);
    outcome.assert(Verdict::Unsafe, true);
    assert_eq!(outcome.rules("findings"), ["FL-D039"]);
    assert!(!outcome.markdown.contains(".fluxlint.yaml"));
}

#[test]
fn reverts_survive_several_merge_bases() {
    let files = repository(&web("Always")) + "=== a\nold\n=== b\nold\n";
    let repo = behind(&files, |main| main.write("a", "new\n"));
    repo.write("b", "new\n");
    let own = repo.commit();
    repo.git(&["merge", "-q", "--no-edit", "main"]);
    repo.git(&["checkout", "-q", "main"]);
    repo.git(&["merge", "-q", "--no-edit", &own]);
    repo.git(&["checkout", "-q", "topic"]);

    repo.write("a", "old\n");
    repo.write("b", "old\n");
    assert_eq!(
        ["a", "b"].map(|path| merged_text(&repo, path)),
        ["old\n"; 2]
    );
}

#[test]
fn a_path_cannot_be_a_file_and_a_directory() {
    let repo = behind(&repository(&web("Always")), |main| {
        main.write("notes", "one")
    });
    repo.write("notes/first", "two");
    assert_eq!(review_of(&repo).json["base"]["conflicts"], json!(["notes"]));
}

#[test]
fn the_links_and_submodules_of_the_target_are_no_change() {
    let repo = TempRepo::from_text(&repository(&web("Always")));
    let first = repo.commit();
    let blob = repo.git(&["rev-parse", "HEAD:apps/all.yaml"]);
    for entry in [
        format!("120000,{blob},a/link"),
        format!("160000,{first},b/module"),
    ] {
        repo.git(&["update-index", "--add", "--cacheinfo", &entry]);
    }
    repo.git(&["commit", "-qm", "Add a link and a submodule"]);
    repo.git(&["checkout", "-qfb", "topic", &first]);
    repo.write("apps/all.yaml", web("Never"));

    let outcome = review_of(&repo);
    outcome.says("so the merge was reviewed");
    assert_eq!(outcome.json["checked"]["changed"], 1);
}
