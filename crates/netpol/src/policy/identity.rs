//! What a policy can see of the ends of a connection.

use std::collections::BTreeMap;

use ecow::EcoString;
use kubeapi::internal::selector::Label;
use yaml::Node;

use super::logic::{any, perhaps};
use crate::network::Network;
use crate::selector::{Labels, NAMESPACE_NAME, is_known, is_runtime_label, labels};
use crate::traffic::End;
use crate::workload::Workload;

/// The labels of the namespaces that have a manifest. The others may have any.
pub(crate) struct Namespaces(BTreeMap<EcoString, Labels>);

impl Namespaces {
    pub fn new<'a>(manifests: impl IntoIterator<Item = &'a Node>) -> Self {
        let read = |it: &Node| {
            Some((
                it.str_at(&["metadata", "name"])?.into(),
                labels(it.path(&["metadata", "labels"])),
            ))
        };
        Namespaces(manifests.into_iter().filter_map(read).collect())
    }
}

/// The workloads and namespaces that policies select.
#[derive(Clone, Copy)]
pub(crate) struct Cluster<'a> {
    pub network: &'a Network,
    pub namespaces: &'a Namespaces,
}

/// The labels, namespace and ServiceAccount of a pod, as far as they are known.
#[derive(Clone, Copy, Default)]
pub(crate) struct Identity<'a> {
    namespace: Option<&'a str>,
    /// A namespace that it is not in.
    outside: Option<&'a str>,
    namespace_labels: Option<&'a Labels>,
    labels: Option<&'a Labels>,
    /// Whether only Kubernetes adds further labels.
    has_all_labels: bool,
    pub account: Option<&'a str>,
}

impl<'a> Identity<'a> {
    pub fn label(&self, key: &str) -> Label<'a> {
        match self.labels.and_then(|it| it.get(key)) {
            Some(value) => Label::Value(value),
            None if self.has_all_labels && !is_runtime_label(key) => Label::Absent,
            None => Label::Possible,
        }
    }

    pub fn namespace_label(&self, key: &str) -> Label<'a> {
        match self.namespace_labels.map(|it| it.get(key)) {
            _ if key == NAMESPACE_NAME => self.namespace.map_or(Label::Present, Label::Value),
            Some(Some(value)) => Label::Value(value),
            Some(None) if !key.contains(".fluxcd.io/") => Label::Absent,
            _ => Label::Possible,
        }
    }

    pub fn is_in(&self, namespace: &str) -> Option<bool> {
        match self.namespace {
            Some(own) if own == namespace => Some(true),
            Some(own) => (is_known(own) && is_known(namespace)).then_some(false),
            None => (self.outside == Some(namespace)).then_some(false),
        }
    }
}

impl<'a> Cluster<'a> {
    pub fn workload(&self, end: &End) -> Option<&'a Workload> {
        match end {
            End::Workload(at) => self.network.workloads().get(*at),
            _ => None,
        }
    }

    /// Returns a pod of a namespace that may have any labels.
    pub fn any_pod_in(&self, namespace: &'a str) -> Identity<'a> {
        Identity {
            namespace: Some(namespace),
            namespace_labels: self.namespaces.0.get(namespace),
            ..Identity::default()
        }
    }

    pub fn identity(&self, workload: &'a Workload) -> Identity<'a> {
        Identity {
            labels: Some(&workload.labels),
            has_all_labels: !workload.is_custom(),
            account: workload.account.as_deref(),
            ..self.any_pod_in(&workload.namespace)
        }
    }

    /// Whether an end consists of pods that a selector matches.
    pub fn matches(
        &self,
        end: &'a End,
        selects: impl Fn(Identity<'a>) -> Option<bool>,
    ) -> Option<bool> {
        match end {
            End::Workload(_) => selects(self.identity(self.workload(end)?)),
            End::Pods(namespace, labels) => selects(Identity {
                labels: Some(labels),
                ..self.any_pod_in(namespace)
            }),
            End::Unplaced {
                within, outside, ..
            } if within.is_empty() => perhaps(selects(Identity {
                outside: outside.as_deref(),
                ..Identity::default()
            })),
            End::Unplaced { within, .. } => {
                perhaps(any(within.iter().map(|it| selects(self.any_pod_in(it)))))
            }
            End::Release(_, namespace) => selects(self.any_pod_in(namespace)),
            // Managed control planes reach the cluster through agents there.
            End::ApiServer => perhaps(selects(self.any_pod_in("kube-system"))),
            End::World(_) => Some(false),
        }
    }
}
