//! A working tree, completed and converted with its index.

use std::path::Path;
use std::sync::{Arc, OnceLock};

use ecow::EcoString;

use crate::convert::Conversion;
use crate::disk::{MAX_FILE, read_file};
use crate::index::Index;
use crate::modules::{self, Modules};
use crate::objects::{Fetch, OpenError};
use crate::path::{below, child};
use crate::submodules::{Submodule, Unread};
use crate::versioned::{self, GitView, MissingObjects, ObjectId, Versioned};
use crate::worktree::scan_with_unsaved;
use crate::{Backend, DirEntry, Error, Kind, WorkTree, case, spelling};

/// The way in which a working tree or a commit is read.
#[derive(Clone, Default)]
pub struct ReadOptions {
    /// Gets the objects that a partial clone lacks.
    pub fetch: Option<Fetch>,
    /// Gets the files that a sparse checkout omits only when they are read.
    pub fetches_on_demand: bool,
    /// Leaves the line endings of files on disk as they are.
    pub keeps_line_endings: bool,
}

/// A [`WorkTree`] as a full clone would have it after a commit: the files that a sparse checkout
/// omits come from the index, and line endings are converted. The directory may be anywhere in a
/// repository, or in none.
pub struct WorkingCopy {
    disk: WorkTree,
    index: Option<Index>,
    options: ReadOptions,
    /// The links that Git has checked out as files, with `core.symlinks=false`.
    link_files: Vec<(EcoString, gix::ObjectId)>,
    submodules: OnceLock<Vec<Submodule>>,
}

impl WorkingCopy {
    /// Scans `root`, and lists the files in `unsaved` as if they had been saved.
    pub fn open<'a>(
        root: &Path,
        unsaved: impl IntoIterator<Item = &'a str>,
        options: &ReadOptions,
    ) -> Result<Self, OpenError> {
        let mut disk = scan_with_unsaved(root, unsaved)?;
        let mut index = Index::around(&disk.root, options.fetch.clone())?;
        if let Some(index) = &mut index {
            use_tracked_names(&mut disk, index);
        }
        if let Some(index) = index.as_ref().filter(|_| !options.fetches_on_demand) {
            index.prefetch()?;
        }

        let link_files = match &index {
            Some(index) => adjust_listing(&mut disk, index),
            None => Vec::new(),
        };
        Ok(WorkingCopy {
            disk,
            index,
            options: options.clone(),
            link_files,
            submodules: OnceLock::new(),
        })
    }

    /// Returns the contents that a file would have if `bytes` were saved to it.
    pub fn convert(&self, path: &str, bytes: Arc<[u8]>) -> Arc<[u8]> {
        match &self.index {
            Some(index) if !self.options.keeps_line_endings => {
                index.convert(&child(&index.prefix, path), bytes)
            }
            _ => bytes,
        }
    }

    /// Whether a path is in a submodule that has been opened.
    pub fn is_in_submodule(&self, path: &str) -> bool {
        let mut submodules = self.submodules.get().into_iter().flatten();
        submodules.any(|submodule| submodule.contains(path))
    }

    /// Returns the index, and the path of a file in it.
    fn in_index(&self, path: &str) -> Option<(&Index, EcoString)> {
        let index = self.index.as_ref()?;
        Some((index, child(&index.prefix, path)))
    }

    fn find_submodules(&self) -> Vec<Submodule> {
        let declarations = match &self.index {
            Some(index) => index.read_metadata(modules::FILE),
            None => self.disk.read(modules::FILE).ok().map(|it| it.to_vec()),
        };
        let modules = Modules::parse(&declarations.unwrap_or_default());
        let prefix = self.index.as_ref().map_or("", |index| &index.prefix);
        let mut found = Vec::new();
        if let Some(index) = &self.index {
            for (path, commit) in &index.submodules {
                if below(path, prefix).is_none() {
                    continue;
                }
                found.push(match index.objects() {
                    Ok(objects) => modules.checked_out(objects, path, *commit, &self.options),
                    Err(error) => Submodule {
                        path: path.clone(),
                        commit: Some(commit.to_string().into()),
                        files: Err(Unread::Other(error.to_string().into())),
                    },
                });
            }
        }

        modules.add_unrecorded(&mut found, |path| {
            below(path, prefix).is_some_and(|path| {
                self.probe(path).is_none() || self.list(path).is_ok_and(|it| it.is_empty())
            })
        });

        let relative = |submodule: Submodule| {
            let path = below(&submodule.path, prefix)?.into();
            Some(Submodule { path, ..submodule })
        };
        found.into_iter().filter_map(relative).collect()
    }
}

/// On a file system that ignores case, lists the files under the names that Git would commit.
fn use_tracked_names(disk: &mut WorkTree, index: &mut Index) {
    if !case::is_ignored_at(&index.top.join(".git")) {
        return;
    }

    let root = &disk.root;
    let find = |path: &str| {
        let stored = case::stored_path(root, Path::new(path));
        // Git does not follow links, and one may lead out of the repository.
        let is_file = stored.is_file() && stored.canonicalize().is_ok_and(|real| real == stored);
        let relative = stored.strip_prefix(root).ok().filter(|_| is_file)?;
        crate::normalize(&relative.to_str()?.replace(std::path::MAIN_SEPARATOR, "/")).ok()
    };
    let displaced = spelling::follow_index(&mut disk.listing, &index.checked_out_files(), find);
    for path in displaced {
        index.skip(child(&index.prefix, &path));
    }
}

