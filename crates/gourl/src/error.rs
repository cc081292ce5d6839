//! Parse errors with Go's messages.

/// The reason a URL failed to parse.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ParseError {
    /// A control character.
    Control,
    /// The URL starts with a colon.
    NoScheme,
    /// The first segment of a relative path contains a colon.
    Colon,
    /// A bracket in the host does not start an IP literal.
    Literal,
    /// A bracket that is not closed.
    Bracket,
    /// A non-numeric port.
    Port(Vec<u8>),
    /// A percent escape that is malformed or not allowed in this component.
    Escape(Vec<u8>),
    /// An invalid character in the host.
    Host(Vec<u8>),
    /// Brackets around something other than an IPv6 address.
    Address(Vec<u8>),
    /// An invalid character in the userinfo.
    User,
}

impl ParseError {
    /// Returns Go's message. `quote` must format strings like Go's `%q`.
    pub fn message(&self, quote: impl Fn(&[u8]) -> String) -> String {
        match self {
            ParseError::Control => "net/url: invalid control character in URL".to_owned(),
            ParseError::NoScheme => "missing protocol scheme".to_owned(),
            ParseError::Colon => "first path segment in URL cannot contain colon".to_owned(),
            ParseError::Literal => "invalid IP-literal".to_owned(),
            ParseError::Bracket => "missing ']' in host".to_owned(),
            ParseError::Port(port) => format!("invalid port {} after host", quote(port)),
            ParseError::Escape(text) => format!("invalid URL escape {}", quote(text)),
            ParseError::Host(text) => format!("invalid character {} in host name", quote(text)),
            ParseError::Address(text) => {
                let text = quote(text);
                format!("invalid host: ParseAddr({text}): unable to parse IP")
            }
            ParseError::User => "net/url: invalid userinfo".to_owned(),
        }
    }
}
