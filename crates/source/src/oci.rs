//! OCI registries: tags, manifests and layers.
//!
//! Pulling needs only a few requests. They are implemented without a registry library so that
//! they go through the shared [`Client`](crate::http::Client) and obey its limits.

use std::net::IpAddr;
use std::sync::Arc;

use ecow::{EcoString, eco_format};
use serde::Deserialize;
use vfs::{ArchiveLimits, Tree, unpack_tar_gz};

use crate::auth::Access;
use crate::cache::{Digest, Facts, key};
use crate::fetch::{Fetched, Fetcher, Lookup, Validity};
use crate::helm::check_digest;
use crate::http::link::next_page;
use crate::http::{Probe, Reply, Request};
use crate::listing::{Generation, Timestamped};
use crate::oci_manifest::{ACCEPT, Descriptor, HELM_CHART, Manifest};
use crate::timings::Phase;
use crate::url::{Url, redacted};
use crate::{Error, lock, nearest};

/// The maximum manifest size in bytes.
pub(crate) const MAX_MANIFEST: u64 = 4 << 20;
/// The maximum layer size in bytes, equal to source-controller's extraction limit.
const MAX_LAYER: u64 = 100 << 20;
/// The maximum size of one page of tags, in bytes.
const MAX_TAGS: u64 = 16 << 20;
const MAX_PAGES: usize = 1_000;

/// A repository in a registry.
pub(crate) struct OciRepository {
    https: Url,
    /// The fallback for a registry that may lack TLS.
    http: Option<Url>,
    /// The registry as written in the source, without credentials.
    pub registry: EcoString,
    pub repository: EcoString,
    pub access: Access,
    /// Whether requests never carry credentials.
    pub is_anonymous: bool,
}

impl OciRepository {
    /// Returns the `oci://` URL for messages and cache keys.
    pub fn redacted(&self) -> EcoString {
        eco_format!("oci://{}/{}", self.registry, self.repository)
    }
}

/// Returns the cache entry of the manifest with a tag or digest.
fn manifest_lookup(repo: &OciRepository, reference: &str, is_digest: bool) -> Lookup {
    let (separator, validity) = if is_digest {
        ('@', Validity::Permanent)
    } else {
        (':', Validity::UntilRefresh)
    };
    let name = eco_format!("{}{separator}{reference}", repo.redacted());
    Lookup::new(key("oci-manifest", &[&name]), name, validity)
}

#[derive(Deserialize)]
struct Tags {
    #[serde(default)]
    tags: Option<Vec<String>>,
}

impl Fetcher {
    /// Lists the tags of a repository (`oci://…`).
    pub fn tags(&self, address: &str) -> Result<Vec<EcoString>, Error> {
        let tags = || {
            Ok(self
                .list_tags(&self.oci_repository(address)?, Generation::Pinned)?
                .0)
        };
        tags().map_err(|error| self.with_provider_hint(address, error))
    }

    /// Returns the tag that `choose` selects. `constraint` is only used in the error if there
    /// is none.
    pub fn oci_tag(
        &self,
        address: &str,
        constraint: &str,
        choose: &dyn Fn(&[EcoString]) -> Option<EcoString>,
    ) -> Result<EcoString, Error> {
        let found = || {
            let repo = self.oci_repository(address)?;
            let list = |generation| self.list_tags(&repo, generation);
            let (found, tags) = self.search(&tags_key(&repo), list, |tags| choose(tags))?;
            found.ok_or_else(|| self.not_listed(&tags_key(&repo), no_tag(&repo, constraint, &tags)))
        };
        found().map_err(|error| self.with_provider_hint(address, error))
    }

    fn list_tags(
        &self,
        repo: &OciRepository,
        generation: Generation,
    ) -> Result<Timestamped<Vec<EcoString>>, Error> {
        let what = eco_format!("the tag list of {}", repo.redacted());
        let lookup = generation.lookup(tags_key(repo), what);
        let (bytes, record) = self.content(&lookup, || {
            let tags = self.fetch_tags(repo)?;
            let bytes = serde_json::to_vec(&tags);
            Ok(Fetched {
                bytes: bytes.map_err(|error| Error::answer(repo.redacted(), error))?,
                facts: Facts::new(),
            })
        })?;
        let tags: Result<Vec<String>, _> = serde_json::from_slice(&bytes);
        let tags = tags.map_err(|error| Error::Cache(eco_format!("{error}")))?;
        let tags = tags.into_iter().map(EcoString::from);
        Ok((tags.collect(), record.fetched))
    }

