//! Infers the connections that a workload opens.

use std::net::Ipv4Addr;

use ecow::{EcoString, eco_format};
use netpol::{GapKind, Peer, Reason, Service};
use yaml::{Node, Span};

use crate::build::linked::Linked;
use crate::query::network::InferredNetwork;
use crate::types::host::{Host, hosts};
use crate::types::{ClusterResourceRef, Deployed, core_object, items_at, service_addresses};

impl InferredNetwork<'_> {
    pub(crate) fn add_outbound(&mut self, linked: &Linked<'_>) {
        for (at, workload) in self.objects.clone().into_iter().enumerate() {
            let mut client = Client {
                linked,
                inferred: self,
                at,
                workload,
            };
            client.scan_containers();
            client.scan_volumes();
            client.add_api_access();
        }
    }
}

struct Client<'c, 'a> {
    linked: &'c Linked<'c>,
    inferred: &'c mut InferredNetwork<'a>,
    at: usize,
    workload: Deployed<'a>,
}

impl Client<'_, '_> {
    fn scan_containers(&mut self) {
        for container in self.workload.containers() {
            // The hosts of a certificate generator are the names in the certificate.
            if container
                .str_at(&["image"])
                .is_some_and(|image| image.contains("certgen"))
            {
                continue;
            }
            for variable in items_at(container, &["env"]) {
                if let Some(value) = variable.get("value") {
                    self.scan(variable.str_at(&["name"]).unwrap_or_default(), value);
                }
                if let Some(source) = variable.get("valueFrom") {
                    self.scan_source(source, "configMapKeyRef", "secretKeyRef");
                }
            }
            for source in items_at(container, &["envFrom"]) {
                self.scan_source(source, "configMapRef", "secretRef");
            }
            let mut flag = "";
            for argument in items_at(container, &["command"])
                .iter()
                .chain(items_at(container, &["args"]))
            {
                self.scan(flag, argument);
                flag = argument
                    .as_str()
                    .filter(|text| text.starts_with('-'))
                    .unwrap_or_default();
            }
        }
    }

    fn scan_volumes(&mut self) {
        for volume in self
            .workload
            .pod_spec()
            .into_iter()
            .flat_map(|spec| items_at(spec, &["volumes"]))
        {
            for source in items_at(volume, &["projected", "sources"])
                .iter()
                .chain([volume])
            {
                self.scan_source(source, "configMap", "secret");
            }
        }
    }

    fn scan_source(&mut self, source: &Node, config_field: &str, secret_field: &str) {
        if let Some(secret) = source.get(secret_field) {
            self.unknown("Secrets", secret.span);
        }
        let Some(reference) = source.get(config_field) else {
            return;
        };
        let name = reference.str_at(&["name"]).unwrap_or_default();
        let Some(config) =
            self.linked
                .find_object("", "", "ConfigMap", self.workload.namespace(), name)
        else {
            return self.unknown(
                &format!("the unrendered ConfigMap `{name}`"),
                reference.span,
            );
        };
        let selected = items_at(reference, &["items"]).iter().chain([reference]);
        let keys: Vec<_> = selected.filter_map(|item| item.str_at(&["key"])).collect();
        for entry in config.field(&["data"]).into_iter().flat_map(Node::entries) {
            let key = entry.key.as_str().unwrap_or_default();
            if keys.is_empty() || keys.contains(&key) {
                self.scan(key, &entry.value);
            }
        }
    }

    fn scan(&mut self, key: &str, value: &Node) {
        let text = value.as_str().unwrap_or_default();
        if value.unknown || yaml::unknown::contains_part(text) {
            self.unknown("unknown values", value.span);
        }
        let hosts = hosts(key, text);
        let is_found = |host: &Host<'_>| host.name.contains(".svc");
        if text.matches(".svc").count() > hosts.iter().filter(|host| is_found(host)).count() {
            self.unknown("templates", value.span);
        }
        for host in hosts
            .iter()
            .filter(|host| !yaml::unknown::contains_part(host.name))
        {
            self.add_host(host, value.span);
        }
    }

    fn add_host(&mut self, host: &Host<'_>, span: Span) {
        let own = self.workload.namespace();
        let address =
            service_addresses(host.name).find(|address| address.domain != "clusterset.local");
        let (name, namespace) = match address {
            Some(address) => (address.name, address.namespace),
            None => host.name.split_once('.').unwrap_or((host.name, own)),
        };
        if (name, namespace) == ("kubernetes", "default") {
            return self
                .inferred
                .network
                .call_api_server(self.at, Reason::new("address of the API server", span));
        }
        let find = |namespace, name| {
            let found = self
                .linked
                .find_object("", "", "Service", namespace, name)?;
            Some(Service::from_object(&found.object.node))
        };
        // The pods behind a headless Service are also reachable as `pod.service`.
        let service = find(namespace, name).or_else(|| {
            find(own, namespace).filter(|service| {
                service.is_headless && address.is_none() && host.name.contains('.')
            })
        });
        let Some(service) = service else {
            return self.add_unresolved(host, address.is_some(), span);
        };
        let has_port = |number: &u16| service.ports.iter().any(|port| port.port == *number);
        // `redis:7` is an image.
        if host.scheme.is_none()
            && !host.name.contains('.')
            && host.port.is_some_and(|port| !has_port(&port))
        {
            return;
        }
        let default = match host.scheme {
            Some("http") => Some(80),
            Some("https") => Some(443),
            _ => None,
        };
        let reason = Reason::new(
            eco_format!(
                "address of Service `{}/{}`",
                service.namespace,
                service.name
            ),
            span,
        );
        self.inferred.network.call(
            Peer::Workload(self.at),
            &service,
            host.port.or(default.filter(has_port)),
            reason,
        );
    }

    fn add_unresolved(&mut self, host: &Host<'_>, is_service: bool, span: Span) {
        let name = host.name;
        let is_remote = match name.parse::<Ipv4Addr>() {
            Ok(address) => !address.is_loopback() && !address.is_unspecified(),
            Err(_) => {
                name.contains(char::is_alphabetic)
                    && !matches!(name, "localhost" | "true" | "false")
            }
        };
        let kind = if is_service || !name.contains('.') {
            GapKind::Unresolved
        } else {
            GapKind::ExternalHost
        };
        if is_remote {
            self.gap(
                kind,
                eco_format!("has no rule for `{name}`, which is not a rendered Service"),
                span,
            );
        }
    }

    fn add_api_access(&mut self) {
        let name = self.workload.pod_spec().and_then(|spec| {
            spec.get("serviceAccountName")
                .or(spec.get("serviceAccount"))
        });
        let account = ClusterResourceRef {
            cluster: EcoString::new(),
            item: core_object(
                "ServiceAccount",
                &self.workload.namespace().into(),
                name.and_then(Node::as_str).unwrap_or("default").into(),
            ),
        };
        if self.linked.exports.is_bound(&account) {
            let span = name.map_or(self.workload.span(&[]), |name| name.span);
            self.inferred.network.call_api_server(
                self.at,
                Reason::new("API server: the ServiceAccount has a role", span),
            );
            self.unknown("API objects", span);
        }
    }

    fn unknown(&mut self, source: &str, span: Span) {
        self.inferred.opaque.insert(self.at);
        self.gap(
            GapKind::UnknownValue,
            eco_format!("may read further addresses from {source}"),
            span,
        );
    }

    fn gap(&mut self, kind: GapKind, problem: EcoString, span: Span) {
        let network = &mut self.inferred.network;
        network.add_gap(
            kind,
            eco_format!("{} {problem}", network.workloads()[self.at]),
            span,
        );
    }
}
