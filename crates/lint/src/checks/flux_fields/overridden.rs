//! The edits that look like an update, while something else keeps deciding the version or login.
//!
//! Such a field is no mistake by itself: a tag beside a digest documents it.

use ecow::{EcoString, eco_format};
use yaml::Span;

use super::ignored;
use super::object::FluxObject;
use super::revisions::{BRANCH, COMMIT, by_precedence};

/// An edited field that has no effect.
pub(super) struct OverriddenEdit {
    pub field: &'static str,
    pub reason: EcoString,
    /// The location of what takes precedence.
    pub winner: Span,
    pub help: &'static str,
}

pub(super) fn edits(base: &FluxObject<'_>, head: &FluxObject<'_>) -> Vec<OverriddenEdit> {
    let is_edited = |field| head.text(field).is_some() && head.text(field) != base.text(field);
    let is_kept = |field| head.text(field).is_some() && head.text(field) == base.text(field);

    let mut edits = Vec::new();
    for (field, winner) in precedences(head) {
        let has_new_finding =
            ignored::is_reported(head, field) && !ignored::is_reported(base, field);
        if is_edited(field) && is_kept(winner) && !has_new_finding {
            edits.push(OverriddenEdit {
                field,
                reason: eco_format!(
                    "`{}` takes precedence, and stays the same",
                    head.full_path(winner)
                ),
                winner: head.span(winner),
                help: "change that field too, or remove it",
            });
        }
    }

    if is_edited("spec.version") && keeps_other_chart(base, head) {
        edits.push(OverriddenEdit {
            field: "spec.version",
            reason: "a chart from Git or a bucket has the version that its source contains".into(),
            winner: head.span("spec.sourceRef.kind"),
            help: "update the chart in the source, or the source's `ref`",
        });
    }
    edits
}

/// Returns the overridden fields, each with the one that overrides it.
fn precedences(source: &FluxObject<'_>) -> Vec<(&'static str, &'static str)> {
    let mut pairs = Vec::new();
    if let [winner, others @ ..] = by_precedence(source).as_slice() {
        pairs.extend(others.iter().map(|field| (*field, *winner)));
    }
    // A commit is looked up in the branch.
    pairs.retain(|pair| *pair != (BRANCH, COMMIT));

    if (source.kind == "OCIRepository" || source.is_registry()) && source.cloud().is_some() {
        pairs.push(("spec.provider", "spec.secretRef.name"));
    }
    pairs
}

/// Whether a release keeps a chart from files, which does not have the version that it now names.
fn keeps_other_chart(base: &FluxObject<'_>, head: &FluxObject<'_>) -> bool {
    let is_from_files = matches!(
        head.text("spec.sourceRef.kind"),
        Some("GitRepository" | "Bucket")
    );
    let (Some(chart), Some(version)) = (rendered_chart(head), head.text("spec.version")) else {
        return false;
    };

    let is_exact = helm::semver::Version::parse(version).is_ok();
    is_from_files
        && is_exact
        && rendered_chart(base) == Some(chart)
        && !chart.contains(version.trim_start_matches('v'))
}

/// Returns the name and version of a release's chart.
fn rendered_chart<'a>(release: &FluxObject<'a>) -> Option<&'a str> {
    let mut objects = release.component()?.objects().iter();
    objects.find_map(|object| Some(object.template.as_ref()?.chart.as_str()))
}
