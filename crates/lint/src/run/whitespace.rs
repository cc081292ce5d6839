//! Names the tabs and invisible characters that cause findings, because excerpts do not show them.

use yaml::SourceMap;

use crate::finding::Diagnostic;
use crate::message::message;
use crate::rules::ids::BUILD_FAILED;

/// Extends the message of a finding if such a character explains it.
pub(crate) fn explain(diagnostic: &mut Diagnostic, source_map: &SourceMap) {
    if let Some(hint) = hint(diagnostic, source_map) {
        diagnostic.message = message!("{}{hint}", diagnostic.message);
    }
}

fn hint(diagnostic: &Diagnostic, source_map: &SourceMap) -> Option<String> {
    let fails_build = diagnostic.rule == BUILD_FAILED;
    if !fails_build && diagnostic.message.is_ascii() {
        return None;
    }
    let span = diagnostic.location()?;
    let file = source_map.get(span.file)?;
    let (name, found) = config::misplaced_whitespace(&file, span)?;
    let is_cause = match file.text.get(found.start as usize..found.end as usize)? {
        // Tabs are valid in templates, JSON and block scalars. The parser points at an invalid one.
        "\t" => found.start == span.start,
        character => fails_build || diagnostic.message.contains(character),
    };
    let (line, _) = file.line_column(found.start);
    is_cause.then(|| format!("; line {line} contains {name} instead of an ordinary space"))
}
