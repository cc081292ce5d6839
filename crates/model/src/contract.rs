//! The contracts that come with a component.

use std::sync::Arc;

use config::contract::Contract;
use ecow::EcoString;
use yaml::Span;

/// A contract and the objects that it describes.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct AttachedContract {
    /// The name of the file in the source map.
    pub file: EcoString,
    /// The content.
    pub contract: Result<Arc<Contract>, config::Error>,
    /// The objects, by index in [`Component::objects`](crate::Component::objects).
    pub objects: Vec<usize>,
    /// The image that the contract is attached to, as written in the manifest.
    pub image: Option<EcoString>,
    /// The reference to the chart, source or image, if the file is not in the repository.
    pub reference: Option<Span>,
}

impl AttachedContract {
    /// Creates a contract from a file of the repository, without objects.
    pub fn new(file: EcoString, contract: Result<Arc<Contract>, config::Error>) -> Self {
        AttachedContract {
            file,
            contract,
            objects: Vec::new(),
            image: None,
            reference: None,
        }
    }
}
