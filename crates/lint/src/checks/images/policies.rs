//! ImagePolicies that do not select the newest tag, whichever tags the registry has.

use ecow::eco_format;
use helm::semver::Constraint;
use link::{Deployed, Linked};
use yaml::Node;

use super::selection::{Patterns, Selection};
use crate::checks::facts::{self, Basis, Facts, Violation};
use crate::message::message;
use crate::{ChangeSet, Sink, phrases};

const GROUP: &str = "image.toolkit.fluxcd.io";

pub(crate) fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let patterns = Patterns::default();
    let policies = linked.objects_of_kind(GROUP, "ImagePolicy");
    facts::check(linked, sink, policies, &|_, policy, facts| {
        if policy.field(&["spec", "suspend"]).and_then(Node::as_bool) != Some(true) {
            check_range(policy, facts);
            check_filter(policy, &patterns, facts);
        }
    });
}

/// Reports a policy that a change turns from the highest tag to the lowest.
pub(crate) fn check_reversals(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let policies = change.head.objects_of_kind(GROUP, "ImagePolicy");
    facts::check(change.head, sink, policies, &|_, policy, facts| {
        for name in ["alphabetical", "numerical"] {
            let Some(settings) = policy.field(&["spec", "policy", name]) else {
                continue;
            };
            let order = settings.get("order").unwrap_or(settings);

            facts.require(&["ascending"], order.as_str() != Some("desc"), || {
                let message = message!("{} now selects the lowest tag", phrases::object(policy.identity()));
                Violation::new(Basis::Guessed, order, message)
                    .note("a policy takes the last tag in its order, so marked values go back to the oldest image")
                    .help("use `order: asc` for the newest image")
            });
        }
    });
}

fn check_range(policy: Deployed<'_>, facts: &mut Facts) {
    let Some(value) = policy.field(&["spec", "policy", "semver", "range"]) else {
        return;
    };
    let range = value.as_str().filter(|text| link::is_literal(text));

    facts.require(&["range"], range.map(|it| Constraint::parse(it).is_ok()), || {
        let message = message!("{} has an invalid `range`", phrases::object(policy.identity()));
        Violation::new(Basis::Decided, value, message)
            .note("the policy stalls (\"invalid policy: improper constraint\")")
            .help("write a range such as `1.x` or `>=1.2.0 <2.0.0`; a pattern belongs in `filterTags`")
    });
}

fn check_filter(policy: Deployed<'_>, patterns: &Patterns, facts: &mut Facts) {
    let field = |name| policy.field(&["spec", "filterTags", name]);
    let Some(pattern) = field("pattern").or(field("extract")) else {
        return;
    };
    let Some(selection) = Selection::new(policy.object, patterns) else {
        return;
    };
    let name = phrases::object(policy.identity());

    if let Some(group) = selection.undefined_group() {
        facts.require(&["extract"], false, || {
            let message = message!("{name} extracts a group that its `pattern` does not have");
            Violation::new(Basis::Decided, field("extract").unwrap_or(pattern), message)
                .quoting(eco_format!("`${group}` is empty for every tag"))
                .note("the policy fails, or selects an arbitrary tag")
                .help("name the group in the pattern, as in `(?P<ts>[0-9]+)` for `$ts`")
        });
    } else if let Some(example) = selection.non_numeric_example() {
        facts.require(&["numerical"], false, || {
            let message = message!("{name} is `numerical`, but its filter does not yield numbers");
            Violation::new(Basis::Decided, pattern, message)
                .quoting(eco_format!("it yields values such as `{example}`"))
                .note("the policy selects no tag (\"failed to parse invalid numeric value\")")
                .help("set `extract` to groups that have only digits, or use `alphabetical`")
        });
    }
}
