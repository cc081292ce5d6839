//! A component: one Flux Kustomization, HelmRelease or ResourceSet.

use ecow::EcoString;
use std::sync::Arc;
use yaml::Span;

use crate::{ComponentKey, Object, Problem, Reference, SourceKey, Spec};

/// A unit of reconciliation within an entrypoint.
#[derive(Clone, Debug)]
pub struct Component {
    /// Kind, namespace and name.
    pub key: ComponentKey,
    /// The cluster that contains its Flux object; empty for the one the entrypoint bootstraps.
    pub home: EcoString,
    /// The target cluster: `home`, or the `namespace/name` in `spec.kubeConfig`.
    pub cluster: EcoString,
    /// The other components that apply its Flux object, as ascending indices into
    /// [`crate::RenderedEntrypoint::components`]. Empty for a root, even if a component applies
    /// it again after the bootstrap.
    pub parents: Vec<usize>,
    /// Its Flux object, or the first if several components apply it. `None` for a root that has
    /// no manifest.
    pub object: Option<Arc<Object>>,
    /// The parsed `spec`.
    pub spec: Spec,
    /// Its source, if the reference resolves.
    pub source: Option<SourceKey>,
    /// `spec.suspend`.
    pub suspended: bool,
    /// The result of rendering.
    pub state: State,
    /// The errors and limitations found during rendering.
    pub problems: Vec<Problem>,
    /// The ConfigMaps and Secrets that substitution found and read, including optional ones.
    pub substitutes_from: Vec<Reference>,
}

/// The result of rendering a component.
#[derive(Clone, Debug)]
pub enum State {
    /// All its objects are known.
    Rendered(Rendered),
    /// Only some objects could be rendered, for this reason.
    Partial(Rendered, EcoString),
    /// No object could be rendered, for this reason.
    Opaque(EcoString),
    /// Flux will fail to build it; see [`Component::problems`]. Contains the known objects that
    /// it would otherwise apply.
    Failed(Rendered),
}

/// The objects of a rendered component.
#[derive(Clone, Debug, Default)]
pub struct Rendered {
    /// The objects in the renderer's output order.
    pub objects: Vec<Arc<Object>>,
}

impl Component {
    /// Returns the known objects, including those that a failed component would apply.
    pub fn objects(&self) -> &[Arc<Object>] {
        match &self.state {
            State::Rendered(objects) | State::Partial(objects, _) | State::Failed(objects) => {
                &objects.objects
            }
            State::Opaque(_) => &[],
        }
    }

    /// Returns the span of the Flux object, or [`Span::NONE`] if it has no manifest.
    pub fn span(&self) -> Span {
        self.object.as_ref().map_or(Span::NONE, |o| o.node.span)
    }

    /// Whether all its objects are known.
    pub fn is_rendered(&self) -> bool {
        matches!(self.state, State::Rendered(_))
    }
}
