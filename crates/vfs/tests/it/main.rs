//! Integration tests.
#![cfg(test)]

#[cfg(feature = "git")]
mod commit;
mod disk;
