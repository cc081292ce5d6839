//! Checks `requires.containers` of contracts, for FL-C001.

use std::collections::{BTreeMap, BTreeSet};

use config::Spanned;
use config::contract::{Args, ContainerEntry};
use ecow::{EcoString, eco_format};
use link::{BoundContract, ClusterResourceRef, Linked, ProducedBy, ResourceRef};
use model::{Component, Container, Object};
use yaml::{Node, Span};

use crate::advice::correction::{Correction, Site};
use crate::advice::premise::Premise;
use crate::message::message;
use crate::{Severity, Sink, phrases, words};

/// A difference between a container and its contract.
struct Violation<'a> {
    /// The variable or flag.
    name: &'a str,
    problem: EcoString,
    help: EcoString,
    /// The accepted flag that was probably meant.
    correction: Option<Correction>,
    span: Span,
    contract_span: Span,
}

pub(crate) fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut seen = BTreeSet::new();
    // Per entry, a contract that contains it, unless the entry matches in any component.
    let mut unmatched = BTreeMap::new();
    for bound in linked.contracts() {
        let Some(component) = linked.component(bound.component) else {
            continue;
        };

        for entry in &bound.contract.requires.containers {
            let containers = select(component, bound, entry);
            let state = unmatched.entry(entry.span).or_insert(Some(bound));
            if !containers.is_empty()
                || !component.is_rendered()
                || bound.source.reference.is_some()
            {
                *state = None;
            }

            for (object, container) in containers {
                let environment = Environment {
                    linked,
                    component,
                    object,
                    container,
                };

                let variables = entry.env.iter().filter_map(|name| environment.check(name));
                for violation in variables.chain(check_flags(container, &entry.args)) {
                    if seen.insert((
                        bound.component,
                        &object.identity,
                        container.name(),
                        violation.name,
                    )) {
                        report(bound.component, &environment, violation, sink);
                    }
                }
            }
        }
    }

    for (span, bound) in unmatched
        .into_iter()
        .filter_map(|(span, bound)| Some((span, bound?)))
    {
        sink.report(
            [bound.component],
            "this entry of the contract matches no container",
        )
        .key(&bound.source.file)
        .severity(Severity::Warning)
        .at(span)
        .help("correct its `name` or `image`, or remove it")
        .done();
    }
}

fn report(
    component: usize,
    environment: &Environment<'_>,
    violation: Violation<'_>,
    sink: &mut Sink<'_>,
) {
    let (identity, name) = (&environment.object.identity, environment.container.name());
    let mut finding = sink
        .report(
            [component],
            message!(
                "container `{name}` of {} {}",
                phrases::object(identity),
                violation.problem
            ),
        )
        .key(identity)
        .key(name)
        .key(violation.name)
        .object(identity)
        .at(violation.span)
        .detail_at("declared here", violation.contract_span);

    if !environment.component.is_rendered() {
        finding = finding.premise(Premise::Unknown(
            "the component is not completely rendered".into(),
        ));
    }

    let span = Some(violation.span).filter(|span| *span != environment.object.node.span);
    finding
        .help(violation.help)
        .correct(violation.correction, span)
        .done();
}

fn select<'a>(
    component: &'a Component,
    bound: &BoundContract<'_>,
    entry: &ContainerEntry,
) -> Vec<(&'a Object, Container<'a>)> {
    let objects = bound
        .workloads
        .iter()
        .filter_map(|index| component.objects().get(*index));
    objects
        .flat_map(|object| Container::all(object).map(move |container| (&**object, container)))
        .filter(|(_, container)| {
            let runs = |image| container.image().is_some_and(|(own, _)| own == image);
            // An init container often runs the same image with another command.
            entry
                .name
                .as_ref()
                .map_or(!container.is_init, |name| name.matches(container.name()))
                && match &entry.image {
                    Some(pattern) => container.has_image(pattern),
                    None => bound.source.image.as_ref().is_none_or(runs),
                }
        })
        .collect()
}

/// The environment variables of a container.
struct Environment<'a> {
    linked: &'a Linked<'a>,
    component: &'a Component,
    object: &'a Object,
    container: Container<'a>,
}

