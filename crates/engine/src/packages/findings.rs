//! Adapts the findings on a generated tree to the package files.

use ecow::{EcoString, eco_format};
use lint::Finding;
use model::{ComponentKind, RenderedEntrypoint};
use yaml::SourceMap;
use yaml::internal::Operation;

/// The rules about settings of generated Kustomizations, which cannot be edited.
const GENERATED: [&str; 4] = ["FL-T004", "FL-T005", "FL-T007", "FL-T008"];
const ADD_DEPENDENCY: &str = "add the other instance to the package's `needs`, then read its \
    outputs or list it in the resource's `requires`";
const ADD_IMPORT: &str = "it is created elsewhere, add it to `imports` of the cluster file and to the package's `needs`, \
    then list it in the resource's `requires`";
const KEEP: &str = "kix.run/holds-data: \"true\"";

/// Removes or replaces the advice that the author of a package cannot follow.
pub(crate) fn adapt_findings(
    findings: &mut Vec<Finding>,
    entrypoint: &RenderedEntrypoint,
    source_map: &SourceMap,
) {
    findings.retain(|finding| !(GENERATED.contains(&finding.rule) && is_generated(finding)));
    for finding in findings.iter_mut().filter(|it| is_generated(it)) {
        if finding.rule == "FL-T002" {
            // Its advice is to edit a generated Kustomization.
            finding.help = None;
        } else if let Some(help) = (ordering_help(finding).map(Into::into))
            .or_else(|| object_help(finding))
            .or_else(|| change_help(finding).map(Into::into))
            .or_else(|| conversion_help(finding, entrypoint, source_map))
            .or_else(|| finding.help.as_ref().map(with_package_settings))
        {
            finding.help = Some(help);
        }
    }
}

/// Replaces the advice that findings on missing objects get when they are merged.
pub(crate) fn adapt_groups(findings: &mut [Finding]) {
    for finding in findings.iter_mut().filter(|it| is_generated(it)) {
        let merged = finding.members.iter().filter(|it| it.first_note.is_some());
        if matches!(finding.rule, "FL-R001" | "FL-R002") && merged.count() > 1 {
            finding.help = Some(eco_format!("add each to `resources`; if {ADD_IMPORT}"));
        }
    }
}

/// Replaces the settings that several rules name, and keeps the rest of their advice.
fn with_package_settings(help: &EcoString) -> EcoString {
    let (key, value) = transition::internal::KEEP;
    match help.split_once(lint::internal::DECLARE_EXTERNAL) {
        Some((remedy, _)) => eco_format!("{remedy}If {ADD_IMPORT}"),
        None => help.replace(&format!("`{key}: {value}`"), &format!("`{KEEP}`")),
    }
}

/// Whether a finding is about a Kustomization. A package can also contain a HelmRelease, to which
/// the advice for Flux applies.
fn is_generated(finding: &Finding) -> bool {
    let primary = finding.components.first();
    primary.is_none_or(|key| key.kind == ComponentKind::Kustomization)
}

fn kind(finding: &Finding) -> &str {
    finding.object.as_ref().map_or("", |object| &object.kind)
}

/// Returns the advice that replaces that about `dependsOn`, health checks and timeouts.
fn ordering_help(finding: &Finding) -> Option<&'static str> {
    Some(match (finding.rule, kind(finding)) {
        ("FL-T006" | "FL-T009", _) => ADD_DEPENDENCY,
        // With one component, the Service does not exist at all.
        ("FL-R018", _) if finding.components.len() > 1 => ADD_DEPENDENCY,
        ("FL-C001", _) if finding.rebuild_only && finding.cause.is_none() => ADD_DEPENDENCY,
        ("FL-R008", _) => {
            "list the webhook's resource or instance in `requires` of this resource, or exclude \
             the object with a selector"
        }
        ("FL-G002", _) => {
            "remove an entry of `requires` or a use of an output in this cycle, or move the object \
             that is waited for to a package of its own"
        }
        ("FL-G007", _) => "move the CRD to a package of its own, and add that to `needs`",
        ("FL-G016", "Deployment") => "remove `paused`, or set `readyWhen` on the resource",
        ("FL-G016", "PersistentVolumeClaim") => {
            "mount the claim in a workload of the same package, or use a StorageClass without \
             `volumeBindingMode: WaitForFirstConsumer`"
        }
        ("FL-T003", _) => "raise `--concurrent` of kustomize-controller, or use `fluxlint deploy`",
        ("FL-T100", _) => {
            "remove entries of `requires` on the path that `fluxlint timing` shows, or raise the \
             budget in the fluxlint configuration"
        }
        _ => return None,
    })
}

