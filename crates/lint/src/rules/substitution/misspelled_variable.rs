//! FL-S007: a variable that Git does not define is probably a typo.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::Linked;
use model::{Problem, VariableScope};
use rustc_hash::FxHashSet;
use validation::internal::{Dictionary, is_slip};
use yaml::Span;

use crate::advice::correction::{Correction, Site};
use crate::advice::misspelt_variable::{self, Spellings};
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, Status, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-S007",
    name: "misspelled-variable",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Render,
    summary: "a variable with a default or from outside Git is probably misspelled",
    check,
};

/// The maximum number of names that a variable is compared with.
const MAX_COMPARED: usize = 1_000;

/// The variables of an entrypoint.
#[derive(Default)]
struct Usage<'a> {
    /// The locations where each variable is used without a definition in Git.
    undefined: BTreeMap<&'a str, FxHashSet<Span>>,
    /// The variables that are used where they are defined.
    resolved: FxHashSet<&'a str>,
    dictionary: Dictionary,
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let scopes = &linked.world.variables;
    if scopes.values().all(|scope| scope.undefined.is_empty()) {
        return;
    }

    let usage = Usage::new(linked);
    let base = sink.change().map(|change| Usage::new(change.base));
    let spellings = Spellings::new(linked, sink.change());
    let guesses: BTreeMap<_, _> = usage
        .undefined
        .keys()
        .map(|name| {
            let renamed = || usage.renamed(name, base.as_ref()?);
            let if_open = usage.correction(name).or_else(renamed);
            (*name, (usage.common(name), if_open))
        })
        .collect();

    // Many components may share one manifest.
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    // The typos for which some component may set the intended variable.
    let mut maybe_set = FxHashSet::default();
    for (id, scope) in scopes {
        let problems = linked.component(id.index()).into_iter();
        // These have neither a default nor a source outside Git, as the finding would claim.
        let mut seen: FxHashSet<_> = problems
            .flat_map(|it| &it.problems)
            .filter_map(|problem| match problem {
                Problem::UndefinedVariable { name, .. } => Some(name),
                _ => None,
            })
            .collect();

        for used in scope.undefined.iter().filter(|it| seen.insert(&it.name)) {
            let guess = usage.defined(&used.name, scope, &spellings).or_else(|| {
                let (common, if_open) = guesses.get(used.name.as_str())?;
                let if_open = if_open.as_ref().filter(|_| scope.is_open);
                common.as_ref().or(if_open).cloned()
            });
            if let Some((correction, reason)) = guess {
                if scope.is_open || scope.values.contains_key(correction.new.as_str()) {
                    maybe_set.insert(used.name.as_str());
                }
                let users = found.entry((&used.name, correction.new.clone(), reason));
                users
                    .or_default()
                    .push((id.index(), used, scope, correction));
            }
        }
    }

    for ((name, _, reason), mut users) in found {
        users.sort_by_key(|(at, ..)| linked.name(*at));
        let Some((_, used, scope, correction)) = users.first() else {
            continue;
        };

        // A further user of an old line loses nothing, unless the intended variable is set.
        let is_existing = !maybe_set.contains(name.as_str())
            && base.as_ref().is_some_and(|base| {
                base.undefined.contains_key(name.as_str()) && base.common(name).is_some()
            });

        let is_clear = users.iter().all(|(.., it)| it.is_clear);
        let spans = users
            .iter()
            .flat_map(|(_, _, scope, _)| misspelt_variable::uses(scope, name));
        let object = phrases::object(&used.object);
        let message = message!("variable `${{{name}}}` in {object} is probably misspelled");
        sink.report(users.iter().map(|(at, ..)| *at), message)
            .key(name)
            .known_status(is_existing.then_some(Status::Existing))
            .object(&used.object)
            .at(used.span)
            .detail(reason)
            .detail(if scope.is_open {
                "nothing in Git defines it, but a source that cannot be read may"
            } else {
                "nothing defines it, so its default is used"
            })
            .correct(correction.clone().only_if(is_clear), spans)
            .done();
    }
}

