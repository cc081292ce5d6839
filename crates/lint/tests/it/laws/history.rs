//! The laws about commits that Flux has not applied.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::process::Command;

use engine::{OpenOptions, Project, RenderOptions};
use report::internal::review::Review;
use review::{Policy, Request, Verdict};
use serde_json::json;
use testkit::{Random, TempRepo};

use super::{Change, MAIN, cache_in_memory, for_each_change, to_json};
use crate::fixture::Files;

/// A file of the root that has nothing to do with any example.
const EXTRA: &str = "clusters/main/zz-extra.yaml";

const VALID: &str =
    "{apiVersion: v1, kind: ConfigMap, metadata: {name: zz-extra, namespace: flux-system}}\n";
const REJECTED: &str = "{apiVersion: v1, kind: ConfigMap, metadata: {name: zz-extra, namespace: flux-system}, data: {a b: c}}\n";
const MALFORMED: &str = "{apiVersion: v1\n";
const FAILING_CHILD: &str = "{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, \
    metadata: {name: zz-extra, namespace: flux-system}, \
    spec: {interval: 5m, prune: true, path: ./zz-extra, sourceRef: {kind: GitRepository, name: flux-system}}}\n";

/// The rules about an edit to a file. They report it in the commit that makes it, whether that
/// arrives or not.
const ABOUT_EDITS: [&str; 5] = ["FL-D027", "FL-D028", "FL-D029", "FL-G009", "FL-V014"];

/// A repair is welcome: reverting a change that never applied adds no objection.
#[test]
fn a_revert_adds_no_objection() {
    for_each_change(|mut change, random| {
        let Some(fault) = change.stop_of_root(random) else {
            return Ok(());
        };

        let (base, broken) = (with(&change.base, VALID), with(&change.head, fault));
        let revert = review_last(&[&base, &broken, &base], &cache_in_memory());
        if revert.verdict == Verdict::Safe {
            return Ok(());
        }
        Err(revert.markdown())
    });
}

/// An old fault excuses nothing: adding one to both revisions never improves the answer.
#[test]
fn an_old_fault_excuses_nothing() {
    for_each_change(|mut change, random| {
        change.configure(&|config| config["entrypoints"] = json!([MAIN]));
        let options = cache_in_memory();
        let alone = change.with(VALID).review(&Policy::default(), &options);
        if alone.verdict == Verdict::Safe {
            return Ok(());
        }

        // The fault is either as old as the repository, or as old as the base.
        let faulty = change.with(random.pick(&[REJECTED, FAILING_CHILD]));
        let beside = if random.once_in(2) || change.has_cluster_file() {
            faulty.review(&Policy::default(), &options)
        } else {
            review_last(
                &[&with(&change.base, VALID), &faulty.base, &faulty.head],
                &options,
            )
        };

        if beside.verdict >= alone.verdict && beside.fails >= alone.fails {
            return Ok(());
        }
        Err(format!("{}\n{}", alone.markdown(), beside.markdown()))
    });
}

/// Steps add up: the commit that lifts a stop gets the findings of those that wait behind it.
#[test]
fn a_repair_reports_what_it_releases() {
    for_each_change(|mut change, random| {
        let Some(fault) = change.stop_of_root(random) else {
            return Ok(());
        };

        let options = cache_in_memory();
        let (sum, waiting) = (change.with(VALID), change.with(fault));
        let expected = sum.review(&Policy::default(), &options);
        let repair = review_last(
            &[&sum.base, &waiting.base, &waiting.head, &sum.head],
            &options,
        );

        // If the example has a stop of its own, the last commit releases nothing.
        let rows = to_json(&expected)["changes"]
            .as_array()
            .cloned()
            .unwrap_or_default();
        let is_stopped = rows.iter().any(|row| row.get("blockedBy").is_some());
        let (wanted, reported) = (problems(&expected), problems(&repair));
        if wanted == reported || is_stopped && reported.is_subset(&wanted) {
            return Ok(());
        }
        Err(format!("{}\n{}", expected.markdown(), repair.markdown()))
    });
}

