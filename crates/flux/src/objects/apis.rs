//! The APIs that each cluster serves, for Helm's `.Capabilities`.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use config::Pattern;
use config::internal::Record;
use ecow::{EcoString, eco_format};
use helm::internal::CapabilityReads;
use kubeapi::Release;
use model::Object;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::support::memo::Digest;

/// The Helm version embedded in helm-controller.
const HELM_VERSION: &str = "v4.3.3";

/// The APIs of each cluster: the built-in ones and those that any component registers,
/// regardless of apply order.
pub(crate) struct Apis {
    kube_version: EcoString,
    release: Release,
    /// Listed on first use, because only Helm releases need them.
    built_in: OnceLock<Vec<String>>,
    registered: FxHashMap<EcoString, BTreeSet<String>>,
}

impl Apis {
    /// Starts with the built-in APIs of the entrypoint's Kubernetes version.
    pub fn new(configured: Option<&str>) -> Self {
        let release = configured
            .and_then(Release::parse)
            .unwrap_or(kubeapi::NEWEST);
        let kube_version = match configured {
            Some(version) if version.split('.').count() > 2 => eco_format!("v{version}"),
            _ => eco_format!("v{release}.0"),
        };

        Apis {
            kube_version,
            release,
            built_in: OnceLock::new(),
            registered: FxHashMap::default(),
        }
    }

    fn built_in(&self) -> &[String] {
        self.built_in.get_or_init(|| {
            let mut built_in = BTreeSet::new();
            for kind in kubeapi::served(self.release) {
                built_in.extend(entries(kind.group, kind.version, Some(kind.kind)));
            }
            built_in.into_iter().collect()
        })
    }

    /// Registers additional APIs in a cluster.
    pub fn add(&mut self, cluster: &EcoString, registered: &[String]) {
        if registered.is_empty() {
            return;
        }
        self.registered
            .entry(cluster.clone())
            .or_default()
            .extend(registered.iter().cloned());
    }

    /// Registers the APIs that the entrypoint's own cluster served when it ran `kubernetes`.
    pub fn add_recorded(&mut self, record: &Record, kubernetes: Option<&str>) {
        let is_same_release = kubernetes.and_then(Release::parse) == Some(self.release);
        let registered = self.registered.entry(EcoString::new()).or_default();

        for (api_version, kinds) in &record.apis {
            // An upgrade may remove a built-in API.
            if is_same_release || !kubeapi::is_builtin(kubeapi::split_api_version(api_version).0) {
                registered.insert(api_version.clone());
                registered.extend(kinds.iter().map(|kind| format!("{api_version}/{kind}")));
            }
        }
    }

    /// Returns the cluster's capabilities, reusing `before` if they are unchanged.
    pub fn capabilities(
        &self,
        cluster: &EcoString,
        before: Option<&Arc<helm::Capabilities>>,
    ) -> Arc<helm::Capabilities> {
        let registered = self.registered.get(cluster).into_iter().flatten();
        let built_in = self.built_in().iter();
        let versions: BTreeSet<&String> = built_in.chain(registered).collect();
        if let Some(before) = before
            && self.kube_version == before.kube_version
            && before.api_versions.iter().eq(versions.iter().copied())
        {
            return before.clone();
        }
        Arc::new(helm::Capabilities {
            kube_version: self.kube_version.to_string(),
            api_versions: versions.into_iter().cloned().collect(),
            helm_version: HELM_VERSION.into(),
        })
    }
}

/// The parts of `.Capabilities` that a release read, as the template engine recorded them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ApiQueries {
    pub reads: CapabilityReads,
}

impl ApiQueries {
    /// Returns the queried APIs that belong to `groups`. The configuration declares only
    /// groups, so any version and kind in them is assumed to exist.
    pub fn declared(&self, groups: &[Pattern]) -> Vec<String> {
        let in_groups = |api: &&String| {
            let group = api.split_once('/').map(|(group, _)| group);
            group.is_some_and(|group| groups.iter().any(|known| known.matches(group)))
        };
        self.reads
            .tested_apis
            .iter()
            .filter(in_groups)
            .cloned()
            .collect()
    }

