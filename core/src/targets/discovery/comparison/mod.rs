//! Compares discovery before and after a change. Only `service` is not pure.
//!
//! Invariants: a workspace is removed only if something of its own is gone, never because discovery stops listing it. A move
//! needs a single best match, and never changes a literal state location or the Terraform workspace.

mod additions;
mod dependencies;
pub(crate) mod model;
mod pairs;
mod relocations;
pub(super) mod rules;
pub(crate) mod service;
mod sides;
mod warnings;
