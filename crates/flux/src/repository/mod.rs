//! Searches the files of the repository: which ones the builds read, and what the others reveal
//! about the bootstrap. Nothing is executed.

pub(crate) mod build_inputs;
pub(crate) mod evidence;
pub(crate) mod files;
pub(crate) mod helmfile;
pub(crate) mod mount;
pub(crate) mod provisioning;
pub(crate) mod tenant;
pub(crate) mod tenant_names;
pub(crate) mod unreached;
