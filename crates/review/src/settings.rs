//! The edits with which a change can hide its own findings.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;

use ecow::EcoString;
use engine::internal::{BaselineSource, is_record, use_records_of};
use engine::{Error, Project, Snapshot};
use report::internal::review::SettingsEdit;
use vfs::{Kind, Memory, Overlay, Tree};

use crate::evaluate::{Evaluation, Revisions};
use crate::outline::Outline;

const CATALOG: &str = ".fluxlint/catalog/";

/// The edits to the configuration, the baseline, the catalog, the records of clusters, schemas and
/// suppression comments.
#[derive(Default)]
pub(crate) struct EditedSettings {
    /// The edited files of settings.
    files: Vec<EcoString>,
    /// The configured directories of schemas that have edited files.
    schema_directories: Vec<EcoString>,
    /// The added comments.
    comments: Vec<SettingsEdit>,
    /// The files as they would be without these edits.
    restored: Vec<(EcoString, Vec<u8>)>,
    /// The text of the base's configuration, if the change edits that.
    config: Option<String>,
    /// Whether the change edits a baseline that is read from the disk, and cannot be restored.
    edits_named_baseline: bool,
}

/// The revisions of a change without its edits to the settings.
pub(crate) struct Undone {
    pub revisions: Revisions,
    /// Whether the base's configuration is invalid, so that one without suppressions replaces it.
    pub is_approximate: bool,
    /// Whether it hides the existing findings that the base's baseline hides.
    pub has_same_baseline: bool,
}

impl EditedSettings {
    /// Finds the edits among the changed files.
    pub fn find(committed: &Evaluation) -> Result<Self, Error> {
        let (revisions, changed) = (&committed.revisions, &committed.account.changed);

        let mut edits = EditedSettings::default();
        edits.add_config(revisions, changed);
        edits.add_baseline(revisions, changed)?;
        for name in changed.iter().filter(|name| name.starts_with(CATALOG)) {
            edits.files.push(name.clone());
            edits.restore(&revisions.base, name.clone());
        }
        edits
            .files
            .extend(changed.iter().filter(|name| is_record(name)).cloned());
        edits.add_schemas(&revisions.head, changed);
        edits.add_comments(committed);
        Ok(edits)
    }

    fn add_config(&mut self, Revisions { base, head, .. }: &Revisions, changed: &[EcoString]) {
        let is_own_config = engine::internal::has_own_config(head);
        if is_own_config {
            let is_config = |name: &&EcoString| config::FILE_NAMES.contains(&name.as_str());
            self.files.extend(changed.iter().filter(is_config).cloned());
        }

        // The configuration can be a link, and `--config` can name a file of the repository.
        let target = engine::internal::config_target(head);
        let target = target.and_then(|path| changed_file(head, path, changed));
        if let Some(name) = &target
            && !self.files.contains(name)
        {
            self.files.push(name.clone());
        }

        if !self.files.is_empty() {
            self.config = Some(match target {
                Some(name) if !is_own_config => text(base.tree(), &name).unwrap_or_default(),
                _ => engine::internal::own_config_text(base).unwrap_or_default(),
            });
        }
    }

    fn add_baseline(&mut self, revisions: &Revisions, changed: &[EcoString]) -> Result<(), Error> {
        let path = revisions.baseline.path(&revisions.head)?;
        if let Some(name) = path.and_then(|path| changed_file(&revisions.head, &path, changed)) {
            self.edits_named_baseline = matches!(revisions.baseline, BaselineSource::File(_));
            self.files.push(name);
        }

        // The base's configuration may name another baseline, which the change deletes.
        if let Some(name) = &revisions.base.extensions().baseline
            && let Ok(name) = vfs::normalize(name)
            && changed.contains(&name)
        {
            self.restore(&revisions.base, name);
        }
        Ok(())
    }

