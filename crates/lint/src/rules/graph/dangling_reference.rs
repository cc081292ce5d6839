//! FL-G001: a Flux object refers to an undefined object.

use std::cell::OnceCell;

use ecow::eco_format;
use link::{Cause, Import, Linked};

use crate::advice::reference_hints::{self, ComponentNames};
use crate::compat::legacy;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G001",
    name: "dangling-reference",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "`dependsOn`, a source reference or a health check refers to an undefined object",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let names = OnceCell::new();
    for import in &linked.imports {
        let is_checked = matches!(
            import.cause,
            Cause::DependsOn { .. } | Cause::Source | Cause::HealthCheck
        );
        // A Flux object without a namespace is never applied, so it looks nothing up.
        let exists = linked
            .component(import.component)
            .is_some_and(|component| !component.key.namespace.is_empty());
        if is_checked && exists {
            check_reference(linked, &names, import, sink);
        }
    }
}

fn check_reference<'a>(
    linked: &Linked<'a>,
    names: &OnceCell<ComponentNames<'a>>,
    import: &Import,
    sink: &mut Sink<'_>,
) {
    if let Some(found) = reference_hints::wrong_api_version(linked, import) {
        let version = match found.written.as_str() {
            "" => "`apiVersion` defaults to `apps/v1`, which".into(),
            written => message!("`{written}`"),
        };
        let message = message!(
            "{}, but {version} has no such kind",
            linked.describe_import(import)
        );

        return sink
            .report([import.component], message)
            .key(linked.name(import.component))
            .key(legacy::quoted_in(&import.place.item))
            .key(found.written)
            .at(import.span)
            .detail(found.why)
            .help(found.help)
            .propose(found.fix)
            .done();
    }

    if !linked.is_missing(import) || reference_hints::may_be_cluster_wide(linked, import) {
        return;
    }

    let hint = reference_hints::hint(
        linked,
        names.get_or_init(|| ComponentNames::new(linked)),
        import,
    );

    let name = linked.name(import.component);
    let effect = match import.cause {
        Cause::HealthCheck => {
            eco_format!(
                "every health check times out (\"HealthCheckFailed\"), so `{name}` never \
                 becomes ready"
            )
        }
        Cause::DependsOn { .. } => {
            eco_format!("`{name}` is never applied (\"DependencyNotReady\")")
        }
        _ => eco_format!("`{name}` is never applied, because its source is not found"),
    };

    let mut report = sink
        .report(
            [import.component],
            message!("{}, which is not defined", linked.describe_import(import)),
        )
        .key(&name)
        .key(legacy::quoted_in(&import.place.item))
        .at(import.span)
        .detail(effect);
    for (reason, span) in hint.reasons {
        report = report.detail_at(reason, span);
    }

    report
        .help(hint.help)
        .propose(hint.fix)
        .missing(&[import])
        .done();
}
