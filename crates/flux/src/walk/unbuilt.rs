//! Reads what the files of suspended and failing Kustomizations define, because Flux applies no
//! output from which to tell, and finds the files that hide even that.

use ecow::{EcoString, eco_format};
use kustomize::Documents;
use model::{
    BootstrapFact, Component, ComponentId, FactOrigin, Provision, RenderedEntrypoint, Spec, State,
};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Node;

use crate::envsubst;
use crate::heuristics::manifests;
use crate::objects::values::ValuesSource;
use crate::repository::build_inputs::{BuildInputs, is_yaml};
use crate::walk::component::Slot;
use crate::walk::fixpoint::Walk;

/// The number of namespaces beyond which the files are taken as they are written.
const MAX_TARGETS: usize = 100;

/// The maximum length of an object's name.
const MAX_NAME: usize = 253;

impl Walk<'_> {
    /// Returns one fact for each resource in the files that such a Kustomization would apply,
    /// directly or through further Kustomizations.
    pub(super) fn unbuilt_facts<'s>(
        &self,
        slots: impl Iterator<Item = (ComponentId, &'s Slot)>,
        components: &[Component],
    ) -> Vec<BootstrapFact> {
        let repository = self.workspace.repository().ok();
        let mut facts = Vec::new();
        for ((id, slot), component) in slots.zip(components) {
            facts.extend(self.encrypted_facts(id, component));
            let is_local = component.source.is_none() || component.source == components[0].source;
            let documents = match (&slot.spec, &component.state) {
                (Spec::Kustomization(_), State::Failed(_)) => slot.documents(),
                (Spec::Kustomization(_), State::Opaque(_)) if is_local => repository.as_ref(),
                _ => None,
            };

            let is_literal = component.path().is_none_or(|path| !path.contains("${"));
            let Some(documents) = documents.filter(|_| is_literal) else {
                continue;
            };

            let objects = component.objects().iter();
            let built: FxHashSet<EcoString> = objects
                .filter_map(|object| Some(documents.sources().location(object.node.span)?.file))
                .collect();
            let mut inputs = BuildInputs::new(documents.clone());
            match component.source {
                Some(_) => inputs.add_kustomization(&slot.node),
                None => inputs.add_unresolved(&slot.node),
            }
            inputs.add_nested_except(built.clone());
            inputs.add_to(&self.workspace.log);

            let mut files: Vec<_> = inputs
                .files()
                .filter(|file| is_yaml(file) && !built.contains(*file))
                .collect();
            files.sort();

            let mut reader = Reader {
                targets: Vec::from_iter(component.namespace_override().cloned()),
                is_overridden: component.namespace_override().is_some(),
                variables: plain_variables(slot),
                ..Reader::default()
            };
            for file in &files {
                reader.file(documents, file);
            }

            facts.extend(reader.finish().map(|provision| BootstrapFact {
                provides: Provision::Unbuilt(id, Box::new(provision)),
                origin: FactOrigin::Omitted,
                file: component.path().cloned().unwrap_or_default(),
                line: 1,
            }));
        }

        facts
    }

    /// Returns one fact for each object that SOPS has encrypted with its kind and name.
    fn encrypted_facts(&self, id: ComponentId, component: &Component) -> Vec<BootstrapFact> {
        let is_hidden = |kind: &str| yaml::unknown::is_marker(kind) || kind.starts_with("ENC[");
        let hidden = component
            .objects()
            .iter()
            .filter(|it| is_hidden(&it.identity.kind));
        hidden
            .filter_map(|object| self.workspace.source_map.location(object.node.span))
            .map(|location| BootstrapFact {
                provides: Provision::Encrypted(id),
                origin: FactOrigin::Unreached,
                file: location.file,
                line: location.line,
            })
            .collect()
    }
}

/// Marks the entrypoints that the user has named, in the configuration or as an argument.
pub(super) fn record_named(entrypoints: &mut [RenderedEntrypoint], named: &[EcoString]) {
    for rendered in entrypoints {
        if rendered.guessed && named.contains(&rendered.entrypoint) {
            let fact = BootstrapFact {
                provides: Provision::Entrypoint,
                origin: FactOrigin::RootFile,
                file: rendered.entrypoint.clone(),
                line: 1,
            };
            rendered.bootstrap_facts.insert(0, fact);
        }
    }
}

/// Returns the variables of a Kustomization that can be part of a name, except for those of Secrets.
fn plain_variables(slot: &Slot) -> FxHashMap<EcoString, EcoString> {
    let config_maps = slot
        .variable_sources()
        .iter()
        .filter_map(|source| match source {
            ValuesSource::Object(object) if object.identity.kind == "ConfigMap" => {
                object.node.get("data")
            }
            _ => None,
        });
    let inline = slot.node.path(&["spec", "postBuild", "substitute"]);

    config_maps
        .chain(inline)
        .flat_map(Node::entries)
        .filter_map(|entry| Some((entry.key.text()?.clone(), entry.value.text()?.clone())))
        .filter(|(_, value)| value.len() <= MAX_NAME && !yaml::unknown::contains(value))
        .collect()
}

#[derive(Default)]
struct Reader {
    variables: FxHashMap<EcoString, EcoString>,
    found: Vec<Provision>,
    /// The namespaces that kustomizations set. They also rename Namespace manifests.
    targets: Vec<EcoString>,
    /// Whether one of `targets` replaces every namespace in the files.
    is_overridden: bool,
}

