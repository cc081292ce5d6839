//! Renders a HelmRelease like helm-controller 1.6, from a chart and values to the objects to
//! apply.
//!
//! The steps follow the controller: merge the values, collect the CRDs in `crds/`, render the
//! chart for a first install, and run the post-renderers (there is always at least one). The
//! label and annotations that Helm adds at apply time are out of scope.

mod objects;
mod post_render;
mod unknown;
pub(crate) mod unread;
mod unstable;
mod values;

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use helm::{Capabilities, Data, Options, Output};
use model::{ComponentKey, Fault, HelmReleaseSpec, Object, Problem};
use sha2::{Digest, Sha256};
use yaml::{Node, Sources, Span};

use crate::Settings;
use crate::apis::Asked;
use crate::build::Outcome;
use crate::chart::Loaded;
use crate::engine::ChartRender;
use crate::values::Provided;
use values::Composed;

/// Identifies the chart renderer's errors for unsupported functions.
const NOT_MODELLED: &str = "is not modelled";

/// The inputs for rendering a release.
pub(crate) struct Request<'a> {
    pub key: &'a ComponentKey,
    /// The HelmRelease.
    pub object: &'a Node,
    /// The parsed spec of `object`.
    pub spec: &'a HelmReleaseSpec,
    pub loaded: &'a Loaded,
    /// The lookup result for each entry of `valuesFrom`.
    pub provided: &'a [Provided],
    pub capabilities: &'a Capabilities,
    /// Whether the controller uses Helm 3 defaults, where hooks bypass the post-renderers.
    pub helm3: bool,
    pub settings: &'a Settings,
    pub texts: &'a Arc<Sources>,
}

/// The result of rendering a release.
pub(crate) struct Release {
    pub outcome: Outcome,
    pub objects: Vec<Arc<Object>>,
    pub problems: Vec<Problem>,
    /// The chart's API queries.
    pub asked: Asked,
}

/// An error that prevents a release from rendering.
pub(crate) enum Stop {
    /// Flux also fails, with this message.
    Refused(EcoString, Span),
    /// The chart referenced at the span does not exist.
    Absent(EcoString, Span),
    /// The chart referenced at the span could not be fetched.
    Failed(EcoString, Span),
    /// The result cannot be determined from the repository.
    Unknown(EcoString),
}

/// Renders a release. A failed release always reports at least one problem.
pub(crate) fn compose(request: &Request<'_>) -> Release {
    let mut composed = match values::compose(request) {
        Ok(composed) => composed,
        Err(values::Fault { message, span }) => return stopped(Stop::Refused(message, span)),
    };
    let mut problems = std::mem::take(&mut composed.missing);
    let missing = !problems.is_empty();
    let (result, asked) = run(request, &composed, &mut problems);
    let (outcome, objects) = match result {
        Ok(objects) if missing => (Outcome::Failed, objects),
        // The missing values may be the cause of the error.
        Err(_) if missing => (Outcome::Failed, Vec::new()),
        Ok(objects) => match composed.open {
            Some(reason) => (Outcome::Partial(reason), objects),
            None => (Outcome::Rendered, objects),
        },
        Err(stop) => {
            return Release {
                asked,
                ..stopped(stop)
            };
        }
    };
    Release {
        outcome,
        objects,
        problems,
        asked,
    }
}

/// Converts an error to a release without objects.
pub(crate) fn stopped(stop: Stop) -> Release {
    let failed = |message, span: Span, fault| {
        let problem = Problem::Build {
            message,
            span: Some(span).filter(|span| !span.is_none()),
            fault,
            lost: Vec::new(),
        };
        (Outcome::Failed, vec![problem])
    };
    let (outcome, problems) = match stop {
        Stop::Refused(message, span) => failed(message, span, Fault::Other),
        Stop::Absent(message, span) => failed(message, span, Fault::Absent),
        Stop::Failed(reason, span) => {
            let problem = Problem::ChartUnavailable {
                reason: reason.clone(),
                span,
            };
            (Outcome::Opaque(reason), vec![problem])
        }
        Stop::Unknown(reason) => (Outcome::Opaque(reason), Vec::new()),
    };
    Release {
        outcome,
        objects: Vec::new(),
        problems,
        asked: Asked::Nothing,
    }
}

type Objects = Result<Vec<Arc<Object>>, Stop>;

