//! The restrictions of the FluxInstance CRD, for clusters whose operator is not rendered.
//!
//! The operator's licence keeps its CRD out of the embedded schemas.

use ecow::eco_format;
use yaml::Node;

use super::refusals::{InstanceFault, InstanceSpec, known};
use crate::objects::controllers::CONTROLLERS;
use crate::objects::spec::items;

/// The fields that are required if their parent is present.
const REQUIRED: [&str; 9] = [
    "distribution.registry",
    "distribution.version",
    "sharding.shards",
    "storage.class",
    "storage.size",
    "sync.kind",
    "sync.path",
    "sync.ref",
    "sync.url",
];

const CHOICES: [(&str, &[&str]); 7] = [
    ("cluster.size", &["small", "medium", "large"]),
    (
        "cluster.type",
        &["kubernetes", "openshift", "aws", "azure", "gcp"],
    ),
    ("components", &CONTROLLERS),
    (
        "distribution.variant",
        &[
            "upstream-alpine",
            "enterprise-alpine",
            "enterprise-distroless",
            "enterprise-distroless-fips",
        ],
    ),
    ("sharding.storage", &["ephemeral", "persistent"]),
    ("sync.kind", &["GitRepository", "OCIRepository", "Bucket"]),
    (
        "sync.provider",
        &["generic", "aws", "azure", "gcp", "github"],
    ),
];

impl<'a> InstanceSpec<'a> {
    /// Returns the faults for which the API server rejects the FluxInstance.
    pub fn schema_faults(self) -> Vec<InstanceFault<'a>> {
        let mut found = self.missing_fields();
        found.extend(self.unsupported_values());
        found.extend(self.broken_conditions());

        for fault in &mut found {
            fault.doubt =
                Some("the operator's CRD is not rendered, so that of version 0.59 is assumed");
        }
        found
    }

    fn missing_fields(self) -> Vec<InstanceFault<'a>> {
        if self.is_values {
            return Vec::new();
        }
        let missing = REQUIRED
            .into_iter()
            .filter(|field| self.get(field).is_none());
        missing
            .filter_map(|field| {
                let parent = self
                    .get(field.split_once('.')?.0)
                    .filter(|it| it.is_map())?;
                Some(InstanceFault::new(
                    field,
                    parent,
                    "is required",
                    "add the field",
                ))
            })
            .collect()
    }

    fn unsupported_values(self) -> Vec<InstanceFault<'a>> {
        let mut found = Vec::new();
        for (field, choices) in CHOICES {
            for value in items(self.get(field)).chain(self.get(field)) {
                // The chart omits empty strings.
                if let Some(text) = known(value)
                    && !text.is_empty()
                    && !choices.contains(&text)
                {
                    let problem = eco_format!("has the unsupported value `{text}`");
                    let help = eco_format!("use one of `{}`", choices.join("`, `"));
                    found.push(InstanceFault::new(field, value, problem, help));
                }
            }
        }
        found
    }

    fn broken_conditions(self) -> Vec<InstanceFault<'a>> {
        let text = |field| self.get(field).and_then(known).filter(|it| !it.is_empty());
        let flag = |field| self.get(field).map_or(Some(false), Node::as_bool);
        let mut found = Vec::new();
        let mut report = |field, problem: &str, help: &str| {
            found.extend(
                self.get(field)
                    .map(|value| InstanceFault::new(field, value, problem, help)),
            );
        };

        if text("distribution.artifact").is_some_and(|url| !url.starts_with("oci://")) {
            report(
                "distribution.artifact",
                "is not an OCI address",
                "start it with `oci://`",
            );
        }
        if text("sync.interval").is_some_and(|it| gostd::time::parse_duration(it).is_err()) {
            report(
                "sync.interval",
                "is not a duration",
                "use the units `s`, `m` and `h`",
            );
        }
        if flag("cluster.multitenantWorkloadIdentity") == Some(true)
            && flag("cluster.objectLevelWorkloadIdentity") == Some(false)
        {
            report(
                "cluster.multitenantWorkloadIdentity",
                "requires `objectLevelWorkloadIdentity`",
                "set both to `true`",
            );
        }
        if text("sharding.storage") == Some("persistent")
            && self.get("storage").is_none()
            && !self.is_values
        {
            report(
                "sharding.storage",
                "requires `storage`",
                "set `storage.class` and `storage.size`",
            );
        }
        if let (Some("gcp"), Some("GitRepository"))
        | (Some("github"), Some("OCIRepository" | "Bucket")) =
            (text("sync.provider"), self.sync_kind())
        {
            report(
                "sync.provider",
                "does not support this `sync.kind`",
                "use `github` only for a GitRepository, and `gcp` only for the other kinds",
            );
        }
        found
    }
}
