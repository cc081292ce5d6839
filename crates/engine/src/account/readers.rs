//! The components that read each file of one revision, or may do so.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use ecow::{EcoString, eco_format};
use flux::internal::Listings;
use model::{ComponentKey, RenderedEntrypoint};
use vfs::Tree;

/// A component or a cluster that may read files, although they are not rendered for it.
#[derive(Clone, Debug)]
pub(crate) struct Reader {
    /// The directory of the cluster.
    pub entrypoint: EcoString,
    /// The component, or `None` for a cluster that is left out.
    pub component: Option<ComponentKey>,
    /// The cause as a clause, not redacted.
    pub reason: EcoString,
    pub obstacle: Obstacle,
}

/// The kind of reason why a reader's files are not rendered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Obstacle {
    /// Its build fails.
    Failure,
    /// It is suspended, or something that it needs is unavailable or unknown.
    Unrendered,
    /// It reads an artifact that is built from the repository.
    Published,
    /// `entrypoints` in the configuration leaves out the cluster.
    Configuration,
    /// The command line does.
    CommandLine,
}

impl fmt::Display for Reader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cluster = if self.entrypoint.is_empty() {
            "."
        } else {
            &self.entrypoint
        };

        match &self.component {
            Some(key) => write!(f, "`{key}` in {cluster} ({})", self.reason),
            None => write!(f, "the cluster {cluster} ({})", self.reason),
        }
    }
}

/// The evidence that a reader reads a file from this repository.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Certainty {
    /// A guess, which counts only if no rendered build reads the file.
    Possible,
    /// The reader lists the file, and its source is this repository.
    Known,
}

impl Certainty {
    pub fn known_if(is_known: bool) -> Self {
        if is_known {
            Certainty::Known
        } else {
            Certainty::Possible
        }
    }
}

/// A reader of one file.
#[derive(Clone, Copy)]
pub(super) struct Claim<'a> {
    pub reader: &'a Reader,
    pub certainty: Certainty,
}

/// The files that a reader may read, beyond those that it lists.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Reach {
    /// Any file that is meant for a cluster, because it is unknown what the reader lists.
    Deployable,
    /// The directories of manifests that no Kustomization in the repository names. Its source may
    /// define one that does.
    Unexplained,
    /// The files of the chart with this name.
    Chart(EcoString),
}

/// The readers of the files of one revision.
pub(crate) struct Unrendered {
    tree: Tree,
    pub(super) listings: Listings,
    /// The files that rendered builds read, each with the directories of their clusters.
    rendered: BTreeMap<EcoString, BTreeSet<EcoString>>,
    readers: Vec<Reader>,
    /// The files that readers list, each with the indices of those readers.
    listed: BTreeMap<EcoString, Vec<(usize, Certainty)>>,
    /// The directories in which a new file can join `listed`, each after the index of its reader.
    searched: Vec<(usize, EcoString)>,
    reaches: Vec<(usize, Reach)>,
    /// The directories for [`Reach::Unexplained`].
    unexplained: Vec<EcoString>,
}

/// Returns the values of the files that a change to a path affects. A link or a submodule changes
/// as a whole, and a `.sourceignore` selects the files below its directory.
pub(super) fn affected<'a, T>(
    tree: &Tree,
    map: &'a BTreeMap<EcoString, T>,
    path: &str,
) -> Vec<&'a T> {
    if let Some(prefix) = path.strip_suffix(".sourceignore") {
        // The files of other sources have keys too.
        let is_below = |name: &EcoString| name.starts_with(prefix) && tree.probe(name).is_some();
        return map
            .iter()
            .filter(|(name, _)| is_below(name))
            .map(|(_, value)| value)
            .collect();
    }

    // `0` is the character after `/`, so this range is the directory's contents.
    let below = map.range(eco_format!("{path}/")..eco_format!("{path}0"));
    map.get(path)
        .into_iter()
        .chain(below.map(|(_, value)| value))
        .collect()
}

impl Unrendered {
    /// Creates an index without readers.
    pub(super) fn new(tree: &Tree, entrypoints: &[RenderedEntrypoint]) -> Self {
        let groups = entrypoints.iter().flat_map(|it| &it.unreached);
        let unexplained = groups.filter(|group| {
            let mut kinds = group.files.iter().flat_map(|file| &file.kinds);
            group.whole && !kinds.any(|kind| kind == "Kustomization")
        });

        Unrendered {
            tree: tree.clone(),
            listings: Listings::new(tree),
            rendered: BTreeMap::new(),
            readers: Vec::new(),
            listed: BTreeMap::new(),
            searched: Vec::new(),
            reaches: Vec::new(),
            unexplained: unexplained.map(|group| group.directory.clone()).collect(),
        }
    }

    /// Returns the files of the repository at or below a path.
    pub(super) fn files_at(&self, path: &EcoString) -> Vec<EcoString> {
        let mut files = vec![path.clone()];
        // A file cannot be listed.
        let _ = self.tree.walk(path, &mut |path, kind| {
            if kind == vfs::Kind::File {
                files.push(path.into());
            }
            true
        });
        files
    }

