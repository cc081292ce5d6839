//! Reads the flags, variables and files of a container.

use ecow::{EcoString, eco_format};
use link::internal::{Channel, LinkedContainer, Setting};
use netpol::internal::Word;
use yaml::Node;

/// The size in bytes from which a file is data, such as a dashboard, rather than settings.
pub(crate) const MAX_SETTING: usize = 64 << 10;

pub(crate) fn text<'a>(setting: &Setting<'a>) -> &'a str {
    let text = setting.value.text().map_or("", |it| it.as_str());
    if text.len() < MAX_SETTING { text } else { "" }
}

/// Names a setting. All arguments have one name, because their positions shift.
pub(crate) fn describe(setting: &Setting<'_>) -> EcoString {
    match setting.channel {
        Channel::Argument => "the command line".into(),
        _ => eco_format!("`{}`", setting.name),
    }
}

pub(crate) fn words<'s>(setting: &'s Setting<'s>) -> impl Iterator<Item = Word<'s>> {
    netpol::internal::words(&setting.name, text(setting))
}

/// Iterates over the literal absolute paths in a setting, each with its key.
pub(crate) fn paths<'s>(setting: &'s Setting<'s>) -> impl Iterator<Item = (&'s str, &'s str)> {
    words(setting).filter_map(|word| Some((word.key, word.path()?)))
}

/// Runs every scanner on a string, for fuzzing. Returns the number of mentions.
pub fn count_mentions(text: &str) -> usize {
    use netpol::internal::{classify, variables, words};

    classify("listen", text).count()
        + words("listen", text)
            .filter_map(Word::local_address)
            .count()
        + variables(text).count()
}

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
