//! Integration tests of baselines and fingerprints.

#![cfg(test)]

mod fingerprints;
mod matching;
