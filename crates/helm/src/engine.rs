//! Rendering charts.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;
use std::sync::{Arc, LazyLock};

use gotmpl::value::types::{ANY_MAP, MapType, STRING_MAP};
use gotmpl::value::{Map, Str, Type};
use gotmpl::{Functions, Limits, MissingKey, Site, Templates, Value};

use crate::chart::Chart;
use crate::crd_files::CrdFiles;
use crate::error::Error;
use crate::files::Shared;
use crate::funcs::Rendering;
use crate::funcs::templates::{SET, without_no_value};

/// Maximum output of all templates of a release, in MiB.
const MAX_OUTPUT_MIB: usize = 32;

static FUNCTIONS: LazyLock<Arc<Functions>> = LazyLock::new(|| {
    let mut all = Functions::new();
    crate::funcs::add(&mut all);
    Arc::new(all)
});

/// Returns the shared table of template functions.
pub(crate) fn functions() -> Arc<Functions> {
    FUNCTIONS.clone()
}

/// `.Values`, and other maps that Helm gives this type.
static VALUES: MapType = MapType {
    name: "common.Values",
    elem: Type::Any,
    named: true,
    methods: &[gotmpl::value::Method {
        name: "AsMap",
        params: &[],
        variadic: false,
        call: |_, values, _| match values {
            Value::Map(map) => Ok(map.as_type(&ANY_MAP).into()),
            _ => Ok(Value::Nil),
        },
    }],
};

/// Render options.
#[derive(Clone, Debug)]
pub struct Options {
    /// Whether a missing map key is an error.
    pub strict: bool,
    /// Whether `required` and `fail` are ignored, as in `helm lint`.
    pub lint: bool,
    /// Whether placeholders for random values depend only on the function and not on the call
    /// site, so that another program can reproduce them.
    pub uniform: bool,
    /// Whether to simulate a second run, with different placeholders and a later clock.
    pub again: bool,
    /// Limits for the whole render. If the stack limit is hit, [`crate::Package`] retries on a
    /// thread with a larger stack.
    pub limits: Limits,
}

impl Default for Options {
    fn default() -> Self {
        Options {
            strict: false,
            lint: false,
            uniform: false,
            again: false,
            limits: Limits {
                stack: 512 << 10,
                ..Limits::default()
            },
        }
    }
}

/// The output of the template engine.
#[derive(Clone, Debug, Default)]
pub struct Rendered {
    /// The output of each template by path, excluding helpers.
    pub texts: BTreeMap<String, Vec<u8>>,
    /// Calls to nondeterministic functions, with their call sites.
    pub unstable: Vec<(&'static str, Site)>,
    /// APIs queried with `.Capabilities.APIVersions.Has`.
    pub apis: BTreeSet<String>,
}

/// A chart whose templates are parsed, to be rendered many times and by many
/// threads.
#[derive(Debug)]
pub struct Compiled {
    chart: Arc<Chart>,
    set: Templates,
    /// Paths in the order in which Helm renders, each with that of its chart.
    order: Vec<(String, String)>,
    /// Files by the path of their chart.
    files: HashMap<String, Shared>,
    crd_files: Arc<CrdFiles>,
    system_entropy: bool,
}

impl Compiled {
    /// Parses the templates of a chart and its subcharts.
    pub fn new(chart: Arc<Chart>) -> Result<Self, Error> {
        let mut sources = BTreeMap::new();
        collect(&chart, &chart.name(), &mut sources);
        Compiled::parse(chart.clone(), &sources)
    }

    /// Parses standalone templates, keyed by path.
    pub fn of_texts(sources: &BTreeMap<String, Vec<u8>>) -> Result<Self, Error> {
        let source =
            |(name, text): (&String, _)| (name.clone(), (String::new(), Vec::as_slice(text)));
        Compiled::parse(Arc::default(), &sources.iter().map(source).collect())
    }

