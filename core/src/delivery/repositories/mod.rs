//! Repositories: the branches that workspaces track, and the runs that follow from their changes.
//!
//! A webhook delivery or a poll only queues a sync. `observation` reads Git and the forge in `outbound`, and `sync` acts on the
//! difference in the worker. Invariants: a run starts once per fingerprint that is seen; a failed read changes nothing; of two
//! overlapping syncs, only the first to complete takes effect. Lock order: repository, pull requests, workspaces by ID.

mod model;

#[cfg(feature = "store")]
pub(crate) mod access;
#[cfg(feature = "store")]
mod activity;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod automation;
#[cfg(feature = "store")]
pub(crate) mod deliveries;
#[cfg(feature = "store")]
pub mod dependencies;
#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
mod listing;
#[cfg(feature = "store")]
mod moves;
#[cfg(feature = "store")]
pub mod observation;
#[cfg(feature = "store")]
pub(crate) mod push_runs;
#[cfg(feature = "store")]
mod quotas;
#[cfg(feature = "store")]
mod released;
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
#[cfg(feature = "store")]
pub mod sync;
#[cfg(feature = "store")]
pub(crate) mod tracked;

#[cfg(feature = "store")]
pub use error::RepositoryError;
pub use model::{
    ApplyMode, ConnectRepository, ConnectedRepository, Delivery, DeliveryVerdict, Repository,
    RepositoryChange, WorkspaceGit, WorkspaceGitChange,
};
