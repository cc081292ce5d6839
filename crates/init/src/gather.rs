//! Collects the assumed and missing resources of an analysed entrypoint.

use ecow::{EcoString, eco_format};
use link::{AssumptionBasis, Cause, Import, Linked, Providers, ResourceRef};
use lint::{External, Finding};
use yaml::SourceMap;

use crate::draft::{Draft, Need};

/// Adds the variables that external substitution sources must define.
pub(crate) fn variables(draft: &mut Draft, findings: &[Finding], source_map: &SourceMap) {
    for finding in findings {
        if let Some(External::Substitution {
            kind,
            namespace,
            name,
            variable: Some(variable),
        }) = &finding.external
        {
            let key = (kind.clone(), namespace.clone(), name.clone());
            let entry = draft.substitutions.entry(key).or_default();
            entry.variables.insert(variable.clone());
            let components = finding.components.iter().map(|key| eco_format!("{key}"));
            entry.need.add(
                components,
                finding.span.and_then(|span| source_map.location(span)),
            );
        }
    }
}

/// Adds the assumptions, each with its evidence.
pub(crate) fn assumptions(draft: &mut Draft, linked: &Linked<'_>, source_map: &SourceMap) {
    for assumption in linked.assumptions() {
        let evidence = &assumption.evidence;
        if evidence.basis == AssumptionBasis::Platform {
            continue;
        }
        let mut reason = evidence.reason.clone();
        if let Some((file, line)) = evidence.location(source_map) {
            reason.push_str(&format!(" ({file}:{line})"));
        }
        let mut is_declarable = false;
        for import in assumption
            .imports
            .iter()
            .filter_map(|at| linked.imports.get(*at))
        {
            if let Some(need) = add(draft, linked, import, source_map) {
                is_declarable = true;
                match evidence.basis {
                    AssumptionBasis::Credentials => {
                        need.doubt = need.doubt.take().or_else(|| doubt(linked, import))
                    }
                    _ => need.evidence = Some(reason.clone()),
                }
            }
        }
        if !is_declarable {
            draft
                .other_assumptions
                .insert(eco_format!("{}: {reason}", assumption.claim));
        }
    }
}

/// Adds the missing resources, and decryption keys that are themselves encrypted.
pub(crate) fn missing(draft: &mut Draft, linked: &Linked<'_>, source_map: &SourceMap) {
    for import in &linked.imports {
        if linked.is_missing(import) && import.cause != Cause::HealthCheck {
            if let Some(need) = add(draft, linked, import, source_map) {
                need.doubt = need.doubt.take().or_else(|| doubt(linked, import));
            }
        } else if import.cause == Cause::Decryption
            && matches!(linked.providers_of(import), Providers::Given)
            && !linked.given.has(&import.place)
            && !import.place.item.is_undecided()
        {
            add(draft, linked, import, source_map);
        }
    }
}

/// Adds the CRDs that deadlocks wait for. A cluster that runs got them from outside Flux.
pub(crate) fn deadlocks(draft: &mut Draft, linked: &Linked<'_>, source_map: &SourceMap) {
    for deadlock in linked
        .deadlocks
        .iter()
        .filter(|deadlock| deadlock.rebuild_only)
    {
        for import in linked.deadlocked_crds(deadlock) {
            if let Some(need) = add(draft, linked, import, source_map) {
                need.evidence.get_or_insert_with(|| {
                    "a rebuild deadlocks (FL-G002) unless these CRDs are installed before Flux"
                        .into()
                });
            }
        }
    }
}

/// Records the consumer of an import, if `externals` can declare its resource.
fn add<'d>(
    draft: &'d mut Draft,
    linked: &Linked<'_>,
    import: &Import,
    source_map: &SourceMap,
) -> Option<&'d mut Need> {
    let item = &import.place.item;
    let need = match item {
        ResourceRef::Object {
            kind,
            namespace,
            name,
            ..
        } if kind != "Secret"
            && matches!(
                import.cause,
                Cause::Reference(_) | Cause::ServiceAccount | Cause::Pod | Cause::PodAccount
            ) =>
        {
            draft
                .objects
                .entry((kind.clone(), namespace.clone(), name.clone()))
                .or_default()
        }
        ResourceRef::Namespace(name) => draft.namespaces.entry(name.clone()).or_default(),
        ResourceRef::Object {
            group,
            kind,
            namespace,
            name,
        } if group.is_empty() && !name.is_empty() => match (kind.as_str(), import.cause) {
            ("ConfigMap", _) | ("Secret", Cause::Substitute) => {
                let key = (kind.clone(), namespace.clone(), name.clone());
                &mut draft.substitutions.entry(key).or_default().need
            }
            ("Secret", _) => draft
                .secrets
                .entry((namespace.clone(), name.clone()))
                .or_default(),
            _ => return None,
        },
        _ => draft
            .crd_groups
            .entry(item.defined_group()?.into())
            .or_default(),
    };
    need.add(
        [linked.name(import.component)],
        source_map.location(import.span),
    );
    Some(need)
}

/// Returns the reason to suspect a mistake rather than an external resource.
fn doubt(linked: &Linked<'_>, import: &Import) -> Option<EcoString> {
    let resource = &import.place;
    if let Some(manifest) = linked.omitted_manifest(resource) {
        return Some(eco_format!(
            "{} defines it, but no kustomization lists that file",
            manifest.file
        ));
    }
    if let Some(kind) = linked.other_issuer_kind(import) {
        return Some(eco_format!("did you mean the {kind} of this name?"));
    }
    let near = match import.cause {
        Cause::Reference(_) => linked.intended_name(resource),
        _ => linked.near_match(resource),
    };
    if let Some(near) = near {
        return Some(eco_format!("did you mean {near}?"));
    }
    if let Some(group) = resource.item.defined_group() {
        let installed = linked.exports.kinds_of_group(&resource.cluster, group);
        return (!installed.is_empty()).then(|| "Flux installs other CRDs of this group".into());
    }
    linked
        .other_namespace(resource)
        .map(|other| eco_format!("it exists in namespace {other}"))
}
