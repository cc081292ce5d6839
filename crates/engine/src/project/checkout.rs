//! Reads fluxlint's own files in a repository. Unlike manifests, they can be symbolic links.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use config::FILE_NAMES;
use ecow::EcoString;
use vfs::internal::{Versioned, below};
use vfs::{Backend, DirEntry, Disk, Kind, MAX_FILE, Memory, Overlay, Tree};

use crate::host::Buffers;

/// The maximum number of links in a path, as on Linux.
const MAX_LINKS: usize = 40;

/// The files and links of a whole Git repository, of which the project may be a directory.
pub(crate) struct Checkout {
    /// The regular files.
    tree: Tree,
    /// The target of each link, or `None` if they are read from the disk.
    links: Option<BTreeMap<EcoString, EcoString>>,
    /// The canonical top directory, unless the files are only in memory.
    top: Option<PathBuf>,
    /// The project's directory.
    prefix: EcoString,
    /// The unsaved files that `tree` contains, by their path in the repository.
    buffers: Buffers,
    /// The files of the project, if they include those that a sparse checkout omits.
    working_tree: Option<Tree>,
}

/// The reason why a path is not read. It never quotes a link, whose target could be anything.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkError {
    Outside,
    Dangling,
    Loop,
    Ignored,
}

impl fmt::Display for LinkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            LinkError::Outside => "it is a symbolic link that leaves the repository",
            LinkError::Dangling => "it is a symbolic link whose target does not exist",
            LinkError::Ignored => "it is a symbolic link to a file that Git ignores",
            LinkError::Loop => "too many levels of symbolic links",
        })
    }
}

impl Checkout {
    /// Opens the working tree around `root`, including the files that Git ignores.
    pub fn on_disk(root: &Path) -> Result<Self, vfs::Error> {
        let root = root.canonicalize().unwrap_or_else(|_| root.into());
        let top = root.ancestors().find(|dir| dir.join(".git").exists());
        let top = top.unwrap_or(&root);
        Ok(Checkout {
            tree: Tree::new(Disk::new(top)?),
            links: None,
            prefix: slashed(root.strip_prefix(top).unwrap_or(Path::new(""))),
            top: Some(top.into()),
            buffers: Buffers::new(),
            working_tree: None,
        })
    }

    /// Adds the files and links of the project that a sparse checkout omits.
    pub fn with_skipped(mut self, working_tree: &Tree) -> Self {
        self.tree = Tree::new(WithSkipped {
            disk: self.tree,
            project: working_tree.clone(),
            prefix: self.prefix.clone(),
        });
        self.working_tree = Some(working_tree.clone());
        self
    }

    /// Adds the unsaved files of the project. Saving a link would write to its target.
    pub fn with_buffers(mut self, buffers: &Buffers) -> Result<Self, vfs::Error> {
        for (name, bytes) in buffers {
            let path = match self.find(name) {
                Ok(Some(path)) => path,
                Ok(None) => vfs::join(&self.prefix, name)?,
                Err(_) => continue,
            };
            self.buffers.insert(path, bytes.clone());
        }
        self.tree = Tree::new(Overlay::new(Memory::new(self.buffers.clone())?, self.tree));
        Ok(self)
    }

    /// Returns the unsaved contents of a file on disk.
    pub fn buffer(&self, path: &Path) -> Option<&[u8]> {
        let path = path.canonicalize().ok()?;
        let path = slashed(path.strip_prefix(self.top.as_ref()?).ok()?);
        self.buffers.get(&path).map(AsRef::as_ref)
    }

