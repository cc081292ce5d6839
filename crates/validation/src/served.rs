//! Checks that the cluster serves each object's kind and version.

use std::collections::BTreeMap;

use kubeapi::Release;
use model::{Provision, Versions};
use schema::internal::{Correction, Site};
use schema::{Availability, FluxRelease};
use yaml::{Node, Span};

use crate::diagnostic::Conversion;
use crate::premise::{Product, VersionPremise};
use crate::{Applied, Cluster, Diagnostic, RuleId, describe, inputs};

/// The reason why a kind is not served.
struct Unserved {
    rule: RuleId,
    /// The rest of a sentence whose subject is the object.
    problem: String,
    help: String,
    /// The edit that the help describes.
    correction: Option<Correction>,
    /// The field to point at.
    field: &'static str,
    doubt: Option<String>,
    premise: Option<VersionPremise>,
}

/// Objects by `apiVersion` and kind.
type ByType<'a> = BTreeMap<(&'a str, &'a str), Vec<&'a Applied<'a>>>;

pub(crate) fn check(cluster: &Cluster<'_>) -> Vec<Diagnostic> {
    let mut by_type = ByType::new();
    for applied in &cluster.objects {
        if !["apiVersion", "kind"].iter().any(|field| {
            applied
                .node
                .get(field)
                .is_some_and(inputs::contains_unknown)
        }) {
            by_type
                .entry((applied.api_version(), applied.object.identity.kind.as_str()))
                .or_default()
                .push(applied);
        }
    }

    let products = [Product::Kubernetes, Product::Flux].into_iter();
    let mut found: Vec<_> = products
        .filter_map(|product| upgrade_note(cluster, product, &by_type))
        .collect();
    for ((api_version, kind), objects) in by_type {
        let (group, _) = kubeapi::split_api_version(api_version);
        let is_rendered = !cluster.definitions.of(group, kind).is_empty();
        let has_crd = is_rendered || cluster.definitions.recorded(group, kind).is_some();
        let unserved = if has_crd {
            by_crd(cluster, api_version, kind)
        } else {
            by_release(cluster, api_version, kind)
                .or_else(|| by_controller(cluster, group, kind))
                .or_else(|| by_group(cluster, api_version, kind))
        };
        let Some(unserved) = unserved else { continue };

        let error = format!("no matches for kind \"{kind}\" in version \"{api_version}\"");
        let successor = successor(cluster, api_version, kind).filter(|_| !is_rendered);
        let has_placeholder = api_version.contains("${") || kind.contains("${");
        for applied in objects {
            if has_placeholder && inputs::may_be_substituted(cluster, applied.component) {
                continue;
            }

            let span = applied
                .node
                .get(unserved.field)
                .map_or(Span::NONE, |node| node.span);
            let mut diagnostic = Diagnostic::about(
                unserved.rule,
                applied,
                span,
                format!("{applied} {}", unserved.problem),
            )
            .key(api_version)
            .cause(&error)
            .help(&unserved.help)
            .assuming(unserved.premise.clone());

            diagnostic.conversion =
                successor
                    .clone()
                    .map(|(version, is_removed)| Conversion::ApiVersions {
                        objects: vec![(applied.id, version)],
                        is_certain: is_removed && unserved.premise.is_none(),
                    });
            diagnostic.correction = unserved
                .correction
                .clone()
                .filter(|_| diagnostic.span != applied.node.span);
            diagnostic.is_silent = is_rendered && !cluster.entrypoint.standalone;

            let diagnostic = describe::rejected(cluster, applied, diagnostic, &error);
            let diagnostic = if has_crd {
                diagnostic.citing_crd(cluster, applied)
            } else {
                diagnostic.citing_version(cluster, applied)
            };
            found.push(
                unserved
                    .doubt
                    .iter()
                    .fold(diagnostic, Diagnostic::uncertain),
            );
        }
    }

    found
}

