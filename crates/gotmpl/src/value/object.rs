//! Values that the host provides: structs with fields and methods.

use std::any::Any;

use super::types::Method;
use super::{Str, Value};

/// A host struct, or a pointer to one.
pub trait Object: Any {
    /// Its type as Go prints it, such as `*chart.Metadata`.
    fn type_name(&self) -> &'static str;

    /// The names of its exported fields, in their order.
    fn fields(&self) -> &'static [&'static str] {
        &[]
    }

    /// Returns the value of a field, if it exists.
    fn field(&self, _name: &str) -> Option<Value> {
        None
    }

    /// Methods that templates can call.
    fn methods(&self) -> &'static [Method] {
        &[]
    }

    /// Returns the result of its `String` or `Error` method, if it has one.
    fn text(&self) -> Option<Str> {
        None
    }

    /// Returns the result of its `GoString` method, used by `%#v`, if it has one.
    fn go_text(&self) -> Option<Str> {
        None
    }

    /// Compares with another object, or returns `None` if the type is not comparable. Pointers
    /// compare by identity and need not implement this.
    fn equals(&self, _other: &dyn Object) -> Option<bool> {
        None
    }

    /// Returns `self` for downcasting.
    fn as_any(&self) -> &dyn Any;
}

/// Whether the object's type is a pointer.
pub(crate) fn is_pointer(object: &dyn Object) -> bool {
    object.type_name().starts_with('*')
}
