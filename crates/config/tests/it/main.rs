//! Integration tests.

#![cfg(test)]

mod contract;
mod docs;
mod parse;
mod permanent;
mod switching;
mod updates;
