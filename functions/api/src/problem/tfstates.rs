//! Problems of the state.

use axum::http::StatusCode;
use plumbline_core::state_backend::tfstates::StateError;

use super::Problem;
use crate::body::invalid_field;

impl From<StateError> for Problem {
    fn from(error: StateError) -> Self {
        let detail = error.to_string();
        let conflict = |slug, title| Self::new(StatusCode::CONFLICT, slug, title, detail.clone());
        let forbidden = || Self::new(StatusCode::FORBIDDEN, "forbidden", "Permission denied", detail.clone());
        match error {
            StateError::NotFound(what) => Self::not_found(what),
            StateError::Access(error) => error.into(),
            StateError::RunsOnly | StateError::PlanMayNotWrite | StateError::NotForExecutors => forbidden(),
            StateError::Locked { holder } => {
                Self::new(StatusCode::LOCKED, "state-locked", "The state is locked.", detail)
                    .with("holder", holder)
            }
            StateError::NotTheHolder(_) => conflict("not-the-holder", "The lock ID does not match"),
            StateError::ExecutorStopped => conflict("executor-stopped", "The executor is marked as stopped"),
            StateError::HolderMayLive => conflict("holder-may-live", "The lock holder may still be running"),
            StateError::NotLocked => conflict("state-not-locked", "The state is not locked"),
            StateError::WorkspaceLocked(locked) => Self::workspace_locked(&locked, detail),
            StateError::UploadUnresolved | StateError::UploadMissing | StateError::UploadClosed => {
                conflict("upload-unresolved", "A state upload is incomplete")
            }
            StateError::BadState(_) | StateError::BadLock(_) | StateError::DigestMismatch => {
                Self::new(StatusCode::BAD_REQUEST, "bad-state", "Invalid state or lock data", detail)
            }
            StateError::BadConsumers(reason) => invalid_field("workspace_ids", reason),
            StateError::NotShared => {
                Self::new(StatusCode::FORBIDDEN, "state-not-shared", "The outputs are not shared", detail)
            }
            StateError::Invalid(reason) => invalid_field("body", reason),
            StateError::TooLarge { max_bytes } | StateError::OutputsTooLong { max_bytes } => {
                Self::new(StatusCode::PAYLOAD_TOO_LARGE, "state-too-large", "The state is too large", detail)
                    .with("max_bytes", max_bytes as u64)
            }
            // Not 409, which Terraform takes for a held lock.
            StateError::External => {
                Self::new(StatusCode::FORBIDDEN, "state-external", "The state is in its own backend", detail)
            }
            StateError::Refused(_) | StateError::Held(_) => {
                conflict("state-refused", "The state was rejected")
            }
            StateError::NotAdopted(_) | StateError::AdoptionHeld(_) => {
                conflict("adoption-refused", "The state was not adopted")
            }
            StateError::Quarantined { id, .. } => conflict("state-quarantined", "The state was quarantined")
                .with("quarantined_state_id", id.to_string()),
            StateError::AlreadyResolved(_) | StateError::AlreadyCurrent => {
                conflict("already-done", "The operation has already been done")
            }
            StateError::Opaque => conflict("state-opaque", "The state is encrypted client-side"),
            StateError::Unreadable(_) => conflict("state-unreadable", "The state cannot be parsed"),
            StateError::HeadMoved => conflict("head-moved", "The state was modified concurrently"),
            StateError::NeverPurged => conflict("never-purged", "State cannot be deleted"),
            StateError::BodyMissing(_) => Self::new(
                StatusCode::FAILED_DEPENDENCY,
                "store-missing",
                "The state is missing from the object store",
                detail,
            ),
            StateError::Store(error) => error.into(),
            StateError::Db(error) => error.into(),
        }
    }
}
