//! Reads and checks the cluster file.

use std::time::Instant;

use engine::{AnalysisOptions, Error, Project};
use report::{Run, TextOptions};
use sealed::Graph;

use crate::cli::{DeployArgs, FailOn};
use crate::{output, project};

/// Returns the sealed cluster, or prints the findings of `check` and returns `None` if it fails.
pub fn check_and_seal(
    project: &Project,
    args: &DeployArgs,
    quiet: bool,
) -> Result<Option<Graph>, Error> {
    let compilation = project::compile(project, &args.repo.network, &args.cluster, false, quiet)?;
    let Some(cluster) = compilation.cluster else {
        return Ok(None);
    };
    let graph = packageout::seal(&cluster)
        .map_err(|error| Error::new("cannot seal the cluster").because(error))?;
    drop(cluster);
    Ok(passes_check(project, args, quiet)?.then_some(graph))
}

fn passes_check(project: &Project, args: &DeployArgs, quiet: bool) -> Result<bool, Error> {
    let started = Instant::now();
    let options = project::render_options(&args.repo.network, std::slice::from_ref(&args.cluster));
    let analysis = project::render(project, options, quiet)?.analyse(&AnalysisOptions::default());
    if !analysis.fails(args.fail_on.severity()) {
        if !quiet && analysis.fails(FailOn::Warning.severity()) {
            output::eprint("the check passed with warnings; `fluxlint check` shows them");
        }
        return Ok(true);
    }
    let repository = analysis.snapshot().redacted_repository();
    let run = Run {
        version: env!("CARGO_PKG_VERSION"),
        elapsed: started.elapsed(),
        repository: &repository,
        notices: analysis.notices().to_vec(),
        judged: analysis.results().to_vec(),
    };
    let options = TextOptions {
        quiet,
        ..TextOptions::default()
    };
    output::eprint(&report::text_with_impact(
        &run,
        &analysis.assumptions(),
        analysis.impacts(),
        options,
    ));
    Ok(false)
}

/// Reads only `metadata.name`, so that broken packages do not prevent a rollback.
pub fn cluster_name(project: &Project, path: &str) -> Result<String, Error> {
    let read = || {
        let bytes = project.tree().read(&project.cluster_file(path)?).ok()?;
        let text = config::decode_text(&bytes).ok()?;
        let documents = yaml::parse(&text, yaml::FileId::NONE, &yaml::Limits::MANIFEST).ok()?;
        let cluster = documents
            .iter()
            .find(|node| node.str_at(&["kind"]) == Some("Cluster"))?;
        cluster.str_at(&["metadata", "name"]).map(String::from)
    };
    read().ok_or_else(|| {
        Error::new(format!(
            "cannot read `metadata.name` of a Cluster from `{path}`"
        ))
        .help("pass a cluster file in the repository, or read it from an earlier commit with --rev")
    })
}