/// Returns the version of a kind that is served, and whether `api_version` was removed.
fn successor(cluster: &Cluster<'_>, api_version: &str, kind: &str) -> Option<(String, bool)> {
    let (product, assumed) = release(cluster, kubeapi::split_api_version(api_version).0);
    match availability(product, api_version, kind, assumed) {
        Availability::Removed { replacement, .. } => Some((replacement?, true)),
        Availability::NoSuchVersion { replacement } => Some((replacement?, false)),
        _ => None,
    }
}

/// Returns the product that serves a group, and its minor version.
fn release(cluster: &Cluster<'_>, group: &str) -> (Product, u16) {
    if kubeapi::is_flux(group) {
        (Product::Flux, cluster.flux.0)
    } else {
        (Product::Kubernetes, cluster.kubernetes.0)
    }
}

fn by_crd(cluster: &Cluster<'_>, api_version: &str, kind: &str) -> Option<Unserved> {
    let (group, version) = kubeapi::split_api_version(api_version);
    let definitions = cluster.definitions.of(group, kind);
    let recorded = match cluster.definitions.recorded(group, kind) {
        Some(crd) => Some(kubeapi::Crd::read(crd.manifest().ok()?)?),
        None => None,
    };

    let served: Vec<_> = definitions
        .iter()
        .map(|definition| &definition.crd)
        .chain(&recorded)
        .flat_map(kubeapi::Crd::served)
        .collect();
    served
        .iter()
        .all(|name| *name != version)
        .then(|| Unserved {
            rule: RuleId::UNSERVED_VERSION,
            problem: format!("uses `{api_version}`, which the CRD does not serve"),
            help: migrate(served.first().map(|version| format!("{group}/{version}"))),
            correction: None,
            field: "apiVersion",
            doubt: None,
            premise: None,
        })
}

/// Reports a group such as `app`, which is not built in and is not a valid group for a CRD.
fn by_group(cluster: &Cluster<'_>, api_version: &str, kind: &str) -> Option<Unserved> {
    let (group, _) = kubeapi::split_api_version(api_version);
    if group.contains('.') || kubeapi::is_builtin(group) || is_external(cluster, group) {
        return None;
    }

    let is_aggregated = cluster.objects.iter().any(|applied| {
        applied.object.identity.kind == "APIService"
            && applied.node.path(&["spec", "group"]).and_then(Node::as_str) == Some(group)
    });

    // No kind has the version `v0`, so the answer names the version that is served.
    let correction = match schema::builtin_availability("v0", kind, cluster.kubernetes) {
        Availability::NoSuchVersion {
            replacement: Some(served),
        } => Some(
            Correction::new(Site::Value, api_version, &served)
                .with_help(format!("did you mean `apiVersion: {served}`?").into()),
        ),
        _ => None,
    };

    let otherwise = "use the full name of the API group, which for a CRD contains a dot";
    let help = correction
        .as_ref()
        .map_or(otherwise, |it| &it.help)
        .to_owned();
    (!is_aggregated).then(|| Unserved {
        rule: RuleId::INVALID_BUILTIN,
        problem: format!("uses the unknown API group `{group}`"),
        help,
        correction,
        field: "apiVersion",
        doubt: None,
        premise: None,
    })
}

fn migrate(replacement: Option<String>) -> String {
    match replacement {
        Some(version) => format!("migrate the object to `apiVersion: {version}`"),
        None => "remove the object: no version of this kind is served by default".to_owned(),
    }
}

fn is_external(cluster: &Cluster<'_>, group: &str) -> bool {
    cluster
        .config
        .externals
        .crd_groups
        .iter()
        .any(|pattern| pattern.value.matches(group))
}

/// Whether the record or the repository shows that the entrypoint's cluster serves a version.
fn is_enabled(cluster: &Cluster<'_>, api_version: &str) -> bool {
    let record = cluster.definitions.record;
    if record.is_some_and(|record| record.apis.contains_key(api_version)) {
        return true;
    }

    let (_, version) = kubeapi::split_api_version(api_version);
    let enables = |setting: &str| match setting.strip_prefix("api/") {
        Some(level) => level == "all" || version.contains(level),
        // A setting can name one resource of the version.
        None => setting
            .strip_prefix(api_version)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/')),
    };
    let mut facts = cluster.entrypoint.bootstrap_facts.iter();
    cluster.name.is_empty()
        && facts.any(|fact| matches!(&fact.provides, Provision::ApiVersion(it) if enables(it)))
}

