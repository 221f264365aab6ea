//! The catalog: what people can order, in which sizes, and what is installed then. One for the whole installation, edited as one
//! file.
//!
//! Invariants: a version of the file is never changed. What is installed for a size has a digest, and an instance whose own digest
//! differs is behind the catalog. A service whose rollout is halted or paused starts no upgrade.

mod chart_values;
#[cfg(feature = "store")]
mod error;
mod extras;
mod inputs;
mod model;
#[cfg(feature = "store")]
pub mod namespaces;
#[cfg(feature = "store")]
mod namespaces_store;
mod nesting;
mod placeholders;
#[cfg(feature = "store")]
mod plan;
#[cfg(feature = "store")]
mod plan_store;
#[cfg(feature = "store")]
mod resolution;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
pub(crate) mod store;
#[cfg(test)]
mod tests;
pub mod warnings;

pub use crate::formats::catalog::{ChartTarget, Module};
#[cfg(feature = "store")]
pub use error::CatalogError;
pub use inputs::Inputs;
pub(crate) use inputs::merge;
pub use inputs::{InputField, input_fields};
pub use model::{
    Catalog, CatalogChange, CatalogFile, CatalogVersion, Chart, GeneratedSecret, HealthCheck, Lifetime,
    NewCatalog, OutputSource, Rollout, RolloutState, Service, ServiceChange, ServiceView, Size, Target,
};
pub(crate) use placeholders::{Placeholders, secret_names};
#[cfg(feature = "store")]
pub use plan::{CatalogPlan, InstanceEffect, InstanceGroup};
pub(crate) use rules::placed;
pub use rules::{parse, targets};
#[cfg(feature = "store")]
pub(crate) use {
    extras::{AcceptedFindings, Extras},
    inputs::apply_patch,
    plan::Upgrade,
    plan_store::input_layers,
    resolution::{InputLayers, Resolver, find_unknown},
    rules::parse_all,
};
