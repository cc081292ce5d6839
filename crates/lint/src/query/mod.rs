//! Questions about an entrypoint, a change or a cluster. They return data, and report nothing.

pub(crate) mod added_strings;
pub(crate) mod affinity;
pub(crate) mod assertion;
pub(crate) mod cascade;
pub(crate) mod change;
pub(crate) mod change_set;
pub(crate) mod cluster;
pub(crate) mod connections;
pub(crate) mod counterparts;
pub(crate) mod dependents;
pub(crate) mod embedded;
pub(crate) mod field_type;
pub(crate) mod ingress;
pub(crate) mod installed;
pub(crate) mod kustomizations;
pub(crate) mod namespaces;
pub(crate) mod near_misses;
pub(crate) mod platforms;
pub(crate) mod rbac;
pub(crate) mod rejected;
pub(crate) mod services;
pub(crate) mod setting;
pub(crate) mod storage;
pub(crate) mod syntax;
pub(crate) mod usage;
pub(crate) mod values_location;
