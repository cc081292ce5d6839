//! Functions that depend on randomness, the clock or the network. They return deterministic
//! placeholders unless the system's random source is enabled.

use std::cell::RefCell;

use gotmpl::time::Time;
use gotmpl::value::{Str, Type};
use gotmpl::{Context, Failure, Functions, Site, Value};

use super::{Rendering, TEXT, charged_string, entropy, limits, trace};

/// A log of calls to nondeterministic functions.
#[derive(Debug, Default)]
pub struct Unstable(RefCell<Vec<(&'static str, Site)>>);

impl Unstable {
    /// Returns the function names and call sites.
    pub fn calls(&self) -> Vec<(&'static str, Site)> {
        self.0.borrow().clone()
    }
}

pub(super) fn record(cx: &mut Context<'_>, name: &'static str) {
    if let Some(host) = cx.host::<Rendering>() {
        let call = (name, cx.site());
        let mut calls = host.unstable.0.borrow_mut();
        if !calls.contains(&call) {
            calls.push(call);
        }
    }
}

/// Whether placeholders are independent of the call site.
pub(super) fn is_uniform(cx: &Context<'_>) -> bool {
    cx.host::<Rendering>().is_some_and(|host| host.uniform)
}

/// Returns the placeholder seed for the call site, which is empty in uniform mode.
pub(super) fn call_site(cx: &Context<'_>) -> String {
    if is_uniform(cx) {
        String::new()
    } else {
        let site = cx.site();
        let again = if is_again(cx) { "again " } else { "" };
        format!("{again}{} {}", site.text, site.at)
    }
}

/// Whether this is the second run, whose placeholders differ from those of the first.
pub(super) fn is_again(cx: &Context<'_>) -> bool {
    cx.host::<Rendering>().is_some_and(|host| host.again)
}

/// Returns the current time. Its placeholder is the start of 2025; in a second run, the day,
/// hour, minute and second all differ.
pub(super) fn now(cx: &mut Context<'_>) -> Time {
    record(cx, "now");
    if entropy::is_enabled(cx) {
        let now = jiff::Timestamp::now();
        return Time::from_unix(now.as_second(), 0).add(now.subsec_nanosecond().into());
    }
    let later = match is_again(cx) {
        // A traced run also differs in the year and the month.
        true if trace::is_enabled(cx) => 35_560_000,
        true => 1_000_000,
        false => 0,
    };
    Time::from_unix(1_735_689_600 + later, 0)
}

/// Returns characters from `alphabet`. Placeholders are seeded by the call site.
fn letters(
    cx: &mut Context<'_>,
    name: &'static str,
    alphabet: &[u8],
    count: i64,
) -> Result<Vec<u8>, Failure> {
    record(cx, name);
    let count = usize::try_from(count).unwrap_or_default();
    cx.charge(count)?;
    if entropy::is_enabled(cx) {
        return entropy::letters(alphabet, count);
    }

    let site = cx.site();
    let mut state = 0xcbf2_9ce4_8422_2325u64 ^ u64::from(is_again(cx));
    let uniform = cx.host::<Rendering>().is_some_and(|host| host.uniform);
    let call_site = site.text.bytes().chain(site.at.to_le_bytes());
    for byte in call_site.filter(|_| !uniform) {
        state = (state ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    }

    let mut next = || {
        state = state
            .wrapping_mul(0x5851_f42d_4c95_7f2d)
            .wrapping_add(0x1405_7b7e_f767_814f);
        let at = usize::try_from(state >> 33).unwrap_or_default() % alphabet.len().max(1);
        alphabet.get(at).copied().unwrap_or(b'x')
    };
    Ok((0..count).map(|_| next()).collect())
}

pub(super) const ALPHA: &[u8] = b"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
pub(super) const ALPHANUMERIC: &[u8] =
    b"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";

/// Returns `range` as an alphabet. Placeholders are alphanumeric, so that they never break YAML.
fn byte_range(cx: &Context<'_>, range: std::ops::RangeInclusive<u8>) -> Vec<u8> {
    if entropy::is_enabled(cx) {
        range.collect()
    } else {
        ALPHANUMERIC.to_vec()
    }
}

pub(super) fn add(all: &mut Functions) {
    let words: [(&'static str, &'static [u8]); 3] = [
        ("randAlphaNum", ALPHANUMERIC),
        ("randAlpha", ALPHA),
        ("randNumeric", b"0123456789"),
    ];
    for (name, alphabet) in words {
        all.add(name, &[Type::INT], move |cx, args| {
            let text = letters(cx, name, alphabet, args.int(0))?;
            charged_string(cx, text)
        });
    }

    all.add("randAscii", &[Type::INT], |cx, args| {
        let text = letters(cx, "randAscii", &byte_range(cx, b' '..=b'~'), args.int(0))?;
        charged_string(cx, text)
    });
    all.add("randBytes", &[Type::INT], |cx, args| {
        use base64::Engine as _;
        let bytes = letters(cx, "randBytes", &byte_range(cx, 0..=u8::MAX), args.int(0))?;
        charged_string(cx, base64::engine::general_purpose::STANDARD.encode(bytes))
    });

    all.add("randInt", &[Type::INT, Type::INT], |cx, args| {
        record(cx, "randInt");
        let (min, max) = (args.int(0), args.int(1));
        match min < max {
            true if entropy::is_enabled(cx) => {
                let offset = entropy::below(max.abs_diff(min))?;
                Ok(Value::int(min.wrapping_add_unsigned(offset)))
            }
            true if is_again(cx) && trace::is_enabled(cx) => Ok(Value::int(max - 1)),
            true if is_again(cx) => Ok(Value::int(min + i64::from(min + 1 < max))),
            true => Ok(Value::int(min)),
            false => Err("invalid argument to Intn".into()),
        }
    });

    all.add("uuidv4", &[], |cx, _| {
        let digits = letters(cx, "uuidv4", b"0123456789abcdef", 30)?;
        let text = String::from_utf8_lossy(&digits).into_owned();
        let part = |from: usize, to: usize| text.get(from..to).unwrap_or_default().to_owned();

        let variant = if entropy::is_enabled(cx) {
            8 + entropy::below(4)?
        } else {
            0xa
        };
        let text = format!(
            "{}-{}-4{}-{variant:x}{}-{}",
            part(0, 8),
            part(8, 12),
            part(12, 15),
            part(15, 18),
            part(18, 30)
        );
        charged_string(cx, text)
    });

    all.add("shuffle", &[TEXT], |cx, args| {
        record(cx, "shuffle");
        limits::check_count(args.bytes(0).len())?;
        let mut characters: Vec<char> = args.text(0).chars().collect();
        if entropy::is_enabled(cx) {
            entropy::shuffle(&mut characters)?;
        } else if is_again(cx) && !characters.is_empty() {
            characters.rotate_left(1);
        }
        charged_string(cx, String::from_iter(characters))
    });

    all.add("getHostByName", &[TEXT], |_, _| {
        Ok(Value::String(Str::EMPTY))
    });
}
