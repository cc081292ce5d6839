//! The options, limits and results of one validation.

use kubeapi::Release;
use rustc_hash::FxHashSet;
use yaml::{Entry, Node, Span, Text};

use crate::internal::Possible;
use crate::{Violation, ViolationKind};

/// The work allowed for one object. A step is about the cost of visiting one value.
const MAX_STEPS: usize = 4_000_000;
pub(crate) const MAX_DEPTH: usize = 128;
const MAX_VIOLATIONS: usize = 100;

/// The method by which an object is applied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Apply {
    /// Server-side apply of the object as written.
    #[default]
    ServerSide,
    /// A plain create or update, which prunes unknown fields and nulls.
    ClientSide,
    /// Server-side apply by kustomize-controller, which first removes `status` and passes most
    /// built-in kinds through their Go types.
    Normalized,
}

/// The API server and the applier to model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Options {
    /// The release of Kubernetes.
    pub release: Release,
    /// The apply method.
    pub apply: Apply,
    pub(crate) possible: Option<Possible>,
}

impl Options {
    /// Models server-side apply on a release.
    pub fn new(release: Release) -> Self {
        Options {
            release,
            apply: Apply::ServerSide,
            possible: None,
        }
    }

    /// Sets how the object is applied.
    pub fn with_apply(self, apply: Apply) -> Self {
        Options { apply, ..self }
    }
}

pub(crate) struct Context {
    pub options: Options,
    pub violations: Vec<Violation>,
    /// The patterns whose compilation has been charged.
    pub patterns: FxHashSet<Text>,
    /// The addresses of the shapes whose rules' compilation has been charged.
    pub rule_sets: FxHashSet<usize>,
    steps: usize,
    depth: usize,
    refusal: Option<String>,
}

impl Context {
    pub fn new(options: Options) -> Self {
        Context {
            options,
            violations: Vec::new(),
            patterns: FxHashSet::default(),
            rule_sets: FxHashSet::default(),
            steps: 0,
            depth: 0,
            refusal: None,
        }
    }

    /// Whether further violations would be discarded.
    pub fn is_stopped(&self) -> bool {
        self.refusal.is_some() || self.violations.len() >= MAX_VIOLATIONS
    }

    pub fn report(&mut self, violation: Violation) {
        if self.charge(10 + violation.message.len() / 16) && !self.is_stopped() {
            self.violations.push(violation);
        }
    }

    /// Ends the validation. The violations found so far remain valid.
    pub fn refuse(&mut self, reason: String) {
        self.refusal.get_or_insert(reason);
    }

    /// Accounts for work and returns whether it may be done.
    pub fn charge(&mut self, steps: usize) -> bool {
        self.steps = self.steps.saturating_add(steps);
        if self.steps > MAX_STEPS && self.refusal.is_none() {
            self.refuse(format!(
                "the schema and the object exceed the limit of {MAX_STEPS} validation steps"
            ));
        }
        self.refusal.is_none()
    }

    /// Runs one level of a recursive walk, unless a limit is reached.
    pub fn descend(&mut self, visit: impl FnOnce(&mut Self)) {
        if self.depth >= MAX_DEPTH {
            self.refuse(format!(
                "the schema or the object is nested deeper than {MAX_DEPTH} levels"
            ));
        }
        if self.charge(1) {
            self.depth += 1;
            visit(self);
            self.depth -= 1;
        }
    }

    /// Returns the violations of `visit` instead of reporting them.
    pub fn capture(&mut self, visit: impl FnOnce(&mut Self)) -> Vec<Violation> {
        let outer = std::mem::take(&mut self.violations);
        visit(self);
        std::mem::replace(&mut self.violations, outer)
    }

    pub fn finish(mut self, span: Span) -> Vec<Violation> {
        if self.violations.len() >= MAX_VIOLATIONS {
            self.refuse(format!(
                "validation stopped after {MAX_VIOLATIONS} violations"
            ));
        }
        let refusal = self
            .refusal
            .map(|reason| Violation::new(ViolationKind::NotValidated, "", span, reason));
        self.violations.extend(refusal);
        self.violations
    }
}

pub(crate) fn is_unknown(node: &Node) -> bool {
    node.unknown
        || node
            .text()
            .is_some_and(|text| yaml::unknown::contains_part(text))
}

pub(crate) fn contains_unknown(node: &Node) -> bool {
    is_unknown(node)
        || node.items().iter().any(contains_unknown)
        || node
            .entries()
            .iter()
            .any(|entry| is_unknown(&entry.key) || contains_unknown(&entry.value))
}

/// Returns the steps needed to read a whole tree.
pub(crate) fn weight(node: &Node) -> usize {
    let children = node
        .items()
        .iter()
        .chain(node.entries().iter().map(|entry| &entry.value));
    1 + node.text().map_or(0, |text| text.len() / 64) + children.map(weight).sum::<usize>()
}

pub(crate) fn key_of(entry: &Entry) -> &str {
    entry.key.text().map_or("", |text| text)
}