    fn parse(chart: Arc<Chart>, sources: &Sources<'_>) -> Result<Self, Error> {
        let mut set = Templates::new(FUNCTIONS.clone())
            .named(SET)
            .missing_key(MissingKey::Zero);
        let mut paths: Vec<_> = sources.iter().collect();
        let depth = |path: &String| path.matches('/').count();
        paths.sort_by(|(a, _), (b, _)| depth(b).cmp(&depth(a)).then_with(|| b.cmp(a)));

        let mut order = Vec::new();
        for (path, (owner, text)) in paths {
            set.parse(path, text).map_err(|e| Error::parse(path, &e))?;
            order.push((path.clone(), owner.clone()));
        }

        let mut files = HashMap::new();
        collect_files(&chart, &chart.name(), &mut files);

        Ok(Compiled {
            crd_files: Arc::new(CrdFiles::new(&chart)),
            chart,
            set,
            order,
            files,
            system_entropy: false,
        })
    }

    /// Selects the system's random source and clock, or placeholders.
    pub(crate) fn with_system_entropy(self, system_entropy: bool) -> Self {
        Compiled {
            system_entropy,
            ..self
        }
    }

    /// Renders the chart. `top` holds `Values`, `Release` and `Capabilities`.
    pub fn render(&self, top: &Map, options: &Options) -> Result<Rendered, Error> {
        self.render_with(top, options, &self.host(options))
    }

    /// Like [`Compiled::render`], with state that the caller can inspect after a failure.
    pub(crate) fn render_with(
        &self,
        top: &Map,
        options: &Options,
        host: &Rc<Rendering>,
    ) -> Result<Rendered, Error> {
        let mut scopes = BTreeMap::new();
        self.scope(&self.chart, true, &self.chart.name(), top, &mut scopes);
        self.execute_with(options, host, |_, owner| scopes.get(owner).cloned())
    }

    /// Returns the template data of the top-level chart, and the paths of the templates that it
    /// executes.
    pub(crate) fn root(&self, top: &Map) -> (Map, Vec<&str>) {
        let name = self.chart.name();
        let own = self
            .order
            .iter()
            .filter(|(path, owner)| *owner == name && !is_helper(path));
        (
            self.scope(&self.chart, true, &name, top, &mut Scopes::new()),
            own.map(|(path, _)| path.as_str()).collect(),
        )
    }

    pub(crate) fn templates(&self) -> &Templates {
        &self.set
    }

    /// Creates the state of one render.
    pub(crate) fn host(&self, options: &Options) -> Rc<Rendering> {
        let mut host = Rendering::new(options.strict, options.lint);
        host.system_entropy = self.system_entropy;
        host.uniform = options.uniform && !self.system_entropy;
        host.again = options.again;
        host.crd_files = self.crd_files.clone();
        Rc::new(host)
    }

    /// Executes every template. `scope` maps the template's and its chart's path to the data
    /// and the base path.
    pub fn execute(
        &self,
        options: &Options,
        scope: impl Fn(&str, &str) -> Option<(Map, String)>,
    ) -> Result<Rendered, Error> {
        self.execute_with(options, &self.host(options), scope)
    }

    fn execute_with(
        &self,
        options: &Options,
        host: &Rc<Rendering>,
        scope: impl Fn(&str, &str) -> Option<(Map, String)>,
    ) -> Result<Rendered, Error> {
        let strict = self.set.clone().missing_key(MissingKey::Error);
        let set = if options.strict { &strict } else { &self.set };
        let mut rendered = Rendered::default();
        let mut limits = options.limits.clone();
        let mut output_bytes = 0;
        for (path, owner) in &self.order {
            if is_helper(path) {
                continue;
            }
            let Some((map, base)) = scope(path, owner) else {
                continue;
            };

            let template = Map::new(&VALUES);
            template.insert(Str::from_static("Name"), Value::from(path.as_str()));
            template.insert(Str::from_static("BasePath"), Value::from(base));
            map.insert(Str::from_static("Template"), template.into());
            host.looked_up.set(false);

            let output = set.execute_with(path, as_values(&map), &limits, host.clone());
            let output = output.map_err(|e| Error::execute(&e, host.looked_up.get()))?;
            output_bytes += output.text.len();
            if output_bytes > MAX_OUTPUT_MIB << 20 {
                return Err(Error::plain(format!(
                    "{path}: the chart's output exceeds the limit of {MAX_OUTPUT_MIB} MiB"
                )));
            }

            limits.steps = limits.steps.saturating_sub(output.steps);
            limits.bytes = limits.bytes.saturating_sub(output.bytes);

            let text = match without_no_value(&output.text) {
                Cow::Borrowed(_) => output.text,
                Cow::Owned(text) => text,
            };
            rendered.texts.insert(path.clone(), text);
        }

        rendered.unstable = host.unstable.calls();
        rendered.apis = host.apis.borrow().clone();
        Ok(rendered)
    }

