//! FL-V013: a patch, an image entry, or a field of a kustomization or Flux object has no effect.

use link::Linked;
use model::{IgnoredInput, IgnoredReason};

use crate::advice::correction::{Correction, Site};
use crate::checks::flux_fields;
use crate::message::message;
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink, nearest};

pub(crate) const RULE: Rule = Rule {
    id: "FL-V013",
    name: "no-effect",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a patch, an image entry, or a field of a kustomization or Flux object has no effect",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    flux_fields::report_ignored(linked, sink);

    for input in &linked.world.ignored_inputs {
        let name = &input.name;
        let (message, note, help) = match &input.reason {
            IgnoredReason::UnknownField(_) => (
                message!("unknown field `{name}` in a kustomization file"),
                "kustomize-controller silently drops it",
                "remove the field, or check its indentation".to_owned(),
            ),
            IgnoredReason::UnmatchedPatch => (
                message!("patch target `{name}` matches no object"),
                "kustomize silently skips the patch in every build that uses it",
                "correct the target, or remove the patch".to_owned(),
            ),
            IgnoredReason::UnmatchedImage => (
                message!("image `{name}` matches no container"),
                "kustomize silently skips the entry in every build that uses it",
                "set `name` to the image as the manifests write it, or remove the entry".to_owned(),
            ),
            IgnoredReason::Utf16Document => (
                "only the first document of this UTF-16 file is applied".into(),
                "kustomize silently drops the others",
                "save the file as UTF-8".to_owned(),
            ),
            IgnoredReason::KustomizeGroup { has_spec: true } => (
                message!("Kustomization `{name}` has the `apiVersion` of a kustomization file"),
                "Flux silently drops the object, so nothing under its path is applied or checked",
                "set `apiVersion: kustomize.toolkit.fluxcd.io/v1`".to_owned(),
            ),
            IgnoredReason::KustomizeGroup { has_spec: false } => (
                message!("kustomization `{name}` is loaded as a resource"),
                "Flux silently drops the object, so its resources and patches have no effect",
                "name the file `kustomization.yaml`, and list its directory under `resources`"
                    .to_owned(),
            ),
            IgnoredReason::Unidentified => (
                message!("this {name} has no name or no `apiVersion` once it is rendered"),
                "Flux silently drops the object",
                "check that the variables in those fields have a value, and that it is a string"
                    .to_owned(),
            ),
            _ => continue,
        };

        sink.report(input.components.iter().map(|id| id.index()), message)
            .key(FindingKey::new([&input.file, name]))
            .at(input.span)
            .detail(note)
            .help(help)
            .correct(correction(input), [input.span])
            .done();
    }
}

fn correction(input: &IgnoredInput) -> Option<Correction> {
    let IgnoredReason::UnknownField(known) = &input.reason else {
        return None;
    };
    let near = nearest(&input.name, known.iter().copied())?;
    Some(Correction::new(Site::Key, &input.name, near).among(known.iter().copied()))
}
