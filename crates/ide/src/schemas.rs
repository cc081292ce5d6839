//! Selects the schema of a document, and lists the kinds that a cluster serves.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use ecow::{EcoString, eco_format};
use kubeapi::Release;
use link::ResourceRef;
use model::Versions;
use schema::FluxRelease;
use schema::internal::{Definitions, served_kinds};
use yaml::{FileId, Node};

use crate::context::Context;
use crate::shape::Shape;

fn parse(text: &str) -> Node {
    yaml::manifest_to_json(text, FileId::NONE, false).unwrap_or_else(|_| Node::null())
}

static KUSTOMIZATION: LazyLock<Node> =
    LazyLock::new(|| parse(include_str!("kustomization.schema.yaml")));
static CONFIG: LazyLock<Node> = LazyLock::new(|| parse(&config::json_schema().to_string()));
static CONTRACT: LazyLock<Node> =
    LazyLock::new(|| parse(&config::contract::Contract::json_schema().to_string()));
static PACKAGES: LazyLock<[(&str, Node); 4]> =
    LazyLock::new(|| packagespec::json_schemas().map(|(kind, it)| (kind, parse(&it.to_string()))));
static OBJECT: LazyLock<Node> = LazyLock::new(|| {
    parse(
        "properties: {apiVersion: {type: string}, kind: {type: string}, metadata: {type: object}}",
    )
});

/// The keys under which charts usually take a field of a pod, and the path of that field.
const POD_FIELDS: [(&str, &str); 15] = [
    ("affinity", "affinity"),
    ("containerSecurityContext", "containers.[0].securityContext"),
    ("env", "containers.[0].env"),
    ("envFrom", "containers.[0].envFrom"),
    ("extraEnv", "containers.[0].env"),
    ("extraVolumeMounts", "containers.[0].volumeMounts"),
    ("extraVolumes", "volumes"),
    ("podSecurityContext", "securityContext"),
    ("resources", "containers.[0].resources"),
    ("securityContext", "containers.[0].securityContext"),
    ("securityContext", "securityContext"),
    ("tolerations", "tolerations"),
    ("topologySpreadConstraints", "topologySpreadConstraints"),
    ("volumeMounts", "containers.[0].volumeMounts"),
    ("volumes", "volumes"),
];

impl Context<'_> {
    /// Returns the schema that a value probably has, because charts copy it into a pod.
    pub(crate) fn conventional_shape(&self, key: &[EcoString]) -> Shape {
        let mut shape = Shape::default();
        for (name, field) in POD_FIELDS {
            if let Some(at) = key.iter().position(|it| it == name) {
                let path = ["spec"]
                    .into_iter()
                    .chain(field.split('.'))
                    .map(EcoString::from);
                let path = Vec::from_iter(path.chain(key[at + 1..].iter().cloned()));
                shape.extend(
                    Shape::embedded(Definitions::of("v1", "Pod", self.releases())).at(&path),
                );
            }
        }
        shape
    }

    fn releases(&self) -> (Release, FluxRelease) {
        let known = self.own_graphs().next().map(|it| it.entrypoint().versions);
        let versions = known.unwrap_or_else(|| Versions::new(None, None));
        (versions.kubernetes, FluxRelease(versions.flux))
    }

    /// Returns the schema of a file that is not a Kubernetes object.
    fn file_schema(&self) -> Option<&'static Node> {
        match self.file().1 {
            _ if self.is_kustomization_file() => Some(&KUSTOMIZATION),
            name if config::FILE_NAMES.contains(&name) => Some(&CONFIG),
            name if config::contract::Contract::FILE_NAMES.contains(&name) => Some(&CONTRACT),
            _ if self.api_version != packagespec::API_VERSION => None,
            _ => Some(&PACKAGES.iter().find(|(kind, _)| *kind == self.kind)?.1),
        }
    }

    /// Returns the schema in a CRD of the repository, or else in a community catalog.
    fn custom_schema(&self, api_version: &str) -> Option<Node> {
        let (group, version) = kubeapi::split_api_version(api_version);
        let cluster = self
            .objects
            .first()
            .map_or("", |(it, _)| &it.component.cluster);

        let graphs = || self.own_graphs().chain(self.graphs());
        let of_crd = graphs().find_map(|graph| {
            let export = &graph
                .linked()
                .exports
                .crds(cluster, group, self.kind)
                .first()?
                .export;

            let objects = graph.linked().component(export.component)?.objects();
            schema_of_version(&objects.get(export.object?)?.node, version)
        });
        let recorded = || {
            graphs().find_map(|graph| {
                let crd = model::internal::record(graph.entrypoint())?.crd(group, self.kind)?;
                schema_of_version(crd.manifest().ok()?, version)
            })
        };

        of_crd.or_else(recorded).or_else(|| {
            let path = schema::catalog_path(api_version, self.kind)?;
            let text = graphs().find_map(|it| it.entrypoint().community_schemas.get(&path))?;
            yaml::from_json(text, FileId::NONE).ok()
        })
    }

    /// Returns the schemas of a field of the document.
    pub(crate) fn shape(&self, path: &[EcoString]) -> Shape {
        if let Some(root) = self.file_schema() {
            return Shape::new(root).at(path);
        }
        if let Some(rest) = path.strip_prefix(&["metadata".into()]) {
            return Shape::embedded(Definitions::of_metadata()).at(rest);
        }

        let guessed = || self.kinds().into_iter().find(|(_, kind)| kind == self.kind);
        let api_version = match self.api_version {
            "" if !self.kind.is_empty() => guessed().unwrap_or_default().0,
            own => own.into(),
        };
        let mut shape = match self.custom_schema(&api_version) {
            Some(root) => Shape::new(&root),
            None => Shape::embedded(Definitions::of(&api_version, self.kind, self.releases())),
        };
        shape.extend(Shape::new(&OBJECT));

        shape.at(path)
    }

    /// Returns the `apiVersion` and name of each kind that the document may have.
    pub(crate) fn kinds(&self) -> BTreeSet<(EcoString, EcoString)> {
        let own = PACKAGES
            .iter()
            .map(|(kind, _)| (packagespec::API_VERSION, *kind));
        let embedded = served_kinds(self.releases()).chain(own);
        let mut kinds =
            BTreeSet::from_iter(embedded.map(|(version, kind)| (version.into(), kind.into())));
        for graph in self.own_graphs() {
            let exports = &graph.linked().exports;
            let groups = exports.iter().filter_map(|(it, _)| {
                matches!(it.item, ResourceRef::Object { .. }).then_some(())?;
                Some((&it.cluster, it.item.defined_group()?))
            });
            for (cluster, group) in BTreeSet::from_iter(groups) {
                for kind in exports.kinds_of_group(cluster, group) {
                    let crds = exports.crds(cluster, group, kind).iter();
                    let served = crds.flat_map(|it| &it.crd.versions).filter(|it| it.served);
                    kinds.extend(
                        served.map(|it| (eco_format!("{group}/{}", it.name), kind.clone())),
                    );
                }
            }
        }

        kinds
    }
}

fn schema_of_version(crd: &Node, version: &str) -> Option<Node> {
    let mut versions = crd.path(&["spec", "versions"])?.items().iter();
    let own = versions.find(|it| it.str_at(&["name"]) == Some(version))?;
    own.path(&["schema", "openAPIV3Schema"]).cloned()
}
