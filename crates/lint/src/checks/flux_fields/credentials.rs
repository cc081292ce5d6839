//! The keys that the controllers require in the Secrets and ConfigMaps of a Flux object.

use ecow::EcoString;
use link::{ClusterResourceRef, Deployed, Keys, ResourceRef};

use super::fault::Fault;
use super::object::{FluxObject, literal};
use crate::message::message;

const LOGIN: &str = "spec.secretRef";
const APP_ID: &str = "githubAppID";
const CLIENT_ID: &str = "githubAppClientID";
const GITHUB_ERROR: &str =
    "secretRef with github app data must be specified when provider is set to github";

// The second name of each is deprecated.
const AUTHORITY: [&str; 2] = ["ca.crt", "caFile"];
const CERTIFICATE: [&str; 2] = ["tls.crt", "certFile"];
const PRIVATE_KEY: [&str; 2] = ["tls.key", "keyFile"];

/// Checks the keys for one purpose.
type KeyCheck = fn(&Credentials<'_>) -> Option<Fault>;

/// The references of all kinds. The schemas decide which kind has which.
const REFERENCES: [(&str, KeyCheck); 10] = [
    (LOGIN, login),
    ("spec.certSecretRef", certificates),
    ("spec.proxySecretRef", proxy),
    ("spec.sts.secretRef", token_service),
    ("spec.sts.certSecretRef", certificates),
    ("spec.verify.secretRef", public_keys),
    ("spec.verify.trustedRootSecretRef", trusted_root),
    ("spec.decryption.secretRef", decryption_keys),
    ("spec.kubeConfig.secretRef", kube_config),
    ("spec.kubeConfig.configMapRef", cluster_access),
];

pub(super) fn check(object: &FluxObject<'_>, faults: &mut Vec<Fault>) {
    faults.extend(missing_reference(object));
    for (field, check_keys) in REFERENCES {
        if let Some(credentials) = Credentials::read(object, field) {
            faults.extend(check_keys(&credentials));
        }
    }
}

/// A referenced Secret or ConfigMap whose keys are all known.
struct Credentials<'a> {
    user: FluxObject<'a>,
    /// The field with its name.
    field: String,
    kind: &'static str,
    name: &'a str,
    keys: Vec<EcoString>,
    /// Its manifest, unless an operator creates it.
    manifest: Option<Deployed<'a>>,
}

impl<'a> Credentials<'a> {
    fn read(user: &FluxObject<'a>, reference: &str) -> Option<Self> {
        let name = literal(user.get(reference)?.get("name")?)?;
        let kind = if reference.ends_with("configMapRef") {
            "ConfigMap"
        } else {
            "Secret"
        };

        let target = ClusterResourceRef {
            cluster: user.manifest.cluster().into(),
            item: ResourceRef::Object {
                group: EcoString::new(),
                kind: kind.into(),
                namespace: user.namespace.into(),
                name: name.into(),
            },
        };
        let Keys::Known(keys) = user.linked.keys_of(&target) else {
            return None;
        };

        let field = format!("{reference}.name");
        let manifest = user.referent(kind, &field);
        Some(Credentials {
            user: *user,
            field,
            kind,
            name,
            keys,
            manifest,
        })
    }

    fn has(&self, key: &str) -> bool {
        self.keys.iter().any(|known| known == key)
    }

    fn has_any(&self, keys: &[&str]) -> bool {
        keys.iter().any(|key| self.has(key))
    }

    fn has_suffix(&self, suffix: &str) -> bool {
        self.keys.iter().any(|key| key.ends_with(suffix))
    }

    /// Returns a value as its manifest has it, which may be in Base64.
    fn written(&self, key: &str) -> Option<&'a str> {
        let manifest = self.manifest?;
        literal(
            manifest
                .field(&["stringData", key])
                .or(manifest.field(&["data", key]))?,
        )
    }

    fn has_value(&self, key: &str) -> bool {
        self.has(key) && self.written(key) != Some("")
    }

    /// Starts a fault. `problem` completes "Secret X, which …".
    fn fault(&self, problem: &str) -> Fault {
        let message = message!(
            "{} uses {} `{}/{}`, which {problem}",
            self.user.name(),
            self.kind,
            self.user.namespace,
            self.name
        );

        let fault = Fault::new(&self.user, &self.field, message);
        match self.manifest {
            Some(manifest) => fault.note_at("it is defined here", manifest.object.node.span),
            None => fault,
        }
    }

    /// Returns a fault for the first missing key, with the controller's error.
    fn require(&self, keys: &[&str], error: &str) -> Option<Fault> {
        let missing = keys.iter().find(|key| !self.has(key))?;
        let fault = self
            .fault(&format!("has no key `{missing}`"))
            .fails_with(error)
            .help(format!("give it `{}`", keys.join("` and `")));
        Some(fault)
    }

    /// Returns the fault of a Secret from which the controller reads nothing.
    fn unused(&self, help: &str) -> Fault {
        self.fault("has no login for this kind of source")
            .key("anonymous")
            .note("source-controller ignores it, and connects anonymously")
            .doubt("the repository may be public")
            .help(help)
    }
}

