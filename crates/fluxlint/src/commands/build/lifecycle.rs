//! Reads `spec.lifecycle` of a cluster file.

use std::collections::BTreeMap;

use engine::{Error, Project};
use packagespec::internal::LifecycleSpec;
use sealed::internal::Lifecycle;

/// Reads the declarations of a cluster file and its bases, whose other fields may be invalid.
#[cfg_attr(not(feature = "cluster"), expect(dead_code))]
pub fn read(project: &Project, path: &str) -> Option<LifecycleSpec> {
    packagespec::internal::lifecycle(project.tree(), &project.cluster_file(path)?)
}

/// Returns the declarations that are stored with a sealed graph.
pub fn sealed(spec: &LifecycleSpec) -> Lifecycle {
    let names = |names: &[packagespec::Str]| names.iter().map(|it| it.value.to_string()).collect();
    Lifecycle {
        cluster_id: spec.cluster_id.as_ref().map(|it| it.value.to_string()),
        renamed_from: spec.renamed_from.as_ref().map(|it| it.value.to_string()),
        removed: names(&spec.removed),
        delete_data: names(&spec.delete_data),
    }
}

/// Returns the new name of each renamed instance, by its former name.
pub fn new_names(spec: &LifecycleSpec) -> BTreeMap<String, String> {
    spec.renamed
        .iter()
        .filter_map(|(new, former)| {
            let (namespace, _) = new.split_once('/')?;
            Some((
                format!("{namespace}/{}", former.value.value),
                new.to_string(),
            ))
        })
        .collect()
}

/// Returns the error for declarations that cannot be read.
#[cfg_attr(not(feature = "cluster"), expect(dead_code))]
pub fn unreadable(path: &str) -> Error {
    Error::new(format!("cannot read `spec.lifecycle` from `{path}`"))
        .help("run `fluxlint check` on the file to see the cause")
}
