//! FL-V007: Kyverno policies, evaluated by a program that the caller runs.

use admission::kyverno::{Exclusions, Failure, Invocation, Policy, Report};
use config::Level;
use kubeapi::internal::redact::{Matcher, is_trivial};
use yaml::Node;

use super::context::Context;
use super::{not_evaluated, one_line};
use crate::{Applied, Cluster, Diagnostic, RuleId, locate, secrets};

const RULE: RuleId = RuleId {
    id: "FL-V007",
    name: "kyverno-violation",
};

/// Runs the `kyverno` program, and returns its standard output or the reason why it failed.
pub type KyvernoRunner<'a> = &'a dyn Fn(&Invocation) -> Result<String, String>;

/// The policies that were not fully evaluated, each with the reason.
type Gaps<'a> = Vec<(&'a Applied<'a>, String)>;

pub(crate) fn check(cluster: &Cluster<'_>, run: KyvernoRunner<'_>) -> Vec<Diagnostic> {
    let objects = Vec::from_iter(
        cluster
            .objects
            .iter()
            .filter(|applied| applied.object.identity.group.ends_with("kyverno.io")),
    );
    if objects.is_empty() || cluster.config.rules.level(RULE.id, RULE.name) == Some(Level::Off) {
        return Vec::new();
    }
    let (manifests, policies): (Vec<&Applied<'_>>, Vec<_>) = objects
        .iter()
        .filter_map(|applied| Some((*applied, Policy::new(&applied.node)?)))
        .unzip();
    let mut gaps = Gaps::new();
    let mut found = evaluate(
        &Context::new(cluster),
        &manifests,
        &policies,
        run,
        &mut gaps,
    )
    .unwrap_or_else(|reason| {
        let enforced = manifests
            .iter()
            .zip(&policies)
            .filter(|(_, policy)| policy.supported_rules().any(|rule| !rule.mutates));
        gaps.extend(enforced.map(|(manifest, _)| (*manifest, reason.clone())));
        Vec::new()
    });
    for (manifest, policy) in manifests.iter().zip(&policies) {
        let reasons = policy
            .rules
            .iter()
            .filter(|rule| !rule.mutates)
            .filter_map(|rule| rule.unsupported);
        gaps.extend(reasons.map(|reason| (*manifest, format!("a rule {reason}"))));
    }
    for applied in objects
        .into_iter()
        .filter(|applied| applied.object.identity.kind.ends_with("ValidatingPolicy"))
    {
        let actions = applied
            .node
            .path(&["spec", "validationActions"])
            .map(Node::items);
        if actions
            .is_none_or(|actions| actions.iter().any(|action| action.as_str() == Some("Deny")))
        {
            gaps.push((
                applied,
                "Kyverno's CEL policy kinds are not supported".to_owned(),
            ));
        }
    }
    found.extend(report_gaps(gaps));
    found
}

fn evaluate<'a>(
    context: &Context<'a>,
    manifests: &[&'a Applied<'a>],
    policies: &[Policy<'_>],
    run: KyvernoRunner<'_>,
    gaps: &mut Gaps<'a>,
) -> Result<Vec<Diagnostic>, String> {
    let cluster = context.cluster;
    let exclusions = Exclusions::new(cluster.objects.iter().map(|applied| &applied.node));
    let rules = Vec::from_iter(
        policies
            .iter()
            .flat_map(Policy::supported_rules)
            .filter(|rule| !rule.mutates),
    );
    let (subjects, requests): (Vec<&Applied<'_>>, Vec<_>) = cluster
        .objects
        .iter()
        .filter(|applied| rules.iter().any(|rule| rule.may_match(&applied.node)))
        .map(|applied| (applied, context.normalized_request(applied)))
        .filter(|(_, request)| !exclusions.contains(request))
        .unzip();
    if requests.is_empty() {
        return Ok(Vec::new());
    }
    let exceptions = Vec::from_iter(context.objects_of("kyverno.io", "PolicyException"));
    let invocation = Invocation::new(
        policies,
        &Vec::from_iter(exceptions.iter().map(|applied| &applied.node)),
        &requests,
    );
    let written = manifests
        .iter()
        .chain(&exceptions)
        .copied()
        .chain(context.objects_of("", "Namespace"));
    if writes_secret(cluster, &invocation, written) {
        return Err("a policy, exception or namespace label contains a Secret value, which is never written to disk".to_owned());
    }
    let report = Report::read(&run(&invocation)?, policies, &requests);
    let incomplete = report
        .incomplete
        .iter()
        .filter_map(|index| manifests.get(*index));
    gaps.extend(incomplete.map(|manifest| {
        (
            *manifest,
            "`kyverno apply` skipped the policy or failed to evaluate a rule".to_owned(),
        )
    }));
    let failures = report.failures.iter();
    Ok(failures
        .filter_map(|failure| {
            Some(violation(
                context,
                subjects.get(failure.request)?,
                manifests.get(failure.policy)?,
                failure,
            ))
        })
        .collect())
}

/// Whether the invocation's files contain a Secret value that can reach the given objects.
fn writes_secret<'a>(
    cluster: &Cluster<'_>,
    invocation: &Invocation,
    objects: impl Iterator<Item = &'a Applied<'a>>,
) -> bool {
    let components: rustc_hash::FxHashSet<_> =
        objects.map(|applied| applied.id.component()).collect();
    let values = components
        .into_iter()
        .flat_map(|id| secrets::consumed(cluster.entrypoint, id));
    let values = Matcher::exact(values.filter(|value| !is_trivial(value)), secrets::MASK);
    invocation
        .files
        .iter()
        .any(|(_, text)| values.is_match(text))
}

fn violation<'a>(
    context: &Context<'a>,
    applied: &Applied<'_>,
    policy: &'a Applied<'a>,
    failure: &Failure<'_>,
) -> Diagnostic {
    let (name, rule) = (&policy.object.identity.name, failure.rule);
    // A failed pattern ends with the path of the field.
    let pointer = failure
        .message
        .rsplit_once(" failed at path /")
        .map_or("", |(_, pointer)| pointer);
    let field = pointer.split('/').scan(&applied.node, |node, step| {
        *node = node
            .get(step)
            .or_else(|| node.items().get(step.parse::<usize>().ok()?))?;
        Some(node.span)
    });
    let span = field.last().map_or(applied.node.span, |span| {
        locate::span(context.cluster, applied, &pointer.replace('/', "."), span)
    });
    let diagnostic = Diagnostic::about(
        RULE,
        applied,
        span,
        format!("{applied} violates Kyverno policy `{name}`"),
    )
    .key(name)
    .key(rule.name)
    .cause(format!("{name} {}", rule.name))
    .help("change the object, exclude it from the rule, or add a PolicyException");
    let error = format!(
        "admission webhook denied the request: {name}: {}",
        one_line(&failure.message)
    );
    let mutator =
        context.kyverno_mutator(|rule| rule.unsupported.is_some() && rule.may_match(&applied.node));
    let mut diagnostic = context.denied(applied, diagnostic, &error, mutator);
    if context.precedes(applied.component, policy.component) {
        diagnostic = diagnostic.uncertain("a bootstrap creates the object before the policy, and Kyverno allows existing violations");
    }
    diagnostic.note_at("the rule is here", rule.span())
}

/// Returns one diagnostic per reason.
fn report_gaps(mut gaps: Gaps<'_>) -> Vec<Diagnostic> {
    gaps.sort_by_cached_key(|(policy, reason)| (reason.clone(), policy.object.identity.clone()));
    gaps.dedup_by_key(|(policy, reason)| (reason.clone(), policy.object.identity.clone()));
    gaps.chunk_by(|left, right| left.1 == right.1)
        .filter_map(<[_]>::split_first)
        .map(|((policy, reason), others)| {
            let names = Vec::from_iter(
                others
                    .iter()
                    .map(|(other, _)| format!("`{}`", other.object.identity.name)),
            );
            match names.as_slice() {
                [] => not_evaluated(policy, reason),
                _ => not_evaluated(policy, reason)
                    .note(format!("the same applies to {}", names.join(", "))),
            }
        })
        .collect()
}
