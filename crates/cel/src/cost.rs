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
    length.div_ceil(10)
}

/// Returns the cost that a macro's expansion adds to an iteration.
pub(crate) fn iteration(kind: Macro) -> u64 {
    match kind {
        Macro::All => 3,
        Macro::Exists => 4,
        Macro::ExistsOne | Macro::TransformMap | Macro::TransformMapEntry => 2,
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
        "sets.contains" | "sets.intersects" | "sets.equivalent" => {
            size(0).saturating_mul(size(1)).saturating_add(1)
        }
        _ if is_scan(function) => {
            if on_list {
                size(0)
            } else {
                size(0) / 10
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

/// Returns the cost of a call with the given arguments.
pub(crate) fn runtime(function: &str, expr: &Expr, arguments: &[Value], dialect: Dialect) -> u64 {
    match (arguments, &expr.children[..]) {
        _ if expr.constant || !matches!(dialect, Dialect::Kubernetes { .. }) => 0,
        // cel-go turns membership in a constant list into a free lookup.
        (_, [_, list]) if function == "@in" && list.constant => 0,
        ([Value::List(list), ..], _) if is_scan(function) => {
            let item_cost = |item: &Value| match item.plain() {
                Value::List(_) | Value::Map(_) | Value::Unknown => 0,
                Value::String(_) | Value::Bytes(_) => item.byte_len() as u64 / 10,
                _ => 1,
            };
            list.items().iter().map(item_cost).sum()
        }
        _ => call(function, expr, &|index| {
            arguments.get(index).and_then(Value::size).unwrap_or(1) as u64
        }),
    }
}
