//! Parsing of source objects.

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use model::{Object, SourceKey};
use yaml::Node;

use crate::inputs::mirror::BucketAddress;
use crate::objects::spec::{SOURCE_GROUP, items, text};

/// A parsed source object.
#[derive(Clone, Debug)]
pub(crate) struct SourceDefinition {
    /// Its key.
    pub key: SourceKey,
    /// The object.
    pub object: Arc<Object>,
    /// `spec.url`, or the endpoint and name of a bucket.
    pub url: Option<EcoString>,
    /// The fully qualified revision, such as `refs/heads/main`, `refs/tags/v1`, a commit, a
    /// digest or `semver:RANGE`. `None` for the default.
    pub reference: Option<EcoString>,
    /// The filter for the artifact's files.
    pub filter: FileFilter,
    /// Other sources included in the artifact.
    pub includes: Vec<Include>,
    /// Kind-specific options.
    pub options: SourceOptions,
}

/// Kind-specific options that affect a source's content.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum SourceOptions {
    /// The URL and revision determine the content.
    #[default]
    None,
    /// `spec.recurseSubmodules` of a GitRepository.
    Submodules,
    /// `spec.layerSelector.mediaType` of an OCIRepository.
    Layer(EcoString),
    /// An S3-compatible bucket.
    Bucket(BucketAddress),
}

/// The settings that select which files are in an artifact.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct FileFilter {
    /// `spec.ignore`.
    pub ignore: Option<EcoString>,
    /// `spec.sparseCheckout`: the directories to check out.
    pub sparse: Vec<EcoString>,
    /// The ignore rules that apply to this kind of source.
    pub rules: IgnoreRules,
}

/// The ignore rules that apply to an artifact.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum IgnoreRules {
    /// The defaults and every `.sourceignore`.
    #[default]
    All,
    /// Only the root `.sourceignore`, for buckets.
    RootOnly,
    /// No rules, for an OCI layer with `operation: copy`.
    None,
}

/// An entry of a GitRepository's `spec.include`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Include {
    /// The included source.
    pub source: SourceKey,
    /// `fromPath`; empty for the root.
    pub from: EcoString,
    /// `toPath`.
    pub to: EcoString,
}

impl SourceDefinition {
    /// Returns `semver` and `semverFilter` if both are in effect.
    pub fn filtered_range(&self) -> Option<(&str, &str)> {
        let range = self.reference.as_deref()?.strip_prefix("semver:")?;
        let filter = self.object.node.str_at(&["spec", "ref", "semverFilter"])?;
        (self.key.kind == "OCIRepository" && !filter.is_empty()).then_some((range, filter))
    }

    /// Parses an object. Returns `None` if it is not a source.
    pub fn read(object: &Arc<Object>) -> Option<SourceDefinition> {
        let identity = &object.identity;
        let spec = object.node.get("spec")?;
        if identity.group != SOURCE_GROUP {
            return None;
        }

        let (url, reference) = match identity.kind.as_str() {
            "GitRepository" => (text(spec.get("url")), git_reference(spec.get("ref"))),
            "OCIRepository" => (text(spec.get("url")), oci_reference(spec.get("ref"))),
            "Bucket" => (bucket_address(spec), None),
            "HelmRepository" => (text(spec.get("url")), None),
            "HelmChart" | "ExternalArtifact" => (None, None),
            _ => return None,
        };

        Some(SourceDefinition {
            key: SourceKey {
                kind: identity.kind.clone(),
                namespace: identity.namespace.clone(),
                name: identity.name.clone(),
            },
            object: object.clone(),
            url,
            reference,
            filter: FileFilter {
                ignore: text(spec.get("ignore")),
                sparse: items(spec.get("sparseCheckout"))
                    .filter_map(|dir| vfs::normalize(&text(Some(dir))?).ok())
                    .collect(),
                rules: rules(&identity.kind, spec),
            },
            options: options(&identity.kind, spec),
            includes: items(spec.get("include"))
                .filter_map(|node| include(node, &identity.namespace))
                .collect(),
        })
    }
}

fn rules(kind: &str, spec: &Node) -> IgnoreRules {
    let copied = spec.str_at(&["layerSelector", "operation"]) == Some("copy");
    match kind {
        "Bucket" => IgnoreRules::RootOnly,
        "OCIRepository" if copied => IgnoreRules::None,
        _ => IgnoreRules::All,
    }
}

fn options(kind: &str, spec: &Node) -> SourceOptions {
    let get = |field: &str| text(spec.get(field)).unwrap_or_default();
    let flag = |field: &str| spec.get(field).and_then(Node::as_bool) == Some(true);
    match kind {
        "GitRepository" if flag("recurseSubmodules") => SourceOptions::Submodules,
        "OCIRepository" => match text(spec.path(&["layerSelector", "mediaType"])) {
            Some(media_type) if !media_type.is_empty() => SourceOptions::Layer(media_type),
            _ => SourceOptions::None,
        },
        // The other providers do not use the S3 protocol.
        "Bucket" if matches!(get("provider").as_str(), "" | "generic" | "aws") => {
            SourceOptions::Bucket(BucketAddress {
                endpoint: get("endpoint"),
                name: get("bucketName"),
                prefix: get("prefix"),
                region: get("region"),
                insecure: flag("insecure"),
            })
        }
        _ => SourceOptions::None,
    }
}

