//! Selectors and resource rules.

use admission::Match::{No, Undecided, Yes};
use admission::{Namespace, Request, match_labels};

use crate::{deployment, namespace, parse};

#[test]
fn label_selectors() {
    for (selector, expected) in [
        ("{}", Yes),
        ("matchLabels: {team: a}", Yes),
        ("matchLabels: {owner: b}", Undecided),
        ("matchLabels: {owner: b, team: b}", No),
        ("matchExpressions: [{key: owner, operator: Exists}]", Yes),
        (
            "matchExpressions: [{key: team, operator: DoesNotExist}]",
            No,
        ),
        (
            "matchExpressions: [{key: x, operator: NotIn, values: [a]}]",
            Yes,
        ),
        ("matchExpressions: [{key: team, operator: In}]", Undecided),
    ] {
        assert_eq!(
            match_labels(&parse(selector), &deployment()),
            expected,
            "{selector}"
        );
    }
}

#[test]
fn webhooks_and_policies_share_resource_rules() {
    let namespace = namespace();
    let request = Request::create(deployment(), None, Some(&namespace));
    for (change, expected) in [
        ("resources: [deployments]", Yes),
        ("resources: ['*/*']", Yes),
        ("resources: [deployments/scale]", No),
        ("operations: [UPDATE]", No),
        ("apiGroups: ['']", No),
        ("apiVersions: [v2]", Undecided),
        ("scope: Cluster", No),
        ("resourceNames: [api]", No),
    ] {
        let rules = format!(
            "[{{operations: &any ['*'], apiGroups: *any, apiVersions: *any, resources: *any, {change}}}]"
        );
        let under = |key| parse(&format!("{key}: {rules}"));
        assert_eq!(request.match_webhook(&under("rules")), expected, "{change}");
        assert_eq!(request.match_resources(&under("resourceRules")), expected);
        assert_eq!(
            request.match_resources(&under("excludeResourceRules")),
            !expected
        );
    }
}

#[test]
fn namespace_labels_need_agreeing_manifests() {
    let (labelled, plain) = (parse("metadata: {labels: {a: b}}"), parse("metadata: {}"));
    for (manifests, label, expected) in [
        (vec![&labelled], "a: b", Yes),
        (vec![&plain], "a: b", No),
        (vec![&plain, &labelled], "a: b", Undecided),
        (vec![], "a: b", Undecided),
        (vec![], "kubernetes.io/metadata.name: shop", Yes),
    ] {
        let namespace = Namespace::new("shop", &manifests);
        let criteria = parse(&format!("namespaceSelector: {{matchLabels: {{{label}}}}}"));
        assert_eq!(
            Request::create(deployment(), None, Some(&namespace)).match_resources(&criteria),
            expected
        );
    }
}