    /// Wraps a commit of the repository in which `root` has the path `prefix`.
    pub fn of_commit(commit: vfs::Commit, root: &Path, prefix: &str) -> Result<Self, vfs::Error> {
        let depth = Path::new(prefix).components().count();
        let root = root.canonicalize().ok();

        // Only the configuration is read through links, so others may be unreadable.
        let is_config = |path: &str| below(path, prefix).is_some_and(|it| FILE_NAMES.contains(&it));
        let links = match commit.links() {
            Err(_)
                if !commit
                    .link_objects()
                    .iter()
                    .any(|(path, _)| is_config(path)) =>
            {
                Vec::new()
            }
            links => links?,
        };

        Ok(Checkout {
            links: Some(links.into_iter().collect()),
            tree: Tree::new(commit),
            top: root.and_then(|root| Some(root.ancestors().nth(depth)?.into())),
            prefix: prefix.into(),
            buffers: Buffers::new(),
            working_tree: None,
        })
    }

    /// Wraps a tree without links.
    pub fn of_tree(tree: Tree) -> Self {
        Checkout {
            tree,
            links: Some(BTreeMap::new()),
            top: None,
            prefix: EcoString::new(),
            buffers: Buffers::new(),
            working_tree: None,
        }
    }

    /// Returns the files of the project.
    pub fn project_tree(&self) -> Result<Tree, vfs::Error> {
        match self.prefix.as_str() {
            "" => Ok(self.tree.clone()),
            prefix => vfs::Subtree::new(self.tree.clone(), prefix).map(Tree::new),
        }
    }

    /// Resolves the links in a path of the project, and returns its path in the repository if it
    /// exists.
    pub fn find(&self, name: &str) -> Result<Option<EcoString>, LinkError> {
        self.resolve(&format!("{}/{name}", self.prefix))
    }

    /// Whether a path of the project leads to a file.
    pub fn has_file(&self, name: &str) -> bool {
        matches!(self.find(name), Ok(Some(path)) if self.tree.probe(&path) == Some(Kind::File))
    }

    /// Fails if a path on disk is in the repository, and a link leads out of it.
    pub fn confine(&self, path: &Path) -> Result<(), LinkError> {
        let (Some(top), Ok(path)) = (&self.top, std::path::absolute(path)) else {
            return Ok(());
        };

        // The path may reach the repository through links of its own.
        let entry = path
            .ancestors()
            .filter(|dir| dir.canonicalize().is_ok_and(|dir| dir == *top));
        let Some(inside) = entry.last().and_then(|dir| path.strip_prefix(dir).ok()) else {
            return Ok(());
        };

        let inside = slashed(inside);
        let is_named_inside =
            vfs::normalize(&inside).is_ok_and(|path| !path.split('/').any(is_git));
        match self.resolve(&inside) {
            Err(LinkError::Outside) if is_named_inside => Err(LinkError::Outside),
            _ => Ok(()),
        }
    }

    /// Like [`Checkout::find`], for a path in the repository. Looks at nothing outside it.
    fn resolve(&self, path: &str) -> Result<Option<EcoString>, LinkError> {
        let reversed = |path: &str| Vec::from_iter(path.rsplit('/').map(String::from));
        let (mut pending, mut resolved, mut links) = (reversed(path), Vec::new(), 0);
        while let Some(name) = pending.pop() {
            match name.as_str() {
                "" | "." => continue,
                ".." => {
                    resolved.pop().ok_or(LinkError::Outside)?;
                    continue;
                }
                // In CI, `.git/config` can contain a token.
                name if is_git(name) => return Err(LinkError::Outside),
                _ => resolved.push(name),
            }

            let Some(mut target) = self.link(&resolved.join("/")) else {
                continue;
            };

            links += 1;
            if links > MAX_LINKS {
                return Err(LinkError::Loop);
            }

            resolved.pop();
            if target.has_root() {
                let inside = self
                    .top
                    .as_ref()
                    .and_then(|top| target.strip_prefix(top).ok());
                target = inside.ok_or(LinkError::Outside)?.into();
                resolved.clear();
            }
            pending.extend(reversed(&slashed(&target)));
        }

        let path = resolved.join("/");
        match self.tree.probe(&path) {
            Some(_) => Ok(Some(path.into())),
            None if links > 0 => Err(LinkError::Dangling),
            None => Ok(None),
        }
    }

