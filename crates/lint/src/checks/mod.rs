//! Checks that several rules share, or that are too large for the file of their rule.

pub(crate) mod added_strings;
pub(crate) mod alerting;
pub(crate) mod broken_reference;
pub(crate) mod container_contract;
pub(crate) mod encryption;
pub(crate) mod facts;
pub(crate) mod flux_fields;
pub(crate) mod flux_installation;
pub(crate) mod images;
pub(crate) mod missing_input;
pub(crate) mod new_key;
pub(crate) mod operator_validation;
pub(crate) mod refusals;
pub(crate) mod removal;
pub(crate) mod stored_data;
pub(crate) mod sync_path;
pub(crate) mod template;
pub(crate) mod updates;
pub(crate) mod validation_pass;
pub(crate) mod values;
