//! Records what a cluster has outside Git, for `fluxlint externals`.

mod collect;
mod identity;
mod inventory;
mod item;
mod ownership;
mod sanitize;
mod scope;
mod select;
