//! FL-V016: a release of Flux that the cluster may run mishandles an input.

use ecow::{EcoString, eco_format};
use link::Linked;
use model::internal::FluxChange;
use model::{IgnoredInput, IgnoredReason};

use crate::message::{Message, message};
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-V016",
    name: "version-dependent",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a release of Flux that the cluster may run rejects an input, or builds it differently",
    check,
};

/// An input and the components that use it.
struct Affected<'a> {
    input: &'a IgnoredInput,
    change: &'a FluxChange,
    is_certain: bool,
    components: Vec<usize>,
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    sink.check_change(crate::checks::flux_installation::upgrade::check);

    let mut all: Vec<Affected<'_>> = Vec::new();
    for input in &linked.world.ignored_inputs {
        let IgnoredReason::VersionDependent { change, is_certain } = &input.reason else {
            continue;
        };

        // All releases of a chart share one finding.
        let same = all.iter_mut().find(|it| {
            it.change == change
                && it.input.name == input.name
                && (is_in_chart(change) || it.input.span == input.span)
        });

        let components = input.components.iter().map(|id| id.index());
        match same {
            Some(same) => same.components.extend(components),
            None => all.push(Affected {
                input,
                change,
                is_certain: *is_certain,
                components: components.collect(),
            }),
        }
    }

    for affected in all {
        let Affected {
            input,
            change,
            components,
            ..
        } = &affected;
        let (message, consequence, mut help) =
            describe(&affected, &phrases::components(linked, components));
        if !affected.is_certain && **change != FluxChange::RemoteSchema {
            help.push_str(", or set `fluxVersion` to the cluster's exact release");
        }

        sink.report(components.iter().copied(), message)
            .key(FindingKey::new([&input.name]))
            .at(input.span)
            .detail(consequence)
            .help(help)
            .done();
    }
}

fn is_in_chart(change: &FluxChange) -> bool {
    matches!(
        change,
        FluxChange::LargeChartFile | FluxChange::RemoteSchema
    )
}

/// Returns the message, the consequence and the help. `users` names the components.
fn describe(affected: &Affected<'_>, users: &Message) -> (Message, &'static str, EcoString) {
    let name = &affected.input.name;
    let release = match affected.change.release() {
        [major, minor, 0] => format!("{major}.{minor}"),
        [major, minor, patch] => format!("{major}.{minor}.{patch}"),
    };
    match affected.change {
        FluxChange::MergedImages(dropped) => {
            let dropped = format!("`{}`", dropped.join("` and `"));
            (
                message!("`spec.images` of {users} drops {dropped} of image `{name}` before Flux {release}"),
                "it replaces the whole entry of the kustomization file, so pods run another image than that file names",
                eco_format!("repeat {dropped} in `spec.images`"),
            )
        }
        FluxChange::NegativeLength => (
            message!("Flux before {release} cannot expand `{name}` in {users}"),
            "the negative length fails the whole Kustomization (\"slice bounds out of range\")",
            "remove the end with a pattern, as in `${NAME%?}`".into(),
        ),
        FluxChange::LargeChartFile => (
            message!("Flux before {release} cannot load `{name}` in the chart of {users}"),
            "the file exceeds 5 MiB (\"larger than the maximum file size\")",
            "use a chart version with smaller files".into(),
        ),
        FluxChange::RemoteSchema => (
            message!("Flux {release} may reject the values schema of {users}, which refers to {name}"),
            "since Helm 4.3.3, installs and upgrades fail (\"external schema $ref resolution is not supported\")",
            "use a chart version without the reference, or set `disableSchemaValidation: true` in `spec.install` and `spec.upgrade`".into(),
        ),
    }
}
