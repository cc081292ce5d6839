//! Which provider a need binds to.

use crate::common::{cases, cluster, document};

cases! {
    a_local_instance_binds:
        ["a/app app", "a/db plain"] => "a/db";
    a_name_does_not_beat_an_alias:
        ["a/app app", "a/db plain", "a/x plain, aliases: [db]"]
        => "Error ambiguous-dependency a/db a/x";
    a_local_instance_beats_a_local_import:
        ["a/app app", "a/db plain", "a/i import, aliases: [db]"] => "a/db";
    an_unscoped_remote_instance_requires_a_ref:
        ["a/app app", "b/db plain"] => "Error ref-required b/db";
    an_optional_need_warns_about_an_unscoped_instance:
        ["a/app lenient", "b/db plain"] => "null; Warning unbound-optional b/db";
    cluster_scope_serves_the_cluster:
        ["a/app app", "b/db shared"] => "b/db";
    a_role_serves_the_cluster:
        ["a/app app", "b/db role"] => "b/db";
    a_cluster_conflict_key_serves_the_cluster:
        ["a/app app", "b/db singleton"] => "b/db";
    two_remote_instances_are_ambiguous:
        ["a/app app", "b/db shared", "c/db shared"] => "Error ambiguous-dependency b/db c/db";
    a_remote_instance_beats_a_remote_import:
        ["a/app app", "b/db shared", "c/db import"] => "b/db";
    an_import_serves_the_cluster:
        ["a/app app", "b/db import"] => "import b/db";
    a_private_remote_import_is_missing:
        ["a/app app", "b/db import, scope: namespace"]
        => "Error missing-dependency", "excludes `b/db`";
    a_ref_cannot_bind_a_private_import:
        ["a/app app, deps: {db: ref.b.db}", "b/db import, scope: namespace"]
        => "Error scope-violation";
    two_remote_imports_are_ambiguous:
        ["a/app app", "b/db import", "c/db import"] => "Error ambiguous-dependency b/db c/db";
    a_local_import_beats_a_remote_instance:
        ["a/app app", "a/db import", "b/db shared"] => "import a/db";
    an_available_package_is_instantiated:
        ["a/app app", "availablePackages: [postgres]"] => "a/postgres";
    two_available_packages_are_ambiguous:
        ["a/app app", "availablePackages: [postgres, mysql]"]
        => "Error ambiguous-package",
           "`mysql`, `postgres`",
           "mysql-1: {package: mysql, aliases: [db]}";
    an_optional_need_ignores_available_packages:
        ["a/app lenient", "availablePackages: [postgres]"] => "null";
    consumers_share_an_available_package:
        ["b/app app", "a/app app", "availablePackages: [postgres]"] => "a/postgres; a/postgres";
    a_need_without_a_match_is_missing:
        ["a/app app"] => "Error missing-dependency", "`a/app` needs `db`", "default: null";
    a_ref_beats_a_local_instance:
        ["a/app app, deps: {db: ref.b.db}", "a/db shared", "b/db shared"] => "b/db";
    a_ref_cannot_bind_a_private_instance:
        ["a/app app, deps: {db: ref.b.db}", "b/db private"] => "Error scope-violation";
    an_optional_instance_is_enabled:
        ["a/app app", "b/db plain, optional: true"] => "b/db";
    no_ref_is_advised_for_a_private_instance:
        ["a/app lenient", "b/db private"] => "null; Warning unbound-optional";
    auto_namespace_locates_an_available_package:
        ["a/app app", "availablePackages: [postgres]", "autoNamespace: z"] => "z/postgres";
    a_consumer_is_not_its_own_candidate:
        ["a/db app", "b/main role"] => "b/main";
    a_private_instance_binds_locally:
        ["a/app app", "a/main private", "b/db shared"] => "a/main";
    an_instance_replaces_an_import_of_its_name:
        ["a/app app", "a/db plain", "a/db import"] => "a/db; Warning replaced-import";
    an_optional_instance_beats_an_available_package:
        ["a/app app", "b/db plain, optional: true", "availablePackages: [postgres]"] => "b/db";
    an_available_package_beats_an_unscoped_instance:
        ["a/app app", "b/db plain", "availablePackages: [postgres]"] => "a/postgres";
    a_shared_instance_beats_a_local_optional_one:
        ["a/app app", "a/db plain, optional: true", "b/db shared"] => "b/db";
    each_namespace_enables_its_own_optional_instance:
        ["a/app app", "a/db plain, optional: true", "b/app app", "b/db plain, optional: true"]
        => "a/db; b/db";
    two_optional_instances_are_ambiguous:
        ["a/app app", "b/db plain, optional: true", "c/db plain, optional: true"]
        => "Error ambiguous-dependency b/db c/db";
    an_optional_need_binds_what_another_need_created:
        ["a/app lenient", "b/app app", "availablePackages: [postgres]"] => "b/postgres; b/postgres";
    a_private_package_is_instantiated_per_namespace:
        ["a/app app", "b/app app", "availablePackages: [private]", "autoNamespace: z"]
        => "a/private; b/private";
    an_available_package_replaces_no_instance:
        ["a/app app", "a/postgres plain", "availablePackages: [postgres]"]
        => "Error name-collision";
    a_similar_name_is_suggested:
        ["a/app app", "a/dbs plain"] => "Error missing-dependency", "similar name `dbs`";
    a_cluster_conflict_key_is_exclusive:
        ["a/x singleton", "b/x singleton", "c/x singleton, optional: true"]
        => "Error conflicting-instances", "`b/x` conflicts with `a/x` on `cluster:db`";
}

