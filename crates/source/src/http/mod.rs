//! An HTTP client with rate, size and network limits.
//!
//! One [`Client`] handles all fetches of a run. It enforces per-host concurrency, the retry
//! policy, response size and time limits, the private network policy and the scope of
//! credentials.

mod body;
mod budget;
mod failure;
mod forward;
mod host;
pub(crate) mod link;
mod private;
mod proxy;
mod redirect;
mod retry;
mod roots;
mod secure;
mod system_proxy;
mod tls;
mod verifier;

use std::collections::{BTreeSet, HashMap};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use ecow::{EcoString, eco_format};
use ureq::Agent;
use ureq::unversioned::transport::{ConnectProxyConnector, Connector, TcpConnector};

#[allow(deprecated)]
pub use crate::compat::{Ask, Patience};
pub(crate) use private::is_private as is_private_address;
pub use proxy::Proxy;
pub use tls::{Pem, TlsFiles};

use crate::auth::Login;
use crate::url::Url;
use crate::{Cancellation, Error, lock};
use budget::Outage;
#[cfg(feature = "bucket")]
pub(crate) use budget::has_fallback;
pub(crate) use budget::with_fallback;
use forward::ForwardConnector;
use host::Host;
pub(crate) use host::{Call, Trust};
use private::FilteringResolver;
pub(crate) use retry::{Failure, Fault, is_retryable};
use secure::TlsConnector;
use system_proxy::SystemProxy;
pub(crate) use tls::Verification;

/// The maximum number of redirects per request.
const MAX_REDIRECTS: usize = 10;

/// Timeouts, retries and concurrency.
///
/// A [`Client`] loses at most `connect` plus `idle` to one host, over all failed attempts and delays.
#[derive(Clone, Copy, Debug)]
pub struct NetworkLimits {
    /// The timeout for DNS resolution and for connecting.
    pub connect: Duration,
    /// The timeout for the response headers.
    pub answer: Duration,
    /// The timeout between two reads.
    pub idle: Duration,
    /// The time after which [`NetworkLimits::least`] is enforced.
    pub grace: Duration,
    /// The minimum average transfer rate, in bytes per second.
    pub least: u64,
    /// The timeout for the complete response.
    pub whole: Duration,
    /// The maximum number of attempts per request. A rate limit gets twice as many in a row, unless
    /// this is 1.
    pub tries: u32,
    /// The delay before the first retry, doubled for each further one.
    pub pause: Duration,
    /// The maximum delay before a retry.
    pub longest_pause: Duration,
    /// The maximum number of concurrent requests per host.
    pub parallel: usize,
}

impl Default for NetworkLimits {
    fn default() -> Self {
        NetworkLimits {
            connect: Duration::from_secs(10),
            answer: Duration::from_secs(60),
            idle: Duration::from_secs(30),
            grace: Duration::from_secs(15),
            least: 1 << 10,
            whole: Duration::from_secs(600),
            tries: 4,
            pause: Duration::from_millis(500),
            longest_pause: Duration::from_secs(60),
            parallel: 6,
        }
    }
}

/// The method of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Method {
    /// `POST` if the request has content, otherwise `GET`.
    GetOrPost,
    /// `HEAD`.
    Head,
    /// `PUT`, for a request with content.
    Put,
    /// `PATCH`, for a request with content.
    Patch,
}

/// An HTTP request.
#[derive(Clone, Debug)]
pub struct Request<'a> {
    /// The URL.
    pub url: &'a Url,
    /// The content type and body of a `POST`; `None` for a `GET`.
    pub content: Option<(&'a str, &'a [u8])>,
    /// Additional headers. They must not contain credentials unless [`Request::stays`] is set.
    pub headers: &'a [(&'a str, &'a str)],
    /// Credentials, dropped on a redirect to another server.
    pub login: Option<&'a Login>,
    /// Certificates that override the system's.
    pub tls: Option<&'a TlsFiles>,
    /// A proxy that overrides the system's.
    pub proxy: Option<&'a Proxy>,
    /// Makes a redirect to another server an error.
    pub stays: bool,
    /// The maximum response size in bytes.
    pub limit: u64,
}

impl<'a> Request<'a> {
    /// Creates an anonymous `GET` request.
    pub fn new(url: &'a Url, limit: u64) -> Self {
        Request {
            url,
            content: None,
            headers: &[],
            login: None,
            tls: None,
            proxy: None,
            stays: false,
            limit,
        }
    }
}

