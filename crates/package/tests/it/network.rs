//! Endpoint facts and the policies that follow from them.

use crate::support::*;

fn with_policies(resources: &[&str]) -> Outcome {
    compile(
        &format!("{CLUSTER}networkPolicies: true"),
        &packages(&resources.concat()),
    )
}

#[test]
fn only_an_address_permits_traffic() {
    let outcome = app(&[
        &deployment("a", "args: ['${db.out.name}']"),
        &deployment("b", "args: ['${db.out.fqdn}']"),
    ]);
    assert_eq!(outcome.dependencies("a"), ["db/sql"]);
    assert_eq!(outcome.dependencies("b"), ["db/server", "db/sql"]);
    assert_eq!(outcome.connections(), ["b -> db/sql"]);
}

#[test]
fn mounted_configuration_conducts_addresses_and_workloads_absorb_them() {
    let outcome = app(&[
        &config_map("first", "${db.out.url}"),
        &resource(
            "second",
            "v1",
            "Secret",
            "stringData: {v: '${self.first.out.name}'}",
        ),
        &deployment(
            "a",
            "envFrom: [{configMapRef: {name: '${self.first.out.name}'}}]",
        ),
        &resource(
            "b",
            "v1",
            "Pod",
            "spec: {volumes: [{projected: {sources: [{secret: {name: '${self.second.out.name}'}}]}}]}",
        ),
        &service("http", "a"),
        &deployment(
            "c",
            "args: ['${self.first.out.name}', '${self.a.out.name}', '${self.http.out.url}']",
        ),
    ]);
    assert_eq!(outcome.dependencies("a"), ["first"]);
    assert_eq!(
        outcome.connections(),
        ["a -> db/sql", "b -> db/sql", "c -> http"]
    );
}

#[test]
fn a_workload_does_not_wait_for_itself_behind_its_own_address() {
    let outcome = app(&[
        &resource(
            "s",
            "v1",
            "Service",
            "spec: {selector: {kix.run/resource: w}, ports: [{port: 80}]}",
        ),
        &config_map("c", "${self.s.out.url}"),
        &deployment(
            "w",
            "envFrom: [{configMapRef: {name: '${self.c.out.name}'}}]",
        ),
    ]);
    assert_eq!(outcome.dependencies("c"), ["s"]);
    assert_eq!(outcome.connections(), ["w -> s"]);
}

#[test]
fn policies_precede_workloads_and_do_not_depend_on_callers() {
    let outcome = with_policies(&[
        &deployment("caller", "args: ['${db.out.url}', '${granted.out.url}']"),
        "  network: {egress: [{cidr: 10.0.0.0/8, ports: [25]}]}\n",
        &deployment("idle", "args: ['${db.out.name}']"),
    ]);
    assert_eq!(outcome.dependencies("db/server"), ["db/server/policy"]);
    assert!(outcome.dependencies("db/server/policy").is_empty());
    let ingress = outcome.json("db/server/policy", "spec.ingress");
    assert!(
        ingress.contains("caller") && !ingress.contains("idle"),
        "{ingress}"
    );
    let egress = outcome.json("caller/policy", "spec.egress");
    assert!(
        ["server", "granted", "8080", "10.0.0.0/8", "kube-dns"]
            .iter()
            .all(|part| egress.contains(part)),
        "{egress}"
    );
}

#[test]
fn traffic_without_a_selector_is_reported_and_not_allowed() {
    let outcome = with_policies(&[
        &resource(
            "ext",
            "v1",
            "Service",
            "spec: {type: ExternalName, externalName: example.org}",
        ),
        &resource("host", "v1", "Pod", "spec: {hostNetwork: true}"),
        &resource(
            "route",
            "networking.k8s.io/v1",
            "Ingress",
            "spec: {defaultBackend: {service: {name: '${db.out.name}'}}}",
        ),
        &deployment("w", "args: ['${legacy.out.url}', '${self.ext.out.fqdn}']"),
    ]);
    outcome.assert_reports(&[
        "`shop/legacy`",
        "`shop/ext`",
        "host network",
        "Ingress `shop/app/route`",
    ]);
    assert_eq!(
        outcome.json("w/policy", "spec.egress"),
        outcome.json("db/server/policy", "spec.egress")
    );
}

#[test]
fn a_custom_resource_with_a_selector_is_a_workload() {
    let outcome = with_policies(&[
        &resource(
            "cr",
            "example.org/v1",
            "Pooler",
            "spec: {host: '${db.out.fqdn}'}",
        ),
        "  network: {selector: {pooler: '${self.cr.out.name}'}}\n",
        &service("s", "cr"),
        "root: cr\npostHooks: [{id: probe, healthCheck: '${self.s.out.url}/healthz'}]",
    ]);
    assert_eq!(outcome.connections(), ["cr -> db/sql", "probe -> s"]);
    assert_eq!(outcome.dependencies("probe"), ["cr", "probe/policy", "s"]);
    assert_eq!(
        outcome.json("cr/policy", "spec.podSelector.matchLabels"),
        r#"{"pooler":"cr"}"#
    );
}
