//! The steps of an import.

use std::collections::BTreeSet;
use std::sync::Arc;

use ecow::EcoString;
use engine::{Error, Project, RenderOptions};
use packagespec::{Diagnostic, has_errors};
use yaml::{Node, Span};

use spelling::Speller;
use variables::Settings;

/// The input and the destination of an import.
pub struct ImportOptions<'a> {
    /// The file or directory in the repository.
    pub path: &'a str,
    /// The name of the package and its instance.
    pub name: &'a str,
    /// The namespace of the instance, and of the objects that have none.
    pub namespace: Option<&'a str>,
    /// The directory of the package, if it is in the repository.
    pub directory: Option<&'a str>,
    /// Whether `${NAME}` is a Flux variable, whatever applies the input.
    pub substitutes: bool,
    /// The access to charts, and the entrypoints that may apply the input.
    pub render: &'a RenderOptions<'a>,
}

/// The result of an import.
pub struct Imported {
    /// The content of `package.yaml`, or `None` if nothing could be converted.
    pub package: Option<String>,
    /// The lines of a cluster file that create the instance.
    pub instance: String,
    /// The number of rendered objects that equal their source.
    pub equal_objects: usize,
    /// The number of literals that became outputs.
    pub outputs: usize,
    /// The rendered and redacted diagnostics.
    pub messages: Vec<String>,
    /// Whether the package differs from its source.
    pub differs: bool,
}

/// An entry of `resources`.
struct Resource {
    id: String,
    kind: EcoString,
    name: EcoString,
    /// The name that the ID is derived from, which has no secret part.
    public_name: EcoString,
    /// The key of the body: `template`, `chart` or `secretRef`.
    field: &'static str,
    body: Node,
    /// The objects that it replaces, as the source renders them.
    objects: Vec<Arc<model::Object>>,
    requires: Vec<String>,
    /// Its location in the source.
    span: Span,
}

/// The state of an import.
struct Importer<'a> {
    project: &'a Project,
    options: &'a ImportOptions<'a>,
    source: &'a source::Source,
    namespace: EcoString,
    is_namespace_secret: bool,
    other_namespaces: BTreeSet<EcoString>,
    speller: Speller<'a>,
    secret_variables: BTreeSet<EcoString>,
    /// The rendered names that contain the value of a secret variable.
    secret_names: BTreeSet<EcoString>,
    settings: Settings,
    resources: Vec<Resource>,
    diagnostics: Vec<Diagnostic>,
}

impl Importer<'_> {
    fn note(&mut self, code: &'static str, span: Span, message: String) {
        self.diagnostics.push(Diagnostic::info(code, span, message));
    }

    fn warn(&mut self, code: &'static str, span: Span, message: String, help: &str) {
        (self.diagnostics).push(Diagnostic::warning(code, span, message).with_help(help));
    }
}

/// Converts a file or directory to a package, and compares what both render.
///
/// # Errors
///
/// Fails if the input cannot be read or built, or has nothing to convert.
pub fn import(project: &Project, options: &ImportOptions<'_>) -> Result<Imported, Error> {
    let source = engine::internal::install(|| source::read(project, options))?;
    let mut importer = Importer {
        project,
        options,
        source: &source,
        namespace: EcoString::new(),
        is_namespace_secret: false,
        other_namespaces: BTreeSet::new(),
        speller: Speller::new(&source.source_map),
        secret_variables: BTreeSet::new(),
        secret_names: BTreeSet::new(),
        settings: Settings::default(),
        resources: Vec::new(),
        diagnostics: Vec::new(),
    };
    importer.find_secret_variables();
    importer.convert();
    if importer.resources.is_empty() && !has_errors(&importer.diagnostics) {
        return Err(
            Error::new(format!("`{}` has nothing to import", options.path))
                .help("pass the manifests, the kustomization or the HelmRelease of an application"),
        );
    }
    let outputs = importer.link();
    importer.adjust_charts()?;
    let text = importer.package_text();
    if source.redactor.contains_secret(&text) {
        let line = text
            .lines()
            .position(|it| source.redactor.contains_secret(it));
        let place = line.map_or_else(String::new, |at| format!("line {} of ", at + 1));
        importer.warn(
            "possible-secret",
            Span::NONE,
            format!("{place}the package contains text that its source also has in a Secret or as a credential"),
            "review the package before you commit it, and move credentials to a Secret",
        );
    }
    let proof = importer.prove(&text)?;
    (importer.diagnostics).sort_by_key(|it| std::cmp::Reverse(it.severity));
    importer.diagnostics.dedup();
    let messages = (source.messages.iter().cloned())
        .chain((importer.diagnostics.iter()).map(|it| it.render(&source.source_map)))
        .chain((proof.diagnostics.iter()).map(|it| it.render(&proof.source_map)));
    let messages = messages.map(|it| importer.redact(&it)).collect();
    Ok(Imported {
        package: (!importer.resources.is_empty()).then_some(text),
        instance: importer.instance_text(),
        equal_objects: proof.equal_objects,
        outputs,
        messages,
        differs: !proof.compiles || source.is_incomplete || has_errors(&importer.diagnostics),
    })
}

/// Calls `visit` with each scalar value and the key of the nearest mapping entry. For the `value`
/// of a `{name, value}` pair, that is the name.
fn each_value(node: &mut Node, key: &str, visit: &mut impl FnMut(&str, &mut Node)) {
    let name = node.get("name").and_then(Node::text).cloned();
    match &mut node.value {
        yaml::Value::Scalar(_) => visit(key, node),
        yaml::Value::Sequence(items) => {
            for item in items.make_mut() {
                each_value(item, key, visit);
            }
        }
        yaml::Value::Mapping(entries) => {
            for entry in entries.make_mut() {
                let key = entry.key.as_str().unwrap_or_default();
                let key = name.as_deref().filter(|_| key == "value").unwrap_or(key);
                each_value(&mut entry.value, key, visit);
            }
        }
    }
}

/// Replaces a node with a string, and keeps its comments and span.
fn set_text(node: &mut Node, text: impl Into<EcoString>) {
    let comments = std::mem::take(&mut node.comments);
    *node = Node::string(text).at(node.span);
    node.comments = comments;
}

/// Describes an object in a message.
fn describe(object: &model::Object) -> String {
    format!("{} `{}`", object.identity.kind, object.identity.name)
}
