//! FL-R007: a controller is built against a newer API module than the installed CRDs.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::Linked;
use yaml::Span;

use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R007",
    name: "module-skew",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a controller is built against a newer API module than the installed CRDs",
    check,
};

/// A component that installs CRDs from a Git tag.
struct Installer<'a> {
    component: usize,
    cluster: &'a str,
    /// The lowercase path of the repository's Go module, without a major version.
    module: String,
    tag: EcoString,
    span: Span,
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    if linked.world.go_modules.is_empty() {
        return;
    }

    let crds = linked.objects_of_kind("apiextensions.k8s.io", "CustomResourceDefinition");
    let owners: BTreeMap<_, _> = crds.map(|crd| (&crd.component.key, crd.owner())).collect();
    let installers: Vec<_> = owners
        .into_values()
        .filter_map(|at| installer(linked, at))
        .collect();

    let mut controllers = BTreeMap::new();
    for workload in linked
        .workloads()
        .filter(|workload| workload.component.home.is_empty())
    {
        if let Some(source) = &workload.component.source
            && let Some(module) = linked.world.go_modules.get(source)
            && !linked.share_source(0, workload.owner())
        {
            controllers
                .entry((workload.cluster(), source))
                .or_insert((workload.owner(), module));
        }
    }

    for ((cluster, _), (at, module)) in controllers {
        for installer in installers.iter().filter(|installer| {
            installer.cluster == cluster && !linked.share_source(at, installer.component)
        }) {
            let Some((path, required)) = module
                .requires
                .iter()
                .find(|(path, required)| installer.is_older_than(path, required))
            else {
                continue;
            };

            let (name, other, tag) = (
                linked.name(at),
                linked.name(installer.component),
                &installer.tag,
            );

            let message = message!(
                "`{name}` is built against `{path}` {required}, but `{other}` installs its CRDs from {tag}"
            );
            sink.report([at, installer.component], message)
                .key(name)
                .key(path)
                .at(installer.span)
                .detail("the controller may watch kinds or write fields that these CRDs lack")
                .help(eco_format!("install the CRDs of {required} or later"))
                .done();
        }
    }
}

fn installer<'a>(linked: &Linked<'a>, at: usize) -> Option<Installer<'a>> {
    let component = linked.component(at)?;
    let key = component
        .source
        .as_ref()
        .filter(|key| key.kind == "GitRepository")?;
    let source = linked.find_object(
        &component.home,
        catalog::SOURCE_GROUP,
        &key.kind,
        &key.namespace,
        &key.name,
    )?;

    // In source-controller's order of precedence.
    let (tag, span) = ["commit", "name", "tag", "semver"]
        .iter()
        .find_map(|field| catalog::named(source.field(&["spec", "ref"])?, field))?;
    let module = match linked.world.go_modules.get(key) {
        Some(module) => module
            .path
            .rsplit_once("/v")
            .filter(|(_, major)| major.parse::<u32>().is_ok())
            .map_or(module.path.as_str(), |(path, _)| path),
        None => {
            let (_, address) = source.string(&["spec", "url"])?.split_once("://")?;
            address
                .rsplit('@')
                .next()?
                .trim_end_matches('/')
                .trim_end_matches(".git")
        }
    };

    Some(Installer {
        component: at,
        cluster: &component.cluster,
        module: module.to_ascii_lowercase(),
        tag,
        span,
    })
}

impl Installer<'_> {
    /// Whether a required module is a later version of this repository or of its API module.
    fn is_older_than(&self, path: &str, required: &str) -> bool {
        let is_api = |part: &str| {
            matches!(part, "api" | "apis")
                || part
                    .strip_prefix('v')
                    .is_some_and(|major| major.parse::<u32>().is_ok())
        };
        let path = path.to_ascii_lowercase();
        path.strip_prefix(&self.module).is_some_and(|rest| {
            rest.is_empty() || (rest.starts_with('/') && rest.split('/').any(is_api))
        }) && version(&self.tag)
            .zip(version(required))
            .is_some_and(|(installed, required)| installed < required)
    }
}

/// Parses a tag such as `api/v1.2.3`, ignoring a pre-release.
fn version(tag: &str) -> Option<[u64; 3]> {
    let core = tag
        .rsplit('/')
        .next()?
        .trim_start_matches('v')
        .split(['-', '+'])
        .next()?;
    let numbers: Option<Vec<u64>> = core.split('.').map(|number| number.parse().ok()).collect();
    numbers?.try_into().ok()
}
