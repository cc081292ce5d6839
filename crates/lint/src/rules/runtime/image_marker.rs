//! FL-R025: image automation does not update a marked value as intended.

use ecow::{EcoString, eco_format};
use link::Linked;
use model::internal::MarkerFault;
use model::{IgnoredInput, IgnoredReason};

use crate::advice::correction::{Correction, Site, Witnesses};
use crate::checks::images;
use crate::message::message;
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R025",
    name: "image-marker",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "image automation does not update a marked value as intended",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    images::markers::check(linked, sink);
    sink.check_change(images::policies::check_reversals);

    for input in &linked.world.ignored_inputs {
        let IgnoredReason::Marker(fault) = &input.reason else {
            continue;
        };
        let Some((problem, help)) = describe(input, fault) else {
            continue;
        };

        let subject = match fault {
            MarkerFault::Malformed => "this image policy marker".into(),
            _ => message!("marker `{}`", input.name),
        };

        let components = input.components.iter().map(|id| id.index());
        let mut report = sink
            .report(components, message!("{subject} {problem}"))
            .key(FindingKey::new([&input.file, &input.name]))
            .at(input.span)
            .detail(match fault {
                MarkerFault::NoDigest => "the automation replaces the value with an empty string",
                _ => "the value is never updated, and everything stays Ready",
            });
        if let MarkerFault::NotSelected(_, span) | MarkerFault::OutsidePath(_, span) = fault {
            report = report.detail_at("the automation is restricted here", *span);
        }

        report
            .help(help)
            .correct(correction(input, fault), [input.span])
            .done();
    }
}

/// Corrects the namespace or the name of a policy that does not exist.
fn correction(input: &IgnoredInput, fault: &MarkerFault) -> Option<Correction> {
    let MarkerFault::NoPolicy { known, .. } = fault else {
        return None;
    };

    let mut parts = Some(&input.name)
        .filter(|it| link::is_literal(it))?
        .split(':');
    let (namespace, name) = (parts.next()?, parts.next()?);
    let mut near = known.iter().filter(|other| {
        other.split_once(':').is_some_and(|(home, other)| {
            other == name || (home == namespace && link::is_typo(other, name))
        })
    });
    let intended = near.next()?;

    let correction = Correction::new(Site::Comment, &eco_format!("{namespace}:{name}"), intended)
        .only_if(near.next().is_none());
    Some(if intended.split_once(':')?.1 == name {
        correction
    } else {
        correction.of_reference(&Witnesses {
            is_established: false,
            context: &[input.file.as_str()],
            is_repeated: &|| false,
        })
    })
}

/// Returns the problem and the help, or `None` if the policy may exist elsewhere.
fn describe(input: &IgnoredInput, fault: &MarkerFault) -> Option<(EcoString, EcoString)> {
    let namespace = input.name.split(':').next()?;
    Some(match fault {
        MarkerFault::Malformed => (
            "is malformed".into(),
            "make `{\"$imagepolicy\": \"namespace:name\"}` the whole comment; `:tag`, `:name` or \
             `:digest` may follow the name"
                .into(),
        ),
        MarkerFault::Detached => (
            "does not follow a value".into(),
            "move the comment to the end of the line that has the value".into(),
        ),
        MarkerFault::InString => (
            "is part of a multi-line string, not a comment".into(),
            "move the text to a YAML file of its own, such as a patch or a generator's input".into(),
        ),
        MarkerFault::NotYaml => (
            "is in a file that the automation does not read".into(),
            "move the value to a `.yaml` or `.yml` file".into(),
        ),
        MarkerFault::NoPolicy { is_complete, .. } => {
            let help = if !link::is_literal(&input.name) {
                "write the name in full: the automation reads the file before substitution"
            } else if *is_complete || correction(input, fault).is_some() {
                "add the ImagePolicy, or remove the marker"
            } else {
                return None;
            };
            ("names no ImagePolicy".into(), help.into())
        }
        MarkerFault::NoDigest => (
            "asks for a digest that the ImagePolicy does not reflect".into(),
            "set `digestReflectionPolicy: IfNotPresent` on the ImagePolicy".into(),
        ),
        MarkerFault::NoAutomation => (
            eco_format!("is not read, because namespace `{namespace}` has no ImageUpdateAutomation"),
            "an automation reads only the policies of its own namespace: add one, or move the policy"
                .into(),
        ),
        MarkerFault::NotSelected(automation, _) => (
            eco_format!("names a policy that ImageUpdateAutomation `{automation}` does not select"),
            "label the ImagePolicy as `policySelector` requires".into(),
        ),
        MarkerFault::OutsidePath(automation, _) => (
            eco_format!("is outside the path of ImageUpdateAutomation `{automation}`"),
            eco_format!("set `update.path` to a directory that contains `{}`", input.file),
        ),
    })
}
