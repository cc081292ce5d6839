//! Trust roots and client certificates.

use std::path::Path;
use std::sync::Arc;

use ecow::eco_format;
use ureq::tls::{Certificate, ClientCert, PemItem, PrivateKey, RootCerts, TlsConfig, parse_pem};

use crate::Error;
use crate::url::Url;

/// A file in PEM form.
pub type Pem = Arc<[u8]>;

/// Whether the server's certificate is checked.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Verification {
    Verify,
    Skip,
}

/// Certificates and a key in PEM form.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct TlsFiles {
    /// CA certificates to trust in addition to the system's, as in source-controller.
    pub authority: Option<Pem>,
    /// Trusts only `authority`, as Helm does.
    pub alone: bool,
    /// The client certificate and its key.
    pub client: Option<(Pem, Pem)>,
}

impl TlsFiles {
    /// Returns a copy without the client certificate.
    pub(crate) fn without_client(&self) -> TlsFiles {
        TlsFiles {
            client: None,
            ..self.clone()
        }
    }
}

impl TlsFiles {
    /// Returns the complete CA bundle, or `None` to use the system's. System roots are included
    /// only if they are available as a file.
    pub(crate) fn trusted(&self) -> Option<Vec<u8>> {
        let mut trusted = self.authority.as_deref()?.to_vec();
        if !self.alone
            && !certificates(&trusted).is_empty()
            && let Some(bundle) = system_bundle()
        {
            trusted.push(b'\n');
            trusted.extend(bundle);
        }
        Some(trusted)
    }
}

/// Shows which files are present, but not their contents.
impl std::fmt::Debug for TlsFiles {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let client = self.client.is_some();
        write!(
            f,
            "authority: {}, client: {client}",
            self.authority.is_some()
        )
    }
}

/// Common locations of the system CA bundle.
const BUNDLES: [&str; 6] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
    "/usr/local/share/certs/ca-root-nss.crt",
];
/// The maximum bundle size in bytes. A typical bundle has a few hundred certificates.
const MAX_BUNDLE: u64 = 16 << 20;

pub(super) fn config(
    files: Option<&TlsFiles>,
    verification: Verification,
    at: &Url,
) -> Result<TlsConfig, Error> {
    let reject = |why: &str| Error::Tls {
        host: at.authority(),
        why: eco_format!("{why}"),
    };
    let roots = match files.and_then(TlsFiles::trusted) {
        Some(pem) => {
            let found = certificates(&pem);
            if found.is_empty() {
                return Err(reject("the CA file contains no certificates"));
            }
            RootCerts::new_with_certs(&found)
        }
        None => system_roots(),
    };
    let client = match files.and_then(|files| files.client.as_ref()) {
        Some((chain, key)) => {
            let key = PrivateKey::from_pem(key)
                .map_err(|_| reject("the client key is not a valid PEM key"))?;
            Some(ClientCert::new_with_certs(&certificates(chain), key))
        }
        None => None,
    };
    Ok(TlsConfig::builder()
        .root_certs(roots)
        .client_cert(client)
        .disable_verification(verification == Verification::Skip)
        .build())
}

/// Returns the roots from `SSL_CERT_FILE`, the system bundle or Mozilla's list, in that order.
fn system_roots() -> RootCerts {
    let bundle = system_bundle();
    let found = bundle.map(|pem| certificates(&pem)).unwrap_or_default();
    match found.is_empty() {
        true => RootCerts::WebPki,
        false => RootCerts::new_with_certs(&found),
    }
}

fn system_bundle() -> Option<Vec<u8>> {
    let named = std::env::var_os("SSL_CERT_FILE").filter(|name| !name.is_empty());
    match &named {
        Some(name) => read(Path::new(name)),
        None => BUNDLES.iter().find_map(|name| read(Path::new(name))),
    }
}

fn read(path: &Path) -> Option<Vec<u8>> {
    let size = std::fs::metadata(path).ok()?.len();
    (size <= MAX_BUNDLE).then(|| std::fs::read(path).ok())?
}

fn certificates(pem: &[u8]) -> Vec<Certificate<'static>> {
    let items = parse_pem(pem).filter_map(Result::ok);
    let certificates = items.filter_map(|item| match item {
        PemItem::Certificate(certificate) => Some(certificate),
        _ => None,
    });
    certificates.collect()
}
