//! The kinds that kustomize sorts first and last.

/// Generates one line per kind, in order: `first` or `last`, kind.
pub fn table(go: &str) -> Result<String, String> {
    let first = list(go, "var orderFirst = []string{").ok_or("no first kinds")?;
    let last = list(go, "var orderLast = []string{").ok_or("no last kinds")?;
    let rows = |place: &str, kinds: Vec<&str>| -> String {
        kinds
            .iter()
            .map(|kind| format!("{place}\t{kind}\n"))
            .collect()
    };
    Ok(rows("first", first) + &rows("last", last))
}

/// Returns the string literals between a declaration and its closing brace.
fn list<'a>(go: &'a str, declaration: &str) -> Option<Vec<&'a str>> {
    let (_, rest) = go.split_once(declaration)?;
    let (body, _) = rest.split_once('}')?;
    Some(body.split('"').skip(1).step_by(2).collect())
}
