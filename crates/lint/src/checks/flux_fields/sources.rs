//! The addresses and options that source-controller refuses.

use std::net::Ipv4Addr;

use gostd::regexp::Regexp;
use model::Artifact;

use super::fault::Fault;
use super::object::{FluxObject, literal};

pub(super) fn check(source: &FluxObject<'_>, faults: &mut Vec<Fault>) {
    match source.kind {
        "GitRepository" => {
            faults.extend(own_url(source));
            faults.extend(sparse_checkout(source));
        }
        "HelmRepository" => faults.extend(repository_url(source)),
        "Bucket" => {
            faults.extend(bucket_endpoint(source));
            faults.extend(bucket_name(source));
        }
        "OCIRepository" | "HelmChart" => faults.extend(signer_patterns(source)),
        _ => return,
    }

    faults.extend(foreign_host(source));
    faults.extend(zero_timeout(source));
}

/// FL-X001 reports the malformed addresses that are requested, which this repository's never is.
fn own_url(source: &FluxObject<'_>) -> Option<Fault> {
    let url = source.text("spec.url")?;
    // The schema requires a scheme.
    if !url.contains("://") || gourl::Url::parse(url.as_bytes()).is_ok() {
        return None;
    }

    let identity = source.manifest.identity();
    let is_own = source
        .linked
        .world
        .sources
        .iter()
        .any(|(key, artifact, ..)| {
            *artifact == Artifact::Repository
                && key.namespace == identity.namespace
                && key.name == identity.name
        });
    let is_template = url.contains(['<', '{', '$']);
    is_own.then(|| {
        Fault::of_field(source, "spec.url", "is not a valid URL")
            .fails_with("failed to parse url")
            .doubt(is_template.then_some("it may be a placeholder"))
            .help("write it as `ssh://git@host/owner/name` or `https://host/owner/name`")
    })
}

/// The Git library compares paths by their prefix, from which the controller removes only `./`.
fn sparse_checkout(source: &FluxObject<'_>) -> Option<Fault> {
    let directories = source.items("spec.sparseCheckout");
    let outside = directories.iter().find(|directory| {
        literal(directory).is_some_and(|path| path.starts_with('/') || path.starts_with("../"))
    })?;

    let fault = Fault::of_field(
        source,
        "spec.sparseCheckout",
        "has a path that matches no file",
    )
    .at(outside)
    .fails_with("failed to sparse checkout directories")
    .doubt((directories.len() > 1).then_some("another entry may include the directory"))
    .help("write the path from the root of the repository, without a leading `/`");
    Some(fault)
}

fn repository_url(source: &FluxObject<'_>) -> Option<Fault> {
    // The scheme is known even if the host is a variable.
    let url = source.get("spec.url")?.as_str()?;

    let fault = if source.has_index() && url.starts_with("oci://") {
        Fault::of_field(source, "spec.url", "is a registry, but the type is not oci")
            .fails_with("'oci' URL scheme cannot be used with 'default' HelmRepository type")
            .help("set `type: oci`")
    } else if source.is_registry() && url.starts_with("http") {
        Fault::of_field(source, "spec.url", "is not a registry, but the type is oci")
            .note("every HelmChart that uses it fails (\"invalid OCI registry URL\")")
            .help("start the URL with `oci://`, or remove `type`")
    } else if source.has_index() && url.ends_with("/index.yaml") {
        Fault::of_field(
            source,
            "spec.url",
            "names the index instead of its directory",
        )
        .fails_with("failed to fetch Helm repository index")
        .doubt("the server may answer for `index.yaml/index.yaml`")
        .help("remove `/index.yaml`, which source-controller appends")
    } else {
        return None;
    };
    Some(fault)
}

fn uses_s3(bucket: &FluxObject<'_>) -> bool {
    matches!(
        bucket.text_or("spec.provider", "generic"),
        Some("generic" | "aws")
    )
}

