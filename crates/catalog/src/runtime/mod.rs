//! What controllers do to objects after they are applied. Each file is a table and its lookup.

mod contested;
mod load_balancers;
mod routes;
mod side_effects;
mod volumes;

pub use contested::{CA_INJECTORS, CA_TARGETS, SCALERS, Scaler};
pub use load_balancers::{ADDRESS_POOLS, AddressRequest, requested_addresses, sharing_key};
pub use routes::{EXCLUSIVE_INGRESS_WEBHOOKS, ingress_variant};
pub use side_effects::{RUNTIME_POD_LABELS, may_create_workloads, may_generate};
pub use volumes::attaches_to_one_node;
