//! Catalog services and their instances.

pub mod seeds;
pub mod story;
pub mod workload_identity;
pub mod world;