/// Makes the listing of the disk agree with that of a commit. Returns the links that it hides.
fn adjust_listing(disk: &mut WorkTree, index: &Index) -> Vec<(EcoString, gix::ObjectId)> {
    let relative = |path| below(path, &index.prefix).filter(|path| !path.is_empty());
    let listing = &mut disk.listing;
    let mut link_files = Vec::new();
    for (path, _) in &index.links {
        let Some(path) = relative(path).filter(|it| listing.probe(it) == Some(Kind::File)) else {
            continue;
        };
        // A file with several lines has replaced the link.
        let target = read_file(&disk.root.join(path), path, MAX_FILE).ok();
        let target = target.filter(|target| !target.contains(&b'\n'));
        if let Some(id) = target.and_then(|target| index.hash(&target)) {
            listing.remove(path);
            link_files.push((path.into(), id));
        }
    }

    let submodules = index.submodules.iter();
    let submodules = Vec::from_iter(submodules.filter_map(|(path, _)| relative(path)));
    for path in &submodules {
        // A submodule that is not checked out is an empty directory.
        if listing.probe(path) == Some(Kind::Directory) {
            listing.remove(path);
        }
    }

    if index.skipped.files.is_empty() && submodules.is_empty() {
        return link_files;
    }

    for path in submodules {
        listing.add_dir(crate::listing::split(path).0);
    }

    for path in index.skipped.files.keys().filter_map(|path| relative(path)) {
        listing.add_file(path);
    }

    listing.finish();
    link_files
}

impl Backend for WorkingCopy {
    fn read(&self, path: &str) -> Result<Arc<[u8]>, Error> {
        if let Some((index, path)) = self.in_index(path)
            && index.skipped.files.contains_key(&path)
        {
            return index.objects()?.read(&path, &index.skipped.files, MAX_FILE);
        }
        Ok(self.convert(path, self.disk.read(path)?))
    }

    fn list(&self, path: &str) -> Result<Vec<DirEntry>, Error> {
        self.disk.list(path)
    }

    fn probe(&self, path: &str) -> Option<Kind> {
        self.disk.probe(path)
    }

    fn git_object(&self, path: &str) -> Option<ObjectId> {
        self.disk.listing.check_file(path).ok()?;
        let (index, path) = self.in_index(path)?;
        let skipped = index.skipped.files.get(&path).copied();
        skipped.or_else(|| index.object_of(&path)).map(Into::into)
    }

    fn git_view(&self) -> Option<GitView<'_>> {
        Some(GitView::of(self))
    }
}

impl Versioned for WorkingCopy {
    fn link_objects(&self) -> Vec<(EcoString, ObjectId)> {
        let hash = |bytes: &[u8]| match &self.index {
            Some(index) => index.hash(bytes),
            None => {
                gix::objs::compute_hash(gix::hash::Kind::Sha1, gix::objs::Kind::Blob, bytes).ok()
            }
        };

        let mut links = self.link_files.clone();
        for path in &self.disk.links {
            let target = self.disk.root.join(path.as_str()).read_link().ok();
            let id = target.and_then(|target| {
                let target = target.to_string_lossy();
                hash(target.replace(std::path::MAIN_SEPARATOR, "/").as_bytes())
            });
            links.extend(id.map(|id| (path.clone(), id)));
        }

        if let Some(index) = &self.index {
            for (path, id) in &index.skipped.links {
                links.extend(below(path, &index.prefix).map(|path| (path.into(), *id)));
            }
        }

        links
            .into_iter()
            .map(|(path, id)| (path, id.into()))
            .collect()
    }

    fn open_submodules(&self) -> &[Submodule] {
        self.submodules.get_or_init(|| self.find_submodules())
    }

    fn missing_objects(&self) -> Vec<MissingObjects> {
        let mut all = Vec::new();
        if let Some(index) = &self.index
            && let Some(objects) = index.opened_objects()
        {
            for missing in objects.missing() {
                let path = below(&missing.path, &index.prefix).unwrap_or(&missing.path);
                all.push(MissingObjects {
                    path: path.into(),
                    ..missing
                });
            }
        }
        all.extend(modules::missing_objects(
            self.submodules.get().into_iter().flatten(),
        ));
        all
    }

    fn untracked(&self) -> Vec<EcoString> {
        let Some(index) = &self.index else {
            return Vec::new();
        };
        let mut files = self.disk.listing.files();
        files.retain(|path| !index.tracks(&child(&index.prefix, path)));
        for submodule in self.open_submodules() {
            let inner = submodule.files.iter().flat_map(versioned::untracked);
            files.extend(inner.map(|path| child(&submodule.path, &path)));
        }
        files
    }

    fn skipped_link(&self, path: &str) -> Option<EcoString> {
        let (index, path) = self.in_index(path)?;
        let id = index.skipped.links.get(&path)?;
        index.objects().ok()?.link_target(&path, *id).ok()?
    }

    fn smudged(&self, path: &str, id: ObjectId) -> Option<Arc<[u8]>> {
        let (index, full) = self.in_index(path)?;
        let conversions = index.conversions();
        let is_filtered = conversions.has_filters() && conversions.of(&full) == Conversion::Filter;
        if !is_filtered || self.git_object(path) != Some(id) {
            return None;
        }
        self.read(path).ok()
    }
}
