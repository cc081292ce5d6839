//! The version of a program, as far as a tag states it.

use std::fmt;

use serde::Deserialize;

use crate::controllers::{Range, Release};
use crate::versions::numbers;

/// A number that is later than that of any release.
const NEWEST: u64 = 99_999;

/// The leading numbers of a version. A short one, such as `17`, stands for its newest release.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Version(pub Vec<u64>);

impl TryFrom<String> for Version {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        numbers(&text)
            .map(Version)
            .ok_or_else(|| format!("invalid version `{text}`: write it as in \"8.0\""))
    }
}

impl Version {
    /// Reads the start of a tag. The number in `alpine3.22` is not the program's.
    pub fn parse(tag: &str) -> Option<Version> {
        let tag = tag.trim_start_matches('v');
        if !tag.starts_with(|c: char| c.is_ascii_digit()) {
            return None;
        }
        numbers(tag).map(Version)
    }

    /// Returns the index of the first number that both have, and in which they differ.
    pub fn difference(&self, other: &Version) -> Option<usize> {
        self.0.iter().zip(&other.0).position(|(a, b)| a != b)
    }

    /// Whether it is certainly earlier. Neither of `8` and `8.0` is.
    pub fn is_before(&self, other: &Version) -> bool {
        self.difference(other)
            .is_some_and(|at| self.0[at] < other.0[at])
    }

    pub fn is_in(&self, range: &Range) -> bool {
        let mut newest = self.clone();
        newest.0.resize(3, NEWEST);
        Release::of_image(&newest.to_string()).is_some_and(|it| it.is_in(range, None))
    }

    pub fn truncated(&self, length: usize) -> Version {
        Version(self.0.iter().copied().take(length).collect())
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let numbers: Vec<String> = self.0.iter().map(u64::to_string).collect();
        f.write_str(&numbers.join("."))
    }
}
