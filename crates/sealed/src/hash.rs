//! Content hashes.

use sha2::{Digest, Sha256};

/// Hashes a sequence of byte strings: the first 160 bits of SHA-256 in hexadecimal, which fit
/// into a label value.
pub fn content_hash(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> String {
    let mut hasher = Sha256::new();
    for part in parts {
        hasher.update((part.as_ref().len() as u64).to_be_bytes());
        hasher.update(part);
    }
    let digest = hasher.finalize();
    let nibbles = digest
        .iter()
        .take(20)
        .flat_map(|byte| [byte >> 4, byte & 15]);
    nibbles
        .filter_map(|nibble| char::from_digit(nibble.into(), 16))
        .collect()
}
