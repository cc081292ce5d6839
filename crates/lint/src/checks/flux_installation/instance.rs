//! Reports the fields of a FluxInstance that the Flux Operator refuses.

use ecow::eco_format;
use flux::internal::{InstanceFault, InstanceSpec};
use link::{Deployed, Linked};

use super::{OPERATOR_GROUP, installers, instances};
use crate::advice::premise::Premise;
use crate::finding::Subject;
use crate::message::message;
use crate::{Evidence, Severity, Sink, phrases};

const BUILD_FAILS: &str = "the operator cannot apply the instance, so Flux stays as it is";
const NOT_FETCHED: &str = "the cluster's source fetches nothing (\"unable to resolve ref\")";
const REJECTED: &str = "the API server rejects the FluxInstance";

pub(crate) fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let base = sink.change().map(|change| change.base);
    for (object, spec) in instances(linked) {
        let mut faults = spec.build_faults(&installers(linked), &linked.world.versions);
        faults.extend(base.and_then(|base| downgrade(base, linked, spec)));
        for fault in faults {
            report(object, fault, BUILD_FAILS, sink);
        }

        if let Some(fault) = spec.short_reference() {
            report(object, fault, NOT_FETCHED, sink);
        }

        // A rendered object with a rendered CRD is validated like any other.
        if spec.is_values
            || linked
                .exports
                .crds("", OPERATOR_GROUP, "FluxInstance")
                .is_empty()
        {
            let mut faults = spec.schema_faults();
            faults.extend(wrong_name(object, spec));
            faults.extend(base.and_then(|base| renamed_sync(base, spec)));
            for fault in faults {
                report(object, fault, REJECTED, sink);
            }
        }
    }
}

fn wrong_name<'a>(object: Deployed<'a>, spec: InstanceSpec<'a>) -> Option<InstanceFault<'a>> {
    let value = object.object.node.path(&["metadata", "name"])?;
    let name = kubeapi::internal::workload::known(value)?;
    (!spec.is_values && name != "flux").then(|| InstanceFault {
        field: "metadata.name",
        value,
        problem: "is not `flux`, the only accepted name".into(),
        help: "rename it".into(),
        doubt: Some("the operator's CRD is not rendered"),
    })
}

fn renamed_sync<'a>(base: &Linked<'_>, spec: InstanceSpec<'a>) -> Option<InstanceFault<'a>> {
    let field = "sync.name";
    let (_, earlier) = *instances(base).first()?;
    let value = spec.get(field)?;
    let (old, new) = (earlier.get(field)?.as_str()?, value.as_str()?);
    (old != new && !old.is_empty() && !new.is_empty()).then(|| InstanceFault {
        field,
        value,
        problem: "is immutable".into(),
        help: eco_format!("keep `{old}`"),
        doubt: Some("the operator's CRD is not rendered"),
    })
}

fn downgrade<'a>(
    base: &Linked<'_>,
    head: &Linked<'_>,
    spec: InstanceSpec<'a>,
) -> Option<InstanceFault<'a>> {
    let (_, earlier) = *instances(base).first()?;
    let installed = installers(base);
    let versions = &head.world.versions;
    let old = installed.minor()?;
    let new = if versions.replaces_flux_crds {
        versions.flux
    } else {
        installers(head).minor()?
    };

    // The operator compares with what it last applied, so a failed upgrade can be reverted.
    if new >= old
        || !earlier
            .build_faults(&installed, &base.world.versions)
            .is_empty()
    {
        return None;
    }

    let field = "distribution.version";
    Some(InstanceFault {
        field,
        value: spec.get(field).unwrap_or(spec.node),
        problem: eco_format!(
            "goes back from Flux 2.{old} to 2.{new} (\"not supported, reinstall needed\")"
        ),
        help: eco_format!("stay on a patch release of 2.{old}, or reinstall Flux"),
        doubt: Some("the operator accepts this if the upgrade never completed"),
    })
}

fn report(object: Deployed<'_>, fault: InstanceFault<'_>, consequence: &str, sink: &mut Sink<'_>) {
    let InstanceFault {
        field,
        value,
        problem,
        help,
        doubt,
    } = fault;
    let text = value.text().cloned().unwrap_or_default();
    let name = phrases::object(object.identity());
    let problem = crate::message::Message::from(problem);

    sink.report_object(object, message!("`{field}` of {name} {problem}"))
        .key(field)
        .key(&text)
        .severity(Severity::Error)
        .evidence(Evidence::Authoritative)
        .at(value.span)
        .about(Subject::Value(text))
        .detail(consequence)
        .premise(doubt.map(|reason| Premise::Unknown(reason.into())))
        .help(help)
        .done();
}
