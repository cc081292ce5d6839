//! Credentials from the local machine and from Secrets in the repository.
//!
//! Credentials are never printed or cached. Local files are read on first use and stay in
//! memory for the run.

#[cfg(feature = "bucket")]
mod aws;
mod docker;
mod helm;
mod helper;
mod locations;
pub(crate) mod netrc;
pub(crate) mod order;
mod pull_secret;
mod ssh;

use std::collections::{HashMap, HashSet};
use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ecow::{EcoString, eco_format};

use crate::http::{Client, Method, Proxy, Request, TlsFiles};
use crate::lock;
use crate::url::Url;
#[cfg(feature = "bucket")]
pub(crate) use aws::Keys;
use docker::DockerConfig;
use helm::HelmRepositories;
use netrc::Netrc;
use order::{Order, Outcome};
pub use pull_secret::pull_secret_login;
pub use ssh::SshKey;

/// The maximum size of a credentials file, in bytes.
const MAX_FILE: u64 = 4 << 20;

/// Credentials and their origin.
#[derive(Clone, PartialEq, Eq)]
pub struct Login {
    secret: Secret,
    /// The origin of the credentials, for messages.
    pub whence: EcoString,
}

#[derive(Clone, PartialEq, Eq)]
enum Secret {
    Basic(EcoString, EcoString),
    Bearer(EcoString),
    /// A refresh token, exchanged for an access token when a registry requires one.
    Identity(EcoString),
}

impl Login {
    /// Creates credentials for basic authentication.
    pub fn basic(user: &str, password: &str, whence: impl Into<EcoString>) -> Self {
        Login {
            secret: Secret::Basic(user.into(), password.into()),
            whence: whence.into(),
        }
    }

    /// Creates credentials from a bearer token.
    pub fn bearer(token: &str, whence: impl Into<EcoString>) -> Self {
        Login {
            secret: Secret::Bearer(token.into()),
            whence: whence.into(),
        }
    }

    pub(crate) fn identity(token: &str, whence: impl Into<EcoString>) -> Self {
        Login {
            secret: Secret::Identity(token.into()),
            whence: whence.into(),
        }
    }

    /// Returns the identity token, if these credentials are one.
    pub(crate) fn identity_token(&self) -> Option<&str> {
        match &self.secret {
            Secret::Identity(token) => Some(token),
            _ => None,
        }
    }

    /// Returns the user name and password of basic credentials.
    #[cfg(feature = "bucket")]
    pub(crate) fn pair(&self) -> Option<(&str, &str)> {
        match &self.secret {
            Secret::Basic(name, password) => Some((name, password)),
            _ => None,
        }
    }

    /// The value of an `Authorization` header.
    pub(crate) fn header(&self) -> String {
        match &self.secret {
            Secret::Basic(user, password) => {
                format!("Basic {}", STANDARD.encode(format!("{user}:{password}")))
            }
            Secret::Bearer(token) | Secret::Identity(token) => format!("Bearer {token}"),
        }
    }
}

/// Omits the secret.
impl fmt::Debug for Login {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Login({})", self.whence)
    }
}

/// Connection settings from a source object and the Secrets it references.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Access {
    /// Credentials from an unencrypted Secret.
    pub login: Option<Login>,
    /// Certificates from an unencrypted Secret.
    pub tls: Option<TlsFiles>,
    /// An SSH key from an unencrypted Secret.
    pub ssh: Option<SshKey>,
    /// Whether to send a chart repository's credentials to other hosts listed in its index.
    pub pass_credentials: bool,
    /// Whether the registry may use plain HTTP or an untrusted certificate.
    pub insecure: bool,
    /// The proxy for requests to this source.
    pub proxy: Option<Proxy>,
    /// The cloud provider in `spec.provider`. Provider authentication is not supported, so this
    /// only affects error messages.
    pub provider: Option<EcoString>,
}

impl Access {
    /// Whether there is a login, an SSH key or a client certificate.
    fn has_credentials(&self) -> bool {
        let certificate = self.tls.as_ref().is_some_and(|tls| tls.client.is_some());
        self.login.is_some() || self.ssh.is_some() || certificate
    }
}

/// A function that looks up environment variables.
pub type Environment = Arc<dyn Fn(&str) -> Option<OsString> + Send + Sync>;

/// Local credentials and those registered from the repository.
pub struct Credentials {
    environment: Environment,
    netrc: OnceLock<Netrc>,
    /// Shared within a run, so that a credential helper runs once per host.
    docker: Arc<OnceLock<DockerConfig>>,
    helm: OnceLock<HelmRepositories>,
    registered: Mutex<HashMap<EcoString, Access>>,
    /// The URLs of sources that name credentials, which may be unreadable.
    authenticated: Mutex<HashSet<EcoString>>,
}

impl Credentials {
    /// Creates a store that locates local credentials through `environment`.
    pub fn new(environment: Environment) -> Self {
        Credentials {
            environment,
            netrc: OnceLock::new(),
            docker: Arc::default(),
            helm: OnceLock::new(),
            registered: Mutex::default(),
            authenticated: Mutex::default(),
        }
    }

    /// Registers the settings for a source URL. The first registration wins, unless it lacks
    /// credentials and a later one has them.
    pub fn register_access(&self, address: &str, access: Access) {
        let mut registered = lock(&self.registered);
        let known = registered.entry(address_key(address)).or_default();
        let adds_credentials = access.has_credentials() && !known.has_credentials();
        if *known == Access::default() || adds_credentials {
            *known = access;
        }
    }

