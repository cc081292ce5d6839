//! FL-G003: two components render one object.

use std::collections::BTreeMap;
use std::sync::Arc;

use ecow::{EcoString, eco_format};
use link::{ClusterResourceRef, Linked, ResourceRef, apply_policy};
use model::{Component, Object};
use rustc_hash::FxHashMap;
use yaml::{Node, SourceMap, Span, Value};

use crate::advice::premise::Premise;
use crate::compat::legacy;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G003",
    name: "dual-ownership",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "several components apply the same object to one cluster",
    check,
};

/// The maximum number of further objects listed in notes.
const MAX_LISTED: usize = 8;

#[derive(PartialEq, Eq, Hash)]
struct Name<'a> {
    cluster: &'a str,
    group: &'a str,
    kind: &'a str,
    namespace: &'a str,
    name: &'a str,
}

struct Owner<'a> {
    component: usize,
    object: &'a Arc<Object>,
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    // Conflicts between the same components with the same severity are one finding.
    let mut conflicts: BTreeMap<(Severity, Vec<usize>), Vec<Conflict<'_>>> = BTreeMap::new();
    for owners in owners(linked) {
        let conflict = Conflict::of(owners);
        let components = conflict
            .owners
            .iter()
            .map(|owner| owner.component)
            .collect();
        conflicts
            .entry((conflict.severity(linked), components))
            .or_default()
            .push(conflict);
    }

    // A path that includes the directories of other components overlaps with each of them.
    let mut overlaps: FxHashMap<usize, usize> = FxHashMap::default();
    for ((_, components), same) in &conflicts {
        if same.iter().all(Conflict::has_one_manifest) {
            for at in components {
                *overlaps.entry(*at).or_default() += 1;
            }
        }
    }

    for ((severity, components), mut same) in conflicts {
        same.sort_by(|a, b| a.identity().cmp(&b.identity()));
        let cause = if same.iter().all(Conflict::has_one_manifest) {
            common_cause(linked, &components, &overlaps)
        } else {
            None
        };
        report(linked, severity, &components, &same, cause, sink);
    }

    for (at, component) in linked.world.components.iter().enumerate() {
        check_renamed_namespace(linked, at, component, sink);
    }
}

/// Names the component that shares manifests with the most others, if it does so with several.
fn common_cause(
    linked: &Linked<'_>,
    components: &[usize],
    overlaps: &FxHashMap<usize, usize>,
) -> Option<EcoString> {
    let (count, name) = components
        .iter()
        .filter_map(|at| Some((*overlaps.get(at)?, linked.name(*at))))
        .max()?;
    (count > 1).then(|| eco_format!("`{name}` includes the manifests of other components"))
}

/// Reports a Namespace that `targetNamespace` renames to one created by Kubernetes or the
/// bootstrap.
fn check_renamed_namespace(
    linked: &Linked<'_>,
    at: usize,
    component: &Component,
    sink: &mut Sink<'_>,
) {
    let Some(target) = component.namespace_override() else {
        return;
    };

    let place = ClusterResourceRef {
        cluster: component.cluster.clone(),
        item: ResourceRef::Namespace(target.clone()),
    };
    if !linked.given.has_bootstrap(&place) || linked.exports.producers(&place).len() > 1 {
        return;
    }

    let Some(object) = component.objects().iter().find(|object| {
        object.identity.group.is_empty()
            && object.identity.kind == "Namespace"
            && object.identity.name == *target
    }) else {
        return;
    };

    if sink
        .source_map
        .is_some_and(|sources| has_written_name(object, sources))
    {
        return;
    }

    sink.report(
        [at],
        message!(
            "`{}` takes ownership of the pre-existing Namespace `{target}`",
            linked.name(at)
        ),
    )
    .key(linked.name(at))
    .key(target)
    .at(link::field_span(component, &["spec", "targetNamespace"]))
    .object(&object.identity)
    .detail_at(
        eco_format!(
            "`targetNamespace: {target}` renames every Namespace that the Kustomization \
             applies, including this one"
        ),
        object.node.span,
    )
    .detail(
        "if the manifest or the Kustomization is removed, pruning deletes the namespace and \
         everything in it",
    )
    .help(
        "remove the Namespace manifest, or remove `targetNamespace` and set the namespace in \
         the manifests",
    )
    .done();
}

/// Whether an object has the name that its manifest gives it. Its node holds only the final name.
fn has_written_name(object: &Object, sources: &SourceMap) -> bool {
    let written = || {
        let mut fields = object.node.get("metadata")?.entries().iter();
        let key = &fields.find(|it| it.key.as_str() == Some("name"))?.key;
        let span = sources.resolve(key.span)?;
        let file = sources.get(span.file)?;
        let after_key = file.text.get(span.end as usize..)?;
        let mut words = after_key.split(|c: char| c.is_whitespace() || ":,}\"'".contains(c));
        let name = words.find(|word| !word.is_empty() && !word.starts_with('&'))?;
        Some(object.identity.name == name)
    };
    written().unwrap_or(false)
}

