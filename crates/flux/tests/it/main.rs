//! Integration tests that render small in-memory repositories.

#![cfg(test)]

mod entrypoints;
mod helm_releases;
mod layering;
mod recursion;
mod sources;
mod support;
mod tags;
mod values;
