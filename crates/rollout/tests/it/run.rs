//! Messages, timers and special cases of a run. The simulation covers ordering.

use std::time::Duration;

use rollout::Phase;
use rollout::deploy::{Event, Limits, Readiness, Run};

use crate::common::{graph, node};

fn at(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// Returns a run of `first` and its dependent, after the first request has completed.
fn pair(first: &str, readiness: Readiness) -> Run {
    let graph = graph([node(&format!("{first} a"), &[]), node("v1 Pod b", &["a"])]);
    let mut run = Run::for_graph(
        &graph,
        Limits {
            concurrency: 4,
            timeout: at(60),
        },
    );
    assert_eq!(run.poll(at(0)), Some(0));
    run.handle(0, Event::Completed(readiness), at(1));
    run
}

#[test]
fn a_timeout_names_the_cause_and_the_dependents() {
    let mut run = pair("v1 Secret", Readiness::Pending("absent".into()));
    run.handle(
        0,
        Event::Observed(Readiness::Pending("missing keys: x".into())),
        at(50),
    );
    assert!(run.poll(at(59)).is_none() && !run.is_finished());
    assert!(run.poll(at(60)).is_none() && run.is_finished());
    assert_eq!(
        run.status(0).message,
        "timed out after 60s: missing keys: x; required by Pod/b"
    );
    assert_eq!(run.status(1).message, "blocked by Secret/a");
}

#[test]
fn unproven_objects_get_a_grace_period() {
    let unproven = || Readiness::Unproven("no status".into());
    let mut run = pair("a.io/v1 Thing", unproven());
    run.handle(0, Event::Observed(unproven()), at(2));
    assert_eq!([run.poll(at(2)), run.poll(at(3))], [None, Some(1)]);
    assert_eq!(run.status(0).message, "readiness is unproven: no status");
    run.handle(1, Event::Completed(Readiness::Ready), at(7));
    let path: Vec<_> = run
        .critical_path()
        .iter()
        .map(|step| step.started..step.ready)
        .collect();
    assert_eq!(path, [at(0)..at(3), at(3)..at(7)]);

    let mut run = pair("a.io/v1 Thing", unproven());
    run.handle(0, Event::Observed(Readiness::Pending(String::new())), at(2));
    assert_eq!(run.poll(at(10)), None);
}

#[test]
fn a_completed_job_is_not_repeated() {
    let mut run = pair("batch/v1 Job", Readiness::Ready);
    run.handle(0, Event::Vanished, at(1));
    assert_eq!(run.poll(at(1)), Some(1));
}

#[test]
fn restarts_are_bounded() {
    let mut run = pair("v1 Secret", Readiness::Ready);
    for expected in [Some(0), Some(0), Some(0), None] {
        run.handle(0, Event::Vanished, at(1));
        assert_eq!(run.poll(at(1)), expected);
        run.handle(0, Event::Completed(Readiness::Ready), at(1));
    }
    assert!(run.is_finished() && !run.succeeded());
}

#[test]
fn an_object_is_not_recreated_after_its_dependency_fails() {
    let mut run = pair("v1 Pod", Readiness::Ready);
    run.poll(at(1));
    run.handle(1, Event::Completed(Readiness::Ready), at(1));
    run.handle(0, Event::Observed(Readiness::Failed(String::new())), at(2));
    run.handle(1, Event::Vanished, at(3));
    assert_eq!(run.status(1).phase, Phase::Skipped);
    assert!(run.is_finished());
}
