//! Repeats the analysis with new declarations until nothing else is missing.

use std::collections::BTreeSet;

use ecow::EcoString;
use engine::{Analysis, AnalysisOptions, Error, Project, RenderOptions};
use flux::Progress;
use vfs::Tree;

use crate::document::Document;
use crate::draft::Draft;
use crate::exposure::{self, Exposure};
use crate::verify::{self, Findings};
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
    /// The number of added `externals` entries.
    pub externals: usize,
}

/// A proposal, and its consequences.
pub struct Plan {
    /// The configuration.
    pub proposal: Proposal,
    /// The result of a check with that configuration, before any baseline.
    pub analysis: Analysis,
    /// The effect of the file on Flux.
    pub exposure: Exposure,
}

/// Proposes a configuration for a project: its own, with further `externals` that add no finding.
/// The result is deterministic.
///
/// # Errors
///
/// Fails if the project cannot be rendered (see [`Project::render`]), or if the proposal would lose
/// the settings of an entrypoint.
pub fn propose_for(project: &Project, options: &RenderOptions<'_>) -> Result<Proposal, Error> {
    plan(project, options).map(|plan| plan.proposal)
}

/// Like [`propose_for`], with the consequences.
///
/// # Errors
///
/// As for [`propose_for`].
pub fn plan(project: &Project, options: &RenderOptions<'_>) -> Result<Plan, Error> {
    // A new declaration changes few builds, so all analyses share them.
    let mut options = options.clone();
    options.cache.get_or_insert_default();
    let settings = settings(project, &mut options)?;
    let analyse = |text: &str| analyse(project, text, &options);
    let (mut draft, before) = declare(&settings, analyse)?;
    let analysis = verify::withdraw_harmful(&mut draft, &before, |draft| {
        analyse(&print::text(&settings, draft))
    })?;
    let text = print::text(&settings, &draft);
    let exposure = exposure::find(&project.with_config(&text)?, &analysis, &options)?;
    let proposal = Proposal {
        text,
        entrypoints: entrypoints(&analysis),
        externals: draft.len(),
    };
    Ok(Plan {
        proposal,
        analysis,
        exposure,
    })
}

fn analyse(
    project: &Project,
    config: &str,
    options: &RenderOptions<'_>,
) -> Result<Analysis, Error> {
    let snapshot = project.with_config(config)?.render(options)?;
    Ok(snapshot.analyse(&AnalysisOptions::default()))
}

fn entrypoints(analysis: &Analysis) -> Vec<EcoString> {
    let all = analysis.snapshot().entrypoints().iter();
    all.map(|rendered| rendered.entrypoint.clone()).collect()
}

/// Returns the configuration to extend, and moves the requested entrypoints into it. Discovered ones
/// are never listed: that would hide a cluster that is added later, and confirm a guess.
fn settings(project: &Project, options: &mut RenderOptions<'_>) -> Result<Document, Error> {
    let mut document = Document::new(project.config_text().unwrap_or_default());
    if document.is_empty() {
        document.append(print::HEAD);
    }
    let shared = project.config();
    let are_current = shared.entrypoints.iter().all(|entrypoint| {
        vfs::normalize(&entrypoint.path).is_ok_and(|path| project.tree().probe(&path).is_some())
    });
    if are_current && options.entrypoints.is_empty() {
        return Ok(document);
    }
    if let Some(path) = entrypoint_with_settings(project) {
        let message = format!("replacing `entrypoints` would lose the settings of `{path}`");
        return Err(Error::new(message)
            .help("correct `entrypoints` in the configuration, and run `init` without paths"));
    }
    document.remove("entrypoints");
    if options.entrypoints.is_empty() {
        return Ok(document);
    }
    let requested = analyse(project, &document.clone().finish(), options)?;
    // `entrypoints` cannot list a cluster file.
    if requested.snapshot().packages().file.is_some() {
        return Ok(document);
    }
    options.entrypoints.clear();
    let mut graphs = requested.graphs().iter();
    if !graphs.any(|graph| link::internal::is_root_guessed(graph.linked())) {
        document.append(&print::entrypoints(&entrypoints(&requested)));
    }
    Ok(document)
}

fn entrypoint_with_settings(project: &Project) -> Option<String> {
    let shared = project.config();
    for entrypoint in &shared.entrypoints {
        if entrypoint.gate.is_some() || entrypoint.kube_version.is_some() {
            return Some(entrypoint.path.clone());
        }
    }
    let identify = |path: &str| Some(path.to_owned());
    let own = config::internal::entrypoint_configs(shared, project.extensions(), identify);
    let (path, _) = own.into_iter().find(|(_, config)| config != shared)?;
    Some(path)
}

/// Declares what is assumed or missing. Also returns the findings without those declarations.
fn declare(
    settings: &Document,
    analyse: impl Fn(&str) -> Result<Analysis, Error>,
) -> Result<(Draft, Findings), Error> {
    let mut draft = Draft::default();
    let mut analysis = analyse(&print::probe(settings, &draft))?;
    let before = Findings::of(&analysis);
    let mut redactors = Vec::new();
    let mut undefined = BTreeSet::new();
    for round in 1..=MAX_ROUNDS {
        let weight = draft.weight();
        redactors.push(analysis.snapshot().redactor().clone());
        gather::analysis(&mut draft, &analysis);
        for graph in analysis.graphs() {
            for (component, name) in gather::undefined(graph.linked()) {
                let key = (component.key.clone(), name.clone());
                if round == 1 {
                    undefined.insert(key);
                } else if !undefined.contains(&key) {
                    gather::variable(&mut draft, component, name);
                }
            }
        }
        if draft.weight() == weight || round == MAX_ROUNDS {
            break;
        }
        analysis = analyse(&print::probe(settings, &draft))?;
    }
    for redactor in redactors.iter().rev() {
        draft.redact(redactor);
    }
    Ok((draft, before))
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
    propose_for(&Project::unconfigured(tree.clone()), &options).unwrap_or_else(|_| Proposal {
        text: print::HEAD.into(),
        ..Proposal::default()
    })
}
