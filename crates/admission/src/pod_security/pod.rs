//! Finds the parts of a pod that set forbidden values, and lists them as the server does.

use std::collections::BTreeSet;

use yaml::{Node, Span};

use super::Violation;
use crate::fields::{get, is_unknown, items, string};

pub(super) type Control = fn(&Pod<'_>) -> Option<Violation>;

pub(super) struct Pod<'a> {
    pub(super) template: &'a Node,
    pub(super) spec: &'a Node,
    pub(super) containers: Vec<&'a Node>,
    /// The minor version of the standard.
    pub(super) minor: u16,
    is_restricted: bool,
}

impl<'a> Pod<'a> {
    pub(super) fn new(template: &'a Node, minor: u16, is_restricted: bool) -> Option<Self> {
        let spec = get(template, "spec")?;
        let lists = ["initContainers", "containers", "ephemeralContainers"];
        let containers = lists.iter().flat_map(|list| items(spec, list)).collect();
        Some(Pod {
            template,
            spec,
            containers,
            minor,
            is_restricted,
        })
    }

    /// Whether a restricted control that was added in `minor` replaces its baseline counterpart.
    pub(super) fn is_restricted_since(&self, minor: u16) -> bool {
        self.is_restricted && self.minor >= minor
    }

    pub(super) fn is_exempt_as_windows(&self) -> bool {
        self.minor >= 25 && !matches!(string(self.spec, "os.name"), "" | "linux")
    }

    pub(super) fn is_exempt_as_user_namespace(&self) -> bool {
        self.minor >= 35
            && get(self.spec, "hostUsers").is_some_and(|value| value.as_bool() != Some(true))
    }

    /// Finds the containers whose value or list item at `path` is forbidden.
    pub(super) fn containers_setting(
        &self,
        path: &str,
        is_forbidden: impl Fn(&Node) -> bool,
    ) -> Offenders<'a> {
        Offenders::find(self.containers.iter().copied(), |container| {
            let single = get(container, path).filter(|value| !value.is_seq());
            single
                .into_iter()
                .chain(items(container, path))
                .filter(|value| is_forbidden(value))
        })
    }

    /// Like [`Pod::containers_setting`], for a field that the pod has too.
    pub(super) fn setting(
        &self,
        path: &str,
        is_forbidden: impl Fn(&Node) -> bool,
    ) -> Offenders<'a> {
        let mut found = self.containers_setting(path, &is_forbidden);
        if let Some(value) =
            get(self.spec, path).filter(|value| !is_unknown(value) && is_forbidden(value))
        {
            found.includes_pod = true;
            found.values.insert(0, value);
        }
        found
    }

    /// Finds the containers that neither set nor inherit the field at `path`.
    pub(super) fn lacking(&self, path: &str) -> Offenders<'a> {
        Offenders::find(self.containers.iter().copied(), |container| {
            get(container, path)
                .or(get(self.spec, path))
                .is_none()
                .then_some(container)
        })
    }
}

/// The containers or volumes that fail a control.
#[derive(Default)]
pub(super) struct Offenders<'a> {
    includes_pod: bool,
    pub(super) names: Vec<&'a str>,
    pub(super) values: Vec<&'a Node>,
}

impl<'a> Offenders<'a> {
    /// Collects the owners for which `forbidden` returns a known value.
    pub(super) fn find<I: IntoIterator<Item = &'a Node>>(
        owners: impl IntoIterator<Item = &'a Node>,
        forbidden: impl Fn(&'a Node) -> I,
    ) -> Self {
        let mut found = Offenders::default();
        for owner in owners {
            let before = found.values.len();
            found.values.extend(
                forbidden(owner)
                    .into_iter()
                    .filter(|value| !is_unknown(value)),
            );
            if found.values.len() > before {
                found.names.push(string(owner, "name"));
            }
        }
        found
    }

    /// Returns the values, sorted and deduplicated.
    pub(super) fn distinct(&self) -> Vec<&'a str> {
        let values = self
            .values
            .iter()
            .filter_map(|value| Some(value.text()?.as_str()));
        values.collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Formats the offenders as in `pod and containers "a", "b"`.
    pub(super) fn subject(&self) -> String {
        match (self.includes_pod, self.names.as_slice()) {
            (true, []) => "pod".to_owned(),
            (true, names) => format!("pod and {}", listed("container", names)),
            (false, names) => listed("container", names),
        }
    }

    pub(super) fn uses(&self) -> &'static str {
        if self.names.len() == 1 { "uses" } else { "use" }
    }

    /// Returns a violation whose detail is the subject followed by `predicate`.
    pub(super) fn report(&self, reason: &'static str, predicate: &str) -> Option<Violation> {
        let span = self.values.first()?.span;
        Some(violation(
            reason,
            span,
            format!("{} {predicate}", self.subject()),
        ))
    }
}

pub(super) fn violation(reason: &'static str, span: Span, detail: String) -> Violation {
    Violation {
        reason,
        detail,
        span,
        is_omission: false,
    }
}

pub(super) fn is_true(value: &Node) -> bool {
    value.as_bool() == Some(true)
}

/// Returns a predicate for strings that are not in the space-separated list.
pub(super) fn not_in(allowed: &str) -> impl Fn(&Node) -> bool {
    move |value| {
        value
            .as_str()
            .is_some_and(|value| !allowed.split(' ').any(|name| name == value))
    }
}

pub(super) fn plural(noun: &str, count: usize) -> String {
    format!("{noun}{}", if count == 1 { "" } else { "s" })
}

pub(super) fn quoted(values: &[&str]) -> String {
    format!("\"{}\"", values.join("\", \""))
}

pub(super) fn listed(noun: &str, values: &[&str]) -> String {
    format!("{} {}", plural(noun, values.len()), quoted(values))
}
