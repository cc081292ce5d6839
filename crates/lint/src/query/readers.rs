//! The objects that use each ConfigMap, Secret and ServiceAccount.

use link::{Cause, Linked};
use model::Object;
use rustc_hash::FxHashMap;

/// A ConfigMap, Secret or ServiceAccount, which need not have a manifest.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Input<'a> {
    pub cluster: &'a str,
    pub kind: &'a str,
    pub namespace: &'a str,
    pub name: &'a str,
}

/// The readers in one revision.
pub(crate) struct Readers<'a>(FxHashMap<Input<'a>, Vec<&'a Object>>);

impl<'a> Readers<'a> {
    pub fn new(linked: &'a Linked<'a>) -> Self {
        let mut readers: FxHashMap<_, Vec<&Object>> = FxHashMap::default();
        for import in &linked.imports {
            let (cluster, kind) = (import.place.cluster.as_str(), import.place.item.kind());
            if !matches!(kind, "ConfigMap" | "Secret" | "ServiceAccount")
                || import.cause == Cause::HealthCheck
            {
                continue;
            }

            let (namespace, name) = import.place.item.namespaced_name();
            let own = readers
                .entry(Input {
                    cluster,
                    kind,
                    namespace,
                    name,
                })
                .or_default();
            if import.objects.is_empty() {
                own.extend(linked.world.components[import.component].object.as_deref());
            } else {
                own.extend(linked.objects(import));
            }
        }

        // Optional references and the default ServiceAccount have no import.
        for workload in linked.pod_owners() {
            let (cluster, namespace) = (workload.cluster(), workload.namespace());
            for pod in linked.pods(workload.id) {
                let account = pod
                    .spec
                    .str_at(&["serviceAccountName"])
                    .unwrap_or("default");
                let sources = pod.sources().map(|it| (it.kind, it.name.as_str()));
                for (kind, name) in sources.chain([("ServiceAccount", account)]) {
                    let input = Input {
                        cluster,
                        kind,
                        namespace,
                        name,
                    };
                    readers.entry(input).or_default().push(workload.object);
                }
            }
        }
        Readers(readers)
    }

    /// Iterates over the inputs that are used, in no particular order.
    pub fn inputs(&self) -> impl Iterator<Item = Input<'a>> {
        self.0.keys().copied()
    }

    /// Returns the objects that use an input, with repetitions.
    pub fn of(&self, input: Input<'a>) -> &[&'a Object] {
        self.0.get(&input).map_or(&[], Vec::as_slice)
    }
}
