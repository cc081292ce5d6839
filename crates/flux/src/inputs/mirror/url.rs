//! Normalisation of Git and OCI URLs.

use ecow::{EcoString, eco_format};
use sha2::{Digest, Sha256};

/// The parameter that replaces a query in a stored URL.
const QUERY_DIGEST: &str = "query-sha256";
/// Query parameters that select content. Any other may be a token.
const PUBLIC_PARAMETERS: [&str; 9] = [
    "at",
    "format",
    "inline",
    "path",
    "raw",
    "ref",
    "ref_type",
    "version",
    QUERY_DIGEST,
];

/// Normalises a repository URL to `host/path` for comparison.
///
/// Lowercases the host and removes the scheme, user, default port, `.git` and trailing slashes.
/// Accepts `git@host:path`. `oci://` is preserved to distinguish registries from Git servers.
pub fn canonical_url(url: &str) -> EcoString {
    let url = url.trim();
    if let Some(rest) = url.strip_prefix("oci://") {
        return eco_format!("oci://{}", host_and_path(rest));
    }
    match url.split_once("://") {
        Some((_, rest)) => host_and_path(rest),
        None => match url.split_once(':') {
            // The scp form has no slash before the colon.
            Some((host, path)) if !host.contains('/') => {
                host_and_path(&format!("{host}/{}", path.trim_start_matches('/')))
            }
            _ => host_and_path(url),
        },
    }
}

/// The address of a repository, without the parts that depend on the protocol.
pub struct RepositoryUrl(EcoString);

impl RepositoryUrl {
    /// Parses a Git, HTTP or OCI URL.
    pub fn new(url: &str) -> Self {
        RepositoryUrl(canonical_url(url))
    }

    /// Parses the URL of a Git remote, unless that is a directory.
    pub fn on_server(url: &str) -> Option<Self> {
        (url.contains(':') && !url.starts_with("file:")).then(|| Self::new(url))
    }

    /// Returns the name of the server, which can have another port or a subdomain for SSH.
    pub fn host(&self) -> &str {
        let host = host_name(&self.0);
        host.strip_prefix("ssh.").unwrap_or(host)
    }

    /// Returns the path as it is written, without `.git`.
    pub fn path(&self) -> &str {
        split_host(&self.0).1
    }

    /// Returns the path in the form in which it is compared.
    pub fn full_name(&self) -> String {
        // Azure DevOps and Bitbucket add these segments for one protocol only.
        let path = self.path().to_lowercase().replace("/_git/", "/");
        match path.split_once('/') {
            Some(("v3" | "scm", rest)) if rest.contains('/') => rest.into(),
            _ => path,
        }
    }
}

impl PartialEq for RepositoryUrl {
    fn eq(&self, other: &Self) -> bool {
        self.host() == other.host() && self.full_name() == other.full_name()
    }
}

/// Splits a result of [`canonical_url`] into the host with its port, and the path.
pub(crate) fn split_host(address: &str) -> (&str, &str) {
    let rest = address.strip_prefix("oci://").unwrap_or(address);
    rest.split_once('/').unwrap_or((rest, ""))
}

/// Returns the host of a result of [`canonical_url`], without its port.
pub(crate) fn host_name(address: &str) -> &str {
    let (host, _) = split_host(address);
    match host.rsplit_once(':') {
        Some((name, _)) if !host.ends_with(']') => name,
        _ => host,
    }
}

/// Returns a URL without credentials, for storing in a file. Applying it twice changes nothing.
///
/// A query that may contain a token is replaced with its digest, because it may also select the
/// content.
pub fn storable_url(url: &str) -> EcoString {
    let (base, query) = url.split_at(url.find(['?', '#']).unwrap_or(url.len()));
    let base = without_userinfo(base);
    let is_public = query.split(['?', '&', ';', '#']).skip(1).all(|parameter| {
        PUBLIC_PARAMETERS.contains(&parameter.split('=').next().unwrap_or_default())
    });
    if is_public {
        return eco_format!("{base}{query}");
    }
    let mut url = eco_format!("{base}?{QUERY_DIGEST}=");
    for byte in Sha256::digest(query.trim_end_matches('/')).iter().take(16) {
        url.push_str(&eco_format!("{byte:02x}"));
    }
    url
}

/// Returns the key of a repository in a mirror index.
pub(crate) fn index_key(url: &str) -> EcoString {
    canonical_url(&storable_url(url))
}

/// Removes the user name and password, but keeps an SSH user name, which is not secret.
fn without_userinfo(url: &str) -> EcoString {
    let (scheme, rest) = url.split_at(url.find("://").map_or(0, |at| at + 3));
    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    let is_ssh = scheme.is_empty() || scheme.contains("ssh");
    match authority.rsplit_once('@') {
        Some((user, host)) if !is_ssh || user.contains(':') => eco_format!("{scheme}{host}{path}"),
        _ => url.into(),
    }
}

fn host_and_path(rest: &str) -> EcoString {
    let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
    let host = authority
        .rsplit_once('@')
        .map_or(authority, |(_, host)| host);
    let host = [":443", ":22", ":80"]
        .iter()
        .find_map(|port| host.strip_suffix(port))
        .unwrap_or(host);
    let path = path.trim_end_matches('/');
    let path = path.strip_suffix(".git").unwrap_or(path).trim_matches('/');
    eco_format!("{}/{path}", host.to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equivalent_urls_have_one_canonical_form() {
        let expected = "git.example.com/Team/fleet";
        for url in [
            "https://git.example.com/Team/fleet",
            "https://git.example.com/Team/fleet.git",
            "https://user:token@Git.Example.com/Team/fleet/",
            "ssh://git@git.example.com/Team/fleet",
            "ssh://git@git.example.com:22/Team/fleet.git",
            "git@git.example.com:Team/fleet.git",
            "git@git.example.com:/Team/fleet.git",
            "git.example.com/Team/fleet",
        ] {
            assert_eq!(canonical_url(url), expected, "{url}");
        }

        assert_eq!(
            canonical_url("oci://R.example.com/a/b"),
            "oci://r.example.com/a/b"
        );
        assert_ne!(
            canonical_url("https://git.example.com/team/fleet"),
            expected
        );
    }
}
