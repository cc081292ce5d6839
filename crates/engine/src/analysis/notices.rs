//! Notices about the configuration, contracts and suppression comments.

use std::collections::BTreeSet;

use config::contract::Contract;
use config::{Config, Date, Override, Spanned};
use ecow::EcoString;
use lint::{Notice, Selection};

use crate::Snapshot;

/// The suppressions that matched a finding of one entrypoint.
#[derive(Clone)]
pub(crate) struct UsedSuppressions {
    /// Whether each entry of `ignore` matched.
    pub ignores: Vec<bool>,
    /// The file and line of each comment that matched.
    pub comments: Vec<(EcoString, u32)>,
}

/// Reports expired, unused or malformed suppressions.
///
/// A partial run reports no suppression as unused, because another entrypoint may need it.
pub(crate) fn collect(
    snapshot: &Snapshot,
    rules: &Selection,
    used: &[UsedSuppressions],
    today: Date,
) -> Vec<Notice> {
    collect_with(snapshot, rules, used, today, !snapshot.is_partial())
}

/// Reports a contract in the top directory of the repository that no component reads.
pub(crate) fn unused_contract(tree: &vfs::Tree, repository: &model::Repository) -> Option<Notice> {
    let name = Contract::FILE_NAMES
        .iter()
        .find(|name| tree.probe(name).is_some())?;
    let mut used = repository
        .worlds
        .iter()
        .flat_map(|rendered| &rendered.contracts);
    (!used.any(|(_, contract)| contract.file == *name)).then(|| Notice {
        message: format!(
            "{name} applies only to other repositories that use this one as a source; to check \
             it here, move it beside the manifests that it describes"
        )
        .into(),
        span: None,
    })
}

/// Reports the overrides that replace no source, but would in another namespace.
pub(crate) fn misplaced_overrides(config: &Config, repository: &model::Repository) -> Vec<Notice> {
    let notice = |entry: &Spanned<Override>| {
        let namespaces: BTreeSet<_> = repository
            .worlds
            .iter()
            .flat_map(|rendered| &rendered.sources)
            .filter(|(key, ..)| key.kind == entry.kind.as_str() && key.name == entry.name.as_str())
            .map(|(key, ..)| key.namespace.as_str())
            .collect();

        let other = namespaces.first()?;
        (!namespaces.contains(entry.namespace.as_str())).then(|| Notice {
            message: format!(
                "this override applies only to `{}`, but the source is in `{other}`; set \
                 `namespace: {other}`",
                entry.namespace
            )
            .into(),
            span: Some(entry.span),
        })
    };
    config.sources.overrides.iter().filter_map(notice).collect()
}

/// Returns the notices that [`collect`] adds if no suppression is used.
pub(crate) fn of_unused_suppressions(
    snapshot: &Snapshot,
    rules: &Selection,
    today: Date,
) -> Vec<Notice> {
    let others = collect_with(snapshot, rules, &[], today, false);
    let mut all = collect(snapshot, rules, &[], today);
    all.retain(|notice| !others.contains(notice));
    all
}

fn collect_with(
    snapshot: &Snapshot,
    rules: &Selection,
    used: &[UsedSuppressions],
    today: Date,
    is_complete: bool,
) -> Vec<Notice> {
    let config = snapshot.config();
    let ignores = config
        .ignore
        .iter()
        .enumerate()
        .filter_map(|(index, entry)| {
            let is_used = used
                .iter()
                .any(|used| used.ignores.get(index) == Some(&true));
            let rule = &entry.rule.value;
            let problem = match entry.until {
                Some(until) if until < today => format!("expired on {until}"),
                // A transition rule matches only in the changes that it concerns.
                _ if lint::find(rule).is_some_and(|rule| rule.needs_base() || rule.is_opt_in()) => {
                    return None;
                }
                _ if !is_used && is_complete && rules.contains(rule) => "matches nothing".into(),
                _ => return None,
            };

            Some(Notice {
                message: format!("this `ignore` entry for {rule} {problem}; remove it").into(),
                span: Some(entry.span),
            })
        });

    let used_comments: BTreeSet<_> = used
        .iter()
        .flat_map(|used| &used.comments)
        .cloned()
        .collect();
    let errors = lint::suppression_errors(
        snapshot.source_map(),
        rules,
        is_complete.then_some(&used_comments),
    );
    let comments = errors.into_iter().map(|error| Notice {
        message: error.message,
        span: Some(error.span),
    });
    ignores.chain(comments).collect()
}
