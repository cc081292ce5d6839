//! Turns a plan into the help and the fix of a finding.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::{Cause, EdgeKind, ResourceRef};
use model::Component;
use rustc_hash::FxHashSet;
use yaml::Span;
use yaml::internal::{Edit, Operation};

use super::plan::{Action, Cost, Plan, Planner, Step};
use crate::finding::Proposal;
use crate::phrases;

/// The maximum number of steps that are printed.
const MAX_STEPS: usize = 20;

/// The remedy for all findings of a plan.
pub(crate) struct Advice {
    /// The steps, one per line if there are several.
    pub help: EcoString,
    /// The steps that are edits.
    pub proposal: Option<Proposal>,
}

impl Planner<'_> {
    /// Describes a plan, and collects its edits.
    pub(crate) fn advice(&self, plan: &Plan<'_>) -> Advice {
        let (mut lines, mut titles, mut edits) = (Vec::new(), Vec::new(), Vec::new());
        for (step, own) in plan.steps.iter().zip(self.sources.edits(&plan.steps)) {
            let title = self.instruction(step);
            let location = self.sources.source_map.location(self.span(step));
            let mut line = match location {
                Some(at) => eco_format!("{title} [{}:{}]", at.file, at.line),
                None => title.clone(),
            };
            if step.cost == Cost::Needed {
                line.push_str("; it then relies on retries for what it needs from there");
            }

            match own {
                Ok(own) if own.is_empty() => {}
                Ok(own) => {
                    titles.push(title);
                    edits.extend(own);
                }
                Err(reason) => line.push_str(&eco_format!(" (by hand: {reason})")),
            }
            lines.push(line);
        }

        let is_final = plan.is_complete && titles.len() == plan.steps.len();
        let remaining = plan.components.iter().filter(|_| !is_final);
        let remaining = remaining.filter_map(|at| Some(self.linked.component(*at)?.key.clone()));
        Advice {
            help: self.help(plan, &lines),
            proposal: (!titles.is_empty()).then(|| Proposal {
                plan: Some(remaining.collect()),
                ..Proposal::guess(phrases::join(&titles).text(), self.ordered(edits))
            }),
        }
    }

    /// Removes the repeated edits of a shared line. Additions come first, because they are
    /// anchored at entries that may be removed.
    fn ordered(&self, mut edits: Vec<Edit>) -> Vec<Edit> {
        let is_addition = |edit: &Edit| matches!(edit.operation, Operation::Append(_));
        let mut seen = FxHashSet::default();
        edits.retain(|it| {
            is_addition(it) || seen.insert(self.sources.source_map.resolve(it.anchor))
        });
        edits.sort_by_key(|edit| !is_addition(edit));
        edits
    }

    fn help(&self, plan: &Plan<'_>, lines: &[EcoString]) -> EcoString {
        let declaration = self.externals(plan).map(|externals| {
            eco_format!(
                "once the bootstrap does that, add `{externals}` to the fluxlint configuration"
            )
        });

        let mut help = match (lines, plan.is_complete) {
            ([], _) => vec!["no plan was found; remove one of the waits listed above".into()],
            ([line], true) => vec![eco_format!("to break the cycle, {line}")],
            (_, is_complete) => {
                let heading = if is_complete {
                    "to break all overlapping cycles:"
                } else {
                    "no complete plan was found; take these steps, then check again:"
                };

                let numbered = lines.iter().zip(1..).take(MAX_STEPS);
                let numbered = numbered.map(|(line, number)| eco_format!("{number}. {line}"));
                let more = lines.len().saturating_sub(MAX_STEPS);
                let more =
                    (more > 0).then(|| eco_format!("and {}", phrases::count(more, "further step")));
                [heading.into()]
                    .into_iter()
                    .chain(numbered)
                    .chain(more)
                    .collect()
            }
        };
        help.extend(declaration);
        if let ([step], true) = (plan.steps.as_slice(), plan.is_complete) {
            help.extend(self.alternative(step));
        }

        help.join("\n").into()
    }

    /// Returns the text to change, or else the source of the resource to provide.
    fn span(&self, step: &Step<'_>) -> Span {
        let (need, anchors) = (step.needs[0], self.sources.anchors(step.action));
        let made = need.producers.first().and_then(|it| it.reason.made);
        let provider = || {
            Some(
                self.linked
                    .component(*self.providers(step).first()?)?
                    .span(),
            )
        };

        match step.action {
            Action::Remove(..) | Action::StopWaiting(_) => anchors.first().copied(),
            Action::Move(_, None) => None,
            Action::InstallCrds(_) | Action::Create(_) | Action::Move(..) => made.or_else(provider),
        }
        .unwrap_or(need.reason.span)
    }

    /// Returns the components that meet the needs of a step, too late.
    fn providers(&self, step: &Step<'_>) -> Vec<usize> {
        let producers = step.needs.iter().flat_map(|need| &need.producers);
        let mut seen = FxHashSet::default();
        producers
            .filter_map(|it| self.owner(it.event))
            .filter(|at| seen.insert(*at))
            .collect()
    }

    fn instruction(&self, step: &Step<'_>) -> EcoString {
        let linked = self.linked;
        let providers = phrases::components(linked, &self.providers(step));
        let import = self.import(step.needs[0]);
        match step.action {
            Action::Remove(at, field, item) => {
                let entry = match import.map(|it| linked.target(it)) {
                    Some(link::Target::Component(on)) => eco_format!("`{}`", linked.name(on)),
                    _ => eco_format!("{item}"),
                };

                let list = eco_format!("`{field}` of `{}`", linked.name(at));
                match step.replacements.as_slice() {
                    [] => eco_format!("remove {entry} from {list}"),
                    others => {
                        let others = phrases::components(linked, others);
                        eco_format!("replace {entry} with {others} in {list}")
                    }
                }
            }
            Action::StopWaiting(at) => {
                let edit = match self.sources.anchors(step.action).len() {
                    _ if linked
                        .component(at)
                        .is_some_and(Component::waits_by_default) =>
                    {
                        "set `install.disableWait: true` on"
                    }
                    0 | 1 => "remove `wait: true` from",
                    _ => "remove `wait: true` and `healthChecks` from",
                };
                eco_format!("{edit} `{}`", linked.name(at))
            }
            Action::InstallCrds(group) => {
                let origins = self.providers(step).into_iter().map(|at| self.origin(at));
                let origins = phrases::join(&Vec::from_iter(origins));
                let mut producers = step.needs.iter().flat_map(|need| &need.producers);
                let from = if producers.all(|it| it.reason.why == EdgeKind::Likely) {
                    "probably from"
                } else {
                    "from"
                };
                eco_format!("install the CRDs of `{group}` before Flux starts, {from} {origins}")
            }
            Action::Create(item) => eco_format!("create {item} before Flux starts"),
            Action::Move(at, _) if import.is_some_and(|it| it.cause == Cause::Controller) => {
                let name = linked.name(at);
                eco_format!(
                    "create the object that `{name}` needs without the controller in {providers}"
                )
            }
            Action::Move(_, Some(item)) => {
                eco_format!(
                    "move {item} from {providers} to a Kustomization that is applied earlier"
                )
            }
            Action::Move(at, None) => eco_format!("move `{}` out of {providers}", linked.name(at)),
        }
    }

    /// Names a component, with its chart if it has one.
    fn origin(&self, at: usize) -> EcoString {
        let component = &self.linked.world.components[at];
        let template = component
            .objects()
            .iter()
            .find_map(|it| it.template.as_ref());
        let rendered = template.and_then(|it| it.path.split('/').next());
        match rendered.or(component.chart().map(EcoString::as_str)) {
            Some(chart) => eco_format!("chart `{chart}` of `{}`", component.key),
            None => eco_format!("`{}`", component.key),
        }
    }

    /// Returns the change in Git that can replace a single change to the bootstrap.
    fn alternative(&self, step: &Step<'_>) -> Option<EcoString> {
        let at = self.owner(step.needs[0].event)?;
        let is_only_consumer = step.needs.iter().all(|it| self.owner(it.event) == Some(at));
        let consumer = self.linked.component(at).filter(|_| is_only_consumer)?;
        let name = &consumer.key;
        Some(match step.action {
            Action::InstallCrds(_) if !consumer.key.kind.installs_chart() => eco_format!(
                "or move the custom resources from `{name}` to a new Kustomization that depends on \
                 the one that installs the CRDs"
            ),
            Action::Create(ResourceRef::Namespace(_)) => {
                eco_format!("or add the Namespace manifest to `{name}` or to its parent")
            }
            Action::Create(_) => "or move it to a Kustomization that is applied earlier".into(),
            _ => return None,
        })
    }

    /// Formats the `externals` that declare the changes to the bootstrap, if there are any.
    fn externals(&self, plan: &Plan<'_>) -> Option<EcoString> {
        let mut sections: BTreeMap<&str, Vec<EcoString>> = BTreeMap::new();
        for step in plan.steps.iter().take(MAX_STEPS) {
            let (section, entry) = match step.action {
                Action::InstallCrds(group) => ("crdGroups", scalar(group)),
                Action::Create(ResourceRef::Namespace(name)) => ("namespaces", scalar(name)),
                Action::Create(item) => {
                    let (kind, (namespace, name)) = (item.kind(), item.namespaced_name());
                    let place =
                        eco_format!("namespace: {}, name: {}", scalar(namespace), scalar(name));
                    let mut imports = step.needs.iter().filter_map(|need| self.import(need));
                    match (imports.any(|it| it.cause == Cause::Substitute), kind) {
                        (true, _) => ("substitutions", eco_format!("{{kind: {kind}, {place}}}")),
                        (false, "Secret") => ("secrets", eco_format!("{{{place}}}")),
                        (false, _) => ("objects", eco_format!("{{kind: {kind}, {place}}}")),
                    }
                }
                _ => continue,
            };
            sections.entry(section).or_default().push(entry);
        }

        let sections = sections
            .iter()
            .map(|(key, list)| eco_format!("{key}: [{}]", list.join(", ")));
        let sections = Vec::from_iter(sections);
        (!sections.is_empty()).then(|| eco_format!("externals: {{{}}}", sections.join(", ")))
    }
}

/// Formats a name as a YAML string in a flow collection.
fn scalar(name: &str) -> EcoString {
    let is_plain = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '.'))
        && yaml::is_string_in_1_1(name);
    if is_plain {
        name.into()
    } else {
        eco_format!("'{}'", name.replace('\'', "''"))
    }
}
