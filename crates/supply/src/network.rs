//! Resolves sources from the cache or the network when no configured directory provides them.

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use flux::internal::{FetchCause, FetchError};
use flux::{
    BucketAddress, ChartContent, Choose, LookupFailure, Mirror, SecretData, SourceAuth,
    SourceRequest,
};
use source::auth::{SshKey, docker_login, pull_secret_login};
use source::http::{Proxy, TlsFiles};
use source::{Access, Bucket, Checkout, Error, Fetcher, Login};
use vfs::Tree;

use crate::prefetch::Prefetcher;

/// A [`Mirror`] backed by a [`Fetcher`].
pub struct Network {
    fetcher: Option<Arc<Fetcher>>,
    prefetch: Prefetcher,
}

impl Network {
    /// Wraps a fetcher. Pass `None` if there is no cache directory; every lookup then fails.
    pub fn new(fetcher: Option<Arc<Fetcher>>) -> Self {
        Network {
            fetcher,
            prefetch: Prefetcher::default(),
        }
    }

    fn fetcher(&self) -> Result<&Arc<Fetcher>, Error> {
        self.fetcher.as_ref().ok_or_else(|| {
            let why = "no cache directory found; set --cache-dir or FLUXLINT_CACHE_DIR";
            Error::Cache(why.into())
        })
    }
}

impl Mirror for Network {
    fn git(&self, url: &str, reference: &str) -> Option<Tree> {
        let fetcher = self.fetcher().ok()?;
        tree(fetcher, url, reference, None).ok()
    }

    fn checkout(&self, url: &str, reference: &str, checkout: flux::Checkout) -> Option<Tree> {
        let fetcher = self.fetcher().ok()?;
        tree(fetcher, url, reference, Some(checkout)).ok()
    }

    fn oci(&self, url: &str, tag: &str) -> Option<Tree> {
        let fetcher = self.fetcher().ok()?;
        let tag = resolve_tag(fetcher, url, tag).ok()?;
        fetcher.oci_tree(url, &tag, None).ok()
    }

    fn oci_layer(&self, url: &str, tag: &str, media_type: &str) -> Option<Tree> {
        let fetcher = self.fetcher().ok()?;
        let tag = resolve_tag(fetcher, url, tag).ok()?;
        fetcher.oci_tree(url, &tag, Some(media_type)).ok()
    }

    fn bucket(&self, bucket: &BucketAddress) -> Option<Tree> {
        self.fetcher().ok()?.bucket(&to_bucket(bucket)).ok()
    }

    fn file(&self, url: &str) -> Option<Arc<[u8]>> {
        self.fetcher().ok()?.file(url).ok()
    }

    fn chart_versions(&self, url: &str, chart: &str) -> Vec<EcoString> {
        let index = self.fetcher().and_then(|fetcher| fetcher.index(url));
        let versions = index.map(|index| {
            let versions = index.versions(chart).iter();
            versions
                .map(|entry| EcoString::from(entry.version.as_str()))
                .collect()
        });
        versions.unwrap_or_default()
    }

    fn choose_version(&self, url: &str, chart: &str, choose: Choose<'_>) -> Option<EcoString> {
        let version = self.fetcher().ok()?.chart_version(url, chart, "", choose);
        version.ok()
    }

    fn chart(&self, url: &str, chart: &str, version: &str) -> Option<ChartContent> {
        let archive = self.fetcher().ok()?.chart(url, chart, version);
        archive.ok().map(ChartContent::Archive)
    }

    fn tags(&self, url: &str) -> Vec<EcoString> {
        let tags = self.fetcher().and_then(|fetcher| fetcher.tags(url));
        tags.unwrap_or_default()
    }

    fn choose_tag(&self, url: &str, choose: Choose<'_>) -> Option<EcoString> {
        self.fetcher().ok()?.oci_tag(url, "", choose).ok()
    }

    fn oci_chart(&self, url: &str, reference: &str) -> Option<ChartContent> {
        let archive = self.fetcher().ok()?.oci_chart(url, reference);
        archive.ok().map(ChartContent::Archive)
    }

