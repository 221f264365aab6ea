//! What people and verifiers get to see of the log.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::model::ChainId;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, RunId, UserId, WorkspaceId};
use crate::formats::text::words;

/// Audit log entry.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct EntryView {
    /// Position in the hash chain, starting at 1.
    pub sequence: i64,
    /// Hash chain ID: the business unit ID, or the nil UUID for the platform chain.
    pub chain_id: ChainId,
    /// Business unit ID; absent for platform-wide events.
    pub business_unit_id: Option<BusinessUnitId>,
    /// User who performed the action; absent for system actions.
    pub user_id: Option<UserId>,
    /// Action in the form `resource.verb`, such as `run.approve`.
    pub action: String,
    /// Type of the affected resource.
    pub resource_type: String,
    /// ID of the affected resource.
    pub resource_id: String,
    /// Related workspace, if any.
    pub workspace_id: Option<WorkspaceId>,
    /// Related run, if any.
    pub run_id: Option<RunId>,
    /// Action-specific details. Viewers and operators get only a subset.
    pub details: Value,
    /// Time of the event, from the database clock.
    pub created_at: DateTime<Utc>,
    /// SHA-256 of the previous entry's hash followed by this entry's canonical JSON. All zeros for viewers and operators.
    pub hash: Sha256Digest,
}

/// Page of audit log entries, newest first.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct EntryPage {
    /// Audit log entries.
    pub items: Vec<EntryView>,
    /// Pass as `cursor` to get the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<String>,
}

/// Head (latest entry) of an audit hash chain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct HeadView {
    /// Hash chain ID.
    pub chain_id: ChainId,
    /// Sequence number of the latest entry.
    pub sequence: i64,
    /// Hash of the latest entry.
    pub hash: Sha256Digest,
}

words! {
    /// Signature algorithm of an audit checkpoint.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum SignatureAlgorithm {
        /// Ed25519 over the body.
        Ed25519 => "ed25519",
        /// ECDSA with the curve P-256 over the SHA-256 of the body, in DER.
        EcdsaP256Sha256 => "ecdsa_p256_sha256",
    }
}

/// Content of an audit checkpoint. The signature covers its canonical JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CheckpointBody {
    /// Format version.
    pub format: u32,
    /// Signature algorithm.
    pub algorithm: SignatureAlgorithm,
    /// ID of the public key that verifies the signature.
    pub key_id: String,
    /// Checkpoint sequence number, starting at 1.
    pub sequence: i64,
    /// SHA-256 of the previous checkpoint's body; all zeros for the first checkpoint.
    pub previous_hash: Sha256Digest,
    /// Creation time from the database clock, in RFC 3339 format.
    pub created_at: String,
    /// Head of every hash chain, ordered by chain ID.
    pub heads: Vec<HeadView>,
}

/// Audit log entry that failed verification.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct Broken {
    /// Hash chain ID.
    pub chain_id: ChainId,
    /// Sequence number of the first affected entry.
    pub sequence: i64,
    /// Description of the failure.
    pub reason: String,
}

/// Verification result for the latest audit checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct CheckpointView {
    /// Checkpoint sequence number.
    pub sequence: i64,
    /// Whether the checkpoint chain is intact, the signature is valid and all referenced entries exist.
    pub ok: bool,
    /// Checkpoint verification failures; at most 100.
    pub faults: Vec<BrokenCheckpoint>,
}

impl CheckpointView {
    /// Faults reported at most.
    pub(crate) const FAULTS_MAX: usize = 100;
}

/// Audit checkpoint that failed verification.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct BrokenCheckpoint {
    /// Checkpoint sequence number; 0 if it cannot be read.
    pub sequence: i64,
    /// Description of the failure.
    pub reason: String,
}

/// Result of an audit log verification.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = VerificationRecord)]
pub struct Verification {
    /// Whether the audit log passed verification.
    pub ok: bool,
    /// Number of hash chains checked.
    pub chains: i64,
    /// Number of entries checked.
    pub entries: i64,
    /// Entry verification failures; at most 100.
    pub broken: Vec<Broken>,
    /// Result for the latest checkpoint; absent if no checkpoint exists.
    pub checkpoint: Option<CheckpointView>,
}

impl Verification {
    /// Broken places reported at most.
    pub(crate) const BROKEN_MAX: usize = 100;
}

/// Result of an audit log verification, or of one page of it. The counts include earlier pages, and each failure is
/// listed on one page only. `ok` is false until the last page, where it covers all pages.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = Verification)]
pub struct VerificationPage {
    /// The result so far.
    #[serde(flatten)]
    pub found: Verification,
    /// Database restores that a superadmin acknowledged, newest first; only on the last page. Entries written between a
    /// backup and its restore are missing, even if `ok` is true.
    pub restores: Vec<AcknowledgedRestore>,
    /// Estimated progress, from 0 to 100.
    pub progress_percent: i64,
    /// Pass as `cursor` to continue, within 24 hours of the first page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<String>,
}

/// Database restore that was acknowledged with `plumb admin after-restore`.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct AcknowledgedRestore {
    /// Time of the acknowledgment.
    pub acknowledged_at: DateTime<Utc>,
    /// Checkpoints that the object store had and the restored database lacked.
    pub lost_checkpoints: Vec<CheckpointRange>,
}

/// Consecutive audit checkpoints.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CheckpointRange {
    /// Sequence number of the first checkpoint.
    pub first: i64,
    /// Sequence number of the last checkpoint, inclusive.
    pub last: i64,
}

/// Audit log entry in the format used for offline verification.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ExportedEntry {
    /// Hash chain ID.
    pub chain_id: ChainId,
    /// Position in the hash chain.
    pub sequence: i64,
    /// Hash of the previous entry.
    pub previous_hash: Sha256Digest,
    /// Hash of this entry.
    pub hash: Sha256Digest,
    /// Canonical JSON of the entry, exactly as it was hashed.
    pub canonical: String,
}

/// Page of an audit log export, oldest first, with the latest checkpoint.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Export {
    /// Entries of a single hash chain.
    pub items: Vec<ExportedEntry>,
    /// Pass as `after` to get the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_after: Option<i64>,
    /// Latest signed checkpoint; absent if no checkpoint exists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checkpoint: Option<SignedCheckpoint>,
}

/// Signed audit checkpoint, as stored in the object store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SignedCheckpoint {
    /// Canonical JSON of the checkpoint content, exactly as it was signed.
    pub body: String,
    /// SHA-256 of the body.
    pub hash: Sha256Digest,
    /// Base64-encoded signature of the body, using the algorithm specified in the body.
    pub signature: String,
    /// ID of the public key.
    pub key_id: String,
    /// Base64-encoded public key (SubjectPublicKeyInfo). Compare it with an independently stored copy before trusting it.
    pub public_key: String,
}

/// Page of audit hash chains with the latest checkpoint. Request this first when exporting the audit log.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Chains {
    /// Head of each hash chain in the caller's scope, ordered by chain ID.
    pub items: Vec<HeadView>,
    /// Pass as `cursor` to get the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<ChainId>,
    /// Latest signed checkpoint, never newer than the listed heads; absent if no checkpoint exists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checkpoint: Option<SignedCheckpoint>,
}
