//! Use cases of pull requests, by stage. A stage imports only those to its right and `shared`; `sync` imports any of them.
//!
//! ```text
//! observe -> commands -> plan -> report -> merge
//! ```

pub(super) mod commands;
pub(crate) mod merge;
pub(super) mod observe;
pub(super) mod plan;
mod queries;
pub(super) mod report;
pub(super) mod shared;
pub(super) mod sync;

pub use self::queries::views;
pub use self::queries::{get, list};
