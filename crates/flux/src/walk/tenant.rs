//! What components read of the tenant's repository, and what the tenant may read of the fleet.

use std::borrow::Cow;

use ecow::{EcoString, eco_format};
use kustomize::git_url::GitUrl;
use model::{Problem, RenderedEntrypoint};
use rustc_hash::FxHashSet;
use vfs::{Filtered, Tree};

use crate::content::SourceTable;
use crate::objects::values::{Provider, ValuesSource};
use crate::repository::files::{Ingredients, Listings};
use crate::repository::tenant::{TENANT_DIRECTORY, TenantUse, tenant_path};
use crate::repository::unreached;
use crate::support::version_range::is_exact;
use crate::walk::component::Slot;
use crate::workspace::Workspace;

/// Returns the sources and remote bases of a component that are the tenant.
pub(super) fn uses(slot: &Slot, behind: &Ingredients, sources: &SourceTable<'_>) -> Vec<TenantUse> {
    let Some(tenant) = sources.workspace.tenant else {
        return Vec::new();
    };
    let field = |name: &str| chart_field(slot, behind, name);

    let mut uses = Vec::new();
    for key in &behind.sources {
        let Some(address) = sources.address(&slot.flux_cluster, key) else {
            continue;
        };
        let is_chart = slot.key.kind.installs_chart()
            && sources
                .tenant_chart(&slot.flux_cluster, key, field("chart"))
                .is_some();
        if !is_chart && address.directory.as_deref().and_then(tenant_path).is_none() {
            continue;
        }

        let (reference, chart) = match key.kind.as_str() {
            "HelmRepository" => (field("version").into(), field("chart")),
            _ => (
                address.reference,
                address.url.rsplit('/').next().unwrap_or_default(),
            ),
        };
        let is_git = key.kind == "GitRepository";
        uses.push(TenantUse {
            source: Some(key.clone()),
            follows_target: is_git && tenant.is_target(&reference),
            git_reference: if is_git {
                Some(reference.clone())
            } else {
                release_tag(is_chart.then_some(chart), &reference)
            },
            reference,
        });
    }

    uses.extend(remote_bases(slot, sources.workspace).map(|base| TenantUse {
        source: None,
        follows_target: base.reference.is_empty() || tenant.is_target(&base.reference),
        git_reference: Some(base.reference.clone()),
        reference: base.reference,
    }));
    uses
}

/// Returns the tag from which a version is usually published. That of a chart has its name, as with
/// chart-releaser, because a plain version may be that of the application.
fn release_tag(chart: Option<&str>, reference: &str) -> Option<EcoString> {
    let version = reference.trim_start_matches("refs/tags/");
    is_exact(version).then(|| match chart {
        Some(name) => eco_format!("refs/tags/{name}-{version}"),
        None => eco_format!("refs/tags/{version}"),
    })
}

/// Returns the address of a release's chart, if it has only its name in common with one of the tenant.
pub(super) fn namesakes(
    slot: &Slot,
    behind: &Ingredients,
    sources: &SourceTable<'_>,
) -> Vec<EcoString> {
    if !slot.key.kind.installs_chart() {
        return Vec::new();
    }

    let name = chart_field(slot, behind, "chart");
    let keys = behind.sources.iter();
    keys.filter_map(|key| sources.namesake(&slot.flux_cluster, key, name))
        .collect()
}

fn chart_field<'a>(slot: &'a Slot, behind: &'a Ingredients, name: &str) -> &'a str {
    let chart = slot
        .node
        .path(&["spec", "chart", "spec"])
        .or(behind.chart.as_ref());
    chart.and_then(|it| it.str_at(&[name])).unwrap_or_default()
}

/// Returns the tenant's files that a component includes as remote bases. A build records only what
/// it reads of its own artifact.
pub(super) fn base_files(slot: &Slot, workspace: &Workspace<'_>) -> Vec<EcoString> {
    let directories: Vec<EcoString> = remote_bases(slot, workspace)
        .filter_map(|base| vfs::join(TENANT_DIRECTORY, &base.path).ok())
        .collect();
    if directories.is_empty() {
        return Vec::new();
    }
    Vec::from_iter(Listings::new(workspace.checkout()).of_entries(&directories))
}

/// Records the manifests of the tenant that no build reads. No artifact of the fleet has them.
pub(super) fn record_unreached(
    workspace: &Workspace<'_>,
    tree: &Tree,
    reached: &FxHashSet<EcoString>,
    is_visible: impl Fn(&str) -> bool,
    entrypoints: &mut [RenderedEntrypoint],
) {
    if workspace.tenant.is_some()
        && let Ok(own) = Filtered::new(tree.clone(), |path, _| tenant_path(path).is_some())
    {
        unreached::record_except(
            &workspace.open(Tree::new(own)),
            reached,
            |path| is_visible(tenant_path(path).unwrap_or(path)),
            entrypoints,
        );
    }
}

/// Returns what builds may know of a ConfigMap or Secret.
///
/// Beside a tenant, the values of the fleet's Secrets are unknown, as if they were encrypted.
/// Redaction would not recognise what `${X:0:1}` or a template makes of them.
pub(super) fn readable<'p>(workspace: &Workspace<'_>, provider: &'p Provider) -> Cow<'p, Provider> {
    if workspace.tenant.is_none() || provider.target.kind != "Secret" {
        return Cow::Borrowed(provider);
    }
    let Some(object) = provider
        .content
        .object()
        .filter(|it| it.copied_from().is_none())
    else {
        return Cow::Borrowed(provider);
    };

    // A patch of the fleet can put a value into a Secret of the tenant.
    let fields = ["data", "stringData"].map(|field| object.node.get(field));
    let entries = Vec::from_iter(fields.iter().flatten().flat_map(|it| it.entries()));
    let is_own = entries.iter().all(|entry| {
        let location = workspace.source_map.location(entry.value.span);
        location.is_some_and(|at| tenant_path(&at.file).is_some())
    });
    if is_own {
        return Cow::Borrowed(provider);
    }

    let keys = entries.iter().map(|it| it.key.text().cloned()).collect();
    Cow::Owned(Provider {
        target: provider.target.clone(),
        content: ValuesSource::Runtime(object.clone(), keys),
    })
}

fn remote_bases(slot: &Slot, workspace: &Workspace<'_>) -> impl Iterator<Item = GitUrl> {
    slot.problems.iter().filter_map(move |problem| {
        let tenant = workspace.tenant?;
        let Problem::RemoteBase { url, .. } = problem else {
            return None;
        };
        GitUrl::parse(url).filter(|base| tenant.has_url(&base.clone_url()))
    })
}
