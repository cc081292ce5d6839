//! The problems with the values of releases, for the rules that report them.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::Linked;
use model::internal::{EditedValue, ValueFault, ValueProblem, display_path};
use model::{IgnoredInput, IgnoredReason};
use yaml::internal::{Edit, Hop, Operation};

use crate::finding::Proposal;
use crate::message::{Message, message};
use crate::{ChangeSet, FindingBuilder, Sink, phrases, words};

/// The help for an unread key that resembles no other.
pub(crate) const UNREAD_HELP: &str =
    "remove the value, or look up the correct key in the chart's values.yaml";

/// A problem with its location.
pub(crate) type Located<'a> = (&'a IgnoredInput, &'a ValueProblem);

/// Returns the problems of some kinds, by component.
pub(crate) fn problems<'a>(
    linked: &Linked<'a>,
    is_wanted: impl Fn(&ValueFault) -> bool,
) -> BTreeMap<usize, Vec<Located<'a>>> {
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for input in &linked.world.ignored_inputs {
        if let (IgnoredReason::Value(problem), [id]) = (&input.reason, input.components.as_slice())
            && is_wanted(&problem.fault)
        {
            found.entry(id.index()).or_default().push((input, problem));
        }
    }
    found
}

/// Asks whether another key was meant. One beside the key is named without its parents.
pub(crate) fn suggestion(problem: &ValueProblem) -> Option<EcoString> {
    let intended = problem.intended.as_ref()?;
    let name = renamed(problem).cloned();
    let name = name.unwrap_or_else(|| display_path(intended));
    Some(if is_dotted(problem) {
        eco_format!("Helm does not split keys at dots; write `{name}` as nested maps")
    } else {
        eco_format!("did you mean `{name}`?")
    })
}

/// Whether the key has dots in place of nested maps.
fn is_dotted(problem: &ValueProblem) -> bool {
    problem.path.last().is_some_and(|key| key.contains('.'))
        && problem
            .intended
            .as_ref()
            .is_some_and(|it| it.len() > problem.path.len())
}

/// Returns the intended key, if it is in the same map.
fn renamed(problem: &ValueProblem) -> Option<&EcoString> {
    let (key, parent) = problem.intended.as_ref()?.split_last()?;
    (parent == problem.path.split_last()?.1).then_some(key)
}

/// Proposes to rename or move a key that was meant as another.
pub(crate) fn fix((input, problem): Located<'_>) -> Option<Proposal> {
    let intended = problem
        .intended
        .as_ref()
        .filter(|_| !problem.is_ambiguous)?;
    if let Some(new) = renamed(problem) {
        return Some(Proposal::key(input.span, problem.path.last()?, new));
    }

    let pairs = problem.path.iter().zip(intended);
    let shared = pairs.take_while(|(old, new)| old == new).count();
    let up = problem.path[shared..].iter().map(|_| Hop::Parent);
    let down = intended[shared..].iter().cloned().map(Hop::Key);
    let edit = Edit::new(input.span, Operation::Move(up.chain(down).collect()));
    let title = if is_dotted(problem) {
        eco_format!("write `{}` as nested maps", display_path(intended))
    } else {
        eco_format!("move `{}` to `{}`", input.name, display_path(intended))
    };
    Some(Proposal::guess(title, [edit]))
}

impl FindingBuilder<'_, '_> {
    /// Adds the help and the fix for a key that was meant as another, or else `fallback`.
    pub(crate) fn intended_key(self, (input, problem): Located<'_>, fallback: &str) -> Self {
        let report = self.help(suggestion(problem).unwrap_or_else(|| fallback.into()));
        report.propose(fix((input, problem)))
    }
}

/// A value that a change edits without the expected effect.
pub(crate) struct Edited<'a> {
    /// The component in the head.
    pub component: usize,
    /// The name of its object or release, as messages show it.
    pub name: Message,
    pub value: &'a EditedValue,
}

/// Returns the values that a change edits without the expected effect.
pub(crate) fn edits<'a>(change: &ChangeSet<'a>) -> Vec<Edited<'a>> {
    let mut edits = Vec::new();
    for (id, value) in change.effects.edited_values() {
        let component = id.index();
        let name = match &value.object {
            Some(object) => phrases::object(object),
            None => message!("`{}`", change.head.name(component)),
        };
        edits.push(Edited {
            component,
            name,
            value,
        });
    }
    edits
}

/// Returns the file of an edit. One finding covers only the edits of one file, because other
/// clusters may read that file, and decide for all of them whether they have an effect.
pub(crate) fn edited_file(edit: &EditedValue, sink: &Sink<'_>) -> Option<EcoString> {
    Some(sink.source_map?.location(edit.span)?.file)
}

impl<'a> Sink<'a> {
    /// Starts a finding about an edited value.
    pub(crate) fn report_edit(
        &mut self,
        edited: &Edited<'_>,
        message: impl Into<Message>,
    ) -> FindingBuilder<'_, 'a> {
        let finding = self
            .report([edited.component], message)
            .key(edited.name.text())
            .key(&edited.value.path)
            .at(edited.value.span);
        match &edited.value.object {
            Some(object) => finding.object(object),
            None => finding,
        }
    }
}

/// Whether a default of a chart is short, and not that of a password.
pub(crate) fn is_printable(key: &str, value: &str) -> bool {
    let key = key.rsplit('.').next().unwrap_or(key).to_lowercase();
    (1..=40).contains(&value.len())
        && !value.contains(['`', '\n'])
        && !words::SECRET_KEYS.matches(&key)
}

/// Returns the help for a key that its chart does not read.
pub fn unread_help(problem: &ValueProblem) -> EcoString {
    suggestion(problem).unwrap_or_else(|| UNREAD_HELP.into())
}
