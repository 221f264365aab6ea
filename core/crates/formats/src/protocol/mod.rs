//! What executors and `callback` say to each other, as plain data. Both sides are built from this module.
//!
//! All bodies are JSON but for log chunks. Every call after the trade carries `Authorization: Bearer <token>`.
//! 409 with the slug `lease-lost` means that another attempt owns the task: the executor stops its child and exits.
//! `callback` accepts [`VERSION`] and the one before it.

#[doc(hidden)]
pub mod agents;
#[doc(hidden)]
pub mod aws_profiles;
#[doc(hidden)]
pub mod batches;
mod bundle;
#[doc(hidden)]
pub mod capabilities;
mod changes;
mod chart_logins;
#[doc(hidden)]
pub mod code;
mod credentials;
mod downloads;
#[doc(hidden)]
pub mod external;
#[doc(hidden)]
pub mod extras;
mod gates;
mod identity;
mod identity_tokens;
#[doc(hidden)]
pub mod instance_checks;
mod instance_gates;
mod instances;
mod inventory;
#[doc(hidden)]
pub mod module_credentials;
mod presigned;
#[doc(hidden)]
pub mod rehearsals;
mod releases;
mod reports;
mod secrets;
#[doc(hidden)]
pub mod self_tests;
#[doc(hidden)]
pub mod state_checks;
#[doc(hidden)]
pub mod units;
mod upstreams;
#[doc(hidden)]
pub mod usage;
#[doc(hidden)]
pub mod warm;

pub use bundle::{
    Bundle, GitCredential, LeaseTerms, PinnedState, PlanReference, RunCommand, RunPhase, Source, StepSpec,
    TerraformSettings, Tool, TradeRequest, Variable,
};
#[doc(hidden)]
pub use changes::OUTDATED_BASE;
pub use changes::{Effect, EffectSettings, Merge};
pub use chart_logins::{ChartLogin, ChartLogins, ChartLoginsRequest};
pub use credentials::{AwsCredentials, AwsKeys, AwsRole, ClusterAccess, EksAccess};
#[doc(hidden)]
pub use downloads::{DOWNLOAD_BYTES_MAX, DownloadLookup, DownloadUpload};
pub use gates::{
    AcceptedFindings, CostSettings, GateSettings, PlanBlocked, PolicyRepository, PolicySet, PolicyText,
    ScanResult, Waiver,
};
pub use identity::IdentityProof;
pub use identity_tokens::{IdentityToken, IdentityTokenRequest, TokenFile, TokenFor};
#[doc(hidden)]
pub use instance_gates::InstanceFindings;
pub use instances::{
    Assignment, InstanceBundle, InstanceDone, InstanceHealthReport, InstanceOrder, Operation, OutputKey,
    VolumeReport,
};
pub use inventory::{InventoryAccess, InventoryBundle, SCAN_REPORT_BYTES_MAX, ScanProgress};
pub use presigned::Presigned;
#[doc(hidden)]
pub use releases::{PlanKeys, ReleaseCheck, ReleaseVerdict};
pub use reports::{
    ApplyBegun, ApplyDone, ArtifactKind, AttemptFailed, CancelMode, FailureKind, HeartbeatAnswer, LogAnswer,
    PlanDone, StateUploadAnswer, StateUploadBegin, StateUploadCommit, StepReport, StepStatus, TouchedReport,
    TouchedResource, UploadAnswer, UploadBegin,
};
#[doc(hidden)]
#[doc(hidden)]
pub use secrets::RedactedOutputs;
pub use secrets::{DeployedSecrets, SharedSecrets};
#[doc(hidden)]
pub use upstreams::{
    AdoptedOutput, AdoptedOutputs, AdoptedUpstream, AdoptedUpstreams, ReaderBackends, UpstreamLocations,
};

/// The protocol's version.
pub const VERSION: u32 = 1;
