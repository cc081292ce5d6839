//! Finds the changed line in a tenant's chart that causes a finding about a release of the fleet.

use ecow::EcoString;
use flux::internal::tenant_path;
use lint::Finding;
use transition::Compared;
use yaml::Span;

use super::edits::{BASE, HEAD, Line};
use crate::Comparison;

/// Returns the first changed line of the object's template, or else of another file of its chart.
pub(super) fn cause(
    comparison: &Comparison,
    compared: Compared<'_>,
    finding: &Finding,
) -> Option<Line> {
    let location = comparison.head().source_map().location(finding.span?)?;
    if tenant_path(&location.file).is_some() {
        return None;
    }

    let (mut templates, mut others) = (Vec::new(), Vec::new());
    for (snapshot, rendered) in [
        (comparison.head(), compared.head),
        (comparison.base(), compared.base),
    ] {
        for (id, release) in rendered
            .iter()
            .filter(|(_, it)| finding.components.contains(&it.key))
        {
            let files = snapshot.files(&rendered.entrypoint, id);
            let Some(files) =
                files.filter(|it| !it.tenant.is_empty() && release.release().is_some())
            else {
                continue;
            };

            // Helm's path starts with the name of the chart, which need not be its directory.
            let object = release
                .objects()
                .iter()
                .find(|it| Some(&it.identity) == finding.object.as_ref());
            let template = object.and_then(|it| it.template.as_ref()?.path.split_once('/'));
            for path in files.read().filter(|path| is_quotable(path)) {
                if template.is_some_and(|(_, own)| path.ends_with(own)) {
                    templates.push(path);
                } else {
                    others.push(path);
                }
            }
        }
    }

    templates
        .iter()
        .chain(&others)
        .find_map(|path| first_change(comparison, path))
}

/// Any other file of a chart can be the content of a Secret.
fn is_quotable(path: &str) -> bool {
    tenant_path(path).is_some() && (path.contains("/templates/") || path.ends_with("/values.yaml"))
}

fn first_change(comparison: &Comparison, path: &EcoString) -> Option<Line> {
    let texts = comparison
        .trees()?
        .into_array()
        .map(|tree| String::from_utf8_lossy(&tree.read(path).unwrap_or_default()).into_owned());
    let hunks = diff::internal::changed_lines(&texts[BASE], &texts[HEAD]);
    let hunk = hunks.first()?;
    let (side, snapshot) = if hunk[HEAD].is_empty() {
        (BASE, comparison.base())
    } else {
        (HEAD, comparison.head())
    };

    let mut lines = texts[side].split_inclusive('\n');
    let offset: usize = lines.by_ref().take(hunk[side].start).map(str::len).sum();
    let line = lines.next()?.trim_end();
    let end = offset + line.len();

    let file = snapshot
        .source_map()
        .add(path.clone(), texts[side].as_str());
    let span = Span::new(file, end - line.trim_start().len(), end);
    Some(Line { side, span })
}
