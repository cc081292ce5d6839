//! Layout does not matter: a change gets the same findings in one repository as in a tenant's.
//!
//! The exception is evidence of a bootstrap, such as a script, which counts only in the fleet.

use std::sync::atomic::{AtomicUsize, Ordering};

use config::FILE_NAME;
use engine::Project;
use engine::internal::Fleet;
use model::{BootstrapFact, FactOrigin, Provision};
use report::internal::review::Review;
use review::{Policy, Request};
use vfs::{Memory, Tree};

use super::{Change, MAIN, cache_in_memory, for_each_change, to_json};
use crate::fixture::{self, Files};
use crate::markdown::selected_rules;

/// The only manifests of the fleet. They apply everything that the example has in its cluster.
const SYNC: &str = "\
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: split, namespace: flux-system}
spec: {interval: 1m, url: 'https://git.example.org/split', ref: {branch: main}}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: split, namespace: flux-system}
spec: {interval: 10m, path: ./split/main, prune: true, sourceRef: {kind: GitRepository, name: split}}
";

static SPLIT: AtomicUsize = AtomicUsize::new(0);

#[test]
fn a_tenant_gets_the_findings_of_a_single_repository() {
    for_each_change(|change, random| {
        // A sample keeps the test short. `FLUXLINT_RULES` runs all examples of its rules.
        if selected_rules().is_none() && !random.once_in(3) {
            return Ok(());
        }
        let Some(fleet) = fleet_of(&change) else {
            return Ok(());
        };
        let (base, head) = (tenant_of(&change.base), tenant_of(&change.head));
        let options = cache_in_memory();

        let joined = |own: &Files| own.clone().into_iter().chain(fleet.clone()).collect();
        let mut single = Change {
            base: joined(&base),
            head: joined(&head),
            ..change
        };
        single.configure(&|config| config["repoSource"] = "split".into());
        if has_bootstrap_evidence(&single) {
            println!(
                "excluded, because it has bootstrap evidence: {}",
                single.name
            );
            return Ok(());
        }
        SPLIT.fetch_add(1, Ordering::Relaxed);
        let single = single.review(&Policy::default(), &options);

        let (base, head) = (project(&base), project(&head));
        let named = vec![("split".parse()?, "".into())];
        let fleet = Fleet::new(fixture::request(&fleet, &fleet).0.head, &base, None, named);
        let request = Request::new(fleet.with(&base), fleet.with(&head));
        let split = review::internal::run(&request, &options)
            .map_err(|it| it.to_string())?
            .review;

        // A manifest that nothing reads needs a look only in a tenant, so its verdict can be worse.
        let (expected, actual) = (findings(&single), findings(&split));
        if expected != actual || split.verdict < single.verdict || split.fails != single.fails {
            let (one, two) = (single.verdict.name(), split.verdict.name());
            return Err(format!(
                "\n  single: {one} {expected:?}\n  tenant: {two} {actual:?}"
            ));
        }
        Ok(())
    });

    let count = SPLIT.load(Ordering::Relaxed);
    println!("{count} examples were split");
    assert!(count > 30 || selected_rules().is_some());
}

/// Whether a file that Flux does not apply suggests what the cluster has, in either revision.
fn has_bootstrap_evidence(change: &Change) -> bool {
    let is_evidence = |fact: &BootstrapFact| match fact.provides {
        Provision::Example | Provision::Encrypted(_) => false,
        Provision::UnlistedKustomization(_) => true,
        _ => matches!(fact.origin, FactOrigin::Script | FactOrigin::Unreached),
    };

    let (request, options) = fixture::request(&change.base, &change.head);
    [&request.base, &request.head].iter().any(|project| {
        let snapshot = project.render(&options).expect("a render");
        snapshot
            .entrypoints()
            .iter()
            .flat_map(|it| &it.bootstrap_facts)
            .any(is_evidence)
    })
}

/// Returns the files of the fleet, unless the example needs something that only a fleet can change.
fn fleet_of(change: &Change) -> Option<Files> {
    let config = change.base.get(FILE_NAME);
    let names_files = config.is_some_and(|text| {
        let keys = [
            "sources",
            "schemas",
            "baseline",
            "entrypoints",
            "repoSource",
        ];
        keys.iter().any(|key| text.contains(key))
    });
    let is_of_fleet = |(path, text): (&String, &String)| {
        path == "cluster.yaml"
            || path.starts_with(".fluxlint/")
            || text.contains("fluxlint: ignore")
            || text.contains("FluxInstance")
            || text.contains("name: flux-system")
    };

    let sides = [tenant_of(&change.base), tenant_of(&change.head)];
    if names_files
        || config != change.head.get(FILE_NAME)
        || sides.iter().flatten().any(is_of_fleet)
    {
        return None;
    }

    let mut fleet = Files::from([(format!("{MAIN}/split.yaml"), SYNC.into())]);
    fleet.extend(config.map(|text| (FILE_NAME.into(), text.clone())));
    Some(fleet)
}

/// Moves the files of an example out of the cluster's directory, and into the source of [`SYNC`].
fn tenant_of(files: &Files) -> Files {
    let moved = |text: &str| {
        text.replace(MAIN, "split/main").replace(
            "GitRepository, name: flux-system",
            "GitRepository, name: split",
        )
    };
    let manifests = files.iter().filter(|(path, _)| *path != FILE_NAME);
    manifests
        .map(|(path, text)| (moved(path), moved(text)))
        .collect()
}

fn project(files: &Files) -> Project {
    let files = files.iter().map(|(path, text)| (path, text.as_bytes()));
    Project::unconfigured(Tree::new(Memory::new(files).expect("valid paths")))
}

fn findings(review: &Review) -> Vec<String> {
    let mut lines = Vec::new();
    for finding in to_json(review)["findings"].as_array().into_iter().flatten() {
        let fields =
            ["severity", "rule", "file", "line", "message"].map(|it| finding[it].to_string());
        lines.push(fields.join(" ").replace("\"fleet:", "").replace('"', ""));
    }
    lines.sort();
    lines
}
