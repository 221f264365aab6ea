//! What a run needs beyond the released [`Bundle`], which cannot get more fields.
//!
//! An older executor ignores the key `extras`. So whatever it must not ignore has a capability.

use serde::{Deserialize, Serialize};

use super::external::ExternalState;
use super::{Bundle, GateSettings, Presigned, capabilities};
use crate::digest::Sha256Digest;
use crate::runs::RunSelection;
use crate::scans::ScanOptions;

/// The response to the trade of a run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ExtendedBundle {
    /// The released fields.
    #[serde(flatten)]
    pub bundle: Bundle,
    /// Servers up to 0.2.0 send none.
    #[serde(default)]
    pub extras: RunExtras,
}

/// The additions to a run's bundle. They may hold credentials.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct RunExtras {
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
    /// The last name in the checkout's path. An older executor ignores it, and cannot apply a plan that used it.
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
    pub aws_profiles: Vec<super::AwsCredentials>,
    /// The environment variables that get an identity token.
    pub token_variables: Vec<String>,
    /// Whether one of the bundle's variables is a secret file that the run uses.
    pub has_secret_files: bool,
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
    /// Set for a Terraform run. An executor that ignores it fails where it would have used it.
    pub tfe: Option<TfeHosts>,
    /// Set if the server accepts batches of reports.
    pub batches: Option<super::batches::BatchTerms>,
    /// An executor that ignores them blocks more runs, never fewer.
    pub scan: ScanOptions,
    /// Whether the server answers `POST plan/prices`. An executor that ignores it has no estimate, which an enforced budget refuses.
    pub has_aws_prices: bool,
    /// The workspace as an argument of a suggested `plumb` command.
    pub workspace_argument: Option<String>,
}

impl RunExtras {
    /// The capabilities without which an executor would do this run incorrectly.
    pub fn required_capabilities(&self) -> Vec<&'static str> {
        let mut required = Vec::new();
        required.extend(self.state_check.is_some().then_some(capabilities::STATE_CHECK));
        required.extend(self.rehearsal.is_some().then_some(capabilities::REHEARSAL));
        required.extend(self.external.is_some().then_some(capabilities::EXTERNAL_STATE));
        required.extend(self.terragrunt.is_some().then_some(capabilities::TERRAGRUNT));
        required.extend((!self.aws_profiles.is_empty()).then_some(capabilities::AWS_PROFILES));
        let has_version = self.terragrunt.as_ref().is_some_and(|settings| settings.version.is_some());
        required
            .extend((has_version || self.build_command.is_some()).then_some(capabilities::BUILD_SETTINGS));
        required.extend((!self.selection.is_empty()).then_some(capabilities::RUN_SELECTION));
        required.extend(self.has_secret_files.then_some(capabilities::SECRET_FILES));
        required
            .extend((self.build_credentials || !self.programs.is_empty()).then_some(capabilities::PROGRAMS));
        let has_values = self.atlantis_project.as_ref().is_some_and(|project| project.workflow.is_some());
        required.extend(has_values.then_some(capabilities::WORKFLOW_VALUES));
        required.extend(self.unmatched_state.is_some().then_some(capabilities::UNMATCHED_STATE));
        required.extend((!self.token_variables.is_empty()).then_some(capabilities::IDENTITY_TOKENS));
        required
    }
}

impl std::fmt::Debug for RunExtras {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RunExtras").finish_non_exhaustive()
    }
}

/// The gate settings of a catalog instance's attempt.
#[derive(Clone, Serialize, Deserialize)]
pub struct InstanceGates {
    /// The released fields.
    #[serde(flatten)]
    pub settings: GateSettings,
    /// Servers up to 0.3.0 send none.
    #[serde(default)]
    pub scan: ScanOptions,
    /// The installed chart. Other content under its name and version is refused.
    #[serde(default)]
    pub package: Option<crate::releases::running::ChartPackage>,
    /// Whether the release was changed elsewhere, which an installation undoes.
    #[serde(default)]
    pub is_changed: bool,
}

impl InstanceGates {
    /// No gate is evaluated.
    pub fn off() -> Self {
        Self { settings: GateSettings::off(), scan: ScanOptions::default(), package: None, is_changed: false }
    }
}

/// The archive of a run's uploaded code. It requires [`capabilities::UPLOADED_SOURCE`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UploadedSource {
    /// The digest that the run's approval is bound to.
    pub sha256: Sha256Digest,
    /// Size of the archive.
    pub size_bytes: u64,
    /// A short-lived request for the archive.
    pub download: Presigned,
}

/// How a configuration names this installation and the run's workspace in the HCP Terraform API.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TfeHosts {
    /// The host of the public URL, with its port unless that is the default.
    pub host: String,
    /// The hosts of the business unit's aliases.
    pub aliases: Vec<String>,
    /// The business unit's slug.
    pub organization: String,
    /// The workspace's name.
    pub workspace: String,
}

/// The body of `POST plan/dependencies`. The response replaces [`TerragruntSettings::unordered`].
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UnitDependencies {
    /// Relative to the repository root.
    pub directories: std::collections::BTreeSet<String>,
}

/// How Terragrunt prepares a run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TerragruntSettings {
    /// The names of the branch's other units that the workspace does not depend on, even indirectly, by working directory.
    pub unordered: std::collections::BTreeMap<String, String>,
    /// The directories that the unit last depended on. Set if the run can update them with `POST plan/dependencies`.
    pub declared: Option<std::collections::BTreeSet<String>>,
    /// The workspace's version, which overrides `.terragrunt-version`.
    pub version: Option<String>,
    /// Whether a push, a schedule or a rule started the run. Like `run --all`, it skips a unit that is excluded.
    pub is_unattended: bool,
}
