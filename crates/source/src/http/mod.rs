//! An HTTP client with rate, size and network limits.
//!
//! One [`Client`] handles all fetches of a run. It enforces per-host concurrency, the retry
//! policy, response size and time limits, the private network policy and the scope of
//! credentials.

mod body;
mod failure;
mod forward;
mod host;
pub(crate) mod link;
mod private;
mod proxy;
mod retry;
mod system_proxy;
mod tls;

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use ecow::{EcoString, eco_format};
use ureq::Agent;
use ureq::unversioned::transport::DefaultConnector;

#[allow(deprecated)]
pub use crate::compat::{Ask, Patience};
pub(crate) use private::is_private as is_private_address;
pub use proxy::Proxy;
pub use tls::{Pem, TlsFiles};

use crate::auth::Login;
use crate::url::Url;
use crate::{Error, lock};
use forward::ForwardConnector;
use host::Host;
pub(crate) use host::Trust;
use private::FilteringResolver;
use system_proxy::SystemProxy;
pub(crate) use tls::Verification;

/// The maximum number of redirects per request.
const MAX_REDIRECTS: usize = 10;

/// Timeouts, retries and concurrency.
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
    /// The maximum number of attempts per request.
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

/// The scheme, host and port of a server, and the proxy used to reach it.
type HostKey = (EcoString, Option<Proxy>);

/// The settings that require a separate connection pool.
#[derive(PartialEq, Eq, Hash)]
struct AgentKey {
    tls: Option<TlsFiles>,
    verification: Verification,
    proxy: Option<Proxy>,
    is_system_proxy: bool,
    is_secure: bool,
}

