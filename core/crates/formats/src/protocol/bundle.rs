//! The trade: a one-time ticket for everything an attempt needs.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::batches::BatchTerms;
use super::external::ExternalState;
use super::run_settings::{TerragruntSettings, TfeHosts, UploadedSource};
use super::self_tests::SelfTestBundle;
use super::{
    AwsCredentials, ClusterAccess, GateSettings, IdentityProof, InstanceBundle, InventoryBundle, TokenFile,
};
use crate::digest::Sha256Digest;
use crate::git_secrets::GitSecret;
use crate::ids::{ExecutorId, RunId, StateVersionId, TaskId, WorkspaceId};
use crate::releases::ReleaseName;
use crate::repositories::PrivateNetworks;
use crate::runs::{RunOptions, RunSelection};
use crate::scans::ScanOptions;
use crate::text::words;
use crate::workspaces::WorkspaceKind;

/// `POST /executor/v1/trade`. Unknown fields are ignored, so that the run of an executor of another version can name the mismatch.
#[derive(Clone, Serialize, Deserialize)]
pub struct TradeRequest {
    /// The protocol that the executor speaks.
    pub protocol: u32,
    /// From the launch parameters.
    pub ticket: String,
    /// 32 random bytes in hex, made by the executor and kept in memory: the same ticket with the same nonce is the
    /// same trade; with another it is refused.
    pub nonce: String,
    /// Who the executor is. On ECS there is no bundle without it; elsewhere nobody looks at it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub identity: Option<IdentityProof>,
}

impl std::fmt::Debug for TradeRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TradeRequest").field("protocol", &self.protocol).finish_non_exhaustive()
    }
}

/// The response to the trade.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Assignment {
    /// A phase of a run.
    Run(Box<Bundle>),
    /// Work on an instance.
    Instance(Box<InstanceBundle>),
    /// A scan of an inventory scope.
    Inventory(Box<InventoryBundle>),
    /// A self-test.
    SelfTest(Box<SelfTestBundle>),
}

/// Everything that an attempt of a run needs. Never written to disk or log.
#[derive(Clone, Serialize, Deserialize)]
pub struct Bundle {
    /// Authorises every later call, for this attempt only.
    pub token: String,
    /// What the child reads the shared outputs of other workspaces with; of the loopback backend it is the password, too,
    /// because Terraform knows one for all.
    pub run_password: String,
    /// The attempt.
    pub executor_id: ExecutorId,
    /// The queue row.
    pub task_id: TaskId,
    /// The run.
    pub run_id: RunId,
    /// Its workspace.
    pub workspace_id: WorkspaceId,
    /// What lies in the workspace's directory.
    pub kind: WorkspaceKind,
    /// Plan or apply.
    pub phase: RunPhase,
    /// What the run is for.
    pub command: RunCommand,
    /// What terraform is asked for beside the command.
    pub options: RunOptions,
    /// Which attempt this is, from 1.
    pub attempt: i32,
    /// How to stay alive.
    pub lease: LeaseTerms,
    /// What to clone.
    pub source: Source,
    /// Set if the source's commit is to be merged into a base before it is planned.
    pub merge: Option<super::Merge>,
    /// Set if the plan's effect is to be reported.
    pub effect: Option<super::EffectSettings>,
    /// Terraform or OpenTofu, and which version.
    pub tool: Tool,
    /// Settings of a Terraform workspace.
    pub terraform: TerraformSettings,
    /// The release that the workspace's last successful Helm apply installed; `None` after a destroy or if unknown.
    pub release: Option<ReleaseName>,
    /// Values of the root module's variables.
    pub variables: Vec<Variable>,
    /// Environment variables that users set.
    pub environment_variables: Vec<Variable>,
    /// More environment for the child in plan and apply: cloud credentials.
    pub environment: BTreeMap<String, String>,
    /// How plan and apply get into AWS.
    pub aws: Option<AwsCredentials>,
    /// How they get into a cluster.
    pub cluster: Option<ClusterAccess>,
    /// Tokens of the installation's own issuer for plan and apply.
    pub token_files: Vec<TokenFile>,
    /// What no log may show, beside secret variables and what the credentials hold by their names.
    pub secrets: Vec<String>,
    /// The steps of this phase, in order.
    pub steps: Vec<StepSpec>,
    /// The state that a plan reads; `None` before the first apply.
    pub state: Option<PinnedState>,
    /// What an apply applies; `None` in a plan.
    pub plan: Option<PlanReference>,
    /// What a plan must pass.
    pub gates: GateSettings,
    /// The size limit of a step's log.
    pub log_bytes_max: u64,
    /// W3C traceparent of the request that asked for the run.
    pub traceparent: Option<String>,
    /// Set if the state stays in the configuration's own backend.
    pub external: Option<ExternalState>,
    /// Set if the run lists backends instead of planning.
    pub state_check: Option<super::state_checks::StateCheck>,
    /// Set if the run only rehearses this upgrade.
    pub rehearsal: Option<super::rehearsals::Upgrade>,
    /// Set if Terragrunt prepares the working directory.
    pub terragrunt: Option<TerragruntSettings>,
    /// The workspace's shell command that runs before each plan.
    pub build_command: Option<String>,
    /// Whether that command gets the plan's credentials.
    pub build_credentials: bool,
    /// The workspace's further programs.
    pub programs: crate::programs::Programs,
    /// The last name in the checkout's path.
    pub checkout_name: Option<String>,
    /// A state that may be this stack's, while Plumbline stores none for it.
    pub unmatched_state: Option<String>,
    /// The Atlantis project whose workflow can give the run values.
    pub atlantis_project: Option<crate::atlantis::ProjectLink>,
    /// Whether a pull request has added the stack, and its backend has had no state.
    pub is_new_stack: bool,
    /// The resources to exclude, or the action to invoke.
    pub selection: RunSelection,
    /// The workspace's further AWS accounts. Each has a profile name.
    pub aws_profiles: Vec<AwsCredentials>,
    /// The environment variables that get an identity token.
    pub token_variables: Vec<String>,
    /// The names of the Terraform variables that were set for this run alone. Only a plan gets them.
    pub run_variables: Vec<String>,
    /// Whether to report what the plan restores. Without that report, a drift repair needs approval.
    pub is_drift_repair: bool,
    /// Whether to plan without a refresh first, and report those changes.
    pub early_diff: bool,
    /// Whether the run has an agent pool, which limits its Git credentials.
    pub is_in_pool: bool,
    /// The commit of the workspace's last apply. The plan reports the commits since then.
    pub applied_commit: Option<String>,
    /// Set if the run uses uploaded code. The executor unpacks it instead of cloning, and reports no commit.
    pub upload: Option<UploadedSource>,
    /// Set for a Terraform run.
    pub tfe: Option<TfeHosts>,
    /// How to batch reports.
    pub batches: BatchTerms,
    /// Which scan findings block, and when.
    pub scan: ScanOptions,
    /// Whether the server answers `POST plan/prices`.
    pub has_aws_prices: bool,
    /// The workspace as an argument of a suggested `plumb` command.
    pub workspace_argument: String,
}

