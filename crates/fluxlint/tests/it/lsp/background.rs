//! Downloads and `kyverno`, which must never delay the diagnostics.

use std::sync::{Mutex, mpsc};

use loopback::testing::{ok, serve, status};

use super::editor::{Editor, capabilities};
use crate::sources;

const RELEASE: &str = "clusters/main/release.yaml";

#[test]
fn downloads_run_in_the_background_on_open_and_save() {
    let Some(chart) = sources::chart() else {
        return;
    };
    let (release, gate) = mpsc::channel::<()>();
    let gate = Mutex::new(gate);
    let server = serve(move |request| {
        let _ = gate.lock().unwrap().recv();
        match request.path() {
            "/charts/index.yaml" => ok(
                "apiVersion: v1\nentries:\n  app:\n  - {name: app, version: 1.2.0, urls: [app.tgz]}\n",
            ),
            "/charts/app.tgz" => ok(chart.clone()),
            _ => status(403, ""),
        }
    });
    let repo = sources::repository(server.port(), "1.2.0");
    // With one thread, a download in the analysis' pool would block it.
    let mut editor = Editor::start_with(repo.path(), capabilities(), |command| {
        command.env("RAYON_NUM_THREADS", "1")
    });
    let has_progress = |editor: &Editor, kind: &str| {
        (editor.received.iter()).any(|message| message["params"]["value"]["kind"] == kind)
    };
    let text = editor.open(RELEASE);
    editor.wait_until(|editor| has_progress(editor, "begin"));
    editor.replace(RELEASE, &format!("{text}  suspnd: true\n"));
    editor.settle();
    let messages = editor.messages(RELEASE);
    assert!(
        messages.contains("suspnd") && messages.contains("not been downloaded"),
        "{messages}"
    );

    editor.replace(RELEASE, &text);
    drop(release);
    editor.wait_until(|editor| has_progress(editor, "end") && editor.summary().is_empty());

    let private = text.replace("/charts", "/private");
    for typed in [&text.replace("/charts", "/priv"), &private] {
        editor.replace(RELEASE, typed);
        editor.settle();
    }
    repo.write(RELEASE, private);
    editor.announce("didSave", RELEASE);
    editor.wait_until(|editor| editor.messages(RELEASE).contains("requires authentication"));
    assert_eq!(server.count("/priv/"), 0);
}
