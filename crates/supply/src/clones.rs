//! Resolves Git sources and remote bases from a clone on this machine.

use std::path::Path;
use std::str::FromStr;
use std::sync::Arc;

use ecow::EcoString;
use flux::internal::RepositoryUrl;
use flux::{Certainty, Checkout, LookupFailure, Mirror, SourceRequest};
use source::internal::{LocalClone, Remote};
use vfs::Tree;

use crate::network::to_checkout;

/// A [`Mirror`] that reads a clone at the requested reference. It is written as `[URL=]DIR`.
#[derive(Clone)]
pub struct CloneMirror {
    local: Arc<LocalClone>,
    /// The repositories that the clone provides.
    remotes: Vec<Remote>,
}

impl FromStr for CloneMirror {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (url, directory) = match text.split_once('=') {
            Some((url, directory)) if !Path::new(text).exists() => (Some(url), directory),
            _ => (None, text),
        };
        let local = LocalClone::open(Path::new(directory)).map_err(|why| why.to_string())?;

        let mut remotes = local.remotes().to_vec();
        if let Some(url) = url {
            let name = remotes.first().map_or("origin", |it| &it.name).into();
            remotes.push(Remote {
                name,
                url: url.into(),
            });
        }

        // No source can name the path from which a clone was made.
        if url.is_none()
            && !remotes
                .iter()
                .any(|it| RepositoryUrl::on_server(&it.url).is_some())
        {
            return Err(format!(
                "the clone has no remote with a URL; add the source's `spec.url`, as in --clone URL={directory}"
            ));
        }

        Ok(CloneMirror {
            local: Arc::new(local),
            remotes,
        })
    }
}

impl CloneMirror {
    /// Resolves a reference, or returns `None` for the URL of another repository.
    fn resolve(&self, url: &str, reference: &str) -> Option<Result<EcoString, EcoString>> {
        let url = RepositoryUrl::new(url);
        let remote = self
            .remotes
            .iter()
            .find(|it| RepositoryUrl::new(&it.url) == url)?;
        Some(
            self.local
                .commit(&remote.name, reference, &flux::artifact_tag),
        )
    }

    fn tree(
        &self,
        url: &str,
        reference: &str,
        checkout: Option<Checkout>,
    ) -> Option<Result<Tree, EcoString>> {
        let commit = self.resolve(url, reference)?;
        Some(commit.and_then(|commit| self.local.tree(&commit, to_checkout(checkout))))
    }
}

impl Mirror for CloneMirror {
    fn git(&self, url: &str, reference: &str) -> Option<Tree> {
        self.tree(url, reference, None)?.ok()
    }

    fn checkout(&self, url: &str, reference: &str, checkout: Checkout) -> Option<Tree> {
        self.tree(url, reference, Some(checkout))?.ok()
    }

    fn oci(&self, _url: &str, _tag: &str) -> Option<Tree> {
        None
    }

    fn file(&self, _url: &str) -> Option<Arc<[u8]>> {
        None
    }

    fn commit(&self, url: &str, reference: &str) -> Option<EcoString> {
        self.resolve(url, reference)?.ok()
    }

    fn absence(&self, request: &SourceRequest<'_>) -> Option<LookupFailure> {
        let result = match *request {
            SourceRequest::Git(url, reference) => self.tree(url, reference, None),
            SourceRequest::Checkout(url, reference, checkout) => {
                self.tree(url, reference, Some(checkout))
            }
            _ => None,
        };

        // A clone may be outdated, so only the host can prove that a reference does not exist.
        Some(LookupFailure {
            reason: result?.err()?,
            grounds: Certainty::Failed,
        })
    }
}
