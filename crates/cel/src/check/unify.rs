//! Type variables and assignability.

use crate::Type;
use crate::limits::{MAX_DEPTH, MAX_INFERENCE_STEPS};

#[derive(Default)]
pub(super) struct Unifier {
    bindings: Vec<Option<Type>>,
    /// Previous bindings, to undo a failed attempt.
    trail: Vec<(usize, Option<Type>)>,
    steps: usize,
}

impl Unifier {
    pub(super) fn fresh(&mut self) -> Type {
        self.bindings.push(None);
        Type::Variable(self.bindings.len() - 1)
    }

    /// Whether a limit was reached. Types can grow exponentially with the expression.
    pub(super) fn exhausted(&self) -> bool {
        self.steps > MAX_INFERENCE_STEPS
    }

    fn step(&mut self, depth: usize) -> bool {
        self.steps = if depth > MAX_DEPTH {
            usize::MAX
        } else {
            self.steps.saturating_add(1)
        };
        !self.exhausted()
    }

    fn binding(&self, variable: usize) -> Option<Type> {
        self.bindings.get(variable)?.clone()
    }

    /// Replaces bound variables.
    pub(super) fn resolve(&mut self, ty: &Type) -> Type {
        self.substitute(ty, false, 0)
    }

    /// Replaces bound variables, and unbound ones with `dyn`.
    pub(super) fn finish(&mut self, ty: &Type) -> Type {
        self.substitute(ty, true, 0)
    }

    fn substitute(&mut self, ty: &Type, finish: bool, depth: usize) -> Type {
        match ty {
            _ if !self.step(depth) => Type::Dyn,
            Type::Variable(variable) => match self.binding(*variable) {
                Some(bound) => self.substitute(&bound, finish, depth + 1),
                None if finish => Type::Dyn,
                None => ty.clone(),
            },
            _ => ty.map_parameters(&mut |inner| self.substitute(inner, finish, depth + 1)),
        }
    }

    /// Unifies the types pairwise. Binds no variable unless all pairs match.
    pub(super) fn unify_all(&mut self, left: &[Type], right: &[Type]) -> bool {
        self.trail.clear();
        let matched = left
            .iter()
            .zip(right)
            .all(|(a, b)| self.assignable(a, b, 0));
        while !matched && let Some((variable, previous)) = self.trail.pop() {
            self.bindings[variable] = previous;
        }
        matched
    }

    pub(super) fn unify(&mut self, left: &Type, right: &Type) -> bool {
        self.unify_all(std::slice::from_ref(left), std::slice::from_ref(right))
    }

    fn assignable(&mut self, left: &Type, right: &Type, depth: usize) -> bool {
        match (left, right) {
            _ if !self.step(depth) => true,
            (Type::Variable(a), Type::Variable(b)) => {
                a == b
                    || self.bind(*b, left, depth)
                    || (self.binding(*b).is_none() && self.bind(*a, right, depth))
            }
            (other, Type::Variable(variable)) | (Type::Variable(variable), other) => {
                self.bind(*variable, other, depth)
            }
            (Type::Dyn, _) | (_, Type::Dyn) | (Type::Meta(_), Type::Meta(_)) => true,
            (Type::Null, other) | (other, Type::Null) => matches!(
                other,
                Type::Null
                    | Type::Object(_)
                    | Type::Opaque(_)
                    | Type::Optional(_)
                    | Type::Duration
                    | Type::Timestamp
            ),
            _ => {
                let mut pairs = left.parameters().iter().zip(right.parameters());
                left.same_constructor(right) && pairs.all(|(a, b)| self.assignable(a, b, depth + 1))
            }
        }
    }

    /// Binds a variable, or widens its binding.
    fn bind(&mut self, variable: usize, ty: &Type, depth: usize) -> bool {
        let previous = self.binding(variable);
        let widened = match &previous {
            Some(bound) if !self.assignable(ty, bound, depth + 1) => return false,
            Some(bound) => most_general(ty, bound).clone(),
            None => ty.clone(),
        };
        if self.occurs(variable, &widened, depth) {
            return previous.is_some();
        }
        if let Some(slot) = self.bindings.get_mut(variable) {
            self.trail.push((variable, slot.replace(widened)));
        }
        true
    }

    fn occurs(&mut self, variable: usize, ty: &Type, depth: usize) -> bool {
        match ty {
            _ if !self.step(depth) => true,
            Type::Variable(other) => {
                *other == variable
                    || self
                        .binding(*other)
                        .is_some_and(|bound| self.occurs(variable, &bound, depth + 1))
            }
            _ => ty
                .parameters()
                .iter()
                .any(|inner| self.occurs(variable, inner, depth + 1)),
        }
    }
}

pub(super) fn most_general<'a>(left: &'a Type, right: &'a Type) -> &'a Type {
    if covers(left, right) { left } else { right }
}

fn covers(general: &Type, specific: &Type) -> bool {
    let mut pairs = general.parameters().iter().zip(specific.parameters());
    matches!(general, Type::Dyn | Type::Variable(_))
        || (general.same_constructor(specific) && pairs.all(|(a, b)| covers(a, b)))
}
