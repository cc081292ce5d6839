//! Recognises the placeholders of a template, which its setup replaces before Flux sees them.

/// Words that ask the reader to replace them, without their separators.
const REQUESTS: [&str; 11] = [
    "changeme",
    "placeholder",
    "replaceme",
    "youraccount",
    "yourcluster",
    "yourdomain",
    "yourgit",
    "yourname",
    "yourorg",
    "yourrepo",
    "youruser",
];

/// Whether a value that is invalid, or names nothing, looks like `<name>`, `{{ name }}`,
/// `CLUSTER_NAME` or `change-me`. Valid values have such parts too, so it decides nothing alone.
pub fn has_placeholder(text: &str) -> bool {
    has_evident_placeholder(text) || has_constant(text)
}

/// Whether the URL of a source has a placeholder.
pub fn is_template_url(url: &str) -> bool {
    // Projects and repositories do have names like `K8S_CONFIG`, unlike hosts and owners.
    let address = url.split_once("://").map_or(url, |(_, address)| address);
    let mut host_and_owner = address.split('/').take(2);
    has_evident_placeholder(url) || host_and_owner.any(has_constant)
}

fn has_evident_placeholder(text: &str) -> bool {
    let encloses = |open: &str, close: &str| {
        let rest = text.split_once(open).map(|(_, rest)| rest);
        rest.is_some_and(|rest| rest.find(close).is_some_and(|length| length > 0))
    };
    let letters = text.replace(['-', '_'], "").to_ascii_lowercase();
    encloses("<", ">")
        || encloses("{{", "}}")
        || encloses("__", "__")
        || REQUESTS.iter().any(|word| letters.contains(word))
}

/// Whether a word is like `REPO_PREFIX`, and is no variable that Flux or a shell substitutes.
fn has_constant(text: &str) -> bool {
    let is_in_word = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '$' | '{');
    text.split(|c| !is_in_word(c)).any(|word| {
        word.contains('_')
            && word.starts_with(|c: char| c.is_ascii_uppercase())
            && !word.contains(|c: char| c.is_ascii_lowercase())
    })
}
