//! Recognises settings that suggest traffic out of the cluster, without being an address for certain.

use std::net::Ipv4Addr;

use kubeapi::internal::words::PRIVATE_DOMAINS;

use crate::words::{
    AMBIGUOUS_EXTENSIONS, CLOUD_NAMES, CLOUD_WORDS, DOMAINS, EXTENSIONS, PACKAGE_ROOTS,
};

/// Whether a word looks like a host outside the cluster, and not like a file name, a Java package
/// or a version.
pub(crate) fn is_external_name(word: &str) -> bool {
    let name = word.strip_suffix('.').unwrap_or(word);
    let Some((rest, last)) = name.rsplit_once('.') else {
        return false;
    };
    if let Ok(address) = name.parse::<Ipv4Addr>() {
        // Others cannot be told from a version.
        return address.is_private();
    }

    let is_label = |label: &str| {
        label.starts_with(|c: char| c != '-')
            && label
                .bytes()
                .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
    };
    let is_country = last.len() == 2
        && last.bytes().all(|byte| byte.is_ascii_lowercase())
        && !EXTENSIONS.matches(last)
        && (rest.contains('.') || !AMBIGUOUS_EXTENSIONS.matches(last));

    let first = rest.split('.').next().unwrap_or_default();
    let is_package = PACKAGE_ROOTS.matches(first) && last != "com";
    let is_version = rest.contains('.')
        && rest
            .trim_start_matches('v')
            .bytes()
            .all(|byte| matches!(byte, b'0'..=b'9' | b'.'));
    (is_country || DOMAINS.matches(last) || PRIVATE_DOMAINS.matches(last))
        && rest.split('.').all(is_label)
        && !(is_package || is_version || name.ends_with("cluster.local"))
}

/// Whether the name of a variable or flag is that of a setting of a cloud SDK.
pub(crate) fn is_cloud_setting(key: &str) -> bool {
    let key = key.to_ascii_lowercase().replace(['-', '.'], "_");
    key.split('_').any(|word| CLOUD_WORDS.matches(word)) || CLOUD_NAMES.matches(&key)
}
