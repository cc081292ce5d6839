//! Moves each new finding to the line of the change that causes it.

use std::cell::{LazyCell, OnceCell, RefCell};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::rc::Rc;

use ecow::{EcoString, eco_format};
use flux::internal::Listings;
use lint::{EntrypointResult, Finding, Status};
use model::{Component, ComponentKey, Identity, ObjectId, RenderedEntrypoint};
use transition::Compared;
use transition::internal::Sides;
use vfs::Tree;
use yaml::Span;
use yaml::internal::{Edit, Hop, Operation};

use super::edits::{BASE, Edits, HEAD, Hunk, Line, is_kustomization, parent};
use super::generators::is_secret_input;
use super::quote::Quoter;
use crate::{Comparison, Snapshot};

/// Places the findings of each entrypoint. One stays if no changed line can be related to it.
pub(crate) fn place_findings(comparison: &Comparison, results: &mut [EntrypointResult]) {
    let is_new = |finding: &Finding| !finding.is_existing();
    let has_new = results
        .iter()
        .any(|result| result.findings.iter().any(is_new));
    let Some(trees) = comparison
        .trees()
        .map(Sides::into_array)
        .filter(|_| has_new)
    else {
        return;
    };

    let maps = [comparison.base(), comparison.head()].map(|snapshot| snapshot.source_map());
    let edits = Edits::new(trees, maps);
    let entries = [BASE, HEAD].map(|side| changed_entries(&edits, trees[side], side));
    let (quoter, mut spans) = (Quoter::new(comparison), HashMap::new());
    let quote = |line: Line| {
        // The redactor does not know every part of a file that becomes a Secret.
        if is_secret_input(comparison, &edits.path(line.side, line.span)?) {
            return None;
        }
        quoter.span(line, &edits)
    };

    let only_line = LazyCell::new(|| edits.only_line());
    for (result, compared) in results.iter_mut().zip(comparison.entrypoints()) {
        let causes = Causes {
            compared,
            snapshots: [comparison.base(), comparison.head()],
            edits: &edits,
            entries: &entries,
            gone: Gone::new(compared),
            inputs: RefCell::default(),
            only_removal: OnceCell::new(),
            manifests: Default::default(),
        };

        for finding in result.findings.iter_mut().filter(|it| is_new(it)) {
            // An edit that fixes the finding is more useful than the edit that causes it, unless it
            // corrects a name, which the change may have renamed elsewhere.
            let is_placed = finding.span.is_some_and(|at| edits.at(HEAD, at).is_some());
            let mut fixes = finding.members.iter().flat_map(lint::internal::proposals);
            let corrects_name = fixes.any(|fix| fix.edits.iter().any(changes_reference));
            if is_placed || !finding.fix.is_empty() && !corrects_name {
                continue;
            }

            let deleted = causes.gone.subject(finding);
            let line = match deleted {
                Some(id) => causes.of_removal(id),
                None => causes.of_finding(finding),
            };
            let line = line.or_else(|| super::chart_lines::cause(comparison, compared, finding));
            if let Some(line) = line.or_else(|| *only_line)
                && let Some(span) = *spans.entry(line).or_insert_with(|| quote(line))
            {
                let is_removed = line.side == BASE;
                let is_about_base = deleted.is_some() || finding.rule == lint::internal::DATA_LOSS;
                lint::internal::place(finding, span, is_removed, !is_about_base);
            }
        }
    }
}

/// Whether an edit makes a reference name something else.
fn changes_reference(edit: &Edit) -> bool {
    match (&edit.operation, edit.path.last()) {
        (Operation::Replace(..) | Operation::Respell(..), _) => true,
        (Operation::Set(_), Some(Hop::Key(key))) => key == "namespace" || key == "kind",
        _ => false,
    }
}

/// A shared set of paths.
type Files = Rc<BTreeSet<EcoString>>;

/// A changed line of a kustomization file, and the files that it includes.
type Entry = (Line, BTreeSet<EcoString>);

