//! Combines the reviews of shards.

use serde::Deserialize;

use super::{Base, Review, Shard};
use crate::MergeError;
use crate::merge::consistency::{self, Member};

/// The keys of a JSON review that merging needs.
#[derive(Deserialize)]
struct Stored {
    version: String,
    base: Option<Base>,
    notices: Vec<String>,
    shard: Shard,
}

/// Whether a text is a JSON review, and not the report of another command.
pub fn is_review(text: &str) -> bool {
    #[derive(Deserialize)]
    struct Header {
        verdict: Option<String>,
    }
    serde_json::from_str::<Header>(text).is_ok_and(|header| header.verdict.is_some())
}

/// Merges the named JSON reviews of all shards. Also returns whether they allow gaps.
///
/// # Errors
///
/// Fails if a shard is missing, duplicated or from another run, or if no shard knows an object of
/// `--accept`.
pub fn merge(files: &[(String, String)]) -> Result<(Review, bool), MergeError> {
    let mut all = Vec::new();
    for (name, text) in files {
        let stored: Stored = serde_json::from_str(text).map_err(|cause| MergeError {
            message: format!("{name} is not the JSON review of a shard"),
            cause: Some(cause.to_string()),
            help: "pass only files that this version wrote with `fluxlint review --shard I/N \
                   --format json`"
                .into(),
        })?;
        all.push((name, stored));
    }
    all.sort_by_key(|(_, stored)| stored.shard.index);
    let members = all
        .iter()
        .map(|(name, Stored { version, shard, .. })| Member {
            name,
            version,
            index: shard.index,
            count: shard.count,
            inputs: &shard.inputs,
            entrypoints: &shard.entrypoints,
            // An entrypoint that only the base has is not among those of the run.
            results: (shard.parts.iter().map(|part| part.entrypoint.as_str()))
                .filter(|path| shard.entrypoints.iter().any(|it| it == path))
                .collect(),
        });
    consistency::check(&Vec::from_iter(members))?;
    let (first, shards) = (&all[0].1, all.iter().map(|(_, stored)| &stored.shard));
    let is_unknown = |name: &&String| shards.clone().all(|it| it.unknown.contains(name));
    if let Some(name) = first.shard.unknown.iter().find(is_unknown) {
        return Err(MergeError {
            message: format!("unknown object `{name}` in --accept"),
            cause: None,
            help: "pass an object whose data the change deletes".into(),
        });
    }
    let deferred = shards.clone().flat_map(|shard| &shard.deferred);
    let confirmed = deferred.filter(|(claim, subjects, _)| {
        (shards.clone()).all(|it| consistency::agrees(&it.claims, &it.subjects, claim, subjects))
    });
    let parts = shards.clone().flat_map(|shard| &shard.parts);
    let mut parts = Vec::from_iter(parts.chain(confirmed.map(|(.., part)| part)).cloned());
    let order = &first.shard.entrypoints;
    let position = |path: &str| order.iter().position(|it| it == path);
    parts.sort_by_key(|part| position(&part.entrypoint).unwrap_or(order.len()));
    // A shard also has the notices about trailers that apply to another.
    let mut notices = first.notices.clone();
    notices.extend(first.shard.unused.iter().cloned());
    notices.retain(|notice| {
        (all.iter()).all(|(_, it)| it.notices.contains(notice) || it.shard.unused.contains(notice))
    });
    // The parts yield their own notices again.
    let repeated = Review::new(&first.version, None, &parts, Vec::new()).notices;
    let own = Review::new(&first.version, None, &first.shard.parts, Vec::new()).notices;
    notices.retain(|notice| !repeated.contains(notice) && !own.contains(notice));
    let review = Review::new(&first.version, first.base.clone(), &parts, notices);
    Ok((review, first.shard.inputs.contains_key("--allow-unproven")))
}
