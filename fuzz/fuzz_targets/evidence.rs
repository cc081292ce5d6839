//! Scans arbitrary input as scripts, Terraform and manifests, and passes it to the redactor.
#![no_main]

use libfuzzer_sys::fuzz_target;
use vfs::{Memory, Tree};

/// A root whose missing namespace and Secret start the search for evidence.
const ROOT: &str = "\
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: flux-system, namespace: flux-system}
spec:
  interval: 1m
  path: ./cluster
  prune: true
  sourceRef: {kind: GitRepository, name: flux-system}
---
apiVersion: v1
kind: Pod
metadata: {name: app, namespace: shop}
spec: {containers: [{name: app, image: app, envFrom: [{secretRef: {name: login}}]}]}
";

const FILES: [&str; 5] = [
    "bootstrap.sh",
    "main.tf",
    "Makefile",
    "README.md",
    "helmfile.yaml",
];

fuzz_target!(|text: &str| {
    let mask = lint::SecretMask::new("a.yaml", text);
    for (number, line) in text.lines().enumerate() {
        mask.apply(number, line);
    }
    check(ROOT, text);
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData:\n  a: ";
    check(&format!("{ROOT}---\n{secret}{text}"), text);
});

fn check(manifests: &str, text: &str) {
    let files = FILES.map(|path| (path, text)).into_iter();
    let files = files.chain([("cluster/root.yaml", manifests)]);
    let files = files.map(|(path, text)| (path.to_owned(), text.as_bytes().to_vec()));
    let tree = Tree::new(Memory::new(files).unwrap());
    flux::internal::publications(&tree);
    let project = engine::Project::unconfigured(tree);
    // The default options disable the network.
    if let Ok(snapshot) = project.render(&engine::RenderOptions::default()) {
        snapshot.analyse(&engine::AnalysisOptions::default());
        snapshot.redactor().message(text);
        snapshot.redactor().document(text);
    }
}
