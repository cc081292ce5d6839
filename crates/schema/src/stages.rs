//! The steps of validation one by one, for comparison with upstream's unit tests. Not a stable API.

use yaml::Node;

use crate::context::Context;
use crate::lists::OldChildren;
use crate::path::Path;
use crate::rules::{Evaluator, Expression, FieldPath, Rules, Subject};
use crate::shape::{Document, LazyShape};
use crate::structure::Walk;
use crate::{Options, Violation, crd, formats, lists, normalize, values};

/// An `openAPIV3Schema` or a part of one.
pub struct Stages {
    source: Node,
    shape: LazyShape,
    options: Options,
    /// Values are resources at the empty path, or else plain values at `root`.
    is_resource: bool,
}

impl Stages {
    pub fn new(schema: &Node, is_resource: bool, options: Options) -> Self {
        Stages {
            source: schema.clone(),
            shape: LazyShape::new(schema, &Document::Crd),
            options,
            is_resource,
        }
    }

    fn run(&self, stage: impl FnOnce(&Path, &mut Context)) -> Vec<Violation> {
        let mut context = Context::new(self.options);
        stage(
            &if self.is_resource {
                Path::Root
            } else {
                Path::Field(&Path::Root, "root")
            },
            &mut context,
        );
        context.finish(self.source.span)
    }

    pub fn prune(&self, value: &mut Node) {
        self.run(|_, context| normalize::prune(value, &self.shape, self.is_resource, context));
    }

    pub fn prune_nulls(&self, value: &mut Node) {
        self.run(|_, context| normalize::prune_nulls(value, &self.shape, context));
    }

    pub fn apply_defaults(&self, value: &mut Node) {
        self.run(|_, context| normalize::apply_defaults(value, &self.shape, context));
    }

    pub fn check_structure(&self, value: &Node) -> Vec<Violation> {
        self.run(|path, context| Walk::default().check(value, &self.shape, path, context))
    }

    pub fn check_values(&self, value: &Node) -> Vec<Violation> {
        self.run(|path, context| values::check(value, None, &self.shape, path, context))
    }

    pub fn check_lists(&self, value: &Node) -> Vec<Violation> {
        self.run(|path, context| lists::check(value, &self.shape, path, context))
    }

    /// Evaluates the rules without ratcheting. Also returns what is left of the budget.
    pub fn check_rules(
        &self,
        value: &Node,
        old: Option<&Node>,
        budget: u64,
    ) -> (Vec<Violation>, Option<u64>) {
        let mut evaluator = Evaluator {
            budget: Some(budget),
            ratcheting: false,
        };
        (
            self.run(|path, context| {
                evaluator.check(
                    Subject {
                        value,
                        old,
                        shape: &self.shape,
                        path,
                    },
                    context,
                )
            }),
            evaluator.budget,
        )
    }

    pub fn check_schema(&self) -> Vec<Violation> {
        self.run(|_, context| crd::check_schema(&self.source, context))
    }

    /// Returns each rule's estimated cost and whether it uses `oldSelf`, or its error.
    pub fn compile_rules(&self) -> Vec<Result<(u64, bool), String>> {
        let rules = Rules::cached(
            &self.shape,
            self.is_resource,
            &mut Context::new(self.options),
        );
        let results = rules.iter().flat_map(|rules| &rules.rules).map(|rule| {
            match (&rule.condition, &rule.message) {
                (Expression::Invalid(error) | Expression::Unsupported(error), _)
                | (_, Expression::Invalid(error)) => Err(error.clone()),
                (Expression::Compiled(program), _) => {
                    Ok((program.estimated_cost(), rule.is_transition))
                }
                (Expression::Absent, _) => Ok((0, false)),
            }
        });
        results.collect()
    }

    pub fn resolve_field_path(&self, text: &str) -> Result<String, String> {
        FieldPath::resolve(text, &self.shape).map(|path| path.display)
    }

    pub fn correlate<'a>(&self, item: &Node, old_list: &'a Node) -> Option<&'a Node> {
        OldChildren::new(Some(old_list), &self.shape).item(item, &self.shape)
    }

    pub fn supports_string_format(&self, format: &str) -> bool {
        formats::is_valid(format, "", self.options.release).is_some()
    }
}