fn missing_reference(object: &FluxObject<'_>) -> Option<Fault> {
    if object.text("spec.verify.provider") == Some("notation")
        && !object.has("spec.verify.secretRef")
    {
        let fault = Fault::of_field(object, "spec.verify.provider", "needs a trust policy")
            .fails_with("verification secret cannot be empty")
            .help("set `verify.secretRef` to a Secret with `trustpolicy.json` and a certificate");
        return Some(fault);
    }
    if object.kind != "GitRepository" || object.has(LOGIN) {
        return None;
    }

    if object.text("spec.provider") == Some("github") {
        let fault = Fault::of_field(object, "spec.provider", "needs the Secret of a GitHub App")
            .fails_with(GITHUB_ERROR)
            .help("set `secretRef`, or remove `provider`");
        return Some(fault);
    }

    object
        .get("spec.url")?
        .as_str()?
        .starts_with("ssh://")
        .then(|| {
            Fault::of_field(
                object,
                "spec.url",
                "needs an SSH key, even for a public repository",
            )
            .fails_with("invalid 'ssh' auth option: 'identity' is required")
            .help("set `secretRef` to a Secret with `identity` and `known_hosts`, or use HTTPS")
        })
}

fn login(secret: &Credentials<'_>) -> Option<Fault> {
    match (
        secret.user.kind,
        secret.user.text_or("spec.provider", "generic")?,
    ) {
        ("GitRepository", "github") => github_app(secret),
        ("GitRepository", "generic") => git_login(secret),
        ("HelmRepository", _) => helm_login(secret),
        ("OCIRepository", _) => (!is_pull_secret(secret))
            .then(|| secret.unused("create it with `kubectl create secret docker-registry`")),
        ("Bucket", "gcp") => {
            secret.require(&["serviceaccount"], "required fields 'serviceaccount'")
        }
        ("Bucket", "azure") => azure_login(secret),
        ("Bucket", _) => secret.require(
            &["accesskey", "secretkey"],
            "required fields 'accesskey' and 'secretkey'",
        ),
        _ => None,
    }
}

