//! What can go wrong with the state.

use super::{AdoptionRefusal, BadLock, BadState, QuarantineReason, RefuseReason, Unreadable};
use crate::formats::ids::QuarantinedStateId;
use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::platform::ports::BlobError;
use crate::targets::state_stores::StateStoreError;
use crate::targets::workspaces::Locked;

/// What the use cases of the state can say went wrong.
#[derive(Debug, thiserror::Error)]
pub enum StateError {
    /// No such workspace, version, upload or quarantined state in this scope.
    #[error("{0} not found")]
    NotFound(&'static str),
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// Plumbline has only a copy of the state.
    #[error(
        "this workspace keeps its state in its own backend, and Plumbline has only a read-only copy. Run Terraform \
         against that backend, or move the state with `plumb workspace adopt`"
    )]
    External,
    /// A rollback or a promotion conflicts with another state.
    #[error(transparent)]
    Held(StateHeld),
    /// An adoption conflicts with another workspace's state.
    #[error(transparent)]
    AdoptionHeld(StateHeld),
    /// The workspace's state belongs to its runs.
    #[error(
        "only apply runs can write or lock this workspace's state (state_writes is runs_only). Migrate a state with \
         `plumb workspace adopt`, allow writes with `plumb workspace update --state-writes runs_and_people`, or plan \
         with -lock=false"
    )]
    RunsOnly,
    /// A plan only reads.
    #[error("a plan cannot write or lock the state")]
    PlanMayNotWrite,
    /// Executors write their own lock's state, nothing else.
    #[error("this operation is not available to executors")]
    NotForExecutors,
    /// A late call of an executor that the platform has seen stop.
    #[error("this executor is recorded as stopped, so it cannot acquire the state lock")]
    ExecutorStopped,
    /// Somebody else holds the lock.
    #[error("the state is locked")]
    Locked {
        /// The holder's LockInfo, verbatim.
        holder: String,
    },
    /// UNLOCK named a lock that is not the one that is held.
    #[error("cannot release the state lock: {0}")]
    NotTheHolder(String),
    /// The holder's executor may still act.
    #[error(
        "the run that holds the lock may still be making changes; cancel it or wait for it to stop. If its agent is gone \
         for good, confirm that with `plumb pool confirm-stopped POOL AGENT`"
    )]
    HolderMayLive,
    /// Nobody holds the lock.
    #[error("the state is not locked")]
    NotLocked,
    /// It is the workspace that is locked, not the state.
    #[error("the state is not locked, but the {0}. The lock holder or an admin can run `plumb unlock`")]
    WorkspaceLocked(Locked),
    /// A body of this lock is still on its way.
    #[error("a state upload under this lock has not been committed; commit it, then unlock")]
    UploadUnresolved,
    /// The bytes of an upload have not come.
    #[error("the uploaded state was not found in the object store; upload it before committing")]
    UploadMissing,
    /// The upload was given up.
    #[error("this state upload is closed; start a new upload")]
    UploadClosed,
    /// Not a state.
    #[error(transparent)]
    BadState(#[from] BadState),
    /// Not a LockInfo.
    #[error(transparent)]
    BadLock(#[from] BadLock),
    /// Content-MD5 does not fit the body.
    #[error("the body does not match its Content-MD5 header and may be corrupted; retry the request")]
    DigestMismatch,
    /// A field of the request is wrong.
    #[error("{0}")]
    Invalid(&'static str),
    /// Too large to be written in one request.
    #[error(
        "the state exceeds the limit of {max_bytes} bytes for one request; use `plumb tf -- apply`, `plumb state \
         push` or a run, which can upload larger states"
    )]
    TooLarge {
        /// The limit.
        max_bytes: usize,
    },
    /// The list of consumers cannot be so.
    #[error("workspace_ids: {0}")]
    BadConsumers(&'static str),
    /// The workspace does not share its outputs with the one whose run asks.
    #[error("this workspace does not share its outputs with the run's workspace")]
    NotShared,
    /// Outputs that no answer can hold.
    #[error("the state's outputs exceed {max_bytes} bytes, so they cannot be shared")]
    OutputsTooLong {
        /// The limit.
        max_bytes: usize,
    },
    /// The write contradicts the head or the lock; the writer keeps it.
    #[error("{0}")]
    Refused(RefuseReason),
    /// The adoption would lose or duplicate a state.
    #[error(transparent)]
    NotAdopted(#[from] AdoptionRefusal),
    /// The write contradicts the head or the lock; we keep it.
    #[error("the state was rejected and quarantined: {reason}")]
    Quarantined {
        /// Where it waits.
        id: QuarantinedStateId,
        /// Why.
        reason: QuarantineReason,
    },
    /// A person already decided.
    #[error("the quarantined state was already {0}")]
    AlreadyResolved(String),
    /// The version is the newest one.
    #[error("this state version is already the current version")]
    AlreadyCurrent,
    /// The client encrypted the state.
    #[error("the state uses client-side encryption, so Plumbline cannot read it or change its serial")]
    Opaque,
    /// No state, or nothing that we can tell apart.
    #[error("cannot read this state version: {0}")]
    Unreadable(Unreadable),
    /// The head moved while we worked.
    #[error("the state was modified concurrently; review the latest version and retry")]
    HeadMoved,
    /// History is never removed.
    #[error("state history cannot be purged; to discard the state, delete the workspace")]
    NeverPurged,
    /// A row says that there is a body, and the object store has none.
    #[error("the state file is missing from the object store: {0}")]
    BodyMissing(String),
    /// The object store.
    #[error(transparent)]
    Store(#[from] BlobError),
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}

/// Another workspace has the state that a user wants to make current. The text is "the workspace NAME", or "another
/// workspace" for a caller who cannot read it.
#[derive(Debug, thiserror::Error)]
pub enum StateHeld {
    /// It has the same lineage and manages the same resources.
    #[error(
        "{0} already has this state, and both would manage the same resources. Choose this workspace's own state, or \
         first replace the other workspace's state or delete that workspace"
    )]
    Same(String),
    /// It got the lineage after the states were compared.
    #[error("{0} stored a state with the same lineage at the same time. Try again to compare the two")]
    Raced(String),
    /// Not another workspace: this one's state was written independently, and has the listed resources.
    #[error(
        "the current state was written independently of this one, and promoting would make Terraform forget {0}. Import \
         what only the quarantined state has, and discard it. If these resources no longer exist, first remove them from \
         the current state"
    )]
    Diverged(String),
    /// Like [`Self::Diverged`], but the resources of one state cannot be listed.
    #[error(
        "the current state was written independently of this one, and their resources cannot be compared, because one of \
         them is encrypted or too large. Compare them, push the quarantined one if it has everything, and discard it"
    )]
    Incomparable,
}

impl From<StateStoreError> for StateError {
    fn from(error: StateStoreError) -> Self {
        match error {
            StateStoreError::Store(error) => error.into(),
            StateStoreError::Db(error) => error.into(),
        }
    }
}

impl From<Unreadable> for StateError {
    fn from(error: Unreadable) -> Self {
        match error {
            Unreadable::Encrypted => Self::Opaque,
            other => Self::Unreadable(other),
        }
    }
}
