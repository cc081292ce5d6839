//! Classifies files by their paths, and resolves the paths that scripts mention.

use ecow::{EcoString, eco_format};
use rustc_hash::FxHashSet;
use vfs::{Kind, Tree};

use crate::build::generate::FILE_NAMES;
use crate::heuristics::layout::is_never_deployed;
use crate::heuristics::script::may_hold_commands;
use crate::heuristics::words::{
    ABSOLUTE_PATHS, BOOTSTRAP_WORDS, EXAMPLE_SUFFIXES, SCRIPT_SUFFIXES, SYSTEM_PATHS,
    UNUSED_DIRECTORIES,
};
use crate::repository::build_inputs::is_yaml;
use crate::repository::unreached::{ancestors, parent};

/// The maximum number of matches of a path that starts with a variable.
const MAX_MATCHES: usize = 8;

/// The purpose of a file that Flux does not apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Script,
    Readme,
    /// A template, manifest or tool configuration of the bootstrap.
    Template,
    /// A manifest apart from those that Flux applies.
    Manifest,
    /// A manifest that is meant for Flux, but is not listed.
    Omitted,
    /// A file that matters only if it holds commands, such as a workflow.
    Other,
}

/// The files of the repository, and which of them Flux reads.
pub(super) struct Layout<'a> {
    pub files: Vec<EcoString>,
    directories: Vec<EcoString>,
    tree: &'a Tree,
    reached: &'a FxHashSet<EcoString>,
    reached_directories: FxHashSet<&'a str>,
    partial: bool,
}

impl<'a> Layout<'a> {
    pub fn new(tree: &'a Tree, reached: &'a FxHashSet<EcoString>, partial: bool) -> Self {
        let (mut files, mut directories) = (Vec::new(), Vec::new());
        // An unreadable directory is treated as empty.
        let _ = tree.walk("", &mut |path, kind| {
            if kind == Kind::File {
                files.push(EcoString::from(path));
                return false;
            }
            directories.push(EcoString::from(path));
            let name = path.rsplit('/').next().unwrap_or(path);
            let is_chart =
                || !is_bootstrap(path) && tree.probe(&eco_format!("{path}/Chart.yaml")).is_some();
            !is_never_deployed(name)
                && !UNUSED_DIRECTORIES.matches(name.trim_start_matches(['.', '_']))
                && !is_chart()
        });

        files.sort();
        directories.sort();

        let reached_directories = reached.iter().flat_map(|file| ancestors(file)).collect();
        Layout {
            files,
            directories,
            tree,
            reached,
            reached_directories,
            partial,
        }
    }

    /// Returns the role of a file, or `None` if it is not searched.
    pub fn role(&self, file: &str) -> Option<Role> {
        if self.reached.contains(file) {
            return None;
        }

        let lower = file.to_ascii_lowercase();
        let has_sibling = |name: &str| {
            vfs::join(parent(file).unwrap_or_default(), name)
                .is_ok_and(|path| self.tree.probe(&path).is_some())
        };
        if lower.ends_with(".md") {
            return Some(Role::Readme);
        }

        if SCRIPT_SUFFIXES.matches(file) || (is_yaml(file) && lower.contains("taskfile")) {
            return Some(Role::Script);
        }
        if EXAMPLE_SUFFIXES.matches(file) {
            // Repository templates generate the Flux manifests themselves.
            return (!has_sibling("kustomization.yaml.j2")).then_some(Role::Template);
        }
        if !is_yaml(file) {
            return may_hold_commands(file).then_some(Role::Other);
        }

        let nearest = self.nearest_reached(file);
        let rest = &self.unreached_part(file).to_ascii_lowercase();
        let is_listable = nearest.is_some_and(|directory| {
            FILE_NAMES
                .iter()
                .any(|name| self.reached.contains(&eco_format!("{directory}/{name}")))
        });
        if is_listable && nearest == parent(file) {
            Some(Role::Omitted)
        } else if is_bootstrap(rest) {
            Some(Role::Template)
        } else if is_listable {
            Some(Role::Omitted)
        } else if file.starts_with('.') || (self.partial && nearest.is_some()) {
            // In a partial run, another entrypoint may apply it.
            Some(Role::Other)
        } else if FILE_NAMES.iter().any(|name| has_sibling(name)) {
            Some(Role::Omitted)
        } else {
            Some(Role::Manifest)
        }
    }

    /// Returns the nearest directory above a file that Flux reads from.
    fn nearest_reached<'f>(&self, file: &'f str) -> Option<&'f str> {
        ancestors(file).find(|directory| self.reached_directories.contains(directory))
    }

    /// Returns the part of a path below the nearest directory that Flux reads from.
    pub fn unreached_part<'f>(&self, file: &'f str) -> &'f str {
        &file[self.nearest_reached(file).map_or(0, str::len)..]
    }

    /// Returns the files or directories that a path in a script may refer to. The working
    /// directory and variables are unknown, so a path that does not resolve is matched by its end.
    pub fn resolve(&self, script: &str, path: &str) -> Vec<EcoString> {
        let mut literal: Vec<&str> = path
            .trim_end_matches('/')
            .rsplit('/')
            .take_while(|part| !part.contains(['$', '{', '}', '*']))
            .collect();
        literal.reverse();

        let literal = literal.join("/");
        let suffix = literal.trim_start_matches(['.', '/']);
        if suffix.is_empty() {
            return Vec::new();
        }

        let bases = [parent(script).unwrap_or_default(), ""];
        let mut exact = bases
            .iter()
            .filter_map(|base| vfs::join(base, &literal).ok());
        if let Some(found) = exact.find(|path| self.tree.probe(path).is_some()) {
            return vec![found];
        }

        // A path on the author's machine ends with one in the repository.
        let is_local = ABSOLUTE_PATHS.matches(path) && !SYSTEM_PATHS.matches(path);
        let mut tails = suffix.match_indices('/').map(|(at, _)| &suffix[at + 1..]);
        let tail = tails.find(|tail| is_local && self.tree.probe(tail).is_some());
        let suffix = format!("/{suffix}");
        let all = self.files.iter().chain(&self.directories);
        let matches: Vec<_> = all
            .filter(|path| path.ends_with(&suffix))
            .cloned()
            .collect();
        match matches.len() {
            1..=MAX_MATCHES => matches,
            _ => Vec::from_iter(tail.map(EcoString::from)),
        }
    }
}

fn is_bootstrap(path: &str) -> bool {
    path.split(['/', '.', '-', '_'])
        .any(|word| BOOTSTRAP_WORDS.matches(word))
}
