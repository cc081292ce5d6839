//! Input format detection.

/// The format of an input file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InputFormat {
    /// Kubernetes objects, as JSON or YAML.
    Dump,
    /// Prometheus' text format.
    Metrics,
    /// A mapping of components to durations.
    List,
}

/// The reconciliation duration metric of kustomize-controller and helm-controller.
pub(crate) const METRIC: &str = "gotk_reconcile_duration_seconds";

/// The number of lines inspected to distinguish metrics from YAML.
const SNIFF_LINES: usize = 200;

/// Returns whether `text` looks like JSON.
pub(crate) fn is_json(text: &str) -> bool {
    text.trim_start().starts_with(['{', '['])
}

/// Returns whether `text` looks like Prometheus metrics. Sample lines are not YAML mappings,
/// and `# TYPE` comments are rare elsewhere.
pub(crate) fn is_metrics(text: &str) -> bool {
    let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    lines.by_ref().take(SNIFF_LINES).any(|line| {
        line.starts_with("# TYPE ") || line.starts_with("# HELP ") || line.starts_with(METRIC)
    })
}

/// Returns whether `text` is the default table output of `kubectl get`.
pub(crate) fn is_table(text: &str) -> bool {
    let head = text.lines().find(|line| !line.trim().is_empty());
    head.is_some_and(|head| {
        let mut columns = head.split_whitespace();
        let first = columns.next();
        matches!(first, Some("NAMESPACE" | "NAME")) && columns.any(|c| matches!(c, "AGE" | "READY"))
    })
}
