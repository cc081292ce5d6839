//! IP addresses, CIDRs and ports.

use std::net::{IpAddr, Ipv4Addr};

use crate::field::Field;
use crate::names;

pub(crate) const PROTOCOLS: &[&str] = &["SCTP", "TCP", "UDP"];
/// The release that enables the `StrictIPCIDRValidation` feature gate.
const STRICT: u16 = 36;

fn parse_decimal(text: &str) -> Option<u8> {
    text.parse().ok().filter(|_| !text.starts_with('+'))
}

/// Parses an address, allowing leading zeros in IPv4.
pub(crate) fn parse_ip(text: &str) -> Option<IpAddr> {
    text.parse().ok().or_else(|| {
        let octets: Vec<u8> = text.split('.').map(parse_decimal).collect::<Option<_>>()?;
        Some(Ipv4Addr::from(<[u8; 4]>::try_from(octets).ok()?).into())
    })
}

fn check_strict(field: Field, text: &str) {
    match text.parse::<IpAddr>() {
        _ if !field.since(STRICT) => {}
        Err(_) => field.invalid("must not have leading 0s"),
        Ok(ip) if ip != ip.to_canonical() => {
            field.invalid("must not be an IPv4-mapped IPv6 address")
        }
        Ok(_) => {}
    }
}

pub(crate) fn check_ip(field: Field) -> Option<IpAddr> {
    let text = field.text()?;
    let ip = parse_ip(text);
    match ip {
        Some(_) => check_strict(field, text),
        None => field.invalid("must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"),
    }
    ip.map(|ip| ip.to_canonical())
}

/// Checks an address to which a Service routes traffic.
pub(crate) fn check_routable_ip(field: Field) {
    let Some(ip) = check_ip(field) else { return };
    let is_link_local = match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    };
    if ip.is_unspecified() {
        field.invalid(format_args!("may not be unspecified ({ip})"));
    } else if ip.is_loopback() {
        field.invalid("may not be in the loopback range (127.0.0.0/8, ::1/128)");
    } else if is_link_local {
        field.invalid("may not be in the link-local range (169.254.0.0/16, fe80::/10)");
    }
}

/// A network. IPv4 is mapped into IPv6.
#[derive(Clone, Copy)]
pub(crate) struct Cidr {
    address: u128,
    prefix: u32,
}

impl Cidr {
    fn parse(text: &str) -> Option<Self> {
        let (ip, prefix) = text.split_once('/')?;
        let (ip, offset) = match parse_ip(ip)? {
            IpAddr::V4(ip) => (ip.to_ipv6_mapped(), 96),
            IpAddr::V6(ip) => (ip, 0),
        };
        let prefix = u32::from(parse_decimal(prefix)?) + offset;
        (prefix <= 128).then_some(Cidr {
            address: ip.into(),
            prefix,
        })
    }

    pub fn strictly_contains(self, other: Self) -> bool {
        self.prefix < other.prefix && (self.address ^ other.address).leading_zeros() >= self.prefix
    }
}

pub(crate) fn check_cidr(field: Field) -> Option<Cidr> {
    check_cidr_text(field, field.text()?)
}

/// Checks a CIDR that may have surrounding whitespace.
pub(crate) fn check_padded_cidr(field: Field) -> Option<Cidr> {
    check_cidr_text(field, field.text()?.trim())
}

fn check_cidr_text(field: Field, text: &str) -> Option<Cidr> {
    let Some(cidr) = Cidr::parse(text) else {
        field.invalid("must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)");
        return None;
    };
    check_strict(field, text.split_once('/')?.0);
    if field.since(STRICT) && cidr.address.trailing_zeros() < 128 - cidr.prefix {
        field.invalid("must not have bits set beyond the prefix length");
    }
    Some(cidr)
}

pub(crate) fn check_port(port: Field) {
    port.between(1, 65535);
}

/// Checks a port for which 0 means unset.
pub(crate) fn check_optional_port(port: Field) {
    if port.is_nonzero() {
        check_port(port);
    }
}

pub(crate) fn check_port_or_name(port: Field) {
    check_port(port);
    port.if_set().syntax(names::port_name);
}
