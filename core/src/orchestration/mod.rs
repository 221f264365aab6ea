//! Use cases that span the other domains: task dispatch, executors, overviews and periodic sweeps.

pub mod executors;
pub mod names;
pub mod scrapes;

#[cfg(feature = "store")]
pub mod agent_stops;
#[cfg(feature = "store")]
pub mod archiving;
#[cfg(feature = "store")]
pub mod auto_approvals;
#[cfg(feature = "store")]
pub mod checks;
#[cfg(feature = "store")]
pub mod deployments;
#[cfg(feature = "store")]
pub mod dispatch;
#[cfg(feature = "store")]
pub mod estate;
#[cfg(feature = "store")]
pub mod exceptions;
#[cfg(feature = "store")]
pub mod failovers;
#[cfg(feature = "store")]
mod failovers_store;
#[cfg(feature = "store")]
pub mod leases;
#[cfg(feature = "store")]
pub mod overviews;
#[cfg(feature = "store")]
pub mod readiness;
#[cfg(feature = "store")]
mod readiness_store;
#[cfg(feature = "store")]
pub mod remote_requests;
#[cfg(feature = "store")]
pub mod resource_details;
#[cfg(feature = "store")]
pub mod restores;
#[cfg(feature = "store")]
mod restores_store;
#[cfg(feature = "store")]
pub mod retention;
#[cfg(feature = "store")]
pub mod rulebook;
#[cfg(feature = "store")]
pub mod scan_dispatch;
#[cfg(feature = "store")]
pub mod self_tests;
#[cfg(feature = "store")]
pub mod setups;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub mod stored_objects;
#[cfg(feature = "store")]
pub mod sweeps;
#[cfg(feature = "store")]
pub mod unblocking;
#[cfg(feature = "store")]
pub mod workspace_edits;
