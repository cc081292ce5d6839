//! The fields of a FluxInstance with which the Flux Operator cannot build Flux's manifests.
//!
//! The conditions are those of operator 0.59.

use std::collections::BTreeSet;

use ecow::{EcoString, eco_format};
use kubeapi::internal::quantity::Quantity;
use model::Versions;
use schema::{Availability, FluxRelease};
use yaml::{FileId, Node};

use super::Installers;
use crate::objects::controllers::{self, CONTROLLERS};
use crate::objects::instance::flux_version::Distribution;
use crate::objects::spec::items;

/// A field of a FluxInstance that the operator or its CRD refuses.
pub struct InstanceFault<'a> {
    /// The path of the field in the `spec`.
    pub field: &'static str,
    /// The value, or the mapping that lacks it.
    pub value: &'a Node,
    /// The rest of a sentence whose subject is the field.
    pub problem: EcoString,
    /// The remedy.
    pub help: EcoString,
    /// Why the operator may accept it after all.
    pub doubt: Option<&'static str>,
}

impl<'a> InstanceFault<'a> {
    pub(super) fn new(
        field: &'static str,
        value: &'a Node,
        problem: impl Into<EcoString>,
        help: impl Into<EcoString>,
    ) -> Self {
        InstanceFault {
            field,
            value,
            problem: problem.into(),
            help: help.into(),
            doubt: None,
        }
    }
}

/// The `spec` of a FluxInstance, or the value `instance` of its chart.
#[derive(Clone, Copy)]
pub struct InstanceSpec<'a> {
    /// The mapping.
    pub node: &'a Node,
    /// Whether the chart adds its defaults.
    pub is_values: bool,
}

/// Returns the text of a scalar, unless a part of it is unknown.
pub(super) fn known(node: &Node) -> Option<&str> {
    node.as_str()
        .filter(|text| !yaml::unknown::contains(text) && !text.contains("${"))
}

impl<'a> InstanceSpec<'a> {
    /// Finds the instance in values for the flux-instance chart.
    pub fn in_values(values: &'a Node) -> Option<Self> {
        let node = controllers::instance_in(values)?;
        Some(InstanceSpec {
            node,
            is_values: true,
        })
    }