/// Reads `spec.ref` with the controller's precedence: commit, name, tag, semver, branch. Its
/// documentation puts `semver` before `tag`, but its Git client does not.
fn git_reference(node: Option<&Node>) -> Option<EcoString> {
    let get = |field: &str| text(node?.get(field));
    get("commit")
        .or_else(|| get("name"))
        .or_else(|| get("tag").map(|tag| eco_format!("refs/tags/{tag}")))
        .or_else(|| get("semver").map(|range| eco_format!("semver:{range}")))
        .or_else(|| get("branch").map(|branch| eco_format!("refs/heads/{branch}")))
}

/// Reads `spec.ref` with the controller's precedence: digest, semver, tag.
fn oci_reference(node: Option<&Node>) -> Option<EcoString> {
    let get = |field: &str| text(node?.get(field));
    get("digest")
        .or_else(|| get("semver").map(|range| eco_format!("semver:{range}")))
        .or_else(|| get("tag"))
}

fn bucket_address(spec: &Node) -> Option<EcoString> {
    let endpoint = text(spec.get("endpoint"))?;
    let name = text(spec.get("bucketName")).unwrap_or_default();
    Some(eco_format!("{endpoint}/{name}"))
}

fn include(node: &Node, namespace: &EcoString) -> Option<Include> {
    let name = text(node.path(&["repository", "name"]))?;
    let directory = |field: &str| {
        let path = text(node.get(field))?;
        vfs::normalize(&path).ok()
    };
    Some(Include {
        to: directory("toPath").unwrap_or_else(|| name.clone()),
        from: directory("fromPath").unwrap_or_default(),
        source: SourceKey {
            kind: "GitRepository".into(),
            namespace: namespace.clone(),
            name,
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn definition(kind: &str, spec: &str) -> SourceDefinition {
        let text = format!(
            "apiVersion: source.toolkit.fluxcd.io/v1\nkind: {kind}\nmetadata: {{name: a, namespace: b}}\nspec: {spec}\n"
        );
        let node = yaml::sigs_to_json(&text, yaml::FileId::NONE, false).unwrap();
        SourceDefinition::read(&Arc::new(Object::new(node).unwrap())).unwrap()
    }

    #[test]
    fn most_specific_reference_wins() {
        for (kind, reference, expected) in [
            ("GitRepository", "{branch: main}", Some("refs/heads/main")),
            (
                "GitRepository",
                "{branch: main, tag: v1}",
                Some("refs/tags/v1"),
            ),
            (
                "GitRepository",
                "{tag: v1, semver: 1.x}",
                Some("refs/tags/v1"),
            ),
            (
                "GitRepository",
                "{semver: 1.x, name: refs/pull/1/head}",
                Some("refs/pull/1/head"),
            ),
            (
                "GitRepository",
                "{branch: main, commit: 0123abc}",
                Some("0123abc"),
            ),
            ("GitRepository", "{}", None),
            ("OCIRepository", "{tag: v1}", Some("v1")),
            (
                "OCIRepository",
                "{tag: v1, semver: 1.x, digest: 'sha256:ab'}",
                Some("sha256:ab"),
            ),
        ] {
            let read = definition(kind, &format!("{{url: x, ref: {reference}}}"));
            assert_eq!(read.reference.as_deref(), expected, "{kind} {reference}");
        }
        assert_eq!(definition("GitRepository", "{url: x}").reference, None);
    }

    #[test]
    fn parses_kind_specific_options() {
        let layer = "{url: x, layerSelector: {mediaType: a/b, operation: copy}}";
        let read = definition("OCIRepository", layer);
        assert_eq!(read.options, SourceOptions::Layer("a/b".into()));
        assert_eq!(read.filter.rules, IgnoreRules::None);

        let read = definition(
            "OCIRepository",
            "{url: x, layerSelector: {operation: extract}}",
        );
        assert_eq!(read.options, SourceOptions::None);
        assert_eq!(read.filter.rules, IgnoreRules::All);

        let read = definition("GitRepository", "{url: x, recurseSubmodules: true}");
        assert_eq!(read.options, SourceOptions::Submodules);

        let bucket = "{endpoint: 'h:9000', bucketName: b, prefix: p, insecure: true}";
        let read = definition("Bucket", bucket);
        assert_eq!(
            read.options,
            SourceOptions::Bucket(BucketAddress {
                endpoint: "h:9000".into(),
                name: "b".into(),
                prefix: "p".into(),
                region: "".into(),
                insecure: true,
            })
        );

        let azure = "{endpoint: h, bucketName: b, provider: azure}";
        assert_eq!(definition("Bucket", azure).options, SourceOptions::None);
    }

    #[test]
    fn directories_are_canonical() {
        let read = definition(
            "GitRepository",
            "{url: x, sparseCheckout: [./deploy/, '../out'], include: [{repository: {name: other}, fromPath: ./a/}]}",
        );
        assert_eq!(read.filter.sparse, ["deploy"]);
        assert_eq!(read.includes.len(), 1);
        assert_eq!(
            (read.includes[0].from.as_str(), read.includes[0].to.as_str()),
            ("a", "other")
        );
        assert_eq!(read.includes[0].source.to_string(), "GitRepository/b/other");
    }
}
