//! Integration tests that render small in-memory repositories.

#![cfg(test)]

mod capabilities;
mod discovery;
mod entrypoints;
mod flux_changes;
mod helm_releases;
mod layering;
mod manual_roots;
mod readings;
mod recursion;
mod resource_sets;
mod reuse;
mod sources;
mod support;
mod tags;
mod values;
mod words;
