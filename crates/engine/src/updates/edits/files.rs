//! Reads the edits to one file.

use ecow::{EcoString, eco_format};
use kubeapi::internal::words::YAML_FILES;
use model::{Identity, Object};
use transition::internal::{ChartUpdate, OtherEdit, Sides};
use vfs::Tree;
use yaml::{FileId, Node, Span};

use super::flux_release::{FluxUpgrade, is_flux_crd};
use super::values::{Difference, differences, pair_nodes};
use super::versions::{self, Replacement, scalar_text};
use crate::Comparison;
use crate::review::generators::{Generated, generated_from, is_secret_input};
use crate::review::is_kustomization;

/// The edit to one value, or to a whole file.
pub(super) struct Edit {
    pub versions: Vec<Replacement>,
    pub has_other_edits: bool,
    /// Whether the value may be secret, so that none of its parts may be shown.
    pub is_secret: bool,
    /// Whether the value can only mention versions, as a link to a runbook does.
    pub is_prose: bool,
    /// The old and the new value, if both are scalars.
    pub texts: Option<[EcoString; 2]>,
    /// The object that its document describes, as written.
    pub manifest: Option<Identity>,
    /// Its description, in case no update explains it.
    pub described: OtherEdit,
}

impl Edit {
    fn other(action: EcoString, span: Span) -> Self {
        Edit {
            versions: Vec::new(),
            has_other_edits: true,
            is_secret: false,
            is_prose: false,
            texts: None,
            manifest: None,
            described: OtherEdit {
                action,
                span,
                removes_manifest: false,
            },
        }
    }

    /// Describes a file or a document that is added, removed, or not comparable.
    fn of_whole<T>(noun: &str, sides: &Sides<Option<T>>, span: Span) -> Self {
        let mut edit = Edit::other(eco_format!("{} {noun}", verb(sides)), span);
        edit.described.removes_manifest = sides.head.is_none();
        edit
    }
}

/// Returns the edits to a file that differs.
pub(super) fn edits(comparison: &Comparison, trees: Sides<&Tree>, path: &str) -> Vec<Edit> {
    let contents = trees.map(|tree| text_of(tree, path));

    // A finding quotes its line, and nothing in such a file tells which part of it is secret.
    let is_secret_file = is_secret_input(comparison, path);
    let file = if is_secret_file {
        FileId::NONE
    } else {
        file_id(comparison, path, contents.head.as_deref())
    };
    let start = Span::new(file, 0, 0);

    let Some(texts) = contents.as_ref().map(Option::as_deref).both() else {
        let exists = trees.map(|tree| tree.probe(path));
        return vec![Edit::of_whole("the file", &exists, start)];
    };

    let mut found = Vec::new();
    let mut documents = parse(path, texts, file);
    let upgrade = FluxUpgrade::between(texts);
    if let Some(FluxUpgrade { versions }) = &upgrade {
        documents.base.retain(|document| !is_flux_crd(document));
        documents.head.retain(|document| !is_flux_crd(document));
        found.push(Edit {
            versions: vec![Replacement {
                name: "flux".into(),
                versions: versions.clone(),
            }],
            has_other_edits: false,
            ..Edit::other("upgrades Flux".into(), start)
        });
    }

    let paired = pair_nodes(documents.as_ref().map(Vec::as_slice));
    if paired.is_reordered {
        found.push(Edit::other("reorders documents".into(), start));
    }

    for pair in paired.pairs {
        let Some(both) = pair.both() else {
            let span = pair.head.map_or(start, |document| document.span);
            found.push(Edit::of_whole("a document", &pair, span));
            continue;
        };

        let is_secret = is_secret_file || both.head.str_at(&["kind"]) == Some("Secret");
        let manifest = Object::new(both.head.clone()).map(|object| object.identity);
        for difference in differences(both) {
            if upgrade
                .as_ref()
                .is_some_and(|it| it.explains(both.head, &difference))
            {
                continue;
            }

            let mut edit = of_value(comparison, &difference);
            edit.is_secret |= is_secret;
            edit.manifest.clone_from(&manifest);
            if is_secret_file {
                edit.described.action = "edits the file".into();
            }
            found.push(edit);
        }
    }

    // A generator copies comments too.
    if found.is_empty() && generated_from(trees.head, path) != Generated::Nothing {
        found.push(Edit::other("edits the file".into(), start));
    }
    found
}

