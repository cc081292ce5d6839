//! The input of the `kyverno` program. The examples of FL-V007 run the program itself.

use admission::Request;
use admission::kyverno::{Exclusions, Invocation, Policy};

use crate::{deployment, namespace, parse};

#[test]
fn only_self_contained_rules_reach_the_program() {
    for (rule, expected) in [
        (
            "validate: {pattern: {spec: {volumes: [{configMap: {}}]}}}",
            true,
        ),
        (
            "validate: {}, context: [{name: a, variable: {value: b}}]",
            true,
        ),
        ("validate: {failureAction: Audit}", false),
        ("validate: {}, context: [{apiCall: {}}]", false),
        ("validate: {}, Context: [{APICall: {}}]", false),
        (
            "mutate: {foreach: [{foreach: [{context: [{imageRegistry: {}}]}]}]}",
            false,
        ),
        (
            "validate: {cel: {expressions: [{expression: http.Get(a)}]}}",
            false,
        ),
        ("validate: {}, exclude: {any: [{clusterRoles: [a]}]}", false),
        (
            "validate: {pattern: {a: '{{ request.userInfo.username }}'}}",
            false,
        ),
        ("validate: {pattern: {a: UNKNOWN}}", false),
        ("verifyImages: [{}]", false),
        ("generate: {}", false),
    ] {
        let policy = parse(&format!(
            "{{apiVersion: kyverno.io/v1, kind: ClusterPolicy, spec: {{validationFailureAction: Enforce, rules: [{{{rule}}}]}}}}"
        ));
        let invocation = Invocation::new(&[Policy::new(&policy).unwrap()], &[], &[]);
        assert_eq!(!invocation.files[0].1.is_empty(), expected, "{rule}");
    }
}

#[test]
fn secret_values_do_not_reach_the_program() {
    let secret =
        parse("{apiVersion: v1, kind: Secret, data: {a: hidden}, stringData: {token: hidden}}");
    let stdin = Invocation::new(&[], &[], &[Request::create(secret, None, None)]).stdin;
    assert!(stdin.contains("token") && !stdin.contains("hidden"));
}

#[test]
fn the_configuration_excludes_requests() {
    let namespace = namespace();
    let request = Request::create(deployment(), None, Some(&namespace));
    for (data, expected) in [
        ("'[Event,*,*] [*/*,s*p,w?b*]'", true),
        ("'[Deployment,*o,*]'", false),
        (
            r#"'', webhooks: '{"namespaceSelector":{"matchLabels":{"tier":"dev"}}}'"#,
            true,
        ),
    ] {
        let config = parse(&format!(
            "{{kind: ConfigMap, data: {{resourceFilters: {data}}}}}"
        ));
        assert_eq!(
            Exclusions::new([&config].into_iter()).contains(&request),
            expected,
            "{data}"
        );
    }
}
