//! Integration tests.

#![cfg(test)]

mod common;
mod firing;
mod pools;
mod reduction;
mod reference;
mod repair;
mod timing;
