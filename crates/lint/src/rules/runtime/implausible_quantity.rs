//! FL-R037: a quantity has the wrong unit.

use kubeapi::internal::quantity::Quantity;
use kubeapi::internal::workload::known;
use link::{Deployed, Linked};
use yaml::Node;

use crate::checks::facts::{self, Basis, Facts, Violation};
use crate::checks::refusals::Refusals;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R037",
    name: "implausible-quantity",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a quantity has the wrong unit",
    check,
};

/// The number of cores from which a request was probably meant in thousandths.
const MANY_CORES: i128 = 100;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let kinds = ["PersistentVolumeClaim", "LimitRange", "ResourceQuota"];
    let others = kinds
        .into_iter()
        .flat_map(|kind| linked.objects_of_kind("", kind));
    let objects = facts::running(linked).chain(others);

    let refusals = Refusals::new(linked, sink);
    facts::check(linked, sink, objects, &|linked, object, facts| {
        derive(linked, object, &refusals, facts);
    });
}

fn derive(linked: &Linked<'_>, object: Deployed<'_>, refusals: &Refusals, facts: &mut Facts) {
    let mut check_all = |owner: &str, parent: Option<&Node>, field: &str| {
        for entry in parent
            .and_then(|it| it.get(field))
            .into_iter()
            .flat_map(Node::entries)
        {
            if !refusals.is_superseded(linked, object, &entry.value) {
                let name = entry.key.as_str().unwrap_or_default();
                check_quantity(object, [owner, field, name], &entry.value, facts);
            }
        }
    };

    for pod in linked.pods(object.id) {
        let containers = pod.containers.iter().map(|it| (it.name.as_str(), &it.node));
        for (name, owner) in containers.chain([("", &pod.spec)]) {
            check_all(name, owner.get("resources"), "requests");
            check_all(name, owner.get("resources"), "limits");
        }
        for volume in &pod.volumes {
            check_all(&volume.name, Some(&volume.node), "emptyDir");
        }
    }

    for claim in object
        .items(&["spec", "volumeClaimTemplates"])
        .iter()
        .chain([&*object.object.node])
    {
        let name = claim.str_at(&["metadata", "name"]).unwrap_or_default();
        check_all(name, claim.path(&["spec", "resources"]), "requests");
    }
    check_all("", object.field(&["spec"]), "hard");

    for limit in object.items(&["spec", "limits"]) {
        for field in ["default", "defaultRequest", "max"] {
            check_all("", Some(limit), field);
        }
    }
}

fn check_quantity(object: Deployed<'_>, key: [&str; 3], value: &Node, facts: &mut Facts) {
    let ([_, field, name], Some(text)) = (key, known(value)) else {
        return;
    };

    let number = text.trim_end_matches(char::is_alphabetic);
    let unit = &text[number.len()..];
    let milli = || {
        Quantity::decode(text)
            .ok()
            .and_then(Quantity::milli)
            .unwrap_or(0)
    };

    let is_bytes = words::BYTE_QUANTITIES.matches(name);
    let (is_wrong, basis, meaning, intended) = match unit {
        // Tools print a fraction such as 1.1Gi in thousandths, so only a small amount is a mistake.
        "m" if is_bytes => (
            (1..1_000_000).contains(&milli()),
            Basis::Decided,
            "thousandths of a byte",
            "Mi",
        ),
        // A claim for an existing volume may request any size.
        "" if is_bytes => (
            (2_000..100_000_000).contains(&milli()),
            Basis::Inferred,
            "bytes",
            "Mi",
        ),
        "" if name == "cpu" && field == "requests" => (
            milli() >= MANY_CORES * 1000,
            Basis::Inferred,
            "whole cores",
            "m",
        ),
        "M" | "Mi" | "G" | "Gi" if name.ends_with("cpu") => {
            (milli() > 0, Basis::Decided, "millions of cores", "m")
        }
        _ => (false, Basis::Guessed, "", ""),
    };

    facts.require(&key, !is_wrong, || {
        let owner = phrases::object(object.identity());
        let message = message!("`{name}: {text}` in the `{field}` of {owner} counts {meaning}");
        let effect = match (is_bytes, field) {
            (false, "requests") => "no node has that many (\"Insufficient cpu\")",
            (true, "limits" | "emptyDir") => {
                "the pod is evicted or killed at its first use of them"
            }
            _ => "the API server accepts this amount as it is",
        };
        Violation::new(basis, value, message)
            .note(effect)
            .replace_with(Some(&format!("{number}{intended}")))
    });
}
