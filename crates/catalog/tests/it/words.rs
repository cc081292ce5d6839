//! Checks the lists of words that several crates guess from.

use catalog::internal::Catalog;
use kubeapi::internal::words;

#[test]
fn each_list_matches_its_example_but_not_its_counterexample() {
    let all = [
        words::RETIRED_DIRECTORIES,
        words::LAYOUT_WORDS,
        words::SHARED_DIRECTORIES,
        words::IDLE_CLUSTERS,
        words::YAML_FILES,
        words::DOCUMENT_FILES,
        words::PRIVATE_DOMAINS,
        words::IDENTITY_KEYS,
        words::CREDENTIAL_KEYS,
        words::SWITCHES,
        words::OFF_VALUES,
        words::OPT_OUTS,
        words::METRICS_PORTS,
    ];
    let source = include_str!("../../../kubeapi/src/internal/words.rs");
    assert_eq!(
        all.len(),
        source.matches(": WordList =").count(),
        "add each new list to this test"
    );

    for list in all {
        assert!(list.matches(list.example), "{list:?}");
        assert!(!list.matches(list.counterexample), "{list:?}");
    }
}

#[test]
fn the_catalog_tells_products_from_their_neighbours() {
    let catalog = Catalog::default();

    assert!(catalog.is_ingress_proxy("k8s.io/ingress-nginx"));
    assert!(!catalog.is_ingress_proxy("ingress.k8s.aws/alb"));

    assert!(catalog.injects_sidecar("linkerd.io/inject"));
    assert!(!catalog.injects_sidecar("prometheus.io/scrape"));

    assert!(catalog.is_dns_cache("node-local-dns"));
    assert!(!catalog.is_dns_cache("kube-dns"));

    assert!(catalog.generates_certificates("kube-webhook-certgen:v1"));
    assert!(!catalog.generates_certificates("cert-manager-controller:v1"));

    assert!(catalog.is_health_port(8081));
    assert!(!catalog.is_health_port(8080));
}
