//! Source objects: their URLs, file filters and credentials.

pub(crate) mod definition;
pub(crate) mod introduction;

use ecow::EcoString;

/// Describes the first unknown value or unsubstituted variable in the parts of a reference. The
/// result is a noun phrase for use in messages.
pub(crate) fn unsettled<'a>(
    texts: impl IntoIterator<Item = &'a EcoString>,
) -> Option<&'static str> {
    texts.into_iter().find_map(|text| {
        if yaml::unknown::contains(text) {
            Some("a value that no file tells")
        } else {
            // `${` is not valid in a URL or version.
            text.contains("${")
                .then_some("a variable that nothing replaces")
        }
    })
}
