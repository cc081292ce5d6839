//! Records the variables that an object uses.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use ecow::EcoString;
use model::Identity;
use model::internal::VariableUse;
use yaml::Node;

use super::object::Substitution;
use super::span_map::SpanMap;
use crate::envsubst::Expansion;

/// The variables of the expressions in one object.
#[derive(Default)]
pub(crate) struct Uses {
    pub(crate) resolved: BTreeSet<EcoString>,
    pub(crate) undefined: Vec<VariableUse>,
}

impl Substitution<'_> {
    pub(super) fn uses(
        &self,
        expansion: &Expansion,
        node: &Node,
        text: &str,
        identity: &Identity,
    ) -> Uses {
        let mut uses = Uses::default();
        let spans = LazyCell::new(|| SpanMap::new(node, text, self.sources));
        // The expressions in a CRD are documentation.
        let is_crd = identity.kind == "CustomResourceDefinition";
        for piece in expansion.pieces.iter().filter(|it| it.expanded && !is_crd) {
            let expression = text.get(piece.input.clone()).unwrap_or_default();
            for rest in expression.split("${").skip(1) {
                let mut words = (rest.trim_start_matches('#'))
                    .split(|c: char| c != '_' && !c.is_ascii_alphanumeric());
                let name = words.next().unwrap_or_default();
                if self.variables.defines(name) {
                    uses.resolved.insert(name.into());
                } else if uses.undefined.len() < MAX_UNDEFINED {
                    uses.undefined.push(VariableUse {
                        name: name.into(),
                        object: identity.clone(),
                        span: spans.expression(&piece.input),
                    });
                }
            }
        }
        uses
    }
}

/// The maximum number of undefined uses per object. Locating one reads its whole string.
const MAX_UNDEFINED: usize = 100;
