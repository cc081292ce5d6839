//! Finds the values whose YAML type changes their meaning.

use std::cell::LazyCell;

use helm::Data;
use model::internal::{ValueFault, ValuePath, ValueProblem};

use super::Experiment;
use super::layers::Layers;
use super::path::{leaves, printed};
use crate::heuristics::words::STRING_VERSION_KEYS;

impl Experiment<'_> {
    pub(super) fn mistyped(&self) -> Vec<ValueProblem> {
        let request = self.request;
        // Values files would be added to the files of the build, and have no other spans in it.
        let layers = LazyCell::new(|| {
            Layers::new(request.object, request.provided, None, request.source_map)
        });
        let mut all = Vec::new();
        leaves(&self.values, ValuePath::new(), true, &mut all);

        let problem = |(path, value): (ValuePath, &Data)| {
            let key = path.last()?.to_lowercase();
            let fault = match value {
                Data::String(text) if text.eq_ignore_ascii_case(b"false") => {
                    let is_switch = key.ends_with("enabled")
                        || matches!(self.defaults(&path)[..], [Data::Bool(_), ..]);
                    (is_switch && self.is_truthy(&path)).then_some(ValueFault::Truthy)?
                }
                Data::Float(_) if STRING_VERSION_KEYS.matches(&key) => {
                    let span = layers.settings(&path).next()?.value;
                    let written = layers.source(span, span)?;
                    (written.parse::<f64>().is_ok()
                        && printed(value)? != written.as_str()
                        && self.is_renumbered(&path, &written))
                    .then_some(ValueFault::Renumbered)?
                }
                _ => return None,
            };

            Some(ValueProblem {
                path,
                fault,
                intended: None,
                is_ambiguous: false,
            })
        };
        all.into_iter().filter_map(problem).collect()
    }

    /// Whether a string has the effect of `true`, or at least adds to what `false` renders.
    fn is_truthy(&self, path: &ValuePath) -> bool {
        let render = |flag| self.render_with(path, Data::Bool(flag));
        render(true).is_some_and(|on| on == self.reads.texts)
            && render(false).is_some_and(|off| off != self.reads.texts)
    }

    /// Whether the chart prints a number as it is written only if it is quoted.
    fn is_renumbered(&self, path: &ValuePath, written: &str) -> bool {
        let count = |texts: &super::experiment::Texts| -> usize {
            let occurrences = |text: &Vec<u8>| memchr::memmem::find_iter(text, written).count();
            texts.values().map(occurrences).sum()
        };
        self.render_with(path, Data::text(written))
            .is_some_and(|quoted| count(&quoted) > count(&self.reads.texts))
    }
}
