//! The changes that pass `--automerge`, and the reasons for holding the others.

mod charts;
mod edits;
mod sizes;

use review::Verdict;

use crate::fixture::*;

/// Returns a configuration with further `settings`, and a mirror that describes some images of
/// `registry.example.org`.
fn with_images(settings: &str, images: &[&str]) -> String {
    let mirror = "sources: {mirrors: [{url: 'oci://registry.example.org', path: images}]}";
    let mut files = config(&format!("{mirror}, {settings}"));
    for image in images {
        files += &format!("=== images/{}.json\n", image.replace(':', "/"));
        files += "{\"version\": 1, \"platforms\": [\"linux/amd64\"]}\n";
    }
    files
}

#[track_caller]
fn assert_passes(files: &str) {
    review(&repository(files), automerge()).assert(Verdict::Safe, false);
}

/// Asserts that the first line has the reason, and that the printed lines release the change.
#[track_caller]
fn assert_held(files: &str, reason: &str) -> Outcome {
    let change = repository(files);
    let held = review(&change, automerge());
    held.assert(Verdict::Check, true);

    let summary = held.json["summary"].as_str().unwrap();
    assert!(
        summary.contains("held, because") && summary.contains(reason),
        "{}",
        held.markdown
    );
    assert!(!review(&change, accepting(automerge(), &held.words())).fails);
    held
}
