//! A schema, an object and optionally its previous version, separated by `---`.
#![no_main]

use libfuzzer_sys::fuzz_target;
use schema::{Apply, CrdChecks, FluxRelease, Options, Schema};
use yaml::{FileId, Node};

fuzz_target!(|text: &str| {
    let mut documents = text
        .split("\n---\n")
        .filter_map(|part| yaml::sigs_to_json(part, FileId::NONE, false).ok());
    let (Some(source), Some(object)) = (documents.next(), documents.next()) else {
        return;
    };
    let old = documents.next().unwrap_or_else(|| object.clone());
    let version = Node::map([
        ("name", Node::string("v1")),
        ("schema", Node::map([("openAPIV3Schema", source.clone())])),
    ]);
    let crd = Node::map([("spec", Node::map([("versions", Node::seq([version]))]))]);
    let release = kubeapi::NEWEST;
    schema::validate_crd(&crd, release, CrdChecks::Full);
    schema::validate_crd(&object, release, CrdChecks::Full);
    let schemas = [
        Schema::from_crd(&crd, "v1"),
        Schema::from_json_schema(&yaml::to_json(&source)).ok(),
        Schema::builtin("v1", "Pod", release),
        Schema::flux(
            "helm.toolkit.fluxcd.io/v2",
            "HelmRelease",
            FluxRelease(9),
            true,
        ),
    ];
    let options = Options::new(release);
    for schema in schemas.iter().flatten() {
        schema.validate(&object, &options);
        schema.validate_update(&object, &old, &options.with_apply(Apply::ClientSide));
        schema.normalize(&object);
    }
});
