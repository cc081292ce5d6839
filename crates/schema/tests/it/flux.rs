use schema::{Availability, FluxRelease, Schema, Violation, flux_availability, flux_controller};

use crate::{assert_reports, cases, options, parse};

const HELM: &str = "helm.toolkit.fluxcd.io/v2";

fn validate(
    api_version: &str,
    kind: &str,
    minor: u16,
    operator: bool,
    spec: &str,
) -> Vec<Violation> {
    let schema = Schema::flux(api_version, kind, FluxRelease(minor), operator).unwrap();
    schema.validate(
        &parse(&format!("{{kind: {kind}, spec: {{{spec}}}}}")),
        &options(),
    )
}

#[test]
fn everyday_mistakes_are_certain_in_every_release() {
    for [fields, expected] in cases(
        "
        interval: 1m, prune: true
        interval: 1m | spec.prune: Required value
        interval: 1d, prune: true | write `24h`
        interval: 10, prune: true | add a unit
        interval: 1m, prune: 'true' | expected boolean
        intervall: 1m, prune: true | did you mean `interval`?",
    ) {
        for minor in 4..=10 {
            let spec = format!("sourceRef: {{kind: GitRepository, name: a}}, {fields}");
            let found = validate(
                "kustomize.toolkit.fluxcd.io/v1",
                "Kustomization",
                minor,
                false,
                &spec,
            );
            assert_reports(&found, expected);
            assert!(found.iter().all(|violation| !violation.version_dependent));
        }
    }
}

#[test]
fn embedded_rules_are_evaluated() {
    assert_reports(
        &validate(HELM, "HelmRelease", 9, false, "interval: 1m"),
        "either chart or chartRef must be set",
    );
}

#[test]
fn the_operator_adds_event_sources() {
    let spec = "providerRef: {name: a}, eventSources: [{kind: FluxInstance, name: flux}]";
    for (operator, expected) in [(true, ""), (false, "Unsupported value")] {
        assert_reports(
            &validate(
                "notification.toolkit.fluxcd.io/v1beta3",
                "Alert",
                9,
                operator,
                spec,
            ),
            expected,
        );
    }
}

#[test]
fn a_release_without_a_table_is_uncertain_about_new_fields() {
    let spec = "interval: 1m, chart: {kind: OCIRepository, spec: {url: 'oci://example.org/a'}}";
    assert_reports(&validate(HELM, "HelmRelease", 10, false, spec), "");
    assert_reports(
        &validate(HELM, "HelmRelease", 9, false, spec),
        "requires Flux 2.10",
    );
    assert!(
        !Schema::flux(HELM, "HelmRelease", FluxRelease(50), false)
            .unwrap()
            .is_exact()
    );

    let found = validate(HELM, "HelmRelease", 50, false, "future: 1, interval: 1d");
    assert!(
        found
            .iter()
            .map(|violation| violation.version_dependent)
            .eq([true, false])
    );
}

#[test]
fn removed_versions_name_their_replacement() {
    let availability = |minor| {
        flux_availability(
            "helm.toolkit.fluxcd.io/v2beta2",
            "HelmRelease",
            FluxRelease(minor),
        )
    };

    assert_eq!(availability(7), Availability::Served);
    assert_eq!(
        availability(9),
        Availability::Removed {
            release: "2.8".into(),
            replacement: Some(HELM.into())
        }
    );
    assert_eq!(
        flux_controller("image.toolkit.fluxcd.io", "ImagePolicy"),
        Some("image-reflector-controller")
    );
}

#[test]
fn artifact_generators_follow_their_release() {
    let spec = "pathPattern: '@git/teams/{team}', sources: [{alias: git, kind: GitRepository, name: a}], \
        artifacts: [{name: '{team}', copy: [{from: '@git/teams/**', to: '@artifact/'}]}]";
    let found = |minor| {
        let api_version = "source.extensions.fluxcd.io/v1beta1";
        validate(api_version, "ArtifactGenerator", minor, false, spec)
    };
    assert_eq!([7, 8, 9, 10].map(|minor| found(minor).len()), [2, 2, 0, 0]);
    assert!((4..=10).all(|minor| FluxRelease(minor).has_table()));
}

#[test]
fn a_schema_that_stands_in_is_uncertain() {
    for (api_version, kind, spec, expected) in [
        (
            "image.toolkit.fluxcd.io/v1",
            "ImageRepository",
            "image: a, interval: 1m, provider: other",
            "Unsupported value",
        ),
        (
            "source.extensions.fluxcd.io/v1beta1",
            "ArtifactGenerator",
            "sources: [{alias: A, kind: Bucket, name: a}], artifacts: [{name: a, copy: [{from: '@a/b', to: '@artifact/'}]}]",
            "should match",
        ),
    ] {
        let found = validate(api_version, kind, 10, false, spec);
        assert_reports(&found, expected);
        assert!(found.iter().all(|violation| violation.version_dependent));
    }
}

#[test]
fn alerts_lose_their_summary_in_v1() {
    let spec = "providerRef: {name: a}, eventSources: [{kind: Bucket, name: a}], summary: a";
    for (version, expected) in [("v1beta3", ""), ("v1", "summary")] {
        let api_version = format!("notification.toolkit.fluxcd.io/{version}");
        let found = validate(&api_version, "Alert", 10, false, spec);
        assert_reports(&found, expected);
        assert!(found.iter().all(|violation| !violation.version_dependent));
    }
}
