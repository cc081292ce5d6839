//! Renders the graph as SVG.

use std::collections::HashSet;
use std::fmt::Write;

use super::labels::{edge_tooltip, groups, label, node_tooltip, truncate};
use super::layout::{Input, Layout, NODE, layout};
use super::legend::{self, Palette};
use super::{Diagram, Edge, EdgeKind, Grouping, Node, NodeState};
use crate::escape::{xml, xml_lines};
use crate::format::clean;

/// The mean width of a character of the font, in pixels.
const CHAR_WIDTH: f64 = 7.2;

/// The maximum number of characters in a node name.
const MAX_NAME_CHARS: usize = 40;

/// The height of a label and the mean width of its characters, in pixels.
const LABEL: (f64, f64) = (12.0, 5.4);

const MARGIN: f64 = 16.0;
const TITLE: f64 = 34.0;
const LEGEND_WIDTH: f64 = 740.0;
const LEGEND: f64 = 40.0;

/// The stylesheet, embedded to keep the SVG self-contained.
const STYLE: &str = include_str!("svg.css");

/// Renders diagrams, stacked vertically, as one SVG with a trailing newline.
pub fn svg(diagrams: &[Diagram], grouping: Grouping) -> String {
    let palette = legend::palette(diagrams, grouping);
    let drawn: Vec<Drawn> = diagrams
        .iter()
        .enumerate()
        .map(|(number, diagram)| draw(number, diagram, grouping, &palette))
        .collect();
    let width = drawn.iter().fold(LEGEND_WIDTH, |w, d| w.max(d.width)) + 2.0 * MARGIN;
    let height: f64 = drawn.iter().map(|d| d.height).sum::<f64>() + LEGEND + 2.0 * MARGIN;
    let mut out = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width:.0}\" height=\"{height:.0}\" \
         viewBox=\"0 0 {width:.0} {height:.0}\" role=\"img\">\n<style>\n{STYLE}</style>\n<defs>\n"
    );
    for name in ["order", "faint", "critical", "likely", "deadlock"] {
        let _ = writeln!(
            out,
            "<marker id=\"{name}\" class=\"{name}\" viewBox=\"0 0 8 8\" refX=\"8\" refY=\"4\" \
             markerWidth=\"8\" markerHeight=\"8\" markerUnits=\"userSpaceOnUse\" \
             orient=\"auto\"><path d=\"M0 0L8 4L0 8z\"/></marker>"
        );
    }
    let _ = writeln!(
        out,
        "</defs>\n<rect class=\"paper\" width=\"{width:.0}\" height=\"{height:.0}\"/>"
    );
    let mut top = MARGIN;
    for part in &drawn {
        let _ = writeln!(out, "<g transform=\"translate({MARGIN:.0} {top:.1})\">");
        out.push_str(&part.text);
        out.push_str("</g>\n");
        top += part.height;
    }
    legend(&mut out, top + LEGEND / 2.0);
    out.push_str("</svg>\n");
    out
}

struct Drawn {
    width: f64,
    height: f64,
    text: String,
}

fn draw(number: usize, diagram: &Diagram, grouping: Grouping, palette: &Palette) -> Drawn {
    let edges = diagram.drawn();
    let names: Vec<String> = diagram
        .nodes
        .iter()
        .map(|node| truncate(&clean(&node.name), MAX_NAME_CHARS))
        .collect();
    let widths: Vec<f64> = diagram
        .nodes
        .iter()
        .zip(&names)
        .map(|(node, name)| width(node, name))
        .collect();
    let layout = layout(&Input {
        edges: edges.iter().map(layout_edge).collect(),
        widths: widths.clone(),
    });
    let mut text = String::new();
    let _ = writeln!(
        text,
        "<text class=\"title\" x=\"0\" y=\"16\">{}</text>\n<g transform=\"translate(0 {TITLE:.0})\">",
        xml(&diagram.entrypoint)
    );
    // Draw highlighted edges last, on top of the others.
    let mut order: Vec<usize> = (0..edges.len()).collect();
    order.sort_by_key(|at| edges.get(*at).map(z_order));
    let mut routes: Vec<(&Edge, Vec<(f64, f64)>)> = Vec::with_capacity(edges.len());
    for at in order {
        if let (Some(edge), Some(points)) = (edges.get(at), layout.edges.get(at)) {
            let points: Vec<(f64, f64)> = match edge.kind {
                // This edge was reversed for layout.
                EdgeKind::Waits => points.iter().rev().copied().collect(),
                _ => points.clone(),
            };
            render_edge(&mut text, number, edge, &points);
            routes.push((edge, points));
        }
    }
    let groups = groups(diagram, grouping);
    let mut colours = vec![None; diagram.nodes.len()];
    for (group, members) in &groups {
        for at in members {
            if let Some(slot) = colours.get_mut(*at) {
                *slot = palette.get(group).map(String::as_str);
            }
        }
    }
    for (at, (node, name)) in diagram.nodes.iter().zip(&names).enumerate() {
        let bounds = NodeBox {
            left: layout.nodes.get(at).map_or(0.0, |n| n.0),
            middle: layout.nodes.get(at).map_or(0.0, |n| n.1),
            width: widths.get(at).copied().unwrap_or(0.0),
        };
        let colour = colours.get(at).copied().flatten();
        render_node(&mut text, (number, at), node, name, &bounds, colour);
    }
    labels(&mut text, &routes, &layout.nodes, &widths);
    text.push_str("</g>\n");
    let Layout { size, .. } = layout;
    Drawn {
        width: size.0,
        height: size.1 + TITLE + MARGIN,
        text,
    }
}