/// The name that was probably meant, and the evidence.
type Guess = (Correction, EcoString);

impl<'a> Usage<'a> {
    fn new(linked: &'a Linked<'_>) -> Self {
        let mut usage = Usage::default();
        for scope in linked.world.variables.values() {
            usage
                .resolved
                .extend(scope.resolved.iter().map(EcoString::as_str));
            for used in &scope.undefined {
                let spans = usage.undefined.entry(used.name.as_str()).or_default();
                if spans.insert(used.span) {
                    usage.dictionary.add(&used.name, 1);
                }
            }
        }

        let components = linked.world.components.iter();
        let names = components.map(|component| component.key.name.as_str());
        for name in names.chain(usage.resolved.iter().copied()) {
            usage.dictionary.accept(name);
        }

        usage
    }

    /// Finds a similar variable that the component defines.
    fn defined(
        &self,
        name: &str,
        scope: &VariableScope,
        spellings: &Spellings<'_>,
    ) -> Option<Guess> {
        // A name that is defined for other components is spelled correctly.
        let is_valid = self.resolved.contains(name);
        let mut names = scope.values.keys().take(MAX_COMPARED);
        names.find_map(|other| {
            let is_slip = is_slip(name, other);
            let reason = if is_slip && !self.resolved.contains(other.as_str()) {
                eco_format!("`{other}` is defined but never used, so one of the two is wrong")
            } else if is_slip && !is_valid && self.dictionary.is_misspelling(name, other) {
                eco_format!("`{other}` is defined")
            } else {
                return None;
            };
            Some((spellings.correction(name, other, scope), reason))
        })
    }

    fn is_rare(&self, name: &str) -> bool {
        !self.resolved.contains(name) && self.undefined.get(name).is_none_or(|it| it.len() == 1)
    }

    /// Finds a similar variable that is used elsewhere.
    fn common(&self, name: &str) -> Option<Guess> {
        if !self.is_rare(name) {
            return None;
        }

        let undefined = self.undefined.keys().take(MAX_COMPARED);
        let known = undefined.chain(self.resolved.iter().take(MAX_COMPARED));
        let other = known
            .clone()
            .filter(|other| self.dictionary.is_misspelling(name, other))
            .filter(|other| !self.is_rare(other) || !self.dictionary.is_misspelling(other, name))
            .min()?;
        let reason = eco_format!("it is used only here, and `${{{other}}}` is used elsewhere");
        Some((
            Correction::new(Site::Variable, name, other).among(known.copied()),
            reason,
        ))
    }

    /// Finds the name that a new variable replaces. A source outside Git does not change with the
    /// commit, so only the correction of a misspelled word is expected.
    fn renamed(&self, name: &str, base: &Usage<'_>) -> Option<Guess> {
        if base.undefined.contains_key(name) || base.resolved.contains(name) {
            return None;
        }

        let (old, _) = base
            .undefined
            .iter()
            .take(MAX_COMPARED)
            .find(|(old, spans)| {
                is_slip(name, old)
                    && self.undefined.get(*old).map_or(0, |now| now.len()) < spans.len()
                    && base
                        .common(old)
                        .or_else(|| base.correction(old))
                        .is_none_or(|(intended, _)| intended.new != name)
            })?;

        let reason = eco_format!("this change writes it in place of `${{{old}}}`");
        let correction = Correction::new(Site::Variable, name, old);
        Some((
            correction.only_if(self.dictionary.is_misspelling(name, old)),
            reason,
        ))
    }

    fn correction(&self, name: &str) -> Option<Guess> {
        let corrected = self
            .is_rare(name)
            .then(|| self.dictionary.correct(Site::Variable, name))??;
        let reason = "it is used only here, and one of its words is one letter from a known word";
        Some((corrected, reason.into()))
    }
}
