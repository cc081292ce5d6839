//! Patch and image entries that match nothing in any build.

use ecow::{EcoString, eco_format};
use kustomize::{EntryTarget, EntryUse, Selector};
use model::{Component, IgnoredReason};
use rustc_hash::FxHashSet;
use yaml::{SourceMap, Span};

use super::keys::Files;
use super::{Build, Ignored};
use crate::footprint::Share;
use crate::objects::spec::items;

/// Returns the entries that match in no entrypoint, and notes in `shares` which match in each.
pub(super) fn unmatched<'a>(
    builds: &'a [Build<'a>],
    files: &Files,
    source_map: &SourceMap,
    skipped: &[&Share],
    shares: &mut [Share],
) -> Vec<(&'a Build<'a>, Ignored)> {
    // One file has a different ID in each artifact.
    let line = |span: Span| {
        source_map
            .location(span)
            .map(|at| (at.file.to_string(), at.line))
    };
    let mut candidates = Vec::new();

    // A Kustomization that did not build might have included any Component.
    let knows_all_consumers = builds
        .iter()
        .all(|build| build.component.is_rendered() || build.component.key.kind.installs_chart())
        && skipped.iter().all(|it| it.automation.is_complete);
    for build in builds {
        let is_complete = is_complete(build.component) && !awaits_bootstrap(build, files);
        let own = spec_entries(build.component);
        let share = &mut shares[build.entrypoint];
        if !is_complete {
            share.matched.extend(own.iter().copied().filter_map(line));
        }

        for entry in &build.usage.trace.entries {
            if entry.matched || !is_complete {
                share.matched.extend(line(entry.span));
                continue;
            }

            share.unmatched.extend(line(entry.span));
            if knows_all_consumers
                || own.contains(&entry.span)
                || files.is_self_contained(entry.span.file)
            {
                candidates.push((build, entry));
            }
        }
    }

    let all = shares.iter().chain(skipped.iter().copied());
    let used = FxHashSet::from_iter(all.flat_map(|it| &it.matched));
    candidates
        .into_iter()
        .filter(|(_, entry)| line(entry.span).is_some_and(|it| !used.contains(&it)))
        .map(|(build, entry)| (build, describe(entry)))
        .filter(|(_, ignored)| !yaml::unknown::contains(&ignored.name))
        .collect()
}

/// Whether the build saw every object. Optional values can enable further templates of a chart.
fn is_complete(component: &Component) -> bool {
    component.is_rendered()
        && component
            .value_sources()
            .iter()
            .all(|source| !source.optional)
}

/// Whether Flux's own manifests are still placeholders, which `flux bootstrap` fills in.
fn awaits_bootstrap(build: &Build<'_>, files: &Files) -> bool {
    let mut objects = build.component.objects().iter();
    files.lists_flux_components(build.usage)
        && !objects.any(|object| object.identity.name == "source-controller")
}

/// Returns the locations of the patches and images in a Flux object.
fn spec_entries(component: &Component) -> Vec<Span> {
    items(component.field(&["spec", "postRenderers"]))
        .filter_map(|renderer| renderer.get("kustomize"))
        .chain(component.field(&["spec"]))
        .flat_map(|parent| items(parent.get("patches")).chain(items(parent.get("images"))))
        .map(|entry| entry.span)
        .collect()
}

fn describe(entry: &EntryUse) -> Ignored {
    let (name, reason) = match &entry.target {
        EntryTarget::Patch(selector) => (format_selector(selector), IgnoredReason::UnmatchedPatch),
        EntryTarget::Image(name) => (name.clone(), IgnoredReason::UnmatchedImage),
    };
    Ignored {
        span: entry.span,
        name,
        reason,
    }
}

fn format_selector(selector: &Selector) -> EcoString {
    let id = &selector.id;
    let fields = [
        ("group", &id.gvk.group),
        ("version", &id.gvk.version),
        ("kind", &id.gvk.kind),
        ("name", &id.name),
        ("namespace", &id.namespace),
        ("labelSelector", &selector.label_selector),
        ("annotationSelector", &selector.annotation_selector),
    ];

    let set = fields.iter().filter(|(_, value)| !value.is_empty());
    let set: Vec<_> = set
        .map(|(field, value)| format!("{field}: {value}"))
        .collect();
    eco_format!("{{{}}}", set.join(", "))
}
