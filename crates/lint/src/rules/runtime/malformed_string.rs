//! FL-R040: a string does not parse as what its field or file name says.

use std::borrow::Cow;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use catalog::internal::Syntax;
use link::internal::{self, resource};
use link::{Deployed, Linked};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::{Node, Step};

use crate::checks::added_strings;
use crate::checks::alerting;
use crate::checks::facts::{self, Basis, Facts, Violation};
use crate::message::message;
use crate::query::syntax;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R040",
    name: "malformed-string",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a string does not parse as what its field or file name says",
    check,
};

/// The indices of the objects of a build that have a malformed string.
struct Malformed(Vec<usize>);

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    sink.check_change(added_strings::syntax);

    let mut objects = Vec::from_iter(
        sink.change()
            .into_iter()
            .flat_map(|it| it.edited().map(|it| it.id)),
    );
    for ((id, _), summary) in linked.world.iter().zip(internal::summaries(linked)) {
        let malformed = summary.part(|_| {
            let applied = summary
                .applied()
                .filter_map(|(index, _)| linked.deployed(id.object(index)));
            let found = applied.filter(|object| {
                let mut facts = Facts::default();
                derive(linked, *object, &mut facts);
                !facts.all_hold()
            });
            Malformed(found.map(|it| it.id.index()).collect())
        });
        objects.extend(malformed.0.iter().map(|index| id.object(*index)));
    }

    let mut objects = Vec::from_iter(objects.into_iter().filter_map(|id| linked.deployed(id)));
    objects.sort_by_key(|it| (it.cluster(), it.identity(), &it.component.key));
    objects.dedup_by_key(|it| (it.cluster(), it.identity()));

    // Flux parses the values of a release itself, and its build reports the error.
    let sources = linked
        .world
        .components
        .iter()
        .flat_map(|it| it.value_sources());
    let values = FxHashSet::from_iter(
        sources
            .map(|it| &it.reference)
            .map(|it| [&it.kind, &it.namespace, &it.name]),
    );

    objects.retain(|it| {
        !values.contains(&[
            &it.identity().kind,
            &it.identity().namespace,
            &it.identity().name,
        ])
    });
    facts::check(linked, sink, objects, &derive);

    if let Some(change) = sink.change() {
        alerting::check_queries(change, sink);
    }
}

fn derive(linked: &Linked<'_>, object: Deployed<'_>, facts: &mut Facts) {
    // Core kinds have only files, and the `data` of a chart's Secret may be digests.
    let identity = object.identity();
    if identity.group.is_empty() && !facts.is_compared
        || identity.kind == "Secret" && object.object.template.is_some()
    {
        return;
    }

    // The hundreds of expressions in a monitoring chart would take much of the time of a check.
    let is_slow = |syntax| syntax == Syntax::Regex && object.object.template.is_some();
    let is_wanted =
        |syntax| facts.is_compared || basis(syntax) == Basis::Decided && !is_slow(syntax);
    let typed = internal::catalog(linked).typed_strings(resource(object.object), is_wanted);
    let typed = FxHashMap::from_iter(
        typed
            .into_iter()
            .map(|(syntax, _, node)| (std::ptr::from_ref(node), syntax)),
    );

    // What a Flux object passes on is checked where it arrives.
    let guesses =
        facts.is_compared && !kubeapi::is_flux(&identity.group) && !transition::is_crd(identity);
    if typed.is_empty() && !guesses {
        return;
    }

    object.object.node.each_scalar(&mut |path, value| {
        let declared = typed
            .get(&std::ptr::from_ref(value))
            .map(|it| (*it, basis(*it)));
        if let Some((syntax, basis)) =
            declared.or_else(|| Some((guess(value.as_str().filter(|_| guesses)?)?, Basis::Guessed)))
        {
            check_string(object, path, value, syntax, basis, facts);
        }
    });
}

/// Returns how certain it is that the reader of a string rejects what our parser rejects.
fn basis(syntax: Syntax) -> Basis {
    match syntax {
        // Programs accept comments in JSON, and a host may have a short name.
        Syntax::Json | Syntax::Yaml | Syntax::Toml | Syntax::Jsonc | Syntax::OciUrl => {
            Basis::Inferred
        }
        _ if syntax.is_query() => Basis::Inferred,
        _ => Basis::Decided,
    }
}