    fn fetch_tags(&self, repo: &OciRepository) -> Result<Vec<String>, Error> {
        let mut all = Vec::new();
        let path = format!("/v2/{}/tags/list?n=1000", repo.repository);
        let server = self.registry_server(repo);
        let mut url = server.with_path(&path);
        for _ in 0..MAX_PAGES {
            let reply = self.registry_get_url(repo, &url, "application/json", MAX_TAGS)?;
            if !reply.is_success() {
                return Err(reply.failure(repo.redacted(), None));
            }
            let page: Tags = serde_json::from_slice(&reply.body)
                .map_err(|error| Error::answer(repo.redacted(), error))?;
            all.extend(page.tags.unwrap_or_default());
            match next_page(&reply, &server)? {
                Some(next) => url = next,
                None => return Ok(all),
            }
        }

        let why = format!("the tag list has more than {MAX_PAGES} pages");
        Err(Error::answer(repo.redacted(), why))
    }

    /// Returns the base URL for requests. Where plain HTTP is allowed, probes HTTPS once per run.
    pub(crate) fn registry_server(&self, repo: &OciRepository) -> Url {
        let Some(http) = &repo.http else {
            return repo.https.clone();
        };

        let access = &repo.access;
        let key = (repo.https.clone(), access.proxy.clone(), access.insecure);
        let slot = lock(&self.registries).entry(key).or_default().clone();
        let server = slot.get_or_init(|| {
            let status = self.client.probe(&Request {
                tls: access.tls.as_ref(),
                proxy: access.proxy.as_ref(),
                ..Request::new(&repo.https.with_path("/v2/"), MAX_MANIFEST)
            });
            match status {
                Probe::Failed => http.clone(),
                // Port 443 belongs to something other than the registry.
                Probe::Status(404) if http.port() != repo.https.port() => http.clone(),
                Probe::Status(_) | Probe::Inconclusive => repo.https.clone(),
            }
        });
        server.clone()
    }

    /// Resolves a tag to a digest.
    pub fn digest(&self, address: &str, reference: &str) -> Result<EcoString, Error> {
        let repo = self.oci_repository(address)?;
        let digest = self.manifest(&repo, reference);
        let (_, digest) = digest.map_err(|error| self.with_provider_hint(address, error))?;
        Ok(eco_format!("{digest}"))
    }

    /// Fetches a chart archive by tag or digest.
    pub fn oci_chart(&self, address: &str, reference: &str) -> Result<Arc<[u8]>, Error> {
        let chart = || {
            let repo = self.oci_repository(address)?;
            let manifest = self.image(&repo, reference)?;
            // Without a chart layer, use the first layer.
            let layer = manifest.layer(Some(HELM_CHART)).or(manifest.layer(None));
            self.blob(&repo, layer.ok_or_else(|| no_layer(&repo))?)
        };
        chart().map_err(|error| self.with_provider_hint(address, error))
    }

    /// Fetches the first layer of an artifact, or the first with `media_type` if that is set.
    pub fn oci_layer(
        &self,
        address: &str,
        reference: &str,
        media_type: Option<&str>,
    ) -> Result<Arc<[u8]>, Error> {
        let layer = || {
            let repo = self.oci_repository(address)?;
            let manifest = self.image(&repo, reference)?;
            let Some(layer) = manifest.layer(media_type) else {
                return Err(match media_type {
                    Some(wanted) => no_such_layer(&repo, reference, wanted, &manifest),
                    None => no_layer(&repo),
                });
            };
            self.blob(&repo, layer)
        };
        layer().map_err(|error| self.with_provider_hint(address, error))
    }

    /// Fetches and unpacks the layer that [`Fetcher::oci_layer`] selects.
    pub fn oci_tree(
        &self,
        address: &str,
        reference: &str,
        media_type: Option<&str>,
    ) -> Result<Tree, Error> {
        let bytes = self.oci_layer(address, reference, media_type)?;
        let unpack = || unpack_tar_gz(&bytes, ArchiveLimits::default());
        match self.phases.time(Phase::Unpack, unpack) {
            Ok(files) => Ok(Tree::new(files)),
            Err(error) => Err(Error::answer(redacted(address), error)),
        }
    }

