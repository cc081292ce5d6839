//! Deprecated aliases of renamed public items.

use std::borrow::Cow;

use ecow::EcoString;

use crate::auth::Credentials;
use crate::cache::Digest;
use crate::http::TlsFiles;
use crate::url::Url;
use crate::{Access, Cache, Error, Fetcher, Login, UrlRewrites};

#[doc(hidden)]
#[deprecated(note = "renamed to `Fetcher`")]
pub type Sources = crate::Fetcher;

#[doc(hidden)]
#[deprecated(note = "renamed to `UrlRewrites`")]
pub type Instead = crate::UrlRewrites;

#[doc(hidden)]
#[deprecated(note = "renamed to `Cancellation`")]
pub type Stop = crate::Cancellation;

#[doc(hidden)]
#[deprecated(note = "renamed to `BusyGuard`")]
pub type Busy = crate::BusyGuard;

#[doc(hidden)]
#[deprecated(note = "renamed to `PhaseTimes`")]
pub type Spent = crate::PhaseTimes;

#[doc(hidden)]
#[deprecated(note = "renamed to `NetworkLimits`")]
pub type Patience = crate::http::NetworkLimits;

#[doc(hidden)]
#[deprecated(note = "renamed to `Request`")]
pub type Ask<'a> = crate::http::Request<'a>;

#[doc(hidden)]
#[deprecated(note = "renamed to `redacted`")]
pub fn shown(text: &str) -> EcoString {
    crate::url::redacted(text)
}

impl Fetcher {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `register_access`")]
    pub fn tell(&self, address: &str, access: Access) {
        self.register_access(address, access)
    }
}

impl Credentials {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `register_access`")]
    pub fn tell(&self, address: &str, access: Access) {
        self.register_access(address, access)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `login_for_server`")]
    pub fn of_server(&self, url: &Url) -> Option<Login> {
        self.login_for_server(url)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `tls_for_server`")]
    pub fn tls_of_server(&self, url: &Url) -> Option<TlsFiles> {
        self.tls_for_server(url)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `login_for_registry`")]
    pub fn of_registry(&self, registry: &str) -> Option<Login> {
        self.login_for_registry(registry)
    }
}

impl Cache {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `contains`")]
    pub fn holds(&self, digest: &Digest) -> bool {
        self.contains(digest)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `store`")]
    pub fn keep(&self, bytes: &[u8]) -> Result<Digest, Error> {
        self.store(bytes)
    }
}

impl UrlRewrites {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `rewrite`")]
    pub fn of<'a>(&self, address: &'a str) -> Cow<'a, str> {
        self.rewrite(address)
    }
}