/// Returns the owners of each object that several components render.
fn owners<'a>(linked: &Linked<'a>) -> Vec<Vec<Owner<'a>>> {
    let mut by_name: FxHashMap<Name<'_>, Vec<Owner<'_>>> = FxHashMap::default();
    let ranked = linked.ranked.iter();
    for (at, component) in ranked.filter_map(|at| Some((*at, linked.component(*at)?))) {
        for object in component.objects() {
            let identity = &object.identity;
            let name = Name {
                cluster: &component.cluster,
                group: &identity.group,
                kind: &identity.kind,
                namespace: &identity.namespace,
                name: &identity.name,
            };

            let owners = by_name.entry(name).or_default();
            // A duplicate within one component is a different problem.
            if owners.last().is_none_or(|last| last.component != at) {
                owners.push(Owner {
                    component: at,
                    object,
                });
            }
        }
    }

    by_name.into_values().filter(|o| o.len() > 1).collect()
}

struct Conflict<'a> {
    owners: Vec<Owner<'a>>,
    difference: Option<Difference>,
}

#[derive(Clone)]
struct Difference {
    path: EcoString,
    /// Whether only labels or annotations differ.
    metadata_only: bool,
    first: Span,
    second: Span,
}

impl<'a> Conflict<'a> {
    fn of(owners: Vec<Owner<'a>>) -> Self {
        let differences: Vec<Difference> = owners
            .windows(2)
            .filter_map(|pair| match pair {
                [a, b] => object_difference(&a.object.node, &b.object.node),
                _ => None,
            })
            .collect();
        let worst = differences.iter().find(|found| !found.metadata_only);
        Conflict {
            difference: worst.or(differences.first()).cloned(),
            owners,
        }
    }

    fn identity(&self) -> Option<&model::Identity> {
        self.owners.first().map(|owner| &owner.object.identity)
    }

    /// Whether all owners build the object from the same manifest.
    fn has_one_manifest(&self) -> bool {
        let span = self.owners.first().map(|first| first.object.node.span);
        span != Some(Span::NONE)
            && self.owners.iter().all(|owner| {
                owner.object.template.is_none() && Some(owner.object.node.span) == span
            })
    }

    fn components<'l>(&self, linked: &Linked<'l>) -> impl Iterator<Item = &'l Component> {
        self.owners
            .iter()
            .filter_map(|owner| linked.component(owner.component))
    }

    fn severity(&self, linked: &Linked<'_>) -> Severity {
        let own = self.owners.iter().filter(|owner| {
            let component = linked.component(owner.component);
            let passive = component.is_some_and(|component| {
                component.suspended || is_create_only(component, owner.object)
            });
            !apply_policy(owner.object).shared && !passive
        });
        match (own.count(), &self.difference) {
            (0 | 1, _) => Severity::Info,
            _ if self.components(linked).all(refuses_adoption) => Severity::Error,
            (_, Some(found)) if !found.metadata_only && !self.is_addition() => Severity::Error,
            _ => Severity::Warning,
        }
    }

    /// Whether a manifest only adds fields to a chart's object. The two controllers are different
    /// field managers, so neither removes what the other sets.
    fn is_addition(&self) -> bool {
        let [a, b] = &self.owners[..] else {
            return false;
        };

        // A manifest with a `spec` is a second definition, and the two merge into neither.
        let defines =
            |it: &Owner<'_>| it.object.template.is_none() && it.object.node.get("spec").is_some();
        if defines(a) || defines(b) {
            return false;
        }

        let mut content = a.object.node.entries().iter().filter_map(|entry| {
            let key = entry.key.as_str().filter(|key| *key != "metadata")?;
            Some((&entry.value, b.object.node.get(key)?))
        });
        a.object.template.is_some() != b.object.template.is_some()
            && content.all(|(a, b)| agree(a, b))
    }
}

/// Whether two nodes have the same value in each field that both set.
fn agree(a: &Node, b: &Node) -> bool {
    if !a.is_map() || !b.is_map() {
        return difference(a, b, EcoString::new()).is_none();
    }
    a.entries().iter().all(|entry| {
        let other = entry.key.text().and_then(|key| b.get(key));
        other.is_none_or(|other| agree(&entry.value, other))
    })
}

