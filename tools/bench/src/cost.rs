//! Sums and prints the resource usage of processes.

use std::time::Duration;

use harness::process::{Run, median};

/// The total resource usage of sequential processes.
#[derive(Clone, Copy, Default)]
pub struct Cost {
    pub wall: Duration,
    pub cpu: Duration,
    /// The highest peak memory, in bytes.
    pub peak: u64,
    /// The number of failed processes.
    pub failed: usize,
}

impl Cost {
    /// Sums the times of the runs.
    pub fn of(runs: &[Run]) -> Cost {
        let mut cost = Cost::default();
        for run in runs {
            cost.wall += run.wall;
            cost.cpu += run.cpu;
            cost.peak = cost.peak.max(run.peak);
            cost.failed += usize::from(run.code != Some(0));
        }
        cost
    }

    /// Returns the medians of the times, and the largest peak.
    pub fn typical(costs: &[Cost]) -> Cost {
        Cost {
            wall: median(costs.iter().map(|cost| cost.wall).collect()),
            cpu: median(costs.iter().map(|cost| cost.cpu).collect()),
            peak: costs.iter().map(|cost| cost.peak).max().unwrap_or(0),
            failed: costs.iter().map(|cost| cost.failed).max().unwrap_or(0),
        }
    }

    /// Returns how many times as long as `other` this took.
    pub fn ratio(&self, other: &Cost) -> f64 {
        self.wall.as_secs_f64() / other.wall.as_secs_f64().max(f64::EPSILON)
    }

    /// Prints one row of a table.
    pub fn print(&self, what: &str, remark: &str) {
        println!(
            "    {what:<34} {:>8.0} ms (cpu {:>6.0} ms, peak {:>4.0} MiB)  {remark}",
            self.wall.as_secs_f64() * 1e3,
            self.cpu.as_secs_f64() * 1e3,
            self.peak as f64 / f64::from(1 << 20),
        );
    }
}