    fn link(&self, path: &str) -> Option<PathBuf> {
        match &self.links {
            Some(links) => links.get(path).map(|target| target.as_str().into()),
            None => self.top.as_ref()?.join(path).read_link().ok().or_else(|| {
                let path = below(path, &self.prefix)?;
                let target = vfs::internal::skipped_link(self.working_tree.as_ref()?, path)?;
                Some(target.as_str().into())
            }),
        }
    }

    /// Reads a resolved path, and returns the path of the file that was read.
    ///
    /// With `core.symlinks=false`, the default on Windows, Git checks a link out as a file that
    /// contains only its target. Such a file is followed once.
    pub fn read(&self, path: EcoString) -> Result<(EcoString, Arc<[u8]>), vfs::Error> {
        let bytes = self.tree.read(&path)?;
        if bytes.len() as u64 > MAX_FILE {
            return Err(vfs::Error::TooLarge(path, bytes.len() as u64));
        }
        let directory = path.rsplit_once('/').map_or("", |(directory, _)| directory);
        let target = str::from_utf8(&bytes)
            .ok()
            .filter(|text| !text.contains(['\n', ':', '#']) && !text.starts_with('/'))
            .and_then(|text| self.resolve(&format!("{directory}/{text}")).ok()?)
            .filter(|target| self.tree.probe(target) == Some(Kind::File));
        match target {
            Some(target) => self.tree.read(&target).map(|bytes| (target, bytes)),
            None => Ok((path, bytes)),
        }
    }

    /// Fails if `name` in the project led to another `path`, which Git ignores. CI jobs keep
    /// credentials in such files.
    pub fn refuse_ignored(&self, name: &str, path: &str) -> Result<(), LinkError> {
        let is_followed = vfs::join(&self.prefix, name).is_ok_and(|own| own != path);
        let is_on_disk = self.location(path).is_some_and(|file| file.exists());
        let top = self
            .top
            .as_ref()
            .filter(|_| is_followed && is_on_disk && self.links.is_none());
        match top.map(|top| vfs::WorkTree::new(top).map(Tree::new)) {
            Some(Ok(files)) if files.probe(path).is_none() => Err(LinkError::Ignored),
            _ => Ok(()),
        }
    }

    /// Returns the location of a resolved path in the working tree.
    pub fn location(&self, path: &str) -> Option<PathBuf> {
        Some(self.top.as_ref()?.join(path))
    }
}

/// The disk, and the files of the project that only the index has.
struct WithSkipped {
    disk: Tree,
    project: Tree,
    prefix: EcoString,
}

impl WithSkipped {
    /// Returns the path in the project of a file that is not checked out.
    fn skipped<'a>(&self, path: &'a str) -> Option<&'a str> {
        let inner = below(path, &self.prefix)?;
        // An editor's list of files can still have one that was deleted, but Git has no object.
        let is_skipped = self.disk.probe(path).is_none()
            && vfs::internal::object_id(&self.project, inner).is_some();
        is_skipped.then_some(inner)
    }
}

impl Backend for WithSkipped {
    fn read(&self, path: &str) -> Result<Arc<[u8]>, vfs::Error> {
        match self.skipped(path) {
            Some(inner) => self.project.read(inner),
            None => self.disk.read(path),
        }
    }

    fn list(&self, path: &str) -> Result<Vec<DirEntry>, vfs::Error> {
        self.disk.list(path)
    }

    fn probe(&self, path: &str) -> Option<Kind> {
        let skipped = || self.skipped(path).map(|_| Kind::File);
        self.disk.probe(path).or_else(skipped)
    }
}

fn is_git(name: &str) -> bool {
    name.eq_ignore_ascii_case(".git")
}

fn slashed(path: &Path) -> EcoString {
    path.to_string_lossy()
        .replace(std::path::MAIN_SEPARATOR, "/")
        .into()
}
