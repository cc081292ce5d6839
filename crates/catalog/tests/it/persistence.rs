//! Which objects may hold data.

use catalog::Resource;
use catalog::internal::{Catalog, Persistence};

fn classify(group: &str, kind: &str, spec: &str) -> Persistence {
    let text = format!("spec: {{{spec}}}");
    let nodes = yaml::parse(&text, yaml::FileId(0), &yaml::Limits::default()).unwrap();
    let resource = Resource {
        group,
        kind,
        namespace: "shop",
        name: "one",
        node: &nodes[0],
    };
    Catalog::built_in().persistence(resource)
}

#[test]
fn storage_requests_are_recognised_at_any_depth() {
    for spec in [
        "storage: 10Gi",
        "storage: '${SIZE}'",
        "volume: {size: 1Gi}",
        "persistence: {enabled: true}",
        "pools: [{volumeClaimTemplates: [{metadata: {name: data}}]}]",
        "a: {dataVolumeClaimSpec: {accessModes: [ReadWriteOnce]}}",
        "a: {resources: {requests: {storage: 1Gi}}}",
        "forProvider: {allocatedStorage: 20}",
        "storageClassName: fast",
        "postgres_storage_class: fast",
        "storage: {volumes: [{size: 10Gi}]}",
        "diskSizeGb: 10",
    ] {
        assert_eq!(
            classify("a.io", "Ledger", spec),
            Persistence::Data,
            "{spec}"
        );
    }
}

#[test]
fn temporary_and_disabled_storage_is_not_data() {
    for spec in [
        "storage: memory",
        "persistence: {enabled: false, size: 1Gi}",
        "resources: {requests: {ephemeral-storage: 1Gi}}",
        "volumes: [{ephemeral: {volumeClaimTemplate: {spec: {storageClassName: fast}}}}]",
        "volumes: [{persistentVolumeClaim: {claimName: data}}]",
        "volumeClaimTemplates: []",
        "storageClassName: null",
    ] {
        assert_eq!(
            classify("a.io", "Ledger", spec),
            Persistence::Unknown,
            "{spec}"
        );
    }
}

#[test]
fn known_kinds_do_not_depend_on_their_fields() {
    for (group, kind, expected) in [
        (
            "postgres-operator.crunchydata.com",
            "PostgresCluster",
            Persistence::Data,
        ),
        ("", "Secret", Persistence::Secret),
        ("apps", "Deployment", Persistence::Stateless),
        (
            "monitoring.coreos.com",
            "ServiceMonitor",
            Persistence::Stateless,
        ),
        (
            "helm.toolkit.fluxcd.io",
            "HelmRelease",
            Persistence::Unknown,
        ),
    ] {
        for spec in ["", "storage: 1Gi"] {
            assert_eq!(classify(group, kind, spec), expected, "{kind}");
        }
    }
}

#[test]
fn values_destroy_data_and_policies_retain_it() {
    fn resource(node: &yaml::Node) -> Resource<'_> {
        Resource {
            group: node
                .str_at(&["apiVersion"])
                .unwrap()
                .split_once('/')
                .unwrap()
                .0,
            kind: node.str_at(&["kind"]).unwrap(),
            namespace: "default",
            name: "shop",
            node,
        }
    }

    let cases =
        yaml::manifest_to_json(include_str!("data_loss.yaml"), yaml::FileId(0), false).unwrap();
    let catalog = Catalog::built_in();
    assert!(!cases.items().is_empty());

    for case in cases.items() {
        let old = resource(case.get("old").unwrap());
        let loses = match case.get("new") {
            Some(new) => catalog.destruction(Some(old), resource(new)).is_some(),
            None => {
                catalog.persistence(old) == Persistence::Data
                    && !catalog.retains_data(old, case.get("class"))
                    && !catalog.retains_resource(old, Default::default())
            }
        };
        assert_eq!(
            Some(loses),
            case.get("loses").unwrap().as_bool(),
            "{:?}",
            case.str_at(&["name"])
        );
    }
}

/// Returns the certainty with which a new `spec.size` is destructive under a condition, if it is.
fn destroys(condition: &str, old: &str, new: &str) -> Option<bool> {
    let file = format!(
        "version: 1\nkinds: [{{group: a.io, kind: Ledger, destroys: [{{field: spec.size, when: \"{condition}\", because: shrinks}}]}}]"
    );
    let catalog = Catalog::parse([("a.yaml", file.as_str())], &yaml::SourceMap::new()).unwrap();
    let nodes = [old, new].map(|size| {
        yaml::manifest_to_json(&format!("spec: {{size: {size}}}"), yaml::FileId(0), false).unwrap()
    });
    let [old, new] = nodes.each_ref().map(|node| Resource {
        group: "a.io",
        kind: "Ledger",
        namespace: "shop",
        name: "one",
        node,
    });
    Some(catalog.destruction(Some(old), new)?.doubt.is_none())
}

#[test]
fn a_destructive_number_may_be_quoted_on_either_side() {
    for condition in ["self == 0", "self == '0'", "self < 1", "self != 3"] {
        assert_eq!(destroys(condition, "3", "0"), Some(true), "{condition}");
        assert_eq!(destroys(condition, "3", "'0'"), Some(true), "{condition}");
        assert_eq!(destroys(condition, "null", "3"), None, "{condition}");
    }
    assert_eq!(destroys("self < 1", "'3'", "'2'"), None);
}

#[test]
fn a_condition_that_fails_on_a_new_value_is_reported() {
    assert_eq!(destroys("self < 5", "9Gi", "1Gi"), Some(false));
    assert_eq!(destroys("self < 5", "9Gi", "9Gi"), None);
    assert_eq!(destroys("object.spec.wipe", "9Gi", "1Gi"), None);
}