    fn commit(&self, url: &str, reference: &str) -> Option<EcoString> {
        let fetcher = self.fetcher().ok()?;
        let commit = fetcher.git_commit(url, reference, &flux::artifact_tag);
        commit.ok()
    }

    fn digest(&self, url: &str, tag: &str) -> Option<EcoString> {
        let fetcher = self.fetcher().ok()?;
        let tag = resolve_tag(fetcher, url, tag).ok()?;
        fetcher.digest(url, &tag).ok()
    }

    fn absence(&self, request: &SourceRequest<'_>) -> Option<LookupFailure> {
        self.failure(request).map(LookupFailure::of_error)
    }

    fn failure(&self, request: &SourceRequest<'_>) -> Option<FetchError> {
        // Repeating the request is cheap because the fetcher memoizes results.
        let result = self
            .fetcher()
            .and_then(|fetcher| fetch_request(fetcher, request));
        let error = result.err()?;
        Some(FetchError {
            host: error.host().map(|host| (host.into(), error.summary())),
            ..FetchError::new(cause(&error), eco_format!("{error}"))
        })
    }

    fn expect(&self, request: &SourceRequest<'_>) -> bool {
        if let Some(fetcher) = &self.fetcher {
            self.prefetch.fetch(fetcher, request);
        }
        true
    }

    fn introduce(&self, source: &SourceAuth<'_>) {
        let Ok(fetcher) = self.fetcher() else { return };
        let access = Access {
            insecure: source.insecure,
            pass_credentials: source.pass_credentials,
            login: source_login(source),
            tls: source.secrets.iter().find_map(certificates),
            ssh: source.secrets.iter().find_map(ssh_key),
            proxy: source.proxy.and_then(proxy),
            provider: match source.provider {
                "" | "generic" => None,
                provider => Some(provider.into()),
            },
        };

        if access.provider.is_some() || source.secrets.iter().any(|secret| secret.data.is_empty()) {
            source::internal::expect_login(fetcher, source.url);
        }
        fetcher.register_access(source.url, access);
    }
}

fn cause(error: &Error) -> FetchCause {
    match error {
        Error::Offline(_) | Error::Deferred(_) | Error::Cache(_) => FetchCause::NotRequested,
        Error::ReferenceMissing { .. } => FetchCause::MissingReference,
        Error::RepositoryMissing(_) => FetchCause::NotFound,
        Error::Unauthorized { .. } | Error::Provider { .. } => FetchCause::Denied,
        Error::Tls { .. } => FetchCause::Untrusted,
        Error::Unreachable { .. } => FetchCause::Unreachable,
        error if error.is_temporary() => FetchCause::Overloaded,
        _ => FetchCause::Other,
    }
}

/// Fetches a requested item into the cache.
pub(crate) fn fetch_request(fetcher: &Fetcher, request: &SourceRequest<'_>) -> Result<(), Error> {
    match request {
        SourceRequest::Git(url, reference) => tree(fetcher, url, reference, None).map(|_| ()),
        SourceRequest::Checkout(url, reference, checkout) => {
            tree(fetcher, url, reference, Some(*checkout)).map(|_| ())
        }
        SourceRequest::Layer(url, reference, media_type) => {
            let tag = resolve_tag(fetcher, url, reference)?;
            let layer = fetcher.oci_layer(url, &tag, Some(media_type));
            layer.map(|_| ())
        }
        SourceRequest::Bucket(bucket) => fetcher.bucket(&to_bucket(bucket)).map(|_| ()),
        SourceRequest::Oci(url, reference) => {
            let tag = resolve_tag(fetcher, url, reference)?;
            fetcher.oci_chart(url, &tag).map(|_| ())
        }
        SourceRequest::File(url) => fetcher.file(url).map(|_| ()),
        SourceRequest::Chart(url, chart, version) => {
            let choose = |versions: &[EcoString]| flux::chart_version(versions, version);
            let version = fetcher.chart_version(url, chart, version, &choose)?;
            fetcher.chart(url, chart, &version).map(|_| ())
        }
    }
}

