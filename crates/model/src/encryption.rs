//! The keys for which a file is encrypted.

use ecow::EcoString;

/// The public identifiers of the keys in a `sops` block.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Recipients {
    /// The key groups. Any key of a group decrypts that group's share of the data key.
    pub groups: Vec<Vec<EcoString>>,
    /// The number of shares that decryption requires.
    pub threshold: usize,
    /// The values that are encrypted for them: each initialization vector, with the keys above it.
    pub values: Vec<(EcoString, EcoString)>,
}
