//! Redirects, and what a request may take with it.

use super::Reply;
use crate::Error;
use crate::url::Url;

/// Returns the redirect target, if any.
pub(super) fn target(reply: &Reply) -> Result<Option<Url>, Error> {
    if !matches!(reply.status, 301 | 302 | 303 | 307 | 308) {
        return Ok(None);
    }
    match reply.header("location") {
        Some(location) => reply.url.join(location).map(Some),
        None => Err(Error::answer(
            reply.url.bare(),
            "redirect without a Location header",
        )),
    }
}

/// Whether credentials follow a redirect: to the same server, or from its HTTP port to HTTPS.
pub(super) fn keeps_credentials(from: &Url, to: &Url) -> bool {
    let is_upgrade = !from.is_secure() && to.is_secure() && from.authority() == to.authority();
    is_upgrade || from.same_server(to)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_stay_with_their_server() {
        for (from, to, expected) in [
            ("https://h/a", "https://h/b", true),
            ("http://h/a", "https://h/a", true),
            ("https://h/a", "http://h/a", false),
            ("http://h/a", "https://h:8443/a", false),
            ("https://h/a", "https://cdn.h/a", false),
        ] {
            let (from, to) = (Url::parse(from).unwrap(), Url::parse(to).unwrap());
            assert_eq!(keeps_credentials(&from, &to), expected, "{from} {to}");
        }
    }
}
