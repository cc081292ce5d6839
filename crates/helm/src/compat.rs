//! Deprecated names of renamed public items.

use crate::Data;

#[doc(hidden)]
#[deprecated(note = "renamed to `ValueOptions`")]
pub type Given = crate::ValueOptions;

#[doc(hidden)]
#[deprecated(note = "renamed to `merge_into`")]
pub fn lay_over(below: &mut Data, above: Data) {
    crate::given::merge_into(below, above);
}
