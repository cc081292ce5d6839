//! SOPS files for keys that the cluster is not known to have.
//!
//! Git does not show the private keys, but the cluster decrypts the files of the base. Their
//! recipients are the evidence.

use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use link::Linked;
use model::internal::Recipients;
use model::{Component, ComponentId, IgnoredInput, IgnoredReason};

use crate::message::message;
use crate::{ChangeSet, Evidence, Severity, Sink, Status, phrases};

/// The maximum number of further files listed in notes.
const MAX_LISTED: usize = 8;

/// The credentials with which a Kustomization decrypts.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Keyring<'a> {
    cluster: &'a str,
    /// Empty for the controller's own credentials, which all namespaces share.
    namespace: &'a str,
    secret: Option<&'a str>,
    service_account: Option<&'a str>,
}

impl<'a> Keyring<'a> {
    fn of(component: &'a Component) -> Self {
        let decryption = component.field(&["spec", "decryption"]);
        let secret = decryption.and_then(|it| it.str_at(&["secretRef", "name"]));
        let service_account = decryption.and_then(|it| it.str_at(&["serviceAccountName"]));
        let is_own = secret.is_some() || service_account.is_some();
        Keyring {
            cluster: &component.home,
            namespace: if is_own {
                component.key.namespace.as_str()
            } else {
                ""
            },
            secret,
            service_account,
        }
    }
}

/// An object or file that a component decrypts.
pub(super) struct Encrypted<'a> {
    pub id: ComponentId,
    keyring: Keyring<'a>,
    pub input: &'a IgnoredInput,
    pub recipients: &'a Recipients,
}

pub(super) fn encrypted<'a>(linked: &'a Linked<'a>) -> impl Iterator<Item = Encrypted<'a>> {
    linked.world.ignored_inputs.iter().filter_map(|input| {
        let IgnoredReason::Recipients(recipients) = &input.reason else {
            return None;
        };
        let id = *input.components.first()?;
        Some(Encrypted {
            id,
            keyring: Keyring::of(linked.world.component(id)?),
            input,
            recipients,
        })
    })
}

pub(crate) fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let mut known: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for file in encrypted(change.base) {
        let keys = file.recipients.groups.iter().flatten();
        known.entry(file.keyring).or_default().extend(keys);
    }

    let mut reported = BTreeSet::new();
    for file in encrypted(change.head) {
        if !known.contains_key(&file.keyring)
            && let Some(old) = change.earlier_component(file.id).map(Keyring::of)
            && known.contains_key(&old)
            && let Some(component) = change.head.world.component(file.id)
            && let Some(lost) = lost_credentials(change.head, component, &old, &file)
            && reported.insert(file.id.index())
        {
            report_credentials(component, &file, lost, sink);
        }
    }

    // A rotation changes many files for one reason, so it gets one finding.
    let mut foreign: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for file in encrypted(change.head) {
        let Some((keyring, keys)) = known.get_key_value(&file.keyring) else {
            continue;
        };
        // A build that failed in the base does not show which of its files are new.
        let earlier = change.earlier_component(file.id);
        if earlier.is_some_and(|old| !old.is_rendered() && old.objects().is_empty()) {
            continue;
        }

        let Recipients {
            groups, threshold, ..
        } = file.recipients;
        let is_closed = |group: &&Vec<EcoString>| !group.iter().any(|key| keys.contains(key));
        let closed: Vec<_> = groups.iter().filter(is_closed).collect();
        if groups.len() - closed.len() < *threshold {
            let missing: Vec<_> = closed.into_iter().flatten().collect();
            foreign.entry((keyring, missing)).or_default().push(file);
        }
    }

    for ((keyring, missing), mut files) in foreign {
        files.sort_by_key(|file| &file.input.name);
        report(change, &files, &missing, &known[keyring], sink);
    }
}

/// Returns the name of the Secret or ServiceAccount with which a file is no longer decrypted.
fn lost_credentials<'a>(
    head: &Linked<'_>,
    component: &Component,
    old: &Keyring<'a>,
    file: &Encrypted<'_>,
) -> Option<&'a str> {
    // The credentials of a root are a part of the sync path.
    if component.parents.is_empty() {
        return None;
    }

    let fallback = head.world.flags.of(component).value("sops-age-secret");
    if old.secret.is_some() && old.secret != file.keyring.secret.or(fallback) {
        return old.secret;
    }

    // age needs no identity in a cloud.
    let mut keys = file.recipients.groups.iter().flatten();
    if old.service_account == file.keyring.service_account
        || keys.all(|key| key.starts_with("age1"))
    {
        return None;
    }
    old.service_account
}

fn report_credentials(
    component: &Component,
    file: &Encrypted<'_>,
    lost: &str,
    sink: &mut Sink<'_>,
) {
    let message = message!(
        "`{}` no longer decrypts with `{lost}`, and is not known to have another SOPS key",
        component.key
    );
    let decryption = component.field(&["spec", "decryption"]);

    sink.report([file.id.index()], message)
        .key(lost)
        .key("credentials")
        .severity(Severity::Warning)
        .evidence(Evidence::Heuristic)
        .known_status(Some(Status::New))
        .at(decryption.map_or(component.span(), |it| it.span))
        .detail("no file of the base is decrypted with its new credentials")
        .detail("without the key, the Kustomization applies nothing (\"cannot get sops data key\")")
        .help("restore `spec.decryption`, or give the new credentials the key before you merge")
        .done();
}

fn report(
    change: &ChangeSet<'_>,
    files: &[Encrypted<'_>],
    missing: &[&EcoString],
    known: &BTreeSet<&EcoString>,
    sink: &mut Sink<'_>,
) {
    let Some((first, rest)) = files.split_first() else {
        return;
    };
    let message = message!(
        "`{}` is encrypted for a SOPS key that `{}` is not known to have",
        first.input.name,
        change.head.name(first.id.index())
    );
    let keys = eco_format!(
        "it lists {}, but the files that these credentials already decrypt list {}",
        phrases::list(missing),
        phrases::list(&Vec::from_iter(known))
    );

    let mut finding = sink
        .report(files.iter().map(|file| file.id.index()), message)
        .key(&first.input.name)
        .key("recipients")
        .severity(Severity::Warning)
        .evidence(Evidence::Heuristic)
        .known_status(Some(Status::New))
        .at(first.input.span)
        .detail(keys)
        .detail(
            "without the key, the Kustomization applies nothing (\"cannot get sops data key\")",
        );
    for file in rest.iter().take(MAX_LISTED) {
        finding = finding.detail_at(eco_format!("also `{}`", file.input.name), file.input.span);
    }
    if rest.len() > MAX_LISTED {
        finding = finding.detail(eco_format!("and {} more", rest.len() - MAX_LISTED));
    }

    finding
        .help(
            "run `sops updatekeys` with this cluster's key in `.sops.yaml`; to rotate a key, keep \
             the old recipient until the cluster has the new one",
        )
        .done();
}
