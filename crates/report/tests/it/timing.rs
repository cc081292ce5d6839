//! The output of `fluxlint timing`.

use link::{Timeline, Timing, Workers};
use model::ComponentKind;
use report::ScenarioTiming;

use crate::common::with_run;

const MINUTE: u64 = 60_000_000_000;

/// Renders the fixture's timing, after `edit`, as text and as SVG.
fn render(edit: impl FnOnce(&mut Timing)) -> (String, String) {
    with_run(|run| {
        let mut timing = run.judged[0].timing.clone().unwrap();
        edit(&mut timing);
        let scenarios = [ScenarioTiming {
            world: &run.repository.worlds[0],
            scenario: "empty".into(),
            timing: Some(timing),
            changes: vec![],
            before: None,
        }];
        (
            report::timing_text(&scenarios, &run.repository.texts),
            report::timing_svg(&scenarios),
        )
    })
}

#[test]
fn components_with_slack_are_not_marked_critical() {
    let range = link::TimeRange {
        earliest: 0,
        latest: MINUTE,
    };
    let lane = |component, slack| Timeline {
        component,
        start: range,
        applied: range,
        ready: range,
        slack,
        critical: true,
    };
    let (text, svg) = render(|timing| timing.lanes = vec![lane(0, MINUTE), lane(1, 0)]);
    assert_eq!(text.matches("  yes").count(), 1, "{text}");
    assert!(text.contains(" 0s  yes"), "{text}");
    assert_eq!(svg.matches("<rect class=\"critical\"").count(), 1);
}

#[test]
fn an_unbounded_time_is_one_figure_with_its_assumption() {
    let (text, _) = render(|timing| (timing.bound, timing.complete) = (None, true));
    let expected = "\nat most 12m30s if HelmReleases with unlimited retries succeed first time\n";
    assert!(text.contains(expected), "{text}");
}

#[test]
fn queueing_names_the_flag_that_avoids_it() {
    let (text, _) = render(|timing| {
        timing.workers.push(Workers {
            controller: "kustomize-controller",
            kind: ComponentKind::Kustomization,
            workers: 1,
            enough: 3,
            held: 1,
            wait: None,
        });
    });
    let expected = "(1 worker) has no upper bound, because 1 waiting component can occupy every \
                    worker; `--concurrent=3` avoids this";
    assert!(text.contains(expected), "{text}");
}
