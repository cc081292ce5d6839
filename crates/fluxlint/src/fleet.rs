//! Opens the two repositories of `--fleet`.

use engine::internal::{Fleet, merge_into, namesake_sources};
use engine::{ConfigSource, Error, Project, RenderOptions, Snapshot};
use flux::internal::TENANT_DIRECTORY;

use crate::cli::{FleetArgs, RepoArgs};
use crate::{output, project};

/// Opens the repository under review. Its configuration must not weaken that of the fleet.
pub fn open_tenant(args: &RepoArgs) -> Result<Project, Error> {
    let mut options = project::open_options(args);
    options.config = ConfigSource::Defaults;
    Project::open(&options)
}

/// Prints the sources that may publish a chart of the tenant, but were not matched.
fn suggest_sources(snapshot: &Snapshot) {
    for url in namesake_sources(snapshot) {
        output::eprint(&snapshot.redactor().message(&format!(
            "note: a chart of this repository was not used for `{url}`, because only its name matches; if you publish it there, pass `--fleet-source {url}`"
        )));
    }
}

/// The inputs from which a fleet is opened.
pub struct Opener<'a> {
    pub args: &'a FleetArgs,
    pub repo: &'a RepoArgs,
    pub render_options: &'a RenderOptions<'static>,
    /// The revision of the tenant that receives the change.
    pub target: Option<&'a str>,
    /// The same for the fleet, if its directory has a change too.
    pub fleet_base: Option<&'a str>,
    pub quiet: bool,
}

/// A fleet as it is, and after its own change.
pub struct Opened {
    pub current: Fleet,
    pub changed: Option<Fleet>,
}

impl Opener<'_> {
    /// Opens the fleet, if the flags name one, and checks that it reads the tenant.
    pub fn open(&self, base: &Project, head: &Project) -> Result<Option<Opened>, Error> {
        let Some(project) = self.project(head)? else {
            return Ok(None);
        };
        if project.tree().probe(TENANT_DIRECTORY).is_some() {
            let problem =
                format!("the fleet has `{TENANT_DIRECTORY}`, a name that --fleet reserves");
            return Err(Error::new(problem).help("rename it in the fleet"));
        }
        output::use_tenant_paths();

        let mut named = Vec::new();
        for (source, directory) in &self.args.fleet_source {
            let exists =
                |side: &Project| side.tree().probe(directory) == Some(vfs::Kind::Directory);
            if !exists(base) && !exists(head) {
                return Err(
                    Error::new(format!("no directory `{directory}` in this repository")).help(
                        "in --fleet-source, pass the directory from which the artifact is built",
                    ),
                );
            }
            named.push((source.clone(), directory.as_str().into()));
        }

        let connect = |project: Project| -> Result<(Fleet, Result<(), Error>), Error> {
            let mut fleet = Fleet::new(project, base, self.target, named.clone());
            let snapshot =
                project::with_progress(self.render_options.clone(), self.quiet, |options| {
                    fleet.connect(head, options)
                })?;
            if named.is_empty() {
                suggest_sources(&snapshot);
            }
            let reads_tenant = fleet.require_reader(&snapshot);
            Ok((fleet, reads_tenant))
        };

        let Some(reference) = self.fleet_base else {
            let (current, reads_tenant) = connect(project)?;
            reads_tenant?;
            return Ok(Some(Opened {
                current,
                changed: None,
            }));
        };

        // The fleet's change may add the tenant, or remove it.
        let sides = merge_into(project, reference)?;
        let (current, reads_before) = connect(sides.base)?;
        let (changed, reads_after) = connect(sides.head)?;
        reads_before.or(reads_after)?;
        Ok(Some(Opened {
            current,
            changed: Some(changed),
        }))
    }

    fn project(&self, tenant: &Project) -> Result<Option<Project>, Error> {
        const HELP: &str =
            "pass a checkout of the repository that defines the clusters with --fleet";

        let Some(directory) = &self.args.fleet else {
            return Ok(None);
        };
        if !directory.is_dir() {
            return Err(Error::new(format!("no directory {}", directory.display())).help(HELP));
        }
        // With `--rev`, the tenant can be another branch of the same clone.
        if self.repo.rev.is_none()
            && directory.canonicalize().ok() == tenant.resolve("").canonicalize().ok()
        {
            return Err(Error::new("the fleet is the repository under review").help(HELP));
        }

        // A nested clone is not among the tenant's files, but a plain copy would be.
        if let (Ok(fleet), Ok(root)) = (directory.canonicalize(), tenant.resolve("").canonicalize())
            && let Some(inside) = fleet.strip_prefix(root).ok().and_then(|it| it.to_str())
            && !inside.is_empty()
            && tenant.tree().list(inside).is_ok_and(|it| !it.is_empty())
        {
            return Err(Error::new(format!(
                "the fleet `{inside}` is a part of the repository under review"
            ))
            .help("clone it with Git, move it elsewhere, or add it to .gitignore"));
        }

        let mut options = project::open_options(self.repo);
        options.root = Some(directory.clone());
        options.revision = None;
        Project::open(&options).map(Some)
    }
}
