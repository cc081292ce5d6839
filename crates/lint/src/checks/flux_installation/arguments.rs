//! Reports the flags and feature gates that Flux's controllers refuse or ignore.

use ecow::{EcoString, eco_format};
use flux::internal::{
    ArgumentFault, BadArgument, Process, configured_processes, processes_of_object,
    processes_of_values,
};
use link::{Deployed, Linked};
use rustc_hash::FxHashSet;

use crate::advice::premise::Premise;
use crate::finding::Subject;
use crate::message::{Message, message};
use crate::query::embedded::line_in;
use crate::{Severity, Sink};

pub(crate) fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let running = crate::checks::facts::running(linked);
    let instances = linked.objects_of_kind(super::OPERATOR_GROUP, "FluxInstance");
    for object in running.chain(instances.filter(|it| it.cluster().is_empty())) {
        check_processes(
            linked,
            Some(object),
            &processes_of_object(object.object),
            sink,
        );
    }
    for (release, values) in super::unrendered_releases(linked) {
        check_processes(linked, Some(release), &processes_of_values(values), sink);
    }

    let configured = configured_processes(&linked.config.controllers.args);
    check_processes(linked, None, &configured, sink);
}

/// Checks the processes that an object defines, or else the configuration.
fn check_processes(
    linked: &Linked<'_>,
    owner: Option<Deployed<'_>>,
    processes: &[Process],
    sink: &mut Sink<'_>,
) {
    let is_newest = !processes.is_empty() && sink.change().is_some_and(super::upgrade::opens_range);

    // The shards of a FluxInstance share its patches.
    let mut seen = FxHashSet::default();
    for process in processes {
        for bad in process.check(linked.world, is_newest) {
            if seen.insert((process.controller, bad.name)) {
                report(owner, process.controller, &bad, sink);
            }
        }
    }
}

fn report(
    owner: Option<Deployed<'_>>,
    controller: &str,
    bad: &BadArgument<'_>,
    sink: &mut Sink<'_>,
) {
    let source = &bad.argument.source;
    let offset = source
        .text()
        .and_then(|text| text.find(bad.argument.text.as_str()));
    let line = offset
        .zip(sink.source_map)
        .and_then(|(at, map)| line_in(source, at, map));

    let (severity, effect) = match bad.fault {
        ArgumentFault::Retired | ArgumentFault::IgnoredValue(_) => (Severity::Info, "ignored"),
        ArgumentFault::Unchecked => (Severity::Info, "unchecked"),
        ArgumentFault::Positional => (Severity::Warning, "ignored"),
        _ => (Severity::Error, "refused"),
    };

    let (message, help) = describe(controller, bad);
    let finding = match owner {
        Some(object) => sink.report_object(object, message),
        None => sink.report([0], message),
    };
    finding
        .key(controller)
        .key(bad.name)
        .key(effect)
        .severity(severity)
        .at(line.unwrap_or(source.span))
        .about(Subject::Part(bad.name.into()))
        .details((severity == Severity::Error).then(|| symptom(bad)))
        .premise(bad.doubt.clone().map(Premise::Unknown))
        .help(help)
        .done();
}

fn symptom(bad: &BadArgument<'_>) -> EcoString {
    let error = match bad.fault {
        ArgumentFault::Invalid(_) | ArgumentFault::NeedsGate(_) => "CrashLoopBackOff",
        _ if bad.name.starts_with("--") => "unknown flag",
        _ if bad.name.starts_with('-') => "unknown shorthand flag",
        _ => "unable to load feature gates",
    };
    eco_format!(
        "the controller exits at its start (\"{error}\"), so its new pod never becomes ready"
    )
}

/// Returns the message and the help.
fn describe(controller: &str, bad: &BadArgument<'_>) -> (Message, EcoString) {
    let name = bad.name;
    let noun = if name.starts_with('-') {
        "flag"
    } else {
        "feature gate"
    };
    match &bad.fault {
        ArgumentFault::Unknown { nearest, owners } => {
            let help = match nearest {
                _ if name.contains(' ') => "join the name and its value with `=`".into(),
                _ if !owners.is_empty() => eco_format!("pass it only to {}", owners.join(", ")),
                Some(nearest) => eco_format!("did you mean `{nearest}`?"),
                None => "remove it".into(),
            };
            (message!("{controller} has no {noun} `{name}`"), help)
        }
        ArgumentFault::Removed(release) => (
            message!("{controller} has no {noun} `{name}` since Flux {release}"),
            "remove it".into(),
        ),
        ArgumentFault::NotYet(release) => (
            message!("{controller} has no {noun} `{name}` before Flux {release}"),
            "upgrade Flux, or remove it".into(),
        ),
        ArgumentFault::Invalid(expected) => (
            message!("{controller} refuses the value of the {noun} `{name}`"),
            eco_format!("give it {expected}"),
        ),
        ArgumentFault::NeedsGate(gate) => (
            message!("{controller} refuses `{name}` without the feature gate `{gate}`"),
            eco_format!("add `--feature-gates={gate}=true`"),
        ),
        ArgumentFault::IgnoredValue(expected) => (
            message!("{controller} ignores the value of the {noun} `{name}`"),
            eco_format!("give it {expected}"),
        ),
        ArgumentFault::Positional => (
            message!("{controller} ignores the argument `{name}`"),
            "write `--name=value` as one argument".into(),
        ),
        ArgumentFault::Retired => (
            message!("{controller} ignores the retired {noun} `{name}`"),
            "remove it".into(),
        ),
        ArgumentFault::Unchecked => (
            message!("the {noun} `{name}` is not checked for this version of {controller}"),
            "look it up in the controller's `--help`".into(),
        ),
    }
}
