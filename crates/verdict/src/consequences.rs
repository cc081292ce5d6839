//! Recognises errors that another Kustomization's failed build may have caused.

use link::Linked;
use model::ComponentKey;

use crate::attribution::is_kustomization;

/// The rules that report a resource which nothing creates.
const MISSING_RESOURCE: [&str; 10] = [
    "FL-C001", "FL-G004", "FL-G005", "FL-R001", "FL-R002", "FL-R012", "FL-R014", "FL-R015",
    "FL-R017", "FL-S002",
];

/// For each component, whether it follows a Kustomization that cannot be built.
pub(crate) struct Consequences(Vec<bool>);

impl Consequences {
    pub fn new(linked: &Linked<'_>) -> Self {
        let components = &linked.world.components;
        let mut followers = vec![Vec::new(); components.len()];
        for (at, component) in components.iter().enumerate() {
            let dependencies = component.spec.depends_on().iter().filter_map(|target| {
                let key = ComponentKey {
                    kind: component.key.kind,
                    namespace: target.namespace.clone(),
                    name: target.name.clone(),
                };
                linked.find(&component.home, &key)
            });
            for earlier in dependencies.chain(component.parents.iter().copied()) {
                followers[earlier].push(at);
            }
        }
        let mut follows_failure = vec![false; components.len()];
        let mut pending: Vec<_> = (0..components.len())
            .filter(|at| is_kustomization(&components[*at]) && linked.fails_to_build(*at))
            .collect();
        while let Some(at) = pending.pop() {
            for follower in std::mem::take(&mut followers[at]) {
                follows_failure[follower] = true;
                pending.push(follower);
            }
        }
        Consequences(follows_failure)
    }

    /// Whether the resource that `owner` lacks may be among the objects of a failed build.
    pub fn includes(&self, finding: &lint::Finding, owner: usize) -> bool {
        self.0[owner] && MISSING_RESOURCE.contains(&finding.rule)
    }
}
