//! The files in which a release's values are set.

use ecow::EcoString;
use helm::Data;
use model::internal::ValueProblem;
use yaml::{FileId, Node, SourceMap, Span};

use super::anchors;
use super::path::{field_at, index};
use crate::objects::spec::items;
use crate::objects::values::ValuesSource;
use crate::release::chart::{ChartLocation, ChartRequest, data};
use crate::release::compose::values::provided_text;

/// One source of values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Layer {
    /// `spec.values`.
    Inline,
    /// An entry of `valuesFrom`: the kind and name of its object.
    From(EcoString, EcoString),
    /// An entry of `valuesFiles`.
    File,
}

/// The place where one layer sets a value.
#[derive(Clone, Debug)]
pub struct Setting {
    /// The layer.
    pub layer: Layer,
    /// The key, or the nearest location that is known.
    pub key: Span,
    /// The value, in the same way.
    pub value: Span,
    /// Whether it is a `targetPath`, which can also override a stronger layer.
    pub is_target: bool,
}

/// The layers of a release, the strongest first.
pub(super) struct Layers<'a> {
    documents: Vec<Document>,
    source_map: &'a SourceMap,
}

struct Document {
    layer: Layer,
    /// With `text`, its spans are offsets in that.
    node: Node,
    /// The text, and the scalar or file that contains it.
    text: Option<(EcoString, Span)>,
}

/// Returns the name and text of each entry of `valuesFiles` in the chart's source, except for the
/// chart's own defaults if they come first.
fn files(chart: Option<&ChartRequest>) -> Vec<(EcoString, EcoString)> {
    let Some(ChartRequest {
        location: ChartLocation::Files { files, path },
        values_files,
        ..
    }) = chart
    else {
        return Vec::new();
    };

    let own = vfs::join(path, "values.yaml").ok();
    values_files
        .iter()
        .enumerate()
        .filter_map(|(at, file)| {
            let file = vfs::normalize(file)
                .ok()
                .filter(|it| at > 0 || Some(it) != own.as_ref())?;
            let bytes = files.tree().read(&file).ok()?;
            let text = yaml::decode(&bytes, FileId::NONE).ok()?;
            Some((files.tree().origin(&file), text.as_ref().into()))
        })
        .collect()
}

/// Returns the merged values of the [`Layer::File`] layers.
pub(super) fn file_values(chart: Option<&ChartRequest>) -> Option<Data> {
    let parsed = files(chart).into_iter();
    merged(parsed.filter_map(|(_, text)| data::from_yaml(&text).ok()))
}

/// Returns the values of the encrypted files in `valuesFrom`, with markers for their scalars. The
/// release is rendered without them, because their types are unknown.
pub(super) fn encrypted_values(
    object: &Node,
    provided: &[ValuesSource],
    source_map: &SourceMap,
) -> Option<Data> {
    let entries = items(object.path(&["spec", "valuesFrom"])).zip(provided);
    let documents = entries.filter_map(|(entry, source)| match source.object() {
        Some(source) if entry.get("targetPath").is_none() => {
            let (text, node) = provided_text(entry, &source.node, source_map)?;
            data::from_yaml(&text).ok().filter(|_| node.unknown)
        }
        _ => None,
    });
    merged(documents)
}

fn merged(documents: impl Iterator<Item = Data>) -> Option<Data> {
    documents.reduce(|mut merged, values| {
        data::merge(&mut merged, &values);
        merged
    })
}

