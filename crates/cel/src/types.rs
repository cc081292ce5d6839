//! Static types.

use std::fmt;
use std::sync::Arc;

use crate::ObjectType;

/// The static type of an expression.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Type {
    /// Any type; checked at run time.
    Dyn,
    /// `null_type`
    Null,
    /// `bool`
    Bool,
    /// `int`
    Int,
    /// `uint`
    Uint,
    /// `double`
    Double,
    /// `string`
    String,
    /// `bytes`
    Bytes,
    /// `google.protobuf.Duration`
    Duration,
    /// `google.protobuf.Timestamp`
    Timestamp,
    /// A list with its item type.
    List(Arc<Type>),
    /// A map with its key and value types.
    Map(Arc<[Type; 2]>),
    /// An optional value.
    Optional(Arc<Type>),
    /// The type of a type.
    Meta(Arc<Type>),
    /// An object with declared fields.
    Object(Arc<ObjectType>),
    /// A library type such as `net.IP`.
    Opaque(&'static str),
    /// A type variable. It occurs only during inference.
    Variable(usize),
}

impl Type {
    /// Returns `list(item)`.
    pub fn list(item: Type) -> Type {
        Type::List(Arc::new(item))
    }

    /// Returns `map(key, value)`.
    pub fn map(key: Type, value: Type) -> Type {
        Type::Map(Arc::new([key, value]))
    }

    /// Returns `optional_type(inner)`.
    pub fn optional(inner: Type) -> Type {
        Type::Optional(Arc::new(inner))
    }

    /// Returns the type that a predeclared identifier denotes.
    pub(crate) fn named(name: &str) -> Option<Type> {
        Some(match name {
            "null_type" => Type::Null,
            "bool" => Type::Bool,
            "int" => Type::Int,
            "uint" => Type::Uint,
            "double" => Type::Double,
            "string" => Type::String,
            "bytes" => Type::Bytes,
            "google.protobuf.Duration" => Type::Duration,
            "google.protobuf.Timestamp" => Type::Timestamp,
            "list" => Type::list(Type::Dyn),
            "map" => Type::map(Type::Dyn, Type::Dyn),
            "optional_type" => Type::optional(Type::Dyn),
            "type" => Type::Meta(Arc::new(Type::Dyn)),
            "net.IP" => Type::Opaque("net.IP"),
            "net.CIDR" => Type::Opaque("net.CIDR"),
            _ => return None,
        })
    }

    pub(crate) fn parameters(&self) -> &[Type] {
        match self {
            Type::List(inner) | Type::Optional(inner) | Type::Meta(inner) => {
                std::slice::from_ref(&**inner)
            }
            Type::Map(pair) => &pair[..],
            _ => &[],
        }
    }

    pub(crate) fn map_parameters(&self, change: &mut dyn FnMut(&Type) -> Type) -> Type {
        match self {
            Type::List(item) => Type::list(change(item)),
            Type::Optional(inner) => Type::optional(change(inner)),
            Type::Meta(inner) => Type::Meta(Arc::new(change(inner))),
            Type::Map(pair) => Type::map(change(&pair[0]), change(&pair[1])),
            other => other.clone(),
        }
    }

    /// Whether the types are equal apart from their parameters.
    pub(crate) fn same_constructor(&self, other: &Type) -> bool {
        std::mem::discriminant(self) == std::mem::discriminant(other)
            && (!self.parameters().is_empty() || self == other)
    }
}

impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Type::Dyn | Type::Variable(_) => "dyn",
            Type::Null => "null",
            Type::Bool => "bool",
            Type::Int => "int",
            Type::Uint => "uint",
            Type::Double => "double",
            Type::String => "string",
            Type::Bytes => "bytes",
            Type::Duration => "duration",
            Type::Timestamp => "timestamp",
            Type::List(item) => return write!(f, "list({item})"),
            Type::Map(pair) => return write!(f, "map({}, {})", pair[0], pair[1]),
            Type::Optional(inner) => return write!(f, "optional_type({inner})"),
            Type::Meta(inner) => return write!(f, "type({inner})"),
            Type::Object(object) => object.name(),
            Type::Opaque(name) => name,
        })
    }
}
