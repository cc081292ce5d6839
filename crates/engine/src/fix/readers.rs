//! Requires that nothing reads an edited file without being rendered, because the analyses say
//! nothing about it.

use ecow::EcoString;
use kubeapi::internal::words::YAML_FILES;
use model::State as Rendering;

use super::State;
use super::candidate::Candidate;
use super::objection::{Objection, Symptom};
use crate::account::{Reader, unrendered_readers};
use crate::{Project, Snapshot};

/// Returns the other cluster files of the repository, if `snapshot` is that of one. They may use the
/// same packages, and are not discovered like entrypoints.
pub fn other_cluster_files(project: &Project, snapshot: &Snapshot) -> Vec<String> {
    let (Some(own), tree) = (&snapshot.packages().file, project.tree()) else {
        return Vec::new();
    };

    let mut found = Vec::new();
    // The walk fails only for a tree that could not have been rendered.
    let _ = tree.walk("", &mut |path, _| {
        if path != own
            && YAML_FILES.matches(path)
            && tree
                .read(path)
                .is_ok_and(|bytes| packagespec::is_cluster_file(&bytes))
        {
            found.push(path.to_owned());
        }
        true
    });

    found
}

/// Checks the files of a batch, and those of the fixes that it has revealed. The readers are those
/// after all edits, so a component that they repair is no obstacle.
pub(super) fn require_rendered(
    batch: &[&Candidate],
    revealed_files: &[EcoString],
    before: &State,
    after: &State,
) -> Result<(), Objection> {
    let snapshots = Vec::from_iter(after.analyses.complete.iter().map(|it| it.snapshot()));
    let accounts = snapshots
        .iter()
        .map(|it| (it.packages(), unrendered_readers(&after.project, it)));
    let accounts = Vec::from_iter(accounts);

    // One analysis may have the clusters that another leaves out.
    let is_rendered = |reader: &Reader| {
        reader.component.is_none()
            && snapshots
                .iter()
                .any(|it| it.entrypoint(&reader.entrypoint).is_some())
    };
    let reason = |files: &[EcoString], fixes: &[&Candidate]| {
        files.iter().find_map(|file| {
            // A broken cluster file must not prevent the fixes of an unrelated one.
            let related = accounts
                .iter()
                .filter(|(packages, _)| packages.file.is_none() || packages.read.contains(file));
            let mut readers = related.flat_map(|(_, account)| account.of(file));
            let reader = readers
                .find(|it| !is_rendered(it) && !fixes.iter().any(|fix| repairs(fix, it, before)))?;
            Some(format!(
                "{file} may be read by {reader}, for which the fix cannot be checked"
            ))
        })
    };

    let mut symptoms = Vec::new();
    for (index, fix) in batch.iter().enumerate() {
        let reason = reason(&fix.decision.files, &[fix]);
        symptoms.extend(reason.map(|reason| Symptom::certain(reason, index)));
    }

    if symptoms.is_empty() {
        let reason = reason(revealed_files, batch);
        symptoms.extend(reason.map(|reason| Symptom::new(reason, Vec::new())));
    }

    Objection::unless_empty(symptoms)
}

/// Whether a fix is for an error of a reader whose build failed. That can only get better, even if
/// it has further errors.
fn repairs(fix: &Candidate, reader: &Reader, before: &State) -> bool {
    let Some(key) = &reader.component else {
        return false;
    };
    let rendered = before
        .analyses
        .selected
        .snapshot()
        .entrypoint(&reader.entrypoint);
    let mut components = rendered.iter().flat_map(|it| &it.components);
    fix.is_for_error()
        && fix.concerns(&reader.entrypoint, std::slice::from_ref(key))
        && components.any(|it| it.key == *key && matches!(it.state, Rendering::Failed(_)))
}
