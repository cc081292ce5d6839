//! Three-valued logic, in which `None` is unknown.

pub(crate) fn any(results: impl IntoIterator<Item = Option<bool>>) -> Option<bool> {
    let mut is_known = true;
    for result in results {
        if result == Some(true) {
            return result;
        }
        is_known &= result.is_some();
    }
    is_known.then_some(false)
}

pub(crate) fn all(results: impl IntoIterator<Item = Option<bool>>) -> Option<bool> {
    any(results.into_iter().map(|it| it.map(|it| !it))).map(|it| !it)
}

/// Turns a match into a possible one.
pub(crate) fn perhaps(result: Option<bool>) -> Option<bool> {
    result.filter(|it| !it)
}
