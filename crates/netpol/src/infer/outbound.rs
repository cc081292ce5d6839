//! Infers the connections that workloads open, and finds the signs of further ones.

use std::rc::Rc;

use catalog::Keys;
use catalog::internal::stored_values;
use ecow::{EcoString, eco_format};
use kubeapi::internal::words::IDENTITY_KEYS;
use kubeapi::internal::workload::{Container, Pod, Source, Variable, Volume};
use yaml::{Node, Span};

use super::destination::{Destination, stored_hosts};
use super::references::settings;
use super::roles::{account, lists};
use super::{Activity, Inference, Origin, anyone, describe, own_dns_policy};
use crate::generate::Direction;
use crate::network::{Peer, Reason};
use crate::selector::{is_known, items};
use crate::service::Port;
use crate::strings::{Host, Hosts, hosts};
use crate::traffic::{End, Purpose};
use crate::unknown::Cause;
use crate::words::{API_KEYS, LOGIN_KEYS, UNCALLED_KEYS};

const KUBELET_PORT: u16 = 10250;

impl Inference<'_> {
    pub(super) fn add_outbound(&mut self) {
        self.activity = Some(Activity::new(Purpose::Address, Vec::new()));
        for at in 0..self.objects.len() {
            match self.pod(at) {
                Some(pod) => Client::new(self, at).scan_pod(pod),
                None => Client::new(self, at).scan_operand(),
            }
        }

        self.add_kubelet_clients();

        // The cluster's DNS servers ask others for the names that they do not know.
        for server in self.network.backends(&self.network.dns_service()) {
            if let Peer::Workload(at) = server {
                let span = self.manifest_of(at).node.span;
                let mut client = Client::new(self, at);
                client.add_resolvers(span);
                client.doubt(Cause::ExternalHost, "forwards DNS queries", span);
            }
        }
    }

    fn add_kubelet_clients(&mut self) {
        let is_kubelet =
            |resource: &str| matches!(resource, "nodes/metrics" | "nodes/stats" | "nodes/proxy");
        let clients = self
            .roles
            .holders(|rule| lists(rule, "resources", is_kubelet));

        for at in clients {
            let span = self.manifest_of(at).node.span;
            let reason = Reason::new("kubelets: its role allows it", span);
            let ports = vec![Port::tcp(KUBELET_PORT)];
            self.connect(Peer::Workload(at), anyone("the kubelets"), ports, &reason);
        }
    }
}

/// Scans one workload for the hosts that it calls.
struct Client<'c, 'a> {
    inference: &'c mut Inference<'a>,
    /// The index of the workload.
    at: usize,
    /// The port that another setting has for the next host.
    port: Option<u16>,
}

/// Returns the value of `DB_PORT` for the key `DB_HOST`.
fn port_beside<'a>(key: &str, lookup: impl Fn(&str) -> Option<&'a Node>) -> Option<u16> {
    let stem = key
        .strip_suffix("HOST")
        .or(key.strip_suffix("HOSTNAME"))
        .filter(|stem| !stem.is_empty())?;
    lookup(&format!("{stem}PORT"))?.text()?.parse().ok()
}

/// Whether a volume may keep what the program writes, such as addresses that a user entered.
fn is_persistent(volume: &Volume) -> bool {
    let is_transient = volume.projection().is_some()
        || volume.node.get("emptyDir").is_some()
        || volume.node.get("ephemeral").is_some();

    // A volume that has only a name is an `emptyDir`.
    !is_transient && volume.node.entries().len() > 1
}

impl<'c, 'a> Client<'c, 'a> {
    fn new(inference: &'c mut Inference<'a>, at: usize) -> Self {
        Client {
            inference,
            at,
            port: None,
        }
    }

