//! Catalog services: entries, instances and fleet upgrades.

pub mod catalog;
pub mod instances;
pub mod previews;
