//! Runs the parser for each type of string.

use std::sync::LazyLock;

use catalog::internal::Syntax;
use ecow::{EcoString, eco_format};
use gostd::regexp::Regexp;
use gourl::Url;
use model::ImageRef;
use serde::de::IgnoredAny;

/// The size in bytes up to which expressions are parsed. Their parsers recurse.
pub(crate) const MAX_EXPRESSION: usize = 16 << 10;

/// The number of tokens up to which PromQL is parsed, which takes quadratic time.
const MAX_TOKENS: usize = 1000;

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
        Syntax::PromQl => promql(text),
        Syntax::Jsonc | Syntax::MetricsQl | Syntax::LogQl => Ok(()),
        Syntax::Schedule => Ok(apiserver::internal::check_schedule(text, false)?),
        Syntax::ScheduleWithSeconds => Ok(apiserver::internal::check_schedule(text, true)?),
        Syntax::Regex => Ok(gostd::regexp::Regexp::new(text).map(drop)?),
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

/// The comments, strings and numbers of PromQL that the parser treats differently from Prometheus.
static PROMQL_LITERALS: LazyLock<Option<Regexp>> = LazyLock::new(|| {
    Regexp::new(r#"#.*|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|`[^`]*`|\b(?i:nan\b|inf\b|0x[0-9a-f]+|[0-9][0-9.]*e[+-]?[0-9]+|[0-9]{10,})"#).ok()
});

fn promql(text: &str) -> Result<(), Malformed> {
    // It compiles matchers as Rust's regular expressions, and panics on a huge duration.
    let (mut plain, mut end) = (String::new(), 0);
    for range in PROMQL_LITERALS
        .iter()
        .flat_map(|it| it.find_all(text.as_bytes(), -1))
    {
        let replacement = match text.as_bytes()[range.start] {
            b'#' => "",
            b'"' | b'\'' | b'`' => "\"x\"",
            _ => "1",
        };
        plain.extend([&text[end..range.start], replacement]);
        end = range.end;
    }

    let plain = (plain + &text[end..]).replace("holt_winters", "double_exponential_smoothing");
    if plain
        .split_whitespace()
        .flat_map(|it| it.split(|c: char| !c.is_alphanumeric() && c != '_'))
        .count()
        > MAX_TOKENS
    {
        return Ok(());
    }

    let result = std::panic::catch_unwind(|| promql_parser::parser::parse(&plain).map(drop));
    Ok(result.unwrap_or(Ok(()))?)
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
