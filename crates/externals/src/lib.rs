//! Records what a cluster has outside Git, for `fluxlint externals`.

mod inventory;
mod item;
mod sanitize;