/// Returns the key that identifies a GitHub App. Flux 2.10 adds an alternative.
fn app_id_key(secret: &Credentials<'_>) -> &'static str {
    if secret.has(CLIENT_ID) && secret.user.linked.is_flux_since(2, 10) {
        CLIENT_ID
    } else {
        APP_ID
    }
}

fn github_app(secret: &Credentials<'_>) -> Option<Fault> {
    let id = app_id_key(secret);
    if let Some(fault) = secret.require(&[id, "githubAppPrivateKey"], GITHUB_ERROR) {
        let fault = fault
            .note_at(
                "this provider is only for GitHub Apps",
                secret.user.span("spec.provider"),
            )
            .help("remove `provider`, or create the Secret with `flux create secret githubapp`");
        return Some(fault);
    }

    if id != APP_ID && secret.has(APP_ID) {
        let fault = secret
            .fault("identifies the GitHub App twice")
            .fails_with("must contain exactly one of")
            .doubt("before 2.10, Flux ignores the client ID")
            .help("give it either `githubAppID` or `githubAppClientID`");
        return Some(fault);
    }

    let has_id = secret.has("githubAppInstallationID");
    let may_ignore_owner = has_id && !secret.user.linked.is_flux_since(2, 9);
    (has_id == secret.has("githubAppInstallationOwner")).then(|| {
        secret
            .fault("does not name exactly one installation of the GitHub App")
            .fails_with("must contain exactly one of")
            .doubt(may_ignore_owner.then_some("older releases of Flux read only the ID"))
            .help("give it either `githubAppInstallationID` or `githubAppInstallationOwner`")
    })
}

fn git_login(secret: &Credentials<'_>) -> Option<Fault> {
    if secret.has_value(app_id_key(secret)) && secret.user.linked.is_flux_since(2, 6) {
        let fault = secret
            .fault("belongs to a GitHub App")
            .fails_with("has github app data but provider is not set to github")
            .help("set `provider: github`");
        return Some(fault);
    }

    // The catalog has the keys for SSH, and a URL can have a login of its own.
    let url = secret.user.text("spec.url")?;
    if !url.starts_with("http") || url.contains('@') || secret.has("bearerToken") {
        return None;
    }
    if secret.has_value("password") {
        return secret.require(&["username"], "'password' requires 'username' to be set");
    }

    let is_read = secret.has("username") || has_certificates(secret);
    (!is_read).then(|| secret.unused("over HTTPS, use `username` and `password`, or `bearerToken`"))
}

fn helm_login(secret: &Credentials<'_>) -> Option<Fault> {
    let basic = ["username", "password"];
    if basic.iter().any(|key| secret.has_value(key)) {
        return secret.require(&basic, "malformed basic auth");
    }

    let is_read = secret.has_any(&basic)
        || has_certificates(secret)
        || !secret.user.has_index() && is_pull_secret(secret);
    (!is_read).then(|| secret.unused("give it `username` and `password`"))
}

fn azure_login(secret: &Credentials<'_>) -> Option<Fault> {
    let is_valid = secret.has_any(&["clientId", "accountKey", "sasKey", "authorityHost"]);
    (!is_valid).then(|| {
        secret
            .fault("has no login for Azure")
            .fails_with("requires a 'clientId' or 'accountKey' field")
            .help("give it `clientId`, `accountKey` or `sasKey`")
    })
}

fn is_pull_secret(secret: &Credentials<'_>) -> bool {
    let is_opaque = secret
        .manifest
        .is_some_and(|manifest| matches!(manifest.string(&["type"]), None | Some("Opaque")));
    !is_opaque && secret.has_any(&[".dockerconfigjson", ".dockercfg"])
}

fn has_certificates(secret: &Credentials<'_>) -> bool {
    secret.has_any(&AUTHORITY) || secret.has_any(&CERTIFICATE)
}

fn certificates(secret: &Credentials<'_>) -> Option<Fault> {
    let is_lone = |half: [&str; 2], other: [&str; 2]| {
        half.iter().any(|key| secret.has_value(key)) && !secret.has_any(&other)
    };

    let fault = if is_lone(CERTIFICATE, PRIVATE_KEY) || is_lone(PRIVATE_KEY, CERTIFICATE) {
        secret
            .fault("has only half of a client certificate")
            .fails_with("AuthenticationFailed")
    } else if !has_certificates(secret) {
        secret
            .fault("has no certificate")
            .fails_with("must contain either 'ca.crt' or both 'tls.crt' and 'tls.key'")
    } else {
        return None;
    };
    Some(fault.help("put an authority in `ca.crt`, and a client's pair in `tls.crt` and `tls.key`"))
}

fn proxy(secret: &Credentials<'_>) -> Option<Fault> {
    secret.require(&["address"], "key 'address' not found")
}

fn token_service(secret: &Credentials<'_>) -> Option<Fault> {
    secret.require(
        &["username", "password"],
        "required fields username, password",
    )
}

fn trusted_root(secret: &Credentials<'_>) -> Option<Fault> {
    if secret.user.text_or("spec.verify.provider", "cosign")? != "cosign" {
        return None;
    }
    secret.require(&["trusted_root.json"], "failed to read trusted root")
}

fn public_keys(secret: &Credentials<'_>) -> Option<Fault> {
    // For Git, every key is read as a key ring, whatever its name.
    if secret.user.kind == "GitRepository" {
        return None;
    }

    let error = "failed to verify the signature";
    let fault = match secret.user.text_or("spec.verify.provider", "cosign")? {
        "cosign" if !secret.has_suffix(".pub") => secret
            .fault("has no public key")
            .help("end the name of each key with `.pub`"),
        "notation" if !secret.has_suffix(".crt") && !secret.has_suffix(".pem") => secret
            .fault("has no certificate")
            .help("end the name of each certificate with `.crt` or `.pem`"),
        "notation" => return secret.require(&["trustpolicy.json"], error),
        _ => return None,
    };
    Some(fault.fails_with(error))
}

fn decryption_keys(secret: &Credentials<'_>) -> Option<Fault> {
    let services = [
        "sops.vault-token",
        "sops.aws-kms",
        "sops.azure-kv",
        "sops.gcp-kms",
    ];
    let is_read =
        secret.has_suffix(".agekey") || secret.has_suffix(".asc") || secret.has_any(&services);

    (!is_read).then(|| {
        secret
            .fault("has no decryption key")
            .note("kustomize-controller recognises keys by their names, and ignores all others")
            .doubt("the controller's own identity may decrypt the files")
            .help("end the name of an age key with `.agekey`, and that of a PGP key with `.asc`")
    })
}

fn kube_config(secret: &Credentials<'_>) -> Option<Fault> {
    let default = if secret.has("value.yaml") {
        "value.yaml"
    } else {
        "value"
    };
    let key = secret
        .user
        .text_or("spec.kubeConfig.secretRef.key", default)?;

    let fault = secret.require(&[key], &format!("does not contain a '{key}'"))?;
    Some(fault.help("set `kubeConfig.secretRef.key` to the key that has the kubeconfig"))
}

fn cluster_access(config: &Credentials<'_>) -> Option<Fault> {
    match config.written("provider") {
        None => config.require(&["provider"], "provider '' not implemented"),
        Some("generic") => config.require(&["address"], "cluster address is required"),
        Some("aws" | "azure" | "gcp") => None,
        Some(_) => {
            let fault = config
                .fault("names an unknown provider")
                .fails_with("not implemented")
                .help("set `provider` to `aws`, `azure`, `gcp` or `generic`");
            Some(fault)
        }
    }
}
