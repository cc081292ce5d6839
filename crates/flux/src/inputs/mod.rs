//! What the caller supplies: settings, the content of external sources, and other renderers.

pub(crate) mod engine;
pub(crate) mod mirror;
pub(crate) mod records;
pub(crate) mod settings;
