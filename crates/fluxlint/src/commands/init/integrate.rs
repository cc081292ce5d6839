//! Reads the files that `init --ci` and `init --hooks` add to, and prepares their new contents.

use std::path::{Path, PathBuf};

use engine::{Error, Project, Snapshot};
use init::internal::{Addition, Address, Automerge, Fleet, Integration, Setting};
use vfs::internal::{ReadOptions, WorkingCopy};
use vfs::{Backend, Disk, GitRepository};

use crate::cli::{InitArgs, Service};

/// The requested integrations, and the Git repository that gets their files.
pub struct Request {
    integrations: Vec<Integration>,
    setting: Setting,
    /// The root of the Git repository, or of a project that is in none.
    top: PathBuf,
}

/// The planned change to one file.
pub struct Planned {
    pub path: PathBuf,
    /// The path in the project, if the file is inside it.
    pub name: Option<&'static str>,
    pub is_new: bool,
    pub addition: Addition,
}

impl Request {
    /// Returns the request of the flags, if they make one.
    pub fn of(
        args: &InitArgs,
        project: &Project,
        automerge: Option<&Automerge>,
    ) -> Result<Option<Self>, Error> {
        let workflow = args.ci.map(|service| match service {
            Service::Github => Integration::Github,
            Service::Gitlab => Integration::Gitlab,
        });
        let hooks = args.hooks.then_some(Integration::Hooks);
        let integrations = Vec::from_iter(workflow.into_iter().chain(hooks));
        if integrations.is_empty() {
            return Ok(None);
        }

        let root = project.resolve(".").canonicalize();
        let root = root.map_err(|cause| Error::new("cannot read the repository").because(cause))?;
        let top = root.ancestors().find(|dir| dir.join(".git").exists());
        let top = top.unwrap_or(&root);
        let directory = root.strip_prefix(top).unwrap_or(Path::new(""));

        let repository = GitRepository::open(top).ok();
        let branch = repository
            .as_ref()
            .and_then(vfs::internal::default_branch_name);
        Ok(Some(Request {
            integrations,
            setting: Setting {
                directory: directory
                    .to_string_lossy()
                    .replace(std::path::MAIN_SEPARATOR, "/"),
                branch: branch.unwrap_or_else(|| "main".into()),
                address: args.from.clone().or_else(own_release),
                bot: automerge.map(|it| it.branches.clone()),
                needs_kyverno: false,
                fleet: None,
            },
            top: top.into(),
        }))
    }

    /// Gives the job the programs that the rendered clusters need.
    pub fn provide_for(&mut self, snapshot: &Snapshot) {
        self.setting.needs_kyverno = init::internal::needs_kyverno(snapshot);
    }

    /// Makes the job check out the repository that deploys this one.
    pub fn check_out(&mut self, fleet: Fleet) {
        self.setting.fleet = Some(fleet);
    }

    /// Whether a bot merges updates.
    pub fn has_bot(&self) -> bool {
        self.setting.bot.is_some()
    }

    /// Returns the files as they would be in a repository without any.
    pub fn preview(&self) -> Result<String, Error> {
        let mut documents = Vec::new();
        for integration in &self.integrations {
            let name = integration.paths()[0];
            let addition = integration.add("", &self.setting);
            let addition = addition
                .map_err(|cause| Error::new(format!("cannot create {name}")).because(cause))?;
            documents.push(format!("# {name}\n{}", addition.text.unwrap_or_default()));
        }
        Ok(documents.join("---\n"))
    }

    /// Computes the changes. Fails if a file cannot be changed safely.
    pub fn plan(&self) -> Result<Vec<Planned>, Error> {
        let present = self.working_copy(&[]);
        let mut all = Vec::new();
        for integration in &self.integrations {
            let names = integration.paths();
            let is_listed =
                |name: &str| present.as_ref().is_some_and(|it| it.probe(name).is_some());
            let exists =
                |name: &&&str| is_listed(name) || self.top.join(name).symlink_metadata().is_ok();
            let existing = names.iter().find(exists);
            let name = *existing.unwrap_or(&names[0]);
            let path = self.top.join(name);
            let refused = |cause: String| {
                Error::new(format!("cannot add fluxlint to {}", path.display()))
                    .because(cause)
                    .help("no file was changed; add --stdout, and copy the lines yourself")
            };
            self.refuse_links(name).map_err(refused)?;

            let old = match existing {
                Some(_) => self.read(name).map_err(refused)?,
                None => String::new(),
            };
            let mut addition = integration.add(&old, &self.setting).map_err(refused)?;
            if self
                .working_copy(&[name])
                .is_some_and(|it| it.probe(name).is_none())
            {
                addition.steps.push(format!(
                    "run `git add --force {name}`, because Git ignores it"
                ));
            }

            all.push(Planned {
                path,
                name: self.setting.directory.is_empty().then_some(name),
                is_new: existing.is_none(),
                addition,
            });
        }

        Ok(all)
    }

    /// Lists the files that Git would commit, if `unsaved` existed too.
    fn working_copy(&self, unsaved: &[&str]) -> Option<WorkingCopy> {
        let options = ReadOptions {
            fetches_on_demand: true,
            ..ReadOptions::default()
        };
        WorkingCopy::open(&self.top, unsaved.iter().copied(), &options).ok()
    }

    /// A link can lead out of the repository, and CI services do not follow one.
    fn refuse_links(&self, name: &str) -> Result<(), String> {
        let mut paths = Path::new(name)
            .ancestors()
            .filter(|it| *it != Path::new(""));
        match paths.find(|path| self.top.join(path).is_symlink()) {
            Some(link) => Err(format!("{} is a symbolic link", link.display())),
            None => Ok(()),
        }
    }

    fn read(&self, name: &str) -> Result<String, String> {
        let disk = Disk::new(&self.top).map_err(|error| error.to_string())?;
        let bytes = disk.read(name).map_err(|error| match error {
            vfs::Error::NotFound(_) => "it is not checked out as a regular file".into(),
            error => error.to_string(),
        })?;
        String::from_utf8(bytes.to_vec()).map_err(|_| "it is not UTF-8".into())
    }
}

/// Returns the release of this version. The package has no `repository` before the first one.
fn own_release() -> Option<Address> {
    let address = concat!(
        env!("CARGO_PKG_REPOSITORY"),
        "@v",
        env!("CARGO_PKG_VERSION")
    );
    address.parse().ok()
}
