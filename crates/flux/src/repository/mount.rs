//! One tree with the files of a fleet and of a tenant.

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use vfs::internal::{GitView, MissingObjects, ObjectId, Submodule, Versioned, submodules};
use vfs::{Backend, DirEntry, Error, Kind, Subtree, Tree};

use super::tenant::{TENANT_DIRECTORY, tenant_path};

/// Returns the files of a fleet, with those of a tenant in [`TENANT_DIRECTORY`].
pub fn mount(fleet: &Tree, tenant: &Tree) -> Tree {
    let mut all = submodules(fleet);
    for mut submodule in submodules(tenant) {
        submodule.path = mounted(&submodule.path);
        all.push(submodule);
    }

    Tree::new(Mounted {
        fleet: fleet.clone(),
        tenant: tenant.clone(),
        submodules: outermost(&all),
        is_listed: true,
    })
}

/// Returns a tree whose root does not list the tenant, so that neither the fleet's artifacts nor
/// the search for entrypoints include its files. `tree` must be a result of [`mount`].
pub fn unlisted(tree: Tree) -> Tree {
    let Ok(tenant) = Subtree::new(tree.clone(), TENANT_DIRECTORY) else {
        return tree;
    };

    Tree::new(Mounted {
        submodules: outermost(&submodules(&tree)),
        fleet: tree,
        tenant: Tree::new(tenant),
        is_listed: false,
    })
}

/// Converts a normalised path of the tenant to one of the combined tree.
pub(crate) fn mounted(path: &str) -> EcoString {
    match path {
        "" => TENANT_DIRECTORY.into(),
        path => eco_format!("{TENANT_DIRECTORY}/{path}"),
    }
}

fn outermost(all: &[Submodule]) -> Vec<Submodule> {
    let is_nested = |path: &str| all.iter().any(|it| it.path != path && it.contains(path));
    all.iter()
        .filter(|it| !is_nested(&it.path))
        .cloned()
        .collect()
}

struct Mounted {
    fleet: Tree,
    tenant: Tree,
    submodules: Vec<Submodule>,
    is_listed: bool,
}

impl Mounted {
    fn locate<'a>(&self, path: &'a str) -> (&Tree, &'a str) {
        tenant_path(path).map_or((&self.fleet, path), |own| (&self.tenant, own))
    }
}

impl Backend for Mounted {
    fn read(&self, path: &str) -> Result<Arc<[u8]>, Error> {
        let (tree, path) = self.locate(path);
        tree.read(path)
    }

    fn list(&self, path: &str) -> Result<Vec<DirEntry>, Error> {
        let (tree, inner) = self.locate(path);
        let mut entries = tree.list(inner)?;
        if path.is_empty() {
            entries.retain(|entry| entry.name != TENANT_DIRECTORY);
            entries.extend(self.is_listed.then(|| DirEntry {
                name: TENANT_DIRECTORY.into(),
                directory: true,
            }));
            entries.sort();
        }
        Ok(entries)
    }

    fn probe(&self, path: &str) -> Option<Kind> {
        let (tree, path) = self.locate(path);
        tree.probe(path)
    }

    fn real(&self, path: &str) -> EcoString {
        match tenant_path(path) {
            Some(own) => mounted(&self.tenant.real(own)),
            None => self.fleet.real(path),
        }
    }

    fn git_object(&self, path: &str) -> Option<ObjectId> {
        if path.is_empty() {
            return None;
        }
        let (tree, path) = self.locate(path);
        vfs::internal::object_id(tree, path)
    }

    fn git_view(&self) -> Option<GitView<'_>> {
        Some(GitView::of(self))
    }
}

impl Versioned for Mounted {
    /// No artifact has links. To find those that change, compare the tenant's own trees.
    fn link_objects(&self) -> Vec<(EcoString, ObjectId)> {
        Vec::new()
    }

    fn open_submodules(&self) -> &[Submodule] {
        &self.submodules
    }

    fn missing_objects(&self) -> Vec<MissingObjects> {
        let mut all = vfs::internal::missing_objects(&self.fleet);
        for mut missing in vfs::internal::missing_objects(&self.tenant) {
            missing.path = mounted(&missing.path);
            all.push(missing);
        }
        all
    }

    fn untracked(&self) -> Vec<EcoString> {
        let own = vfs::internal::untracked(&self.tenant);
        own.iter().map(|path| mounted(path)).collect()
    }
}
