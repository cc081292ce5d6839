//! Renders the graph as an HTML page with zoom, search and dependency highlighting.

use super::{Diagram, Grouping, legend, svg};

const STYLE: &str = include_str!("page.css");
const SCRIPT: &str = concat!(include_str!("viewport.js"), include_str!("page.js"));

/// Renders diagrams as a self-contained HTML page with a trailing newline. The drawing is also
/// visible without JavaScript.
pub fn page(diagrams: &[Diagram], grouping: Grouping) -> String {
    let drawing = svg(diagrams, grouping);
    let legend = legend::html(&legend::palette(diagrams, grouping));
    format!(
        "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width\">\n<title>fluxlint graph</title>\n\
         <style>\n{STYLE}</style>\n</head>\n<body>\n<header><b>fluxlint graph</b> \
         <input id=\"search\" type=\"search\" placeholder=\"Search by name\" aria-label=\"search\"> \
         <button id=\"zoom-out\" aria-label=\"zoom out\">−</button> \
         <button id=\"zoom-in\" aria-label=\"zoom in\">+</button> <button id=\"fit\">Fit</button> \
         <span id=\"status\">Arrows point from a dependency to its dependents. Scroll to zoom, \
         drag to pan, click to highlight.</span>\n{legend}</header>\n<main>\n{drawing}</main>\n\
         <script>\n{SCRIPT}</script>\n</body>\n</html>\n"
    )
}
