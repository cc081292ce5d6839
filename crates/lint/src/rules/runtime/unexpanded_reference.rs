//! FL-R035: a container refers to a variable that is not set, or that nothing expands.

use ecow::eco_format;
use kubeapi::internal::workload::references;
use link::internal::{Channel, LinkedContainer};
use link::{Linked, items_at, nearest};
use netpol::internal::is_variable_name;
use yaml::Node;

use crate::checks::facts::{self, Basis, Facts, Violation, describe};
use crate::message::message;
use crate::query::setting;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R035",
    name: "unexpanded-reference",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a container refers to a variable that is not set, or that nothing expands",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    facts::check_containers(linked, sink, |it, facts| {
        let variables = &it.container.variables;
        for (index, variable) in variables.iter().enumerate() {
            if let Some(value) = variable.node.get("value") {
                check_references(it, value, index, facts);
            }
        }

        let probes = it
            .container
            .handler_commands()
            .filter(|(name, _)| name.ends_with("Probe"));
        for argument in it
            .container
            .arguments()
            .chain(probes.flat_map(|(_, words)| words))
        {
            check_references(it, argument, variables.len(), facts);
        }

        if facts.is_compared {
            check_shell_syntax(it, facts);
            check_scripts(it, facts);
        }
    });
}

/// Checks each `$(NAME)` in a value that the kubelet expands after the first `defined` entries of `env`.
fn check_references(it: &LinkedContainer<'_>, value: &Node, defined: usize, facts: &mut Facts) {
    let (earlier, later) = it.container.variables.split_at(defined);
    for name in references(
        value
            .as_str()
            .filter(|it| it.contains('$'))
            .unwrap_or_default(),
    ) {
        let is_earlier = earlier.iter().any(|it| it.name == name);
        let definition = later.iter().skip(1).find(|it| it.name == name);

        // In a script, `$(date)` runs a command.
        let is_variable = is_variable_name(name);
        let is_set = if is_earlier {
            Some(true)
        } else if definition.is_some() {
            // It hardly comes from `envFrom` as well.
            it.inherits(name).or(Some(false))
        } else {
            it.inherits(name)
                .filter(|_| it.container.has_known_items("env", "name"))
        };

        facts.require(&[&it.container.name, name], is_set, || {
            let (basis, problem) = match definition {
                Some(_) => (Basis::Decided, "before it is defined"),
                // A webhook may inject the variable, or the program may expand it.
                None if is_variable => (Basis::Inferred, "but does not define it"),
                None => (Basis::Guessed, "but does not define it"),
            };

            let similar =
                nearest(name, earlier.iter().map(|it| it.name.as_str())).filter(|_| is_variable);
            let basis = if similar.is_some_and(|it| link::is_typo(it, name)) {
                Basis::Decided
            } else {
                basis
            };
            let violation = Violation::new(
                basis,
                value,
                message!("{} uses `$({name})` {problem}", describe(it)),
            )
            .word(name)
            .note("the kubelet leaves the text as it is");

            match definition {
                Some(later) => violation
                    .note_at("it is defined here", later.node.span)
                    .help(eco_format!(
                        "move `{name}` up in `env`; a chart may sort the variables by name"
                    )),
                None => violation
                    .help("set it in `env` or `envFrom`: the variables of the image do not count")
                    .replace_with(similar),
            }
        });
    }
}

/// Whether a command line may pass its words to a shell or another interpreter.
fn is_interpreted<'a>(words: impl Iterator<Item = &'a Node>) -> bool {
    words.filter_map(Node::as_str).any(|word| {
        let program = word.rsplit('/').next().unwrap_or(word);
        words::SHELLS.matches(program)
            || program == "envsubst"
            || word.trim().contains('\n')
            || words::EXPANSION_FLAGS.matches(word)
    })
}

