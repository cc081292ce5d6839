//! OCI registry authentication.

use ecow::{EcoString, eco_format};
use serde::Deserialize;

use crate::auth::Login;
use crate::fetch::Fetcher;
use crate::http::{Method, Reply, Request, TlsFiles, Verification};
use crate::oci::{MAX_MANIFEST, OciRepository};
use crate::oci_manifest::ACCEPT;
use crate::url::Url;
use crate::{Error, lock};

/// The maximum size of a token response in bytes.
const MAX_TOKEN: u64 = 1 << 20;

/// A parsed `WWW-Authenticate` header.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Challenge {
    Basic,
    Bearer {
        realm: String,
        service: Option<String>,
        scope: Option<String>,
    },
}

#[derive(Deserialize)]
struct TokenResponse {
    token: Option<String>,
    access_token: Option<String>,
}

impl Fetcher {
    /// Sends a request to a registry and authenticates if challenged. The response may have any
    /// status except 401.
    pub(crate) fn registry_get(
        &self,
        repo: &OciRepository,
        path: &str,
        accept: &str,
        limit: u64,
    ) -> Result<Reply, Error> {
        self.registry_get_url(repo, &self.registry_url(repo, path), accept, limit)
    }

    /// Returns the URL of a path below the repository.
    pub(crate) fn registry_url(&self, repo: &OciRepository, path: &str) -> Url {
        self.registry_server(repo)
            .with_path(&format!("/v2/{}/{path}", repo.repository))
    }

    pub(crate) fn registry_get_url(
        &self,
        repo: &OciRepository,
        url: &Url,
        accept: &str,
        limit: u64,
    ) -> Result<Reply, Error> {
        let headers = [("accept", accept)];
        self.send_authenticated(
            repo,
            Method::GetOrPost,
            &Request {
                headers: &headers,
                ..Request::new(url, limit)
            },
        )
    }

    /// Like [`Fetcher::registry_get`], for any method. Content requires permission to push.
    pub(crate) fn registry_call(
        &self,
        repo: &OciRepository,
        method: Method,
        url: &Url,
        content: Option<(&str, &[u8])>,
    ) -> Result<Reply, Error> {
        self.send_authenticated(
            repo,
            method,
            &Request {
                headers: &[("accept", ACCEPT)],
                content,
                ..Request::new(url, MAX_MANIFEST)
            },
        )
    }

    fn send_authenticated(
        &self,
        repo: &OciRepository,
        method: Method,
        request: &Request<'_>,
    ) -> Result<Reply, Error> {
        let send = |login: Option<&Login>| {
            self.registry_send(repo, method, &Request { login, ..*request })
        };
        // A paged list can continue on the server that the registry redirected to.
        if !request.url.same_server(&self.registry_server(repo)) {
            return send(None);
        }
        let actions = if request.content.is_some() {
            "pull,push"
        } else {
            "pull"
        };
        let default_scope = eco_format!("repository:{}:{actions}", repo.repository);
        let slot = (repo.registry.clone(), default_scope.clone());
        let known = lock(&self.tokens).get(&slot).cloned();
        let reply = send(known.as_ref())?;
        if reply.status != 401 {
            return Ok(reply);
        }
        let credentials = repo.access.login.clone();
        let credentials =
            credentials.or_else(|| self.credentials.login_for_registry(&repo.registry));
        let refused = |sent: bool| Error::Unauthorized {
            at: repo.redacted(),
            sent: credentials
                .as_ref()
                .filter(|_| sent)
                .map(|login| login.whence.clone()),
        };
        let challenge = reply
            .header_values("www-authenticate")
            .find_map(first_supported);
        let login = match challenge {
            Some(Challenge::Bearer {
                realm,
                service,
                scope,
            }) => {
                // Some registries name only `pull` when they challenge an upload.
                let scope = scope
                    .filter(|_| request.content.is_none())
                    .unwrap_or_else(|| default_scope.to_string());
                self.token(
                    repo,
                    &realm,
                    service.as_deref(),
                    &scope,
                    credentials.as_ref(),
                )?
            }
            Some(Challenge::Basic) | None => credentials.clone().ok_or_else(|| refused(false))?,
        };
        let reply = send(Some(&login))?;
        if matches!(reply.status, 401 | 403) {
            return Err(refused(true));
        }
        lock(&self.tokens).insert(slot, login);
        Ok(reply)
    }

    /// Sends a request to a registry or its token service with the source's connection settings.
    fn registry_send(
        &self,
        repo: &OciRepository,
        method: Method,
        request: &Request<'_>,
    ) -> Result<Reply, Error> {
        let access = &repo.access;
        // As in source-controller, `certSecretRef` takes precedence over `insecure`.
        let verification = match access.insecure && access.tls.is_none() {
            true => Verification::Skip,
            false => Verification::Verify,
        };
        let tls = match request.url.host() == self.registry_server(repo).host() {
            true => access.tls.clone(),
            false => access.tls.as_ref().map(TlsFiles::without_client),
        };
        let request = Request {
            tls: tls.as_ref(),
            proxy: access.proxy.as_ref(),
            ..*request
        };
        self.client
            .send_with(method, &request, verification, |_| false)
    }

