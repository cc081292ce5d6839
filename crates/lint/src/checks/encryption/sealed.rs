//! SealedSecrets whose ciphertext was sealed for another name, namespace or scope.

use ecow::eco_format;
use link::Deployed;
use rustc_hash::FxHashMap;
use yaml::Node;

use crate::message::{Message, message};
use crate::{ChangeSet, Evidence, Severity, Sink, Status, phrases};

const GROUP: &str = "bitnami.com";
const KIND: &str = "SealedSecret";

/// The length below which a value that two objects share is a placeholder, and not a copy.
const MIN_COPY: usize = 32;

/// The part of an object's identity that the encryption includes.
#[derive(Clone, Copy, PartialEq)]
enum Scope<'a> {
    Strict { namespace: &'a str, name: &'a str },
    Namespace(&'a str),
    Cluster,
}

impl<'a> Scope<'a> {
    /// Returns the scope with which the controller decrypts, unless that is unknown.
    fn of(secret: Deployed<'a>) -> Option<Self> {
        Self::from_metadata(secret.field(&["metadata"])?, secret.namespace())
    }

    /// Returns the scope that `kubeseal` has recorded in the template, which kustomize leaves alone.
    fn recorded(secret: Deployed<'a>) -> Option<Self> {
        let metadata = secret.field(&["spec", "template", "metadata"])?;
        Self::from_metadata(
            metadata,
            metadata.str_at(&["namespace"]).unwrap_or_default(),
        )
    }

    fn from_metadata(metadata: &'a Node, namespace: &'a str) -> Option<Self> {
        let is_set = |name| metadata.str_at(&["annotations", name]) == Some("true");
        if is_set("sealedsecrets.bitnami.com/cluster-wide") {
            return Some(Scope::Cluster);
        }
        if namespace.is_empty() || !link::is_literal(namespace) {
            return None;
        }
        if is_set("sealedsecrets.bitnami.com/namespace-wide") {
            return Some(Scope::Namespace(namespace));
        }

        let name = metadata.str_at(&["name"])?;
        link::is_literal(name).then_some(Scope::Strict { namespace, name })
    }

    fn describe(self) -> Message {
        match self {
            Scope::Strict { namespace, name } => message!("`{namespace}/{name}`"),
            Scope::Namespace(namespace) => message!("all of namespace `{namespace}`"),
            Scope::Cluster => "the whole cluster".into(),
        }
    }
}

fn ciphertexts(secret: Deployed<'_>) -> impl Iterator<Item = &str> {
    let values = secret.field(&["spec", "encryptedData"]).into_iter();
    values
        .flat_map(Node::entries)
        .filter_map(|entry| entry.value.as_str())
        .chain(secret.string(&["spec", "data"]))
        .map(str::trim)
        .filter(|text| !text.is_empty() && link::is_literal(text))
}

pub(crate) fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let mut holders: FxHashMap<_, Vec<_>> = FxHashMap::default();
    for old in change.base.objects_of_kind(GROUP, KIND) {
        for text in ciphertexts(old) {
            holders.entry(text).or_default().push(old);
        }
    }

    for secret in change.head.objects_of_kind(GROUP, KIND) {
        if !change.is_edited(secret) {
            continue;
        }
        let former = ciphertexts(secret)
            .find_map(|text| former_scope(change, secret, text, holders.get(text)?));
        if let Some(former) = former {
            report(secret, former, sink);
        }
    }
}

/// Returns the scope of a ciphertext in the base, if it differs from that of `secret`.
fn former_scope<'a>(
    change: &ChangeSet<'_>,
    secret: Deployed<'_>,
    ciphertext: &str,
    holders: &[Deployed<'a>],
) -> Option<Scope<'a>> {
    let scope = Scope::of(secret)?;
    for old in holders {
        // A return to the recorded scope repairs an earlier rename.
        if Scope::of(*old)? == scope || Scope::recorded(*old) == Some(scope) {
            return None;
        }
    }

    let old = *holders.iter().min_by_key(|old| old.identity())?;
    let name = &old.identity().name;
    let kept = change
        .head
        .find_object(old.cluster(), GROUP, KIND, old.namespace(), name);
    if ciphertext.len() < MIN_COPY && kept.is_some_and(|kept| kept.id != secret.id) {
        return None;
    }
    Scope::of(old)
}

fn report(secret: Deployed<'_>, former: Scope<'_>, sink: &mut Sink<'_>) {
    let identity = secret.identity();
    let message = message!(
        "{} has a ciphertext that was sealed for {}",
        phrases::object(identity),
        former.describe()
    );
    let flags = match Scope::of(secret) {
        Some(Scope::Cluster) => "--scope cluster-wide".into(),
        Some(Scope::Namespace(name)) => eco_format!("--scope namespace-wide --namespace {name}"),
        _ => eco_format!(
            "--namespace {} --name {}",
            identity.namespace,
            identity.name
        ),
    };

    sink.report_object(secret, message)
        .key("scope")
        .severity(Severity::Warning)
        .evidence(Evidence::Heuristic)
        .known_status(Some(Status::New))
        .at(secret.span(&["metadata", "name"]))
        .detail(
            "the scope is part of the encryption, so the controller does not write the Secret \
             (\"no key could decrypt secret\")",
        )
        .help(eco_format!(
            "seal each value again with `kubeseal --raw {flags}`"
        ))
        .done();
}