/// A Terraform plan without IDs, source or steps. Work on an instance starts from it, because it has no run.
impl Default for Bundle {
    fn default() -> Self {
        Self {
            token: String::new(),
            run_password: String::new(),
            executor_id: Uuid::nil().into(),
            task_id: Uuid::nil().into(),
            run_id: Uuid::nil().into(),
            workspace_id: Uuid::nil().into(),
            kind: WorkspaceKind::Terraform,
            phase: RunPhase::Plan,
            command: RunCommand::Plan,
            options: RunOptions::default(),
            attempt: 1,
            lease: LeaseTerms::default(),
            source: Source { working_dir: ".".into(), ..Source::default() },
            merge: None,
            effect: None,
            tool: Tool { name: "terraform".into(), version: None, pinned: false },
            terraform: TerraformSettings::default(),
            release: None,
            variables: Vec::new(),
            environment_variables: Vec::new(),
            environment: BTreeMap::new(),
            aws: None,
            cluster: None,
            token_files: Vec::new(),
            secrets: Vec::new(),
            steps: Vec::new(),
            state: None,
            plan: None,
            gates: GateSettings::off(),
            log_bytes_max: 0,
            traceparent: None,
            external: None,
            state_check: None,
            rehearsal: None,
            terragrunt: None,
            build_command: None,
            build_credentials: false,
            programs: crate::programs::Programs::default(),
            checkout_name: None,
            unmatched_state: None,
            atlantis_project: None,
            is_new_stack: false,
            selection: RunSelection::default(),
            aws_profiles: Vec::new(),
            token_variables: Vec::new(),
            run_variables: Vec::new(),
            is_drift_repair: false,
            early_diff: false,
            is_in_pool: false,
            applied_commit: None,
            upload: None,
            tfe: None,
            batches: BatchTerms::default(),
            scan: ScanOptions::default(),
            has_aws_prices: false,
            workspace_argument: String::default(),
        }
    }
}

impl std::fmt::Debug for Bundle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Bundle")
            .field("run_id", &self.run_id)
            .field("phase", &self.phase)
            .field("attempt", &self.attempt)
            .finish_non_exhaustive()
    }
}