    fn add_schemas(&mut self, head: &Project, changed: &[EcoString]) {
        let locations = head.config().schemas.iter();
        for directory in locations.filter_map(|location| vfs::normalize(location).ok()) {
            let is_schema = |name: &&EcoString| {
                name.ends_with(".json") && Path::new(name.as_str()).starts_with(directory.as_str())
            };

            let before = self.files.len();
            self.files.extend(changed.iter().filter(is_schema).cloned());
            if self.files.len() > before {
                self.schema_directories.push(directory);
            }
        }
    }

    pub fn schema_directories(&self) -> &[EcoString] {
        &self.schema_directories
    }

    fn restore(&mut self, base: &Project, name: EcoString) {
        let bytes = base.tree().read(&name).unwrap_or_default();
        self.restored.push((name, bytes.to_vec()));
    }

    /// Finds the suppression comments that the change adds. One that only moves with its line or
    /// its file is not new.
    fn add_comments(&mut self, committed: &Evaluation) {
        let Revisions { base, head, .. } = &committed.revisions;

        // A comment takes effect in any file that a finding can point into, whatever its name.
        let mut read = BTreeSet::new();
        for view in committed.views() {
            read.extend(file_names(view.comparison.base()));
            read.extend(file_names(view.comparison.head()));
        }
        let changed = committed.account.changed.iter();
        let manifests: Vec<&EcoString> = changed.filter(|path| read.contains(*path)).collect();

        // A comment can move from a deleted file to an added one. Anywhere else, it would come to
        // apply to an object that it was not written for, such as that of another cluster.
        let mut of_deleted_files = HashMap::new();
        for path in manifests
            .iter()
            .filter(|it| head.tree().probe(it).is_none())
        {
            let old = text(base.tree(), path).unwrap_or_default();
            count_comments(&old, &mut of_deleted_files);
        }

        for path in manifests {
            let Some(new) = text(head.tree(), path) else {
                continue;
            };
            match text(base.tree(), path) {
                Some(old) => {
                    let mut own = HashMap::new();
                    count_comments(&old, &mut own);
                    self.add_comments_of_file(path, &old, &new, &mut own);
                }
                None => self.add_comments_of_file(path, "", &new, &mut of_deleted_files),
            }
        }
    }

    fn add_comments_of_file(
        &mut self,
        path: &EcoString,
        old: &str,
        new: &str,
        old_comments: &mut HashMap<String, usize>,
    ) {
        let mut lines: Vec<String> = new.split_inclusive('\n').map(String::from).collect();

        // Of several equal comments, those on unchanged lines are the old ones.
        let mut found = comments(new);
        found.sort_by_key(|comment| !old.contains(lines[comment.index].trim()));

        let before = self.comments.len();
        for Comment { index, meaning } in found {
            match old_comments.get_mut(&meaning) {
                Some(unmatched) if *unmatched > 0 => *unmatched -= 1,
                _ => {
                    self.comments.push(SettingsEdit::Comment {
                        file: path.to_string(),
                        line: index + 1,
                    });
                    // The line keeps its length and its place, but suppresses nothing.
                    lines[index] = lines[index].replace("fluxlint:", "fluxlint ");
                }
            }
        }

        if self.comments.len() > before {
            let restored = lines.concat().into_bytes();
            self.restored.push((path.clone(), restored));
        }
    }

    pub fn has_record(&self) -> bool {
        self.files.iter().any(|name| is_record(name))
    }

    pub fn is_empty(&self) -> bool {
        self.files.is_empty() && self.comments.is_empty()
    }

    /// Returns the edits, with the files first.
    pub fn list(&self) -> Vec<SettingsEdit> {
        let files = self.files.iter();
        let files = files.map(|name| SettingsEdit::File(name.to_string()));
        files.chain(self.comments.iter().cloned()).collect()
    }

