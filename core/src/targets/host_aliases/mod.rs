//! Host aliases: the names, such as `app.terraform.io/acme`, that a business unit had at another service.
//!
//! Runs resolve an alias's host to this installation, and its organization to the unit. Invariant: an alias is resolved
//! only for a caller of its own unit, so it needs no proof of ownership and several units can have the same one.

mod error;
mod model;
mod rules;
pub mod service;
mod store;

pub use error::HostAliasError;
pub use model::{HostAlias, NewHostAlias};