    /// Returns the settings registered for a URL or for its closest parent.
    pub fn access(&self, address: &str) -> Access {
        let registered = lock(&self.registered);
        let key = address_key(address);
        let found = with_parents(&key).find_map(|address| registered.get(address));
        found.cloned().unwrap_or_default()
    }

    pub(crate) fn share_helpers(&mut self, earlier: &Credentials) {
        self.docker = earlier.docker.clone();
    }

    /// Records that Flux authenticates to a source, so that local credentials are tried first.
    pub(crate) fn expect_login(&self, address: &str) {
        lock(&self.authenticated).insert(address_key(address));
    }

    pub(crate) fn order(&self, address: &str) -> Order {
        let authenticated = lock(&self.authenticated);
        if with_parents(&address_key(address)).any(|address| authenticated.contains(address)) {
            Order::LoginFirst
        } else {
            Order::AnonymousFirst
        }
    }

    /// Sends a `GET` request with the credentials for `owner`: the request's own, those in that
    /// URL, or else local ones.
    pub(crate) fn get(&self, client: &Client, request: &Request<'_>, owner: &Url) -> Outcome {
        let local = || self.login_for_server(owner);
        if request.login.is_some() || owner.user().is_some() {
            let login = request.login.cloned().or_else(local);
            let result = client.send(&Request {
                login: login.as_ref(),
                ..*request
            });
            return (result, login);
        }
        order::with_either_identity(self.order(&owner.bare()), &local, &|login, handling| {
            client.send_handled(Method::GetOrPost, &Request { login, ..*request }, handling)
        })
    }

    /// Returns credentials from the URL itself, Helm's configuration or `.netrc`, in that
    /// order.
    pub fn login_for_server(&self, url: &Url) -> Option<Login> {
        if let Some((user, password)) = url.user() {
            return Some(Login::basic(user, password, "the URL"));
        }
        self.helm().login(url).or_else(|| self.netrc().login(url))
    }

    /// Returns the certificates for a chart repository from Helm's configuration.
    pub fn tls_for_server(&self, url: &Url) -> Option<TlsFiles> {
        self.helm().tls(url)
    }

    /// Returns registry credentials from Docker-style configuration or `.netrc`.
    pub fn login_for_registry(&self, registry: &str) -> Option<Login> {
        let docker = || DockerConfig::open(&*self.environment);
        let docker = self.docker.get_or_init(docker);
        let found = docker.login(&*self.environment, registry);
        found.or_else(|| {
            let url = Url::parse(&format!("https://{registry}/")).ok()?;
            self.netrc().login(&url)
        })
    }

    /// Returns the local keys for an S3 endpoint.
    #[cfg(feature = "bucket")]
    pub(crate) fn keys_for_bucket(&self, server: &Url) -> Option<Keys> {
        aws::keys(&*self.environment, server)
    }

    fn netrc(&self) -> &Netrc {
        self.netrc.get_or_init(|| Netrc::open(&*self.environment))
    }

    fn helm(&self) -> &HelmRepositories {
        let open = || HelmRepositories::open(&*self.environment);
        self.helm.get_or_init(open)
    }
}

/// Normalizes a URL by removing credentials, the query and trailing slashes.
fn address_key(address: &str) -> EcoString {
    let redacted = crate::url::redacted(address);
    redacted.trim_end_matches('/').into()
}

/// Returns a normalized URL, and then each of its parents.
fn with_parents(address: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(address), |address| {
        let (parent, _) = address.rsplit_once('/')?;
        Some(parent).filter(|parent| !parent.ends_with('/'))
    })
}

type Variables<'a> = &'a dyn Fn(&str) -> Option<OsString>;

fn variable(environment: Variables<'_>, name: &str) -> Option<PathBuf> {
    environment(name)
        .filter(|value| !value.is_empty())
        .map(PathBuf::from)
}

fn home(environment: Variables<'_>) -> Option<PathBuf> {
    variable(environment, "HOME").or_else(|| variable(environment, "USERPROFILE"))
}

fn read_small(path: &Path) -> Option<Vec<u8>> {
    let found = std::fs::metadata(path).ok()?;
    if !found.is_file() || found.len() > MAX_FILE {
        return None;
    }
    std::fs::read(path).ok()
}

fn whence(path: &Path) -> EcoString {
    // The full path would leak the user's name into reports.
    let name = path.file_name().and_then(|name| name.to_str());
    match name {
        Some("config.json") => "Docker's config.json".into(),
        Some("repositories.yaml") => "Helm's repositories.yaml".into(),
        Some(name) => eco_format!("{name}"),
        None => "this machine".into(),
    }
}

/// Returns the credentials for a registry from the JSON in a Secret of type
/// `kubernetes.io/dockerconfigjson`.
pub fn docker_login(json: &[u8], registry: &str, whence: &str) -> Option<Login> {
    docker::login_from_secret(json, registry, &whence.into())
}

/// Decodes Base64-encoded `user:password`.
fn decoded_pair(text: &str) -> Option<(EcoString, EcoString)> {
    let bytes = STANDARD.decode(text.trim()).ok()?;
    let text = String::from_utf8(bytes).ok()?;
    let (user, password) = text.split_once(':')?;
    Some((user.into(), password.trim_end_matches('\0').into()))
}