/// A blocking HTTP client.
pub struct Client {
    limits: NetworkLimits,
    no_private_network: bool,
    system_proxy: SystemProxy,
    agents: Mutex<HashMap<AgentKey, Agent>>,
    hosts: Mutex<HashMap<HostKey, Arc<Host>>>,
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
            hosts: Mutex::default(),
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
        self.send_with(method, request, Verification::Verify, |_| false)
    }

    /// Returns the status of one attempt, whatever the server's certificate. A failure does not
    /// mark the host as unreachable.
    pub(crate) fn probe(&self, request: &Request<'_>) -> Option<u16> {
        let reply = self.send_once(Method::GetOrPost, request, Verification::Skip, request.url);
        Some(reply.ok()?.status)
    }

    /// Like [`Client::send`], but returns a redirect for which `is_final` is true.
    pub(crate) fn send_with(
        &self,
        method: Method,
        request: &Request<'_>,
        verification: Verification,
        is_final: impl Fn(&Reply) -> bool,
    ) -> Result<Reply, Error> {
        let mut request = request.clone();
        let mut at = request.url.clone();
        let trust = request.tls.map(TlsFiles::without_client);
        for _ in 0..=MAX_REDIRECTS {
            let reply = self.send_with_retries(method, &request, verification, &at)?;
            if is_final(&reply) {
                return Ok(reply);
            }
            let Some(next) = redirect(&reply)? else {
                return Ok(reply);
            };
            if !at.same_server(&next) {
                if request.stays {
                    let why = format!("the server redirects to {}", next.bare());
                    return Err(Error::answer(at.bare(), why));
                }
                request.login = None;
                request.tls = trust.as_ref();
            }
            if request.content.is_some() && !matches!(reply.status, 307 | 308) {
                request.content = None;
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
        verification: Verification,
        at: &Url,
    ) -> Result<Reply, Error> {
        let host = self.host(at, request.proxy);
        let trust = match (request.tls, verification) {
            (None, Verification::Verify) => Trust::System,
            _ => Trust::Custom,
        };
        for attempt in 1.. {
            host.wait_for_backoff(self.limits.longest_pause)?;
            let result = {
                let _permit = host.acquire();
                host.try_reach(trust, || self.send_once(method, request, verification, at))
            };
            let last = attempt >= self.limits.tries;
            match retry::decide(&result, last, attempt, &self.limits) {
                retry::Decision::Done => return result,
                retry::Decision::GiveUp { after } => {
                    return Err(retry::final_error(result, at, after));
                }
                retry::Decision::Retry { pause, host_wide } => {
                    if host_wide {
                        host.back_off(pause);
                    } else {
                        std::thread::sleep(pause);
                    }
                }
            }
        }
        Err(Error::answer(at.bare(), "no request was sent"))
    }

    fn send_once(
        &self,
        method: Method,
        request: &Request<'_>,
        verification: Verification,
        at: &Url,
    ) -> Result<Reply, Error> {
        if self.no_private_network && private::is_private_name(at.host()) {
            return Err(Error::PrivateNetwork {
                host: at.authority(),
            });
        }
        let agent = self.agent(request, verification, at)?;
        self.requests.fetch_add(1, Ordering::Relaxed);
        let started = Instant::now();
        let answer = run(&agent, method, request, at)
            .map_err(|error| failure::classify(error, at, started))?;
        let status = answer.status().as_u16();
        let headers = answer.headers().iter().map(|(name, value)| {
            let value = String::from_utf8_lossy(value.as_bytes()).into_owned();
            (name.as_str().to_owned(), value)
        });
        let headers = headers.collect();
        let body = body::read(answer.into_body(), request.limit, at, &self.limits)?;
        self.bytes.fetch_add(body.len() as u64, Ordering::Relaxed);
        Ok(Reply {
            status,
            headers,
            body,
            url: at.clone(),
        })
    }

    /// Runs an external operation, such as `git`, under the host's concurrency limit. Fails
    /// fast if the host is known to be unreachable.
    pub(crate) fn guard<T>(
        &self,
        host: &str,
        trust: Trust,
        proxy: Option<&Proxy>,
        request: impl FnOnce() -> Result<T, Error>,
    ) -> Result<T, Error> {
        let host = self.host_of("other", host.into(), proxy);
        let _permit = host.acquire();
        host.try_reach(trust, || {
            self.requests.fetch_add(1, Ordering::Relaxed);
            request()
        })
    }

    pub(crate) fn limits(&self) -> &NetworkLimits {
        &self.limits
    }

    pub(crate) fn no_private_network(&self) -> bool {
        self.no_private_network
    }

    fn host(&self, at: &Url, proxy: Option<&Proxy>) -> Arc<Host> {
        let scheme = if at.is_secure() { "https" } else { "http" };
        self.host_of(scheme, at.authority(), proxy)
    }

    /// Returns the state of a host, which is tracked separately for each proxy.
    fn host_of(&self, scheme: &str, name: EcoString, proxy: Option<&Proxy>) -> Arc<Host> {
        let key = (eco_format!("{scheme} {name}"), proxy.cloned());
        let mut hosts = lock(&self.hosts);
        let new = || Arc::new(Host::new(name, self.limits.parallel));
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
        let config = Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            .max_redirects_will_error(false)
            .user_agent(crate::internal::USER_AGENT)
            .tls_config(tls::config(request.tls, verification, at)?)
            .proxy(proxy)
            .timeout_resolve(Some(self.limits.connect))
            .timeout_connect(Some(self.limits.connect))
            .timeout_recv_response(Some(self.limits.answer))
            .timeout_per_read(Some(self.limits.idle))
            .timeout_global(Some(self.limits.whole))
            .max_idle_connections_per_host(self.limits.parallel)
            .build();
        let resolver = FilteringResolver::new(self.no_private_network, agent_key.is_system_proxy);
        let agent = match agent_key.proxy.is_some() && !agent_key.is_secure {
            true => Agent::with_parts(config, ForwardConnector, resolver),
            false => Agent::with_parts(config, DefaultConnector::default(), resolver),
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
) -> Result<RawResponse, ureq::Error> {
    let mut headers: Vec<(&str, String)> = request
        .headers
        .iter()
        .map(|(name, value)| (*name, (*value).to_owned()))
        .collect();
    if let Some(login) = request.login {
        headers.push(("authorization", login.header()));
    }
    match request.content {
        None => {
            let mut builder = match method {
                Method::Head => agent.head(at.request_uri()),
                _ => agent.get(at.request_uri()),
            };
            for (name, value) in headers {
                builder = builder.header(name, value);
            }
            builder.call()
        }
        Some((kind, content)) => {
            let builder = match method {
                Method::Put => agent.put(at.request_uri()),
                Method::Patch => agent.patch(at.request_uri()),
                _ => agent.post(at.request_uri()),
            };
            let mut builder = builder.header("content-type", kind);
            for (name, value) in headers {
                builder = builder.header(name, value);
            }
            builder.send(content)
        }
    }
}

/// Returns the redirect target, if any. Rejects a downgrade to HTTP.
fn redirect(reply: &Reply) -> Result<Option<Url>, Error> {
    if !matches!(reply.status, 301 | 302 | 303 | 307 | 308) {
        return Ok(None);
    }
    let Some(location) = reply.header("location") else {
        return Err(Error::answer(
            reply.url.bare(),
            "redirect without a Location header",
        ));
    };
    let next = reply.url.join(location)?;
    if reply.url.is_secure() && !next.is_secure() {
        let why = format!("the server redirects to the insecure URL {}", next.bare());
        return Err(Error::answer(reply.url.bare(), why));
    }
    Ok(Some(next))
}
