//! Reports the keys that a change starts to need from Secrets and ConfigMaps outside Git.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::internal::{self, Guess, NewKey};
use link::{AssumptionBasis, Cause, Import, Linked};
use yaml::{SourceMap, Span};

use crate::checks::broken_reference::target_key;
use crate::finding::Subject;
use crate::message::message;
use crate::{Severity, Sink, phrases};

/// Reports the new keys of the selected imports, with one finding per key.
pub(crate) fn check(linked: &Linked<'_>, sink: &mut Sink<'_>, is_selected: fn(&Import) -> bool) {
    let Some(change) = sink.change() else {
        return;
    };

    let mut by_key: BTreeMap<_, Vec<NewKey<'_>>> = BTreeMap::new();
    for new in internal::new_keys(linked, change.base, is_selected) {
        let import = new.used.import;
        let source = if import.cause == Cause::Substitute {
            if has_default(new.used.span, sink.source_map) {
                continue;
            }
            // One variable is one need, however many sources may define it.
            None
        } else {
            Some(&import.place)
        };
        by_key
            .entry((source, new.used.key.clone()))
            .or_default()
            .push(new);
    }

    for readers in by_key.values() {
        report(linked, readers, sink);
    }
}

/// Whether the expression at `span` has a default, as `${REGION:=north}` does.
fn has_default(span: Span, source_map: Option<&SourceMap>) -> bool {
    let inspect = |source_map: &SourceMap| {
        let span = source_map.resolve(span)?;
        let file = source_map.get(span.file)?;
        let text = file.text.get(span.start as usize..span.end as usize)?;
        Some(text.contains(":-") || text.contains('='))
    };
    source_map.and_then(inspect).unwrap_or(false)
}

fn report(linked: &Linked<'_>, readers: &[NewKey<'_>], sink: &mut Sink<'_>) {
    let Some(first) = readers.first() else {
        return;
    };
    let (import, key) = (first.used.import, &first.used.key);
    let object = linked.objects(import).next();

    let message = match object {
        Some(object) => message!(
            "{} reads key `{key}` of {}, which may not have it",
            phrases::object(&object.identity),
            import.place.item
        ),
        None => message!(
            "`{}` reads key `{key}` of {}, which may not have it",
            linked.name(import.component),
            import.place.item
        ),
    };
    let reason = if first.leaves_git {
        "this change removes the key from Git, and an earlier entry of `externals` lists it"
    } else {
        "Git does not show the object's keys, and the base does not read this one"
    };

    let mut components: Vec<_> = readers.iter().map(|it| it.used.import.component).collect();
    components.dedup();
    let mut report = sink
        .report(components, message)
        .key(target_key(&import.place))
        .key(key)
        .severity(Severity::Warning)
        .at(first.used.span);
    if let Some(object) = object {
        report = report
            .object(&object.identity)
            .about(Subject::Value(key.clone()));
    }

    let guess = Guess {
        basis: AssumptionBasis::Bootstrap,
        reason: reason.into(),
        producer: None,
    };
    report.help(help(first)).guessed(&guess).done();
}

fn help(new: &NewKey<'_>) -> EcoString {
    if new.leaves_git {
        return "keep the key, unless something outside Git sets it in this cluster".into();
    }

    let remedy =
        "the key exists, record it with `fluxlint externals`, or list it under `externals`";
    match &new.intended {
        Some(intended) => eco_format!("did you mean `{intended}`? If {remedy}"),
        None => eco_format!("if {remedy}"),
    }
}