impl Environment<'_> {
    fn check<'n>(&self, variable: &'n Spanned<String>) -> Option<Violation<'n>> {
        let (name, node) = (variable.as_str(), self.container.node);
        let entries = items(node, "env");
        let names = entries.iter().filter_map(|entry| entry.get("name"));
        if names
            .chain(entries)
            .chain(node.get("env"))
            .chain(node.get("envFrom"))
            .any(is_unknown)
        {
            return None;
        }

        let is_inherited = || {
            items(node, "envFrom")
                .iter()
                .any(|source| self.source_may_set(source, name))
        };

        // The last entry wins, and a literal value overrides `envFrom`.
        let (problem, span) = match entries
            .iter()
            .rfind(|entry| entry.str_at(&["name"]) == Some(name))
        {
            Some(entry) if self.entry_may_set(entry) => return None,
            Some(entry) if entry.get("valueFrom").is_none() || !is_inherited() => {
                ("has no value for", entry.get("value").unwrap_or(entry).span)
            }
            _ if is_inherited() => return None,
            _ => ("does not set", node.span),
        };

        Some(Violation {
            name,
            problem: eco_format!("{problem} `{name}`, which its contract requires"),
            help: eco_format!("set `{name}` to a non-empty value with `env` or `envFrom`"),
            correction: None,
            span,
            contract_span: variable.span,
        })
    }

    fn entry_may_set(&self, entry: &Node) -> bool {
        let Some(from) = entry.get("valueFrom").filter(|from| !from.is_null()) else {
            return entry.get("value").is_some_and(|value| !is_empty(value));
        };
        [("secretKeyRef", "Secret"), ("configMapKeyRef", "ConfigMap")]
            .into_iter()
            .all(|(field, kind)| {
                let reference = from.get(field).zip(from.str_at(&[field, "key"]));
                reference.is_none_or(|(reference, key)| self.may_have_value(kind, reference, key))
            })
    }

    fn source_may_set(&self, source: &Node, name: &str) -> bool {
        let Some(key) = name.strip_prefix(source.str_at(&["prefix"]).unwrap_or_default()) else {
            return source.get("prefix").is_some_and(is_unknown);
        };
        [("secretRef", "Secret"), ("configMapRef", "ConfigMap")]
            .into_iter()
            .any(|(field, kind)| {
                source
                    .get(field)
                    .is_some_and(|reference| self.may_have_value(kind, reference, key))
            })
    }

    /// Whether a Secret or ConfigMap may have a non-empty value for a key.
    fn may_have_value(&self, kind: &str, reference: &Node, key: &str) -> bool {
        let resource = ClusterResourceRef {
            cluster: self.component.cluster.clone(),
            item: ResourceRef::Object {
                group: EcoString::new(),
                kind: kind.into(),
                namespace: self.object.identity.namespace.clone(),
                name: reference.str_at(&["name"]).unwrap_or_default().into(),
            },
        };

        let value = match self.linked.exports.producers(&resource).as_slice() {
            [export] if export.how == ProducedBy::Manifest => {
                let object = self
                    .linked
                    .component(export.component)
                    .and_then(|c| c.objects().get(export.object?));
                object.and_then(|object| {
                    ["stringData", "data"]
                        .iter()
                        .find_map(|field| object.node.path(&[field, key]))
                })
            }
            _ => None,
        };
        yaml::unknown::contains(key)
            || (self.linked.keys_of(&resource).may_hold(key) && !value.is_some_and(is_empty))
    }
}