/// Returns the sort key for drawing. Greater keys are drawn on top.
fn z_order(edge: &Edge) -> (bool, bool, bool, bool) {
    (
        edge.deadlock,
        edge.likely,
        edge.critical,
        edge.kind != EdgeKind::Creates,
    )
}

/// Converts an edge for layout. A `Waits` edge is reversed, so it runs alongside the
/// corresponding `Creates` edge.
fn layout_edge(edge: &Edge) -> (usize, usize, u8) {
    match edge.kind {
        EdgeKind::DependsOn => (edge.from, edge.to, 0),
        EdgeKind::Creates => (edge.from, edge.to, 1),
        EdgeKind::Needs => (edge.from, edge.to, 2),
        EdgeKind::Waits => (edge.to, edge.from, 3),
    }
}

fn width(node: &Node, name: &str) -> f64 {
    let bold = if node.critical { 1.1 } else { 1.0 };
    name.chars().count() as f64 * CHAR_WIDTH * bold + 24.0
}

fn render_edge(out: &mut String, number: usize, edge: &Edge, points: &[(f64, f64)]) {
    let kind = match edge.kind {
        EdgeKind::DependsOn => "depends",
        EdgeKind::Creates => "creates",
        EdgeKind::Needs => "needs",
        EdgeKind::Waits => "waits",
    };
    let (class, marker) = match (edge.deadlock, edge.likely, edge.critical) {
        (true, _, _) => (" deadlock", "deadlock"),
        (_, true, _) => (" likely", "likely"),
        (_, _, true) => (" critical", "critical"),
        _ if edge.kind == EdgeKind::Creates => ("", "faint"),
        _ => ("", "order"),
    };
    let (from, to) = (edge.from, edge.to);
    let _ = writeln!(
        out,
        "<g class=\"edge {kind}{class}\" data-from=\"{number}-{from}\" data-to=\"{number}-{to}\">\
         <path d=\"{}\" marker-end=\"url(#{marker})\"/><title>{}</title></g>",
        path(points, edge.kind == EdgeKind::Waits),
        xml_lines(&edge_tooltip(edge))
    );
}

/// Builds SVG path data: curves between layers and lines through them. `bowed` offsets the
/// curves so that they do not overlap a parallel edge.
pub(crate) fn path(points: &[(f64, f64)], bowed: bool) -> String {
    let mut out = String::new();
    let mut previous: Option<(f64, f64)> = None;
    let bow = if bowed { 9.0 } else { 0.0 };
    for (at, (x, y)) in points.iter().enumerate() {
        match previous {
            None => {
                let _ = write!(out, "M{x:.1} {y:.1}");
            }
            Some((from, height)) if at % 2 == 1 => {
                let half = (x - from) / 2.0;
                let (first, second) = (from + half, x - half);
                let _ = write!(
                    out,
                    "C{first:.1} {:.1} {second:.1} {:.1} {x:.1} {y:.1}",
                    height + bow,
                    y + bow
                );
            }
            Some(_) => {
                let _ = write!(out, "L{x:.1} {y:.1}");
            }
        }
        previous = Some((*x, *y));
    }
    out
}

