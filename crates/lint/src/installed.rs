//! Finds the controllers of the catalog among workloads and unrendered releases.

use catalog::internal::{Controller, Release, RequiredApi};
use link::{Deployed, Linked};
use model::{Component, Container, HelmReleaseSpec, Spec, State};
use yaml::{Node, Span};

/// A controller with a known version.
pub(crate) struct Installed<'a> {
    pub controller: &'a Controller,
    pub release: Release,
    pub component: usize,
    pub cluster: &'a str,
    /// The location of the version.
    pub span: Span,
    /// The APIs that it uses with its settings.
    pub apis: Vec<RequiredApi<'a>>,
}

/// Returns the installations of some controllers.
pub(crate) fn find<'a>(linked: &Linked<'a>, controllers: &[&'a Controller]) -> Vec<Installed<'a>> {
    let mut found = Vec::new();
    for workload in linked.workloads() {
        for container in Container::all(workload.object).filter(|it| !it.is_init) {
            found.extend(in_container(linked, controllers, workload, container));
        }
    }
    for (at, component) in linked.world.components.iter().enumerate() {
        found.extend(in_release(linked, controllers, at, component).unwrap_or_default());
    }
    found
}

fn in_container<'a>(
    linked: &Linked<'a>,
    controllers: &[&'a Controller],
    workload: Deployed<'a>,
    container: Container<'a>,
) -> Vec<Installed<'a>> {
    let Some((image, span)) = container.image() else {
        return Vec::new();
    };
    let without_digest = image.split('@').next().unwrap_or_default();
    let (repository, tag) = without_digest.rsplit_once(':').unwrap_or_default();
    let matching = controllers.iter().filter(|it| it.has_image(repository));
    matching
        .filter_map(|controller| {
            let release = Release::of_image(tag)?;
            let (cluster, namespace) = (workload.cluster(), workload.namespace());
            let lists = ["command", "args"].map(|field| container.node.get(field));
            let args = lists.into_iter().flatten().flat_map(Node::items).cloned();
            let config = (controller.config_map.as_ref())
                .and_then(|name| linked.find_object(cluster, "", "ConfigMap", namespace, name))
                .and_then(|map| map.field(&["data"]));
            let settings = Node::map([
                ("args", Node::seq(args)),
                ("config", config.cloned().unwrap_or_else(Node::null)),
            ]);
            Some(Installed {
                controller,
                apis: controller.apis(&release, &workload.object.node, &settings),
                release,
                component: workload.owner(),
                cluster,
                span,
            })
        })
        .collect()
}

fn in_release<'a>(
    linked: &Linked<'a>,
    controllers: &[&'a Controller],
    at: usize,
    component: &'a Component,
) -> Option<Vec<Installed<'a>>> {
    let (State::Opaque(_), Spec::HelmRelease(spec)) = (&component.state, &component.spec) else {
        return None;
    };
    let object = &component.object.as_ref()?.node;
    let (chart, version, span) = pinned_chart(linked, component, spec)?;
    let release = Release::of_chart(version).filter(|_| !component.suspended)?;
    let mut matching = controllers
        .iter()
        .filter(|it| it.has_chart(chart))
        .peekable();
    matching.peek()?;
    let values = link::internal::values(linked, at)
        .cloned()
        .unwrap_or_else(Node::null);
    // The version of the chart says nothing about another image.
    if values
        .str_at(&["image", "tag"])
        .is_some_and(|tag| !tag.is_empty())
    {
        return None;
    }
    let settings = Node::map([("values", values)]);
    let installed = matching.map(|controller| Installed {
        controller,
        apis: controller.apis(&release, object, &settings),
        release: release.clone(),
        component: at,
        cluster: &component.cluster,
        span,
    });
    Some(installed.collect())
}

/// Returns the name and version of a release's chart, and the location of the version.
fn pinned_chart<'a>(
    linked: &Linked<'a>,
    component: &Component,
    spec: &'a HelmReleaseSpec,
) -> Option<(&'a str, &'a str, Span)> {
    let source = spec.source.as_ref()?;
    if source.kind == "HelmRepository" {
        return Some((
            spec.chart.as_ref()?,
            spec.version.as_ref()?,
            spec.version_span,
        ));
    }
    let (kind, namespace, name) = (&source.kind, &source.namespace, &source.name);
    let source = linked.find_object(
        &component.home,
        catalog::SOURCE_GROUP,
        kind,
        namespace,
        name,
    )?;
    let (chart, version) = match kind.as_str() {
        "HelmChart" => (
            source.string(&["spec", "chart"])?,
            source.field(&["spec", "version"])?,
        ),
        "OCIRepository" => {
            let reference = source.field(&["spec", "ref"])?;
            let version = reference.get("semver").or(reference.get("tag"))?;
            (
                source.string(&["spec", "url"])?.rsplit('/').next()?,
                version,
            )
        }
        _ => return None,
    };
    Some((chart, version.text()?, version.span))
}
