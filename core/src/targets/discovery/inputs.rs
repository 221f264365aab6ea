//! What a client must ask for in order to supply a need.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The input that supplies a need. Later releases can add types.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum NeedInput {
    /// A value for a variable.
    Variable(NeededVariable),
    /// A registered cloud account to link.
    Account(NeededAccount),
    /// A registered AWS account to link under a profile name.
    AwsProfile(NeededAccount),
    /// A decision about an existing state.
    State(NeededState),
    /// Dependencies on the workspaces whose states the stack reads.
    Upstreams {
        /// Workspace names.
        names: Vec<String>,
    },
}

/// A required variable without a value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NeededVariable {
    /// Name of the variable.
    pub name: String,
    /// Whether it is an environment variable.
    pub is_environment: bool,
    /// Whether it is marked `sensitive`, or named like a credential.
    pub is_secret: bool,
    /// Whether its type requires an HCL expression.
    pub is_hcl: bool,
}

/// A cloud account for which a stack has no credentials.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
pub struct NeededAccount {
    /// `aws`, `gcp` or `azure`.
    pub cloud: String,
    /// The account, project or subscription that the workspace or its code names.
    pub account_id: Option<String>,
    /// The name of an AWS profile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub profile: Option<String>,
}

/// What keeping a state in its own backend requires.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NeededState {
    /// Whether the backend can be kept, and the repository has all of its settings.
    pub can_keep: bool,
    /// The `-backend-config` file that completes the `backend` block.
    pub backend_file: Option<String>,
    /// The accounts that the stack lacks if it keeps the backend.
    pub accounts: Vec<NeededAccount>,
    /// The AWS profiles that it lacks then.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub profiles: Vec<NeededAccount>,
}
