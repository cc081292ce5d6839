//! The sizes of updates.

use catalog::internal::{Size, StepKind, VersionStep};

/// Pairs of tags, each with the older one first.
const UPDATES: &[(&str, &str, Size)] = &[
    ("v1.9.0", "1.10.0", Size::Minor),
    ("17-alpine", "18.1-alpine", Size::Major),
    ("2019-latest", "2022-latest", Size::Major),
    ("4.0.1-ls20", "4.0.1-ls21", Size::Patch),
    ("4.0.1-r3-ls20", "4.0.2-r0-ls21", Size::Patch),
    ("version-2.0", "version-2.1", Size::Minor),
    ("ubi9-1.2.0", "ubi9-2.0.0", Size::Major),
    ("14-vectorchord0.4.3", "14-vectorchord1.0.0", Size::Major),
    ("0.8.0-pg16", "0.8.1-pg17", Size::Major),
    ("1.4.0-postgres-16", "1.4.0-postgres-17", Size::Major),
    ("1.0.0-alpine3", "2.0.0-alpine3.20", Size::Major),
    ("v1.4.0-eksbuild.1", "v1.4.0-eksbuild.2", Size::Patch),
    ("2.5.0-jdk17", "2.5.1-jdk21", Size::Major),
    ("1.2.0-build.1", "1.2.0-build.2", Size::Patch),
    ("12.0.0", "12.0.0-security-01", Size::Patch),
    ("12.0.0-security-01", "12.0.1", Size::Patch),
    ("v1.33.0+k3s1", "v1.33.0+k3s2", Size::Patch),
    ("v1.33.0+rke2r3", "v1.33.1+rke2r1", Size::Patch),
    ("2.0.0-rc.9", "2.0.0-rc.10", Size::Patch),
    ("2.0.0-beta.3", "2.0.0-rc.1", Size::Patch),
    ("2.0.0-rc.1", "2.0.0", Size::Patch),
    ("2026.2.0b1", "2026.2.0", Size::Patch),
    (
        "1.41.7.9799-5bce000f7",
        "1.41.7.9823-59f304c16",
        Size::Patch,
    ),
    ("shop-1.2.0.tar.gz", "shop-1.3.0.tar.gz", Size::Minor),
    ("1.x", "2.x", Size::Major),
    (">=1.0.0 <2.0.0", ">=1.0.0 <3.0.0", Size::Major),
];

#[test]
fn sizes_follow_the_first_number_that_differs() {
    for (old, new, size) in UPDATES {
        assert_eq!(Size::between(old, new), *size, "{old} → {new}");
        assert_eq!(Size::between(new, old), Size::Downgrade, "{new} → {old}");
        assert_eq!(Size::between(old, old), Size::Digest, "{old}");
    }
}

#[test]
fn timestamps_and_build_numbers_have_only_an_order() {
    for (old, new) in [
        ("20260101", "20260202"),
        ("v202607131905", "v202608181806"),
        ("2025-10-01", "2026-03-01"),
        (
            "RELEASE.2025-04-22T22-12-26Z",
            "RELEASE.2025-05-01T01-02-03Z",
        ),
        ("main-f3a9b1c-1700000000", "main-0b1c2d3-1700000900"),
        ("build-9", "build-10"),
    ] {
        assert_eq!(
            VersionStep::of_tags(old, new),
            StepKind::Build.into(),
            "{old}"
        );
        assert_eq!(Size::between(new, old), Size::Downgrade, "{old}");
    }
}

#[test]
fn what_is_not_understood_has_no_size() {
    for (old, new, kind) in [
        ("sha-1a2b3c4", "sha-9f8e7d6", None),
        ("sha-1234567", "sha-7654321", None),
        ("1.2.0-1a2b3c4", "1.2.0-9f8e7d6", None),
        ("17.4", "17", None),
        ("17.5-bookworm", "17.6-alpine", None),
        ("alpine3.21", "alpine3.22", None),
        ("1.0", "latest", None),
        ("20260101", "202501011200", None),
        ("20260101-pg16", "20260202-pg17", None),
        ("1.2.0", "1.3.0-rc.1", Some(StepKind::Prerelease)),
        ("1.0.0", "1.1.0-dev.3", Some(StepKind::Prerelease)),
        ("2026.1.3", "2026.2.0b1", Some(StepKind::Prerelease)),
        ("latest@sha256:a", "latest@sha256:b", Some(StepKind::Moving)),
        ("alpine3.22", "alpine3.22", Some(StepKind::Moving)),
    ] {
        let step = VersionStep::of_tags(old, new);
        assert_eq!(
            (step.size, step.kind),
            (Size::Unknown, kind),
            "{old} → {new}"
        );
    }
}

#[test]
fn any_suffix_of_a_chart_is_a_prerelease() {
    for (old, new, step) in [
        ("1.2.0", "1.2.0-1", Size::Downgrade.into()),
        ("1.2.0-rc.3", "1.2.0-rc.1", Size::Downgrade.into()),
        ("1.2.0-custom", "1.2.0", Size::Patch.into()),
        ("1.2.0", "1.3.0-custom", StepKind::Prerelease.into()),
        ("v1.2", "2.0.0-rc.1", Size::Major.into()),
    ] {
        assert_eq!(VersionStep::of_charts(old, new), step, "{old} → {new}");
    }
}

#[test]
fn another_publisher_is_another_image() {
    let step = VersionStep::of_images("bitnami/redis:8.0", "library/redis:8.0");
    assert_eq!(step, StepKind::OtherImage.into());

    let size = Size::between_images("redis:8.0", "mirror.example.org/library/redis:8.1");
    assert_eq!(size, Size::Minor);
}
