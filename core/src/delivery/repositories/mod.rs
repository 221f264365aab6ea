//! Repositories: the branches that workspaces track, and the runs that follow from their changes.
//!
//! A webhook delivery or a poll only queues a sync, which `repository_syncs` runs.
//! Lock order: repository, pull requests, workspaces by ID.

mod model;

#[cfg(feature = "store")]
pub(crate) mod access;
#[cfg(feature = "store")]
pub mod automation;
#[cfg(feature = "store")]
pub mod dependencies;
#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
pub(crate) mod moves;
#[cfg(feature = "store")]
pub(crate) mod push_runs;
#[cfg(feature = "store")]
pub(crate) mod requests;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
pub mod settings;
#[cfg(feature = "store")]
pub(crate) mod store;
#[cfg(feature = "store")]
pub mod sweeps;
pub mod warnings;

#[cfg(feature = "store")]
pub use error::RepositoryError;
pub use model::{
    ApplyMode, ConnectRepository, Delivery, DeliveryVerdict, Repository, WorkspaceGit, WorkspaceGitChange,
};
#[cfg(feature = "store")]
pub(crate) use store::{deliveries, tracked};
