//! Checks the form of a data key that is encrypted with age.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

const BEGIN: &str = "-----BEGIN AGE ENCRYPTED FILE-----";
const END: &str = "-----END AGE ENCRYPTED FILE-----";

/// The length of a full line of the armor. A shorter body is a sample.
const LINE_LENGTH: usize = 64;

/// The length of 32 bytes in base64: a MAC, a public share or a wrapped key.
const FIELD_LENGTH: usize = 43;

/// The length of the nonce, the data key and its tag.
const PAYLOAD_LENGTH: usize = 16 + 32 + 16;

/// Whether an `enc` field has lost or gained a part, so that no identity decrypts it.
pub(super) fn is_damaged(armor: &str) -> bool {
    armor.lines().any(|line| line.len() == LINE_LENGTH)
        && !decode(armor).is_some_and(|file| is_complete(&file))
}

fn decode(armor: &str) -> Option<Vec<u8>> {
    let body = armor.trim().strip_prefix(BEGIN)?.strip_suffix(END)?;
    STANDARD
        .decode(String::from_iter(body.split_whitespace()))
        .ok()
}

fn is_complete(file: &[u8]) -> bool {
    const FOOTER: &[u8] = b"\n--- ";
    let Some(end) = file.windows(FOOTER.len()).position(|it| it == FOOTER) else {
        return false;
    };
    let (header, rest) = file.split_at(end);
    let Some(stanza) = header.strip_prefix(b"age-encryption.org/v1\n-> ") else {
        return false;
    };

    // The stanzas of SSH keys and plugins vary in length.
    let native = stanza.strip_prefix(b"X25519 ");
    native.is_none_or(|fields| fields.len() > 2 * FIELD_LENGTH)
        && rest.len() == FOOTER.len() + FIELD_LENGTH + 1 + PAYLOAD_LENGTH
}
