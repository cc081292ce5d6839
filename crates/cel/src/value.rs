//! Runtime values.

use std::sync::Arc;

use ecow::EcoString;

use crate::collections::{Entries, Key};
use crate::error::{EvalError, Result, failed};
use crate::{Facts, List, Map, Opaque};

/// A runtime value. Cloning is cheap.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Value {
    /// `null`
    Null,
    /// A boolean.
    Bool(bool),
    /// A signed integer.
    Int(i64),
    /// An unsigned integer.
    Uint(u64),
    /// A floating-point number.
    Double(f64),
    /// A string.
    String(EcoString),
    /// A byte string.
    Bytes(Arc<[u8]>),
    /// Nanoseconds.
    Duration(i64),
    /// An instant, with the offset that it was written with.
    Timestamp(Arc<gostd::time::Time>),
    /// A list.
    List(List),
    /// A map or an object.
    Map(Map),
    /// An optional value.
    Optional(Option<Arc<Value>>),
    /// A type, by name.
    Type(EcoString),
    /// A value of a Kubernetes library, such as a quantity.
    Opaque(Opaque),
    /// An object whose fields a [`Host`](crate::Host) computes on demand.
    Handle(usize),
    /// A value that is not known. A result that depends on it is [`EvalError::Undecided`].
    Unknown,
    /// An error that is raised when the value is read.
    Error(EcoString),
    /// A value with provenance; see [`Value::with_facts`] and [`Value::plain`].
    Tracked(Arc<(Value, Facts)>),
}

impl Value {
    /// Creates a list.
    pub fn list(items: impl IntoIterator<Item = Value>) -> Value {
        Value::List(List::new(items.into_iter().collect(), None))
    }

    /// Creates an object or a map with string keys.
    pub fn object<'a>(fields: impl IntoIterator<Item = (&'a str, Value)>) -> Value {
        Value::map(
            fields
                .into_iter()
                .map(|(name, value)| (name.into(), value))
                .collect(),
        )
    }

    /// Creates a map. It is unknown unless all keys are strings, whole numbers or booleans.
    pub fn map(pairs: Vec<(Value, Value)>) -> Value {
        let (mut entries, mut facts) = (Entries::default(), Facts::default());
        for (key, value) in pairs {
            let key = key.detach(&mut facts);
            let Some(index) = Key::of(&key) else {
                return Value::Unknown;
            };
            entries.insert(index, (key, value));
        }
        Value::Map(Map::new(entries)).with_facts(facts)
    }

    /// Creates an optional value.
    pub fn optional(value: Option<Value>) -> Value {
        Value::Optional(value.map(Arc::new))
    }

    /// Returns the value of a boolean.
    pub fn as_bool(&self) -> Option<bool> {
        match self.plain() {
            Value::Bool(value) => Some(*value),
            _ => None,
        }
    }

    /// Returns the value of a string.
    pub fn as_str(&self) -> Option<&str> {
        match self.plain() {
            Value::String(value) => Some(value),
            _ => None,
        }
    }

    /// Whether the value is `null`.
    pub fn is_null(&self) -> bool {
        matches!(self.plain(), Value::Null)
    }

    /// Returns the name of the runtime type.
    pub fn type_name(&self) -> &'static str {
        match self {
            Value::Null => "null_type",
            Value::Bool(_) => "bool",
            Value::Int(_) => "int",
            Value::Uint(_) => "uint",
            Value::Double(_) => "double",
            Value::String(_) => "string",
            Value::Bytes(_) => "bytes",
            Value::Duration(_) => "google.protobuf.Duration",
            Value::Timestamp(_) => "google.protobuf.Timestamp",
            Value::List(_) => "list",
            Value::Map(_) | Value::Handle(_) => "map",
            Value::Optional(_) => "optional_type",
            Value::Type(_) => "type",
            Value::Opaque(value) => value.type_name(),
            Value::Unknown => "unknown",
            Value::Error(_) => "error",
            Value::Tracked(tracked) => tracked.0.type_name(),
        }
    }

    /// Returns the plain value, or raises the error that it represents.
    pub(crate) fn read(&self) -> Result<&Value> {
        match self.plain() {
            Value::Unknown => Err(EvalError::Undecided),
            Value::Error(message) => Err(failed(message.as_str())),
            value => Ok(value),
        }
    }

    /// Returns the result of CEL's `size()`.
    pub(crate) fn size(&self) -> Option<usize> {
        match self.plain() {
            Value::String(text) => Some(text.chars().count()),
            Value::Bytes(bytes) => Some(bytes.len()),
            Value::List(list) => Some(list.items().len()),
            Value::Map(map) => Some(map.entries().len()),
            _ => None,
        }
    }

    /// Returns the length of a string or byte string, and otherwise 0.
    pub(crate) fn byte_len(&self) -> usize {
        match self.plain() {
            Value::String(text) => text.len(),
            Value::Bytes(bytes) => bytes.len(),
            Value::Opaque(value) => value.byte_len(),
            _ => 0,
        }
    }

    /// Returns the nesting depth, not counting the content of YAML nodes.
    pub(crate) fn depth(&self) -> usize {
        match self.plain() {
            Value::List(list) => list.summary().depth,
            Value::Map(map) => map.summary().depth,
            Value::Optional(Some(inner)) => inner.depth() + 1,
            _ => 0,
        }
    }
}

macro_rules! conversions {
    ($($source:ty => $variant:ident),*) => {$(
        impl From<$source> for Value {
            fn from(value: $source) -> Self {
                Value::$variant(value.into())
            }
        }
    )*};
}

conversions!(bool => Bool, i64 => Int, f64 => Double, &str => String, String => String);

/// Defers an error until the value is read.
impl From<Result<Value>> for Value {
    fn from(result: Result<Value>) -> Self {
        match result {
            Ok(value) => value,
            Err(EvalError::Undecided) => Value::Unknown,
            Err(error) => Value::Error(error.to_string().into()),
        }
    }
}
