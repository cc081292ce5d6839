//! The results on disk. Only the build of the program that wrote them reads them.

use std::sync::Arc;

use ecow::EcoString;
use flux::internal::{Digest, Inputs, Share};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use super::{check, review};
use crate::render::build_store::DiskStore;

/// The number of results that are kept for one entrypoint, such as for several branches.
const MAX_ENTRIES: usize = 3;

/// The result of an entrypoint, with the conditions under which it is valid.
#[derive(Serialize, Deserialize)]
pub(super) struct Entry {
    pub inputs: Inputs,
    /// The paths of the community schemas that it needs.
    pub schemas: Vec<String>,
    /// Confirms the inputs that are in the repository.
    pub files: Digest,
    /// Confirms all inputs.
    pub contents: Digest,
    /// Confirms all inputs, and the context.
    pub context: Digest,
    #[serde(serialize_with = "write_share", deserialize_with = "read_share")]
    pub share: Arc<Share>,
    /// Whether the redactor learns secrets from its objects that its files do not show.
    pub has_derived_secrets: bool,
    /// The results of the entrypoints that are known to have none of those secrets.
    pub clean_results: Vec<Digest>,
    pub check: check::Facts,
    pub review: review::Facts,
    /// What the command reports about it.
    pub result: Value,
}

impl Entry {
    pub fn digest_of_result(&self) -> Digest {
        Digest::of(self.result.to_string())
    }
}

fn write_share<S: Serializer>(share: &Share, serializer: S) -> Result<S::Ok, S::Error> {
    share.serialize(serializer)
}

fn read_share<'a, D: Deserializer<'a>>(deserializer: D) -> Result<Arc<Share>, D::Error> {
    Share::deserialize(deserializer).map(Arc::new)
}

/// The entries of the runs with one key. Each entrypoint has a file with one entry on each line.
pub(super) struct Store {
    disk: Arc<DiskStore>,
    key: Digest,
}

impl Store {
    pub fn new(disk: Arc<DiskStore>, key: Digest) -> Self {
        Store { disk, key }
    }

    /// Returns the entrypoints of the last run.
    pub fn entrypoints(&self) -> Vec<String> {
        serde_json::from_slice(&self.disk.read_record(&self.key.0)).unwrap_or_default()
    }

    pub fn set_entrypoints(&self, paths: &[&EcoString]) {
        let paths = Vec::from_iter(paths.iter().map(ToString::to_string));
        if paths != self.entrypoints() {
            self.disk
                .write_record(&self.key.0, Value::from(paths).to_string().as_bytes());
        }
    }

    /// Returns the first entry of an entrypoint that `accept` does, newest first.
    pub fn find<T>(&self, entrypoint: &str, accept: impl Fn(Entry) -> Option<T>) -> Option<T> {
        let text = self.read(entrypoint);
        text.lines()
            .find_map(|line| accept(serde_json::from_str(line.split_once('\t')?.1).ok()?))
    }

    /// Adds an entry, in place of one with the same `contents`.
    pub fn add(&self, entrypoint: &str, entry: &Entry) {
        let (label, old) = (format!("{:x?}\t", entry.contents.0), self.read(entrypoint));
        let mut text = label.clone() + &serde_json::to_string(entry).unwrap_or_default();
        for line in old
            .lines()
            .filter(|it| !it.starts_with(&label))
            .take(MAX_ENTRIES - 1)
        {
            text.extend(["\n", line]);
        }
        self.disk
            .write_record(&self.key_of(entrypoint), text.as_bytes());
    }

    fn read(&self, entrypoint: &str) -> String {
        String::from_utf8(self.disk.read_record(&self.key_of(entrypoint))).unwrap_or_default()
    }

    fn key_of(&self, entrypoint: &str) -> [u8; 32] {
        Digest::of((self.key, entrypoint)).0
    }
}
