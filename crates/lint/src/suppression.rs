//! Suppression of findings by `ignore` entries in the configuration and by comments.

use config::{Config, Date};
use ecow::EcoString;
use yaml::{Location, SourceMap};

use crate::Finding;
use crate::comment::{self, Comment};

/// Removes findings that match an `ignore` entry, and marks those entries in `used`.
pub(crate) fn by_config(
    findings: &mut Vec<Finding>,
    config: &Config,
    today: Option<Date>,
    used: &mut [bool],
) {
    if config.ignore.is_empty() {
        return;
    }
    findings.retain(|finding| {
        let components: Vec<String> = finding.components.iter().map(|c| c.to_string()).collect();
        let object = finding.object.as_ref().map(ToString::to_string);
        let mut kept = true;
        for (entry, used) in config.ignore.iter().zip(used.iter_mut()) {
            let is_over = today.is_some_and(|today| entry.is_expired(today));
            if !is_over && entry.matches(finding.rule, finding.name, &components, object.as_deref())
            {
                *used = true;
                kept = false;
            }
        }
        kept
    });
}

/// Removes findings suppressed by a comment on or above their line, and appends the file and
/// line of each such comment to `used`.
pub(crate) fn by_comment(
    findings: &mut Vec<Finding>,
    source_map: &SourceMap,
    trusts_remote_files: bool,
    used: &mut Vec<(EcoString, u32)>,
) {
    findings.retain(|finding| {
        let spans = [finding.span, crate::placement::origin(finding)];
        let locations = (spans.into_iter()).filter_map(|span| source_map.location(span?));
        // A remote file is named by its URL, and no normalised path has an empty segment.
        let mut locations = locations.filter(|it| trusts_remote_files || !it.file.contains("://"));
        let comment = locations.find_map(|location| {
            let line = suppressing_line(finding.rule, finding.name, &location, source_map)?;
            Some((location, line))
        });
        match comment {
            Some((location, line)) => {
                used.push((location.file, line));
                false
            }
            None => true,
        }
    });
}

/// Returns the line of the comment that suppresses a finding.
pub(crate) fn suppressing_line(
    id: &str,
    name: &str,
    location: &Location,
    source_map: &SourceMap,
) -> Option<u32> {
    let file = source_map.get(location.span.file)?;
    let names = |line: &str| {
        let comment = comment::parse(line);
        comment.is_some_and(|comment: Comment<'_>| comment.names(id, name))
    };
    if file.line(location.line).is_some_and(names) {
        return Some(location.line);
    }
    let above = location.line.checked_sub(1)?;
    let line = file.line(above)?;
    (line.trim_start().starts_with('#') && names(line)).then_some(above)
}
