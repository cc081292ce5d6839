//! FL-D040: a CRD drops a field that an object sets.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::Deployed;
use transition::internal::Sides;
use yaml::{Node, Span};

use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D040",
    name: "dropped-field",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a CRD drops a field that an object sets",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for crd in change.accepted_edits() {
        if transition::is_crd(crd.head.identity())
            && let Some(group) = crd.head.string(&["spec", "group"])
            && let Some(kind) = crd.head.string(&["spec", "names", "kind"])
        {
            for resource in change.head.objects_of_kind(group, kind) {
                if resource.cluster() == crd.head.cluster() {
                    check_resource(crd, resource, sink);
                }
            }
        }
    }
}

fn check_resource(crd: Sides<Deployed<'_>>, resource: Deployed<'_>, sink: &mut Sink<'_>) {
    let version = &resource.identity().version;
    let Some(schemas) = crd.map(|crd| schema(crd, version)).both() else {
        return;
    };

    let mut dropped = BTreeMap::new();
    collect_dropped(&resource.object.node, schemas, "", &mut dropped);
    let Some(span) = dropped.values().next() else {
        return;
    };

    let fields: Vec<_> = dropped.keys().collect();
    let name = phrases::object(resource.identity());
    let message = message!(
        "{name} sets {}, which the new CRD drops",
        phrases::list(&fields)
    );
    sink.report_object(resource, message)
        .at(*span)
        .help("look up its replacement in the operator's release notes")
        .done();
}

fn schema<'a>(crd: Deployed<'a>, version: &str) -> Option<&'a Node> {
    let mut versions = crd.items(&["spec", "versions"]).iter();
    versions
        .find(|it| it.str_at(&["name"]) == Some(version))?
        .path(&["schema", "openAPIV3Schema"])
}

/// Collects the fields of a value that only the old schema declares.
fn collect_dropped(
    value: &Node,
    schemas: Sides<&Node>,
    path: &str,
    dropped: &mut BTreeMap<EcoString, Span>,
) {
    if let Some(of_items) = schemas.map(|schema| schema.get("items")).both() {
        for item in value.items() {
            collect_dropped(item, of_items, path, dropped);
        }
    }

    for entry in value.entries() {
        let key = entry.key.as_str().unwrap_or_default();
        let field = if path.is_empty() {
            key.into()
        } else {
            eco_format!("{path}.{key}")
        };
        // The API server keeps these whether or not the schema declares them.
        if matches!(field.as_str(), "apiVersion" | "kind" | "metadata") {
            continue;
        }

        let of_field = schemas.map(|schema| {
            schema
                .path(&["properties", key])
                .or(schema.get("additionalProperties"))
        });
        // A schema without any properties describes nothing.
        let is_described = schemas.head.get("properties").is_some();
        if let Some(of_field) = of_field.both() {
            collect_dropped(&entry.value, of_field, &field, dropped);
        } else if of_field.base.is_some() && is_described {
            dropped.insert(field, entry.key.span);
        }
    }
}