/// Returns the objects and the chart's API queries. A chart that fails to render is assumed to
/// have queried all APIs.
fn run(
    request: &Request<'_>,
    composed: &Composed,
    problems: &mut Vec<Problem>,
) -> (Objects, Asked) {
    let release = helm::Release {
        name: shortened(&release_name(request.key, request.spec)).into(),
        namespace: namespace(request.key, request.spec).into(),
        revision: 1,
        is_upgrade: false,
    };
    let values = &composed.values;
    let markers = unknown::in_data(values);
    let mut asked = Asked::All;
    let skip_schema = install(request, "disableSchemaValidation");
    let mut first = render(request, &release, values, skip_schema);
    // Markers are strings, but the schema may require another type.
    if markers
        && first
            .as_ref()
            .is_err_and(|error| error.to_string().starts_with(SCHEMA))
    {
        first = render(request, &release, values, true);
    }
    let looked_up = first.as_ref().is_err_and(helm::Error::looked_up);
    let first = first.map_err(|error| eco_format!("{error}"));
    let mut calls = Vec::new();
    if let Ok(output) = &first {
        asked = Asked::Single(output.apis.clone());
        problems.extend(unjudged(request, output));
        // A render hook produces its own random values, so renders are not comparable.
        if request.settings.engine.is_none() {
            calls = unstable::calls(output);
        }
    }
    let first = with_engine(request, &release, values, first)
        .map(|output| without_hooks(request, output))
        .and_then(|output| objects::objects(request, &release, output));
    let result = match first {
        Ok(mut objects) => {
            let unstable = unstable::unstable(request, &release, values, calls, &objects);
            problems.extend(unread::unread(request).into_iter().chain(unstable));
            if markers {
                objects.iter_mut().for_each(unknown::mark);
            }
            Ok(objects)
        }
        Err(message) if looked_up => Err(Stop::Unknown(eco_format!(
            "whether it renders depends on what its chart finds in the cluster: {message}"
        ))),
        Err(message) => Err(refusal(request, &release, composed, markers, message)),
    };
    (result, asked)
}

/// The prefix of Helm's schema validation error.
const SCHEMA: &str = "values don't meet the specifications of the schema";

/// Reports schemas that were not validated and could therefore still reject the values.
fn unjudged(request: &Request<'_>, output: &Output) -> impl Iterator<Item = Problem> {
    let span = chart_span(request.object);
    output.unjudged.iter().map(move |what| Problem::RenderGap {
        what: what.as_str().into(),
        span,
    })
}

/// Decides whether a render error also occurs in Flux, or may be caused by unknown values or an
/// incomplete chart.
fn refusal(
    request: &Request<'_>,
    release: &helm::Release,
    composed: &Composed,
    markers: bool,
    message: EcoString,
) -> Stop {
    if message.contains(NOT_MODELLED) {
        return Stop::Unknown(message);
    }
    if let Some(reason) = &composed.open {
        return Stop::Unknown(eco_format!("{reason}; without them: {message}"));
    }
    // Helm only packages a chart with all its dependencies, so an incomplete copy differs from
    // the published chart.
    let lacking = helm::dependencies::lacking(request.loaded.package.chart(), &composed.values);
    if !lacking.is_empty() {
        return Stop::Unknown(eco_format!(
            "chart {} {} is not complete here, it lacks {}; without: {message}",
            request.loaded.name,
            request.loaded.version,
            lacking.join(", ")
        ));
    }
    let passes = |stand_in: &&str| {
        let values = unknown::replaced(&composed.values, stand_in);
        let output = render(request, release, &values, true);
        let output = output.map(|output| without_hooks(request, output));
        output.is_ok_and(|output| objects::objects(request, release, output).is_ok())
    };
    if markers && unknown::STAND_INS.iter().any(passes) {
        return Stop::Unknown(eco_format!(
            "whether it renders depends on a value that no file tells: {message}"
        ));
    }
    let loaded = request.loaded;
    let message = eco_format!(
        "Helm install failed for release {}/{} with chart {}@{}: {message}",
        release.namespace,
        release_name(request.key, request.spec),
        loaded.name,
        loaded.version
    );
    Stop::Refused(message, chart_span(request.object))
}

fn render(
    request: &Request<'_>,
    release: &helm::Release,
    values: &Data,
    skip_schema: bool,
) -> Result<Output, helm::Error> {
    let options = Options {
        // A render hook cannot reproduce results that depend on the call site.
        uniform: request.settings.engine.is_some(),
        ..Options::default()
    };
    render_with(request, release, values, &options, skip_schema)
}