fn check_flags<'a>(container: Container<'a>, contract: &'a Args) -> Vec<Violation<'a>> {
    let Some(arguments) = arguments(container.node) else {
        return Vec::new();
    };
    let (dynamic, known): (Vec<_>, Vec<_>) = arguments
        .iter()
        .partition(|(text, _)| text.contains("$(") || yaml::unknown::contains(text));
    let flags: Vec<(&str, Span)> = known
        .into_iter()
        .filter(|(text, _)| text.starts_with('-') && bare(text).starts_with(char::is_alphabetic))
        .collect();

    let mut violations = Vec::new();
    for required in &contract.required {
        let name = required.as_str();
        if dynamic.is_empty() && !flags.iter().any(|(flag, _)| bare(flag) == bare(name)) {
            violations.push(Violation {
                name: bare(name),
                problem: eco_format!("does not pass `{name}`, which its contract requires"),
                help: eco_format!("add `{name}` to `args`"),
                correction: None,
                span: container.node.get("args").unwrap_or(container.node).span,
                contract_span: required.span,
            });
        }
    }

    if let Some(accepted) = &contract.accepted {
        let names = accepted
            .iter()
            .chain(&contract.required)
            .map(|flag| flag.as_str());
        for (flag, span) in flags
            .into_iter()
            .filter(|(flag, _)| !names.clone().any(|name| bare(name) == bare(flag)))
        {
            violations.push(Violation {
                name: bare(flag),
                problem: eco_format!("passes `{flag}`, which its contract does not accept"),
                help: "remove the flag".into(),
                correction: config::nearest(flag, names.clone())
                    .map(|name| Correction::new(Site::Value, flag, name).among(names.clone())),
                span,
                contract_span: accepted.span,
            });
        }
    }

    violations
}

/// Returns the arguments of a container without their `=value`, or `None` if a shell or an unknown
/// value hides them.
fn arguments(container: &Node) -> Option<Vec<(&str, Span)>> {
    if ["command", "args"]
        .iter()
        .filter_map(|field| container.get(field))
        .any(is_unknown)
    {
        return None;
    }

    let (command, args) = (items(container, "command"), items(container, "args"));
    let line: Vec<_> = command
        .iter()
        .chain(args)
        .filter_map(Node::as_str)
        .collect();
    if has_inline_script(&line) {
        return None;
    }

    let is_separator = |word: &Node| word.as_str() == Some("--");
    // In `tini -g -- app`, the flags before the separator belong to the wrapper.
    let command = command.rsplit(is_separator).next()?;
    let args = args.split(is_separator).next()?;
    let words: Vec<_> = command
        .iter()
        .chain(args)
        .filter_map(|word| Some((word.text()?.as_str(), word.span)))
        .collect();

    let words = without_env(&words)?;
    if words.first().is_some_and(|(program, _)| is_shell(program)) {
        return None;
    }
    words
        .iter()
        .map(|&(word, span)| Some((word.split('=').next()?, span)))
        .collect()
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

fn is_shell(program: &str) -> bool {
    !program.contains('=') && words::SHELLS.matches(file_name(program))
}

/// Whether a command line has `sh -c`, whichever programs start that shell.
fn has_inline_script(line: &[&str]) -> bool {
    let takes_script = |word: &&str| {
        word.strip_prefix('-')
            .is_some_and(|flags| flags.contains('c') && flags.chars().all(char::is_alphabetic))
    };
    line.iter()
        .skip_while(|word| !is_shell(word))
        .any(takes_script)
}

/// Skips a leading `env` with its options and variables. Returns `None` if it splits a string into
/// the command.
fn without_env<'w, 'a>(words: &'w [(&'a str, Span)]) -> Option<&'w [(&'a str, Span)]> {
    let mut rest = match words {
        [(program, _), rest @ ..] if file_name(program) == "env" => rest,
        _ => return Some(words),
    };

    loop {
        rest = match rest {
            [(word, _), ..] if word.starts_with("-S") || word.starts_with("--split-string") => {
                return None;
            }
            [("-u" | "--unset" | "-C" | "--chdir", _), _, tail @ ..] => tail,
            [(word, _), tail @ ..] if word.starts_with('-') || word.contains('=') => tail,
            _ => return Some(rest),
        };
    }
}

fn bare(flag: &str) -> &str {
    flag.trim_start_matches('-')
}

fn items<'a>(node: &'a Node, field: &str) -> &'a [Node] {
    node.get(field).map(Node::items).unwrap_or_default()
}

fn is_unknown(node: &Node) -> bool {
    node.unknown
        || node
            .text()
            .is_some_and(|text| yaml::unknown::contains(text))
}

fn is_empty(value: &Node) -> bool {
    !value.unknown && (value.is_null() || value.as_str() == Some(""))
}
