//! Hashes what a finding or a gap is about, so that its approval ends when that changes.
//!
//! A digest covers the old and the new values of the fields concerned. It covers no line number, no
//! commit and no unchanged text, and so survives a rebase, a squash and a merge queue. Everything is
//! redacted first, so a digest cannot confirm a guess of a secret.

mod files;
mod objects;
mod text;

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use impact::internal::Row;
use lint::Finding;
use lint::internal::{Message, message_of};
use report::MapPath;
use report::internal::review::Item;
use transition::internal::Gap;

pub(crate) use text::digest;

use crate::evaluate::Evaluation;
use crate::outline::without_comment;
use crate::upgrade::Upgrade;
use files::EditedFiles;
use objects::ChangedObjects;

/// The changed values of one evaluation. They are indexed when the first digest needs them.
pub(crate) struct Values<'a> {
    evaluation: &'a Evaluation,
    upgrade: Upgrade,
    /// Makes a path relative to the root of the Git repository.
    pub paths: MapPath<'a>,
    clusters: BTreeMap<&'a str, Cluster<'a>>,
    files: OnceCell<EditedFiles>,
}

struct Cluster<'a> {
    rows: &'a [Row],
    objects: OnceCell<ChangedObjects<'a>>,
    /// The old and the new versions of each updated chart, image or object, by its name.
    updates: OnceCell<BTreeMap<String, BTreeSet<String>>>,
}

impl<'a> Values<'a> {
    pub fn new(
        evaluation: &'a Evaluation,
        upgrade: Upgrade,
        rows: &'a [(String, Vec<Row>)],
        paths: MapPath<'a>,
    ) -> Self {
        let mut clusters = BTreeMap::new();
        for (entrypoint, rows) in rows {
            let cluster = Cluster {
                rows,
                objects: OnceCell::new(),
                updates: OnceCell::new(),
            };
            clusters.insert(entrypoint.as_str(), cluster);
        }

        Values {
            evaluation,
            upgrade,
            paths,
            clusters,
            files: OnceCell::new(),
        }
    }

    /// Returns the digest of a new finding, whose converted form is `item`.
    pub fn of_finding(&self, finding: &Finding, item: &Item) -> String {
        // A comment, such as one that suppresses the finding, is not a value.
        let source = item.location.as_ref().and_then(|at| at.source.as_deref());
        let line = without_comment(source.unwrap_or_default());

        let message = message_of(finding);
        let mut names: Vec<&str> = finding.key_names();
        names.extend(message.quoted());

        // The key has only the names that identify the finding. The members list everything that it
        // affects, except for what the base has too.
        let mut subjects = BTreeSet::from_iter(item.objects.iter().cloned());
        let mut components = BTreeSet::from_iter(item.components.first().cloned());
        for member in &finding.members {
            if member.status != Some(lint::Status::Existing) {
                subjects.extend(member.object.as_ref().map(ToString::to_string));
                components.extend(member.component.as_ref().map(ToString::to_string));
            }
        }

        let mut parts = vec![finding.rule, line];
        parts.extend(&names);
        parts.extend(subjects.iter().chain(&components).map(String::as_str));
        let hashable = |part: &&str| lint::internal::hashable(finding, part).into_owned();
        let mut parts: Vec<String> = parts.iter().map(hashable).collect();
        parts.push(format!("{:?}", finding.severity));

        // A file that is held for its edits is accepted with exactly these.
        if finding.rule == lint::internal::NEEDS_APPROVAL {
            parts.push(self.files().digest_of(&names));
            parts.push(self.files().ciphertexts_of(&names));
        }

        let mut values = BTreeSet::new();
        if let Some(cluster) = self.clusters.get(finding.entrypoint.as_str()) {
            // The API server names only the first of several immutable fields that differ.
            let is_about_all_fields = finding.rule == lint::internal::IMMUTABLE_CHANGE;
            let singled_out = if is_about_all_fields { "" } else { line };
            values = self
                .objects(cluster)
                .of_finding(&subjects, singled_out, &names);

            // The old version of an update can be on no line of the repository.
            let updates = self.updates(&finding.entrypoint, cluster);
            let versions = names.iter().filter_map(|name| updates.get(*name));
            let versions: Vec<String> = versions.flatten().cloned().collect();

            if values.is_empty() && versions.is_empty() && subjects.is_empty() {
                values = self.objects(cluster).of_components(&components);
            }
            parts.extend(versions);
        }
        self.finish(parts, &values)
    }