fn by_release(cluster: &Cluster<'_>, api_version: &str, kind: &str) -> Option<Unserved> {
    let (group, _) = kubeapi::split_api_version(api_version);
    let (product, assumed) = release(cluster, group);
    let name = product.name();
    let uses = format!("uses `{api_version}`, which");
    let (mut field, mut premise, mut correction) = ("apiVersion", None, None);

    let holds = |minor| {
        matches!(
            availability(product, api_version, kind, minor),
            Availability::Removed { .. } | Availability::NotYet { .. }
        )
    };
    if holds(assumed) {
        premise = cluster.premise(product, holds);
    }

    let (problem, help, doubt) = match availability(product, api_version, kind, assumed) {
        Availability::Removed {
            release,
            replacement,
        } => (
            format!("{uses} was removed in {name} {release}"),
            migrate(replacement),
            None,
        ),
        Availability::NotYet { release } => (
            format!("{uses} requires {name} {release}"),
            format!("upgrade {name}, or use an older API version"),
            None,
        ),
        Availability::Disabled { .. } if is_enabled(cluster, api_version) => return None,
        Availability::Disabled { replacement } if !is_external(cluster, group) => (
            format!("{uses} is disabled by default"),
            match replacement {
                Some(_) => migrate(replacement),
                None => {
                    format!("if the cluster enables it, add `{group}` to `externals.crdGroups`")
                }
            },
            Some("the API server may enable it with `--runtime-config`".to_owned()),
        ),
        Availability::NoSuchVersion { replacement } => {
            let doubt = may_have_graduated(api_version, kind, cluster.flux)
                .then(|| format!("fluxlint lacks this CRD of Flux {}", cluster.flux));
            (
                format!("{uses} is not a version of this kind"),
                migrate(replacement),
                doubt,
            )
        }
        Availability::NoSuchKind { nearest } if !is_external(cluster, group) => {
            field = "kind";
            correction = nearest.map(|near| Correction::new(Site::Value, kind, &near).among([]));

            let otherwise = "check `apiVersion` and `kind`";
            let help = correction
                .as_ref()
                .map_or(otherwise, |it| &it.help)
                .to_owned();
            (
                format!("has a kind that `{api_version}` does not define"),
                help,
                None,
            )
        }
        _ => return None,
    };

    Some(Unserved {
        rule: rule(product),
        problem,
        help,
        correction,
        field,
        doubt,
        premise,
    })
}

/// Whether a release of Flux whose CRD is not embedded may have promoted a beta to `api_version`.
fn may_have_graduated(api_version: &str, kind: &str, release: FluxRelease) -> bool {
    let beta = schema::Schema::flux(&format!("{api_version}beta1"), kind, release, false);
    beta.is_some_and(|schema| !schema.is_exact())
}

fn rule(product: Product) -> RuleId {
    match product {
        Product::Kubernetes => RuleId::INVALID_BUILTIN,
        Product::Flux => RuleId::UNSERVED_VERSION,
    }
}

fn availability(product: Product, api_version: &str, kind: &str, minor: u16) -> Availability {
    match product {
        Product::Kubernetes => schema::builtin_availability(api_version, kind, Release(minor)),
        Product::Flux => schema::flux_availability(api_version, kind, FluxRelease(minor)),
    }
}

