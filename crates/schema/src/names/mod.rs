//! Recognition of misspelled names where no schema or definition decides.

pub(crate) mod correction;
pub(crate) mod dictionary;
pub(crate) mod outline;
pub(crate) mod survey;