/// Renders again with different results for non-deterministic functions.
fn render_again(
    request: &Request<'_>,
    release: &helm::Release,
    values: &Data,
) -> Result<Output, helm::Error> {
    let options = Options {
        again: true,
        ..Options::default()
    };
    // The first render has already validated the schema.
    let output = render_with(request, release, values, &options, true)?;
    Ok(without_hooks(request, output))
}

fn render_with(
    request: &Request<'_>,
    release: &helm::Release,
    values: &Data,
    options: &Options,
    skip_schema: bool,
) -> Result<Output, helm::Error> {
    let asked = helm::Request {
        values,
        release,
        capabilities: request.capabilities,
        options,
        skip_schema,
    };
    request.loaded.package.render(&asked)
}

/// Passes the native result through the render hook, if there is one.
fn with_engine(
    request: &Request<'_>,
    release: &helm::Release,
    values: &Data,
    native: Result<Output, EcoString>,
) -> Result<Output, EcoString> {
    let Some(engine) = &request.settings.engine else {
        return native;
    };
    let render = ChartRender {
        component: request.key,
        chart: request.loaded.package.chart(),
        values,
        release,
        capabilities: request.capabilities,
        skip_schema: install(request, "disableSchemaValidation"),
    };
    engine.helm(&render, native)
}

fn without_hooks(request: &Request<'_>, mut output: Output) -> Output {
    if install(request, "disableHooks") {
        output.hooks.clear();
    }
    output
}

/// Whether a flag in `spec.install` is set.
fn install(request: &Request<'_>, field: &str) -> bool {
    let node = request.object.path(&["spec", "install", field]);
    node.and_then(Node::as_bool) == Some(true)
}

/// Returns the span of the chart reference.
pub(crate) fn chart_span(object: &Node) -> Span {
    const PLACES: [&[&str]; 4] = [
        &["spec", "chart", "spec", "chart"],
        &["spec", "chart"],
        &["spec", "chartRef", "name"],
        &["spec", "chartRef"],
    ];
    let place = PLACES.iter().find_map(|path| object.path(path));
    place
        .map(|node| node.span)
        .filter(|span| !span.is_none())
        .unwrap_or(object.span)
}

/// Returns the span of the chart version, or else of the chart reference.
pub(crate) fn version_span(object: &Node) -> Span {
    let version = object.path(&["spec", "chart", "spec", "version"]);
    let span = version.map(|node| node.span);
    span.filter(|span| !span.is_none())
        .unwrap_or_else(|| chart_span(object))
}

/// Returns `spec.releaseName`, which defaults to `[<targetNamespace>-]<name>`.
fn release_name(key: &ComponentKey, spec: &HelmReleaseSpec) -> EcoString {
    match (&spec.release_name, &spec.target_namespace) {
        (Some(name), _) => name.clone(),
        (None, Some(target)) => eco_format!("{target}-{}", key.name),
        (None, None) => key.name.clone(),
    }
}

fn namespace(key: &ComponentKey, spec: &HelmReleaseSpec) -> EcoString {
    spec.target_namespace
        .clone()
        .unwrap_or_else(|| key.namespace.clone())
}

/// Maximum length of a Helm release name, in bytes.
const LONGEST_NAME: usize = 53;
const NAME_DIGITS: usize = 12;

/// Truncates a name that is too long for Helm and appends a prefix of its SHA-256 digest.
fn shortened(name: &EcoString) -> EcoString {
    if name.len() <= LONGEST_NAME {
        return name.clone();
    }
    let mut end = LONGEST_NAME - NAME_DIGITS - 1;
    while !name.is_char_boundary(end) {
        end -= 1;
    }
    let digest = Sha256::digest(name.as_bytes());
    let digits: String = digest.iter().map(|byte| format!("{byte:02x}")).collect();
    eco_format!(
        "{}-{}",
        name.get(..end).unwrap_or_default(),
        digits.get(..NAME_DIGITS).unwrap_or_default()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_names_end_with_digits() {
        let name = EcoString::from("some-front-appended-namespace-release-with-a-very-long-name");
        let short = shortened(&name);
        assert_eq!(short.len(), LONGEST_NAME);
        assert!(short.starts_with("some-front-appended-namespace-release-wi-"));
        assert_eq!(shortened(&"short".into()), "short");
    }
}
