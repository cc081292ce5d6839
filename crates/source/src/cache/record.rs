//! Cache records, which map keys to blobs.

use std::collections::BTreeMap;

use ecow::EcoString;
use serde::{Deserialize, Serialize};

use super::{Digest, now, stored_key};

/// Metadata about a blob, such as its commit or HTTP validators.
pub type Facts = BTreeMap<String, String>;

/// A cache entry for a fetched item.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// The cache key.
    pub key: EcoString,
    /// The digest of the blob.
    pub digest: Digest,
    /// The time of the fetch, in milliseconds since the Unix epoch.
    pub fetched: u64,
    /// Additional metadata.
    pub facts: Facts,
}

/// The on-disk format.
#[derive(Serialize, Deserialize)]
struct Stored {
    key: String,
    sha256: String,
    fetched: u64,
    #[serde(default)]
    facts: Facts,
}

impl Record {
    /// Creates a record with the current time.
    pub fn new(key: &str, digest: Digest, facts: Facts) -> Self {
        Record {
            key: key.into(),
            digest,
            fetched: now(),
            facts,
        }
    }

    /// Parses the on-disk format. Returns `None` for any other data.
    pub(super) fn read(bytes: &[u8]) -> Option<Record> {
        let written: Stored = serde_json::from_slice(bytes).ok()?;
        Some(Record {
            digest: Digest::parse(&written.sha256)?,
            key: written.key.into(),
            fetched: written.fetched,
            facts: written.facts,
        })
    }

    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let written = Stored {
            key: stored_key(&self.key),
            sha256: self.digest.hex().into(),
            fetched: self.fetched,
            facts: self.facts.clone(),
        };
        // Serializing strings and integers cannot fail.
        serde_json::to_vec(&written).unwrap_or_default()
    }
}
