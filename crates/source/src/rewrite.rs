//! URL rewriting.

use std::borrow::Cow;

/// Rules that replace URL prefixes. The first match wins.
#[derive(Clone, Debug, Default)]
pub struct UrlRewrites(Vec<(String, String)>);

impl UrlRewrites {
    /// Creates rules from pairs of prefix and replacement.
    pub fn new(pairs: impl IntoIterator<Item = (String, String)>) -> Self {
        let trimmed = |text: String| text.trim_end_matches('/').to_owned();
        let pairs = pairs.into_iter();
        let pairs = pairs.map(|(from, to)| (trimmed(from), trimmed(to)));
        UrlRewrites(pairs.collect())
    }

    /// Rewrites a URL, or returns it unchanged if no rule matches.
    pub fn rewrite<'a>(&self, address: &'a str) -> Cow<'a, str> {
        let mut pairs = self.0.iter();
        let found = pairs.find_map(|(from, to)| {
            let rest = address.strip_prefix(from.as_str())?;
            let matches = rest.is_empty() || rest.starts_with('/');
            matches.then(|| format!("{to}{rest}"))
        });
        found.map_or(Cow::Borrowed(address), Cow::Owned)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaces_prefixes() {
        let pairs = [
            ("https://a.example.com/x/", "http://mirror/x"),
            ("https://a.example.com", "http://mirror/"),
        ];
        let rewrites = UrlRewrites::new(pairs.map(|(from, to)| (from.to_owned(), to.to_owned())));
        for (url, expected) in [
            ("https://a.example.com/x/y", "http://mirror/x/y"),
            ("https://a.example.com/z", "http://mirror/z"),
            ("https://a.example.com", "http://mirror"),
            ("https://a.example.comx/y", "https://a.example.comx/y"),
        ] {
            assert_eq!(rewrites.rewrite(url), expected, "{url}");
        }
    }
}
