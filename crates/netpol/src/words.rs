//! The lists of words from which this crate guesses what a setting, a port or a label means.
//!
//! `tests/it/words.rs` checks the example and the counterexample of each list.

use catalog::internal::{Position, WordList};

/// The endings of variable and flag names whose value is a host.
pub(crate) const HOST_KEYS: WordList = WordList {
    words: &[
        "host",
        "hostname",
        "addr",
        "address",
        "server",
        "servers",
        "endpoint",
        "endpoints",
        "brokers",
    ],
    position: Position::End,
    ignores_case: true,
    example: "DB_HOST",
    counterexample: "HOST_PATH",
};

/// Common public top-level domains, other than those of countries.
pub(crate) const DOMAINS: WordList = WordList {
    words: &[
        "com", "net", "org", "edu", "gov", "mil", "int", "info", "biz", "app", "dev", "cloud",
        "tech", "xyz", "online", "site", "email", "services", "systems", "network", "host", "link",
        "pro", "aws", "goog", "google", "azure", "example",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "com",
    counterexample: "yaml",
};

/// File extensions of two letters that are no top-level domain.
pub(crate) const EXTENSIONS: WordList = WordList {
    words: &[
        "js", "ts", "rb", "go", "db", "gz", "xz", "cs", "kt", "ex", "hs", "pb", "ui", "rc",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "js",
    counterexample: "de",
};

/// File extensions that are also the domain of a country.
pub(crate) const AMBIGUOUS_EXTENSIONS: WordList = WordList {
    words: &[
        "sh", "py", "pl", "pm", "rs", "md", "so", "cc", "tf", "ml", "mk", "cf", "in", "ps", "pt",
        "bz",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "sh",
    counterexample: "uk",
};

/// The first labels of Java packages.
pub(crate) const PACKAGE_ROOTS: WordList = WordList {
    words: &["com", "org", "net", "io", "java", "javax"],
    position: Position::Whole,
    ignores_case: false,
    example: "org",
    counterexample: "www",
};

/// Words in the names of the settings of cloud SDKs, whose endpoints are built in.
pub(crate) const CLOUD_WORDS: WordList = WordList {
    words: &[
        "aws", "s3", "sqs", "sns", "dynamodb", "azure", "gcp", "gcs", "gcloud", "cloudsdk",
        "bucket",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "s3",
    counterexample: "redis",
};

/// Such settings that have no word of their own.
pub(crate) const CLOUD_NAMES: WordList = WordList {
    words: &["google_cloud", "google_application_credentials"],
    position: Position::Anywhere,
    ignores_case: false,
    example: "google_cloud_project",
    counterexample: "google_analytics_id",
};

/// Parts of the names of settings whose address is only compared with others.
pub(crate) const UNCALLED_KEYS: WordList = WordList {
    words: &["allowed", "audience", "cors", "origins", "trusted"],
    position: Position::Anywhere,
    ignores_case: true,
    example: "CORS_ORIGIN",
    counterexample: "API_URL",
};

/// Parts of the names of settings whose external address is for browsers.
pub(crate) const LINK_KEYS: WordList = WordList {
    words: &[
        "app_url", "callback", "docs", "domain", "external", "icon", "link", "logo", "origin",
        "public", "redirect", "root",
    ],
    position: Position::Anywhere,
    ignores_case: true,
    example: "PUBLIC_URL",
    counterexample: "SMTP_HOST",
};

/// Parts of the keys whose values are the names in a certificate, or of an image.
pub(crate) const NON_HOST_KEYS: WordList = WordList {
    words: &["dnsnames", "commonname", "image"],
    position: Position::Anywhere,
    ignores_case: true,
    example: "dnsNames",
    counterexample: "url",
};

/// The endings of the keys under which proxies name a Service.
pub(crate) const SERVICE_KEYS: WordList = WordList {
    words: &[
        "service",
        "services",
        "servicename",
        "serviceref",
        "backend",
        "backends",
        "backendrefs",
    ],
    position: Position::End,
    ignores_case: true,
    example: "serviceName",
    counterexample: "serviceAccountName",
};

/// The endings of the keys of a Secret that accompany an address, but contain none.
pub(crate) const LOGIN_KEYS: WordList = WordList {
    words: &[
        "password", "passwd", "pass", "user", "username", ".crt", ".key", ".pem",
    ],
    position: Position::End,
    ignores_case: true,
    example: "DB_PASSWORD",
    counterexample: "DATABASE_URL",
};

/// Parts of the keys of a Secret that give access to an API, whose address may be built in.
pub(crate) const API_KEYS: WordList = WordList {
    words: &["token", "api", "access", "credential", "client", "license"],
    position: Position::Anywhere,
    ignores_case: true,
    example: "GITHUB_TOKEN",
    counterexample: "SESSION_SECRET",
};

/// The endings of the keys with the names that a route, a certificate or a program serves.
pub(crate) const SERVED_KEYS: WordList = WordList {
    words: &["hosts", "hostnames", "dnsnames", "domain"],
    position: Position::End,
    ignores_case: true,
    example: "dnsNames",
    counterexample: "hostNetwork",
};

/// The hosts with which a program listens for other pods.
pub(crate) const WILDCARD_HOSTS: WordList = WordList {
    words: &["", "0.0.0.0", "[::]", "*", "+", "$(POD_IP)"],
    position: Position::Whole,
    ignores_case: false,
    example: "0.0.0.0",
    counterexample: "db.shop",
};

/// The hosts that only the pod itself can reach.
pub(crate) const LOOPBACK_HOSTS: WordList = WordList {
    words: &["127.0.0.1", "localhost", "[::1]"],
    position: Position::Whole,
    ignores_case: false,
    example: "localhost",
    counterexample: "0.0.0.0",
};

/// The lowercase names of settings with an address on which a program listens.
pub(crate) const LISTEN_SETTINGS: WordList = WordList {
    words: &["listen", "bind", "addr"],
    position: Position::Anywhere,
    ignores_case: false,
    example: "--listen-address",
    counterexample: "db_host",
};

/// The lowercase names of settings with the port of another host.
pub(crate) const REMOTE_SETTINGS: WordList = WordList {
    words: &[
        "_service_",
        "backend",
        "database",
        "db_",
        "external",
        "remote",
        "target",
        "upstream",
    ],
    position: Position::Anywhere,
    ignores_case: false,
    example: "auth_service_port",
    counterexample: "service_port",
};

/// The endings of the lowercase keys whose values are namespaces.
pub(crate) const NAMESPACE_KEYS: WordList = WordList {
    words: &["namespace", "namespaces", "namespaceoverride"],
    position: Position::End,
    ignores_case: false,
    example: "watch_namespace",
    counterexample: "namespaceselector",
};

/// The slips at the start of a URL. A host must follow directly.
pub(crate) const BROKEN_SCHEMES: WordList = WordList {
    words: &[
        "http//",
        "https//",
        "http:/",
        "https:/",
        "http:://",
        "https:://",
        "http:///",
        "https:///",
        "htp://",
        "htps://",
        "htttp://",
        "htttps://",
        "httpss://",
        "ttp://",
        "ttps://",
        "hhttp://",
        "hhttps://",
        "http://http://",
        "http://https://",
        "https://http://",
        "https://https://",
    ],
    position: Position::Start,
    ignores_case: false,
    example: "https//example.org",
    counterexample: "h2c://example.org",
};
