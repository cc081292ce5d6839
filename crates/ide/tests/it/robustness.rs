use ide::internal::{complete, definitions, hover, references, rendered};
use testkit::Random;

use super::*;

const PIECES: &[&str] = &[
    "\n",
    "\r\n",
    "\r",
    " ",
    "\t",
    "- ",
    ": ",
    ":",
    "{",
    "}",
    "[",
    "]",
    ",",
    "\"",
    "'",
    "\\",
    "#",
    " #",
    "&a ",
    "*a",
    "!",
    "${",
    "$",
    "---\n",
    "|\n",
    "patch: |\n  ",
    "😀",
    "é",
    "\u{feff}",
    "\0",
    ".",
    "? ",
];

/// Runs every query, and checks the ranges of the answers.
fn query_all(cursor: Cursor<'_>) {
    for it in complete(cursor) {
        assert!(!cursor.text[it.range.clone()].contains('\n'));
        assert!((it.range.start..=it.range.end).contains(&cursor.offset));
    }
    assert!(hover(cursor).is_none_or(|it| cursor.text.get(it.range).is_some()));
    for it in definitions(cursor).into_iter().chain(references(cursor)) {
        assert!(it.text.get(it.range).is_some());
    }
}

#[test]
fn every_offset_of_a_mangled_file_has_an_answer() {
    let mut random = Random::new(36);
    let web = "packages/web/package.yaml";
    for (fixture, path) in [
        (&FLUX, RELEASE),
        (&FLUX, POD),
        (&FLUX, OVERLAY),
        (&PACKAGES, web),
        (&PACKAGES, "cluster.yaml"),
    ] {
        for edits in [3, 30] {
            let mut chars = Vec::from_iter(fixture.text(path).chars());
            for _ in 0..edits {
                let at = random.below(chars.len());
                chars.splice(
                    at..chars.len().min(at + random.below(4)),
                    random.pick(PIECES).chars(),
                );
            }
            let text = String::from_iter(chars);
            (0..text.len() + 2).for_each(|offset| fixture.at(query_all, path, &text, offset));
            fixture.at(rendered, path, &text, 0);
        }
    }
}

#[test]
fn every_offset_of_noise_has_an_answer() {
    let mut random = Random::new(37);
    for _ in 0..200 {
        let piece = |_| {
            if random.once_in(4) {
                "a"
            } else {
                random.pick(PIECES)
            }
        };
        let text = String::from_iter((0..12).map(piece));
        (0..=text.len()).for_each(|offset| FLUX.at(query_all, "new.yaml", &text, offset));
    }
}

#[test]
fn deep_nesting_does_not_exhaust_the_stack() {
    for piece in ["[", "{a: ", "- ", "[a: ", "${"] {
        let text = format!("kind: Pod\nspec:\n  {}", piece.repeat(50_000));
        FLUX.at(query_all, POD, &text, text.len());
    }
}
