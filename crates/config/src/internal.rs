//! Items for the other crates of fluxlint. They can change in any release.

use std::fmt;
use std::marker::PhantomData;
use std::ops::Deref;

use serde::de::{Deserialize, DeserializeOwned, Deserializer, SeqAccess, Visitor};
use yaml::SourceMap;

use crate::Error;
pub use crate::configuration::Configuration;
use crate::decode::{Decoder, ONE_OR_MANY};
use crate::file::single_document;
pub use crate::record::Record;
pub use crate::rule_lists::KnownRule;
pub use crate::updates::{Gated, UpdateSize};

/// The record of what one cluster has outside Git.
pub mod record {
    pub use crate::record::*;
}

/// Parses one of fluxlint's own files, and adds it to `sources`. Returns `None` if it is empty.
///
/// # Errors
///
/// As for [`crate::Config::parse`].
pub fn parse<T: DeserializeOwned>(
    name: &str,
    text: &str,
    sources: &SourceMap,
) -> Result<Option<T>, Error> {
    single_document(text, sources.add(name, text))
        .and_then(|node| node.map(|node| T::deserialize(Decoder(&node))).transpose())
        .map_err(|error| error.explain_whitespace(sources))
}

/// A list, for which a single value is accepted too.
#[derive(Clone, Debug, PartialEq)]
pub struct Many<T>(pub Vec<T>);

impl<T> Default for Many<T> {
    fn default() -> Self {
        Many(Vec::new())
    }
}

impl<T> Deref for Many<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.0
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Many<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_tuple_struct(ONE_OR_MANY, 1, Either(PhantomData))
    }
}

struct Either<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for Either<T> {
    type Value = Many<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value, or a list of values")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Many<T>, A::Error> {
        let mut all = Vec::new();
        while let Some(item) = items.next_element()? {
            all.push(item);
        }
        Ok(Many(all))
    }

    fn visit_some<D: Deserializer<'de>>(self, one: D) -> Result<Many<T>, D::Error> {
        Ok(Many(vec![T::deserialize(one)?]))
    }
}
