//! Reads the files of Flux's Go modules, from the tags of clones or else from Go's module cache.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::tables::{download, text};

pub const ORGANISATION: &str = "github.com/fluxcd/";

/// A version of a Go module.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Module {
    /// The path after [`ORGANISATION`], such as `pkg/runtime`.
    pub name: String,
    pub version: String,
}

#[derive(Clone)]
enum Location {
    Tree { repository: String, tree: String },
    Directory(PathBuf),
}

pub struct Modules {
    clones: PathBuf,
    locations: HashMap<Module, Result<Location, String>>,
    texts: HashMap<(Module, String, &'static str), String>,
}

impl Modules {
    pub fn new(clones: &Path) -> Self {
        Modules {
            clones: clones.to_owned(),
            locations: HashMap::new(),
            texts: HashMap::new(),
        }
    }

    /// Runs Git in the clone of a repository, and returns its output.
    pub fn git(&self, repository: &str, arguments: &[&str]) -> Result<String, String> {
        let name = format!("fluxcd/{repository}");
        let clone = harness::checkout::git_directory(&self.clones, &name)
            .ok_or(format!("there is no clone of {name}"))?;

        // Callers try tags and files that may be missing, so errors are returned and not printed.
        let output = Command::new("git")
            .arg("--git-dir")
            .arg(clone)
            .args(arguments)
            .output();
        let output = output.map_err(|e| format!("cannot run git: {e}"))?;
        if !output.status.success() {
            let error = String::from_utf8_lossy(&output.stderr);
            return Err(format!("`git {}` failed: {error}", arguments.join(" ")));
        }
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// Joins the files of a directory whose names end with `suffix`, without tests and comments.
    pub fn read(
        &mut self,
        module: &Module,
        directory: &str,
        suffix: &'static str,
    ) -> Result<String, String> {
        let key = (module.clone(), directory.to_owned(), suffix);
        if let Some(text) = self.texts.get(&key) {
            return Ok(text.clone());
        }

        let joined = match self.locate(module)? {
            Location::Tree { repository, tree } => {
                let glob = Path::new(directory).join(format!("*{suffix}"));
                let glob = format!(":(glob){}", glob.display());
                let arguments = ["grep", "-h", "", &tree, "--", &glob, ":!*_test.go"];
                self.git(&repository, &arguments)?
            }
            Location::Directory(root) => read_directory(&root.join(directory), suffix)?,
        };

        let is_code = |line: &&str| !line.trim_start().starts_with("//");
        let code: String = joined.split_inclusive('\n').filter(is_code).collect();
        self.texts.insert(key, code.clone());
        Ok(code)
    }

    fn locate(&mut self, module: &Module) -> Result<Location, String> {
        if let Some(location) = self.locations.get(module) {
            return location.clone();
        }

        // The tags of a module in a subdirectory start with that directory.
        let Module { name, version } = module;
        let (repository, tree) = match name.split_once('/') {
            Some((repository, path)) => (repository, format!("{path}/{version}:{path}")),
            None => (name.as_str(), version.clone()),
        };
        let location = if self.git(repository, &["cat-file", "-e", &tree]).is_ok() {
            let repository = repository.to_owned();
            Ok(Location::Tree { repository, tree })
        } else {
            download(&format!("{ORGANISATION}{name}@{version}")).map(Location::Directory)
        };

        self.locations.insert(module.clone(), location.clone());
        location
    }
}

fn read_directory(directory: &Path, suffix: &str) -> Result<String, String> {
    let entries =
        std::fs::read_dir(directory).map_err(|e| format!("{}: {e}", directory.display()))?;

    let mut joined = String::new();
    for entry in entries.flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.ends_with(suffix) && !name.ends_with("_test.go") {
            joined += &text(&entry.path())?;
        }
    }
    Ok(joined)
}
