//! FL-D008: changes in a chart's `crds/` that Helm does not apply.

use std::collections::BTreeSet;

use config::Level;
use kubeapi::Crd;
use model::ObjectId;
use rustc_hash::FxHashSet;
use schema::Schema;
use yaml::Span;

use super::crd_policy::CONDITION;
use super::{Changes, failure, find, has_upgrade_hook};
use crate::{Applied, Diagnostic, RuleId, objects};

pub(super) const RULE: RuleId = RuleId {
    id: "FL-D008",
    name: "crd-not-upgraded",
};

pub(super) fn check(changes: &Changes<'_>) -> Vec<Diagnostic> {
    let added = changes.compared.transition.added.iter().copied();
    let touched: FxHashSet<_> = added
        .clone()
        .chain(changes.sent().map(|update| update.new.id))
        .collect();

    let overwritten: FxHashSet<_> = changes
        .objects_of("apiextensions.k8s.io", "CustomResourceDefinition")
        .iter()
        .filter(|crd| changes.overwrites(crd))
        .map(|crd| &crd.object.identity.name)
        .collect();

    let changed = changes
        .updates
        .iter()
        .filter(|update| update.old.node.get("spec") != update.new.node.get("spec"))
        .map(|update| (Some(update.old), update.new));

    let skipped = added
        .filter_map(|id| find(changes.head, id))
        .filter(|new| changes.crd_policy(new).1 == "Skip");
    changed
        .chain(skipped.map(|new| (None, new)))
        .filter(|(_, new)| {
            new.object
                .template
                .as_ref()
                .is_some_and(|file| file.definitions)
                && !overwritten.contains(&new.object.identity.name)
                && !has_upgrade_hook(new, &["crd"])
        })
        .flat_map(|(old, new)| stale_crd(changes, old, new, &touched))
        .collect()
}

/// Reports the new and changed objects that need the new CRD, or else the CRD itself.
fn stale_crd(
    changes: &Changes<'_>,
    old: Option<&Applied<'_>>,
    new: &Applied<'_>,
    touched: &FxHashSet<ObjectId>,
) -> Vec<Diagnostic> {
    let Some(crd) = Crd::read(&new.node) else {
        return Vec::new();
    };

    let release = &new.component.key;
    let doubt = changes.may_overwrite(new).then_some(CONDITION);
    let verb = if doubt.is_some() {
        "may not"
    } else {
        "does not"
    };
    let help = format!(
        "set `spec.{}.crds: CreateReplace` on `{release}`",
        changes.crd_policy(new).0
    );

    let users = changes
        .objects_of(&crd.group, &crd.kind)
        .iter()
        .filter(|user| touched.contains(&user.id) && crd.serves(&user.object.identity.version));
    let mut found: Vec<_> = users
        .filter_map(|user| {
            let (error, span) = rejection(changes, old, user)?;
            let message = format!("{user} needs a change to its CRD that `{release}` {verb} apply");
            Some(
                Diagnostic::about(RULE, user, span, message)
                    .note(failure(user, &error))
                    .help(&help),
            )
        })
        .collect();

    if found.is_empty() {
        let (level, reach) = reach(changes, old, &crd);
        found.push(
            Diagnostic::about(
                RULE,
                new,
                new.node.span,
                format!("`{release}` {verb} apply the change to {new}"),
            )
            .level(level)
            .cause(release)
            .note("the new version of the chart runs with the old CRDs")
            .note(reach)
            .help(help),
        );
    }

    found
        .into_iter()
        .map(|one| doubt.into_iter().fold(one, Diagnostic::uncertain))
        .collect()
}

/// Returns the level of a CRD that stays old, and a note on who is affected.
fn reach(changes: &Changes<'_>, old: Option<&Applied<'_>>, crd: &Crd) -> (Level, String) {
    let users = changes.objects_of(&crd.group, &crd.kind);
    if let Some(first) = users.iter().min_by_key(|user| &user.object.identity) {
        let note = match users.len() - 1 {
            0 => format!("this affects {first}"),
            more => format!("this affects {first} and {more} more"),
        };
        return (Level::Warning, note);
    }

    // A controller watches its kinds even while they have no objects.
    let versions = |crd: &Crd| -> BTreeSet<_> {
        let served = crd.versions.iter().filter(|it| it.served || it.storage);
        served
            .map(|it| (it.name.clone(), it.served, it.storage))
            .collect()
    };
    let installed = old.and_then(|old| Crd::read(&old.node));
    if installed.is_some_and(|old| old.scope == crd.scope && versions(&old) == versions(crd)) {
        (
            Level::Info,
            format!("no rendered object has the kind `{}`", crd.kind),
        )
    } else {
        (
            Level::Warning,
            "this affects its controller, which expects other API versions".into(),
        )
    }
}

/// Returns an error that an object has under the old CRD only.
pub(super) fn rejection(
    changes: &Changes<'_>,
    old: Option<&Applied<'_>>,
    user: &Applied<'_>,
) -> Option<(String, Span)> {
    let identity = &user.object.identity;
    let Some(old) =
        old.filter(|old| Crd::read(&old.node).is_some_and(|crd| crd.serves(&identity.version)))
    else {
        return Some((
            format!(
                "no matches for kind \"{}\" in version \"{}\"",
                identity.kind,
                user.api_version()
            ),
            user.node.span,
        ));
    };

    let schema = Schema::from_crd(&old.node, &identity.version)?;
    let node = objects::traceable(user);
    let [before, after] = [Some(&schema), changes.head.schema(user)]
        .map(|schema| objects::faults(changes.head, user, &node, user.apply, schema));
    before
        .iter()
        .filter(|fault| {
            fault.is_rejection
                && !after
                    .iter()
                    .any(|other| other.violation.path == fault.violation.path)
        })
        .find_map(|fault| objects::trace(changes.head, user, &node, &fault.violation))
        .map(|violation| (violation.message, violation.span))
}
