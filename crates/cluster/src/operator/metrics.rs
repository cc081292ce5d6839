//! Metrics in the Prometheus text format.

use std::collections::BTreeMap;
use std::time::Duration;

/// The state of this replica.
#[derive(Default)]
pub(super) struct Metrics {
    pub is_leader: bool,
    /// Whether the last attempt to list Activations succeeded.
    pub is_connected: bool,
    /// By namespace and name, which need no escaping as label values.
    pub activations: BTreeMap<(String, String), ActivationMetrics>,
}

/// The totals of one Activation.
#[derive(Default)]
pub(super) struct ActivationMetrics {
    pub is_ready: bool,
    pub runs: u32,
    pub failures: u32,
    pub consecutive_failures: u32,
    pub corrected: usize,
    pub duration: Duration,
}

impl ActivationMetrics {
    /// Counts a finished reconciliation.
    pub fn record(&mut self, is_ready: bool, duration: Duration) {
        self.is_ready = is_ready;
        self.runs += 1;
        self.failures += u32::from(!is_ready);
        self.consecutive_failures = if is_ready {
            0
        } else {
            self.consecutive_failures + 1
        };
        self.duration += duration;
    }
}

impl Metrics {
    /// Renders all metrics.
    pub fn render(&self) -> String {
        [
            header(
                "fluxlint_operator_leader",
                "Whether this replica is the leader.",
            ),
            format!("fluxlint_operator_leader {}\n", u8::from(self.is_leader)),
            self.family("ready", "Whether the last reconciliation succeeded.", |m| {
                m.is_ready.into()
            }),
            self.family("reconciliations_total", "Finished reconciliations.", |m| {
                m.runs.into()
            }),
            self.family("failures_total", "Failed reconciliations.", |m| {
                m.failures.into()
            }),
            self.family(
                "reconciliation_seconds_total",
                "Time spent reconciling.",
                |m| m.duration.as_secs_f64(),
            ),
            self.family(
                "drift_corrections_total",
                "Objects restored after drift.",
                |m| m.corrected as f64,
            ),
        ]
        .concat()
    }

    fn family(&self, suffix: &str, help: &str, value: fn(&ActivationMetrics) -> f64) -> String {
        let family = format!("fluxlint_activation_{suffix}");
        let mut text = header(&family, help);
        for ((namespace, name), metrics) in &self.activations {
            let value = value(metrics);
            text += &format!("{family}{{namespace=\"{namespace}\",name=\"{name}\"}} {value}\n");
        }
        text
    }
}

fn header(family: &str, help: &str) -> String {
    let kind = if family.ends_with("_total") {
        "counter"
    } else {
        "gauge"
    };
    format!("# HELP {family} {help}\n# TYPE {family} {kind}\n")
}
