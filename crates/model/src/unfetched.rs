//! Remote content that could not be fetched, and what that means for Flux.

use ecow::EcoString;
use yaml::Span;

use crate::{ComponentId, Provision, RenderedEntrypoint, SourceKey};

/// What a failure to fetch says about Flux.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Meaning {
    /// Flux fails too, which is an error.
    FluxFails,
    /// The cluster may have credentials or a network that this run lacks.
    Unreadable,
    /// The host may answer later.
    Temporary,
}

/// The outcome of a failed request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum FetchCause {
    /// None was sent, as with `--offline`.
    NotRequested,
    /// Flux rejects the address without a request.
    Malformed,
    /// A change has dropped the host from the address, so that the path starts in its place.
    LostHost,
    /// The repository exists, but has no such tag, version, branch or chart.
    MissingReference,
    /// The host has nothing at the address, or hides it.
    NotFound,
    /// The host requires credentials, or has rejected them.
    Denied,
    /// The host's certificate or key is not trusted.
    Untrusted,
    /// There is no connection to the host.
    Unreachable,
    /// The host limits requests, fails or is too slow.
    Overloaded,
    /// Anything else, such as an invalid response.
    Other,
}

/// The way in which content is fetched, which determines how to log in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// An HTTP chart repository.
    Helm,
    /// An OCI registry.
    Oci,
    /// Git over HTTP.
    Git,
    /// Git over SSH.
    Ssh,
    /// An S3 bucket.
    Bucket,
    /// A file over HTTP.
    File,
}

/// A failed request, as a mirror describes it. Its strings have no credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchError {
    /// The outcome.
    pub cause: FetchCause,
    /// The outcome as a clause.
    pub reason: EcoString,
    /// The host that was asked and a clause that holds for all requests to it, if it is to blame.
    pub host: Option<(EcoString, EcoString)>,
    /// Whether `sources.mirrors` sent the request to another URL than the one that Flux requests.
    pub is_rewritten: bool,
}

impl FetchError {
    /// Creates an error that is not attributed to a host.
    pub fn new(cause: FetchCause, reason: EcoString) -> Self {
        FetchError {
            cause,
            reason,
            host: None,
            is_rewritten: false,
        }
    }
}

/// A reason why Flux may get another answer than this run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Difference {
    /// Flux may authenticate, for the reason in this clause.
    Credentials(EcoString),
    /// Flux may ask another server, for the reason in this clause.
    Server(EcoString),
    /// The address has a placeholder, or a variable whose value is not certain.
    Address,
}

/// What a component lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lacking {
    /// The artifact of its source.
    Artifact(SourceKey),
    /// Its chart, or a dependency of that.
    Chart,
    /// A remote base or file.
    RemoteBase,
}

/// Remote content that a component needs and this run lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unfetched {
    /// The component.
    pub component: ComponentId,
    /// The role of the content.
    pub lacking: Lacking,
    /// The location of what is wrong, if Flux fails too.
    pub span: Span,
    /// The normalised address, without credentials and revision.
    pub address: EcoString,
    /// The protocol of the address.
    pub protocol: Protocol,
    /// The failure.
    pub error: FetchError,
    /// The reason why the cluster may fare better, if there is one.
    pub difference: Option<Difference>,
    /// Whether a change has replaced a readable address with this one, on a host that the base reads.
    pub is_new_name: bool,
}

impl Unfetched {
    /// Decides what the failure means. No other code does.
    pub fn meaning(&self) -> Meaning {
        let is_like_flux = self.difference.is_none();
        match self.error.cause {
            FetchCause::Malformed | FetchCause::MissingReference => Meaning::FluxFails,
            // Hosts also answer "not found" to hide a private repository.
            FetchCause::NotFound if is_like_flux => Meaning::FluxFails,
            // Others answer 401 or 403 for a name that does not exist. An old name evidently works
            // in some way, but a new one has no such proof.
            FetchCause::Denied if is_like_flux && self.is_new_name => Meaning::FluxFails,
            FetchCause::Overloaded => Meaning::Temporary,
            _ => Meaning::Unreadable,
        }
    }
}

/// Iterates over the remote content that the components of an entrypoint lack.
pub fn unfetched(rendered: &RenderedEntrypoint) -> impl Iterator<Item = &Unfetched> {
    let facts = rendered.bootstrap_facts.iter();
    facts.filter_map(|fact| match &fact.provides {
        Provision::Unfetched(unfetched) => Some(&**unfetched),
        _ => None,
    })
}
