//! The choice of needs whose removal ends deadlocks.

use schedule::internal::{Choice, Cycles, inner_needs};
use schedule::{Delay, Graph, NeedId};

/// Chooses among the single edges of a graph's only deadlock, most used first. `is_removable`
/// selects them by producer.
fn choose(edges: &[(usize, usize)], is_removable: fn(usize) -> bool) -> (Vec<usize>, Choice) {
    let mut graph = Graph::new();
    for (from, to) in edges {
        let (first, then) = (graph.event(*from), graph.event(*to));
        graph.precede(first, then, Delay::ZERO, ());
    }
    let needs: Vec<NeedId> = inner_needs(&graph, &graph.deadlocks()[0]);
    let cycles = Cycles::new(&graph, &needs);
    let flows = cycles.flows();
    let mut ranked = Vec::from_iter(0..needs.len());
    ranked.retain(|at| is_removable(edges[needs[*at].index()].0));
    ranked.sort_by(|a, b| flows[*b].total_cmp(&flows[*a]));
    let choice = cycles.choose(&Vec::from_iter(ranked.chunks(1)));
    let removed = choice.sets.iter().map(|at| needs[ranked[*at]].index());
    (removed.collect(), choice)
}

#[test]
fn one_edge_that_all_cycles_share_is_enough() {
    let spokes = (2..1500).flat_map(|spoke| [(0, spoke), (spoke, 1)]);
    let edges = Vec::from_iter(spokes.chain([(1, 0)]));
    let (removed, choice) = choose(&edges, |_| true);
    assert_eq!((removed, choice.is_complete), (vec![edges.len() - 1], true));
}

#[test]
fn a_cycle_without_a_removable_edge_makes_the_choice_incomplete() {
    let (removed, choice) = choose(&[(0, 1), (1, 0), (1, 2), (2, 1)], |from| from == 2);
    // Event 1 stays blocked by event 0, so only event 2 could fire, and no edge leads to that.
    assert_eq!((removed, choice.is_complete), (vec![], false));
}

#[test]
fn the_search_gives_up_on_thousands_of_overlapping_cycles() {
    let chain = |length| Vec::from_iter((1..length).flat_map(|at| [(at - 1, at), (at, at - 1)]));
    let (removed, choice) = choose(&chain(200), |_| true);
    assert_eq!((removed.len(), choice.is_complete), (199, true));
    let (removed, choice) = choose(&chain(5000), |_| true);
    assert!(!choice.is_complete && !removed.is_empty());
}
