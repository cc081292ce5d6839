//! Diagrams of the dependency graph.
//!
//! A [`Diagram`] is built from a [`link::Linked`] by collapsing events into their components
//! and needs into edges. Arrows point from a dependency to its dependent. [`Views`] filters and
//! simplifies diagrams, and every format is rendered from the result.

mod build;
mod diagram;
mod document;
pub(crate) mod dot;
mod focus;
mod fold;
mod hubs;
pub(crate) mod labels;
pub(crate) mod layout;
mod legend;
pub(crate) mod mermaid;
mod page;
mod select;
pub(crate) mod svg;
mod view;

pub use build::diagram;
pub use diagram::{Cycle, Diagram, Edge, EdgeKind, Node, NodeState};
pub use document::{graph_json, graph_schema};
pub use dot::dot;
pub use mermaid::mermaid;
pub use page::page;
pub use select::{Grouping, Selection, UnknownComponentError};
pub use svg::svg;
pub use view::{Simplification, Views};
