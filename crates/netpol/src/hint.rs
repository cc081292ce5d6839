//! Recognises settings that suggest traffic out of the cluster, without being an address for certain.

use std::net::Ipv4Addr;

/// Common public and private top-level domains, other than those of countries.
const DOMAINS: &str = "com net org edu gov mil int info biz app dev cloud tech xyz online site \
    email services systems network host link pro aws goog google azure arpa internal intranet \
    corp lan home local localdomain private example";

/// File extensions of two letters that are no top-level domain.
const EXTENSIONS: &str = "js ts rb go db gz xz cs kt ex hs pb ui rc";

/// File extensions that are also the domain of a country.
const AMBIGUOUS: &str = "sh py pl pm rs md so cc tf ml mk cf in ps pt bz";

/// The first labels of Java packages.
const PACKAGE_ROOTS: &str = "com org net io java javax";

/// Words in the names of the settings of cloud SDKs, whose endpoints are built in.
const CLOUD_WORDS: &str = "aws s3 sqs sns dynamodb azure gcp gcs gcloud cloudsdk bucket";

/// Such settings that have no word of their own.
const CLOUD_NAMES: [&str; 2] = ["google_cloud", "google_application_credentials"];

fn lists(list: &str, word: &str) -> bool {
    // `contains` is vectorised, and most words are in no list.
    list.contains(word) && list.split(' ').any(|it| it == word)
}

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
            && (label.bytes()).all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
    };
    let is_country = last.len() == 2
        && last.bytes().all(|byte| byte.is_ascii_lowercase())
        && !lists(EXTENSIONS, last)
        && (rest.contains('.') || !lists(AMBIGUOUS, last));
    let first = rest.split('.').next().unwrap_or_default();
    let is_package = lists(PACKAGE_ROOTS, first) && last != "com";
    let is_version = rest.contains('.')
        && (rest.trim_start_matches('v').bytes()).all(|byte| matches!(byte, b'0'..=b'9' | b'.'));
    (is_country || lists(DOMAINS, last))
        && rest.split('.').all(is_label)
        && !(is_package || is_version || name.ends_with("cluster.local"))
}

/// Whether the name of a variable or flag is that of a setting of a cloud SDK.
pub(crate) fn is_cloud_setting(key: &str) -> bool {
    let key = key.to_ascii_lowercase().replace(['-', '.'], "_");
    key.split('_').any(|word| lists(CLOUD_WORDS, word))
        || CLOUD_NAMES.iter().any(|name| key.contains(name))
}