    /// Whether the result may depend on an API.
    pub fn includes(&self, api: &str) -> bool {
        self.reads.api_list || self.reads.tested_apis.contains(api)
    }

    /// Whether a CRD that is rendered later is likely to change the results of the queries.
    pub fn may_change(&self, capabilities: &helm::Capabilities) -> bool {
        let is_missing_custom = |api: &String| {
            is_third_party(api.split('/').next().unwrap_or_default())
                && capabilities.api_versions.binary_search(api).is_err()
        };
        self.reads.api_list || self.reads.tested_apis.iter().any(is_missing_custom)
    }

    /// Returns the digest of the results of the queries.
    pub fn answers(&self, capabilities: &helm::Capabilities) -> Digest {
        Digest::of(self.results(capabilities))
    }

    /// Whether the queries have the same results in `a` and `b`.
    pub fn same_results(&self, a: &helm::Capabilities, b: &helm::Capabilities) -> bool {
        self.results(a) == self.results(b)
    }

    /// Returns the Kubernetes version if it was read, and the served APIs among those read.
    fn results<'a>(
        &'a self,
        capabilities: &'a helm::Capabilities,
    ) -> (Option<&'a String>, Vec<&'a String>) {
        let served = &capabilities.api_versions;
        let apis = if self.reads.api_list {
            served.iter().collect()
        } else {
            self.reads
                .tested_apis
                .iter()
                .filter(|api| served.binary_search(api).is_ok())
                .collect()
        };

        (
            self.reads
                .kube_version
                .then_some(&capabilities.kube_version),
            apis,
        )
    }
}

/// Returns the APIs that a CRD or APIService registers.
pub(crate) fn registered_by(object: &Object) -> Vec<String> {
    let identity = &object.identity;
    match (identity.group.as_str(), identity.kind.as_str()) {
        ("apiextensions.k8s.io", "CustomResourceDefinition") => {
            let Some(crd) = kubeapi::Crd::read(&object.node) else {
                return Vec::new();
            };
            let served = crd.served();
            served
                .flat_map(|version| entries(&crd.group, version, Some(&crd.kind)))
                .collect()
        }
        ("apiregistration.k8s.io", "APIService") => {
            let text = |field: &str| object.node.str_at(&["spec", field]);
            match (text("group"), text("version")) {
                (Some(group), Some(version)) => entries(group, version, None).collect(),
                _ => Vec::new(),
            }
        }
        _ => Vec::new(),
    }
}

/// Whether a chart is likely to register a group. The APIs of Kubernetes projects, such as
/// Gateway API, usually come from plain manifests or from the platform.
fn is_third_party(group: &str) -> bool {
    group.contains('.') && !group.ends_with(".k8s.io") && !kubeapi::is_flux(group)
}

/// Returns the third-party APIs of the objects that Kustomizations apply.
pub(crate) fn used_by(objects: &[Arc<Object>]) -> Vec<String> {
    let kinds: FxHashSet<_> = objects
        .iter()
        .filter(|object| object.template.is_none())
        .map(|object| &object.identity)
        .map(|identity| (&identity.group, &identity.version, &identity.kind))
        .collect();
    kinds
        .into_iter()
        .filter(|(group, ..)| is_third_party(group))
        .flat_map(|(group, version, kind)| entries(group, version, Some(kind)))
        .collect()
}

/// Returns `group/version` and, if there is a kind, `group/version/Kind`.
fn entries(group: &str, version: &str, kind: Option<&str>) -> impl Iterator<Item = String> {
    let version = match group {
        "" => version.to_owned(),
        group => format!("{group}/{version}"),
    };
    let kind = kind.map(|kind| format!("{version}/{kind}"));
    std::iter::once(version).chain(kind)
}
