//! Filters diagrams.

use std::collections::{HashMap, VecDeque};

use model::ComponentKind;

use super::{Diagram, EdgeKind, Node};

/// The grouping of nodes in a drawing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Grouping {
    /// By the namespace of the Flux object.
    #[default]
    Namespace,
    /// By the component that applies it.
    Parent,
    /// No grouping.
    None,
}

/// Filters that select part of a diagram.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    /// Keep only these components and their neighbours. Each is `namespace/name`,
    /// `HelmRelease/namespace/name`, or an unambiguous bare name.
    pub focus: Vec<String>,
    /// The maximum distance from a focused component, in either direction.
    pub depth: usize,
    /// Remove transitively implied edges.
    pub reduce: bool,
    /// The edge kinds to keep. Empty keeps all.
    pub kinds: Vec<EdgeKind>,
}

/// A name in [`Selection::focus`] is unknown or ambiguous.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownComponentError {
    /// The requested name.
    pub name: String,
    /// The IDs of components with the same or a similar name.
    pub near: Vec<String>,
}

impl Selection {
    /// Filters each diagram and drops those that become empty.
    pub fn apply(&self, diagrams: Vec<Diagram>) -> Result<Vec<Diagram>, UnknownComponentError> {
        let mut focus: Vec<Vec<usize>> = vec![Vec::new(); diagrams.len()];
        for name in &self.focus {
            let mut found = false;
            for (diagram, focus) in diagrams.iter().zip(&mut focus) {
                let nodes = find_nodes(diagram, name);
                found |= !nodes.is_empty();
                focus.extend(nodes);
            }
            if !found {
                return Err(unknown(&diagrams, name));
            }
        }
        let parts = diagrams.into_iter().zip(focus).map(|(mut diagram, focus)| {
            if !self.kinds.is_empty() {
                let wanted = |kind: EdgeKind| self.kinds.contains(&kind);
                diagram.edges.retain(|edge| wanted(edge.kind));
            }
            if self.reduce {
                reduce(&mut diagram);
            }
            match self.focus.is_empty() {
                true => diagram,
                false => neighbourhood(&diagram, &focus, self.depth),
            }
        });
        Ok(parts.filter(|diagram| !diagram.nodes.is_empty()).collect())
    }
}

/// Finds nodes by ID, or else by unique name. A Kustomization takes precedence over a
/// HelmRelease, since the two often share a name.
fn find_nodes(diagram: &Diagram, name: &str) -> Vec<usize> {
    let of = |is: &dyn Fn(&Node) -> bool| -> Vec<usize> {
        let nodes = diagram.nodes.iter().enumerate();
        nodes
            .filter(|(_, node)| is(node))
            .map(|(at, _)| at)
            .collect()
    };
    let exact = of(&|node| node.id == name);
    if !exact.is_empty() {
        return exact;
    }
    for &kind in ComponentKind::ALL {
        let matches = of(&|node| node.kind == Some(kind) && node.name == name);
        match matches.len() {
            0 => {}
            1 => return matches,
            _ => return Vec::new(),
        }
    }
    Vec::new()
}

fn unknown(diagrams: &[Diagram], name: &str) -> UnknownComponentError {
    let last = name.rsplit('/').next().unwrap_or(name);
    let nodes = diagrams.iter().flat_map(|diagram| &diagram.nodes);
    let mut near: Vec<String> = nodes
        .filter(|node| node.kind.is_some())
        .filter(|node| node.name == last || (!last.is_empty() && node.name.contains(last)))
        .map(|node| node.id.clone())
        .collect();
    near.sort_unstable();
    near.dedup();
    UnknownComponentError {
        name: name.into(),
        near,
    }
}

/// Removes transitively implied edges, except on the critical path or in a cycle.
fn reduce(diagram: &mut Diagram) {
    let is_order = |kind: EdgeKind| kind != EdgeKind::Waits;
    let edges: Vec<(usize, usize)> = diagram
        .edges
        .iter()
        .filter(|edge| is_order(edge.kind) && !edge.any_of)
        .map(|edge| (edge.from, edge.to))
        .collect();
    // `redundant` also reports duplicates, so a pair of nodes is implied only if all of its
    // parallel edges are reported.
    let mut left: HashMap<(usize, usize), usize> = HashMap::new();
    for ends in &edges {
        *left.entry(*ends).or_default() += 1;
    }
    for at in schedule::redundant(diagram.nodes.len(), &edges) {
        if let Some(left) = edges.get(at).and_then(|ends| left.get_mut(ends)) {
            *left -= 1;
        }
    }
    diagram.edges.retain(|edge| {
        let implied = left.get(&(edge.from, edge.to)) == Some(&0);
        let highlighted = edge.critical || edge.deadlock || edge.likely;
        highlighted || edge.kind == EdgeKind::Waits || !implied
    });
}

/// Returns the subgraph within `depth` edges of the `focus` nodes.
fn neighbourhood(diagram: &Diagram, focus: &[usize], depth: usize) -> Diagram {
    let mut next: Vec<Vec<usize>> = vec![Vec::new(); diagram.nodes.len()];
    for edge in &diagram.edges {
        for (from, to) in [(edge.from, edge.to), (edge.to, edge.from)] {
            if let Some(next) = next.get_mut(from) {
                next.push(to);
            }
        }
    }
    let mut kept = vec![false; diagram.nodes.len()];
    let mut queue: VecDeque<(usize, usize)> = focus.iter().map(|at| (*at, 0)).collect();
    while let Some((at, steps)) = queue.pop_front() {
        match kept.get_mut(at) {
            Some(kept) if !*kept => *kept = true,
            _ => continue,
        }
        if steps < depth {
            let next = next.get(at).into_iter().flatten();
            queue.extend(next.map(|to| (*to, steps + 1)));
        }
    }
    subgraph(diagram, &kept)
}

/// Returns the subgraph of the `kept` nodes, renumbered.
fn subgraph(diagram: &Diagram, kept: &[bool]) -> Diagram {
    let mut number = vec![None; diagram.nodes.len()];
    let mut count = 0;
    for (slot, kept) in number.iter_mut().zip(kept) {
        if *kept {
            *slot = Some(count);
            count += 1;
        }
    }
    let of = |at: usize| number.get(at).copied().flatten();
    let all = |nodes: &[usize]| nodes.iter().filter_map(|at| of(*at)).collect::<Vec<_>>();
    let nodes = diagram.nodes.iter().zip(kept).filter(|(_, kept)| **kept);
    Diagram {
        entrypoint: diagram.entrypoint.clone(),
        nodes: nodes
            .map(|(node, _)| {
                let mut node = node.clone();
                node.parents = all(&node.parents);
                node
            })
            .collect(),
        edges: diagram
            .edges
            .iter()
            .filter_map(|edge| {
                let mut edge = edge.clone();
                (edge.from, edge.to) = (of(edge.from)?, of(edge.to)?);
                Some(edge)
            })
            .collect(),
        critical: all(&diagram.critical),
        troubles: diagram
            .troubles
            .iter()
            .map(|cycle| super::Cycle {
                circle: all(&cycle.circle),
                others: all(&cycle.others),
                likely: cycle.likely,
            })
            .filter(|cycle| !cycle.circle.is_empty())
            .collect(),
    }
}
