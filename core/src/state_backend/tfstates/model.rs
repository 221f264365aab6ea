//! State as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{QuarantinedStateId, RunId, StateStoreId, StateVersionId, UserId, WorkspaceId};
use crate::targets::workspaces::Locked;

/// The newest accepted version of a workspace's state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateHead {
    /// The version.
    pub version_id: StateVersionId,
    /// Its serial.
    pub serial: i64,
    /// Its lineage.
    pub lineage: String,
    /// Its length in bytes.
    pub size_bytes: i64,
    /// Its digest.
    pub sha256: Sha256Digest,
    /// Its MD5, which HTTP clients check.
    pub md5: [u8; 16],
    /// Its name in the object store.
    pub key: String,
    /// Which store; `None` is the platform's own.
    pub store_id: Option<StateStoreId>,
}

/// Who can write the workspace's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum StateWrites {
    /// Only apply runs.
    RunsOnly,
    /// Apply runs, and users running Terraform locally.
    RunsAndPeople,
}

impl StateWrites {
    /// `None` for an unknown word.
    pub fn parse(word: &str) -> Option<Self> {
        match word {
            "runs_only" => Some(Self::RunsOnly),
            "runs_and_people" => Some(Self::RunsAndPeople),
            _ => None,
        }
    }
}

/// A workspace whose runs can read another workspace's state outputs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct StateConsumer {
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// Workspace name.
    pub name: String,
}

/// A LockInfo as a client sent it: kept and answered byte for byte, because clients put their own fields in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LockInfo {
    id: String,
    verbatim: String,
}

/// Why a body is no LockInfo.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadLock {
    /// Too long.
    #[error("the lock info is longer than 16 KiB")]
    TooLong,
    /// Not JSON.
    #[error("the lock info is not a JSON object")]
    NotAnObject,
    /// No id.
    #[error("the lock info must have an `ID` of 1 to 255 characters")]
    NoId,
}

impl LockInfo {
    const BYTES_MAX: usize = 16 << 10;
    const ID_LENGTH_MAX: usize = 255;

    /// Reads the body of a LOCK or UNLOCK.
    pub fn parse(body: &[u8]) -> Result<Self, BadLock> {
        #[derive(Deserialize)]
        struct Known {
            #[serde(rename = "ID", default)]
            id: String,
        }
        if body.len() > Self::BYTES_MAX {
            return Err(BadLock::TooLong);
        }
        let verbatim = std::str::from_utf8(body).map_err(|_| BadLock::NotAnObject)?;
        if !verbatim.trim_start().starts_with('{') {
            return Err(BadLock::NotAnObject);
        }
        let known: Known = serde_json::from_str(verbatim).map_err(|_| BadLock::NotAnObject)?;
        // NUL is legal in JSON, but no text column can hold it.
        let usable =
            !known.id.is_empty() && known.id.len() <= Self::ID_LENGTH_MAX && !known.id.contains('\0');
        if !usable {
            return Err(BadLock::NoId);
        }
        Ok(Self { id: known.id, verbatim: verbatim.to_owned() })
    }

    /// The same lock, whose holder is told by us: what a run's terraform says about itself leads nobody to the run.
    pub(crate) fn told_by_us(&self, who: &str, info: &str) -> Self {
        let mut told: serde_json::Map<String, Value> =
            serde_json::from_str(&self.verbatim).unwrap_or_default();
        told.insert("ID".into(), self.id.as_str().into());
        told.insert("Who".into(), who.into());
        told.insert("Info".into(), info.into());
        Self { id: self.id.clone(), verbatim: Value::Object(told).to_string() }
    }

    /// What names the lock.
    pub fn id(&self) -> &str {
        &self.id
    }

    /// The body as it came.
    pub fn as_str(&self) -> &str {
        &self.verbatim
    }
}

