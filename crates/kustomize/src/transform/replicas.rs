//! Replica counts.

use ecow::eco_format;
use yaml::{Node, Span, Tag};

use super::field::each_place;
use super::kind::Kind;
use super::scalar::{Written, replace};
use crate::error::Error;
use crate::field_spec::FieldSpec;

/// Sets the count in the fields that a spec matches. Fails if a field is not a scalar.
pub fn set_count(object: &mut Node, spec: &FieldSpec, count: i64, span: Span) -> Result<(), Error> {
    each_place(object, spec, Some(Kind::Scalar), &mut |slot| {
        replace(slot, eco_format!("{count}"), Written::Typed(Tag::Int), span)
    })
}