    /// Returns the value at a path with dots, unless it is null.
    pub fn get(self, field: &str) -> Option<&'a Node> {
        let value = field
            .split('.')
            .try_fold(self.node, |node, key| node.get(key));
        value.filter(|value| !value.is_null())
    }

    /// Returns the faults that keep the operator from building or applying the manifests.
    pub fn build_faults(
        self,
        installers: &Installers,
        versions: &Versions,
    ) -> Vec<InstanceFault<'a>> {
        let mut found = Vec::from_iter(self.version_fault(installers));
        found.extend(self.duplicates());

        if let Some(size) = self.get("storage.size")
            && known(size).is_some_and(|size| !size.is_empty() && Quantity::parse(size).is_err())
        {
            found.push(InstanceFault::new(
                "storage.size",
                size,
                "is not a quantity",
                "write a size such as `10Gi`",
            ));
        }

        // The operator follows the instance, even if the configuration states another version.
        let installed = installers.minor().filter(|_| !versions.replaces_flux_crds);
        let minor = installed.or((!versions.flux_is_guess).then_some(versions.flux));
        if let Some(minor) = minor {
            found.extend(self.newer_features(minor));
        }

        let patches = items(self.get("kustomize.patches"));
        found.extend(patches.filter_map(|entry| self.patch_fault(entry, minor)));
        found
    }

    /// Checks `sync.ref`, which becomes the `ref.name` of a GitRepository.
    pub fn short_reference(self) -> Option<InstanceFault<'a>> {
        let value = self.get("sync.ref")?;
        let name = known(value)?;
        let is_full = name.is_empty() || name == "HEAD" || name.starts_with("refs/");
        let is_patched = items(self.get("kustomize.patches"))
            .any(|entry| yaml::to_json(entry).contains("GitRepository"));
        if is_full
            || is_patched
            || self.sync_kind() != Some("GitRepository")
            || model::internal::has_placeholder(name)
        {
            return None;
        }

        let help = eco_format!("write `refs/heads/{name}` or `refs/tags/{name}`");
        Some(InstanceFault::new(
            "sync.ref",
            value,
            "is not a full Git reference",
            help,
        ))
    }

    fn version_fault(self, installers: &Installers) -> Option<InstanceFault<'a>> {
        let field = "distribution.version";
        let value = self.get(field)?;
        let range = known(value)?;
        let distribution = Distribution::read(self.node, self.is_values);
        let example = "write a release such as `2.9.4`, or a range such as `2.9.x`";

        let Some(matches) = distribution.matches() else {
            return Some(InstanceFault::new(
                field,
                value,
                "is not a semver range",
                example,
            ));
        };
        let Some([_, oldest, patch]) = matches.first() else {
            // A pre-release needs an artifact that was built for it.
            return (!range.contains('-')).then(|| InstanceFault {
                doubt: Some("the release may be newer than fluxlint"),
                ..InstanceFault::new(field, value, "matches no release of Flux 2", example)
            });
        };

        if crate::support::version_range::is_exact(range)
            && let Some(last) = controllers::table::final_patch(*oldest)
            && *patch > last
        {
            let help = eco_format!("use `2.{oldest}.{last}`, the last of that series");
            return Some(InstanceFault {
                doubt: Some("a vendor's distribution may have it"),
                ..InstanceFault::new(field, value, "is not a release of Flux", help)
            });
        }

        let newest = distribution.newest_available(installers.operator())?;
        (*oldest > newest).then(|| {
            InstanceFault::new(
                field,
                value,
                eco_format!("requires Flux 2.{oldest}, but the operator's manifests end at 2.{newest} (\"no match found for semver\")"),
                "upgrade the Flux Operator and `distribution.artifact` too",
            )
        })
    }

    /// Finds names in `components` and `shards` whose manifests kustomize would load twice.
    fn duplicates(self) -> Vec<InstanceFault<'a>> {
        let mut found = Vec::new();
        for field in ["components", "sharding.shards"] {
            let mut seen = BTreeSet::new();
            for item in items(self.get(field)) {
                if let Some(name) = known(item)
                    && !seen.insert(name)
                {
                    let problem = eco_format!("lists `{name}` twice");
                    found.push(InstanceFault::new(
                        field,
                        item,
                        problem,
                        "remove one of them",
                    ));
                }
            }
        }
        found
    }

    fn newer_features(self, minor: u16) -> Vec<InstanceFault<'a>> {
        let is_git = self.sync_kind() == Some("GitRepository");
        let features = [
            ("cluster.objectLevelWorkloadIdentity", "true", 6),
            ("cluster.multitenantWorkloadIdentity", "true", 7),
            ("components", "source-watcher", 7),
            ("sync.provider", "aws", if is_git { 9 } else { 0 }),
        ];

        let mut found = Vec::new();
        for (field, text, since) in features {
            let mut values = items(self.get(field)).chain(self.get(field));
            if minor < since
                && let Some(value) = values.find(|it| it.text().is_some_and(|it| it == text))
            {
                let problem = eco_format!("has `{text}`, which requires Flux 2.{since}");
                found.push(InstanceFault::new(
                    field,
                    value,
                    problem,
                    "raise `distribution.version`, or remove the value",
                ));
            }
        }
        found
    }

    pub(super) fn sync_kind(self) -> Option<&'a str> {
        match self.get("sync.kind") {
            Some(kind) => known(kind),
            None => self.is_values.then_some("GitRepository"),
        }
    }

    fn patch_fault(self, entry: &'a Node, minor: Option<u16>) -> Option<InstanceFault<'a>> {
        let value = entry.get("patch")?;
        let fault = |problem: &str, help: &str| {
            Some(InstanceFault::new(
                "kustomize.patches",
                value,
                problem,
                help,
            ))
        };
        let text = known(value)?;
        if yaml::parse(text, FileId::NONE, &yaml::Limits::default()).is_err() {
            return fault("has a patch that is not valid YAML", "correct its syntax");
        }
        let patch = yaml::manifest_to_json(text, FileId::NONE, false).ok()?;

        let Some(target) = entry.get("target").filter(|target| target.is_map()) else {
            if !patch.items().is_empty() {
                return fault(
                    "has a JSON patch without a `target`",
                    "select the objects with `target`",
                );
            }
            let name = patch.str_at(&["metadata", "name"])?;
            if patch.str_at(&["kind"]) != Some("Deployment") || self.may_deploy(name) {
                return None;
            }
            return fault(
                &eco_format!("patches Deployment `{name}`, which the instance does not install"),
                "name one of its `components`, or select them with `target`",
            );
        };

        let minor = minor?;
        let index = patch.items().iter().filter_map(|operation| {
            let path = operation
                .str_at(&["path"])?
                .strip_prefix("/spec/versions/")?;
            path.split_once('/')?.0.parse::<usize>().ok()
        });
        let index = index.max()?;
        let (kind, _) = self
            .crd_versions(target, minor)
            .filter(|(_, count)| index >= *count)?;
        fault(
            &eco_format!(
                "patches `/spec/versions/{index}`, which the CRD of {kind} lacks in Flux 2.{minor}"
            ),
            "remove the operations for the API versions that Flux has dropped",
        )
    }

    /// Whether a Deployment may be one of the controllers, or a shard of one.
    fn may_deploy(self, name: &str) -> bool {
        let has_shards = self.get("sharding.shards").is_some();
        CONTROLLERS.into_iter().any(|controller| {
            (name == controller || has_shards && name.starts_with(controller))
                && controllers::is_component(self.node, controller)
        })
    }

    /// Returns the kind of an installed CRD that a target selects, and its number of versions.
    fn crd_versions(self, target: &Node, minor: u16) -> Option<(&'static str, usize)> {
        let pattern = target.str_at(&["name"]).filter(|name| !name.is_empty())?;
        if minor > Versions::NEWEST_FLUX {
            return None;
        }

        let mut counts = std::collections::BTreeMap::new();
        for (api_version, kind) in schema::internal::flux_kinds() {
            let (group, _) = kubeapi::split_api_version(api_version);
            let singular = kind.to_ascii_lowercase();
            let name = match singular.strip_suffix('y') {
                Some(stem) => format!("{stem}ies.{group}"),
                None => format!("{singular}s.{group}"),
            };
            if controllers::matches(pattern, &name)?
                && controllers::is_component(self.node, schema::flux_controller(group, kind)?)
                && schema::flux_availability(api_version, kind, FluxRelease(minor))
                    == Availability::Served
            {
                *counts.entry(kind).or_insert(0) += 1;
            }
        }
        counts.into_iter().min_by_key(|(_, count)| *count)
    }
}
