//! Reads one flag or variable of a container.

use link::internal::{Channel, LinkedContainer};
use yaml::Node;

/// Returns the value of a variable, or the last value of a flag, if Git shows it.
pub(crate) fn value(container: &LinkedContainer<'_>, name: &str) -> Option<Node> {
    let settings = container.settings();
    let variable = |name: &str| {
        let mut variables = settings.iter().filter(|it| it.channel == Channel::Variable);
        variables
            .find(|it| it.name == name)
            .map(|it| it.value.clone())
    };
    if !name.starts_with('-') {
        return variable(name);
    }

    let arguments = settings.iter().filter(|it| it.channel == Channel::Argument);
    let value = arguments.rev().find_map(|argument| {
        if argument.name == name {
            return Some(argument.value.clone());
        }
        let text = argument.value.as_str()?.strip_prefix(name)?;
        let mut value = Node::string(text.strip_prefix('=')?);
        value.unknown = argument.value.unknown;
        Some(value)
    })?;

    // Charts pass their values as `--flag "$(VARIABLE)"`, which the kubelet expands.
    match value
        .as_str()
        .and_then(|it| it.strip_prefix("$(")?.strip_suffix(')'))
    {
        Some(reference) => variable(reference),
        None => Some(value),
    }
}