/// Checks for `$NAME` where only `$(NAME)` works.
fn check_shell_syntax(it: &LinkedContainer<'_>, facts: &mut Facts) {
    let container = it.container;
    // The image's entrypoint may be a shell.
    let may_be_script = items_at(&container.node, &["command"]).is_empty()
        && container
            .arguments()
            .next()
            .and_then(Node::as_str)
            .is_some_and(|it| {
                it.len() < 6 && it.starts_with('-') && it.contains('c') || it.contains(' ')
            });

    let mut words = Vec::from_iter(
        container
            .variables
            .iter()
            .filter_map(|it| it.node.get("value")),
    );
    words.retain(|it| !is_interpreted([*it].into_iter()));
    if !may_be_script && !is_interpreted(container.arguments()) {
        words.extend(container.arguments());
    }

    let expanded = words.len();
    words.extend(
        container
            .handler_commands()
            .filter(|(_, it)| !is_interpreted(it.iter()))
            .flat_map(|(_, it)| it),
    );

    for (index, value) in words.into_iter().enumerate() {
        for (name, written) in netpol::internal::variables(value.as_str().unwrap_or_default()) {
            let is_own = it.has_variable(name) == Some(true);
            // Braces may not be meant for a shell: many programs expand them, and so does Flux.
            if written.ends_with('}')
                && !(is_own && container.arguments().any(|it| std::ptr::eq(it, value)))
            {
                continue;
            }

            // Passwords and hashes have dollar signs in the middle of a word.
            let before = value.as_str().and_then(|it| it.split(written).next());
            let is_word = !before.is_some_and(|it| it.ends_with(char::is_alphanumeric));
            let is_variable =
                is_own || is_word && (name.contains('_') || words::AMBIENT_VARIABLES.matches(name));
            facts.require(&[&container.name, written], !is_variable, || {
                let message = message!("no shell expands `{written}` in {}", describe(it));
                let is_fixable = index < expanded
                    && it.has_variable(name) != Some(false)
                    && !words::AMBIENT_VARIABLES.matches(name);
                Violation::new(Basis::Inferred, value, message)
                    .word(written)
                    .note("the program gets this text, not the value")
                    .help("write the value, or run the command with `sh -c`")
                    .replace_with(is_fixable.then(|| format!("$({name})")).as_deref())
            });
        }
    }
}

/// Checks the variables that scripts and mounted files expand.
fn check_scripts(it: &LinkedContainer<'_>, facts: &mut Facts) {
    let has_shell = is_interpreted(it.container.arguments());
    for setting in it.settings() {
        if setting.channel == Channel::Variable
            || setting.channel == Channel::Argument && !has_shell
        {
            continue;
        }

        let text = setting::text(&setting);
        let mut used = std::collections::BTreeMap::<_, (usize, &str)>::new();
        for (name, written) in netpol::internal::variables(text)
            .filter(|(name, _)| !words::AMBIENT_VARIABLES.matches(name))
        {
            used.entry(name).or_insert((0, written)).0 += 1;
        }

        if used.is_empty() {
            continue;
        }

        let mut occurrences = rustc_hash::FxHashMap::<_, usize>::default();
        for word in text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_') {
            *occurrences.entry(word).or_default() += 1;
        }

        // The others show that the file is expanded in this container.
        let set = used
            .keys()
            .filter(|name| it.has_variable(name) == Some(true))
            .count();
        for (name, (count, written)) in &used {
            // Any other occurrence may assign it or give it a default.
            let is_set = it
                .has_variable(name)
                .filter(|is_set| *is_set || occurrences.get(name) == Some(count));
            facts.require(&[&it.container.name, "expands", name], is_set, || {
                let is_script = setting.channel != Channel::File
                    || text.starts_with("#!")
                    || setting.name.ends_with(".sh");
                let basis = if !is_script && set * 2 >= used.len() {
                    Basis::Inferred
                } else {
                    Basis::Guessed
                };

                let message = message!(
                    "{} does not set `{name}`, which {} expands",
                    describe(it),
                    setting::describe(&setting)
                );
                Violation::new(basis, setting.value, message)
                    .word(written)
                    .help("set it in `env` or `envFrom`, or use its new name here")
            });
        }
    }
}
