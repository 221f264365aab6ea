//! What executors and `callback` say to each other, as plain data. Both sides are built from this module.
//!
//! All bodies are JSON but for log chunks. Every call after the trade carries `Authorization: Bearer <token>`.
//! 409 with the slug `lease-lost` means that another attempt owns the task: the executor stops its child and exits.
//!
//! An executor gets a task only if it has the server's [`VERSION`]. Two parts keep their form in every version: the request of the
//! trade, and all that an apply sends after it. So an executor of another version is refused cleanly, or saves its state and finishes.

pub mod agents;
pub mod batches;
mod bundle;
mod changes;
mod chart_logins;
pub mod code;
mod credentials;
mod downloads;
pub mod external;
mod gates;
mod identity;
mod identity_tokens;
pub mod instance_checks;
mod instance_gates;
mod instances;
mod inventory;
pub mod module_credentials;
mod presigned;
pub mod rehearsals;
mod releases;
mod reports;
pub mod run_settings;
mod secrets;
pub mod self_tests;
pub mod state_checks;
pub mod units;
mod upstreams;
pub mod usage;
pub mod warm;

pub use bundle::{
    Assignment, Bundle, GitCredential, LeaseTerms, PinnedState, PlanReference, RunCommand, RunPhase, Source,
    StepSpec, TerraformSettings, Tool, TradeRequest, Variable,
};
pub use changes::OUTDATED_BASE;
pub use changes::{Effect, EffectSettings, Merge};
pub use chart_logins::{ChartLogin, ChartLogins, ChartLoginsRequest};
pub use credentials::{AwsCredentials, AwsKeys, AwsRole, ClusterAccess, EksAccess};
pub use downloads::{DOWNLOAD_BYTES_MAX, DownloadLookup, DownloadUpload};
pub use gates::{
    AcceptedFindings, CostSettings, GateSettings, PlanBlocked, PolicyRepository, PolicySet, PolicyText,
    ScanResult, Waiver,
};
pub use identity::IdentityProof;
pub use identity_tokens::{IdentityToken, IdentityTokenRequest, TokenFile, TokenFor};
pub use instance_gates::{InstanceFindings, InstanceGates};
pub use instances::{
    FollowUp, InstanceBundle, InstanceDone, InstanceHealthReport, InstanceOrder, Operation, OutputKey,
    RecordedClaims, VolumeReport,
};
pub use inventory::{InventoryAccess, InventoryBundle, SCAN_REPORT_BYTES_MAX, ScanProgress};
pub use presigned::Presigned;
pub use releases::{PlanKeys, ReleaseCheck, ReleaseVerdict};
pub use reports::{
    ApplyBegun, ApplyDone, ArtifactKind, AttemptFailed, CancelMode, FailureKind, HeartbeatAnswer, LogAnswer,
    PlanDone, StateUploadAnswer, StateUploadBegin, StateUploadCommit, StepReport, StepStatus, TouchedReport,
    TouchedResource, UploadAnswer, UploadBegin,
};
pub use secrets::RedactedOutputs;
pub use secrets::{DeployedSecrets, SharedSecrets};
pub use upstreams::{
    AdoptedOutput, AdoptedOutputs, AdoptedUpstream, AdoptedUpstreams, ReaderBackends, UpstreamLocations,
};

/// The protocol's version. Raise it with any change of a message or route.
pub const VERSION: u32 = 2;