    /// Returns the revisions as they would be without the edits. New clusters are still reviewed.
    pub fn undo(&self, committed: &Revisions, keeps_new_sources: bool) -> Undone {
        let restored = Memory::new(self.restored.iter().cloned()).unwrap_or_default();
        let tree = Tree::new(Overlay::new(restored, committed.head.tree().clone()));
        let mut revisions = Revisions {
            head: committed.head.with_tree(tree),
            ..committed.clone()
        };
        use_records_of(&mut revisions.head, &committed.base);

        let mut is_approximate = false;
        if let Some(text) = &self.config {
            let heads = revisions.head.with_config(text);
            match heads.and_then(|head| Ok((revisions.base.with_config(text)?, head))) {
                Ok((base, mut head)) => {
                    keep_clusters(&mut head, &committed.head);
                    if keeps_new_sources {
                        head.config_mut().sources = committed.head.config().sources.clone();
                    }
                    (revisions.base, revisions.head) = (base, head);
                }
                Err(_) => {
                    is_approximate = true;
                    let config = revisions.head.config_mut();
                    config.rules.0.clear();
                    config.ignore.clear();
                }
            }
            *revisions.base.config_mut() = revisions.head.config().clone();
        }

        if self.edits_named_baseline || is_approximate {
            revisions.baseline = BaselineSource::Disabled;
        }
        Undone {
            revisions,
            is_approximate,
            has_same_baseline: !self.edits_named_baseline,
        }
    }
}

/// Adapts the old list of entrypoints to the clusters that the change adds and removes.
fn keep_clusters(unedited: &mut Project, head: &Project) {
    let entrypoints = &mut unedited.config_mut().entrypoints;
    entrypoints.retain(|old| head.tree().probe(&old.path) == Some(Kind::Directory));

    // An empty list selects every cluster already.
    if entrypoints.is_empty() {
        return;
    }
    for new in &head.config().entrypoints {
        if !entrypoints.iter().any(|old| old.path == new.path) {
            entrypoints.push(new.clone());
        }
    }
}

/// A suppression comment.
struct Comment {
    /// The index of its line.
    index: usize,
    /// Its scope: its rules and permanence, and the position of its line.
    meaning: String,
}

fn comments(text: &str) -> Vec<Comment> {
    if !text.contains("fluxlint:") {
        return Vec::new();
    }
    let lines: Vec<&str> = text.lines().collect();
    let outline = Outline::new(&lines);

    let mut found = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        let rules = lint::internal::commented_rules(line);
        if rules.is_empty() {
            continue;
        }

        // A comment on a line of its own applies to the next one.
        let position = outline.position(index + usize::from(line.trim_start().starts_with('#')));
        let is_permanent = lint::internal::has_permanent_comment(line);
        found.push(Comment {
            index,
            meaning: format!("{rules:?} {is_permanent} {position}"),
        });
    }
    found
}

fn count_comments(text: &str, counts: &mut HashMap<String, usize>) {
    for comment in comments(text) {
        *counts.entry(comment.meaning).or_default() += 1;
    }
}

fn file_names(snapshot: &Snapshot) -> impl Iterator<Item = EcoString> {
    let files = snapshot.source_map().files().into_iter();
    files.map(|file| file.name.clone())
}

pub(crate) fn text(tree: &Tree, path: &str) -> Option<String> {
    Some(config::decode_text(&tree.read(path).ok()?).ok()?.into())
}

/// Returns the path in the repository of a file on the disk, if the change edits it.
fn changed_file(project: &Project, path: &Path, changed: &[EcoString]) -> Option<EcoString> {
    let relative = match (project.root(), path.canonicalize()) {
        (Some(root), Ok(real)) => real.strip_prefix(root.canonicalize().ok()?).ok()?.into(),
        // With `--rev`, the file need not be on the disk.
        (Some(root), Err(_)) => path.strip_prefix(root).unwrap_or(path).to_path_buf(),
        (None, _) => path.to_path_buf(),
    };

    let name = relative.to_str()?.replace(std::path::MAIN_SEPARATOR, "/");
    vfs::normalize(&name).ok().filter(|it| changed.contains(it))
}
