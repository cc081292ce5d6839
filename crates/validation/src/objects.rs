//! Validates each object against its schemas and the API server's own rules, and decides how
//! certain each rejection is.

use config::Level;
use kubeapi::internal::redact::Matcher;
use rayon::prelude::*;
use schema::internal::{Possible, with_possible};
use schema::{Apply, CrdChecks, Options, Schema, Violation, ViolationKind as Kind};
use yaml::{Node, Span};

use crate::cache::Check;
use crate::instance::{self, Effect};
use crate::locate::{self, Field};
use crate::premise::{Product, VersionPremise};
use crate::{Applied, Cluster, Diagnostic, RuleId, applier, describe, inputs, secrets};

/// The minor release of Flux since which Helm applies server-side by default.
const SERVER_SIDE_SINCE: u16 = 8;

/// A violation with its rule and its effect.
pub(crate) struct Fault {
    pub violation: Violation,
    pub rule: RuleId,
    /// False if the field is dropped or was not validated.
    pub is_rejection: bool,
}

pub(crate) fn check(cluster: &Cluster<'_>) -> Vec<Diagnostic> {
    cluster
        .objects
        .par_iter()
        .flat_map_iter(|applied| {
            check_object(cluster, applied)
                .into_iter()
                .chain(dropped_labels(applied))
        })
        .collect()
}

pub(crate) fn check_object(cluster: &Cluster<'_>, applied: &Applied<'_>) -> Vec<Diagnostic> {
    let faulty = cluster.unless_passed(Check::Validity, applied, || {
        let by_schema = validate(cluster, applied, &applied.node, applied.apply);
        by_schema
            .iter()
            .any(|faults| !faults.is_empty())
            .then_some(by_schema)
    });
    let Some(mut by_schema) = faulty else {
        return Vec::new();
    };

    let node = traceable(applied);
    if applied.object.template.is_some() {
        by_schema = validate(cluster, applied, &node, applied.apply);
    }

    let client_side = is_apply_guessed(cluster, applied)
        .then(|| validate(cluster, applied, &node, Apply::ClientSide));
    let mut faults: Vec<&Fault> = Vec::new();
    for fault in by_schema.iter().flatten() {
        if !faults.iter().any(|known| {
            known.violation.path == fault.violation.path
                && known.violation.span == fault.violation.span
                && fault.violation.kind != Kind::Rule
                || known.violation == fault.violation
        }) {
            faults.push(fault);
        }
    }

    if faults
        .iter()
        .any(|fault| fault.violation.kind == Kind::Required)
        && is_partial(cluster, applied)
    {
        faults.retain(|fault| {
            fault.rule != RuleId::INVALID_VALUE && !concerns_absent_field(&fault.violation)
        });
    }

    faults.retain(|fault| {
        !by_schema
            .iter()
            .flatten()
            .any(|other| is_misspelling_of(other, fault))
    });

    let diagnose = |fault: &Fault| {
        let traced = trace(cluster, applied, &node, &fault.violation)?;
        let mut diagnostic = describe::fault(cluster, applied, fault, &traced);
        if !locate::is_located(fault.violation.span) {
            let field = Field::at_span(&node, fault.violation.span);
            diagnostic.position = field.and_then(|it| it.in_text(cluster, applied));
        }

        if [RuleId::UNKNOWN_FIELD, RuleId::SCHEMA_VIOLATION].contains(&fault.rule) {
            diagnostic = diagnostic.citing_crd(cluster, applied);
        }
        if fault.violation.version_dependent {
            diagnostic = diagnostic.citing_version(cluster, applied);
        }

        match instance::effect(cluster, applied, &node, &fault.violation) {
            Effect::None => {}
            Effect::Unknown => {
                return Some(diagnostic.uncertain("the FluxInstance patches this part of the CRD"));
            }
            Effect::Accepted => return None,
        }

        let premise = premise(cluster, applied, fault);
        if !fault.is_rejection {
            return Some(diagnostic.assuming(premise));
        }
        if !all_reject(&by_schema, fault) {
            let reason =
                "several CRDs are rendered for this kind, and one of them accepts the field";
            return Some(diagnostic.uncertain(reason));
        }

        if client_side
            .as_ref()
            .is_some_and(|faults| !all_reject(faults, fault))
        {
            let premise = cluster.premise(Product::Flux, |minor| minor >= SERVER_SIDE_SINCE);
            let note = "only server-side apply, the default since Flux 2.8, rejects this";
            return Some(diagnostic.note(note).assuming(premise));
        }

        Some(match doubt(cluster, applied, fault, premise.is_some()) {
            Some(reason) => diagnostic.uncertain(reason),
            None => diagnostic.assuming(premise),
        })
    };
    faults.into_iter().filter_map(diagnose).collect()
}

/// Returns the faults under each schema that the cluster may use.
fn validate(
    cluster: &Cluster<'_>,
    applied: &Applied<'_>,
    node: &Node,
    apply: Apply,
) -> Vec<Vec<Fault>> {
    match cluster.schemas(applied) {
        [] => vec![faults(cluster, applied, node, apply, None)],
        schemas => schemas
            .iter()
            .map(|schema| faults(cluster, applied, node, apply, Some(schema)))
            .collect(),
    }
}