/// An HTTP response.
#[derive(Debug)]
pub struct Reply {
    /// The status code.
    pub status: u16,
    /// Headers by lower-case name.
    pub headers: Vec<(String, String)>,
    /// The complete body.
    pub body: Vec<u8>,
    /// The final URL after redirects.
    pub url: Url,
}

impl Reply {
    /// Returns the first header with the given lower-case name.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.header_values(name).next()
    }

    /// Returns all headers with the given lower-case name.
    pub(crate) fn header_values<'a>(&'a self, name: &str) -> impl Iterator<Item = &'a str> {
        let found = self.headers.iter().filter(move |(known, _)| known == name);
        found.map(|(_, value)| value.as_str())
    }

    /// Whether the status is 2xx.
    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// Converts an unsuccessful status into an error about the URL `at`.
    pub fn failure(&self, at: EcoString, login: Option<&Login>) -> Error {
        match self.status {
            401 | 403 => Error::Unauthorized {
                at,
                sent: login.map(|login| login.whence.clone()),
            },
            404 | 410 => Error::RepositoryMissing(at),
            status => Error::Status { at, status },
        }
    }
}

/// Traffic counters of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    /// Requests sent, including retries and redirects.
    pub requests: u64,
    /// Body bytes received.
    pub bytes: u64,
}

/// The transport, the host and port of a server, and the proxy used to reach it.
type HostKey = (&'static str, EcoString, Option<Proxy>);

/// The policy for the attempts and redirects of a request.
#[derive(Clone, Copy)]
pub(crate) struct Handling<'a> {
    pub verification: Verification,
    /// Whether a redirect is returned instead of followed.
    pub is_final: &'a dyn Fn(&Reply) -> bool,
    /// Whether status 429 is returned instead of retried, because the caller can still log in.
    pub can_log_in: &'a dyn Fn() -> bool,
}

impl Default for Handling<'_> {
    fn default() -> Self {
        Handling {
            verification: Verification::Verify,
            is_final: &|_| false,
            can_log_in: &|| false,
        }
    }
}

/// The settings that require a separate connection pool.
#[derive(PartialEq, Eq, Hash)]
struct AgentKey {
    tls: Option<TlsFiles>,
    verification: Verification,
    proxy: Option<Proxy>,
    is_system_proxy: bool,
    is_secure: bool,
}

/// Whether a server supports HTTPS.
pub(crate) enum Probe {
    Status(u16),
    Failed,
    /// The time budget did not allow a full attempt.
    Inconclusive,
}

/// A blocking HTTP client.
pub struct Client {
    limits: NetworkLimits,
    no_private_network: bool,
    system_proxy: SystemProxy,
    agents: Mutex<HashMap<AgentKey, Agent>>,
    hosts: Arc<Mutex<HashMap<HostKey, Arc<Host>>>>,
    outage: Arc<Outage>,
    notices: Mutex<BTreeSet<EcoString>>,
    requests: AtomicU64,
    bytes: AtomicU64,
}

impl Client {
    /// Creates a client. `no_private_network` blocks requests to private networks.
    pub fn new(limits: NetworkLimits, no_private_network: bool) -> Self {
        Client {
            limits,
            no_private_network,
            system_proxy: SystemProxy::new(|name| std::env::var(name).ok()),
            agents: Mutex::default(),
            hosts: Arc::default(),
            outage: Arc::new(Outage::new()),
            notices: Mutex::default(),
            requests: AtomicU64::new(0),
            bytes: AtomicU64::new(0),
        }
    }

    /// Returns the traffic so far.
    pub fn traffic(&self) -> Traffic {
        Traffic {
            requests: self.requests.load(Ordering::Relaxed),
            bytes: self.bytes.load(Ordering::Relaxed),
        }
    }

    /// Sends a request and follows redirects. A status that is not retried is returned as a
    /// [`Reply`], even if it is unsuccessful.
    pub fn send(&self, request: &Request<'_>) -> Result<Reply, Error> {
        self.send_as(Method::GetOrPost, request)
    }

    /// Like [`Client::send`], with another method.
    pub fn send_as(&self, method: Method, request: &Request<'_>) -> Result<Reply, Error> {
        self.send_handled(method, request, Handling::default())
    }

    /// Returns a client that continues this one's budgets and pauses, and counts its own traffic.
    pub(crate) fn successor(&self) -> Client {
        Client {
            hosts: self.hosts.clone(),
            outage: self.outage.clone(),
            ..Client::new(self.limits, self.no_private_network)
        }
    }

    /// Returns the remarks on requests so far.
    pub(crate) fn notices(&self) -> BTreeSet<EcoString> {
        lock(&self.notices).clone()
    }

