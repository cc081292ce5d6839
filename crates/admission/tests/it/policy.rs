//! ValidatingAdmissionPolicies.

use admission::Request;
use admission::policy::{Binding, Policy};
use kubeapi::Release;

use crate::{deployment, namespace, parse};

#[test]
fn results_match_the_api_server() {
    let (namespace, binding) = (namespace(), parse("spec: {validationActions: [Deny]}"));
    let request = Request::create(deployment(), None, Some(&namespace));
    for case in parse(include_str!("policies.yaml")).items() {
        let name = yaml::to_json(case);
        match (
            Policy::compile(case, Release(34)),
            case.str_at(&["invalid"]),
        ) {
            (Ok(policy), None) => {
                let denials = Binding::new(&binding, &policy)
                    .unwrap()
                    .validate(&request, &[])
                    .unwrap();
                assert_eq!(
                    denials.first().map(|denial| denial.message.as_str()),
                    case.str_at(&["denied"]),
                    "{name}"
                );
            }
            (Err(errors), Some(expected)) if errors[0].message.contains(expected) => {}
            (result, _) => panic!("{name}: {:?}", result.err()),
        }
    }
}

#[test]
fn bindings_select_parameters_and_never_quote_secrets() {
    let policy = parse(
        "spec:
  paramKind: {apiVersion: v1, kind: Secret}
  validations: [{expression: '!has(params.data.a)', message: denied, messageExpression: string(params.data.a)}]",
    );
    let (policy, namespace) = (Policy::compile(&policy, Release(34)).unwrap(), namespace());
    let request = |object| Request::create(object, None, Some(&namespace));
    let params = ["a", "b"].map(|name| request(parse(&format!("{{apiVersion: v1, kind: Secret, metadata: {{name: {name}}}, stringData: {{a: hidden}}}}"))));
    for (reference, expected) in [
        ("name: a", Some(1)),
        ("selector: {}", Some(2)),
        ("name: a, namespace: other", None),
        ("name: c, parameterNotFoundAction: Allow", Some(0)),
    ] {
        let binding = parse(&format!(
            "spec: {{validationActions: [Deny], paramRef: {{{reference}}}}}"
        ));
        let denials = Binding::new(&binding, &policy)
            .unwrap()
            .validate(&request(deployment()), &params);
        assert_eq!(denials.as_ref().map(Vec::len), expected, "{reference}");
        assert!(
            denials
                .iter()
                .flatten()
                .all(|denial| denial.message == "denied")
        );
    }
}