/// Returns the span of a copy of a whole file that has asterisks for everything but its keys.
/// Nothing in the input of a `secretGenerator` tells a report not to quote it.
fn keys_only(span: Span, source_map: &SourceMap) -> Option<Span> {
    fn reveal(node: &Node, text: &[u8], masked: &mut [u8]) {
        for entry in node.entries() {
            let (start, end) = (entry.key.span.start as usize, entry.key.span.end as usize);
            let range = start..end + usize::from(text.get(end) == Some(&b':'));
            if let Some((from, to)) = text.get(range.clone()).zip(masked.get_mut(range)) {
                to.copy_from_slice(from);
            }
            reveal(&entry.value, text, masked);
        }
        node.items()
            .iter()
            .for_each(|item| reveal(item, text, masked));
    }

    let span = source_map.resolve(span).filter(|span| span.start == 0)?;
    let file = source_map.get(span.file)?;
    let mut masked = Vec::with_capacity(file.text.len());
    for line in file.text.split_inclusive('\n') {
        let hidden = line.find("# fluxlint").unwrap_or(line.len());
        let is_kept = |at: usize, byte: u8| at >= hidden || byte.is_ascii_whitespace();
        let mask = |(at, byte)| if is_kept(at, byte) { byte } else { b'*' };
        masked.extend(line.bytes().enumerate().map(mask));
    }

    if let Ok(node) = yaml::manifest_to_json(&file.text, FileId::NONE, false) {
        reveal(&node, file.text.as_bytes(), &mut masked);
    }
    let file = source_map.add(file.name.clone(), String::from_utf8_lossy(&masked).as_ref());
    Some(Span { file, ..span })
}

impl<'a> Layers<'a> {
    pub fn new(
        object: &Node,
        provided: &[ValuesSource],
        chart: Option<&ChartRequest>,
        source_map: &'a SourceMap,
    ) -> Self {
        let parsed = |layer, text: EcoString, span| {
            Some(Document {
                layer,
                node: yaml::manifest_to_json(&text, FileId::NONE, false).ok()?,
                text: Some((text, span)),
            })
        };

        let mut documents = Vec::new();
        for (name, text) in files(chart) {
            let whole = Span::new(source_map.add(name, text.as_str()), 0, text.len());
            documents.extend(parsed(Layer::File, text, whole));
        }

        for (entry, source) in items(object.path(&["spec", "valuesFrom"])).zip(provided) {
            let field = |key| EcoString::from(entry.str_at(&[key]).unwrap_or_default());
            let layer = Layer::From(field("kind"), field("name"));
            if let Some(target) = entry.get("targetPath") {
                let node = nested(&field("targetPath"), target.span);
                documents.push(Document {
                    layer,
                    node,
                    text: None,
                });
            } else if let Some(source) = source.object()
                && let Some((text, node)) = provided_text(entry, &source.node, source_map)
            {
                let is_secret = field("kind") == "Secret";
                let masked = is_secret.then(|| keys_only(node.span, source_map));
                documents.extend(parsed(layer, text, masked.flatten().unwrap_or(node.span)));
            }
        }

        documents.extend(object.path(&["spec", "values"]).map(|node| Document {
            layer: Layer::Inline,
            node: node.clone(),
            text: None,
        }));
        documents.reverse();

        Layers {
            documents,
            source_map,
        }
    }

    pub fn documents(&self) -> impl Iterator<Item = &Node> {
        self.documents.iter().map(|document| &document.node)
    }

    /// Returns the values of all layers, with null for each `targetPath`.
    pub fn merged(&self) -> Data {
        let documents = self.documents.iter().rev().filter(|it| it.node.is_map());
        merged(documents.map(|it| data::from_node(&it.node))).unwrap_or_else(Data::map)
    }

    /// Returns the layers that set a value, the strongest first.
    pub fn settings(&self, path: &[EcoString]) -> impl Iterator<Item = Setting> {
        self.documents.iter().filter_map(move |document| {
            let (key, value) = field_at(&document.node, path)?;
            let locate = |node: &Node, otherwise: Option<Span>| match &document.text {
                None => node.span,
                Some((text, outer)) => self
                    .locate(text, node.span, *outer)
                    .or(otherwise)
                    .unwrap_or(*outer),
            };

            let key = locate(key.unwrap_or(value), None);
            let value = locate(value, Some(key));
            let layer = document.layer.clone();
            let is_target = document.text.is_none() && layer != Layer::Inline;
            Some(Setting {
                layer,
                key,
                value,
                is_target,
            })
        })
    }

