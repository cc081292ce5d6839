//! Integration tests of baselines and fingerprints.

mod fingerprints;
mod matching;