/// Whether a release does not manage an object after creating it. This applies to hooks, and to
/// CRDs in `crds/` unless the policy is `CreateReplace`.
fn is_create_only(component: &Component, object: &Object) -> bool {
    let replaces = |action: &str| {
        let written = component.object.as_ref();
        let policy = written.and_then(|o| o.node.str_at(&["spec", action, "crds"]));
        policy == Some("CreateReplace")
    };
    let definitions = object.template.as_ref().is_some_and(|t| t.definitions);
    (definitions && !replaces("install") && !replaces("upgrade")) || link::is_hook(object)
}

/// Finds the first difference between two objects, comparing labels and annotations last.
fn object_difference(a: &Node, b: &Node) -> Option<Difference> {
    let bare = |object: &Node| {
        let mut object = object.clone();
        if let Some(metadata) = object.get_mut("metadata") {
            metadata.remove("labels");
            metadata.remove("annotations");
            // The API server overwrites this field.
            metadata.remove("creationTimestamp");
        }
        object
    };

    difference(&bare(a), &bare(b), EcoString::new()).or_else(|| {
        difference(a, b, EcoString::new()).map(|found| Difference {
            metadata_only: true,
            ..found
        })
    })
}

/// Finds the first difference between two nodes, skipping unknown values.
fn difference(a: &Node, b: &Node, path: EcoString) -> Option<Difference> {
    if a.unknown || b.unknown {
        return None;
    }

    let here = || Difference {
        path: path.clone(),
        metadata_only: false,
        first: a.span,
        second: b.span,
    };
    match (&a.value, &b.value) {
        (Value::Mapping(left), Value::Mapping(right)) => {
            for entry in left {
                let key = entry.key.text()?;
                match b.get(key) {
                    None => return Some(at_key(&path, key, entry.value.span, b.span)),
                    Some(other) => {
                        let found = difference(&entry.value, other, joined(&path, key));
                        if found.is_some() {
                            return found;
                        }
                    }
                }
            }

            let extra = right
                .iter()
                .find(|entry| entry.key.text().is_some_and(|key| a.get(key).is_none()))?;
            let key = extra.key.text()?;
            Some(at_key(&path, key, a.span, extra.value.span))
        }
        (Value::Sequence(left), Value::Sequence(right)) if left.len() == right.len() => {
            let pairs = left.iter().zip(right).enumerate();
            let mut found =
                pairs.filter_map(|(at, (a, b))| difference(a, b, eco_format!("{path}[{at}]")));
            found.next()
        }
        _ if a == b => None,
        _ => Some(here()),
    }
}

fn at_key(path: &str, key: &str, first: Span, second: Span) -> Difference {
    Difference {
        path: joined(path, key),
        metadata_only: false,
        first,
        second,
    }
}

fn joined(path: &str, key: &str) -> EcoString {
    match path {
        "" => key.into(),
        _ => eco_format!("{path}.{key}"),
    }
}

