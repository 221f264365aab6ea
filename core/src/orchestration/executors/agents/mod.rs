//! Agents: launchers that poll. They report what the reconciler asks other launchers, and the lease sweep decides the rest.
//!
//! Invariants: an agent receives only its pool's tasks, and reports only on its own executors. A sync can be lost, repeated
//! or concurrent with another. Claims, registrations and token revocations of a pool hold the lock on its row.

mod registration;
mod store;
mod sweeps;
mod syncs;
mod unsaved;

pub use registration::{PoolCaller, register};
pub(crate) use sweeps::report_unserved;
pub use sweeps::{confirm_stopped, end_abandoned, purge};
pub use syncs::{AgentCaller, sync};

use super::ExecutorError;
use crate::formats::protocol::agents::Platform;
use crate::platform::db::DbError;
use crate::platform::ports::BlobError;

/// The value of `executors.launcher`.
const LAUNCHER: &str = "agent";
/// The reason of a stop that is assumed.
pub(crate) const HOST_SILENT: &str = "its agent no longer reports on it";

/// Why a request of an agent failed.
#[derive(Debug, thiserror::Error)]
pub enum AgentError {
    /// Unknown or revoked credentials.
    #[error("the pool token or agent secret is unknown or revoked")]
    Token,
    /// The agent could not apply the plans of the pool's other agents.
    #[error(
        "the agent's platform differs from the pool's ({expected}); use another pool, or finish the pool's runs and stop \
         its other agents"
    )]
    Platform {
        /// The pool's platform.
        expected: Platform,
    },
    /// Names the token's pool.
    #[error(
        "the token is for the pool `{0}`, but the agent belongs to another; restore its token, or stop it and empty its \
         --directory"
    )]
    OtherPool(String),
    /// Names the field.
    #[error("the field `{0}` is empty, too large or contains control characters")]
    Invalid(&'static str),
    /// One of its executors.
    #[error(transparent)]
    Executor(#[from] ExecutorError),
    /// The object store.
    #[error(transparent)]
    Blob(#[from] BlobError),
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}
