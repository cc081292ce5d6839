//! The Common Expression Language (CEL) as Kubernetes and Flux use it: parser, type checker,
//! evaluator, libraries and cost model.
//!
//! ```
//! use cel::{Decl, Env, EvalError, Value};
//!
//! let spec = Decl::object("Spec", [("replicas", Decl::int())]);
//! let env = Env::kubernetes(34).variable("self", spec);
//! assert!(env.compile("self.replica > 0").is_err());
//!
//! let program = env.compile("self.replicas > 0")?;
//! let run = |replicas| program.eval(&[("self", Value::object([("replicas", replicas)]))]);
//! assert_eq!(run(Value::Int(3)).result?.as_bool(), Some(true));
//! assert_eq!(run(Value::Unknown).result.err(), Some(EvalError::Undecided));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod check;
mod collections;
mod compare;
mod cost;
mod decl;
mod env;
mod error;
mod estimate;
mod eval;
mod host;
#[doc(hidden)]
pub mod internal;
mod library;
mod limits;
mod node;
mod provenance;
mod syntax;
mod types;
mod value;

pub use collections::{List, Map};
pub use decl::{Decl, ObjectType};
pub use env::{Env, Evaluation, Program};
pub use error::{CompileError, EvalError};
pub use host::Host;
pub use library::Opaque;
pub use limits::{PER_CALL_LIMIT, RUNTIME_BUDGET};
pub use provenance::Facts;
pub use types::Type;
pub use value::Value;
