//! The products whose traffic differs from what their manifests suggest.

use crate::catalog::Catalog;

impl Catalog {
    /// Whether the controller of an IngressClass proxies traffic in its own pods.
    pub fn is_ingress_proxy(&self, controller: &str) -> bool {
        let controller = controller.to_ascii_lowercase();
        self.table(|it| &it.ingress_proxies)
            .any(|part| controller.contains(part.as_str()))
    }

    /// Whether a label or annotation adds a proxy or an agent to pods.
    pub fn injects_sidecar(&self, key: &str) -> bool {
        let key = key.to_ascii_lowercase();
        self.table(|it| &it.sidecar_injectors)
            .any(|part| key.contains(part.as_str()))
    }

    /// Whether the value of a label marks a DNS cache that runs on each node.
    pub fn is_dns_cache(&self, label: &str) -> bool {
        self.table(|it| &it.dns_caches)
            .any(|end| label.ends_with(end.as_str()))
    }

    /// Whether an image creates a certificate, so that its hosts are the names in it.
    pub fn generates_certificates(&self, image: &str) -> bool {
        self.table(|it| &it.certificate_generators)
            .any(|part| image.contains(part.as_str()))
    }

    /// Whether a widely used program serves health checks on a port without any setting.
    pub fn is_health_port(&self, port: u16) -> bool {
        self.table(|it| &it.health_ports).any(|own| *own == port)
    }
}
