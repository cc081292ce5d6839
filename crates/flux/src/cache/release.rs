//! Reuses the render of a HelmRelease.

use std::sync::Arc;

use helm::Capabilities;
use yaml::SourceMap;

use super::CachedBuilder;
use crate::apis::ApiQueries;
use crate::compose::{Release, Request, compose};
use crate::memo::Digest;
use crate::usage::Usage;

pub(super) struct Entry {
    capabilities: Arc<Capabilities>,
    /// The part of `capabilities` that the result depends on.
    queries: ApiQueries,
    release: Release,
    usage: Usage,
    files: Arc<SourceMap>,
}

impl CachedBuilder<'_> {
    /// Like [`compose`]. `capabilities` are those of the request.
    pub fn release(&self, request: &Request<'_>, capabilities: &Arc<Capabilities>) -> Release {
        let inputs = self.digest(request.key, request.object, request.provided);
        let key = Digest::of((inputs, request.loaded.digest, request.helm3));
        self.cache.releases.with(key, |entries| {
            let found = entries.iter().rposition(|entry| {
                entry
                    .queries
                    .same_results(&entry.capabilities, capabilities)
            });
            self.cache.count(found.is_some());
            let entry = match found {
                Some(index) => entries.remove(index),
                None => self.render(request, capabilities),
            };
            self.source_map.include(&entry.files);
            request.usage.replace(entry.usage.clone());
            let release = entry.release.clone();
            entries.push(entry);
            release
        })
    }

    fn render(&self, request: &Request<'_>, capabilities: &Arc<Capabilities>) -> Entry {
        let files = self.source_map.with_pool(&self.cache.files);
        let release = compose(&Request {
            source_map: &files,
            ..*request
        });
        // A failure is classified by further renders, whose queries are not recorded.
        let queries = match request.loaded.lists_apis || release.objects.is_empty() {
            true => ApiQueries::All,
            false => release.api_queries.clone(),
        };
        Entry {
            capabilities: capabilities.clone(),
            queries,
            release,
            usage: request.usage.take(),
            files,
        }
    }
}
