//! The released Rust interface of schedules. The product does not use it.

pub(super) mod model;
#[cfg(feature = "store")]
pub mod service;