    /// Makes one attempt over HTTPS, whatever the server's certificate.
    pub(crate) fn probe(&self, request: &Request<'_>) -> Probe {
        let at = request.url;
        let plain = self.host("http", at.authority(), request.proxy);
        let Some(limits) = plain.attempt_limits() else {
            return Probe::Inconclusive;
        };

        let sent = Instant::now();
        let failure =
            match self.send_once(Method::GetOrPost, request, Verification::Skip, at, &limits) {
                Ok(reply) => return Probe::Status(reply.status),
                Err(failure) => failure,
            };
        if sent.elapsed() < limits.connect {
            return Probe::Failed;
        }

        // Unless the port is the default, plain HTTP goes to the same silent socket.
        if at.port() != 443 {
            plain.record_timeout(sent, failure.error.clone());
        }

        if limits.connect < self.limits.connect {
            self.host("https", at.authority(), request.proxy)
                .record_timeout(sent, failure.error);
            return Probe::Inconclusive;
        }

        Probe::Failed
    }

    /// Like [`Client::send`], but returns a redirect for which `is_final` is true.
    #[cfg(feature = "bucket")]
    pub(crate) fn send_with(
        &self,
        method: Method,
        request: &Request<'_>,
        verification: Verification,
        is_final: impl Fn(&Reply) -> bool,
    ) -> Result<Reply, Error> {
        let handling = Handling {
            verification,
            is_final: &is_final,
            ..Handling::default()
        };
        self.send_handled(method, request, handling)
    }

    pub(crate) fn send_handled(
        &self,
        method: Method,
        request: &Request<'_>,
        handling: Handling<'_>,
    ) -> Result<Reply, Error> {
        let mut request = request.clone();
        let mut at = request.url.clone();
        let trust = request.tls.map(TlsFiles::without_client);
        for _ in 0..=MAX_REDIRECTS {
            let reply = self.send_with_retries(method, &request, handling, &at)?;
            if (handling.is_final)(&reply) {
                return Ok(reply);
            }
            let Some(next) = redirect::target(&reply)? else {
                return Ok(reply);
            };

            if !matches!(reply.status, 307 | 308) {
                request.content = None;
            }

            let is_downgrade = at.is_secure() && !next.is_secure();
            if (request.stays && !at.same_server(&next))
                || (is_downgrade && request.content.is_some())
            {
                let why = format!("the server redirects to {}", next.bare());
                return Err(Error::answer(at.bare(), why));
            }

            if !redirect::keeps_credentials(&at, &next) {
                request.login = None;
                request.tls = trust.as_ref();
            }

            if is_downgrade {
                lock(&self.notices).insert(eco_format!(
                    "{} redirects to http://{}, so the download was not encrypted",
                    at.authority(),
                    next.authority()
                ));
            }
            at = next;
        }

        let why = format!("more than {MAX_REDIRECTS} redirects");
        Err(Error::answer(request.url.bare(), why))
    }

    /// Sends a request and retries transient failures.
    fn send_with_retries(
        &self,
        method: Method,
        request: &Request<'_>,
        handling: Handling<'_>,
        at: &Url,
    ) -> Result<Reply, Error> {
        let transport = if at.is_secure() { "https" } else { "http" };
        let host = self.host(transport, at.authority(), request.proxy);
        let trust = match (request.tls, handling.verification) {
            (None, Verification::Verify) => Trust::System,
            _ => Trust::Custom,
        };

        let (name, stop) = (at.bare(), Cancellation::default());
        host.run(Call::new(&name, trust, &stop), &|limits| {
            let reply = self.send_once(method, request, handling.verification, at, limits)?;
            match Failure::of_reply(&reply) {
                Some(_) if reply.status == 429 && (handling.can_log_in)() => Ok(reply),
                Some(failure) => Err(failure),
                None => Ok(reply),
            }
        })
    }

    fn send_once(
        &self,
        method: Method,
        request: &Request<'_>,
        verification: Verification,
        at: &Url,
        limits: &NetworkLimits,
    ) -> Result<Reply, Failure> {
        if self.no_private_network && private::is_private_name(at.host()) {
            let host = at.authority();
            return Err(Error::PrivateNetwork { host }.into());
        }

        let agent = self.agent(request, verification, at)?;
        self.requests.fetch_add(1, Ordering::Relaxed);

        let started = Instant::now();
        let answer = run(&agent, method, request, at, limits)
            .map_err(|error| failure::classify(error, at, started))?;
        let status = answer.status().as_u16();
        let headers = answer.headers().iter().map(|(name, value)| {
            let value = String::from_utf8_lossy(value.as_bytes()).into_owned();
            (name.as_str().to_owned(), value)
        });
        let headers = headers.collect();
        let body = body::read(answer.into_body(), request.limit, at, limits)?;
        self.bytes.fetch_add(body.len() as u64, Ordering::Relaxed);

        Ok(Reply {
            status,
            headers,
            body,
            url: at.clone(),
        })
    }

