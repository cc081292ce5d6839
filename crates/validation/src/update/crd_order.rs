//! FL-D008: an object that the installed CRD rejects keeps the upgrade of that CRD from arriving.
//!
//! In any other order, the component with the object succeeds once it retries.

use std::cell::LazyCell;

use kubeapi::Crd;

use super::crd_upgrades::{RULE, rejection};
use super::prerequisites::{Prerequisites, Wait};
use super::{Changes, Update, failure};
use crate::{Applied, Blocks, Diagnostic};

pub(super) fn check(changes: &Changes<'_>) -> Vec<Diagnostic> {
    let prerequisites = LazyCell::new(|| Prerequisites::new(changes.compared));
    let mut found = Vec::new();

    for update in changes.sent() {
        if !transition::is_crd(&update.new.object.identity)
            || update.old.node.get("spec") == update.new.node.get("spec")
        {
            continue;
        }
        let Some(crd) = Crd::read(&update.new.node) else {
            continue;
        };

        // Another owner may upgrade the CRD in time.
        if changes.head.definitions.of(&crd.group, &crd.kind).len() > 1 {
            continue;
        }

        let awaited = prerequisites.of(update.new.id.component());
        for user in changes.objects_of(&crd.group, &crd.kind) {
            let is_sent = changes.is_added(user.id) || changes.overwrites(user);
            if !is_sent || !crd.serves(&user.object.identity.version) {
                continue;
            }

            let wait = if user.id.component() == update.new.id.component() {
                fails_own_release(update, user).then_some(Wait::Certain)
            } else {
                awaited.get(&user.id.component()).copied()
            };
            found.extend(wait.and_then(|wait| diagnose(changes, update, user, wait)));
        }
    }

    found
}

/// Whether a template uses a version that another template adds. Helm resolves the kinds of all
/// templates before it applies one, whereas a Kustomization applies its CRDs first.
fn fails_own_release(crd: &Update<'_>, user: &Applied<'_>) -> bool {
    let template = crd.new.object.template.as_ref();
    template.is_some_and(|file| !file.definitions)
        && user.object.hook().is_none()
        && Crd::read(&crd.old.node).is_some_and(|old| !old.serves(&user.object.identity.version))
}

/// Reports an object if only the installed CRD rejects it.
fn diagnose(
    changes: &Changes<'_>,
    crd: &Update<'_>,
    user: &Applied<'_>,
    wait: Wait,
) -> Option<Diagnostic> {
    let (error, span) = rejection(changes, Some(crd.old), user)?;

    let (provider, owner) = (&crd.new.component.key, &user.component.key);
    let cause = if provider == owner {
        "Helm resolves every kind before it updates the CRD".to_owned()
    } else {
        format!("`{provider}` upgrades the CRD only after `{owner}` has succeeded")
    };

    let message = format!("{user} needs a change to its CRD, but blocks that change");
    let diagnostic = Diagnostic::about(RULE, user, span, message)
        .blocks(Blocks::Apply)
        .note(failure(user, &error))
        .note_at(cause, crd.new.node.span)
        .help("upgrade the CRD first, and edit the object in a later change");

    Some(match wait {
        Wait::Certain => diagnostic,
        Wait::Possible => diagnostic.uncertain(format_args!(
            "`{provider}` may get the change while `{owner}` is still ready"
        )),
    })
}
