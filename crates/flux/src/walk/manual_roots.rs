//! Records what is known and assumed about roots that are applied by hand.

use ecow::{EcoString, eco_format};
use model::internal::ManualSource;
use model::{Assumption, BootstrapFact, Component, FactOrigin, Problem, Provision, State};
use yaml::{SourceMap, Span};

use crate::entrypoint::{BootstrapOrigin, Entrypoint};
use crate::walk::finish::is_rendered;
use crate::walk::fixpoint::Walk;

/// Returns the manifests of the roots and sources that are applied by hand. They reach a cluster,
/// although no build reads them.
pub(super) fn files(entrypoints: &[Entrypoint], source_map: &SourceMap) -> Vec<EcoString> {
    let mut objects = Vec::new();
    for Entrypoint { bootstrap, .. } in entrypoints {
        if bootstrap.origin == BootstrapOrigin::ByHand {
            objects.push(&bootstrap.kustomization);
            objects.extend(bootstrap.source.definition.iter().map(|it| &it.object));
        }
        objects.extend(bootstrap.other_roots.iter().map(|it| &it.kustomization));
    }

    objects
        .into_iter()
        .filter_map(|object| Some(source_map.location(object.node.span)?.file))
        .collect()
}

impl Walk<'_> {
    /// Returns the former name of the root, and a fact for each object of its siblings.
    pub(super) fn root_facts(&self) -> Vec<BootstrapFact> {
        let bootstrap = &self.entrypoint.bootstrap;
        let mut facts = Vec::new();

        if let Some(key) = &bootstrap.former_root {
            facts.push(BootstrapFact {
                provides: Provision::FormerRoot(key.clone()),
                origin: FactOrigin::RootFile,
                file: self.entrypoint.path.clone(),
                line: 1,
            });
        }

        for sibling in &bootstrap.siblings {
            facts.extend(sibling.objects.iter().map(|object| BootstrapFact {
                provides: Provision::Object {
                    kind: object.identity.kind.clone(),
                    namespace: object.identity.namespace.clone(),
                    name: object.identity.name.clone(),
                },
                origin: FactOrigin::SiblingRoot,
                file: sibling.file.clone(),
                line: 1,
            }));
        }
        facts
    }

    /// Returns a fact for each source of a root whose manifest no build includes.
    pub(super) fn manual_sources(&self, components: &[Component]) -> Vec<BootstrapFact> {
        let bootstrap = &self.entrypoint.bootstrap;
        // A root that is not built may well include its source.
        let roots = components.iter().filter(|root| {
            root.parents.is_empty() && (root.is_rendered() || !self.entrypoint.has_manifest())
        });

        let mut facts = Vec::new();
        for source in bootstrap
            .source
            .definition
            .iter()
            .chain(&bootstrap.source.others)
        {
            let is_used = roots
                .clone()
                .any(|root| root.source.as_ref() == Some(&source.key));
            let object = &source.object;
            if is_used && !object.node.span.is_none() && !is_rendered(components, &object.identity)
            {
                facts.push(BootstrapFact {
                    provides: Provision::ManualSource(ManualSource(object.clone())),
                    origin: FactOrigin::RootFile,
                    file: self.entrypoint.path.clone(),
                    line: 1,
                });
            }
        }
        facts
    }

    /// Lists the siblings of the root, and the manifests among which discovery could not choose.
    pub(super) fn root_assumptions(&self) -> Vec<Assumption> {
        let bootstrap = &self.entrypoint.bootstrap;
        let mut messages = Vec::new();

        for sibling in &bootstrap.siblings {
            messages.push(eco_format!(
                "the root of {} may share this cluster, so its objects exist",
                sibling.path
            ));
        }
        if !bootstrap.ambiguous_files.is_empty() {
            messages.push(eco_format!(
                "several manifests may be the root, so none is used; name one of {} in `entrypoints[].roots`",
                bootstrap.ambiguous_files.join(", ")
            ));
        }

        let span = Span::NONE;
        let messages = messages.into_iter();
        messages
            .map(|message| Assumption { message, span })
            .collect()
    }

    /// Marks the root as incomplete if a configured manifest is missing.
    pub(super) fn report_unusable_files(&self, root: &mut Component) {
        for file in &self.entrypoint.bootstrap.unusable_files {
            let what = eco_format!(
                "`entrypoints[].roots` names `{file}`, which is missing or has no Flux Kustomization or source"
            );
            mark_incomplete(root, what, Span::NONE);
        }
    }

    /// Whether the record of the cluster confirms the main root.
    pub(super) fn is_root_recorded(&self) -> bool {
        let own = &self.entrypoint.bootstrap.kustomization.identity;
        let mut roots = self.record().into_iter().flat_map(|record| &record.roots);
        self.entrypoint.has_known_root()
            && roots.any(|root| {
                let metadata = |key| root.manifest.str_at(&["metadata", key]).unwrap_or_default();
                root.manifest.str_at(&["kind"]) == Some("Kustomization")
                    && own.namespace == metadata("namespace")
                    && own.name == metadata("name")
            })
    }

    /// Marks each root as incomplete that is built without fields which the record omits.
    pub(super) fn report_omitted_fields(&self, components: &mut [Component]) {
        let roots = self.record().into_iter().flat_map(|record| &record.roots);
        for root in roots.filter(|root| !root.omitted.is_empty()) {
            let span = root.manifest.span;
            let is_own = |it: &&mut Component| {
                it.object
                    .as_ref()
                    .is_some_and(|object| object.node.span == span)
            };
            let Some(component) = components.iter_mut().find(is_own) else {
                continue;
            };

            let fields = Vec::from_iter(root.omitted.iter().map(|it| format!("`spec.{it}`")));
            let what = eco_format!(
                "the record of the cluster omits {}; run `fluxlint externals --values`",
                fields.join(", ")
            );
            mark_incomplete(component, what, span);
        }
    }
}

fn mark_incomplete(root: &mut Component, what: EcoString, span: Span) {
    root.problems.push(Problem::RenderGap {
        what: what.clone(),
        span,
    });
    if let State::Rendered(rendered) = &mut root.state {
        root.state = State::Partial(std::mem::take(rendered), what);
    }
}