/// Guesses the type of a string from its start. The guess counts if the base parses.
fn guess(text: &str) -> Option<Syntax> {
    let text = text.trim_start();
    let inner = text.strip_prefix(['{', '[']).map(str::trim_start);
    if inner.is_some_and(|it| it.starts_with('"') || text.starts_with('[') && it.starts_with('{')) {
        return Some(Syntax::Json);
    }
    let is_schedule = text.len() < 64
        && text.contains('*')
        && text.chars().all(|c| c.is_ascii_digit() || " */,-".contains(c))
        && text.split_whitespace().count() == 5
        // Many programs accept 7 for Sunday.
        && !text.ends_with('7');
    is_schedule.then_some(Syntax::Schedule)
}

fn check_string(
    object: Deployed<'_>,
    path: &[Step<'_>],
    value: &Node,
    syntax: Syntax,
    basis: Basis,
    facts: &mut Facts,
) {
    let is_secret = object.identity().kind == "Secret";
    let Some(mut text) = value.as_str().map(Cow::from) else {
        return;
    };

    if is_secret && path.first() == Some(&Step::Key("data")) {
        let Some(bytes) = BASE64_STANDARD.decode(text.replace('\n', "")).ok() else {
            return;
        };
        text = String::from_utf8_lossy(&bytes).into_owned().into();
    }

    // FL-G012 reports a value that nothing decrypts.
    if text.starts_with("ENC[") {
        return;
    }

    let has_unknown_part = yaml::unknown::contains_part(&text);
    if text.trim().is_empty()
        || value.unknown && !has_unknown_part
        || yaml::unknown::is_marker(text.trim())
    {
        return;
    }
    let error = syntax::parse(syntax, &text).err();

    // An error on a line with a template or an unknown value may be gone once that is filled in.
    let is_template =
        |text: &str| yaml::unknown::contains_part(text) || words::TEMPLATES.matches(text);
    let line = error.as_ref().map_or("", |it| line_at(&text, it.offset));
    let is_bare = line.split('"').step_by(2).any(is_template);
    let has_quoting_template = line
        .split("{{")
        .skip(1)
        .any(|it| it.split("}}").next().is_some_and(|it| it.contains('"')));

    let has_block = || {
        text.lines()
            .any(|it| words::TEMPLATE_BLOCKS.matches(it.trim_start()))
    };
    if error.is_some() && (is_bare || has_quoting_template || has_block()) {
        return;
    }

    let field = phrases::field(&object.object.node, path);
    facts.require(&[&field], error.is_none(), || {
        let error = error.unwrap_or_default();
        let has_comments = syntax == Syntax::Json
            && text
                .lines()
                .any(|it| it.trim_start().starts_with(['/', '#']));
        let is_dialect = is_template(&text)
            || has_comments
            || error.offset.is_some() && words::DIALECTS.matches(line)
            || model::internal::has_placeholder(&text) && basis == Basis::Decided;

        let message = message!(
            "`{field}` of {} is not {}",
            phrases::object(object.identity()),
            syntax::name(syntax)
        );
        let violation = Violation::new(
            if is_dialect { Basis::Guessed } else { basis },
            value,
            message,
        )
        .help("correct it: the API server stores any text here, so only its reader fails");
        if is_secret {
            return violation.word("").offset(None);
        }

        // These messages quote fragments, which the redactor would not recognise as part of a secret.
        let quotes = !matches!(
            syntax,
            Syntax::Json
                | Syntax::Jsonc
                | Syntax::Image
                | Syntax::Url
                | Syntax::OciUrl
                | Syntax::HostPort
                | Syntax::Cidr
        );

        let violation = violation.offset(error.offset);
        if quotes {
            violation.quoting(error.cause)
        } else {
            violation.note(error.cause)
        }
    });
}

/// Returns the line with a position, or the whole text if there is no position.
fn line_at(text: &str, offset: Option<usize>) -> &str {
    let Some(offset) = offset else { return text };
    let start = text[..text.floor_char_boundary(offset)]
        .rfind('\n')
        .map_or(0, |at| at + 1);
    text[start..].lines().next().unwrap_or_default()
}