    /// Like [`Layers::settings`], with each `targetPath` into the list that contains the value.
    pub fn with_targets(&self, path: &[EcoString]) -> Vec<Setting> {
        let list = path.iter().position(|step| index(step).is_some());
        let outer = list.into_iter().flat_map(|at| self.settings(&path[..at]));
        self.settings(path)
            .chain(outer.filter(|it| it.is_target))
            .collect()
    }

    /// Returns the strongest layer that sets a value, or else the nearest of its ancestors.
    pub fn nearest(&self, path: &[EcoString]) -> Option<Setting> {
        (1..=path.len())
            .rev()
            .find_map(|len| self.settings(&path[..len]).next())
    }

    /// Finds a part of a text in the file or block scalar that contains the text. Substitution and
    /// decryption can move it, so the nearest line that has it is taken.
    fn locate(&self, text: &str, part: Span, outer: Span) -> Option<Span> {
        const MAX_DISTANCE: u32 = 50;

        let wanted = text
            .get(part.start as usize..part.end as usize)?
            .lines()
            .next()?;

        let before = text.get(..part.start as usize)?;
        let outer = self.source_map.resolve(outer)?;
        let file = self.source_map.get(outer.file)?;
        let header = u32::from(
            file.text
                .get(outer.start as usize..)?
                .starts_with(['|', '>']),
        );
        let line = file.line_column(outer.start).0 + header + before.matches('\n').count() as u32;
        let column = before.len() - before.rfind('\n').map_or(0, |at| at + 1);

        let mut near = (0..MAX_DISTANCE).flat_map(|by| [line + by, line.saturating_sub(by)]);
        near.find_map(|line| {
            let (content, start) = (file.line(line)?, file.line_starts()[line as usize - 1]);
            let from = column.min(content.len());
            let after = content.get(from..).and_then(|rest| rest.find(wanted));
            let at = start as usize + after.map(|at| from + at).or(content.find(wanted))?;
            (outer.start as usize..outer.end as usize)
                .contains(&at)
                .then(|| Span::new(outer.file, at, at + wanted.len()))
        })
    }

    /// Returns the text of the file from one span to the end of another.
    pub fn source(&self, from: Span, to: Span) -> Option<EcoString> {
        let (from, to) = (self.source_map.resolve(from)?, self.source_map.resolve(to)?);
        let file = self
            .source_map
            .get(from.file)
            .filter(|_| from.file == to.file)?;
        Some(file.text.get(from.start as usize..to.end as usize)?.into())
    }

    /// Whether an unread key exists only for the YAML anchors in it, in the strongest layer that
    /// sets it.
    pub fn is_anchor_holder(&self, problem: &ValueProblem) -> bool {
        let found = self.documents.iter().find_map(|document| {
            Some((document, field_at(&document.node, &problem.path)?.0?.span))
        });
        let Some((document, key)) = found else {
            return false;
        };

        // A key beside the one that it resembles is not that one misspelt.
        let intended = problem.intended.as_deref();
        let intended = intended.filter(|path| field_at(&document.node, path).is_none());
        let is_holder = |text: &str, key: Span| {
            anchors::is_holder(text, key.start as usize, &problem.path, intended)
        };
        match &document.text {
            Some((text, _)) => is_holder(text, key),
            None => self.source_map.resolve(key).is_some_and(|key| {
                let file = self.source_map.get(key.file);
                file.is_some_and(|file| is_holder(&file.text, key))
            }),
        }
    }
}

/// Returns the maps that a `targetPath` creates, up to its first list.
fn nested(target: &str, span: Span) -> Node {
    let target = target.replace("\\.", "\0");
    let keys = target.split('[').next().unwrap_or_default().rsplit('.');
    let mut node = keys.fold(Node::null(), |inner, key| {
        Node::map([(key.replace('\0', "."), inner)])
    });
    node.each_span(&mut |own| *own = span);
    node
}