    /// Fetches a chart from a URL that includes a tag or digest.
    pub(crate) fn oci_chart_at(&self, address: &str) -> Result<Arc<[u8]>, Error> {
        let rest = address.strip_prefix("oci://").unwrap_or(address);
        let split = match rest.split_once('@') {
            Some(parts) => Some(parts),
            // A colon before the last slash introduces a port, not a tag.
            None => rest.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')),
        };
        match split {
            Some((name, reference)) => self.oci_chart(&format!("oci://{name}"), reference),
            None => Err(Error::Address(eco_format!(
                "`{}` has no tag or digest",
                redacted(address)
            ))),
        }
    }

    /// Fetches an image manifest. For an image index, selects the default platform.
    fn image(&self, repo: &OciRepository, reference: &str) -> Result<Manifest, Error> {
        let (manifest, _) = self.manifest(repo, reference)?;
        match manifest.platform() {
            Some(platform) if manifest.layers.is_empty() => {
                let digest = platform.digest.clone();
                Ok(self.manifest(repo, &digest)?.0)
            }
            _ => Ok(manifest),
        }
    }

    pub(crate) fn manifest(
        &self,
        repo: &OciRepository,
        reference: &str,
    ) -> Result<(Manifest, Digest), Error> {
        check_reference(reference)?;
        let digest = Digest::parse(reference).filter(|_| reference.contains(':'));
        let lookup = manifest_lookup(repo, reference, digest.is_some());
        let (bytes, record) = self.content(&lookup, || {
            self.fetch_manifest(repo, reference, digest.as_ref())
        })?;
        let manifest = Manifest::read(&bytes);
        let manifest = manifest.map_err(|error| Error::answer(repo.redacted(), error))?;
        Ok((manifest, record.digest))
    }

    /// Resolves a reference by fetching its manifest, and caches that under its digest too.
    pub(crate) fn resolve_by_fetching(
        &self,
        repo: &OciRepository,
        reference: &str,
    ) -> Result<Digest, Error> {
        let (_, digest) = self.manifest(repo, reference)?;

        // Requesting it again by digest would count as a second pull.
        if let Some(bytes) = self.cache.blob(&digest) {
            self.content(&manifest_lookup(repo, &digest.to_string(), true), || {
                Ok(Fetched {
                    bytes: bytes.to_vec(),
                    facts: Facts::new(),
                })
            })?;
        }

        Ok(digest)
    }

    pub(crate) fn fetch_manifest(
        &self,
        repo: &OciRepository,
        reference: &str,
        digest: Option<&Digest>,
    ) -> Result<Fetched, Error> {
        let path = format!("manifests/{reference}");
        let reply = self.registry_get(repo, &path, ACCEPT, MAX_MANIFEST)?;
        if reply.status == 404 {
            return Err(self.missing(repo, reference, &reply));
        }
        if !reply.is_success() {
            return Err(reply.failure(repo.redacted(), repo.access.login.as_ref()));
        }
        // go-containerregistry ignores `Docker-Content-Digest`, which many registries get wrong.
        check_digest(&reply.body, digest, &repo.redacted())?;
        Ok(Fetched {
            bytes: reply.body,
            facts: Facts::new(),
        })
    }

    /// Builds the error for a missing repository or tag.
    fn missing(&self, repo: &OciRepository, reference: &str, reply: &Reply) -> Error {
        let body = String::from_utf8_lossy(&reply.body);
        if body.contains("NAME_UNKNOWN") {
            return Error::RepositoryMissing(repo.redacted());
        }
        // The tags are only suggestions, so a stale listing is good enough.
        match self.list_tags(repo, Generation::Pinned) {
            Err(Error::RepositoryMissing(at)) => Error::RepositoryMissing(at),
            Ok((tags, _)) => no_tag(repo, reference, &tags),
            Err(_) => no_tag(repo, reference, &[]),
        }
    }

