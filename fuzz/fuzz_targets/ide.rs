//! Runs the queries of an editor in an arbitrary buffer.
#![no_main]

use engine::{Project, RenderOptions};
use ide::internal::{Cursor, complete, definitions, hover};
use libfuzzer_sys::fuzz_target;
use vfs::{Memory, Tree};

fuzz_target!(|text: &str| {
    let files = Memory::new([("a.yaml", text.as_bytes())]).unwrap();
    let project = Project::unconfigured(Tree::new(files));
    for offset in (0..=text.len()).step_by(text.len() / 16 + 1) {
        let cursor = Cursor {
            project: &project,
            analysis: None,
            options: &RenderOptions::default(),
            path: "a.yaml",
            text,
            offset,
        };
        for completion in complete(cursor) {
            assert!(!text[completion.range].contains('\n'));
        }
        assert!(hover(cursor).is_none_or(|it| text.get(it.range).is_some()));
        definitions(cursor);
    }
});