    /// Returns the digest of a gap, without its files.
    pub fn of_gap(&self, entrypoint: Option<&str>, gap: &Gap) -> String {
        let mut parts = vec![gap.subject.clone()];
        let reason = Message::from(gap.reason.as_str());
        parts.extend(reason.quoted().map(String::from));

        let mut values = BTreeSet::new();
        if let Some(entrypoint) = entrypoint
            && let Some(cluster) = self.clusters.get(entrypoint)
        {
            let mut names = BTreeSet::from_iter(parts.iter().cloned());
            names.extend(self.inputs_of(entrypoint, &gap.subject));

            // If the cause cannot be narrowed down, any change of the cluster may be it.
            values = self.objects(cluster).of_components(&names);
            if values.is_empty() && gap.files.is_empty() {
                values = self.objects(cluster).all();
            }
        }

        // The differences of objects hide encrypted values, and those are a cause of gaps.
        let clusters = &self.evaluation.account.clusters;
        if let Some(own) = entrypoint.and_then(|name| clusters.get(name)) {
            values.insert(self.files().ciphertexts_of(&own.compared));
        }
        self.finish(parts, &values)
    }

    /// Adds the edits to some files to a digest.
    pub fn with_files(&self, subject: &str, paths: &[impl AsRef<str>]) -> String {
        digest([subject, &self.files().digest_of(paths)])
    }

    fn files(&self) -> &EditedFiles {
        self.files.get_or_init(|| EditedFiles::new(self.evaluation))
    }

    fn objects<'c>(&self, cluster: &'c Cluster<'a>) -> &'c ChangedObjects<'a> {
        let index = || ChangedObjects::new(cluster.rows, &self.files().literals);
        cluster.objects.get_or_init(index)
    }

    /// Returns the objects from which a component takes its source, variables and values.
    fn inputs_of(&self, entrypoint: &str, name: &str) -> Vec<String> {
        let views = self.evaluation.views();
        let components = views
            .flat_map(|view| view.comparison.head().entrypoints())
            .filter(|rendered| rendered.entrypoint == entrypoint)
            .flat_map(|rendered| &rendered.components);

        let mut inputs = Vec::new();
        for component in components.filter(|it| it.key.to_string() == name) {
            let sources = component.variable_sources().iter();
            let sources = sources.chain(component.value_sources());
            let references = sources
                .map(|it| &it.reference)
                .chain(component.spec.source());
            inputs.extend(references.map(|it| format!("{}/{}/{}", it.kind, it.namespace, it.name)));
        }
        inputs
    }

    fn updates<'c>(
        &self,
        entrypoint: &str,
        cluster: &'c Cluster<'a>,
    ) -> &'c BTreeMap<String, BTreeSet<String>> {
        cluster.updates.get_or_init(|| {
            let comparison = self.evaluation.with_updates(self.upgrade.is_requested());
            let own = comparison.entrypoints();
            let own = own.filter(|compared| compared.head.entrypoint == entrypoint);

            let mut by_name: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
            for update in own.flat_map(lint::internal::updates) {
                let step = format!("{} {}", update.from.unwrap_or_default(), update.to);
                by_name.entry(update.name.into()).or_default().insert(step);
            }
            by_name
        })
    }

    /// Hashes `parts`, which may still have secrets, together with the digests of changed values.
    fn finish(&self, mut parts: Vec<String>, values: &BTreeSet<String>) -> String {
        let Upgrade { flux, kubernetes } = self.upgrade;
        parts.extend(flux.map(|version| format!("Flux {version}")));
        parts.extend(kubernetes.map(|version| format!("Kubernetes {version}")));

        for part in &mut parts {
            let redacted = text::redact(self.evaluation, part);
            *part = text::without_derived(&redacted, &self.files().literals);
        }
        digest(parts.iter().chain(values).map(String::as_str))
    }
}
