//! The message of a diagnostic: prose, and the names and values that it quotes.

use std::borrow::Cow;
use std::fmt::{self, Display, Write};
use std::ops::Deref;

use ecow::{EcoString, eco_format};

/// Builds a [`Message`] from a format string with `{}` and `{name}` placeholders.
///
/// What the format string has between two backticks is one quoted part, whatever the arguments
/// contain. Outside backticks, an argument that is a `Message` keeps its parts.
macro_rules! message {
    ($template:tt $(, $argument:expr)* $(,)?) => {{
        #[allow(unused_imports)]
        use $crate::message::ToMessage as _;
        macros::message_parts!(($crate::message::Message::default()) $template $(($argument))*)
    }};
}
pub(crate) use message;

/// A text that records which of its parts are quoted names and values.
///
/// Rules build it with `message!`. A plain string converts too, but its parts are then inferred.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Message {
    text: EcoString,
    /// The start and end of each quoted part in `text`, in order.
    quoted: Vec<(usize, usize)>,
}

/// The role of a part of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartKind {
    /// Wording, including the quotation marks. It may change in any release.
    Prose,
    /// A name, path or value.
    Quoted,
}

impl Message {
    /// Iterates over the quoted names and values.
    pub fn quoted(&self) -> impl Iterator<Item = &str> {
        self.quoted.iter().map(|&(from, to)| &self.text[from..to])
    }

    /// Returns the message with the text of each part replaced.
    pub fn map_parts(&self, replace: impl Fn(PartKind, &str) -> Cow<'_, str>) -> Message {
        let mut mapped = Message::default();
        let mut push = |kind, text| mapped.push(kind, replace(kind, text));

        let mut position = 0;
        for &(from, to) in &self.quoted {
            push(PartKind::Prose, &self.text[position..from]);
            push(PartKind::Quoted, &self.text[from..to]);
            position = to;
        }
        push(PartKind::Prose, &self.text[position..]);
        mapped
    }

    /// Returns the text alone, for a note or a released type.
    pub(crate) fn text(&self) -> EcoString {
        self.text.clone()
    }

    /// Appends one part.
    pub(crate) fn push(&mut self, kind: PartKind, text: impl Display) {
        let start = self.text.len();
        let _ = write!(self.text, "{text}");
        if kind == PartKind::Quoted {
            self.quoted.push((start, self.text.len()));
        }
    }
}

/// The calls to which `message!` expands.
impl Message {
    pub(crate) fn prose(mut self, text: impl Display) -> Self {
        self.push(PartKind::Prose, text);
        self
    }

    pub(crate) fn quote(self, name: impl Display) -> Self {
        let mut message = self.prose('`');
        message.push(PartKind::Quoted, name);
        message.prose('`')
    }

    pub(crate) fn phrase(mut self, phrase: Message) -> Self {
        let offset = self.text.len();
        for (from, to) in phrase.quoted {
            self.quoted.push((offset + from, offset + to));
        }
        self.prose(phrase.text)
    }

    /// Takes precedence over [`ToMessage::to_message`], so that a nested message keeps its parts.
    pub(crate) fn to_message(&self) -> Message {
        self.clone()
    }
}

/// The conversion of the other arguments that `message!` has outside backticks.
pub(crate) trait ToMessage: Display {
    fn to_message(&self) -> Message {
        eco_format!("{self}").into()
    }
}

impl<T: Display + ?Sized> ToMessage for T {}

impl Deref for Message {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn quoted(message: &Message) -> Vec<&str> {
        message.quoted().collect()
    }

    #[test]
    fn prints_what_format_prints() {
        let (name, seconds) = ("größe", 5);
        let message = message!(
            "{} `${{{name}}}` in `{}/{:?}` is {{\"late\"}} by \
             {seconds:02}s: ``",
            1 + 1,
            "a",
            "b",
        );

        let expected = r#"2 `${größe}` in `a/"b"` is {"late"} by 05s: ``"#;
        assert_eq!(message.text(), expected);
        assert_eq!(quoted(&message), ["${größe}", r#"a/"b""#, ""]);
    }

    #[test]
    fn a_name_with_a_backtick_is_one_part_even_in_a_nested_message() {
        let role = message!("Role `{}`", "a`b");
        let borrowed = &role;

        let message = message!("{role} and {borrowed} need `{}`", "`c");
        assert_eq!(quoted(&message), ["a`b", "a`b", "`c"]);
    }

    #[test]
    fn a_stray_backtick_in_a_string_does_not_affect_later_parts() {
        let error = "`a` is not `b";
        let message = message!("{error}, so `c` fails");

        assert_eq!(message.text(), "`a` is not `b, so `c` fails");
        assert_eq!(quoted(&message), ["a", "b", "c"]);
    }

    #[test]
    fn parts_can_change_their_length() {
        let mapped = message!("`a` needs `b`").map_parts(|kind, text| match kind {
            PartKind::Prose => text.replace("needs", "is").into(),
            PartKind::Quoted => text.repeat(2).into(),
        });
        assert_eq!(mapped, message!("`aa` is `bb`"));
    }
}
