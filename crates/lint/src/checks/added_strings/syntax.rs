//! Finds a switch, image or address that is malformed, where no schema or catalog entry types its field.

use ecow::eco_format;
use kubeapi::internal::image::ImageParts;
use link::is_typo;
use model::ImageRef;
use netpol::internal::{Host, Type};

use super::{Fault, report_each};
use crate::query::added_strings::{self, AddedString, Reader};
use crate::{ChangeSet, Sink, words};

pub(crate) fn syntax(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    report_each(change, sink, |added| {
        let fault = match &added.kind {
            Type::Switch => switch(added.word.text),
            Type::Image => image(added),
            // A list of trusted clients may have the prefix of a network.
            Type::Host(_) if added.word.is_pattern() => None,
            Type::Host(host) => ip_address(host),
            Type::BrokenUrl(start) => Some(Fault {
                part: (*start).into(),
                problem: eco_format!("has a URL that starts with `{start}`"),
                note: "a client finds no host in it, or does not support its scheme",
                help: "start it with one `http://` or `https://`".into(),
            }),
            Type::Namespace | Type::Port(_) | Type::Path(_) => None,
        }?;

        // The parser of a catalogued field reports the same.
        let typed = link::internal::catalog(change.head)
            .typed_strings(link::internal::resource(added.object.object), |_| true);
        let is_parsed = added_strings::text(&added.scalar) == added.word.text
            && typed
                .iter()
                .any(|(.., node)| std::ptr::eq(*node, added.scalar.value));
        (!is_parsed).then_some(fault)
    });
}

fn switch(text: &str) -> Option<Fault> {
    let lower = text.to_ascii_lowercase();
    // Replacing a letter gives other words, such as `tree`.
    let intended = ["true", "false"].into_iter().find(|word| {
        let is_other_word = lower.len() == word.len() && !word.chars().all(|c| lower.contains(c));
        lower != *word && is_typo(word, &lower) && !is_other_word
    })?;

    Some(Fault {
        part: text.into(),
        problem: eco_format!("sets a switch to `{text}`"),
        note: "a chart takes any such string for true, and a program rejects or ignores it",
        help: eco_format!("did you mean `{intended}`?"),
    })
}

fn image(added: &AddedString<'_>) -> Option<Fault> {
    let (scalar, text) = (added.scalar, added_strings::text(&added.scalar));
    // Programs fill in `{tag}` and `%s`.
    let is_plain = scalar.key == added.word.key
        && !text.contains(['\n', ',', '*', '{', '%'])
        && link::is_literal(text)
        && !words::TEMPLATES.matches(text);
    // A controller may take a pattern, and the images of its pods are checked as such.
    if !is_plain || added.reader == Reader::Controller {
        return None;
    }

    // A picture and a Git repository have the same keys, but no tag.
    let is_container = if scalar.key == "repository" {
        scalar.section == "image"
    } else {
        text.contains('/')
            && !text.starts_with("data:")
            && !text.contains('?')
            && ImageParts::new(text)
                .tag
                .is_some_and(|tag| !is_picture(tag))
    };

    // Tools accept transports such as `docker://`, and charts complete a prefix.
    let has_transport = text.contains("://") && !text.starts_with("http");
    let reference = text
        .trim()
        .trim_end_matches("@sha256")
        .trim_end_matches('/');
    let may_have_login = reference
        .rsplit_once('/')
        .is_some_and(|(start, _)| start.contains('@'));
    let is_list = text
        .split_whitespace()
        .all(|word| word.contains('/') && ImageRef::parse(word).is_some());
    if !is_container
        || has_transport
        || may_have_login
        || is_list
        || ImageRef::parse(reference).is_some()
    {
        return None;
    }

    Some(Fault {
        part: text.into(),
        problem: eco_format!("names `{text}`, which is not a valid image"),
        note: "a pod with that image cannot start (\"InvalidImageName\")",
        help: "write it as `registry/repository:tag`, with the repository in lower case".into(),
    })
}

/// Whether what looks like a tag ends the name of a picture, as in `File:Logo.png`.
fn is_picture(tag: &str) -> bool {
    matches!(
        tag.rsplit_once('.'),
        Some((_, "gif" | "jpeg" | "jpg" | "png" | "svg" | "webp"))
    )
}

fn ip_address(host: &Host) -> Option<Fault> {
    let name = &host.name;
    let numbers: Vec<u32> = name
        .split('.')
        .map(|label| label.parse().ok())
        .collect::<Option<_>>()?;

    // Other numbers cannot be told from a version.
    let is_private = matches!(
        numbers[..],
        [192, 168, _, ..] | [10, _, _, _, ..] | [172, 16..=31, _, _, ..]
    );
    let is_valid = numbers.len() == 4 && numbers.iter().all(|number| *number <= 255);
    (is_private && !is_valid).then(|| Fault {
        part: name.clone(),
        problem: eco_format!("names the host `{name}`, which is not a valid IP address"),
        note: "a client looks it up as a name (\"no such host\")",
        help: "write four numbers up to 255".into(),
    })
}
