//! The ways in which a checkout differs from the commit that will be merged.

use std::collections::BTreeSet;

use ecow::EcoString;
use engine::Project;
use report::internal::review::{Condition, Gap, Part, Weight};

/// The maximum number of files that a notice names.
const MAX_NAMED: usize = 3;

/// Counts the changed files. An untracked one that no build reads, such as a cache or the report of
/// an earlier run, is not part of the change.
pub fn count_changed(
    changed: &[EcoString],
    untracked: &[EcoString],
    compared: &BTreeSet<&EcoString>,
) -> usize {
    let is_part =
        |path: &&EcoString| untracked.binary_search(path).is_err() || compared.contains(path);
    changed.iter().filter(is_part).count()
}

/// Reports the files that builds read although Git does not track them. `compared` lists the
/// changed files that builds read.
pub fn untracked_files(
    [base, head]: [&Project; 2],
    untracked: &[EcoString],
    compared: &BTreeSet<&EcoString>,
    part: &mut Part,
) {
    let read: Vec<_> = untracked
        .iter()
        .filter(|path| compared.contains(path))
        .collect();
    if read.is_empty() {
        return;
    }
    // Once everything else is committed, these files were forgotten and are not work in progress.
    let committed = head
        .base("HEAD")
        .ok()
        .filter(|it| it.revision() != base.revision());
    let pending =
        committed.and_then(|it| vfs::internal::changed_paths(it.tree(), head.tree()).ok());
    if pending.is_some_and(|paths| {
        paths
            .iter()
            .all(|path| untracked.binary_search(path).is_ok())
    }) {
        for path in read {
            part.add_general_gap(Gap {
                weight: Weight::NotVerified,
                condition: Condition::Always,
                subject: path.to_string(),
                reason: "a build reads this, but the commit lacks it".into(),
                files: Vec::new(),
                help: Some(
                    "commit it with `git add`, or review the commit with `--rev HEAD`".into(),
                ),
            });
        }
        return;
    }
    let names = read.iter().take(MAX_NAMED).map(|path| format!("`{path}`"));
    let more = (read.len() > MAX_NAMED).then(|| format!("{} more", read.len() - MAX_NAMED));
    let names = Vec::from_iter(names.chain(more)).join(", ");
    part.notices.push(format!(
        "the review includes untracked files, which need `git add`: {names}"
    ));
}

/// Reports that the base is the reviewed commit itself.
pub fn own_base(reference: &str, part: &mut Part) {
    part.notices.push(format!(
        "the base `{reference}` is the reviewed commit itself; to review the last commit, pass `--base HEAD~1`"
    ));
}