/// Returns the advice for an object that is missing or incomplete.
fn object_help(finding: &Finding) -> Option<EcoString> {
    // A finding that suggests another name has no external, and keeps its advice.
    let is_external = finding.external.is_some();
    Some(match finding.rule {
        "FL-G004" if is_external => {
            eco_format!("add the Namespace to `resources`; if {ADD_IMPORT}")
        }
        "FL-G004" => eco_format!(
            "correct the spelling of the namespace, or add it to `resources`; if {ADD_IMPORT}"
        ),
        "FL-G005" if is_external => {
            "add an instance of its operator; if the CRD is installed elsewhere, add a `crdRef` \
             to `resources`"
                .into()
        }
        "FL-G013" => "set `metadata.namespace` in the template".into(),
        "FL-R024" => "bind a role with these permissions to the account that Flux uses".into(),
        "FL-S004" => "declare the value in `config`, and read it as `${config.NAME}`".into(),
        "FL-T011" => {
            "remove `ttlSecondsAfterFinished` (from a chart with `patches`), or use a CronJob"
                .into()
        }
        "FL-R009" if finding.severity > lint::Severity::Info => {
            "remove the field from the template, or from a chart with `values` or `patches`".into()
        }
        _ => return None,
    })
}

/// Returns the advice for the effect of a change on a running cluster.
fn change_help(finding: &Finding) -> Option<&'static str> {
    Some(match (finding.rule, kind(finding)) {
        // Their advice is to keep the pods or the data, and names nothing of Flux.
        ("FL-D002", "StatefulSet" | "PersistentVolumeClaim" | "PersistentVolume") => return None,
        ("FL-D002", "CustomResourceDefinition") => return None,
        ("FL-D002", _) => {
            "keep the old value; if the object holds no data, the annotation \
             `kix.run/recreate: \"true\"` replaces it"
        }
        ("FL-D003", _) => {
            "for a renamed instance, add its former name to `lifecycle.renamed` of the cluster \
             file; otherwise annotate the objects with `kix.run/holds-data: \"true\"` in an \
             earlier change"
        }
        ("FL-D012", _) => {
            "use `RollingUpdate`, delete the pods after the merge, or set `readyWhen` on the \
             resource"
        }
        _ => return None,
    })
}

/// Returns the advice for an expression whose result has the wrong type.
fn conversion_help(
    finding: &Finding,
    entrypoint: &RenderedEntrypoint,
    source_map: &SourceMap,
) -> Option<EcoString> {
    let span = finding.span.filter(|_| finding.rule.starts_with("FL-V"))?;
    let written = source_map.location(span)?.span;
    let file = source_map.get(written.file)?;
    let text = file.text.get(written.start as usize..written.end as usize);
    text.filter(|text| text.contains("${"))?;
    let proposals = finding.members.iter().flat_map(lint::internal::proposals);
    let mut edits = proposals.flat_map(|proposal| &proposal.edits);
    if edits.any(|edit| edit.operation == Operation::Quote) {
        return Some("write `${string(…)}`; quotes do not change the type of an expression".into());
    }
    let mut objects = entrypoint.components.iter().flat_map(|it| it.objects());
    let object = objects.find(|it| Some(&it.identity) == finding.object.as_ref())?;
    let mut is_digits = false;
    object.node.each_scalar(&mut |_, node| {
        is_digits |= node.span == span && node.as_str().is_some_and(|it| it.parse::<f64>().is_ok());
    });
    is_digits.then(|| "the result is a string; if the field is a number, write `${int(…)}`".into())
}
