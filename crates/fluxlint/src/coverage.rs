//! What a run did not check.

use engine::{Analysis, ShardInfo, Snapshot};
use report::internal::Coverage;

/// Returns the gaps of an analysis.
pub fn of_analysis(analysis: &Analysis) -> Coverage {
    let graphs = analysis.graphs().iter().map(|graph| graph.linked());
    let coverage = Coverage::of_analysis(graphs.zip(analysis.results()));
    decided(coverage, analysis.snapshot())
}

/// Returns the gaps of a rendering.
pub fn of_snapshot(snapshot: &Snapshot) -> Coverage {
    decided(Coverage::of_rendering(snapshot.entrypoints()), snapshot)
}

/// Another shard may reach the files that this one does not.
fn decided(coverage: Coverage, snapshot: &Snapshot) -> Coverage {
    if snapshot.shard().is_some_and(ShardInfo::defers_files) {
        coverage.without_files()
    } else {
        coverage.with_reach(snapshot.repository())
    }
}
