//! What controllers do to objects after they are applied.

mod contested;
mod load_balancers;
mod routes;
mod side_effects;
pub(crate) mod tables;
mod traffic;
mod volumes;

#[allow(deprecated)]
pub use crate::compat::{ADDRESS_POOLS, CA_INJECTORS, EXCLUSIVE_INGRESS_WEBHOOKS};
pub use contested::{CA_TARGETS, SCALERS, Scaler};
pub use load_balancers::{AddressRequest, requested_addresses, sharing_key};
pub use routes::ingress_variant;
pub use side_effects::{RUNTIME_POD_LABELS, may_create_workloads, may_generate};
pub use volumes::attaches_to_one_node;