    /// Requests a token for a repository.
    fn token(
        &self,
        repo: &OciRepository,
        realm: &str,
        service: Option<&str>,
        scope: &str,
        credentials: Option<&Login>,
    ) -> Result<Login, Error> {
        let server = self.registry_server(repo);
        let realm = server.join(realm)?;
        if credentials.is_some() && server.is_secure() && !realm.is_secure() {
            let why = eco_format!(
                "the registry requests credentials at the insecure URL {}",
                realm.bare()
            );
            return Err(Error::answer(repo.redacted(), why));
        }
        let identity_token = credentials.and_then(Login::identity_token);
        let reply = match identity_token {
            Some(refresh) => {
                let form = [
                    ("grant_type", "refresh_token"),
                    ("client_id", "fluxlint"),
                    ("service", service.unwrap_or_default()),
                    ("scope", scope),
                    ("refresh_token", refresh),
                ];
                let form = query(form);
                self.registry_send(
                    repo,
                    Method::GetOrPost,
                    &Request {
                        content: Some(("application/x-www-form-urlencoded", form.as_bytes())),
                        ..Request::new(&realm, MAX_TOKEN)
                    },
                )?
            }
            None => {
                let service = service.map(|service| ("service", service));
                let params = service.into_iter().chain([("scope", scope)]);
                let separator = if realm.request_uri().contains('?') {
                    '&'
                } else {
                    '?'
                };
                let url = Url::parse(&format!(
                    "{}{separator}{}",
                    realm.request_uri(),
                    query(params)
                ))?;
                self.registry_send(
                    repo,
                    Method::GetOrPost,
                    &Request {
                        login: credentials,
                        ..Request::new(&url, MAX_TOKEN)
                    },
                )?
            }
        };
        if !reply.is_success() {
            return Err(reply.failure(repo.redacted(), credentials));
        }
        let no_token = || Error::answer(realm.bare(), "the token is missing");
        let response: TokenResponse =
            serde_json::from_slice(&reply.body).map_err(|_| no_token())?;
        let token = response.token.or(response.access_token);
        let token = token
            .filter(|token| !token.is_empty())
            .ok_or_else(no_token)?;
        let whence = credentials.map_or_else(
            || EcoString::from("anonymous access"),
            |credentials| credentials.whence.clone(),
        );
        Ok(Login::bearer(&token, whence))
    }
}

/// Builds a percent-encoded query string.
fn query<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    let pairs = pairs.into_iter().map(|(key, value)| {
        let value: String = value
            .bytes()
            .map(|byte| match byte {
                b'a'..=b'z'
                | b'A'..=b'Z'
                | b'0'..=b'9'
                | b'-'
                | b'_'
                | b'.'
                | b'~'
                | b'/'
                | b':' => char::from(byte).to_string(),
                byte => format!("%{byte:02X}"),
            })
            .collect();
        format!("{key}={value}")
    });
    pairs.collect::<Vec<_>>().join("&")
}

/// Returns the first `Basic` or `Bearer` challenge in a comma-separated list.
pub(crate) fn first_supported(header: &str) -> Option<Challenge> {
    const MAX_ITEMS: usize = 64;
    let mut is_quoted = false;
    let separators = header.match_indices(|c: char| {
        is_quoted ^= c == '"';
        c == ',' && !is_quoted
    });
    let starts = std::iter::once(0).chain(separators.map(|(at, _)| at + 1));
    starts
        .take(MAX_ITEMS)
        .find_map(|start| challenge(header.get(start..)?))
}

fn challenge(header: &str) -> Option<Challenge> {
    let (scheme, rest) = header.trim().split_once(' ').unwrap_or((header.trim(), ""));
    if scheme.eq_ignore_ascii_case("basic") {
        return Some(Challenge::Basic);
    }
    if !scheme.eq_ignore_ascii_case("bearer") {
        return None;
    }
    let find = |wanted: &str| {
        let mut rest = rest;
        while let Some((name, after)) = rest.split_once('=') {
            let name = name.trim_matches([' ', ',']);
            let (value, after) = match after.strip_prefix('"') {
                Some(quoted) => quoted.split_once('"')?,
                None => after.split_once(',').unwrap_or((after, "")),
            };
            if name.eq_ignore_ascii_case(wanted) {
                return Some(value.to_owned());
            }
            rest = after;
        }
        None
    };
    Some(Challenge::Bearer {
        realm: find("realm")?,
        service: find("service"),
        scope: find("scope"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn challenges_are_read() {
        let header = r#"Bearer realm="https://auth.example.com/token",service="r.example.com",scope="repository:a/b:pull,push""#;
        assert_eq!(
            challenge(header),
            Some(Challenge::Bearer {
                realm: "https://auth.example.com/token".into(),
                service: Some("r.example.com".into()),
                scope: Some("repository:a/b:pull,push".into()),
            })
        );
        assert_eq!(challenge(r#"basic realm="x""#), Some(Challenge::Basic));
        assert_eq!(challenge("Bearer service=x"), None);
        assert_eq!(challenge("Negotiate"), None);
        assert_eq!(query([("a", "b c"), ("d", "x:y/z")]), "a=b%20c&d=x:y/z");
    }
}