/// Draws the edge labels that fit without overlapping a node or another label. Identical labels
/// from one node are drawn once. Tooltips show the rest.
fn labels(
    out: &mut String,
    routes: &[(&Edge, Vec<(f64, f64)>)],
    nodes: &[(f64, f64)],
    widths: &[f64],
) {
    let mut occupied: Vec<[f64; 4]> = nodes
        .iter()
        .zip(widths)
        .map(|((x, y), width)| [*x, y - NODE / 2.0, x + width, y + NODE / 2.0])
        .collect();
    let mut seen: HashSet<(usize, String)> = HashSet::new();
    // Highlighted edges come last; position their labels first.
    for (edge, points) in routes.iter().rev() {
        let text = label(edge);
        if text.is_empty() || !seen.insert((edge.from, text.clone())) {
            continue;
        }
        let half = text.chars().count() as f64 * LABEL.1 / 2.0;
        let Some((bounds, x, y)) = label_positions(points).into_iter().find_map(|(x, y)| {
            let bounds = [x - half, y - LABEL.0 + 2.0, x + half, y + 2.0];
            let is_free = |other: &[f64; 4]| {
                let beside = bounds[2] < other[0] || other[2] < bounds[0];
                beside || bounds[3] < other[1] || other[3] < bounds[1]
            };
            occupied.iter().all(is_free).then_some((bounds, x, y))
        }) else {
            continue;
        };
        occupied.push(bounds);
        let class = match (edge.deadlock, edge.likely) {
            (true, _) => " deadlock",
            (_, true) => " likely",
            _ => "",
        };
        let _ = writeln!(
            out,
            "<text class=\"label{class}\" x=\"{x:.1}\" y=\"{y:.1}\">{}</text>",
            xml(&text)
        );
    }
}

/// Returns candidate label positions, best first, starting from the edge's last segment.
fn label_positions(points: &[(f64, f64)]) -> Vec<(f64, f64)> {
    let mut segments: Vec<(f64, f64, f64, f64)> = points
        .windows(2)
        .filter_map(|pair| match pair {
            [(x1, y1), (x2, y2)] => Some((*x1, *y1, *x2, *y2)),
            _ => None,
        })
        .collect();
    segments.reverse();
    let on = |part: f64| {
        move |(x1, y1, x2, y2): &(f64, f64, f64, f64)| {
            (x1 + (x2 - x1) * part, y1 + (y2 - y1) * part - 3.0)
        }
    };
    let first = segments.iter().take(1).map(on(0.5));
    let level = segments.iter().skip(1).map(on(0.5));
    let ends = segments.iter().take(1).map(on(0.25));
    first.chain(level).chain(ends).collect()
}

struct NodeBox {
    left: f64,
    middle: f64,
    width: f64,
}

fn render_node(
    out: &mut String,
    id: (usize, usize),
    node: &Node,
    name: &str,
    bounds: &NodeBox,
    colour: Option<&str>,
) {
    let NodeBox {
        left,
        middle,
        width,
    } = bounds;
    let mut classes = vec!["node"];
    classes.push(match node.state {
        NodeState::Rendered => "rendered",
        NodeState::NotRendered => "unknown",
        NodeState::Failed => "failed",
        NodeState::Suspended => "suspended",
        NodeState::Missing => "missing",
    });
    if node.deadlock {
        classes.push("deadlock");
    } else if node.likely {
        classes.push("likely");
    } else if node.doubtful {
        classes.push("doubtful");
    } else if !node.ready {
        classes.push("stuck");
    }
    if node.critical {
        classes.push("critical");
    }
    let round = match node.kind {
        Some(kind) if kind.installs_chart() => NODE / 2.0,
        _ => 3.0,
    };
    let top = middle - NODE / 2.0;
    let _ = write!(
        out,
        "<g class=\"{}\" data-node=\"{}-{}\" data-name=\"{}\">\
         <rect x=\"{left:.1}\" y=\"{top:.1}\" width=\"{width:.1}\" height=\"{NODE:.0}\" \
         rx=\"{round:.0}\"/>",
        classes.join(" "),
        id.0,
        id.1,
        xml(&node.id)
    );
    if let Some(colour) = colour {
        let _ = write!(
            out,
            "<circle cx=\"{:.1}\" cy=\"{middle:.1}\" r=\"3.5\" fill=\"{colour}\"/>",
            left + 9.0
        );
    }
    let _ = writeln!(
        out,
        "<text x=\"{:.1}\" y=\"{:.1}\">{}</text><title>{}</title></g>",
        left + 16.0,
        middle + 4.0,
        xml(name),
        xml_lines(&node_tooltip(node))
    );
}

fn legend(out: &mut String, height: f64) {
    let mut left = MARGIN;
    out.push_str("<g class=\"legend\">\n");
    for (class, marker, text) in legend::EDGES {
        let (end, baseline) = (left + 28.0, height + 4.0);
        let _ = writeln!(
            out,
            "<g class=\"{class}\"><path d=\"M{left:.0} {height:.0}L{end:.0} {height:.0}\" \
             marker-end=\"url(#{marker})\"/></g><text x=\"{:.0}\" y=\"{baseline:.0}\">{text}</text>",
            end + 6.0
        );
        left = end + 22.0 + text.len() as f64 * CHAR_WIDTH;
    }
    out.push_str("</g>\n");
}
