//! Finds the hosts in a value, and what they resolve to.

use std::net::Ipv4Addr;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use yaml::Node;

use super::Inference;
use crate::strings::{Host, Hosts, hosts};
use crate::unknown::Cause;

/// The owner of a host name.
pub(super) enum Destination {
    ApiServer,
    /// A Service, or the custom resource that creates it, with the port if that is known.
    Manifest(usize, Option<u16>),
    /// The pod itself, or no host at all.
    Local,
    Unknown(Cause),
}

/// Returns the hosts in a value of a ConfigMap or Secret.
pub(super) fn stored_hosts(key: &str, value: &Node, is_encoded: bool, needs_hints: bool) -> Hosts {
    let text = value.as_str().unwrap_or_default();
    let decoded = is_encoded.then(|| BASE64_STANDARD.decode(text.trim()));
    let mut found = match &decoded {
        Some(Ok(bytes)) => hosts(key, &String::from_utf8_lossy(bytes), needs_hints),
        _ => hosts(key, text, needs_hints),
    };

    found.is_partial |= value.unknown || matches!(decoded, Some(Err(_)));
    found
}

impl Inference<'_> {
    /// Looks up a host as the pods of the namespace `own` do.
    pub(super) fn resolve(&self, host: &Host, own: &str) -> Destination {
        let (namespace, name, is_qualified) = host.service(own);
        if (name, namespace) == ("kubernetes", "default") {
            return Destination::ApiServer;
        }

        let is_short = !host.name.contains('.');
        let mut target = self.find("Service", namespace, name);
        if target.is_none() && !is_qualified && !is_short {
            // The pods behind a headless Service are also reachable as `pod.service`.
            target = self.headless_service(namespace, own);
        }

        let Some(target) = target else {
            return if !is_remote(&host.name) {
                Destination::Local
            } else if is_short || is_qualified {
                Destination::Unknown(Cause::Unresolved)
            } else {
                Destination::Unknown(Cause::ExternalHost)
            };
        };

        // The ports of a Service that an operator creates cannot be checked.
        let Some(service) = self.services.get(&target) else {
            return Destination::Manifest(target, host.port);
        };

        // `redis:7` is an image.
        let has_port = |number: &u16| service.ports.iter().any(|port| port.port == *number);
        let is_image = host.scheme.is_none()
            && is_short
            && !service.is_headless
            && host.port.is_some_and(|port| !has_port(&port));
        if is_image {
            return Destination::Local;
        }

        Destination::Manifest(target, host.port.or(host.effective_port().filter(has_port)))
    }

    /// Returns the manifest of the headless Service at `service` or `service.namespace`.
    fn headless_service(&self, address: &str, own: &str) -> Option<usize> {
        let (name, namespace) = address.split_once('.').unwrap_or((address, own));
        let found = self.find("Service", namespace, name)?;
        self.services.get(&found)?.is_headless.then_some(found)
    }
}

/// Whether a name can be that of another machine. A key such as `BIND_ADDRESS` or `ENABLE_SERVER`
/// also yields loopback addresses, numbers and booleans.
fn is_remote(name: &str) -> bool {
    match name.parse::<Ipv4Addr>() {
        Ok(address) => !address.is_loopback() && !address.is_unspecified(),
        Err(_) => {
            name.contains(char::is_alphabetic) && !matches!(name, "localhost" | "true" | "false")
        }
    }
}