/// Returns the existing paths that a line of a kustomization file names.
fn paths_in(tree: &Tree, file: &str, line: &str) -> Vec<EcoString> {
    let line = line.split('#').next().unwrap_or_default();
    line.split(|c: char| c.is_whitespace() || "[]{},=\"'".contains(c))
        .filter(|word| !matches!(*word, "" | "-" | "." | "/") && !word.ends_with(':'))
        .filter_map(|word| vfs::join(parent(file), word).ok())
        .filter(|path| tree.probe(path).is_some())
        .collect()
}

/// Returns the paths that only one side lists in its kustomization files.
fn changed_entries(edits: &Edits<'_>, tree: &Tree, side: usize) -> Vec<Entry> {
    let (mut entries, listings) = (Vec::new(), Listings::new(tree));
    for (file, hunks) in edits.files.iter().filter(|(it, _)| is_kustomization(it)) {
        let lines = |side: usize| hunks.iter().flat_map(move |hunk: &Hunk| &hunk.lines[side]);
        let kept: BTreeSet<_> = lines(1 - side)
            .flat_map(|(_, text, _)| paths_in(tree, file, text))
            .collect();
        for (_, text, span) in lines(side) {
            let mut paths = paths_in(tree, file, text);
            paths.retain(|path| !kept.contains(path));
            entries.push((Line { side, span: *span }, listings.of_entries(&paths)));
        }
    }

    // The entry that includes the most is the outermost.
    entries.sort_by_key(|(_, files)| std::cmp::Reverse(files.len()));
    entries
}

/// The objects of the base that leave Git or are deleted with another.
#[derive(Default)]
struct Gone<'a> {
    by_identity: HashMap<&'a Identity, ObjectId>,
    /// The first one of each owner.
    by_owner: HashMap<&'a ComponentKey, ObjectId>,
    /// The first one with each [`Finding::cause`], and with each `KIND/NAMESPACE/NAME`.
    by_key: HashMap<EcoString, ObjectId>,
    /// The first one with each name, or whose controller has created an object with that name.
    by_name: HashMap<EcoString, ObjectId>,
    /// The container of each object that stays in Git.
    containers: HashMap<ObjectId, ObjectId>,
    /// The indices of the components that are removed.
    components: HashSet<usize>,
}

impl<'a> Gone<'a> {
    fn new(
        Compared {
            base, transition, ..
        }: Compared<'a>,
    ) -> Self {
        let cascades = transition.cascaded.iter().map(|one| (one.object, one.with));
        let pairs = transition
            .components
            .iter()
            .filter(|pair| pair.head.is_none());
        let mut gone = Gone {
            containers: cascades.collect(),
            components: pairs.filter_map(|pair| Some(pair.base?.index())).collect(),
            ..Gone::default()
        };

        let removed = transition.removed.iter().map(|removal| removal.object);
        for id in removed.clone() {
            gone.containers.remove(&id);
        }

        for id in removed.chain(transition.cascaded.iter().map(|one| one.object)) {
            let Some((owner, object)) = base.component(id.component()).zip(base.object(id)) else {
                continue;
            };
            gone.by_identity.entry(&object.identity).or_insert(id);
            gone.by_owner.entry(&owner.key).or_insert(id);

            let it = &object.identity;
            for key in [
                eco_format!("{}", link::ResourceRef::of(it)),
                eco_format!("{}/{}/{}", it.kind, it.namespace, it.name),
            ] {
                gone.by_key.entry(key).or_insert(id);
            }

            let created = transition::internal::created_by(&transition.catalog, object);
            for name in created
                .into_iter()
                .map(|one| one.name)
                .chain([object.identity.name.clone()])
            {
                gone.by_name.entry(name).or_insert(id);
            }
        }

        gone
    }