    /// Builds the template data for a chart and its subcharts.
    fn scope(
        &self,
        chart: &Chart,
        is_root: bool,
        path: &str,
        above: &Map,
        scopes: &mut Scopes,
    ) -> Map {
        let map = Map::new(&ANY_MAP);
        let put = |key: &'static str, value: Value| map.insert(Str::from_static(key), value);
        let inherited = |key: &[u8]| above.get(key).unwrap_or_default();
        put("Chart", metadata(chart, is_root).into());

        put(
            "Files",
            self.files
                .get(path)
                .map(Shared::map)
                .unwrap_or_else(|| Shared::default().map())
                .into(),
        );
        put("Release", inherited(b"Release"));
        put("Capabilities", inherited(b"Capabilities"));

        let values = match (is_root, inherited(b"Values")) {
            (true, Value::Map(values)) => as_values(&values),
            (true, values) => values,
            (false, Value::Map(values)) => match values.get(chart.name().as_bytes()) {
                Some(Value::Map(own)) => as_values(&own),
                _ => Map::new(&VALUES).into(),
            },
            _ => Map::new(&VALUES).into(),
        };
        put("Values", values);

        let subcharts = Map::new(&ANY_MAP);
        put("Subcharts", subcharts.clone().into());

        for dependency in &chart.dependencies {
            let name = dependency.name();
            let path = format!("{path}/charts/{name}");
            let inner = self.scope(dependency, false, &path, &map, scopes);
            subcharts.insert(Str::from(name), inner.into());
        }

        scopes.insert(path.to_owned(), (map.clone(), format!("{path}/templates")));
        map
    }
}

/// Whether a file only defines templates for others.
fn is_helper(path: &str) -> bool {
    path.rsplit('/').next().unwrap_or(path).starts_with('_')
}

/// Template sources by path, each with its chart's path.
type Sources<'c> = BTreeMap<String, (String, &'c [u8])>;

fn collect<'c>(chart: &'c Chart, path: &str, sources: &mut Sources<'c>) {
    for dependency in &chart.dependencies {
        let path = format!("{path}/charts/{}", dependency.name());
        collect(dependency, &path, sources);
    }
    for template in chart.templates.iter() {
        let name = template.name.rsplit('/').next().unwrap_or_default();
        if !chart.is_library() || name.starts_with('_') {
            let name = crate::funcs::clean_path(&format!("{path}/{}", template.name));
            sources.insert(name, (path.to_owned(), &template.data));
        }
    }
}

fn collect_files(chart: &Chart, path: &str, files: &mut HashMap<String, Shared>) {
    for dependency in &chart.dependencies {
        let path = format!("{path}/charts/{}", dependency.name());
        collect_files(dependency, &path, files);
    }
    files.insert(path.to_owned(), Shared::new(&chart.files));
}

/// The template data and base path of each chart.
type Scopes = BTreeMap<String, (Map, String)>;

/// Builds `.Chart`. Annotations are a `map[string]string`, so a missing one is an empty string.
fn metadata(chart: &Chart, is_root: bool) -> Map {
    let map = chart.metadata_map(is_root).to_map();
    let annotations = match map.get(b"Annotations") {
        Some(Value::Map(known)) if !known.is_empty() => known.as_type(&STRING_MAP),
        _ => Map::nil(&STRING_MAP),
    };
    map.insert(Str::from_static("Annotations"), annotations.into());
    map
}

/// Retypes the map without copying it, so that templates see each other's changes.
fn as_values(map: &Map) -> Value {
    map.as_type(&VALUES).into()
}