/// Phase of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RunPhase {
    /// Creates the plan without changing infrastructure.
    Plan,
    /// Applies the approved plan.
    Apply,
}

words! {
    /// Operation that a run performs.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum RunCommand {
        /// Plan without applying.
        Plan => "plan",
        /// Plan, then apply once approved.
        Apply => "apply",
        /// Plan the destruction of all resources, then apply once approved.
        Destroy => "destroy",
        /// Check whether the infrastructure has drifted from the state.
        Drift => "drift",
    } with parse
}

impl RunCommand {
    /// Whether the run may end in an apply, and so must own its workspace.
    pub fn mutates(self) -> bool {
        match self {
            Self::Apply | Self::Destroy => true,
            Self::Plan | Self::Drift => false,
        }
    }
}

/// How an executor stays alive. Durations, never deadlines: the database's clock decides.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct LeaseTerms {
    /// How long the claim holds without a heartbeat.
    pub lease_seconds: u64,
    /// How often to report.
    pub heartbeat_seconds: u64,
    /// After this long the attempt is over.
    pub wall_clock_seconds: u64,
}

/// What to clone.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Source {
    /// http, https, ssh, or a local path under the emulator's root.
    pub repo_url: String,
    /// The branch; used while `commit` is not pinned.
    pub branch: String,
    /// Pinned by the first clone: plan retries and apply use exactly this commit.
    pub commit: Option<String>,
    /// Relative to the repository's root; `.` is the root.
    pub working_dir: String,
    /// What lets git in at the repository's host: for the supervisor's git, and for modules while init runs.
    #[serde(default)]
    pub credentials: Vec<GitCredential>,
    /// Whether hosts may have private addresses: on one machine.
    #[serde(default)]
    pub allow_private_addresses: bool,
    /// Private networks in which the API of a GitHub App may be reached over HTTPS.
    #[serde(default)]
    pub private_networks: PrivateNetworks,
}

/// How to authenticate with one host. Reaches git through private files, never through argv or the URL.
#[derive(Clone, Serialize, Deserialize)]
pub struct GitCredential {
    /// The only host that it is sent to, with its port unless that is the usual one.
    pub host: String,
    /// Repositories below this path; the longest that fits wins.
    pub path_prefix: String,
    /// What lets git in.
    pub secret: GitSecret,
}

/// The program that plans and applies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tool {
    /// `terraform` or `tofu`.
    pub name: String,
    /// Exact version; `None` is the newest found that is at least 1.10.
    pub version: Option<String>,
    /// Whether `version` was pinned by the plan: then the repository's own configuration no longer decides.
    pub pinned: bool,
}

/// What a plan needs to know about a Terraform workspace.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TerraformSettings {
    /// Variable files, in order, relative to the working directory.
    pub var_files: Vec<String>,
    /// The value of `terraform.workspace`.
    pub workspace_name: Option<String>,
    /// Whether resources may exist although there is no state here. False for the new workspace of a catalog instance.
    pub may_have_state_elsewhere: bool,
}

/// One Terraform variable or environment variable.
#[derive(Clone, Serialize, Deserialize)]
pub struct Variable {
    /// Its name.
    pub key: String,
    /// Exactly what Terraform is to see, or an expression.
    pub value: String,
    /// Whether its value is kept out of logs.
    pub is_secret: bool,
    /// Whether the value is an HCL expression.
    #[serde(default)]
    pub is_hcl: bool,
    /// Whether it was set on the run or its workspace. Shared variables are expected to go unused in some workspaces.
    #[serde(default)]
    pub warn_if_unused: bool,
}

/// One step of the phase.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepSpec {
    /// Its place in the run.
    pub position: i16,
    /// Its name, as people see it.
    pub name: String,
}

/// The state version that a plan reads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PinnedState {
    /// The version.
    pub version_id: StateVersionId,
    /// Its serial.
    pub serial: i64,
    /// Its lineage.
    pub lineage: String,
    /// Its length in bytes.
    pub size_bytes: i64,
    /// Its digest; the executor checks what it downloads.
    pub sha256: Sha256Digest,
}

/// The plan that was approved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanReference {
    /// Digest of the plan file.
    pub sha256: Sha256Digest,
    /// Digest of `.terraform.lock.hcl` as it was after the plan's init; `None` if there was none.
    pub lock_file_sha256: Option<Sha256Digest>,
    /// Digest of the archive of the plan's working directory. Without one, the apply clones the pinned commit.
    #[serde(default)]
    pub working_directory_sha256: Option<Sha256Digest>,
}
