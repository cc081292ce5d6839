//! Integration tests.

mod common;
mod firing;
mod pools;
mod reduction;
mod timing;
