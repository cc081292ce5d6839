//! The conditions under which an operator does not do what an object requests.

use config::Spanned;
use config::internal::Many;
use ecow::EcoString;
use serde::Deserialize;

use crate::expression::{Expression, Scope};

/// An item of `fails`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Failure {
    pub when: Option<Expression>,
    pub without: Option<Spanned<String>>,
    pub because: Spanned<String>,
    help: Option<String>,
    effect: Option<String>,
}

/// An item of `omits`: keys that an object does not write, because of the target of a reference.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Omission {
    pub keys: Many<String>,
    pub when: Expression,
    because: String,
    help: Option<String>,
}

/// The reason why an object or key is not created, or a reference is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Obstacle {
    /// The reason, as a part of a sentence.
    pub because: EcoString,
    /// The edit that removes it.
    pub help: Option<EcoString>,
    /// The symptom in a cluster, if it differs from that of a missing target.
    pub effect: Option<EcoString>,
    /// The feature of a controller that removes it. It applies only if that is known to be off.
    pub without: Option<EcoString>,
}

/// Returns the failures whose condition certainly holds.
pub(crate) fn find(failures: &[Failure], scope: Scope<'_>) -> Vec<Obstacle> {
    let holds = |failure: &&Failure| failure.when.iter().all(|it| it.holds(scope) == Some(true));
    let describe = |failure: &Failure| Obstacle {
        because: failure.because.value.as_str().into(),
        help: failure.help.as_deref().map(Into::into),
        effect: failure.effect.as_deref().map(Into::into),
        without: failure.without.as_ref().map(|it| it.value.as_str().into()),
    };
    failures.iter().filter(holds).map(describe).collect()
}

impl Omission {
    pub fn obstacle(&self) -> Obstacle {
        Obstacle {
            because: self.because.as_str().into(),
            help: self.help.as_deref().map(Into::into),
            effect: None,
            without: None,
        }
    }
}
