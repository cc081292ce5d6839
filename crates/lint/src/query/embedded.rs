//! Locations inside a string that holds a whole file.

use yaml::{FileId, Node, SourceMap, Span, Step};

/// Returns the location of a position in a string of several lines.
pub(crate) fn line_in(value: &Node, offset: usize, source_map: &SourceMap) -> Option<Span> {
    let text = value.text()?.trim_end();
    let offset = text.floor_char_boundary(offset.min(text.len().saturating_sub(1)));
    let start = text[..offset].rfind('\n').map_or(0, |at| at + 1);
    let wanted = text[start..].lines().next()?.trim();
    let repeats = text[..start]
        .lines()
        .filter(|it| it.trim() == wanted)
        .count();

    // Headers, indentation and substitution shift the positions, so search for the line's text.
    let span = source_map.resolve(value.span)?;
    let file = source_map.get(span.file)?;
    let source = file.text.get(span.start as usize..span.end as usize)?;
    let line = source
        .lines()
        .map(str::trim)
        .filter(|it| *it == wanted)
        .nth(repeats)?;
    let at = line.as_ptr().addr() - file.text.as_ptr().addr();
    Some(Span::new(span.file, at, at + line.len()))
}

/// Returns the location of a value in the YAML at `span`, which is a file or a block scalar.
pub(crate) fn value_in(span: Span, path: &[Step<'_>], source_map: &SourceMap) -> Option<Span> {
    let span = source_map.resolve(span)?;
    let file = source_map.get(span.file)?;
    let source = file.text.get(span.start as usize..span.end as usize)?;
    let header = if source.starts_with('|') {
        source.find('\n')?
    } else {
        0
    };

    let root = yaml::manifest_to_json(&source[header..], FileId::NONE, false).ok()?;
    let value = path.iter().try_fold(&root, |node, step| match *step {
        Step::Key(key) => node.get(key),
        Step::Index(index) => node.items().get(index),
    })?;
    let [start, end] =
        [value.span.start, value.span.end].map(|at| (span.start + at) as usize + header);
    Some(Span::new(span.file, start, end))
}

/// Whether the source text of a string has no variable.
pub(crate) fn is_verbatim(value: &Node, source_map: &SourceMap) -> bool {
    source_has(value, source_map, |text| !text.contains("${"))
}

/// Whether a node has source text that passes a test.
pub(crate) fn source_has(
    value: &Node,
    source_map: &SourceMap,
    test: impl Fn(&str) -> bool,
) -> bool {
    source_map.resolve(value.span).is_some_and(|span| {
        let file = source_map.get(span.file);
        let source = file
            .as_ref()
            .and_then(|it| it.text.get(span.start as usize..span.end as usize));
        source.is_some_and(test)
    })
}