/// Returns the text of a file, unless it is missing or binary.
fn text_of(tree: &Tree, path: &str) -> Option<String> {
    let bytes = tree.read(path).ok()?;
    Some(config::decode_text(&bytes).ok()?.into_owned())
}

/// Whether a directory has the new version of a chart.
pub(super) fn is_chart_of(chart: &ChartUpdate, tree: &Tree, directory: &str) -> bool {
    let text = text_of(tree, &format!("{directory}/Chart.yaml")).unwrap_or_default();
    let documents = yaml::parse(&text, FileId::NONE, &yaml::Limits::MANIFEST).unwrap_or_default();

    let [_, version] = &chart.versions;
    let field = |key| documents.first()?.get(key)?.text();
    field("name") == Some(&chart.name) && field("version") == Some(version)
}

/// Returns the ID under which findings can point into the head's version of a file.
fn file_id(comparison: &Comparison, path: &str, text: Option<&str>) -> FileId {
    let source_map = comparison.head().source_map();
    let is_same = |id: &FileId| {
        source_map.get(*id).is_some_and(|file| {
            file.name == path && file.origin.is_none() && Some(&*file.text) == text
        })
    };
    source_map
        .ids()
        .into_iter()
        .find(is_same)
        .unwrap_or(FileId::NONE)
}

/// Returns the documents of both versions. A file that is not YAML is one string.
fn parse(path: &str, texts: Sides<&str>, file: FileId) -> Sides<Vec<Node>> {
    let is_yaml = YAML_FILES.matches(path)
        || is_kustomization(path)
        || path.ends_with(".json") && texts.head.contains("\"apiVersion\"");

    // In a chart's template, even a comment can have an effect.
    let is_template = path.contains("templates/") && texts.head.contains("{{");
    let documents = |text: &str| {
        let mut all = yaml::parse(text, file, &yaml::Limits::MANIFEST).ok()?;
        all.retain(|document| !document.is_null());
        Some(all)
    };
    if is_yaml
        && !is_template
        && let Some(both) = texts.map(documents).both()
    {
        return both;
    }

    let mut bytes = texts.base.bytes().zip(texts.head.bytes());
    let first_edit = bytes.position(|(old, new)| old != new).unwrap_or(0);
    let offset = texts.head.floor_char_boundary(first_edit);
    let span = Span::new(file, offset, offset);

    // The mapping lets both strings pair up, however much they differ.
    texts.map(|text| vec![Node::map([("", Node::string(text).at(span))])])
}

fn of_value(comparison: &Comparison, difference: &Difference<'_>) -> Edit {
    let Difference { path, values, .. } = difference;
    let reading = versions::read(difference);
    let key = difference.keys().next().unwrap_or_default();

    let texts = values.map(scalar_text).both();
    let mut shown = texts.into_iter().flat_map(Sides::into_array);
    let is_secret = difference
        .keys()
        .any(|key| matches!(key, "secretGenerator" | "stringData"))
        || !reading.versions.is_empty() && shown.any(|text| comparison.redact(text) != text);

    let path = yaml::display_path(path).to_string().replace('`', "'");
    let is_removed_item = values.head.is_none() && difference.parents.head.is_seq();
    let action = if key.is_empty() {
        "edits the file".into()
    } else if is_removed_item {
        eco_format!("removes an item of `{path}`")
    } else {
        eco_format!("{} `{path}`", verb(values))
    };

    Edit {
        versions: reading.versions,
        has_other_edits: reading.has_other_edits,
        is_secret,
        is_prose: versions::is_prose(difference),
        texts: texts.map(|texts| texts.into_array().map(EcoString::from)),
        manifest: None,
        described: OtherEdit {
            action,
            span: values.head.unwrap_or(difference.parents.head).span,
            removes_manifest: is_removed_item && path == "resources",
        },
    }
}

fn verb<T>(sides: &Sides<Option<T>>) -> &'static str {
    match sides {
        Sides { base: None, .. } => "adds",
        Sides { head: None, .. } => "removes",
        _ => "edits",
    }
}
