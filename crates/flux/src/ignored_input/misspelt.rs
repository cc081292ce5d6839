//! Finds the typos in kustomization files that make builds fail.

use ecow::EcoString;
use model::{IgnoredReason, Problem};
use schema::internal::is_only_match;
use yaml::{Limits, Node, Span};

use super::{Build, Ignored};
use crate::build::path;
use crate::generate;
use crate::workspace::Workspace;

/// Returns the misspelt keys and paths at which a build fails.
pub(super) fn typos<'a>(
    build: &'a Build<'a>,
    workspace: &Workspace<'_>,
) -> Vec<(&'a Build<'a>, Ignored)> {
    let typo = |problem: &Problem| match problem {
        Problem::Build {
            span: Some(span), ..
        } => Some((build, typo_at(*span, workspace)?)),
        _ => None,
    };
    let problems = build.component.problems.iter();
    problems.take(MAX_PROBLEMS).filter_map(typo).collect()
}

/// The number of errors of a build that are examined. Each parses its file.
const MAX_PROBLEMS: usize = 50;

fn typo_at(span: Span, workspace: &Workspace<'_>) -> Option<Ignored> {
    let source = workspace.source_map.get(span.file)?;
    let (directory, file) = source
        .name
        .rsplit_once('/')
        .unwrap_or(("", source.name.as_str()));
    if !file.to_lowercase().starts_with("kustomization") {
        return None;
    }
    let documents = yaml::parse(&source.text, span.file, &Limits::MANIFEST).ok()?;
    let key = key(documents.first()?, span);
    let is_key = key.is_some();
    let (name, intended) = key.or_else(|| entry(documents.first()?, span, directory, workspace))?;
    let reason = IgnoredReason::Misspelt { intended, is_key };
    Some(Ignored { span, name, reason })
}

fn key(kustomization: &Node, span: Span) -> Option<(EcoString, EcoString)> {
    let mut unknown = generate::unknown_fields(kustomization).into_iter();
    let (key, known) = unknown.find(|(key, _)| key.span == span)?;
    let key = key.text()?;
    let intended = (known.iter()).find(|it| is_only_match(key, it, known.iter().copied()))?;
    Some((key.clone(), (*intended).into()))
}

fn entry(
    kustomization: &Node,
    span: Span,
    directory: &str,
    workspace: &Workspace<'_>,
) -> Option<(EcoString, EcoString)> {
    let mut entries = Vec::new();
    kustomization.each_scalar(&mut |_, scalar| entries.push(scalar));
    let resolve = |entry: &Node| vfs::join(directory, entry.text()?).ok();
    let entry = entries.iter().find(|entry| entry.span == span)?;
    let missing = resolve(entry)?;
    let intended = path::respelt(workspace.repository().ok()?.tree(), &missing)?;
    if entries
        .iter()
        .any(|it| resolve(it).as_ref() == Some(&intended))
    {
        return None;
    }
    let (old, new) = (missing.split('/').zip(intended.split('/'))).find(|(old, new)| old != new)?;
    let segments = entry.text()?.split('/');
    let respelt = Vec::from_iter(segments.map(|it| if it == old { new } else { it }));
    Some((entry.text()?.clone(), respelt.join("/").into()))
}