/// Lists the API versions because of which an older release than the newest is guessed.
fn upgrade_note(cluster: &Cluster<'_>, product: Product, types: &ByType<'_>) -> Option<Diagnostic> {
    let versions = &cluster.entrypoint.versions;
    let (is_guess, release) = match product {
        Product::Kubernetes => (versions.kubernetes_is_guess, cluster.kubernetes.to_string()),
        Product::Flux => (versions.flux_is_guess, cluster.flux.to_string()),
    };
    let [assumed, newest] = [versions, &Versions::default()].map(|it| *product.possible(it).end());
    if !is_guess || assumed == newest {
        return None;
    }

    let (name, mut first, mut lines) = (product.name(), None, Vec::new());
    let mut converted = Vec::new();
    for ((api_version, kind), objects) in types {
        if availability(product, api_version, kind, assumed) == Availability::Served
            && let Availability::Removed {
                release,
                replacement,
            } = availability(product, api_version, kind, newest)
            && let Some(applied) = objects
                .iter()
                .min_by_key(|it| (&it.component.key, &it.object.identity))
        {
            let span = applied
                .node
                .get("apiVersion")
                .map_or(Span::NONE, |node| node.span);
            let with_version = |it: &&Applied<'_>| Some((it.id, replacement.clone()?));
            converted.extend(objects.iter().map(with_version));

            // The repository's own CRD decides, and it may be much older than the guess.
            let group = kubeapi::split_api_version(api_version).0;
            converted.extend(cluster.definitions.of(group, kind).first().map(|_| None));

            let successor = replacement.map_or(String::new(), |it| format!("; use `{it}`"));
            lines.push((
                format!("{name} {release} removes `{api_version}` of {kind}{successor}"),
                span,
            ));
            first = first.or(Some((applied.id.component(), span)));
        }
    }

    let (component, span) = first?;
    let message =
        format!("{name} {release} is assumed, because newer versions do not serve the manifests");
    let mut note = Diagnostic::new(rule(product), component, span, message);
    note.notes = lines;
    note.conversion = Option::from_iter(converted).map(|objects| Conversion::ApiVersions {
        objects,
        is_certain: false,
    });

    let help = format!("migrate these objects before you upgrade {name}");
    Some(
        note.key("upgrade")
            .key(name)
            .level(config::Level::Info)
            .help(help),
    )
}

/// Checks that the repository's installation of Flux, if it has one, includes a kind's controller.
fn by_controller(cluster: &Cluster<'_>, group: &str, kind: &str) -> Option<Unserved> {
    let controller = schema::flux_controller(group, kind)?;
    if is_external(cluster, group) || cluster.entrypoint.standalone {
        return None;
    }

    let is_default = schema::DEFAULT_FLUX_CONTROLLERS.contains(&controller);
    let of_kind = |kind: &'static str| {
        cluster
            .objects
            .iter()
            .filter(move |applied| applied.object.identity.kind == kind)
    };

    let is_deployed =
        |name: &str| of_kind("Deployment").any(|applied| applied.object.identity.name == name);
    let (is_installed, help) = match of_kind("FluxInstance").next() {
        Some(instance) => {
            let listed = instance.node.path(&["spec", "components"]);
            let names = listed.map(Node::items).unwrap_or_default();
            let is_installed = names.is_empty() && is_default
                || names.iter().any(|name| name.as_str() == Some(controller))
                || listed.is_some_and(inputs::contains_unknown)
                || !instance.component.is_rendered();
            (
                is_installed,
                format!("add `{controller}` to `spec.components` of {instance}"),
            )
        }
        None => {
            let has_crds = !cluster
                .definitions
                .of("kustomize.toolkit.fluxcd.io", "Kustomization")
                .is_empty();

            let flag = if is_default {
                "--components"
            } else {
                "--components-extra"
            };
            (
                !has_crds || !is_deployed("kustomize-controller"),
                format!("run `flux bootstrap` again with `{controller}` in {flag}"),
            )
        }
    };

    let unrendered = cluster
        .components()
        .map(|(_, component)| component)
        .find(|component| {
            !component.is_rendered()
                && (!component.key.kind.installs_chart() || component.key.name.contains("flux"))
        });

    (!is_installed && !is_deployed(controller)).then(|| Unserved {
        correction: None,
        rule: RuleId::UNSERVED_VERSION,
        problem: format!("requires {controller}, which is not installed"),
        help,
        field: "kind",
        premise: None,
        doubt: unrendered
            .map(|component| format!("`{}` was not rendered and may install it", component.key)),
    })
}
