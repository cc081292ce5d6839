//! The changes to an object that both formats share.

use catalog::internal::{Catalog, Persistence};
use package::{Compiled, EdgeKind, Object, Target};
use yaml::Node;

/// The maximum length of a label value. The names of Jobs and Kustomizations are used as such.
pub(crate) const MAX_NAME: usize = 63;
const SUFFIX: usize = 10;

/// Returns the manifest to apply. A Job's template is immutable, so its name gets a hash.
pub(crate) fn finalize(cluster: &Compiled, object: &Object) -> Node {
    let mut manifest = object.manifest.clone();
    if (object.group(), object.kind()) == ("batch", "Job")
        && object.role.is_managed()
        && let Some(name) = manifest.path_mut(&["metadata", "name"])
    {
        *name = Node::string(with_hash(object.name(), &job_hash(cluster, object))).at(name.span);
    }
    manifest
}

/// Hashes a Job with its direct dependencies in the same instance, so that a new script or a new
/// root runs it again, but a change to a neighbour does not.
fn job_hash(cluster: &Compiled, job: &Object) -> String {
    let inputs = job.edges.iter().filter_map(|edge| match edge.target {
        Target::Object(index) if edge.kind != EdgeKind::Policy => Some(&cluster.objects[index]),
        _ => None,
    });
    let inputs = inputs
        .filter(|input| input.instance == job.instance)
        .chain([job]);
    let manifests: std::collections::BTreeSet<_> =
        inputs.map(|input| yaml::to_json(&input.manifest)).collect();
    sealed::content_hash(manifests)
}

/// Appends the start of a hash, and shortens the name to fit [`MAX_NAME`].
pub(crate) fn with_hash(name: &str, hash: &str) -> String {
    let name = &name[..name.floor_char_boundary(MAX_NAME - SUFFIX - 1)];
    format!("{}-{hash:.SUFFIX$}", name.trim_end_matches(['.', '-']))
}

/// Converts text to the characters that are valid in both object names and file names.
pub(crate) fn slug(text: &str) -> String {
    let parts = text
        .split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|part| !part.is_empty());
    parts.collect::<Vec<_>>().join("-").to_lowercase()
}

/// Whether an object must survive its removal from the graph. A Secret need not, because its
/// package has all its values.
pub(crate) fn is_stateful(object: &Object) -> bool {
    let resource = catalog::Resource {
        group: object.group(),
        kind: object.kind(),
        namespace: object.namespace(),
        name: object.name(),
        node: &object.manifest,
    };
    matches!(
        Catalog::built_in().persistence(resource),
        Persistence::Data | Persistence::Unknown
    )
}
