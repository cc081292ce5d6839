//! `cargo xtask helm-data`: extracts the default capabilities from Helm's library.

use harness::args::Args;
use harness::oracle::Pool;
use harness::paths;
use serde_json::{Value, json};

/// Writes `crates/helm/data/capabilities.txt`.
pub fn run(args: Args) -> Result<(), String> {
    args.done()?;
    let answer: Value = Pool::helm()?.send_as(&json!({"op": "capabilities"}))?;
    let text = table(&answer["output"]).ok_or("the response contains no capabilities")?;
    let path = paths::root().join("crates/helm/data/capabilities.txt");
    std::fs::write(&path, text).map_err(|e| format!("{}: {e}", path.display()))
}

/// Formats the Kubernetes version, then one API version per line in Helm's order.
fn table(output: &Value) -> Option<String> {
    let kubernetes = output["KubeVersion"]["Version"].as_str()?;
    let mut text = format!("kubernetes {kubernetes}\n");
    for version in output["APIVersions"].as_array()? {
        text.push_str(version.as_str()?);
        text.push('\n');
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_capabilities() {
        let output = json!({"KubeVersion": {"Version": "v1.36.0"}, "APIVersions": ["v1"]});
        assert_eq!(table(&output).as_deref(), Some("kubernetes v1.36.0\nv1\n"));
        assert_eq!(table(&Value::Null), None);
    }
}