    pub(crate) fn blob(
        &self,
        repo: &OciRepository,
        layer: &Descriptor,
    ) -> Result<Arc<[u8]>, Error> {
        let Some(digest) = Digest::parse(&layer.digest) else {
            let why = eco_format!(
                "`{}` is not a SHA-256 digest",
                layer.digest.escape_default()
            );
            return Err(Error::answer(repo.redacted(), why));
        };

        if layer.size > MAX_LAYER {
            return Err(Error::TooLarge {
                at: repo.redacted(),
                limit: MAX_LAYER,
            });
        }

        let what = eco_format!("{}@{digest}", repo.redacted());
        let lookup = Lookup::new(key("oci-blob", &[digest.hex()]), what, Validity::Permanent);
        let (bytes, _) = self.content(&lookup, || {
            let path = format!("blobs/{digest}");
            let reply = self.registry_get(repo, &path, "*/*", MAX_LAYER)?;
            if !reply.is_success() {
                return Err(reply.failure(repo.redacted(), repo.access.login.as_ref()));
            }
            check_digest(&reply.body, Some(&digest), &repo.redacted())?;
            Ok(Fetched {
                bytes: reply.body,
                facts: Facts::new(),
            })
        })?;
        Ok(bytes)
    }

    pub(crate) fn oci_repository(&self, address: &str) -> Result<OciRepository, Error> {
        let reject = || {
            Error::Address(eco_format!(
                "`{}` is not a valid oci:// URL",
                redacted(address)
            ))
        };
        let rest = address.trim().strip_prefix("oci://").ok_or_else(reject)?;
        let (registry, repository) = rest
            .trim_end_matches('/')
            .split_once('/')
            .ok_or_else(reject)?;

        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_./".contains(c);
        if !repository.chars().all(is_allowed)
            || repository.split('/').any(|p| p.is_empty() || p == "..")
        {
            return Err(reject());
        }

        let access = self.credentials.access(address);
        let hub = ["docker.io", "index.docker.io", "registry-1.docker.io"];
        let (host, repository) = match hub.contains(&registry) {
            true if !repository.contains('/') => {
                ("registry-1.docker.io", eco_format!("library/{repository}"))
            }
            true => ("registry-1.docker.io", repository.into()),
            false => (registry, repository.into()),
        };

        let https = Url::parse(&format!("https://{host}/")).map_err(|_| reject())?;
        let http = Url::parse(&format!("http://{host}/"))?;
        Ok(OciRepository {
            http: (access.insecure || is_local(&http)).then_some(http),
            https,
            registry: registry.rsplit('@').next().unwrap_or(registry).into(),
            repository,
            access,
            is_anonymous: false,
        })
    }
}

/// Rejects a tag or digest that would change the path of a request.
pub(crate) fn check_reference(reference: &str) -> Result<(), Error> {
    if reference
        .chars()
        .any(|c| c.is_control() || "/?#".contains(c))
    {
        let why = eco_format!("`{reference:?}` is not a valid tag or digest");
        return Err(Error::Address(why));
    }
    Ok(())
}

fn tags_key(repo: &OciRepository) -> EcoString {
    key("oci-tags", &[&repo.redacted()])
}

/// Builds the error for a missing tag or digest, or an unsatisfied range.
fn no_tag(repo: &OciRepository, reference: &str, tags: &[EcoString]) -> Error {
    let what = if reference.contains(':') {
        eco_format!("digest {reference}")
    } else {
        eco_format!("tag {reference}")
    };
    let others = tags.iter().filter(|tag| *tag != reference);
    Error::ReferenceMissing {
        what,
        at: repo.redacted(),
        nearest: nearest(others.map(EcoString::as_str), reference),
    }
}

fn no_layer(repo: &OciRepository) -> Error {
    Error::answer(repo.redacted(), "the manifest has no layers")
}

fn no_such_layer(
    repo: &OciRepository,
    reference: &str,
    wanted: &str,
    manifest: &Manifest,
) -> Error {
    let kinds = manifest
        .layers
        .iter()
        .map(|layer| layer.media_type.as_str());
    Error::ReferenceMissing {
        what: eco_format!("layer of media type {wanted} at {reference}"),
        at: repo.redacted(),
        nearest: nearest(kinds, wanted),
    }
}

/// Whether go-containerregistry falls back to plain HTTP for a registry without `insecure`.
fn is_local(registry: &Url) -> bool {
    registry.is_loopback()
        || registry.host().ends_with(".localhost")
        || matches!(registry.ip(), Some(IpAddr::V4(ip)) if ip.is_private())
}
