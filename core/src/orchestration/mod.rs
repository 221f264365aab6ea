//! Use cases that span the other domains: task dispatch, executors, overviews and periodic sweeps.

pub mod executors;
#[doc(hidden)]
pub mod names;
pub mod scrapes;

#[cfg(feature = "store")]
#[doc(hidden)]
pub mod agent_stops;
#[cfg(feature = "store")]
pub mod archiving;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod auto_approvals;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod checks;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod deployments;
#[cfg(feature = "store")]
pub mod dispatch;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod estate;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod exceptions;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod failovers;
#[cfg(feature = "store")]
mod failovers_store;
#[cfg(feature = "store")]
pub mod leases;
#[cfg(feature = "store")]
pub mod overviews;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod readiness;
#[cfg(feature = "store")]
mod readiness_store;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod remote_requests;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod resource_details;
#[cfg(feature = "store")]
pub mod restores;
#[cfg(feature = "store")]
mod restores_store;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod retention;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod rulebook;
#[cfg(feature = "store")]
pub mod scan_dispatch;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod self_tests;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod setups;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod stored_objects;
#[cfg(feature = "store")]
pub mod sweeps;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod unblocking;
#[cfg(feature = "store")]
#[doc(hidden)]
pub mod workspace_edits;