fn bucket_endpoint(bucket: &FluxObject<'_>) -> Option<Fault> {
    let endpoint = bucket.text("spec.endpoint")?;
    // FL-X001 reports a scheme.
    let has_path = !endpoint.contains("://") && endpoint.trim_end_matches('/').contains('/');

    (uses_s3(bucket) && has_path).then(|| {
        Fault::of_field(bucket, "spec.endpoint", "has a path")
            .fails_with("Endpoint url cannot have fully qualified paths")
            .help("keep only the host and port, and use `bucketName` and `prefix`")
    })
}

fn bucket_name(bucket: &FluxObject<'_>) -> Option<Fault> {
    let name = bucket.text("spec.bucketName")?;
    let is_alphanumeric = |c: char| c.is_ascii_alphanumeric();
    let is_valid = (3..=63).contains(&name.len())
        && name.starts_with(is_alphanumeric)
        && name.ends_with(is_alphanumeric)
        && name
            .chars()
            .all(|c| is_alphanumeric(c) || ".-_:".contains(c))
        && !["..", ".-", "-."].iter().any(|pair| name.contains(pair))
        && name.parse::<Ipv4Addr>().is_err();

    (uses_s3(bucket) && !is_valid).then(|| {
        Fault::of_field(bucket, "spec.bucketName", "is not the name of a bucket")
            .fails_with("failed to confirm existence")
            .help("use 3 to 63 letters, digits, dots and dashes, and put a directory in `prefix`")
    })
}

fn signer_patterns(source: &FluxObject<'_>) -> Option<Fault> {
    const FIELD: &str = "spec.verify.matchOIDCIdentity";
    if source.has("spec.verify.secretRef") {
        return None;
    }

    let identities = source.items(FIELD);
    let invalid = identities
        .iter()
        .flat_map(|identity| [identity.get("issuer"), identity.get("subject")])
        .flatten()
        .find(|pattern| literal(pattern).is_some_and(|text| Regexp::new(text).is_err()))?;

    let fault = Fault::of_field(source, FIELD, "has an invalid regular expression")
        .at(invalid)
        .fails_with("failed to verify the signature")
        .doubt((identities.len() > 1).then_some("another identity may match first"))
        .help("correct the expression; any text is `.*`");
    Some(fault)
}

/// Since Flux 2.6, the login of a cloud fails for a host that is not one of its own.
fn foreign_host(source: &FluxObject<'_>) -> Option<Fault> {
    let (scheme, address) = source.text("spec.url")?.split_once("://")?;
    let host = address.split('/').next()?;

    // Pull secrets take precedence over the provider.
    let logs_in = scheme == "oci" && !source.has("spec.secretRef");
    let markers: &[&str] = match source.cloud()? {
        "aws" if source.kind == "GitRepository" => &["git-codecommit"],
        "aws" if logs_in => &["ecr"],
        "azure" if logs_in => &[".azurecr."],
        "gcp" if logs_in => &["gcr.io", "docker.pkg.dev", "s3nsregistry"],
        _ => return None,
    };

    let is_foreign = !markers.iter().any(|marker| host.contains(marker));
    (is_foreign && source.linked.is_flux_since(2, 6)).then(|| {
        Fault::of_field(
            source,
            "spec.provider",
            "names a cloud that does not host its URL",
        )
        .fails_with("AuthenticationFailed")
        .doubt("the controller may be set up for further domains")
        .help("remove `provider`, and use `secretRef` if the host needs a login")
    })
}

fn zero_timeout(source: &FluxObject<'_>) -> Option<Fault> {
    // For Helm and OCI repositories, the deadline does not cover the download itself.
    let has_deadline = match source.kind {
        "HelmRepository" => source.has("spec.secretRef") || source.has("spec.certSecretRef"),
        "OCIRepository" => source.has("spec.verify.secretRef"),
        _ => true,
    };

    (has_deadline && source.is_zero("spec.timeout")).then(|| {
        Fault::of_field(source, "spec.timeout", "is zero, which expires at once")
            .fails_with("context deadline exceeded")
            .help("remove it to get the default of 60s")
    })
}
