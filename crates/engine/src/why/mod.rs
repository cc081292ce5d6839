//! Connects the fields of rendered objects with the lines of files, in both directions.
//!
//! Spans give the line that wins. Everything else is found by editing a file in memory and
//! rendering again.

mod cause;
mod edit;
mod field;
mod line;
mod name;
mod unseen;
pub mod variables;

pub(crate) use cause::locate_value;
pub use field::{Origin, Origins, Role, Step, origins};
pub use line::{Affected, Effects, effects};
pub use unseen::Unseen;

use model::{Component, Reference, RenderedEntrypoint};
use vfs::{Memory, Overlay, Tree};
use yaml::Node;

use crate::{Project, RenderOptions, Snapshot};

/// Renders a project with another text in one file.
fn render_edited(
    project: &Project,
    options: &RenderOptions<'_>,
    (file, text): (&str, String),
) -> Option<(Project, Snapshot)> {
    let upper = Memory::new([(file, text.into_bytes())]).ok()?;
    let edited = project.with_tree(Tree::new(Overlay::new(upper, project.tree().clone())));
    let mut options = options.clone();
    // An edited version or URL is nothing to download.
    if let Some(network) = &mut options.network {
        network.offline = true;
    }
    options.progress = None;
    let snapshot = edited.render(&options).ok()?;
    Some((edited, snapshot))
}

/// Returns the text of a file in a project.
pub fn read(project: &Project, file: &str) -> Option<String> {
    let bytes = project.tree().read(file).ok()?;
    Some(yaml::decode(&bytes, yaml::FileId::NONE).ok()?.into_owned())
}

/// Returns a rendered ConfigMap or Secret.
pub fn input<'a>(entrypoint: &'a RenderedEntrypoint, to: &Reference) -> Option<&'a Node> {
    let mut objects = entrypoint.components.iter().flat_map(Component::objects);
    let found = objects.find(|object| {
        let own = &object.identity;
        (&own.kind, &own.namespace, &own.name) == (&to.kind, &to.namespace, &to.name)
    });
    Some(&found?.node)
}