/// Returns the rule and the severity of each finding about the cluster.
fn problems(review: &Review) -> BTreeSet<String> {
    let findings = to_json(review)["findings"]
        .as_array()
        .cloned()
        .unwrap_or_default();
    findings
        .iter()
        .filter(|it| !ABOUT_EDITS.iter().any(|rule| it["rule"] == *rule))
        .map(|it| format!("{} {}", it["rule"], it["severity"]))
        .collect()
}

impl Change {
    fn has_cluster_file(&self) -> bool {
        self.head.contains_key("cluster.yaml")
    }

    /// Whether a file has Flux objects that the root does not list. Edits to it wait for nothing.
    fn is_applied_by_hand(&self, path: &str) -> bool {
        let (directory, name) = path.rsplit_once('/').unwrap_or_default();
        let is_unlisted = |files: &Files| {
            let list = files.get("clusters/main/kustomization.yaml");
            let has_flux = files
                .get(path)
                .is_some_and(|text| text.contains("toolkit.fluxcd.io"));
            has_flux && list.is_some_and(|list| !list.contains(name))
        };
        directory == MAIN
            && name != "kustomization.yaml"
            && is_unlisted(&self.base)
            && is_unlisted(&self.head)
    }

    /// Returns the same change, with a text as [`EXTRA`] in both revisions.
    fn with(&self, extra: &str) -> Change {
        Change {
            base: with(&self.base, extra),
            head: with(&self.head, extra),
            ..self.clone()
        }
    }

    /// Returns a fault that stops the root, if the whole change waits behind that. Other components
    /// go on reading their own files.
    fn stop_of_root(&mut self, random: &mut Random) -> Option<&'static str> {
        let paths = self.base.keys().chain(self.head.keys());
        let mut changed = paths.filter(|path| self.base.get(*path) != self.head.get(*path));
        let waits = |path: &String| path.starts_with(MAIN) && !self.is_applied_by_hand(path);
        if self.has_cluster_file() || !changed.all(waits) {
            return None;
        }
        self.configure(&|config| config["entrypoints"] = json!([MAIN]));

        // These are applied before the dry run of the other objects.
        let early = [
            "kind: Namespace",
            "kind: CustomResourceDefinition",
            "kind: ClusterRole",
            "Class",
        ];
        let has_early = self
            .head
            .values()
            .any(|text| early.iter().any(|kind| text.contains(kind)));
        Some(if has_early {
            MALFORMED
        } else {
            random.pick(&[REJECTED, MALFORMED])
        })
    }
}

fn with(files: &Files, extra: &str) -> Files {
    let mut files = files.clone();
    files.insert(EXTRA.into(), extra.into());

    if let Some(list) = files.get_mut("clusters/main/kustomization.yaml") {
        let mut document = super::parse(list)
            .and_then(|mut all| all.pop())
            .unwrap_or(json!({}));
        let mut resources = document["resources"]
            .as_array()
            .cloned()
            .unwrap_or_default();
        resources.push("zz-extra.yaml".into());
        document["resources"] = resources.into();
        *list = format!("{document:#}\n");
    }
    files
}

/// Commits some revisions in their order, and reviews the last.
fn review_last(revisions: &[&Files], options: &RenderOptions<'static>) -> Review {
    let mut stream = String::new();
    for files in revisions {
        stream += "commit refs/heads/main\ncommitter test <test@example.org> 0 +0000\ndata 0\ndeleteall\n";
        for (path, text) in *files {
            writeln!(stream, "M 644 inline {path}\ndata {}\n{text}", text.len()).unwrap();
        }
    }

    let repo = TempRepo::from_files(&[("stream", stream)]);
    repo.git(&["init", "-q", "-b", "main", "--template="]);
    let status = Command::new("git")
        .args(["--git-dir=.git", "fast-import", "--quiet"])
        .current_dir(repo.path())
        .stdin(std::fs::File::open(repo.join("stream")).unwrap())
        .status();
    assert!(status.unwrap().success());

    // Mirrors are read from the disk.
    for (path, text) in revisions[revisions.len() - 1] {
        repo.write(path, text);
    }
    let mut open = OpenOptions::directory(repo.path());
    open.revision = Some("main".into());
    let request = Request::against(Project::open(&open).unwrap(), "main~1").unwrap();
    review::internal::run(&request, options).unwrap().review
}