pub(crate) fn faults(
    cluster: &Cluster<'_>,
    applied: &Applied<'_>,
    node: &Node,
    apply: Apply,
    schema: Option<&Schema>,
) -> Vec<Fault> {
    // Compiling every pattern and rule is slow, and published CRDs have been tested.
    let is_published = applied.object.template.is_some()
        || applied
            .object
            .annotation("controller-gen.kubebuilder.io/version")
            .is_some();
    let depth = if is_published && !cluster.entrypoint.standalone {
        CrdChecks::Structure
    } else {
        CrdChecks::Full
    };

    let [kubernetes, flux] = [Product::Kubernetes, Product::Flux]
        .map(|product| cluster.possible(product).into_inner().into());
    let options = Options::new(cluster.kubernetes).with_apply(apply);
    let options = with_possible(options, Possible { kubernetes, flux });
    let result = apiserver::validate(node, schema, &options, depth);
    let checks = result
        .checks
        .into_iter()
        .map(|violation| (violation, false));
    let all = result
        .schema
        .into_iter()
        .map(|violation| (violation, true))
        .chain(checks);

    all.map(|(violation, is_from_schema)| {
        let is_builtin = cluster.is_builtin(applied);
        let is_metadata = ["metadata.labels.", "metadata.annotations."]
            .iter()
            .any(|map| violation.path.contains(map));
        let rule = match violation.kind {
            Kind::NotValidated => RuleId::RENDER_GAP,
            Kind::Type if is_metadata => RuleId::METADATA_NOT_STRING,
            _ if !is_from_schema => RuleId::INVALID_VALUE,
            Kind::Invalid | Kind::Duplicate if is_builtin => RuleId::INVALID_VALUE,
            _ if is_builtin => RuleId::INVALID_BUILTIN,
            Kind::UnknownField | Kind::IgnoredField => RuleId::UNKNOWN_FIELD,
            _ => RuleId::SCHEMA_VIOLATION,
        };

        let is_dropped =
            violation.kind == Kind::UnknownField && applied.drops_unknown_fields(apply, is_builtin);
        Fault {
            is_rejection: violation.kind.is_rejection() && !is_dropped,
            violation,
            rule,
        }
    })
    .collect()
}

/// Whether `unknown` is a rejected misspelling of the field that `missing` is about.
fn is_misspelling_of(unknown: &Fault, missing: &Fault) -> bool {
    let [(parent, written), (missing_parent, field)] = [unknown, missing].map(|fault| {
        let path = fault.violation.path.as_str();
        path.rsplit_once('.').unwrap_or(("", path))
    });
    unknown.is_rejection
        && unknown.violation.kind == Kind::UnknownField
        && missing.rule == RuleId::INVALID_VALUE
        && parent == missing_parent
        && schema::nearest(written, [field]).is_some()
}

fn all_reject(by_schema: &[Vec<Fault>], fault: &Fault) -> bool {
    let is_same = |other: &Fault| {
        other.violation.path == fault.violation.path || other.violation.span == fault.violation.span
    };
    by_schema.iter().all(|faults| {
        faults
            .iter()
            .any(|other| other.is_rejection && is_same(other))
    })
}

fn is_apply_guessed(cluster: &Cluster<'_>, applied: &Applied<'_>) -> bool {
    applied.object.template.is_some()
        && applied.apply == Apply::ServerSide
        && *cluster.entrypoint.versions.possible_flux().start() < SERVER_SIDE_SINCE
        && applier::server_side_setting(applied.component).is_none()
}

/// Whether the manifest may set only some fields of an object that something else creates.
pub(crate) fn is_partial(cluster: &Cluster<'_>, applied: &Applied<'_>) -> bool {
    let object = applied.object;
    object.is_marked("kustomize.toolkit.fluxcd.io/ssa", "Merge")
        || object.identity.namespace == "kube-system"
            && object.is_marked("kustomize.toolkit.fluxcd.io/prune", "disabled")
        || applied.apply == Apply::Normalized
            && cluster.objects.iter().any(|other| {
                other.id.component() != applied.id.component()
                    && other.object.identity == object.identity
                    && other.object.node != object.node
            })
}

/// Whether adding a field could resolve a violation.
fn concerns_absent_field(violation: &Violation) -> bool {
    matches!(violation.kind, Kind::Required | Kind::NotFound | Kind::Rule)
}

/// Explains why the assumed release may accept the object after all.
fn doubt(
    cluster: &Cluster<'_>,
    applied: &Applied<'_>,
    fault: &Fault,
    has_premise: bool,
) -> Option<String> {
    if is_placeholder(cluster, applied, &fault.violation) {
        return Some("the value looks like a placeholder of a template".into());
    }

    // The API server prunes nulls when it decodes the result of a mutation.
    let is_null = schema::internal::is_null(&fault.violation);
    if (is_null || concerns_absent_field(&fault.violation))
        && let Some(mutator) = cluster.mutator(applied)
    {
        return Some(format!(
            "{} `{}` may fill in the field",
            mutator.identity.kind, mutator.identity.name
        ));
    }

    let is_exact = cluster.schema(applied).is_none_or(Schema::is_exact);
    (fault.violation.version_dependent && !is_exact && !has_premise)
        .then(|| "the schema of a neighbouring release was used".to_owned())
}

