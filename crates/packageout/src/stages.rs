//! Assigns objects to Kustomizations.
//!
//! Flux orders whole Kustomizations. Each group of objects is therefore cut into a chain of
//! stages, wherever an object must be ready before another one is applied.

use std::collections::HashMap;

use package::{Compiled, Edge, EdgeKind, Object, Role, Target};

/// Built-in kinds without a rollout. Flux applies those that pods need before the workloads.
const PASSIVE_KINDS: &str = "Namespace CustomResourceDefinition ServiceAccount Role RoleBinding ClusterRole \
    ClusterRoleBinding ConfigMap Secret Service Ingress ResourceQuota LimitRange PriorityClass \
    RuntimeClass StorageClass IngressClass PersistentVolume PersistentVolumeClaim \
    PodDisruptionBudget HorizontalPodAutoscaler";

/// Objects that share a Kustomization unless their order prevents it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Group {
    /// The generated Namespaces.
    Namespaces,
    /// The import or reference at this index of the objects.
    Barrier(usize),
    /// The managed objects of the instance at this index.
    Instance(usize),
}

/// One Kustomization. It waits for the lower levels of its group.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Stage {
    pub group: Group,
    pub level: usize,
}

/// Returns the indices of the objects that an edge waits for.
pub(crate) fn targets<'a>(cluster: &'a Compiled, edge: &'a Edge) -> &'a [usize] {
    match &edge.target {
        Target::Object(index) => std::slice::from_ref(index),
        Target::Instance(index) => &cluster.instances[*index].objects,
    }
}

/// Returns the stage of each object. The dependencies between the stages are acyclic.
pub(crate) fn assign(cluster: &Compiled) -> Vec<Stage> {
    let objects = &cluster.objects;
    let groups: Vec<_> = objects
        .iter()
        .enumerate()
        .map(|(index, object)| group(index, object))
        .collect();
    let passive: Vec<_> = objects.iter().map(is_passive).collect();
    let edges_of = |index: usize| {
        objects[index].edges.iter().flat_map(|edge| {
            targets(cluster, edge)
                .iter()
                .map(move |target| (edge, *target))
        })
    };
    let arcs: Vec<_> = (0..objects.len())
        .flat_map(|index| edges_of(index).map(move |(_, target)| (target, index)))
        .collect();
    let cyclic = in_group_cycle(&groups, &arcs);
    let mut levels = vec![0; objects.len()];
    // The first level at which an object and all its dependencies are ready.
    let mut ready = vec![0; objects.len()];
    let mut rules = HashMap::new();
    for index in topological_order(objects.len(), arcs.iter().copied()) {
        let object = &objects[index];
        for (edge, target) in edges_of(index) {
            let next = levels[target] + 1;
            if groups[target] == groups[index] {
                let earliest = match edge.kind {
                    EdgeKind::Identity if passive[index] => levels[target],
                    EdgeKind::Requires | EdgeKind::ExtraDep if passive[index] => next,
                    _ => ready[target],
                };
                levels[index] = levels[index].max(earliest);
                ready[index] = ready[index].max(ready[target]);
            } else if cyclic[index] && cyclic[target] {
                levels[index] = levels[index].max(next);
            }
        }
        // A Kustomization has one health expression per kind.
        let key = |level| (groups[index], level, object.group(), object.kind());
        while *rules.entry(key(levels[index])).or_insert(&object.readiness) != &object.readiness {
            levels[index] += 1;
        }
        ready[index] = ready[index].max(levels[index] + usize::from(!passive[index]));
    }
    groups
        .into_iter()
        .zip(levels)
        .map(|(group, level)| Stage { group, level })
        .collect()
}

fn group(index: usize, object: &Object) -> Group {
    match object.instance {
        _ if !object.role.is_managed() => Group::Barrier(index),
        Some(instance) => Group::Instance(instance),
        None => Group::Namespaces,
    }
}

fn is_passive(object: &Object) -> bool {
    object.readiness.is_none()
        && object.role != Role::PostHook
        && kubeapi::is_builtin(object.group())
        && PASSIVE_KINDS
            .split_whitespace()
            .any(|kind| kind == object.kind())
}

/// Returns for each object whether its group is in or between cycles of groups. Instances may
/// depend on each other, as long as their objects do not.
fn in_group_cycle(groups: &[Group], arcs: &[(usize, usize)]) -> Vec<bool> {
    let mut first = HashMap::new();
    let leaders: Vec<usize> = groups
        .iter()
        .enumerate()
        .map(|(index, group)| *first.entry(group).or_insert(index))
        .collect();
    let forward = arcs
        .iter()
        .map(|(from, to)| (leaders[*from], leaders[*to]))
        .filter(|(from, to)| from != to);
    let backward = forward.clone().map(|(from, to)| (to, from));
    let mut cyclic = vec![true; groups.len()];
    for index in topological_order(groups.len(), forward)
        .into_iter()
        .chain(topological_order(groups.len(), backward))
    {
        cyclic[index] = false;
    }
    leaders.iter().map(|leader| cyclic[*leader]).collect()
}

/// Orders `0..count` along the arcs. Omits the nodes that a cycle leads to.
fn topological_order(count: usize, arcs: impl Iterator<Item = (usize, usize)>) -> Vec<usize> {
    let (mut successors, mut waiting) = (vec![Vec::new(); count], vec![0_usize; count]);
    for (from, to) in arcs {
        successors[from].push(to);
        waiting[to] += 1;
    }
    let mut order: Vec<_> = (0..count).filter(|node| waiting[*node] == 0).collect();
    let mut position = 0;
    while let Some(&node) = order.get(position) {
        position += 1;
        for &successor in &successors[node] {
            waiting[successor] -= 1;
            if waiting[successor] == 0 {
                order.push(successor);
            }
        }
    }
    order
}
