//! What can go wrong with a workspace, on the wire.

use axum::http::StatusCode;
use plumbline_core::orchestration::unblocking::UnblockError;
use plumbline_core::targets::workspaces::{InvalidField, Locked, WorkspaceError};
use serde_json::json;

use super::Problem;
use crate::body::invalid_field;
use crate::etag;

impl From<InvalidField> for Problem {
    fn from(error: InvalidField) -> Self {
        invalid_field(error.field, &error.reason)
    }
}

impl Problem {
    /// A person keeps runs, and other people's Terraform, away.
    pub(super) fn workspace_locked(locked: &Locked, sentence: String) -> Self {
        Self::new(StatusCode::CONFLICT, "workspace-locked", "The workspace is locked", sentence)
            .with("locked_by", locked.who.clone())
            .with("reason", locked.reason.clone())
    }
}

impl From<WorkspaceError> for Problem {
    fn from(error: WorkspaceError) -> Self {
        let sentence = error.to_string();
        let conflict = |slug, title, detail: String| Self::new(StatusCode::CONFLICT, slug, title, detail);
        match error {
            WorkspaceError::NotFound => Self::not_found("workspace"),
            WorkspaceError::Invalid(error) => error.into(),
            WorkspaceError::Duplicate => conflict("workspace-exists", "Duplicate workspace", sentence).with(
                "fields",
                ["aws_account_id", "region", "environment", "repo_url", "tf_working_dir"].as_slice(),
            ),
            WorkspaceError::VersionMismatch { actual } => etag::changed_to(actual),
            WorkspaceError::RunActive { run_id } => {
                conflict("run-active", "A run is in progress", sentence).with("run_id", run_id.to_string())
            }
            WorkspaceError::StateLocked => conflict("state-locked", "The state is locked.", sentence),
            WorkspaceError::HasResources => {
                conflict("workspace-has-resources", "The workspace has resources", sentence)
            }
            WorkspaceError::StateMoved => {
                conflict("state-moved", "The state was modified concurrently", sentence)
            }
            WorkspaceError::NotBlocked => {
                conflict("workspace-not-blocked", "The workspace is not blocked", sentence)
            }
            WorkspaceError::Locked(locked) => Self::workspace_locked(&locked, sentence),
            WorkspaceError::NotLocked => {
                conflict("workspace-not-locked", "The workspace is not locked", sentence)
            }
            WorkspaceError::Unconfirmed(refusal) => {
                conflict("access-unconfirmed", "The access must be confirmed", sentence)
                    .with("environment", refusal.environment)
                    .with("selectors", json!(refusal.selections))
            }
            WorkspaceError::StateQuarantined => {
                conflict("state-quarantined", "A quarantined state needs review", sentence)
            }
            WorkspaceError::Access(error) => error.into(),
            WorkspaceError::Blob(error) => error.into(),
            WorkspaceError::Db(error) => error.into(),
            WorkspaceError::Seal(error) => Self::internal(&error),
        }
    }
}

impl From<UnblockError> for Problem {
    fn from(error: UnblockError) -> Self {
        let detail = error.to_string();
        match error {
            UnblockError::NewerState(key) | UnblockError::MissingState(key) => Self::new(
                StatusCode::CONFLICT,
                "state-not-recovered",
                "The state has not been recovered",
                detail,
            )
            .with("key", key),
            UnblockError::Workspace(error) => error.into(),
            UnblockError::Run(error) => error.into(),
            UnblockError::Db(error) => error.into(),
        }
    }
}
