//! Converts a kyaml tree to its canonical form: the value of its JSON encoding.

use rustc_hash::FxHashSet;

use crate::decode::{DecodeMode, canonical_scalar, decode, default_limits, find_json_error};
use crate::deep_stack::{SHALLOW, with_stack};
use crate::read::Dialect;
use crate::read::raw::RawReader;
use crate::scalar::resolve::{Resolved, resolve};
use crate::{Comments, Entry, Error, FileId, Limits, Node, Style, Tag, Tagging, Value};

/// Length above which an emitter writes a key as `? key`.
const LONG_KEY: usize = 128;

/// Returns the result of `RNode.MarshalJSON` as a node, preserving spans.
///
/// The result contains only JSON types. Keys are strings in byte order, and numbers are
/// formatted like Go's encoding/json.
///
/// `0123` becomes 83, `1.0` becomes 1, a date becomes a string with a time.
///
/// # Errors
///
/// Fails on a duplicate key (go-yaml's "mapping key … already defined") and on values that JSON
/// cannot represent: non-string keys, NaN and infinities.
pub fn canonical(node: &Node) -> Result<Node, Error> {
    into_canonical(node.clone())
}

/// Like [`canonical`], but consumes the node and converts unshared children in place.
///
/// # Errors
///
/// As [`canonical`].
pub fn into_canonical(node: Node) -> Result<Node, Error> {
    match check_direct(&node, false, 0, SHALLOW) {
        Ok(()) => Ok(converted(node)),
        Err(Fallback::Text) => round_trip(&node),
        Err(Fallback::Deep) => with_stack(Limits::GO_DEPTH, || {
            match check_direct(&node, false, 0, Limits::GO_DEPTH) {
                Ok(()) => Ok(converted(node)),
                Err(_) => round_trip(&node),
            }
        }),
    }
}

/// The reason a node cannot be converted directly.
enum Fallback {
    /// The value depends on how the emitter writes the node.
    Text,
    /// The tree is too deep for the stack.
    Deep,
}

/// Checks that the value can be determined without emitting and reparsing the node.
fn check_direct(node: &Node, flow: bool, depth: usize, max_depth: usize) -> Result<(), Fallback> {
    if depth > max_depth {
        return Err(Fallback::Deep);
    }
    if is_disturbing(node, flow) {
        return Err(Fallback::Text);
    }

    let flow = flow || node.style == Style::Flow;
    match &node.value {
        Value::Scalar(text) => {
            if scalar_round_trips(node, text, flow) {
                Ok(())
            } else {
                Err(Fallback::Text)
            }
        }
        Value::Sequence(_) if node.tag != Tag::Seq => Err(Fallback::Text),
        Value::Sequence(items) => items
            .iter()
            .try_for_each(|item| check_direct(item, flow, depth + 1, max_depth)),
        Value::Mapping(_) if node.tag != Tag::Map => Err(Fallback::Text),
        Value::Mapping(entries) => {
            for entry in entries {
                let key = entry.key.text().filter(|text| {
                    entry.key.tag == Tag::Str && text.len() <= LONG_KEY && !text.contains('\n')
                });
                if key.is_none() {
                    return Err(Fallback::Text);
                }
                if !entry.key.comments.line().is_empty() && may_disturb_key(&entry.value) {
                    return Err(Fallback::Text);
                }
                check_direct(&entry.key, flow, depth + 1, max_depth)?;
                check_direct(&entry.value, flow, depth + 1, max_depth)?;
            }

            if is_sorted(entries) || are_different(entries) {
                Ok(())
            } else {
                Err(Fallback::Text)
            }
        }
    }
}

/// Whether emitting the node's comments may change how it parses. `flow` is set inside a flow
/// collection.
fn is_disturbing(node: &Node, flow: bool) -> bool {
    let comments = &node.comments;
    if comments.is_empty() {
        return false;
    }
    let is_block = !node.is_scalar() && node.style != Style::Flow;
    let at_end = !(comments.line().is_empty() && comments.foot().is_empty());
    let at_start = !comments.head().is_empty();
    flow || (is_block && at_end) || (node.style == Style::Flow && at_start)
}

/// Whether a line comment on the key of `value` may change how it parses. Typically an emptied
/// block is emitted as `key: # comment` with `{}` on the next line, which is invalid YAML.
fn may_disturb_key(value: &Node) -> bool {
    match &value.value {
        Value::Scalar(_) => !value.comments.line().is_empty(),
        Value::Mapping(entries) => value.style == Style::Flow || entries.is_empty(),
        Value::Sequence(items) => value.style == Style::Flow || items.is_empty(),
    }
}