#[test]
fn an_optional_need_enables_nothing() {
    let outcome = cluster(&[
        "a/app lenient",
        "a/db plain, optional: true",
        "availablePackages: [postgres]",
    ])
    .run();
    assert_eq!(outcome.is("null").ids(), ["a/app"]);
}

#[test]
fn available_packages_instantiate_their_own_needs_once() {
    let outcome = cluster(&[
        "a/app app",
        "b/app app",
        "availablePackages: [db, operator]",
    ])
    .package("db", "needs: {operator: {}}")
    .package("operator", "autoNamespace: system\nneeds: {db: {}}")
    .run()
    .is("a/db; system/operator; a/db; a/db");
    assert_eq!(outcome.ids(), ["a/app", "a/db", "b/app", "system/operator"]);
}

#[test]
fn a_namespace_conflict_key_is_exclusive_per_namespace() {
    cluster(&["a/p one", "a/q one", "b/db one", "c/app app"])
        .package("one", "conflictsWith: ['namespace:x']")
        .run()
        .is("Error conflicting-instances; Error ref-required b/db");
}

#[test]
fn any_provider_shadows_a_fallback_import() {
    let flavor = document(
        "Flavor",
        "k3s",
        "imports: {a: {builtin: {service: x, roles: [db]}}}",
    );
    for (other, expected) in [
        ("b/x plain", "import a/builtin"),
        ("b/x role", "b/x"),
        ("b/db import", "import b/db"),
        ("a/builtin role", "a/builtin"),
    ] {
        cluster(&["a/app app", other, "flavors: [k3s.yaml]"])
            .file("k3s.yaml", flavor.clone())
            .run()
            .is(expected);
    }
}

#[test]
fn grants_resolve_as_imports() {
    let run = |fields: &str| {
        let spec = format!("grants: {{b: {{db: {{service: pg, ports: [5432], {fields}}}}}}}");
        cluster(&["a/app app", "interfaces: [api.yaml]"])
            .file("api.yaml", document("Interface", "api", &spec))
            .run()
    };
    let outcome = run("selector: {app: pg}").is("import b/db");
    assert_eq!(outcome.resolved.imports[0].spec.ports[0].port, 5432);
    run("selector: {app: pg}, scope: namespace").is("Error missing-dependency");
    run("").prints("the grant `b/db` is incomplete");
}

#[test]
fn an_imported_secret_serves_the_cluster_under_its_variable_name() {
    let spec = "instances: {a: {app: {package: app}}}\nimports: {b: {mail-key: {secret: smtp}}}";
    let outcome = cluster(&["a/app app"])
        .file("cluster.yaml", document("Cluster", "test", spec))
        .package("app", "needs: {mail_key: {}, size: {default: 3}}")
        .run()
        .is("import b/mail-key; 3");
    let target = outcome.resolved.imports[0].spec.target();
    assert_eq!([target.kind, target.name], ["Secret", "smtp"]);
}