    /// Returns the object that a finding of a transition rule is about.
    fn subject(&self, finding: &Finding) -> Option<ObjectId> {
        let id = match &finding.object {
            Some(identity) => self.by_identity.get(identity),
            None => self.by_owner.get(finding.components.last()?),
        };
        id.copied()
            .filter(|_| finding.status == Some(Status::Transition))
    }

    /// Returns the object that a finding about a missing resource names.
    fn missed_by(&self, finding: &Finding) -> Option<ObjectId> {
        let names = finding.key_names();
        let mut keys = finding
            .cause
            .as_deref()
            .into_iter()
            .chain(names.first().copied());
        keys.find_map(|key| self.by_key.get(key).copied())
            .or_else(|| {
                finding.cause.as_ref()?;
                names
                    .iter()
                    .find_map(|name| self.by_name.get(name.rsplit('/').next()?).copied())
            })
    }
}

/// The search for changed lines in one entrypoint.
struct Causes<'a> {
    compared: Compared<'a>,
    snapshots: [&'a Snapshot; 2],
    edits: &'a Edits<'a>,
    entries: &'a [Vec<Entry>; 2],
    gone: Gone<'a>,
    only_removal: OnceCell<Option<Line>>,
    /// The files that define the objects of each side.
    manifests: [OnceCell<HashSet<EcoString>>; 2],
    /// The files of the components that were asked for, by side and address.
    inputs: RefCell<HashMap<(usize, *const Component), Files>>,
}