/// Finds a node whose comment may corrupt kyaml's output. Such a comment is the cause when
/// [`canonical`] fails with a syntax error.
pub fn disturbing_comment(node: &Node) -> Option<&Node> {
    // A stack of nodes to visit, each with whether it is inside a flow collection.
    let mut pending = vec![(node, false)];
    while let Some((node, flow)) = pending.pop() {
        if is_disturbing(node, flow) {
            return Some(node);
        }

        let flow = flow || node.style == Style::Flow;
        for Entry { key, value } in node.entries() {
            if !key.comments.line().is_empty() && may_disturb_key(value) {
                return Some(key);
            }
        }

        let entries = node.entries().iter().flat_map(|e| [&e.key, &e.value]);
        let below: Vec<&Node> = entries.chain(node.items()).collect();
        pending.extend(below.into_iter().rev().map(|node| (node, flow)));
    }

    None
}

/// Whether the keys are in strictly ascending order.
pub(crate) fn is_sorted(entries: &[Entry]) -> bool {
    entries
        .windows(2)
        .all(|pair| matches!(pair, [a, b] if a.key.text() < b.key.text()))
}

/// Whether no key is repeated.
fn are_different(entries: &[Entry]) -> bool {
    // Most mappings are too small to repay the allocation of a set.
    if entries.len() <= 8 {
        return entries.iter().enumerate().all(|(at, entry)| {
            entries[..at]
                .iter()
                .all(|it| it.key.text() != entry.key.text())
        });
    }

    let mut seen = FxHashSet::default();
    entries.iter().all(|entry| seen.insert(entry.key.text()))
}

/// Whether a scalar is certain to survive emitting and reparsing.
fn scalar_round_trips(node: &Node, text: &str, flow: bool) -> bool {
    if node.tag == Tag::Str {
        return string_round_trips(text, node.style, flow);
    }
    // Inside flow collections, empty strings and strings with a colon are quoted.
    let quoted = flow && (text.is_empty() || text.contains(':'));
    if node.tagging == Tagging::Written || node.style != Style::Plain || quoted {
        return false;
    }
    let resolved = resolve(text, Dialect::V3, true);
    resolved != Resolved::Str
        && resolved.tag() == node.tag
        && find_json_error(&canonical_scalar(resolved, text)).is_none()
}

/// Converts a node that passed [`check_direct`].
fn converted(mut node: Node) -> Node {
    convert(&mut node);
    node
}

fn convert(node: &mut Node) {
    node.comments = Comments::NONE;
    match &mut node.value {
        Value::Scalar(_) if node.tag == Tag::Str => {}
        Value::Scalar(text) => {
            let created = canonical_scalar(resolve(text, Dialect::V3, true), text);
            node.value = created.value;
            node.tag = created.tag;
        }
        Value::Sequence(items) => items.make_mut().iter_mut().for_each(convert),
        Value::Mapping(entries) => {
            let entries = entries.make_mut();
            for entry in &mut *entries {
                convert(&mut entry.key);
                convert(&mut entry.value);
            }
            if !is_sorted(entries) {
                entries.sort_by(|a, b| a.key.text().cmp(&b.key.text()));
            }
        }
    }

    node.style = Style::Plain;
    node.tagging = Tagging::Implied;
}

/// Whether a string is certain to survive emitting and reparsing.
fn string_round_trips(text: &str, style: Style, flow: bool) -> bool {
    if !text.is_ascii() && text.contains(['\u{85}', '\u{2028}', '\u{2029}']) {
        return false;
    }
    let indented = text.starts_with([' ', '\n', '\t', '\r']);
    match style {
        Style::DoubleQuoted => true,
        Style::SingleQuoted => !text.contains('\n'),
        Style::Folded => flow || !(indented || text.contains([' ', '\n'])),
        Style::Literal => flow || !indented,
        Style::Plain | Style::Flow => flow || !indented || !text.contains('\n'),
    }
}

/// Writes the node, reads it again and decodes that, as upstream does.
fn round_trip(node: &Node) -> Result<Node, Error> {
    let text = crate::emit_v3(node);
    let limits = default_limits();
    let mut reader = RawReader::new(&text, Dialect::V3, FileId::NONE, 0, &limits);
    let decoded = match reader.next() {
        Ok(Some(document)) => decode(&document, &text, Dialect::V3, DecodeMode::Resource),
        Ok(None) => Ok(Node::null()),
        Err(error) => Err(error),
    };

    match decoded {
        Ok(mut created) => {
            created.copy_spans(node);
            Ok(created)
        }
        Err(mut error) => {
            error.span = node.span;
            Err(error)
        }
    }
}
