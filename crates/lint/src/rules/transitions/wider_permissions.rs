//! FL-D036: a role or binding grants more than before.

use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use link::{Deployed, items_at};
use yaml::Node;

use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D036",
    name: "wider-permissions",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a role or binding grants more than before",
    check: |_, sink| sink.check_change(check),
};

const GROUP: &str = "rbac.authorization.k8s.io";

/// The number of a role's permissions that are compared.
const MAX_COMPARED: usize = 10_000;

/// One verb on one resource, which a rule of a role grants.
struct Permission<'a> {
    group: &'a str,
    resource: &'a str,
    verb: &'a str,
    /// The objects to which it is limited, or none if it applies to all.
    names: &'a [Node],
}

impl Permission<'_> {
    fn is_granted_by(&self, rule: &Node) -> bool {
        let lists =
            |key: &str, wanted: &str| strings(rule, key).any(|it| it == "*" || it == wanted);
        let names = items_at(rule, &["resourceNames"]);
        let has_names = names.is_empty()
            || !self.names.is_empty() && self.names.iter().all(|name| names.contains(name));

        lists("apiGroups", self.group)
            && lists("resources", self.resource)
            && lists("verbs", self.verb)
            && has_names
    }

    /// Whether it can be used to obtain further permissions.
    fn is_sensitive(&self) -> bool {
        matches!(self.resource, "*" | "secrets" | "pods/exec" | "nodes/proxy")
            || self.resource.contains("role")
    }
}

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for new in change.edited().filter(|it| it.identity().group == GROUP) {
        // A new role grants nothing until it is bound.
        let gain = if new.identity().kind.ends_with("Binding") {
            of_binding(change, new)
        } else {
            change.earlier(new).and_then(|old| of_role(old, new))
        };

        if let Some(gain) = gain {
            let message = message!("{} {gain}", phrases::object(new.identity()));
            sink.report_object(new, message)
                .at(new.object.node.span)
                .done();
        }
    }
}

fn strings<'a>(rule: &'a Node, key: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    items_at(rule, &[key]).iter().filter_map(Node::as_str)
}

/// Iterates lazily over the permissions of a rule, because their number is a product of three.
fn permissions(rule: &Node) -> impl Iterator<Item = Permission<'_>> {
    let names = items_at(rule, &["resourceNames"]);
    strings(rule, "apiGroups").flat_map(move |group| {
        strings(rule, "resources").flat_map(move |resource| {
            strings(rule, "verbs").map(move |verb| Permission {
                group,
                resource,
                verb,
                names,
            })
        })
    })
}

/// Describes the permissions that only the new version of a role has.
fn of_role(old: Deployed<'_>, new: Deployed<'_>) -> Option<EcoString> {
    let old_rules = old.items(&["rules"]);
    let rules = new.items(&["rules"]).iter();
    let edited = rules.filter(|rule| !old_rules.contains(rule));

    // The message names only the first resource, so the sensitive ones sort first.
    let mut gained: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for permission in edited.flat_map(permissions).take(MAX_COMPARED) {
        if !old_rules.iter().any(|rule| permission.is_granted_by(rule)) {
            let key = (!permission.is_sensitive(), permission.resource);
            gained.entry(key).or_default().insert(permission.verb);
        }
    }

    let ((_, resource), verbs) = gained.pop_first()?;
    let verbs = Vec::from_iter(verbs).join(", ");
    let first = eco_format!("now allows `{verbs}` on `{resource}`");
    if gained.is_empty() {
        return Some(first);
    }
    Some(eco_format!(
        "{first}, and more on {}",
        phrases::count(gained.len(), "other resource")
    ))
}

/// Describes the subjects that get a role.
fn of_binding(change: &ChangeSet<'_>, new: Deployed<'_>) -> Option<EcoString> {
    let kind = new.string(&["roleRef", "kind"])?;
    let name = new.string(&["roleRef", "name"])?;
    let namespace = if kind == "Role" { new.namespace() } else { "" };
    let role = change
        .head
        .find_object(new.cluster(), GROUP, kind, namespace, name);

    // A new application is expected to bring roles of its own.
    let is_new_component = change
        .base
        .find(&new.component.home, &new.component.key)
        .is_none();
    if is_new_component && role.is_some_and(|role| !covers_all_groups(role)) {
        return None;
    }

    let renamed = change.removed().filter(|old| {
        old.identity().kind == new.identity().kind && old.namespace() == new.namespace()
    });
    let old_subjects: Vec<_> = change
        .earlier(new)
        .into_iter()
        .chain(renamed)
        .filter(|old| old.field(&["roleRef"]) == new.field(&["roleRef"]))
        .flat_map(|old| old.items(&["subjects"]))
        .collect();

    let subjects: Vec<_> = new
        .items(&["subjects"])
        .iter()
        .filter(|subject| !old_subjects.contains(subject))
        .filter_map(|subject| subject.str_at(&["name"]))
        .collect();
    (!subjects.is_empty())
        .then(|| eco_format!("grants {kind} `{name}` to {}", phrases::list(&subjects)))
}

fn covers_all_groups(role: Deployed<'_>) -> bool {
    let mut rules = role.items(&["rules"]).iter();
    rules.any(|rule| strings(rule, "apiGroups").any(|group| group == "*"))
}