/// A workspace's state lock.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct LockView {
    /// Whether the state is locked.
    pub held: bool,
    /// Lock ID chosen by the holder.
    pub lock_id: Option<String>,
    /// Counter that increases each time the lock holder changes.
    pub generation: i64,
    /// Terraform lock info sent by the holder.
    #[schema(value_type = Option<Object>)]
    pub info: Option<Value>,
    /// Run that holds the lock.
    pub run_id: Option<RunId>,
    /// Time at which the lock was acquired.
    pub locked_at: Option<DateTime<Utc>>,
    /// Age of the lock, in seconds.
    pub age_seconds: Option<i64>,
    /// The `Who` field of the holder's lock info.
    pub who: Option<String>,
    /// The `Operation` field of the holder's lock info.
    pub operation: Option<String>,
    /// API URL of the run that holds the lock.
    pub run_url: Option<String>,
    /// Manual workspace lock, if any. It blocks runs and other users from changing the workspace.
    pub workspace_lock: Option<Locked>,
    /// Clients that recently retried the lock (with `-lock-timeout`), longest waiting first.
    pub waiters: Vec<LockWaiter>,
}

/// A client waiting for the state lock.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct LockWaiter {
    /// Lock ID the client requested.
    pub lock_id: String,
    /// The `Who` field of the client's lock info.
    pub who: Option<String>,
    /// The `Operation` field of the client's lock info.
    pub operation: Option<String>,
    /// Number of attempts to acquire the lock.
    pub tries: i32,
    /// Time of the first attempt.
    pub first_tried_at: DateTime<Utc>,
    /// Time of the latest attempt.
    pub last_tried_at: DateTime<Utc>,
}

/// A version of a workspace's state.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct StateVersionView {
    /// State version ID.
    pub id: StateVersionId,
    /// Workspace the state belongs to.
    pub workspace_id: WorkspaceId,
    /// State serial, which increases with each version.
    pub serial: i64,
    /// State lineage, shared by all versions of the same state.
    pub lineage: String,
    /// MD5 digest of the state file, in hex.
    pub md5: String,
    /// SHA-256 digest of the state file.
    pub sha256: Sha256Digest,
    /// Size of the state file, in bytes.
    pub size_bytes: i64,
    /// Terraform or OpenTofu version that wrote the state.
    pub terraform_version: Option<String>,
    /// Whether the state uses client-side encryption, so that Plumbline cannot read it.
    pub opaque: bool,
    /// Run that wrote the state.
    pub run_id: Option<RunId>,
    /// User who wrote the state.
    pub created_by: Option<UserId>,
    /// Number of managed resource instances, excluding data sources. Absent if the state is encrypted or has not been
    /// counted yet, as after a large upload.
    pub resource_count: Option<i64>,
    /// Whether this version has no managed resources although the previous version did. This indicates a full destroy
    /// or a lost state.
    pub emptied: bool,
    /// How the state file differs from its declared metadata, if a mismatch was found after it was accepted.
    pub contradiction: Option<String>,
    /// Earlier version that this version restores, if it was created by a rollback.
    pub rolled_back_from: Option<StateVersionId>,
    /// Whether this is the current version.
    pub is_current: bool,
    /// Cloud account bucket or container that stores the state file. Absent for the installation's own object store.
    pub stored_in: Option<String>,
    /// Time at which the version was accepted.
    pub created_at: DateTime<Utc>,
}

/// A rejected state write, kept for a user to promote or discard.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct QuarantinedStateView {
    /// Quarantined state ID.
    pub id: QuarantinedStateId,
    /// Workspace the state belongs to.
    pub workspace_id: WorkspaceId,
    /// Code for the reason the write was rejected.
    pub reason: String,
    /// State serial.
    pub serial: Option<i64>,
    /// State lineage.
    pub lineage: Option<String>,
    /// Lock ID sent with the write.
    pub lock_id: Option<String>,
    /// SHA-256 digest of the state file.
    pub sha256: Sha256Digest,
    /// Size of the state file, in bytes.
    pub size_bytes: i64,
    /// Run that wrote the state.
    pub run_id: Option<RunId>,
    /// User who wrote the state.
    pub created_by: Option<UserId>,
    /// Time at which the state was quarantined.
    pub created_at: DateTime<Utc>,
    /// Time at which the state was promoted or discarded.
    pub resolved_at: Option<DateTime<Utc>>,
    /// User who promoted or discarded the state.
    pub resolved_by: Option<UserId>,
    /// `promoted` or `discarded`. Absent while unresolved.
    pub resolution: Option<String>,
}