/// Whether the setup of a template may replace the value before Flux applies it.
fn is_placeholder(cluster: &Cluster<'_>, applied: &Applied<'_>, violation: &Violation) -> bool {
    if !model::internal::may_be_template(cluster.entrypoint) || violation.kind == Kind::UnknownField
    {
        return false;
    }
    let Some(field) = Field::at_span(&applied.node, violation.span) else {
        return false;
    };
    let text = field.value.text().map_or("", |text| text.as_ref());
    // Flux cannot substitute the URL of the source that it reads the variables from.
    let is_own_url = violation.path == "spec.url" && applied.component.parents.is_empty();
    model::internal::has_placeholder(text) || (is_own_url && text.contains('$'))
}

fn premise(cluster: &Cluster<'_>, applied: &Applied<'_>, fault: &Fault) -> Option<VersionPremise> {
    let identity = &applied.object.identity;
    let is_embedded = cluster
        .definitions
        .of(&identity.group, &identity.kind)
        .is_empty();
    let product = if fault.rule != RuleId::INVALID_VALUE
        && kubeapi::is_flux(&identity.group)
        && is_embedded
    {
        Product::Flux
    } else {
        Product::Kubernetes
    };
    cluster.premise(product, |_| !fault.violation.version_dependent)
}

/// Returns the object with spans that [`trace`] can follow.
pub(crate) fn traceable(applied: &Applied<'_>) -> Node {
    match applied.object.template {
        Some(_) => locate::numbered(&applied.node),
        None => applied.node.clone(),
    }
}

/// Points a violation at the line that sets the value. Returns `None` if an unknown value or a
/// failed substitution may have caused it.
pub(crate) fn trace(
    cluster: &Cluster<'_>,
    applied: &Applied<'_>,
    node: &Node,
    violation: &Violation,
) -> Option<Violation> {
    let mut traced = violation.clone();
    let is_about_value = !matches!(
        violation.kind,
        Kind::UnknownField | Kind::IgnoredField | Kind::NotValidated
    );

    let field = Field::at_span(node, violation.span);
    let has_placeholder = schema::internal::value_contains(violation, "${")
        || violation.path.contains("${")
        || field
            .as_ref()
            .and_then(|field| field.value.text())
            .is_some_and(|text| text.contains("${"));
    if has_placeholder && inputs::may_be_substituted(cluster, applied.component) {
        return None;
    }

    if applied.object.template.is_none() {
        let failed = inputs::failed_substitutions(applied.component, &applied.object.identity);
        let is_cause =
            |span: &Span| concerns_absent_field(violation) || overlaps(*span, violation.span);
        return (!is_about_value || !failed.iter().any(is_cause)).then_some(traced);
    }

    if locate::is_located(violation.span) {
        return Some(traced);
    }

    let in_values = field
        .as_ref()
        .and_then(|field| field.in_values(cluster, applied));
    traced.span = in_values.unwrap_or(applied.node.span);

    // Template functions such as `int` and `upper` make an unknown or secret value unrecognisable.
    let is_copied = in_values.is_some()
        && !concerns_absent_field(violation)
        && field.as_ref().is_some_and(|field| !field.value.is_null());
    if is_about_value
        && !is_copied
        && inputs::has_unknown_values(cluster.entrypoint, applied.component)
    {
        return None;
    }

    let reads_secret = applied
        .component
        .value_sources()
        .iter()
        .any(|source| source.reference.kind == "Secret");
    if let Some(field) = field.filter(|_| {
        reads_secret && in_values.is_none() && is_about_value && violation.kind != Kind::Required
    }) {
        let mut values = Vec::new();
        secrets::scalars(field.value, &mut values);
        let values = Matcher::exact(values, secrets::MASK).sparing([&violation.path]);
        traced.message = values.message(&violation.message).into_owned();
    }

    Some(traced)
}

fn overlaps(a: Span, b: Span) -> bool {
    a.file == b.file && a.start <= b.end && b.start <= a.end
}

fn dropped_labels(applied: &Applied<'_>) -> Vec<Diagnostic> {
    let labels = applier::non_string_labels(&applied.object.node)
        .filter(|_| applied.apply == Apply::Normalized);
    labels
        .map(|label| {
            let path = format!("metadata.labels.{}", label.key.text().map_or("", |key| key));
            let mut diagnostic = Diagnostic::about(
                RuleId::METADATA_NOT_STRING,
                applied,
                label.value.span,
                format!("`{path}` in {applied} is not a string"),
            )
            .key(&path)
            .cause(path)
            .level(Level::Warning)
            .note("kustomize-controller silently drops all labels of the object")
            .help("quote the value to make it a string");
            diagnostic.conversion = Some(crate::diagnostic::Conversion::Quotes);
            diagnostic
        })
        .collect()
}
