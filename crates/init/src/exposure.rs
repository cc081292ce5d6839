//! Keeps the configuration file out of the builds of Flux.
//!
//! Without a `kustomization.yaml`, Flux decodes every YAML file below the path of a Kustomization.
//! If that is the repository's root, committing a configuration would stop the cluster.

use engine::{Analysis, AnalysisOptions, Error, Project, RenderOptions};
use vfs::{Memory, Overlay, Tree};

use crate::verify::Findings;

/// The file whose patterns source-controller leaves out of an artifact.
pub const SOURCE_IGNORE: &str = ".sourceignore";

/// The effect of a new configuration file on Flux.
pub enum Exposure {
    /// No build reads it.
    None,
    /// No build reads it once [`SOURCE_IGNORE`] has this content.
    Ignorable(String),
    /// It fails a build.
    Harmful,
}

/// Whether a Kustomization has the repository's root as its path.
pub fn is_root_applied(analysis: &Analysis) -> bool {
    let entrypoints = analysis.snapshot().entrypoints().iter();
    entrypoints
        .flat_map(|rendered| &rendered.components)
        .filter_map(|component| component.path())
        .any(|path| vfs::normalize(path).is_ok_and(|path| path.is_empty()))
}

/// Tries a project with its configuration among the files. `analysis` is the result without it.
pub(crate) fn find(
    project: &Project,
    analysis: &Analysis,
    options: &RenderOptions<'_>,
) -> Result<Exposure, Error> {
    if !is_root_applied(analysis) {
        return Ok(Exposure::None);
    }
    let before = Findings::of(analysis);
    let configuration = (config::FILE_NAME, project.config_text().unwrap_or_default());
    let is_harmless = |files: &[(&str, &str)]| {
        let files = files.iter().map(|(path, text)| (*path, text.as_bytes()));
        let files = Memory::new(files).unwrap_or_default();
        let tree = Tree::new(Overlay::new(files, project.tree().clone()));
        let snapshot = project.with_tree(tree).render(options)?;
        let after = Findings::of(&snapshot.analyse(&AnalysisOptions::default()));
        Ok::<_, Error>(after.added_to(&before).first_rule().is_none())
    };
    if is_harmless(&[configuration])? {
        return Ok(Exposure::None);
    }
    // A first pattern would turn off the default exclusions of source-controller.
    let bytes = project.tree().read(SOURCE_IGNORE).unwrap_or_default();
    let old = std::str::from_utf8(&bytes).unwrap_or_default();
    let is_pattern = |line: &str| !line.trim().is_empty() && !line.starts_with('#');
    if !old.lines().any(is_pattern) {
        return Ok(Exposure::Harmful);
    }
    let separator = if old.ends_with('\n') { "" } else { "\n" };
    let new = format!("{old}{separator}/{}\n", config::FILE_NAME);
    if is_harmless(&[configuration, (SOURCE_IGNORE, &new)])? {
        Ok(Exposure::Ignorable(new))
    } else {
        Ok(Exposure::Harmful)
    }
}
