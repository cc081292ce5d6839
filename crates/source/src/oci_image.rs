//! Existence and platforms of container images.

use std::sync::Arc;

use ecow::{EcoString, eco_format};

use crate::cache::{Digest, Facts, key};
use crate::fetch::{Fetched, Fetcher, Lookup, Validity};
use crate::http::Method;
use crate::oci::{OciRepository, check_reference};
use crate::oci_manifest::{Descriptor, Manifest, Platform};
use crate::{Error, lock};

/// The number of nested indexes that are fetched for one image.
const MAX_NESTED_INDEXES: usize = 8;

/// Rewords the absence of a part of an image. The image exists, even if a mirror has only some of
/// its platforms.
pub(crate) fn incomplete(repo: &OciRepository, error: Error) -> Error {
    if error.is_answer() {
        Error::answer(repo.redacted(), "the image is incomplete")
    } else {
        error
    }
}

impl Fetcher {
    /// Resolves the tag or digest of an image in the repository `address` (`oci://…`).
    ///
    /// Uses a `HEAD` request, which Docker Hub does not count as a pull.
    pub fn image_digest(&self, address: &str, reference: &str) -> Result<EcoString, Error> {
        self.resolve_image(&self.oci_repository(address)?, reference)
    }

    pub(crate) fn resolve_image(
        &self,
        repo: &OciRepository,
        reference: &str,
    ) -> Result<EcoString, Error> {
        check_reference(reference)?;
        let validity = if reference.contains(':') {
            Validity::Permanent
        } else {
            Validity::UntilRefresh
        };
        let bytes = self.image_metadata(repo, "digest", reference, validity, || {
            let url = self.registry_url(repo, &format!("manifests/{reference}"));
            let reply = self.registry_call(repo, Method::Head, &url, None)?;
            let digest = match reply
                .header("docker-content-digest")
                .and_then(Digest::parse)
            {
                Some(digest) if reply.is_success() => digest,
                // Only the response to `GET` has the cause of a failure.
                _ => self.resolve_by_fetching(repo, reference)?,
            };
            Ok(digest.to_string().into_bytes())
        })?;
        Ok(String::from_utf8_lossy(&bytes).into())
    }

    /// Lists the platforms of an image, as `os/architecture[/variant]`. Empty if it declares none.
    pub fn image_platforms(&self, address: &str, reference: &str) -> Result<Vec<EcoString>, Error> {
        let digest = self.image_digest(address, reference)?;
        let repo = self.oci_repository(address)?;
        let bytes =
            self.image_metadata(&repo, "platform list", &digest, Validity::Permanent, || {
                let platforms = self.fetch_platforms(&repo, &digest)?;
                let names: Vec<_> = platforms.iter().filter_map(Platform::name).collect();
                Ok(names.join("\n").into_bytes())
            })?;
        Ok(String::from_utf8_lossy(&bytes)
            .lines()
            .map(EcoString::from)
            .collect())
    }

    /// Fetches a manifest, and replaces each nested index in it with the entries of that index.
    pub(crate) fn flattened_manifest(
        &self,
        repo: &OciRepository,
        digest: &str,
    ) -> Result<Manifest, Error> {
        let (mut root, _) = self.manifest(repo, digest)?;

        let mut fetched = 0;
        while let Some(at) = root.manifests.iter().position(Descriptor::is_index) {
            if fetched == MAX_NESTED_INDEXES {
                let why = format!("the image has more than {MAX_NESTED_INDEXES} nested indexes");
                return Err(Error::answer(repo.redacted(), why));
            }
            fetched += 1;

            let parent = root.manifests.remove(at);
            let (mut nested, _) = self
                .manifest(repo, &parent.digest)
                .map_err(|error| incomplete(repo, error))?;
            for entry in nested
                .manifests
                .iter_mut()
                .filter(|it| it.platform.is_none())
            {
                entry.platform.clone_from(&parent.platform);
            }
            root.manifests.splice(at..at, nested.manifests);
        }

        Ok(root)
    }

    fn fetch_platforms(&self, repo: &OciRepository, digest: &str) -> Result<Vec<Platform>, Error> {
        let manifest = self.flattened_manifest(repo, digest)?;
        if let Some(config) = &manifest.config {
            let platform = serde_json::from_slice(&self.blob(repo, config)?);
            return Ok(vec![
                platform.map_err(|error| Error::answer(repo.redacted(), error))?,
            ]);
        }
        // A runtime may select an entry without a platform anywhere.
        let platforms: Option<Vec<_>> = manifest
            .manifests
            .into_iter()
            .map(|entry| entry.platform)
            .collect();
        Ok(platforms.unwrap_or_default())
    }

    /// Caches one property of an image. Once a registry's rate limit is exhausted, lookups that are
    /// not cached fail without a request.
    pub(crate) fn image_metadata(
        &self,
        repo: &OciRepository,
        property: &str,
        reference: &str,
        validity: Validity,
        fetch: impl Fn() -> Result<Vec<u8>, Error>,
    ) -> Result<Arc<[u8]>, Error> {
        let name = repo.redacted();
        let what = eco_format!("the {property} of {name} at {reference}");
        let lookup = Lookup::new(
            key("oci-image-v1", &[property, &name, reference]),
            what,
            validity,
        );

        let (bytes, _) = self.content(&lookup, || {
            if let Some(error) = lock(&self.rate_limited).get(&repo.registry) {
                return Err(error.clone());
            }
            let result = fetch();
            if let Err(error @ Error::RateLimited { .. }) = &result {
                lock(&self.rate_limited).insert(repo.registry.clone(), error.clone());
            }
            Ok(Fetched {
                bytes: result?,
                facts: Facts::new(),
            })
        })?;
        Ok(bytes)
    }
}
