//! The API server's cost of operations. Where releases differ, the lowest cost applies.

use crate::library::Dialect;
use crate::syntax::{Expr, Macro};
use crate::{Type, Value};

/// The cost of creating a list.
pub(crate) const LIST: u64 = 10;
/// The cost of creating a map.
pub(crate) const MAP: u64 = 30;

/// Returns the cost of scanning a string.
pub(crate) fn traversal(length: u64) -> u64 {
    (length as f64 * 0.1).ceil() as u64
}

/// Returns the cost that a macro's expansion adds to an iteration.
pub(crate) fn iteration(kind: Macro) -> u64 {
    match kind {
        Macro::All | Macro::TransformMap => 3,
        Macro::Exists => 4,
        Macro::ExistsOne | Macro::TransformMapEntry => 2,
        Macro::Map | Macro::SortBy => LIST + 2,
        Macro::Filter => LIST + 3,
        Macro::OptMap | Macro::OptFlatMap => 0,
    }
}

/// Returns the cost of a call, given the size of each argument.
pub(crate) fn call(function: &str, expr: &Expr, size: &dyn Fn(usize) -> u64) -> u64 {
    let ty = |index: usize| {
        expr.children
            .get(index)
            .map_or(&Type::Dyn, |child| &child.ty)
    };
    let on_text = matches!(ty(0), Type::String | Type::Bytes);
    let on_list = matches!(ty(0), Type::List(_));
    match function {
        "_==_" | "_!=_" => traversal(size(0).min(size(1))),
        "_<_" | "_<=_" | "_>_" | "_>=_" if on_text => traversal(size(0).min(size(1))),
        "_+_" if on_text => traversal(size(0).saturating_add(size(1))),
        "@in" if matches!(ty(1), Type::List(_)) => size(1),
        "startsWith" | "endsWith" => traversal(size(0).min(size(1))),
        "contains" => traversal(size(0)).saturating_mul(traversal(size(1))),
        "matches" if matches!(expr.kind, crate::syntax::Kind::Call { method: false, .. }) => 1,
        "matches" | "find" | "findAll" => {
            traversal(size(0).saturating_add(1)).saturating_mul(size(1).div_ceil(4))
        }
        "string" | "bytes" if on_text && *ty(0) != expr.ty => traversal(size(0)),
        "format" | "strings.quote" | "url" | "lowerAscii" | "upperAscii" | "substring" | "trim" => {
            traversal(size(0))
        }
        "ip" | "cidr" | "isIP" | "isCIDR" | "quantity" | "isQuantity" | "semver" | "isSemver" => {
            traversal(size(0))
        }
        "replace" | "split" | "ip.isCanonical" => traversal(size(0).saturating_mul(2)),
        "sets.equivalent" => size(0)
            .saturating_mul(size(1))
            .saturating_mul(2)
            .saturating_add(1),
        "sets.contains" | "sets.intersects" => size(0).saturating_mul(size(1)).saturating_add(1),
        _ if is_scan(function) => {
            if on_list {
                size(0)
            } else {
                traversal(size(0))
            }
        }
        "join" | "validate" => 0,
        _ => 1,
    }
}

/// Whether the cost is that of visiting every element.
pub(crate) fn is_scan(function: &str) -> bool {
    matches!(
        function,
        "isSorted" | "sum" | "min" | "max" | "indexOf" | "lastIndexOf" | "includes"
    )
}

/// Returns the cost of sorting or deduplicating `count` values, of which `first` is one.
pub(crate) fn pairwise(count: usize, first: Option<&Value>) -> u64 {
    let on_text = matches!(
        first.map(Value::plain),
        Some(Value::String(_) | Value::Bytes(_))
    );
    let factor = if on_text { 2.1 } else { 2.0 };
    new_list((count as f64 * count as f64 * factor) as u64)
}

fn new_list(work: u64) -> u64 {
    work.saturating_add(LIST + 1)
}

fn scan(item: &Value) -> u64 {
    match item.plain() {
        Value::List(_) | Value::Map(_) | Value::Unknown => 0,
        Value::String(_) | Value::Bytes(_) => item.byte_len() as u64 / 10,
        _ => 1,
    }
}

/// Returns the cost of a completed call.
pub(crate) fn runtime(
    function: &str,
    expr: &Expr,
    arguments: &[Value],
    result: Option<&Value>,
    dialect: Dialect,
) -> u64 {
    let size = |value: Option<&Value>| value.and_then(Value::size).unwrap_or(1) as u64;
    match (function, arguments) {
        _ if expr.constant || !matches!(dialect, Dialect::Kubernetes { .. }) => 0,
        // cel-go turns membership in a constant list into a free lookup.
        ("@in", _) if expr.children.last().is_some_and(|list| list.constant) => 0,
        (_, [Value::List(list), ..]) if is_scan(function) => list.items().iter().map(scan).sum(),
        (_, [value, ..]) if is_scan(function) => scan(value),
        ("join", _) => traversal(2 * size(result)),
        ("slice" | "reverse" | "lists.range", _) => new_list(size(result)),
        ("flatten", [list]) => new_list(size(Some(list)).min(size(result))),
        ("sort" | "distinct", [Value::List(list)]) => {
            pairwise(list.items().len(), list.items().first())
        }
        _ => call(function, expr, &|index| size(arguments.get(index))),
    }
}
