//! Detects values that a release sets but its chart does not use.

use model::Problem;

use super::Request;
use crate::chart::used_values::UsedValues;

/// Reports the unused top-level keys of `spec.values`.
pub(super) fn detect(request: &Request<'_>) -> Option<Problem> {
    let values = request.object.path(&["spec", "values"])?;
    let used_by_chart = request.loaded.used_values().keys()?;
    let used_by_values = UsedValues::from_values(values);
    let used_by_values = used_by_values.keys()?;
    let keys = values.entries().iter().filter_map(|entry| {
        let key = entry.key.text()?;
        let read =
            used_by_chart.contains(key) || used_by_values.contains(key) || entry.value.is_null();
        (!read).then(|| (key.clone(), entry.key.span))
    });
    let keys: Vec<_> = keys.collect();
    (!keys.is_empty()).then(|| Problem::UnreadValues {
        keys,
        read: used_by_chart.union(used_by_values).cloned().collect(),
    })
}
