//! What the apply of a plan does beyond its counts. The executor finds it, and the server decides with it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// [`ApplyCommand::resource_type`] of a Terragrunt hook.
pub const TERRAGRUNT_HOOK: &str = "terragrunt_hook";
/// The same for a hook of a Helm chart.
pub const HELM_HOOK: &str = "helm_hook";
/// The same for `pre_apply` and `post_apply` in `plumbline.yaml`.
pub const PLUMBLINE_HOOK: &str = "plumbline_hook";
/// [`ApplyCommand::attribute`] of a provisioner.
pub const PROVISIONER: &str = "provisioner";

/// Entries in each list of [`Effects`], and attributes of one type.
pub const ENTRIES_MAX: usize = 200;

/// The effects of a plan. All text is redacted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Effects {
    /// Commands that the apply runs.
    pub commands: Vec<ApplyCommand>,
    /// Changes that are harmful although they delete nothing.
    pub cautions: Vec<Caution>,
    /// The resource types that change.
    pub types: Vec<ChangedType>,
    /// How many commands, cautions and types were left out. No rule approves such a plan.
    pub omitted: u32,
    /// The resources and outputs (`output.NAME`) that change.
    pub addresses: Vec<String>,
    /// Whether addresses were left out.
    pub has_more_addresses: bool,
}

/// A command that an apply runs: a provisioner, a provider action or a hook.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ApplyCommand {
    /// The resource or action type, or `terragrunt_hook`, `helm_hook` or `plumbline_hook`.
    pub resource_type: String,
    /// `provisioner` for a provisioner.
    pub attribute: Option<String>,
    /// What runs it, such as `terraform_data.seed (local-exec)` or `after_hook "cleanup"`.
    pub source: String,
    /// The command, if it is known. Null for callers who cannot read logs.
    pub text: Option<String>,
}

/// A change that is harmful although it deletes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Caution {
    /// The kind of harm, such as `lowers_protection`. Later releases can add codes.
    pub code: String,
    /// Address of the resource.
    pub address: String,
    /// Its type.
    pub resource_type: String,
    /// Path of the attribute. Null if the resource itself is the cause.
    pub attribute: Option<String>,
    /// What the change does, as a clause without values, such as `turns off a protection`.
    pub summary: String,
}

/// The changes to the resources of one type.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedType {
    /// The resource type.
    pub resource_type: String,
    /// Whether the classifier knows the type's provider.
    pub is_known: bool,
    /// The paths that updates change, in the notation of drift reports. `None` if a resource is changed otherwise than
    /// by an update, or if not all paths are known.
    pub attributes: Option<Vec<String>>,
}