/// Fetches a Git tree as a Flux artifact has it, plus any extras that `checkout` selects.
fn tree(
    fetcher: &Fetcher,
    url: &str,
    reference: &str,
    checkout: Option<flux::Checkout>,
) -> Result<Tree, Error> {
    fetcher.git(url, reference, to_checkout(checkout), &flux::artifact_tag)
}

pub(crate) fn to_checkout(checkout: Option<flux::Checkout>) -> Checkout {
    Checkout {
        submodules: checkout.is_some(),
        links: checkout == Some(flux::Checkout::Clone),
    }
}

fn to_bucket(bucket: &BucketAddress) -> Bucket {
    Bucket {
        endpoint: bucket.endpoint.clone(),
        name: bucket.name.clone(),
        prefix: bucket.prefix.clone(),
        region: bucket.region.clone(),
        insecure: bucket.insecure,
    }
}

/// Resolves a reference to a tag. A semver range selects the highest match.
fn resolve_tag(fetcher: &Fetcher, url: &str, reference: &str) -> Result<EcoString, Error> {
    let Some(range) = reference.strip_prefix("semver:") else {
        let tag = if reference.is_empty() {
            "latest"
        } else {
            reference
        };
        return Ok(tag.into());
    };
    fetcher.oci_tag(url, range, &|tags| flux::artifact_tag(tags, range))
}

/// Selects a source's credentials. An OCIRepository accepts only image pull Secrets.
fn source_login(source: &SourceAuth<'_>) -> Option<Login> {
    let mut secrets = source.secrets.iter();
    if source.kind != "OCIRepository" {
        return secrets.find_map(|secret| login(secret, source.url));
    }
    let pull_secrets = secrets.filter_map(|secret| {
        let json = secret
            .get(".dockerconfigjson")
            .or(secret.get(".dockercfg"))?;
        Some((json, eco_format!("Secret {}", secret.name)))
    });
    pull_secret_login(pull_secrets, source.url)
}

/// Reads credentials from a source's Secret.
fn login(secret: &SecretData, url: &str) -> Option<Login> {
    let whence = format!("Secret {}", secret.name);
    let text = |key: &str| std::str::from_utf8(secret.get(key)?).ok();
    if let Some(token) = text("bearerToken") {
        return Some(Login::bearer(token.trim(), whence));
    }
    if let Some((user, password)) = text("username").zip(text("password")) {
        return Some(Login::basic(user.trim(), password.trim(), whence));
    }
    if let Some((key, secret)) = text("accesskey").zip(text("secretkey")) {
        return Some(Login::basic(key.trim(), secret.trim(), whence));
    }
    let registry = url.strip_prefix("oci://")?.split('/').next()?;
    docker_login(secret.get(".dockerconfigjson")?, registry, &whence)
}

/// Reads an SSH key from a Secret. Flux ignores a key without `known_hosts`.
fn ssh_key(secret: &SecretData) -> Option<SshKey> {
    let filled = |key: &str| secret.get(key).filter(|value| !value.is_empty());
    let passphrase = filled("password").and_then(|text| std::str::from_utf8(text).ok());
    Some(SshKey {
        identity: filled("identity")?.into(),
        known_hosts: filled("known_hosts")?.into(),
        passphrase: passphrase.map(EcoString::from),
        whence: eco_format!("Secret {}", secret.name),
    })
}

/// Reads proxy settings from a Secret.
fn proxy(secret: &SecretData) -> Option<Proxy> {
    let text = |key: &str| std::str::from_utf8(secret.get(key)?).ok();
    let user = text("username").zip(text("password"));
    Some(Proxy::new(text("address")?, user))
}

/// Reads certificates from a Secret, under the current or the deprecated keys.
fn certificates(secret: &SecretData) -> Option<TlsFiles> {
    let file = |names: [&str; 2]| {
        let found = names.iter().find_map(|name| secret.get(name))?;
        Some(Arc::from(found))
    };
    let authority = file(["ca.crt", "caFile"]);
    let client = file(["tls.crt", "certFile"]).zip(file(["tls.key", "keyFile"]));
    let any = authority.is_some() || client.is_some();
    any.then_some(TlsFiles {
        authority,
        alone: false,
        client,
    })
}