    /// Runs and retries an external operation, such as `git`, within the limits for a host.
    pub(crate) fn run_external<T>(
        &self,
        transport: &'static str,
        host: &str,
        proxy: Option<&Proxy>,
        call: Call<'_>,
        attempt: impl Fn(&NetworkLimits) -> Result<T, Failure>,
    ) -> Result<T, Error> {
        self.host(transport, host.into(), proxy)
            .run(call, &|limits| {
                self.requests.fetch_add(1, Ordering::Relaxed);
                attempt(limits)
            })
    }

    pub(crate) fn limits(&self) -> &NetworkLimits {
        &self.limits
    }

    pub(crate) fn no_private_network(&self) -> bool {
        self.no_private_network
    }

    /// Returns the state of a host, which is tracked separately for each transport and proxy.
    fn host(&self, transport: &'static str, name: EcoString, proxy: Option<&Proxy>) -> Arc<Host> {
        let mut hosts = lock(&self.hosts);
        let new = || Arc::new(Host::new(self.limits, self.outage.clone()));
        let key = (transport, name, proxy.cloned());
        hosts.entry(key).or_insert_with(new).clone()
    }

    fn agent(
        &self,
        request: &Request<'_>,
        verification: Verification,
        at: &Url,
    ) -> Result<Agent, Error> {
        let agent_key = AgentKey {
            tls: request.tls.cloned(),
            verification,
            proxy: request
                .proxy
                .or_else(|| self.system_proxy.select(at))
                .cloned(),
            is_system_proxy: request.proxy.is_none(),
            is_secure: at.is_secure(),
        };

        let mut agents = lock(&self.agents);
        if let Some(agent) = agents.get(&agent_key) {
            return Ok(agent.clone());
        }

        let proxy = agent_key.proxy.as_ref().map(Proxy::open).transpose()?;
        // Loading the system's roots takes time.
        let needs_tls = at.is_secure() || proxy.is_some();
        let tls = needs_tls.then(|| tls::config(request.tls, verification, at));
        let tls = TlsConnector(tls.transpose()?);

        let config = Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            .max_redirects_will_error(false)
            .user_agent(crate::internal::USER_AGENT)
            .proxy(proxy)
            .max_idle_connections_per_host(self.limits.parallel)
            .build();

        let resolver = FilteringResolver::new(self.no_private_network, agent_key.is_system_proxy);
        let agent = if agent_key.proxy.is_some() && !agent_key.is_secure {
            Agent::with_parts(config, ForwardConnector(tls), resolver)
        } else {
            let socket = ().chain(ConnectProxyConnector::default()).chain(TcpConnector::default());
            Agent::with_parts(config, socket.chain(tls), resolver)
        };
        agents.insert(agent_key, agent.clone());
        Ok(agent)
    }
}

type RawResponse = ureq::http::Response<ureq::Body>;

fn run(
    agent: &Agent,
    method: Method,
    request: &Request<'_>,
    at: &Url,
    limits: &NetworkLimits,
) -> Result<RawResponse, ureq::Error> {
    let uri = at.request_uri();
    let Some((kind, content)) = request.content else {
        let builder = match method {
            Method::Head => agent.head(uri),
            _ => agent.get(uri),
        };
        return prepare(builder, request, limits).call();
    };
    let builder = match method {
        Method::Put => agent.put(uri),
        Method::Patch => agent.patch(uri),
        _ => agent.post(uri),
    };
    prepare(builder.header("content-type", kind), request, limits).send(content)
}

/// Sets the headers and timeouts.
fn prepare<B>(
    mut builder: ureq::RequestBuilder<B>,
    request: &Request<'_>,
    limits: &NetworkLimits,
) -> ureq::RequestBuilder<B> {
    for (name, value) in request.headers {
        builder = builder.header(*name, *value);
    }
    if let Some(login) = request.login {
        builder = builder.header("authorization", login.header());
    }
    builder
        .config()
        .timeout_resolve(Some(limits.connect))
        .timeout_connect(Some(limits.connect))
        .timeout_recv_response(Some(limits.answer))
        .timeout_per_read(Some(limits.idle))
        .timeout_global(Some(limits.whole))
        .build()
}
