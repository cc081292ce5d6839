//! Adapts the findings on a generated tree to the package files.

use ecow::{EcoString, eco_format};
use lint::Finding;
use yaml::{SourceMap, Span};

/// The rules about settings of generated Kustomizations, which cannot be edited.
const GENERATED: [&str; 4] = ["FL-T004", "FL-T005", "FL-T007", "FL-T008"];
const ADD_DEPENDENCY: &str = "add the other instance to the package's `needs`, then read its \
    outputs or list it in the resource's `requires`";
/// Parts of advice for Flux objects, with their equivalents in a package.
const EQUIVALENTS: [(&str, &str); 3] = [
    (
        "`kustomize.toolkit.fluxcd.io/force: enabled`",
        "`kix.run/recreate: \"true\"`",
    ),
    (
        "list the other objects under `healthChecks` instead of waiting for this one",
        "set `readyWhen` on the resource",
    ),
    (
        "apply the claim together with a workload that mounts it",
        "mount the claim in a workload of the same package",
    ),
];

/// Removes or replaces the advice that the author of a package cannot follow.
pub(crate) fn adapt_findings(findings: &mut Vec<Finding>, source_map: &SourceMap) {
    findings.retain(|finding| !GENERATED.contains(&finding.rule));
    for finding in findings {
        if finding.rule == "FL-T002" {
            // Its advice is to edit a generated Kustomization.
            finding.help = None;
        } else if let Some(help) =
            package_help(finding).or_else(|| conversion_help(finding, source_map))
        {
            finding.help = Some(help);
        } else if let Some(help) = &mut finding.help {
            for (flux, package) in EQUIVALENTS {
                *help = help.replace(flux, package);
            }
        }
    }
}

/// Returns the advice that replaces that of a rule about Flux's ordering and timing.
fn package_help(finding: &Finding) -> Option<EcoString> {
    Some(match finding.rule {
        "FL-T006" | "FL-T009" => ADD_DEPENDENCY.into(),
        // With one component, the Service does not exist at all.
        "FL-R018" if finding.components.len() > 1 => ADD_DEPENDENCY.into(),
        "FL-R008" => "list the webhook's resource or instance in `requires` of this resource, or \
                      exclude the object with a selector"
            .into(),
        "FL-G002" => "remove an entry of `requires` or a use of an output in this cycle, or move \
                      the object that is waited for to a package of its own"
            .into(),
        "FL-G013" => "set `metadata.namespace` in the template".into(),
        "FL-T011" => "remove `ttlSecondsAfterFinished`, or use a CronJob".into(),
        _ => return None,
    })
}

/// Returns the advice for an expression whose result has the wrong type.
fn conversion_help(finding: &Finding, source_map: &SourceMap) -> Option<EcoString> {
    let function = match finding.help.as_deref()? {
        help if help.starts_with("quote the value") => "string",
        "remove the quotes" => "int",
        _ => return None,
    };
    has_expression(finding.span?, source_map)?.then(|| {
        eco_format!("write `${{{function}(…)}}`; quotes do not change the type of an expression")
    })
}

fn has_expression(span: Span, source_map: &SourceMap) -> Option<bool> {
    let span = source_map.location(span)?.span;
    let file = source_map.get(span.file)?;
    Some(
        file.text
            .get(span.start as usize..span.end as usize)?
            .contains("${"),
    )
}
