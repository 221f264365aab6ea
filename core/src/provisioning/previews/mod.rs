//! Previews: what a catalog would do to every live instance, grouped by shape, before it is applied.
//!
//! Invariants: a preview changes nothing. A shape names what changes and never a value. Once the catalog says what was previewed,
//! the rollout makes no change of a shape that no such preview has shown. What was never previewed is held to nothing.

mod model;
#[cfg(feature = "store")]
pub mod samples;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(test)]
mod tests;

pub use crate::formats::shapes::Shape;
pub use model::{InstancePreview, PreviewDetail, PreviewFinding};
pub use model::{Preview, PreviewGroup};
