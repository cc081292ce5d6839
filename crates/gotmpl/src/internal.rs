//! Items for the other crates of fluxlint. They are not part of the supported API.

pub use crate::inputs::inputs;
pub use crate::record::{Execution, Keys, Label, Piece, Record, UNLABELLED, record};
pub use crate::template::Body;
use crate::value::{List, Map, MapType, Str, Type, Value};
use crate::{Args, Context, Failure, Functions};

/// Routes the calls of a function through `wrapper`, which also receives the original.
pub fn wrap(
    functions: &mut Functions,
    name: &str,
    wrapper: impl Fn(&mut Context<'_>, Args<'_>, &Body) -> Result<Value, Failure>
    + Send
    + Sync
    + 'static,
) {
    if let Some(function) = functions.named_mut(name) {
        let original = std::mem::replace(&mut function.body, Box::new(|_, _| Ok(Value::Nil)));
        function.body = Box::new(move |cx, args| wrapper(cx, args, &*original));
    }
}

/// Returns the parameter types of a function.
pub fn parameters<'f>(functions: &'f Functions, name: &str) -> Option<&'f [Type]> {
    Some(&functions.get(functions.find(name.as_bytes())?)?.params)
}

/// Whether anything has read the elements of a list, or their number.
pub fn is_read(list: &List) -> bool {
    list.is_read()
}

/// Returns the elements of a list without affecting [`is_read`].
pub fn peek(list: &List) -> &[Value] {
    list.peek()
}

/// Returns a map that gets the entries of `fill()` when it is first read or changed.
pub fn lazy_map(ty: &'static MapType, fill: impl FnOnce() -> Map + 'static) -> Map {
    Map::lazy(ty, Box::new(fill))
}

/// Returns the entries of a map without recording a read.
pub fn peek_entries(map: &Map) -> Vec<(Str, Value)> {
    map.peek_entries()
}

/// Returns the value of a key without recording a read.
pub fn peek_key(map: &Map, key: &[u8]) -> Option<Value> {
    map.peek(key)
}

/// Returns the entries of a map, and records each key as read.
pub fn iterate(map: &Map) -> Vec<(Str, Value)> {
    map.iterate()
}

/// Returns the label of a map.
pub fn label(map: &Map) -> Label {
    map.label().get()
}

/// Makes [`record`] attribute the reads of a map to `label`.
pub fn set_label(map: &Map, label: Label) {
    map.label().set(label);
}

/// Records that `target` has received entries of `source`, so that reads of it count for both.
pub fn inherit_label(target: &Map, source: &Map) {
    match (label(source), label(target)) {
        (UNLABELLED, _) => {}
        (from, UNLABELLED) => set_label(target, from),
        pair => _ = crate::record::update(|record| record.merges.insert(pair)),
    }
}
