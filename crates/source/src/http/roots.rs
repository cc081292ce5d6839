//! The certificates that this machine trusts.

use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rustls::pki_types::CertificateDer;

/// Common locations of the system's CA bundle.
const BUNDLES: [&str; 6] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
    "/usr/local/share/certs/ca-root-nss.crt",
];

/// The roots from `SSL_CERT_FILE` and `SSL_CERT_DIR`, or else from the system's store, which on
/// macOS is the keychain.
pub(super) static SYSTEM: LazyLock<Vec<CertificateDer<'static>>> = LazyLock::new(|| {
    let mut roots = rustls_native_certs::load_native_certs().certs;
    // In Go and OpenSSL, a directory adds to the default bundle. The library drops the bundle.
    let names_file = std::env::var_os("SSL_CERT_FILE").is_some_and(|name| !name.is_empty());
    let is_incomplete = roots.is_empty() || std::env::var_os("SSL_CERT_DIR").is_some();
    if is_incomplete && !names_file {
        let bundle = BUNDLES.iter().find_map(|path| std::fs::read(path).ok());
        roots.extend(parse(&bundle.unwrap_or_default()));
    }
    roots
});

/// Returns the valid certificates of a PEM file.
pub(super) fn parse(pem: &[u8]) -> Vec<CertificateDer<'static>> {
    use rustls::pki_types::pem::PemObject;
    CertificateDer::pem_slice_iter(pem).flatten().collect()
}

/// Appends a certificate to a PEM file.
pub(super) fn append_pem(pem: &mut Vec<u8>, certificate: &CertificateDer<'_>) {
    pem.extend(b"\n-----BEGIN CERTIFICATE-----\n");
    for line in STANDARD.encode(certificate).as_bytes().chunks(64) {
        pem.extend(line);
        pem.push(b'\n');
    }
    pem.extend(b"-----END CERTIFICATE-----\n");
}