impl<'a> Causes<'a> {
    fn side(&self, side: usize) -> &'a RenderedEntrypoint {
        [self.compared.base, self.compared.head][side]
    }

    /// Returns the line that makes an object of the base disappear.
    fn of_removal(&self, id: ObjectId) -> Option<Line> {
        let (base, id) = (
            self.compared.base,
            *self.gone.containers.get(&id).unwrap_or(&id),
        );
        let (mut object, mut owner) = (base.object(id)?, id.component().index());
        for _ in &base.components {
            let component = base.components.get(owner)?;
            match (&component.object, component.parents.first()) {
                (Some(own), Some(parent)) if self.gone.components.contains(&owner) => {
                    (object, owner) = (&**own, *parent)
                }
                _ => break,
            }
        }

        let name = object.node.path(&["metadata", "name"]);
        let span = name.map_or(object.node.span, |name| name.span);

        // A transformer can set the name in another file, whose other changes are not the cause.
        let manifest = Some(object.node.span)
            .filter(|it| self.edits.path(BASE, *it) != self.edits.path(BASE, span));
        let in_git = || {
            self.entry(BASE, object.node.span)
                .or_else(|| self.entry(BASE, span))
                .or_else(|| self.edits.at(BASE, span))
                .or_else(|| self.edits.near(BASE, manifest?))
                .or_else(|| self.edits.near(BASE, span))
        };

        object
            .template
            .is_none()
            .then(in_git)
            .flatten()
            .or_else(|| self.of_component(BASE, base.components.get(owner)?, span))
    }

    /// Returns the line that causes a finding about the head.
    fn of_finding(&self, finding: &Finding) -> Option<Line> {
        let head = self.compared.head;
        let owner = finding
            .components
            .iter()
            .find_map(|key| head.components.iter().find(|one| one.key == *key));
        let object = owner.and_then(|owner| {
            let mut objects = owner.objects().iter();
            objects.find(|one| Some(&one.identity) == finding.object.as_ref())
        });

        // A rule about the base has no better location than the owner of its object.
        let span = match object {
            Some(object) if finding.span == owner.map(Component::span) => object.node.span,
            _ => finding.span.unwrap_or_default(),
        };

        let mut notes = finding.details.iter().filter_map(|note| note.span);
        self.gone
            .missed_by(finding)
            .and_then(|id| self.of_removal(id))
            .or_else(|| self.edits.near(HEAD, span))
            .or_else(|| notes.find_map(|span| self.edits.at(HEAD, span)))
            .or_else(|| self.entry(HEAD, span))
            .or_else(|| self.of_component(HEAD, owner?, span))
            .or_else(|| *self.only_removal.get_or_init(|| self.only_removal()))
    }

    /// Returns the line of a change that does nothing but remove objects, all through that line.
    fn only_removal(&self) -> Option<Line> {
        let transition = self.compared.transition;
        if !transition.added.is_empty() || transition.edited().next().is_some() {
            return None;
        }
        let mut lines = transition
            .removed
            .iter()
            .map(|one| self.of_removal(one.object));
        let first = lines.next()?;
        lines.all(|line| line == first).then_some(first)?
    }

    /// Returns the changed entry of a kustomization file that includes the file of a span.
    fn entry(&self, side: usize, span: Span) -> Option<Line> {
        let path = self.edits.path(side, span)?;
        let mut entries = self.entries[side].iter();
        entries
            .find(|(_, files)| files.contains(&path))
            .map(|(line, _)| *line)
    }

    /// Returns a changed line that configures a component, or else one of its ancestors. Of
    /// several changed files, it prefers the nearest to `span`.
    fn of_component(&self, side: usize, component: &Component, span: Span) -> Option<Line> {
        let rendered = self.side(side);
        let own = self.edits.path(side, span).unwrap_or_default();
        let lineage = std::iter::successors(Some(component), |child| {
            rendered.components.get(*child.parents.first()?)
        });
        lineage
            .take(rendered.components.len())
            .find_map(|component| {
                let sources = rendered.sources.iter();
                let mut source = sources.filter(|(key, ..)| component.source.as_ref() == Some(key));
                self.edits
                    .near(side, component.span())
                    .or_else(|| source.find_map(|(.., span)| self.edits.near(side, *span)))
                    .or_else(|| self.in_sources(side, component))
                    .or_else(|| self.entry(side, component.span()))
                    .or_else(|| self.in_files(side, component, &own))
            })
    }

    /// Returns a changed line of the ConfigMaps with the values or variables of a component.
    fn in_sources(&self, side: usize, component: &Component) -> Option<Line> {
        let mut sources = component
            .variable_sources()
            .iter()
            .chain(component.value_sources());
        sources.find_map(|source| {
            let (wanted, all) = (&source.reference, &self.side(side).components);
            let object = all.iter().flat_map(|it| it.objects()).find(|object| {
                let own = &object.identity;
                own.kind == "ConfigMap"
                    && (&own.kind, &own.namespace, &own.name)
                        == (&wanted.kind, &wanted.namespace, &wanted.name)
            })?;
            self.edits.near(side, object.node.span)
        })
    }

    /// Returns the first changed line of the file of a component that is nearest to `own`.
    fn in_files(&self, side: usize, component: &Component, own: &str) -> Option<Line> {
        let files = self
            .inputs
            .borrow_mut()
            .entry((side, component))
            .or_insert_with(|| {
                let rendered = self.side(side);
                let own = rendered.iter().find(|(_, it)| std::ptr::eq(*it, component));
                let files =
                    own.and_then(|(id, _)| self.snapshots[side].files(&rendered.entrypoint, id));
                Rc::new(files.iter().flat_map(|it| it.read()).collect())
            })
            .clone();

        let closeness = |path: &str| {
            let pairs = path.split('/').zip(own.split('/'));
            pairs.take_while(|(one, other)| one == other).count()
        };

        // A manifest of another object does not configure this one. A patch or a generator may.
        let manifests = self.manifests[side].get_or_init(|| {
            let objects = self
                .side(side)
                .components
                .iter()
                .flat_map(|it| it.objects());
            let paths = objects.filter_map(|object| self.edits.path(side, object.node.span));
            paths.filter(|path| !is_kustomization(path)).collect()
        });

        let changed = self
            .edits
            .files
            .iter()
            .filter(|(path, _)| files.contains(*path) && !manifests.contains(*path));
        let (_, hunks) = changed.max_by_key(|(path, _)| closeness(path))?;
        hunks.first()?.line()
    }
}
