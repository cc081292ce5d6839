//! Finds the reasons why Flux may be able to fetch what this run cannot.

use std::net::IpAddr;

use ecow::eco_format;
use kubeapi::internal::words::PRIVATE_DOMAINS;
use model::internal::{Difference, Protocol, is_template_url};
use model::{Component, Object, Problem};
use yaml::{Node, SourceMap};

use crate::heuristics::words::{CONTROLLER_SETTINGS, ROUTE_KINDS};
use crate::inputs::mirror::FailedRequest;
use crate::inputs::mirror::url::{canonical_url, host_name};
use crate::objects::source::definition::SourceDefinition;

/// The fields of a source with which Flux authenticates.
const CREDENTIALS: [&str; 4] = ["secretRef", "serviceAccountName", "certSecretRef", "sts"];

/// The cluster in which Flux sends a request.
pub(super) struct Requester<'a> {
    pub components: &'a [Component],
    pub cluster: &'a str,
    pub source_map: &'a SourceMap,
    /// The sources whose settings may apply to the request. A remote base has none.
    pub sources: &'a [SourceDefinition],
    /// The controller that sends it.
    pub controller: &'static str,
}

impl Requester<'_> {
    /// Returns the first reason why Flux may get another answer.
    pub fn difference(&self, failed: &FailedRequest) -> Option<Difference> {
        if self.has_uncertain_address(failed) {
            return Some(Difference::Address);
        }
        if let Some(difference) = self.sources.iter().find_map(of_source) {
            return Some(difference);
        }

        if failed.has_login || failed.protocol == Protocol::Ssh {
            return Some(Difference::Credentials("the URL needs a login".into()));
        }
        if failed.error.is_rewritten {
            let reason = "`sources.mirrors` replaces the URL that Flux requests";
            return Some(Difference::Server(reason.into()));
        }

        let address = canonical_url(&failed.url);
        let host = host_name(&address);
        if is_private(host) {
            return Some(Difference::Server(
                "the host is in a private network".into(),
            ));
        }

        let appliers = self.components.iter();
        let mut objects = appliers
            .filter(|it| it.cluster == self.cluster)
            .flat_map(Component::objects);
        objects.find_map(|object| self.of_object(object, host))
    }

    /// Whether the address may be another one when Flux sees it.
    pub fn has_uncertain_address(&self, failed: &FailedRequest) -> bool {
        let url = &failed.url;
        url.contains(['$', '{'])
            || yaml::unknown::contains(url)
            || is_template_url(url)
            || self.sources.iter().any(|it| self.lacks_variable(it))
    }

    /// Whether a variable in a source's address may be defined outside the repository.
    fn lacks_variable(&self, source: &SourceDefinition) -> bool {
        let object = &source.object;
        let fields = ["url", "endpoint", "bucketName"].into_iter();
        let mut nodes = fields.filter_map(|field| object.node.path(&["spec", field]));
        if !nodes.any(|node| self.is_substituted(node)) {
            return false;
        }
        let is_undefined = |problem: &Problem| matches!(problem, Problem::UndefinedVariable { object: user, .. } if *user == object.identity);
        self.components.iter().any(|owner| {
            let lacks_source = owner.variable_sources().len() > owner.substitutes_from.len();
            let mut objects = owner.objects().iter();
            owner.problems.iter().any(is_undefined)
                || lacks_source && objects.any(|it| it.identity == object.identity)
        })
    }

    fn is_substituted(&self, node: &Node) -> bool {
        let written = || {
            let span = self.source_map.location(node.span)?.span;
            let file = self.source_map.get(span.file)?;
            let text = file.text.get(span.start as usize..span.end as usize)?;
            Some(text.contains("${"))
        };
        written().unwrap_or(true)
    }

    /// Returns the difference that an object of the cluster makes for requests to a host.
    fn of_object(&self, object: &Object, host: &str) -> Option<Difference> {
        let identity = &object.identity;
        let (kind, name) = (identity.kind.as_str(), identity.name.as_str());
        let has = |word: &str| mentions(&object.node, word);
        let serves_host = match kind {
            "Service" => host == format!("{name}.{}", identity.namespace),
            "ConfigMap" => name.starts_with("coredns") && has(host),
            kind => ROUTE_KINDS.matches(kind) && has(host),
        };
        if serves_host {
            let reason = eco_format!("`{identity}` serves that host");
            return Some(Difference::Server(reason));
        }

        let configures_controller = match kind {
            "Deployment" => name.contains(self.controller),
            "FluxInstance" => true,
            "HelmRelease" => name.contains("flux"),
            _ => false,
        };
        if configures_controller && CONTROLLER_SETTINGS.words.iter().copied().any(has) {
            let reason = eco_format!("`{identity}` may give Flux a login or a proxy");
            return Some(Difference::Credentials(reason));
        }

        let mutates =
            kind.starts_with("Mutating") || identity.group == "kyverno.io" && has("mutate");

        // Without its last letter, a kind also matches its plural.
        let matches = |source: &SourceDefinition| {
            has(&source.key.kind.trim_end_matches('y').to_ascii_lowercase())
        };
        (mutates && self.sources.iter().any(matches))
            .then(|| Difference::Credentials(eco_format!("`{identity}` may change the source")))
    }
}

/// Returns the difference that a source's own fields make.
fn of_source(source: &SourceDefinition) -> Option<Difference> {
    let spec = source.object.node.get("spec")?;
    let is_set = |field: &str| spec.get(field).is_some_and(|it| !it.is_null());
    let has_provider = !matches!(spec.str_at(&["provider"]), None | Some("" | "generic"));
    let field = CREDENTIALS.into_iter().find(|field| is_set(field));
    if let Some(field) = field.or(has_provider.then_some("provider")) {
        let reason = eco_format!("the source has `{field}`");
        return Some(Difference::Credentials(reason));
    }
    is_set("proxySecretRef").then(|| Difference::Server("the source has `proxySecretRef`".into()))
}

/// Whether a host may be another machine in the cluster's network than in this one.
///
/// Loopback is not: for Flux it is the controller's own pod, which serves no source.
fn is_private(host: &str) -> bool {
    match host.trim_matches(['[', ']']).parse() {
        Ok(IpAddr::V4(ip)) => {
            let is_shared = matches!(ip.octets(), [100, 64..=127, ..]);
            ip.is_private() || ip.is_link_local() || is_shared
        }
        Ok(IpAddr::V6(ip)) => ip.is_unique_local() || ip.is_unicast_link_local(),
        Err(_) => match host.trim_end_matches('.').rsplit_once('.') {
            Some((_, domain)) => domain == "svc" || PRIVATE_DOMAINS.matches(domain),
            None => host != "localhost",
        },
    }
}

/// Whether a key or value contains a lower-case word, in any case.
fn mentions(node: &Node, word: &str) -> bool {
    let mut entries = node.entries().iter();
    node.text()
        .is_some_and(|text| text.as_str().to_ascii_lowercase().contains(word))
        || node.items().iter().any(|item| mentions(item, word))
        || entries.any(|entry| mentions(&entry.key, word) || mentions(&entry.value, word))
}

#[cfg(test)]
mod tests {
    use super::is_private;

    #[test]
    fn recognises_private_hosts() {
        for host in [
            "10.0.0.1",
            "100.64.0.1",
            "[fd00::1]",
            "museum",
            "a.b.svc",
            "nas.lan",
        ] {
            assert!(is_private(host), "{host}");
        }
        for host in ["192.0.2.1", "127.0.0.1", "localhost", "local.example.org"] {
            assert!(!is_private(host), "{host}");
        }
    }
}
