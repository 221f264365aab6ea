//! Instances: what business units have ordered from the catalog.
//!
//! Invariants: an instance and the task that builds it are committed together. Every attempt works on one release, whose name
//! never changes and never comes back. What is installed is written down only after it was. Nothing is deleted because a look at a
//! cluster did not find it or does not know it.
//!
//! A Terraform instance runs in the business unit that operates the catalog, which owns the module and the cloud account.
//! Tenant isolation then keeps its state, logs and credentials from the ordering unit. After each apply it records the
//! state version that has its outputs, because the worker has no key to encrypt them.
//!
//! The cluster scan never reads the data of a Secret. It compares metadata and workloads with what the last executor
//! reported of the live objects, because admission webhooks and defaults make those differ from the manifest. An edit of
//! another object, such as a `ConfigMap`, is not reported.
//!
//! An upgrade that fails before it changes anything holds only its instance, so that one tenant's input cannot keep the
//! others from a version. A failure that may have changed something halts the rollout.

#[cfg(feature = "store")]
mod actions;
#[cfg(feature = "store")]
mod activity_store;
#[cfg(feature = "store")]
mod attention;
#[cfg(feature = "store")]
mod changes;
#[cfg(feature = "store")]
mod changes_store;
#[cfg(feature = "store")]
pub mod comparisons;
#[cfg(feature = "store")]
mod comparisons_store;
#[cfg(feature = "store")]
mod definitions;
#[cfg(feature = "store")]
mod definitions_store;
#[cfg(feature = "store")]
mod deletions;
#[cfg(feature = "store")]
mod deletions_store;
#[cfg(feature = "store")]
mod deliveries;
#[cfg(feature = "store")]
mod deliveries_store;
#[cfg(feature = "store")]
mod ending;
#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
pub mod fleet;
#[cfg(feature = "store")]
mod fleet_store;
#[cfg(feature = "store")]
pub mod gates;
#[cfg(feature = "store")]
mod gates_store;
#[cfg(feature = "store")]
mod health;
#[cfg(feature = "store")]
mod health_store;
#[cfg(feature = "store")]
mod holds;
mod lifecycle;
#[cfg(feature = "store")]
pub mod live;
#[cfg(feature = "store")]
mod live_store;
mod model;
#[cfg(feature = "store")]
mod module_failures;
#[cfg(feature = "store")]
mod module_health;
#[cfg(feature = "store")]
mod module_losses;
#[cfg(feature = "store")]
pub(crate) mod module_reviews;
#[cfg(feature = "store")]
mod module_runs;
#[cfg(feature = "store")]
mod module_states;
#[cfg(feature = "store")]
pub mod modules;
#[cfg(feature = "store")]
mod notices;
#[cfg(feature = "store")]
pub mod observations;
#[cfg(feature = "store")]
pub mod outputs;
#[cfg(feature = "store")]
mod outputs_store;
#[cfg(feature = "store")]
pub mod releases;
#[cfg(feature = "store")]
pub mod rollouts;
mod rules;
#[cfg(feature = "store")]
mod secrets;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub mod sweeps;
#[cfg(feature = "store")]
mod sweeps_store;
#[cfg(feature = "store")]
pub mod tasks;
#[cfg(test)]
mod tests;
mod views;
#[cfg(feature = "store")]
mod volumes;
#[cfg(feature = "store")]
mod volumes_store;
#[cfg(feature = "store")]
pub(crate) mod wishes;

#[cfg(feature = "store")]
pub use error::InstanceError;
pub use lifecycle::InstanceStatus;
pub use model::{
    Fleet, FleetService, Instance, InstanceDetail, InstanceEvent, InstanceHealth, RetainedVolume,
    RevealedOutputs, UnknownRelease, UnseenCluster,
};
#[cfg(feature = "store")]
pub(crate) use rules::namespace;
pub use rules::release_name;
pub use views::{
    ForceMode, InstanceAction, InstanceAttention, InstanceChange, InstanceFilter, InstanceOverview,
    NamedDetail, NamedInstance, NewInstance, NewInstancePreview, SecretDelivery,
};