    /// Iterates over the files that the readers in an entrypoint list.
    pub fn listed_in(&self, entrypoint: &str) -> impl Iterator<Item = &EcoString> {
        let is_own =
            move |(index, _): &(usize, Certainty)| self.readers[*index].entrypoint == entrypoint;
        self.listed
            .iter()
            .filter(move |(_, readers)| readers.iter().any(is_own))
            .map(|(path, _)| path)
    }

    /// Iterates over the directories in which the readers in an entrypoint look for files.
    pub fn searched_in(&self, entrypoint: &str) -> impl Iterator<Item = &EcoString> {
        self.searched
            .iter()
            .filter(move |(index, _)| self.readers[*index].entrypoint == entrypoint)
            .map(|(_, directory)| directory)
    }

    /// Whether a rendered build reads this very file.
    pub(super) fn is_rendered(&self, path: &str) -> bool {
        self.rendered.contains_key(path)
    }

    /// Returns what may read a file without being rendered.
    pub fn of(&self, path: &str) -> Vec<Reader> {
        let is_read = self.clusters_of(path).next().is_some();
        let claims = self.claims(path, is_read).into_iter();
        claims.map(|claim| claim.reader.clone()).collect()
    }

    /// Iterates over the directories of the clusters in which a rendered build reads a file.
    pub(super) fn clusters_of(&self, path: &str) -> impl Iterator<Item = &EcoString> {
        affected(&self.tree, &self.rendered, path)
            .into_iter()
            .flatten()
    }

    /// Returns the readers of a file. `is_read` is whether a rendered build reads it.
    pub(super) fn claims(&self, path: &str, is_read: bool) -> Vec<Claim<'_>> {
        let mut claims: BTreeMap<usize, Certainty> = BTreeMap::new();

        let listings = affected(&self.tree, &self.listed, path);
        for &(index, certainty) in listings.into_iter().flatten() {
            if certainty == Certainty::Known || !is_read {
                let strongest = claims.entry(index).or_insert(certainty);
                *strongest = certainty.max(*strongest);
            }
        }

        // A reader that lists the file explains it.
        if claims.is_empty() && !is_read {
            for index in self.reaching(path) {
                claims.insert(index, Certainty::Possible);
            }
        }

        let claims = claims.into_iter().map(|(index, certainty)| Claim {
            reader: &self.readers[index],
            certainty,
        });
        claims.collect()
    }

    /// Returns the indices of the readers that may read a file without listing it.
    fn reaching(&self, path: &str) -> Vec<usize> {
        // Both read files, so they run only if a reader needs them.
        let chart = LazyCell::new(|| self.listings.chart_of(path));
        let is_deployable = LazyCell::new(|| {
            self.listings.is_deployable(path)
                || vfs::internal::is_unread_submodule(&self.tree, path)
        });
        let is_inside = |directory: &EcoString| path.starts_with(&format!("{directory}/"));

        let mut indices = Vec::new();
        for (index, reach) in &self.reaches {
            let is_reached = match reach {
                Reach::Deployable => true,
                Reach::Unexplained => self.unexplained.iter().any(is_inside),
                Reach::Chart(name) => chart.as_ref() == Some(name),
            };
            if is_reached && *is_deployable {
                indices.push(*index);
            }
        }

        indices
    }

    /// Returns a path, and the file that it leads to if it has a link.
    fn resolved(&self, path: EcoString) -> impl Iterator<Item = EcoString> + use<> {
        let real = Some(self.tree.real(&path)).filter(|real| *real != path);
        real.into_iter().chain([path])
    }

    pub(super) fn add_rendered(
        &mut self,
        entrypoint: &EcoString,
        paths: impl IntoIterator<Item = EcoString>,
    ) {
        for path in paths {
            for path in self.resolved(path) {
                self.rendered
                    .entry(path)
                    .or_default()
                    .insert(entrypoint.clone());
            }
        }
    }

    /// Adds a reader, which the following calls of `lists`, `searches` and `reaches` refer to.
    pub(super) fn add(&mut self, reader: Reader) -> &mut Self {
        self.readers.push(reader);
        self
    }

    pub(super) fn lists(
        &mut self,
        paths: impl IntoIterator<Item = EcoString>,
        certainty: Certainty,
    ) {
        let index = self.readers.len() - 1;
        for path in paths {
            for path in self.resolved(path) {
                self.listed
                    .entry(path)
                    .or_default()
                    .push((index, certainty));
            }
        }
    }

    pub(super) fn searches(&mut self, directory: Option<EcoString>) {
        let index = self.readers.len() - 1;
        self.searched.extend(directory.map(|it| (index, it)));
    }

    pub(super) fn reaches(&mut self, reach: Reach) {
        self.reaches.push((self.readers.len() - 1, reach));
    }
}