fn report(
    linked: &Linked<'_>,
    severity: Severity,
    components: &[usize],
    conflicts: &[Conflict<'_>],
    cause: Option<EcoString>,
    sink: &mut Sink<'_>,
) {
    let Some((first, identity)) = conflicts
        .first()
        .and_then(|conflict| Some((conflict, conflict.identity()?)))
    else {
        return;
    };

    let names: Vec<EcoString> = components.iter().map(|at| linked.name(*at)).collect();
    let all = if components.len() == 2 { "both" } else { "all" };
    let more = match conflicts.len() - 1 {
        0 => EcoString::new(),
        more => eco_format!(" and {}", phrases::count(more, "other object")),
    };

    let how = match (severity, &first.difference) {
        (Severity::Info, _) => ", but at most one of them keeps reconciling it",
        (_, Some(found)) if found.metadata_only => ", with different labels or annotations",
        (_, Some(_)) => ", with different content",
        (_, None) => ", with identical content",
    };
    let message = message!(
        "{} {all} apply {}{more}{how}",
        phrases::list(&names),
        phrases::object(identity)
    );

    let mut report = sink
        .report(components.iter().copied(), message)
        .key(legacy::names(&names))
        .key(identity)
        .severity(severity)
        .object(identity);

    // Equal copies, such as the CRDs of two charts, gain members with any upgrade.
    if severity == Severity::Error {
        report = report.affects(conflicts.iter().filter_map(Conflict::identity));
    }

    for (at, owner) in first.owners.iter().enumerate() {
        let span = owner.object.node.span;
        if at == 0 {
            report = report.at(span);
        }
        let clause = eco_format!("rendered by `{}`", linked.name(owner.component));
        report = report.detail_of(clause, span, owner.component);
    }

    if let Some(difference) = &first.difference {
        let path = match difference.path.as_str() {
            "" => "the whole object",
            path => path,
        };
        report = report
            .detail_at(
                eco_format!("`{path}` differs between this definition"),
                difference.first,
            )
            .detail_at("and this one", difference.second);
    }

    for conflict in conflicts.iter().skip(1).take(MAX_LISTED) {
        if let Some(owner) = conflict.owners.first() {
            report = report.detail_at(
                eco_format!("also {}", phrases::object(&owner.object.identity)),
                owner.object.node.span,
            );
        }
    }

    if let Some(renamed) = renamed(linked, first) {
        report = report.detail_of(renamed.0, renamed.1, renamed.2);
    }
    if severity > Severity::Info
        && let Some(consequence) = consequence(linked, first)
    {
        report = report.detail(consequence);
    }

    if severity > Severity::Info && components.iter().any(|at| prunes(linked, *at)) {
        report = report.detail(
            "the component that applied the object last owns it, so removing it from one \
             component may prune it for all",
        );
    }

    report = report
        .premise(Premise::Entrypoint)
        .help(help(linked, first));
    if let Some(cause) = cause {
        report = report.row(cause);
    }
    report.done();
}

/// Describes what the owners do to each other's copy.
fn consequence(linked: &Linked<'_>, conflict: &Conflict<'_>) -> Option<EcoString> {
    if let Some(release) = conflict.components(linked).find(|c| refuses_adoption(c)) {
        return Some(eco_format!(
            "`{}` sets `install.disableTakeOwnership`, so its installation fails if the object \
             already exists (\"invalid ownership metadata\")",
            release.key
        ));
    }
    conflict.difference.as_ref()?;

    let correcting: Vec<_> = conflict
        .components(linked)
        .filter(|c| corrects_drift(c))
        .collect();
    Some(match correcting.as_slice() {
        [] => "the release that was installed or upgraded last determines the content".into(),
        [one] => eco_format!(
            "each Helm upgrade overwrites the object until `{}` reverts it",
            one.key
        ),
        _ => "each reconciliation overwrites the other component's changes".into(),
    })
}

/// Whether a component applies its objects again although its inputs are unchanged.
fn corrects_drift(component: &Component) -> bool {
    let mode = component.field(&["spec", "driftDetection", "mode"]);
    !component.key.kind.installs_chart() || mode.and_then(Node::as_str) == Some("enabled")
}

fn refuses_adoption(component: &Component) -> bool {
    let field = component.field(&["spec", "install", "disableTakeOwnership"]);
    field.and_then(Node::as_bool) == Some(true)
}

/// Suggests the `ssa` annotation only where it works: Helm ignores it.
fn help(linked: &Linked<'_>, conflict: &Conflict<'_>) -> &'static str {
    let releases = conflict
        .components(linked)
        .filter(|c| c.key.kind.installs_chart());
    let mut templates = conflict
        .owners
        .iter()
        .filter_map(|owner| owner.object.template.as_ref());
    match releases.count() {
        // Neither values nor post-renderers affect a chart's `crds/` directory.
        2.. if templates.all(|template| template.definitions) => {
            "set `install.crds` and `upgrade.crds` to `Skip` in all but one of the releases, which \
             must then provide all CRDs that the others need"
        }
        0 => {
            "remove the object from all but one component, or annotate the other copies with \
             `kustomize.toolkit.fluxcd.io/ssa: IfNotPresent`"
        }
        1 if !conflict.components(linked).any(refuses_adoption) => {
            "remove the object from all but one component, or annotate the Kustomization's copy \
             with `kustomize.toolkit.fluxcd.io/ssa: IfNotPresent`"
        }
        _ => {
            "remove the object from all but one component: disable or rename it in the release's \
             values, or delete it with a `$patch: delete` patch in `spec.postRenderers`"
        }
    }
}

fn prunes(linked: &Linked<'_>, component: usize) -> bool {
    linked.component(component).is_some_and(Component::prunes)
}

/// Returns a note if the conflict is a Namespace that `targetNamespace` renamed.
fn renamed(linked: &Linked<'_>, conflict: &Conflict<'_>) -> Option<(EcoString, Span, usize)> {
    conflict.owners.iter().find_map(|owner| {
        let identity = &owner.object.identity;
        let component = linked.component(owner.component)?;
        let target = component.namespace_override()?;
        let is_namespace = identity.group.is_empty() && identity.kind == "Namespace";
        (is_namespace && identity.name == *target).then(|| {
            let span = link::field_span(component, &["spec", "targetNamespace"]);
            let clause = eco_format!(
                "`targetNamespace: {target}` of `{}` renames every Namespace that it applies, \
                 so pruning that Kustomization deletes this namespace",
                linked.name(owner.component)
            );
            (clause, span, owner.component)
        })
    })
}
