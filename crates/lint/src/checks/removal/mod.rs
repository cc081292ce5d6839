//! What follows from the deletion of an object, for the transition rules.

pub(crate) mod composite;
pub(crate) mod data;
pub(crate) mod deletion;
pub(crate) mod external;
pub(crate) mod first_step;
pub(crate) mod flux;
pub(crate) mod needs;
pub(crate) mod operator;
pub(crate) mod recreation;
pub(crate) mod successor;

use ecow::{EcoString, eco_format};
use model::Object;
use transition::internal::KEEP;

/// Returns the command that protects an object whose manifest Flux does not apply.
pub(crate) fn annotate_command(object: &Object) -> EcoString {
    let identity = &object.identity;
    let mut command = eco_format!("kubectl annotate {}", identity.kind.to_lowercase());
    if !identity.group.is_empty() {
        command.push_str(&eco_format!(".{}", identity.group));
    }
    command.push_str(&eco_format!(" {}", identity.name));
    if !identity.namespace.is_empty() {
        command.push_str(&eco_format!(" -n {}", identity.namespace));
    }
    eco_format!("{command} {}={}", KEEP.0, KEEP.1)
}