impl Reader {
    fn file(&mut self, documents: &Documents, file: &str) {
        let bytes = documents.tree().read(file).unwrap_or_default();
        let text = config::decode_text(&bytes).unwrap_or_default();
        match yaml::parse(&text, yaml::Span::NONE.file, &yaml::Limits::MANIFEST) {
            Ok(nodes) => nodes.iter().for_each(|node| self.document(node)),
            Err(_) => self
                .found
                .extend(manifests::objects(&text).into_iter().map(|(_, o)| o)),
        }
    }

    fn document(&mut self, node: &Node) {
        let text = |path: &[&str]| node.str_at(path).unwrap_or_default();
        let items = |key| node.get(key).map_or(&[][..], Node::items);
        for (key, kind) in [
            ("configMapGenerator", "ConfigMap"),
            ("secretGenerator", "Secret"),
        ] {
            for item in items(key) {
                let field = |key| item.str_at(&[key]).unwrap_or_default();
                self.add(kind, field("namespace"), field("name"));
            }
        }

        let urls = items("resources").iter().filter_map(Node::as_str);
        let urls = urls.filter(|entry| entry.contains("://") || entry.starts_with("github.com/"));
        self.found
            .extend(urls.map(|url| Provision::Bundle(url.into())));

        let target = text(&["spec", "targetNamespace"]);
        if matches!(text(&["kind"]), "" | "Kustomization") {
            let set = [text(&["namespace"]), target].into_iter();
            self.targets
                .extend(set.filter(|name| !name.is_empty()).map(EcoString::from));
            self.is_overridden &= node.get("spec").is_none() || !target.is_empty();
        }

        let Some(object) = model::Object::new(node.clone()) else {
            return;
        };
        let identity = &object.identity;
        self.add(&identity.kind, &identity.namespace, &identity.name);

        let resource = catalog::Resource {
            group: &identity.group,
            kind: &identity.kind,
            namespace: &identity.namespace,
            name: &identity.name,
            node,
        };

        for created in catalog::creates(resource) {
            let namespace = match &created.namespaces {
                catalog::Namespaces::One(namespace) => namespace.as_str(),
                _ => "",
            };
            self.add(created.kind.kind, namespace, &created.name);
        }

        if identity.kind == "MutatingWebhookConfiguration" {
            let mut mutates = false;
            node.each_scalar(&mut |_, value| {
                mutates |= matches!(
                    value.as_str(),
                    Some("kustomize.toolkit.fluxcd.io" | "kustomizations")
                );
            });
            self.found
                .extend(mutates.then_some(Provision::KustomizationWebhook));
        }

        if identity.kind == "HelmRelease" {
            let names = [&identity.name, text(&["spec", "chart", "spec", "chart"])];
            let names = names.into_iter().filter(|name| !name.is_empty());
            self.found
                .extend(names.map(|name| Provision::Chart(name.into())));
            let creates = node.path(&["spec", "install", "createNamespace"]);
            if creates.and_then(Node::as_bool) == Some(true) {
                self.add("Namespace", "", target);
            }
        }
    }

    fn add(&mut self, kind: &str, namespace: &str, name: &str) {
        // The pattern stays too, because a nested Kustomization has variables of its own.
        if let Some(expanded) = self.expand(name) {
            self.add_pattern(kind, namespace, &expanded);
        }
        self.add_pattern(kind, namespace, name);
    }

    /// Substitutes the variables in a name, if it has any and all of them are known.
    fn expand(&self, name: &str) -> Option<String> {
        if envsubst::is_plain(name) || name.len() > MAX_NAME {
            return None;
        }

        let look_up = |variable: &str, _: bool| {
            let text = self.variables.get(variable)?.as_str().into();
            Some(envsubst::Value {
                text,
                unknown: false,
            })
        };
        let expansion = envsubst::expand(name, &look_up).ok()?;
        expansion.undefined.is_empty().then_some(expansion.text)
    }

    fn add_pattern(&mut self, kind: &str, namespace: &str, name: &str) {
        let name = match name.rsplit_once('}') {
            Some((_, suffix)) => eco_format!("*{suffix}"),
            None => name.into(),
        };
        if !matches!(name.as_str(), "" | "*") {
            self.found.push(Provision::Object {
                kind: kind.into(),
                namespace: if namespace.contains("${") {
                    ""
                } else {
                    namespace
                }
                .into(),
                name,
            });
        }
    }

    fn finish(mut self) -> impl Iterator<Item = Provision> {
        self.targets.sort();
        self.targets.dedup();

        for provision in std::mem::take(&mut self.found) {
            match &provision {
                Provision::Object {
                    kind,
                    namespace,
                    name,
                } if (1..=MAX_TARGETS).contains(&self.targets.len()) => {
                    for target in self.targets.clone() {
                        match kind.as_str() {
                            "Namespace" => self.add(kind, "", &target),
                            _ => self.add(kind, &target, name),
                        }
                    }
                    if kind == "Namespace" || !self.is_overridden && !namespace.is_empty() {
                        self.found.push(provision);
                    }
                }
                _ => self.found.push(provision),
            }
        }

        self.found.into_iter()
    }
}
