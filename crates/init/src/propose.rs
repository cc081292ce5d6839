//! Repeats the analysis with new declarations until nothing else is missing.

use std::collections::BTreeSet;

use ecow::EcoString;
use engine::{AnalysisOptions, Error, Project, RenderOptions};
use flux::Progress;
use vfs::Tree;

use crate::draft::Draft;
use crate::{gather, print};

/// The maximum number of analyses. A declaration can reveal further missing resources: once a
/// Secret is declared, its consumer renders and may need a namespace.
const MAX_ROUNDS: usize = 8;

/// A proposed configuration.
#[derive(Clone, Debug, Default)]
pub struct Proposal {
    /// The content of `.fluxlint.yaml`.
    pub text: String,
    /// The root directory of each cluster; empty if none was found.
    pub entrypoints: Vec<EcoString>,
    /// The number of `externals` entries.
    pub externals: usize,
}

impl Proposal {
    fn new(draft: Draft) -> Self {
        Proposal {
            text: print::text(&draft),
            externals: draft.len(),
            entrypoints: draft.entrypoints,
        }
    }
}

/// Proposes a configuration for a project. The result is deterministic.
///
/// # Errors
///
/// Fails if the project cannot be rendered (see [`Project::render`]), or if the proposal would lose
/// the settings of an entrypoint.
pub fn propose_for(project: &Project, options: &RenderOptions<'_>) -> Result<Proposal, Error> {
    let mut draft = Draft::default();
    // Configured entrypoints can have settings of their own, so they are kept unless stale.
    let configured = &project.config().entrypoints;
    draft.keeps_entrypoints = options.entrypoints.is_empty()
        && !configured.is_empty()
        && configured.iter().all(|entrypoint| {
            vfs::normalize(&entrypoint.path).is_ok_and(|path| project.tree().probe(&path).is_some())
        });
    let (shared, extensions) = (project.config(), project.extensions());
    let own = config::internal::entrypoint_configs(shared, extensions, |it| Some(it.to_owned()));
    if !draft.keeps_entrypoints
        && let Some((path, _)) = own.iter().find(|(_, config)| config != shared)
    {
        let message = format!("replacing `entrypoints` would lose the settings of `{path}`");
        return Err(Error::new(message)
            .help("correct `entrypoints` in the configuration, and run `init` without paths"));
    }
    draft.settings = print::settings(
        project.config_text().unwrap_or_default(),
        draft.keeps_entrypoints,
    );
    // A new declaration changes few builds, so the rounds share them.
    let mut options = options.clone();
    options.cache.get_or_insert_default();
    let mut redactors = Vec::new();
    let mut undefined = BTreeSet::new();
    for round in 0..MAX_ROUNDS {
        let before = draft.weight();
        let snapshot = project
            .with_config(&print::probe(&draft))?
            .render(&options)?;
        redactors.push(snapshot.redactor().clone());
        let analysis = snapshot.analyse(&AnalysisOptions::default());
        let entrypoints = snapshot.entrypoints().iter();
        draft.entrypoints = entrypoints
            .map(|rendered| rendered.entrypoint.clone())
            .collect();
        gather::analysis(&mut draft, &analysis);
        for graph in analysis.graphs() {
            let linked = graph.linked();
            for (component, name) in gather::undefined(linked) {
                let key = (component.key.clone(), name.clone());
                if round == 0 {
                    undefined.insert(key);
                } else if !undefined.contains(&key) {
                    gather::variable(&mut draft, component, name);
                }
            }
        }
        if draft.weight() == before {
            break;
        }
    }
    for redactor in redactors.iter().rev() {
        draft.redact(redactor);
    }
    Ok(Proposal::new(draft))
}

/// Proposes a configuration for a tree, without fetching remote sources.
///
/// The entrypoints are discovered if `entrypoints` is empty. The proposal has none if the tree
/// cannot be rendered. `progress` is called from several threads.
pub fn propose(
    tree: &Tree,
    entrypoints: &[EcoString],
    progress: &(dyn Fn(Progress<'_>) + Sync),
) -> Proposal {
    let mut options = RenderOptions::default();
    options.entrypoints = entrypoints.iter().map(ToString::to_string).collect();
    options.progress = Some(progress);
    propose_for(&Project::unconfigured(tree.clone()), &options)
        .unwrap_or_else(|_| Proposal::new(Draft::default()))
}
