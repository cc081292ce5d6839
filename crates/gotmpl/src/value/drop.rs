//! Drops deeply nested values without recursion.

use super::Value;

/// Drops values iteratively, because templates control their depth.
pub(super) fn unlink(values: impl IntoIterator<Item = Value>) {
    let mut open: Vec<Value> = Vec::new();
    open.extend(values.into_iter().filter(is_collection));
    while let Some(mut value) = open.pop() {
        match &mut value {
            Value::List(list) => {
                open.extend(list.take_unshared().into_iter().filter(is_collection))
            }
            Value::Map(map) => open.extend(map.take_unshared().filter(is_collection)),
            _ => {}
        }
    }
}

fn is_collection(value: &Value) -> bool {
    matches!(value, Value::List(_) | Value::Map(_))
}

#[cfg(test)]
mod tests {
    use crate::value::{List, Map, Str, Value};

    #[test]
    fn depth_costs_no_stack() {
        let mut value = Value::Nil;
        for at in 0..300_000 {
            value = if at % 2 == 0 {
                Value::List(List::from_iter([value]))
            } else {
                Value::Map(Map::from_iter([(Str::from("k"), value)]))
            };
        }
        drop(value);
    }
}
