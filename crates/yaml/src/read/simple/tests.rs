use testkit::Random;

use crate::read::input::stop;
use crate::read::tree::TreeSink;
use crate::read::{Dialect, Grammar};
use crate::{FileId, Limits};

const SAMPLES: &[&str] = &[
    "---\n# one\n#  two \nkind: A\nspec:\n  a: 1\n  b:\n  - x\n  -\n  - - y\n    - z: ~\n      w:\n",
    "a:\n  description: one two\n    three: \n",
    "a: one\n  two\n\n\n  - three #four\nb: -1  \n\n",
    "a:\n  text: |\n    x\n\n     y\n  more: >-\n    é ü\n    z\nb: |+\n\nc: |2\n    d",
    "- 'a': \"b\\n\\\n  c\"\n  d: 'e''\n\n f'\n- \"g\"\n-   h: i\n    j: k",
    "a: []\nb: {}\nc: [d, 'e', \"f\" , 1.5]\ng:\n- [ h, ]\nurl: http://i#j\n",
    "  a: b\n  c:\n      d: true\n  e: 2001-01-01\n",
    "a: b\nc:\n- d\ne:\n  - f\n  - g h\n    i\n",
    "a: b # c\n# d\ne: # f\n  g: | # h\n    i\n  # j\n  k: 'l' # m\n",
    "# a\n# b\n---\nc: d\n",
    "a: {b: [c, {d: 'e'}], f: { g: 1 , }, h: {}}\ni:\n- [[j], {k: null}]\n",
];

const PIECES: &[&str] = &[
    " ", " ", "  ", "\n", "\n", "\n  ", "\n- ", "- ", "-", ":", ": ", ":\n", "#", " #", "\n#", "'",
    "\"", "\\", "[", "]", "{", "}", ",", "|", ">", "+", "1", "a", "é", "null", "<<", "&a ", "*a",
    "!", "? ", "%", "---", "\n---\n", "\n...", "\t", "\r", "\u{85}", "\u{FEFF}",
];

/// Compares both readers in both dialects. Returns how often the simple one had a result.
fn compare(text: &str) -> usize {
    let limits = Limits::default();
    let has_result = |dialect: &Dialect| {
        let Some((simple, count)) = super::document(text, *dialect, (FileId(1), 5), &limits) else {
            return false;
        };
        let mut sink = TreeSink::new(FileId(1), 5, &limits);
        let found = Grammar::new(text, *dialect).document(&mut sink);
        assert!(matches!(found, Ok(true)) && sink.bare, "{text:?}");
        assert_eq!(count, sink.totals().nodes, "{text:?}");
        let full = sink.finish().unwrap();
        assert_eq!(format!("{simple:?}"), format!("{full:?}"), "{text:?}");
        true
    };

    let dialects = [Dialect::V2, Dialect::V3].into_iter();
    dialects
        .filter(|_| stop(text).is_none())
        .filter(has_result)
        .count()
}

#[test]
fn common_styles_are_supported() {
    let supported: Vec<_> = SAMPLES.iter().map(|text| compare(text)).collect();
    assert_eq!(supported, [2, 0, 1, 2, 2, 2, 2, 2, 1, 1, 2]);
}

/// `FLUXLINT_YAML_MUTANTS` sets the number of documents.
#[test]
fn results_equal_those_of_the_full_parser() {
    let count = std::env::var("FLUXLINT_YAML_MUTANTS").map_or(30_000, |text| text.parse().unwrap());
    let mut random = Random::new(1);
    let mut supported = 0;
    for _ in 0..count {
        let mut text = random.pick(SAMPLES).to_owned();
        for _ in 0..=random.below(3) {
            let start = text.floor_char_boundary(random.below(text.len() + 1));
            let length = random.pick(&[0, 0, 0, 1, 1, 2, 5, 20, 200]);
            let end = text.floor_char_boundary(start + length);
            let piece = if random.once_in(4) {
                ""
            } else {
                random.pick(PIECES)
            };
            text.replace_range(start..end, piece);
        }
        supported += compare(&text);
    }
    assert!(supported > count / 3, "{supported}");
}

#[test]
fn documents_beyond_the_limits_are_left_to_the_full_parser() {
    let read = |text: &str, limits| super::document(text, Dialect::V3, (FileId(0), 0), &limits);
    let nodes = |nodes| Limits {
        nodes,
        ..Limits::default()
    };
    assert!(read("a: b", nodes(3)).is_some() && read("a: b", nodes(2)).is_none());
    assert!(read(&"- ".repeat(100_000), Limits::default()).is_none());
}
