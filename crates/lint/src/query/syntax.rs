//! Runs the parser for each type of string.

use catalog::internal::Syntax;
use ecow::{EcoString, eco_format};
use gostd::regexp::Regexp;
use gourl::Url;
use model::ImageRef;
use serde::de::IgnoredAny;

/// The size in bytes up to which expressions are parsed. Their parsers recurse.
pub(crate) const MAX_EXPRESSION: usize = 16 << 10;

/// A syntax error.
#[derive(Default)]
pub(crate) struct Malformed {
    /// The parser's message, which may quote the string.
    pub cause: EcoString,
    /// Its position in bytes.
    pub offset: Option<usize>,
}

impl<T: std::fmt::Display> From<T> for Malformed {
    fn from(cause: T) -> Self {
        Malformed {
            cause: eco_format!("{cause}"),
            offset: None,
        }
    }
}

/// Completes "is not …".
pub(crate) fn name(syntax: Syntax) -> &'static str {
    match syntax {
        Syntax::Json | Syntax::Jsonc => "valid JSON",
        Syntax::Yaml => "valid YAML",
        Syntax::Toml => "valid TOML",
        Syntax::PromQl => "valid PromQL",
        Syntax::MetricsQl => "valid MetricsQL",
        Syntax::LogQl => "valid LogQL",
        Syntax::Schedule => "a valid schedule",
        Syntax::ScheduleWithSeconds => "a valid schedule that starts with seconds",
        Syntax::Regex => "a valid regular expression",
        Syntax::Image => "a valid image",
        Syntax::Url => "a valid URL",
        Syntax::OciUrl => "a valid `oci://` URL",
        Syntax::HostPort => "a valid `host:port`",
        Syntax::Cidr => "a valid IP address or range",
    }
}

pub(crate) fn parse(syntax: Syntax, text: &str) -> Result<(), Malformed> {
    match syntax {
        Syntax::Json => json(text.trim_start_matches('\u{feff}')),
        Syntax::Jsonc => json(&strict_json(text.trim_start_matches('\u{feff}'))),
        Syntax::Yaml => match yaml::parse_raw(text, yaml::FileId(0), &yaml::Limits::default()) {
            Err(error) if error.kind != yaml::ErrorKind::Limit => Err(Malformed {
                cause: error.cause,
                offset: Some(error.span.start as usize),
            }),
            _ => Ok(()),
        },
        Syntax::Toml => text
            .parse::<toml::Table>()
            .map(drop)
            .map_err(|error| Malformed {
                cause: error.message().into(),
                offset: error.span().map(|it| it.start),
            }),
        _ if text.len() > MAX_EXPRESSION => Ok(()),
        // These depend on their reader, so `alerting` parses them.
        Syntax::PromQl | Syntax::MetricsQl | Syntax::LogQl => Ok(()),
        Syntax::Schedule => Ok(apiserver::internal::check_schedule(text, false)?),
        Syntax::ScheduleWithSeconds => Ok(apiserver::internal::check_schedule(text, true)?),
        Syntax::Regex => Ok(Regexp::new(text).map(drop)?),
        Syntax::Image => Ok(ImageRef::parse(text)
            .map(drop)
            .ok_or("invalid reference format")?),
        Syntax::Url => url(text).map(drop),
        Syntax::OciUrl => oci_url(text),
        Syntax::HostPort if text.contains('/') => Err("it must have no scheme and no path".into()),
        Syntax::HostPort => url(&format!("tcp://{text}")).map(drop),
        Syntax::Cidr if text.contains('/') => Ok(text.parse::<ipnet::IpNet>().map(drop)?),
        Syntax::Cidr => {
            let mut ends = text.splitn(2, '-');
            Ok(ends.try_for_each(|it| it.trim().parse::<std::net::IpAddr>().map(drop))?)
        }
    }
}

/// Blanks the comments and trailing commas of JSON, and keeps all positions.
fn strict_json(text: &str) -> String {
    let mut bytes = text.as_bytes().to_vec();
    let (mut at, mut is_in_string, mut last_comma) = (0, false, None);
    while at < bytes.len() {
        match bytes[at..] {
            [b'\\', ..] if is_in_string => at += 1,
            [b'"', ..] => (is_in_string, last_comma) = (!is_in_string, None),
            _ if is_in_string => {}
            [b'/', second @ (b'/' | b'*'), ..] => {
                let close = if second == b'/' { "\n" } else { "*/" };
                let rest = text[at + 2..]
                    .split_once(close)
                    .map_or("", |(_, rest)| rest);
                let comment = bytes[at..text.len() - rest.len()].iter_mut();
                comment
                    .filter(|byte| **byte != b'\n')
                    .for_each(|byte| *byte = b' ');
            }
            [b',', ..] => last_comma = Some(at),
            [b'}' | b']', ..] => {
                if let Some(comma) = last_comma.take() {
                    bytes[comma] = b' ';
                }
            }
            [byte, ..] if byte.is_ascii_whitespace() => {}
            _ => last_comma = None,
        }
        at += 1;
    }

    String::from_utf8_lossy(&bytes).into_owned()
}

/// Parses any number of values, as in JSON Lines.
fn json(text: &str) -> Result<(), Malformed> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    let Some(error) = values.find_map(Result::err) else {
        return Ok(());
    };
    // Skipping values is faster, but building them gives better messages.
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<serde_json::Value>();
    let error = values.find_map(Result::err).unwrap_or(error);
    let before = text
        .split_inclusive('\n')
        .take(error.line().saturating_sub(1));
    Err(Malformed {
        offset: Some(before.map(str::len).sum()),
        ..error.into()
    })
}

fn url(text: &str) -> Result<Url, Malformed> {
    // Go's messages quote parts of the URL, which may have a password.
    let url =
        Url::parse(text.as_bytes()).map_err(|_| "it has an invalid character, port or escape")?;
    if url.scheme.is_empty() || url.hostname().is_empty() {
        return Err("it needs a scheme and a host".into());
    }
    if url.host.ends_with(b":") && url.path.starts_with(b"//") {
        return Err("it has two schemes".into());
    }
    Ok(url)
}

fn oci_url(text: &str) -> Result<(), Malformed> {
    let url = url(text)?;
    if !url.host.iter().any(|it| b".:".contains(it))
        && url.host != b"localhost"
        && url.path.iter().filter(|it| **it == b'/').count() > 1
    {
        return Err("it names no registry, and Docker Hub has no nested repositories".into());
    }

    let path = String::from_utf8_lossy(&url.path);
    if ImageRef::parse(&format!("localhost/a{}", path.trim_end_matches('/'))).is_none() {
        return Err(
            "repository can only contain the characters `abcdefghijklmnopqrstuvwxyz0123456789_-./`"
                .into(),
        );
    }

    Ok(())
}
