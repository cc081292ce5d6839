//! Attributes manifests that no build has read to the Kustomization that failed before reading them.

use ecow::eco_format;
use model::{BootstrapFact, Component, FactOrigin, Problem, Provision, State};

use crate::build::evidence::provides;
use crate::build::linked::Linked;
use crate::build::plausible::lacks_only_missing_entries;
use crate::types::{AssumptionBasis, EvidenceLocation, Import, ProviderEvidence, is_typo};

impl Linked<'_> {
    /// Looks for a manifest of the imported resource among the files of a failed build.
    pub(crate) fn failed_build_evidence(&self, import: &Import) -> Option<ProviderEvidence> {
        let (fact, at) = self
            .facts_about(&import.place.item)
            .filter(|fact| {
                fact.origin == FactOrigin::Omitted
                    && provides(fact, &import.place.item)
                    && self.failed_producer(import).is_none()
            })
            .find_map(|fact| Some((fact, self.failed_reader(fact, import)?)))?;
        Some(ProviderEvidence {
            basis: AssumptionBasis::Unrendered,
            reason: eco_format!(
                "`{}` is a likely provider, but fails to build",
                self.name(at)
            ),
            location: EvidenceLocation::Line(fact.file.clone(), fact.line),
            is_suspended: false,
            producer: Some(at),
        })
    }

    /// Whether an import misspells the name of an object among the files of a failed build.
    pub(crate) fn misspells_unbuilt_object(&self, import: &Import) -> bool {
        let item = &import.place.item;
        let (wanted_namespace, wanted) = item.namespaced_name();
        self.omitted_facts().any(|fact| {
            let Provision::Object {
                kind,
                namespace,
                name,
            } = &fact.provides
            else {
                return false;
            };
            kind == item.kind()
                && (namespace.is_empty() || namespace == wanted_namespace)
                && is_typo(wanted, name)
                && self.failed_reader(fact, import).is_some()
        })
    }

    fn omitted_facts(&self) -> impl Iterator<Item = &BootstrapFact> {
        self.world
            .bootstrap_facts
            .iter()
            .filter(|fact| fact.origin == FactOrigin::Omitted)
    }

    /// Returns the failed Kustomization that would probably have read a file.
    fn failed_reader(&self, fact: &BootstrapFact, import: &Import) -> Option<usize> {
        let components = &self.world.components;
        let failed = self.ranked.iter().copied().filter(|at| {
            components[*at].cluster == import.place.cluster
                && may_have_skipped(&components[*at], &fact.file)
        });
        let mut failed = failed.peekable();
        failed.peek()?;
        let depth = |component: &Component| enclosing_path(component, &fact.file).map(str::len);
        let local = components
            .iter()
            .filter(|component| component.source == components[0].source);
        match local.filter_map(depth).max() {
            Some(nearest) => failed.find(|at| depth(&components[*at]) == Some(nearest)),
            // A base is outside every path, so only the declared order relates it to a build.
            None => {
                let before = self.events_before(import.component);
                failed.find(|at| {
                    *at == import.component || before.iter().any(|event| event.owner() == Some(*at))
                })
            }
        }
    }
}

/// Whether a build error may explain why a file was not read.
fn may_have_skipped(component: &Component, file: &str) -> bool {
    matches!(component.state, State::Failed(_))
        && !component.key.kind.installs_chart()
        && component.problems.iter().any(|problem| match problem {
            Problem::Build { message, .. } => {
                !lacks_only_missing_entries(component) || misspells_path(message, file)
            }
            _ => false,
        })
}

/// Whether an error names an entry that is a typo for a part of a path.
fn misspells_path(message: &str, file: &str) -> bool {
    let mut words = message.split([' ', '/', '\'', '"', ':']);
    words.any(|word| file.split('/').any(|part| is_typo(word, part)))
}

/// Returns the path of a Kustomization if it contains a file.
fn enclosing_path<'a>(component: &'a Component, file: &str) -> Option<&'a str> {
    let path = component.path()?.trim_start_matches("./").trim_matches('/');
    file.strip_prefix(path)?.starts_with('/').then_some(path)
}
