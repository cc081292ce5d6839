//! The legend of the HTML page, and the colours that it shares with the drawing.

use std::collections::{BTreeMap, BTreeSet};

use super::labels::groups;
use super::{Diagram, Grouping};
use crate::escape::xml;

/// The CSS classes, arrow head and description of each edge style.
pub(super) const EDGES: [(&str, &str, &str); 6] = [
    ("edge depends", "order", "dependsOn"),
    ("edge creates", "faint", "creates"),
    ("edge needs", "order", "required by"),
    ("edge depends critical", "critical", "critical path"),
    ("edge depends deadlock", "deadlock", "deadlock"),
    ("edge depends likely", "likely", "likely deadlock"),
];

/// The CSS class, corner radius and description of each node style.
const NODES: [(&str, u8, &str); 9] = [
    ("rendered", 2, "Kustomization or ResourceSet"),
    ("rendered", 7, "HelmRelease"),
    ("unknown", 2, "not rendered"),
    ("failed", 2, "fails"),
    ("suspended", 2, "suspended"),
    ("missing", 2, "missing"),
    ("stuck", 2, "blocked"),
    ("doubtful", 2, "possibly blocked"),
    ("deadlock", 2, "in a cycle"),
];

/// The CSS colour of each group, by name.
pub(super) type Palette = BTreeMap<String, String>;

/// Assigns each group one colour for all diagrams. A single group gets none.
pub(super) fn palette(diagrams: &[Diagram], grouping: Grouping) -> Palette {
    let names: BTreeSet<String> = diagrams
        .iter()
        .flat_map(|diagram| groups(diagram, grouping).into_keys())
        .collect();
    if names.len() < 2 {
        return Palette::new();
    }
    // The golden angle keeps consecutive hues distinct.
    let colours =
        (0..).map(|index: u32| format!("hsl({:.0} 60% 50%)", f64::from(index) * 137.5 % 360.0));
    names.into_iter().zip(colours).collect()
}

/// Renders the legend. Its samples use the stylesheet and the arrow heads of the drawing.
pub(super) fn html(palette: &Palette) -> String {
    let nodes = NODES.map(|(class, radius, text)| {
        let shape = format!("<g class=\"node {class}\"><rect x=\"1\" y=\"1\" width=\"26\" height=\"14\" rx=\"{radius}\"/></g>");
        entry(28, &shape, text)
    });
    let edges = EDGES.map(|(class, marker, text)| {
        let shape =
            format!("<g class=\"{class}\"><path d=\"M0 8H28\" marker-end=\"url(#{marker})\"/></g>");
        entry(28, &shape, text)
    });
    let dots: String = palette
        .iter()
        .map(|(name, colour)| {
            let shape = format!("<circle cx=\"4\" cy=\"8\" r=\"4\" fill=\"{colour}\"/>");
            entry(8, &shape, if name.is_empty() { "no group" } else { name })
        })
        .collect();
    format!(
        "<ul aria-label=\"legend\">\n{}{}</ul>\n<ul aria-label=\"groups\">\n{dots}</ul>\n",
        nodes.concat(),
        edges.concat()
    )
}

fn entry(width: u8, shape: &str, text: &str) -> String {
    format!(
        "<li><svg width=\"{width}\" height=\"16\">{shape}</svg>{}</li>\n",
        xml(text)
    )
}
