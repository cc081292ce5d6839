//! Collects the missing resources of an analysed entrypoint.

use ecow::{EcoString, eco_format};
use link::{Cause, Import, Linked, Providers, ResourceRef};
use lint::{External, Finding};
use yaml::SourceMap;

use crate::draft::Draft;

/// Adds the `externals` entries that would resolve the findings.
pub(crate) fn findings(draft: &mut Draft, findings: &[Finding], source_map: &SourceMap) {
    for finding in findings {
        let Some(external) = &finding.external else {
            continue;
        };
        let at = finding.span.and_then(|span| source_map.location(span));
        let components = finding.components.iter();
        let components = components.map(|component| eco_format!("{component}"));
        let need = match external {
            External::Namespace(name) => draft.namespaces.entry(name.clone()).or_default(),
            External::CrdGroup(group) => draft.crd_groups.entry(group.clone()).or_default(),
            External::Substitution {
                kind,
                namespace,
                name,
                variable,
            } => {
                let key = (kind.clone(), namespace.clone(), name.clone());
                let entry = draft.substitutions.entry(key).or_default();
                entry.variables.extend(variable.clone());
                &mut entry.need
            }
        };
        need.add(components, at);
    }
}

/// Adds Secrets without a producer that Flux objects, secret stores and issuers reference. They
/// have no finding, because decryption keys and store credentials are normally created
/// manually.
pub(crate) fn secrets(draft: &mut Draft, linked: &Linked<'_>, source_map: &SourceMap) {
    for import in &linked.imports {
        let is_own = matches!(
            import.cause,
            Cause::Decryption | Cause::KubeConfig | Cause::Values | Cause::Credentials
        );
        if !is_own || import.optional || !linked.is_known(&import.place.cluster) {
            continue;
        }
        let Some((namespace, name)) = secret(import) else {
            continue;
        };
        if !is_created_outside_git(linked, import, namespace, name) {
            continue;
        }
        let key = (namespace.clone(), name.clone());
        let need = draft.secrets.entry(key).or_default();
        let component = linked.name(import.component);
        need.add([component], source_map.location(import.span));
    }
}

fn secret(import: &Import) -> Option<(&EcoString, &EcoString)> {
    match &import.place.item {
        ResourceRef::Object {
            group,
            kind,
            namespace,
            name,
        } if group.is_empty() && kind == "Secret" && !name.is_empty() => Some((namespace, name)),
        _ => None,
    }
}

/// Whether a Secret must be created outside Git: it has no producer, or it is a decryption key
/// that is itself encrypted. A name that resembles another Secret's does not count.
fn is_created_outside_git(
    linked: &Linked<'_>,
    import: &Import,
    namespace: &str,
    name: &str,
) -> bool {
    let is_missing = match linked.providers_of(import) {
        Providers::Nothing => true,
        Providers::Given => !linked.given.has(&import.place) && !import.place.item.is_undecided(),
        _ => false,
    };
    let names = linked.exports.names(&import.place.cluster, "", "Secret");
    let here = names.iter().filter(|(other, _)| other == namespace);
    let near = lint::nearest(name, here.map(|(_, name)| name.as_str()));
    is_missing && near.is_none()
}