    fn namespace(&self) -> &'a str {
        self.inference.resource_of(self.at).namespace
    }

    fn scan_operand(&mut self) {
        let object = self.inference.manifest_of(self.at).node;
        self.doubt(Cause::Operand, "is configured by its operator", object.span);

        let operand = self.inference.operands.get(&self.at);
        if operand.is_some_and(|operand| operand.calls_api_server) {
            let reason = Reason::new("API server: the operator's pods need it", object.span);
            self.record_api_access(&reason);
            self.inference.network.call_api_server(self.at, reason);
        }

        for (key, value) in settings(object) {
            self.scan(key, value);
        }
    }

    fn scan_pod(&mut self, pod: &'a Pod) {
        for container in pod.main_first() {
            self.scan_container(container);
        }

        let manifest = self.inference.manifest_of(self.at);
        let mut storage = items(manifest.node, &["spec", "volumeClaimTemplates"]).first();
        for volume in &pod.volumes {
            for source in &volume.sources {
                self.scan_source("", source);
            }

            // Inline CSI volumes mostly deliver secrets from a vault.
            if let Some(driver) = volume.node.get("csi") {
                self.doubt(Cause::Secret, "mounts a CSI volume", driver.span);
            } else if is_persistent(volume) {
                storage = storage.or(Some(&volume.node));
            }
        }

        self.add_api_access(pod);
        if let Some(policy) = own_dns_policy(pod) {
            self.add_resolvers(policy.span);
        }

        // The author of a package writes every address as an output, so none is hidden.
        if manifest.is_authored {
            return;
        }

        if let Some(volume) = storage {
            self.doubt(
                Cause::Storage,
                "may keep addresses in a volume",
                volume.span,
            );
        }
        if !self.has_address_of_another() {
            let text = "may have its addresses in its image";
            self.doubt(Cause::NoAddress, text, manifest.node.span);
        }
    }

    /// Whether the workload has an address that does not lead to its own pods.
    fn has_address_of_another(&self) -> bool {
        let inference = &*self.inference;
        let mut addressed = inference.addressed.range((self.at, 0)..(self.at + 1, 0));
        addressed.any(|(_, target)| !inference.servers(*target).contains(&self.at))
    }

    fn scan_container(&mut self, container: &'a Container) {
        // The hosts of a certificate generator are the names in the certificate.
        let image = container.node.str_at(&["image"]).unwrap_or_default();
        if self.inference.catalog.generates_certificates(image) {
            return;
        }

        for variable in &container.variables {
            self.scan_variable(variable, container);
        }
        for (_, source) in &container.inherited {
            self.scan_source("", source);
        }

        // A flag such as `--host` is the key of the argument after it.
        let mut flag = "";
        let handlers = container.handler_commands().flat_map(|(_, words)| words);
        for argument in container.arguments().chain(handlers) {
            self.scan_expanded(flag, argument, container);
            flag = argument
                .as_str()
                .filter(|text| text.starts_with('-'))
                .unwrap_or_default();
        }
    }

    fn scan_variable(&mut self, variable: &'a Variable, container: &'a Container) {
        let name = variable.name.as_str();

        // `NO_PROXY` lists the hosts that bypass a proxy, whether or not the program calls them.
        if let Some(value) = variable.node.get("value")
            && !name.eq_ignore_ascii_case("no_proxy")
        {
            self.port = port_beside(name, |key| {
                let other = container.variables.iter().find(|other| other.name == key)?;
                other.node.get("value")
            });
            self.scan_expanded(name, value, container);
        }

        if let Some(source) = &variable.source {
            self.scan_source(name, source);
        } else if let Some(source) = variable.node.get("valueFrom")
            && let Some(field) = source.str_at(&["fieldRef", "fieldPath"])
            && field.starts_with("status.hostIP")
        {
            let text = "reads the address of its node";
            self.doubt(Cause::ExternalHost, text, source.span);
        }
    }

    /// Scans the ConfigMap or Secret that a volume or a variable refers to. `variable` is empty
    /// unless the source is that of a single variable.
    fn scan_source(&mut self, variable: &'a str, source: &'a Source) {
        let (kind, name) = (source.kind, source.name.as_str());
        let span = source.node.span;
        let keys: Vec<_> = source
            .selectors()
            .filter_map(|item| item.str_at(&["key"]))
            .collect();
        let is_login = |key: &str| {
            kind == "Secret" && (LOGIN_KEYS.matches(key) || LOGIN_KEYS.matches(variable))
        };

        let found = self.inference.find(kind, self.namespace(), name);
        let producer = found.map(|at| (at, self.inference.resources[at]));

        // A custom resource may have a template of the object. Packages pass addresses through
        // outputs, so there a template permits nothing.
        if let Some((at, object)) = producer
            && self.inference.origin != Origin::Packages
            && !object.group.is_empty()
            && stored_values(object).next().is_some()
        {
            self.scan_stored(at, variable, &keys, is_login);
        }

        let shows_all_addresses = match producer {
            Some((at, object)) if object.group.is_empty() => {
                self.scan_stored(at, variable, &keys, is_login)
            }
            // The credentials of a database lead to that database.
            Some((at, _)) if !self.inference.servers(at).is_empty() => {
                let reason = Reason::new(eco_format!("its {kind} `{name}`"), span);
                self.inference.add_address(self.at, at, &reason);
                true
            }
            // Doubts matter only for generated policies.
            _ if self.inference.is_traffic => return,
            // The values are unknown, but the keys may show that none is an address.
            _ if !keys.is_empty() => keys.iter().all(|key| is_login(key)),
            Some((_, object)) => {
                let keys = self.inference.catalog.keys_of_created(object, name);
                matches!(keys, Keys::Known(keys) if keys.iter().all(|key| is_login(key)))
            }
            None => false,
        };

        if !shows_all_addresses {
            let cause = if kind == "Secret" {
                Cause::Secret
            } else {
                Cause::UnknownValue
            };
            let text = eco_format!("may get addresses from {kind} `{name}`");
            self.doubt(cause, text, span);
        }
    }

    /// Scans a rendered ConfigMap or Secret. Returns whether it shows all of its addresses.
    fn scan_stored(
        &mut self,
        at: usize,
        variable: &'a str,
        keys: &[&str],
        is_login: impl Fn(&str) -> bool,
    ) -> bool {
        self.inference.mounted.insert(at);
        let object = self.inference.resources[at];
        let is_secret = object.kind == "Secret";
        let needs_hints = !self.inference.is_traffic;

        // Something fills an empty one at run time.
        let mut shows_all =
            stored_values(object).next().is_some() && object.node.get("binaryData").is_none();

        for (position, stored) in stored_values(object).enumerate() {
            let is_selected = keys.is_empty() || keys.contains(&stored.key);
            if !is_selected || is_login(stored.key) {
                continue;
            }

            // Many workloads may mount the same large file.
            let name = if variable.is_empty() {
                stored.key
            } else {
                variable
            };
            let scan = || {
                Rc::new(stored_hosts(
                    name,
                    stored.value,
                    stored.is_encoded,
                    needs_hints,
                ))
            };
            let cached = self.inference.scanned.entry((at, position, name));
            let found = Rc::clone(cached.or_insert_with(scan));

            // The address that belongs to an API's token may be built into the program.
            if found.is_partial || (is_secret && API_KEYS.matches(name)) {
                shows_all = false;
            }

            // A port from a Secret must not appear in a finding.
            self.port = if is_secret {
                None
            } else {
                port_beside(stored.key, |key| {
                    Some(stored_values(object).find(|other| other.key == key)?.value)
                })
            };
            self.add_hosts(&found, is_secret, name, stored.value);
        }
        shows_all
    }

    /// Scans an argument or a variable, which may name the pod's namespace as `$(NAME)`.
    fn scan_expanded(&mut self, key: &str, value: &Node, container: &Container) {
        // A generated policy treats such an address as unknown, which allows more.
        let text = value.as_str().unwrap_or_default();
        if !self.inference.is_traffic || value.unknown || !text.contains("$(") {
            return self.scan(key, value);
        }

        let mut text = text.to_owned();
        for variable in &container.variables {
            let field = variable
                .node
                .str_at(&["valueFrom", "fieldRef", "fieldPath"]);
            if field == Some("metadata.namespace") {
                text = text.replace(&format!("$({})", variable.name), self.namespace());
            }
        }
        self.add_hosts(&hosts(key, &text, false), false, key, value);
    }

    fn scan(&mut self, key: &str, value: &Node) {
        let found = stored_hosts(key, value, false, !self.inference.is_traffic);
        if found.is_partial {
            let text = "may get addresses from an unknown value";
            self.doubt(Cause::UnknownValue, text, value.span);
        }

        self.add_hosts(&found, false, key, value);
    }

    fn add_hosts(&mut self, found: &Hosts, is_secret: bool, key: &str, value: &Node) {
        let port = self.port.take();

        // A generated policy errs on the side of allowing, and a finding on that of precision.
        let mut completed = None;
        if self.inference.is_traffic {
            if UNCALLED_KEYS.matches(key) {
                return;
            }
            completed = port.map(|port| found.with_port(port));
        }
        let found = completed.as_ref().unwrap_or(found);

        let (client, span) = (self.inference.objects[self.at], value.span);
        self.inference
            .record_calls(client, self.namespace(), found, is_secret, key, value);

        if found.has_hint {
            let text = "has a setting that suggests an external host or a cloud service";
            self.doubt(Cause::PossibleHost, text, span);
        }

        for host in &found.list {
            self.add_host(host, is_secret, span);
        }
    }

    fn add_host(&mut self, host: &Host, is_secret: bool, span: Span) {
        match self.inference.resolve(host, self.namespace()) {
            Destination::ApiServer => {
                let reason = Reason::new("address of the API server", span);
                self.inference.network.call_api_server(self.at, reason);
            }
            Destination::Manifest(target, port) => self.add_literal(target, port, span),
            Destination::Local => {}
            Destination::Unknown(cause) if is_secret => {
                self.doubt(cause, "calls a host that a Secret names", span)
            }
            Destination::Unknown(cause) => {
                let text = eco_format!("calls `{}`, which is not a known Service", host.name);
                self.doubt(cause, text, span);
            }
        }
    }

    fn add_literal(&mut self, target: usize, port: Option<u16>, span: Span) {
        let server = describe(self.inference.resources[target]);
        let reason = Reason::new(eco_format!("address of {server}"), span);

        if self.inference.origin == Origin::Packages {
            self.add_literal_of_package(target, port, &reason);
        } else {
            self.inference.addressed.insert((self.at, target));
            self.inference
                .call(&Peer::Workload(self.at), target, port, &reason);
        }
    }

    /// Handles a literal address in a package, where only an output normally permits traffic.
    fn add_literal_of_package(&mut self, target: usize, port: Option<u16>, reason: &Reason) {
        let inference = &mut *self.inference;
        if inference.addressed.contains(&(self.at, target)) || inference.is_exhausted() {
            return;
        }

        // Only these addresses cannot be read from a built-in output.
        let client = inference.manifest_of(self.at);
        let is_created_by_operator = !inference.services.contains_key(&target);
        let is_in_same_chart =
            !client.is_authored && client.unit == inference.manifests[target].unit;
        let is_permitted = is_created_by_operator
            || is_in_same_chart
            || inference.servers(target).contains(&self.at);

        let connections = inference.route(&Peer::Workload(self.at), target, port, reason);
        if !is_permitted && !connections.is_empty() {
            inference.unpermitted.extend(connections);
            return;
        }

        let manifest = inference.objects[self.at];
        inference.literals.push((manifest, target, reason.span));
        inference.add_address(self.at, target, reason);
    }

    fn add_api_access(&mut self, pod: &Pod) {
        let name = account(pod);
        let span = name
            .unwrap_or(self.inference.manifest_of(self.at).node)
            .span;

        if !self.inference.roles.is_bound(self.at) {
            let name = name.and_then(Node::as_str).unwrap_or("default");
            self.check_unbound_account(name, span);
            return;
        }

        // Without a mounted token the call is unlikely. A policy allows it, but its denial is no finding.
        let reason = Reason::new("API server: the ServiceAccount has a role", span);
        let automount = pod.spec.get("automountServiceAccountToken");
        if automount.and_then(Node::as_bool) != Some(false) {
            self.record_api_access(&reason);
        }

        self.inference.network.call_api_server(self.at, reason);
        self.doubt(Cause::Role, "may get addresses from the API server", span);
    }

    /// Looks for signs that a ServiceAccount without a rendered binding has permissions even so.
    fn check_unbound_account(&mut self, name: &str, span: Span) {
        let found = self
            .inference
            .find("ServiceAccount", self.namespace(), name);
        let manifest = found.map(|at| self.inference.manifests[at].node);
        let annotations = manifest.and_then(|node| node.path(&["metadata", "annotations"]));
        let mut keys = annotations
            .into_iter()
            .flat_map(Node::entries)
            .filter_map(|entry| entry.key.as_str());

        // Whatever creates a ServiceAccount outside the manifests may bind roles to it too.
        let is_external = found.is_none() && name != "default";

        if keys.any(|key| IDENTITY_KEYS.matches(key)) {
            self.doubt(Cause::ExternalHost, "has an identity in a cloud", span);
        } else if is_external || !is_known(name) {
            let text = "has a ServiceAccount whose roles are unknown";
            self.doubt(Cause::Role, text, span);
        }
    }

    fn record_api_access(&mut self, reason: &Reason) {
        let ports = vec![Port::tcp(443), Port::tcp(6443)];
        self.inference.add_flow(
            self.at,
            End::ApiServer,
            ports,
            Purpose::ApiServer,
            reason.clone(),
        );
    }

    fn add_resolvers(&mut self, span: Span) {
        let (from, to) = (Peer::Workload(self.at), anyone("upstream resolvers"));
        let udp = Port {
            protocol: "UDP".into(),
            ..Port::tcp(53)
        };
        self.inference.connect(
            from,
            to,
            vec![Port::tcp(53), udp],
            &Reason::new("upstream DNS", span),
        );
    }

    fn doubt(&mut self, cause: Cause, text: impl Into<EcoString>, span: Span) {
        self.inference
            .doubt(self.at, Direction::Egress, cause, text, span);
    }
}
