//! Build plans, which are compared between rounds to decide whether to rebuild.

use std::sync::Arc;

use ecow::EcoString;
use kustomize::Documents;
use yaml::Node;

use crate::apis;
use crate::values::Provided;
use crate::walk::release;

/// Everything that determines a component's result.
pub(crate) struct Decision {
    pub node: Arc<Node>,
    /// The inputs, or the reason why the component cannot be built.
    pub given: Result<Given, EcoString>,
}

impl Decision {
    /// Whether both plans yield the same result. Strictness only matters if a variable was
    /// undefined.
    pub fn is_same(&self, other: &Decision, undefined: bool, apis: &apis::Asked) -> bool {
        let same = match (&self.given, &other.given) {
            (Ok(Given::Kustomization(a)), Ok(Given::Kustomization(b))) => {
                Arc::ptr_eq(&a.documents, &b.documents)
                    && a.values == b.values
                    && (a.strict == b.strict || !undefined)
            }
            (Ok(Given::Release(a)), Ok(Given::Release(b))) => a.is_same(b, apis),
            (Err(a), Err(b)) => a == b,
            _ => false,
        };
        same && (Arc::ptr_eq(&self.node, &other.node) || self.node == other.node)
    }
}

/// The resolved inputs of a component.
#[derive(Clone)]
pub(crate) enum Given {
    Kustomization(Inputs),
    Release(release::Inputs),
}

/// The resolved inputs of a Kustomization.
#[derive(Clone)]
pub(crate) struct Inputs {
    pub documents: Arc<Documents>,
    /// The lookup result for each entry of `substituteFrom`.
    pub values: Vec<Provided>,
    pub strict: bool,
}
