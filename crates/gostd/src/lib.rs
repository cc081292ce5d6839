//! The parts of Go's standard library whose exact behaviour shows in Kubernetes, Helm, kustomize
//! and Flux. Results and error messages follow Go 1.26.
//!
//! ```
//! use gostd::strconv::{FloatForm, format_float};
//!
//! assert_eq!(format_float(1e6, FloatForm::General, None, false), "1e+06");
//! assert_eq!(gostd::time::parse_duration("1m30s"), Ok(90_000_000_000));
//! assert!(gostd::path::Glob::new("apps/*.yaml").matches("apps/web.yaml"));
//! ```
//!
//! Go strings may be invalid UTF-8, so most functions take bytes. The `regexp` module requires the
//! feature of that name; without it the crate has no dependencies. There is no time zone database.

#[doc(hidden)]
pub mod internal;
pub mod path;
#[cfg(feature = "regexp")]
pub mod regexp;
pub mod strconv;
pub mod time;
pub mod unicode;
