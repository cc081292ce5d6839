//! Integration tests.
#![cfg(test)]

#[cfg(feature = "git")]
mod case;
#[cfg(feature = "git")]
mod commit;
mod disk;
