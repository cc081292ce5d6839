//! SSH keys from Secrets in the repository.

use std::fmt;
use std::sync::Arc;

use ecow::EcoString;

/// A private key and its trusted hosts, from the Secret of a GitRepository.
#[derive(Clone, PartialEq, Eq)]
pub struct SshKey {
    /// The key in PEM or OpenSSH form (`identity`).
    pub identity: Arc<[u8]>,
    /// The only hosts that are trusted (`known_hosts`).
    pub known_hosts: Arc<[u8]>,
    /// The passphrase of the key (`password`).
    pub passphrase: Option<EcoString>,
    /// The origin of the key, for messages.
    pub whence: EcoString,
}

/// Omits the key and the passphrase.
impl fmt::Debug for SshKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SshKey({})", self.whence)
    }
}
