//! What resolves a problem, as data. The server and the CLI turn an action into a command, and the console into a button.
//!
//! An action concerns the workspace and the run of whatever carries it, so it has no name that a rename would outdate.

mod commands;

use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

pub use self::commands::Subject;
use crate::notices;

/// What resolves a problem of the workspace, run or instance that it is reported for. Values in capitals are
/// placeholders. Later releases can add kinds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
#[schema(as = RemedyAction)]
pub enum Action {
    /// Accept the backend and the state that the run found.
    AcceptBackend,
    /// Accept the run's notices with a code, so that they stop no automatic approval.
    AcceptNotice {
        /// Code of the notices.
        code: String,
    },
    /// Import the existing state, keep it in its backend, or start empty.
    AdoptState,
    /// Repeat the run with deletions allowed.
    AllowDestroy,
    /// Operate on a catalog instance.
    ChangeInstance {
        /// Name or short ID of the instance.
        instance: String,
        /// Its business unit, if the request did not select one.
        business_unit: Option<String>,
        /// Each resolves the problem. The first is the usual one.
        operations: Vec<InstanceAction>,
        /// Further arguments of the first operation's command.
        arguments: Vec<String>,
    },
    /// Change a setting of the workspace.
    ChangeSetting {
        /// The option of `plumb workspace update`, without dashes.
        option: String,
        /// Its values. Empty for a switch.
        values: Vec<String>,
    },
    /// Confirm or correct the workspace's environment.
    ConfirmEnvironment {
        /// Whether only a pull request has the workspace, so that a comment confirms it.
        is_proposed: bool,
    },
    /// Give the workspace's runs a cloud account.
    LinkAccount {
        /// `aws`, `gcp` or `azure`.
        cloud: String,
        /// ID of the account, project or subscription.
        account: String,
        /// The AWS profile that gets the account.
        profile: Option<String>,
        /// Whether the account is registered already.
        is_registered: bool,
        /// Whether the workspace names the account already.
        is_linked: bool,
    },
    /// Revert the drift that the last check found.
    RepairDrift,
    /// Resume automatic drift repair.
    ResumeRepair,
    /// Review the run's plan, and approve or reject it.
    ReviewRun,
    /// Replace the workspace's list of upstream workspaces.
    SetUpstreams {
        /// Their names.
        upstreams: Vec<String>,
    },
    /// Set a variable of the workspace.
    SetVariable {
        /// The variable.
        variable: RemedyVariable,
    },
    /// Let the workspace read the outputs of another.
    ShareState {
        /// Name of that workspace.
        source: String,
    },
    /// Read the workspace's drift report.
    ShowDrift,
    /// Read why a policy does not apply.
    ShowPolicy {
        /// Name of the policy, if it is known.
        policy: Option<String>,
    },
    /// Read the workspace's quarantined states, to promote or discard each.
    ShowQuarantine,
    /// Read the run.
    ShowRun,
    /// Read which variables the workspace's runs get, and where each is set.
    ShowVariables,
    /// Start a run.
    StartRun {
        /// `plan` or `apply`.
        command: String,
        /// Name of the workspace, if it is another.
        workspace: Option<String>,
    },
    /// Unblock the workspace.
    Unblock,
    /// Unlock the workspace.
    Unlock,
}

/// How to set a variable.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[expect(clippy::struct_excessive_bools, reason = "independent options of one command")]
pub struct RemedyVariable {
    /// Name of the variable.
    pub name: String,
    /// Whether it is an environment variable.
    pub is_environment: bool,
    /// Whether its value is HCL.
    pub is_hcl: bool,
    /// Whether its value is secret.
    pub is_secret: bool,
    /// Whether it keeps its stored value.
    pub keeps_value: bool,
    /// Set if the value is that of an installed Helm release.
    pub installed: Option<InstalledValue>,
}

/// A value of an installed Helm release.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InstalledValue {
    /// Name of the release.
    pub release: String,
    /// Its namespace.
    pub namespace: String,
    /// The `jq` filter that selects the value.
    pub filter: String,
}

crate::words! {
    /// Something that a user can do to an instance.
    InstanceAction {
        /// Change the name, TTL, protection or deliveries.
        Edit => "edit",
        /// Change the size or inputs.
        Update => "update",
        /// Install it again.
        Retry => "retry",
        /// Read and deliver the outputs again.
        Refresh => "refresh",
        /// Delete it, or retry a failed deletion.
        Delete => "delete",
        /// Cancel its deletion.
        CancelDeletion => "cancel_deletion",
        /// Force the deletion with `skip_hooks`.
        SkipHooks => "skip_hooks",
        /// Force the deletion with `current_version`.
        CurrentVersion => "current_version",
        /// Force the deletion with `forget`.
        Forget => "forget",
        /// Withdraw the plan that awaits approval.
        Withdraw => "withdraw",
        /// Keep it at its version.
        Hold => "hold",
        /// Let the rollout upgrade it again.
        RemoveHold => "remove_hold",
    }
}

impl Action {
    /// Sets an option of the workspace to one value.
    pub fn setting(option: &str, value: &str) -> Self {
        Self::ChangeSetting { option: option.into(), values: vec![value.into()] }
    }

    /// One operation on an instance of the selected business unit.
    pub fn instance(instance: &str, operation: InstanceAction, arguments: &[&str]) -> Self {
        Self::ChangeInstance {
            instance: instance.into(),
            business_unit: None,
            operations: vec![operation],
            arguments: arguments.iter().map(|&argument| argument.into()).collect(),
        }
    }

    /// The action that follows from the code of a health reason or a notice alone. A stored notice may have no other.
    pub fn of_code(code: &str) -> Option<Self> {
        Some(match code {
            "blocked" => Self::Unblock,
            notices::DEFAULT_WORKSPACE_NAME => Self::setting("terraform-workspace", "NAME"),
            "directory_missing" => Self::setting("dir", "DIRECTORY"),
            notices::DRIFT_REPAIR_STOPPED => Self::ResumeRepair,
            "drifted" | notices::UNMANAGED_ADDITIONS => Self::ShowDrift,
            notices::POLICY_NOT_APPLIED => Self::ShowPolicy { policy: None },
            "quarantined_state" => Self::ShowQuarantine,
            notices::UNACCEPTED_BACKEND => Self::AcceptBackend,
            notices::UNADOPTED_STATE => Self::AdoptState,
            notices::UNUSED_VARIABLE => Self::ShowVariables,
            _ => return None,
        })
    }

    /// Reads an optional action. One of a later release reads as none, so that its text is shown.
    pub fn if_known<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Self>, D::Error> {
        Ok(serde_json::from_value(serde_json::Value::deserialize(deserializer)?).ok())
    }
}
