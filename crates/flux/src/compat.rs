//! Deprecated aliases for renamed public items.

#[doc(hidden)]
#[deprecated(note = "renamed to `LookupFailure`")]
pub type Absence = crate::LookupFailure;

#[doc(hidden)]
#[deprecated(note = "renamed to `SourceRequest`")]
pub type Asked<'a> = crate::SourceRequest<'a>;

#[doc(hidden)]
#[deprecated(note = "renamed to `Certainty`")]
pub type Grounds = crate::Certainty;

#[doc(hidden)]
#[deprecated(note = "renamed to `SecretData`")]
pub type HeldSecret = crate::SecretData;

#[doc(hidden)]
#[deprecated(note = "renamed to `SourceAuth`")]
pub type Introduction<'a> = crate::SourceAuth<'a>;

#[doc(hidden)]
#[deprecated(note = "renamed to `RequestKey`")]
pub type Name = crate::RequestKey;

#[doc(hidden)]
#[deprecated(note = "renamed to `ProvidedVariables`")]
pub type Provided = crate::ProvidedVariables;
