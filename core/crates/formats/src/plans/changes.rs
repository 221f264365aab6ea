//! One change as people read it.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{PlanAction, RiskClass};
use crate::text::words;

words! {
    /// Type of plan entry.
    ChangeKind {
        /// A resource that applying the plan changes.
        Resource => "resource",
        /// An output of the workspace.
        Output => "output",
        /// A change that Terraform puts off until another plan.
        Deferred => "deferred",
        /// What changed outside of Terraform before the plan; applying does not change it back by itself.
        Drift => "drift",
        /// An action of a provider that applying invokes.
        Invocation => "invocation",
    }
}

/// Change in a plan, with sensitive values redacted.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PlanChange {
    /// Terraform address; `output.<name>` for an output.
    pub address: String,
    /// Type of plan entry.
    pub kind: ChangeKind,
    /// Planned action.
    pub action: PlanAction,
    /// Risk classes, highest first.
    pub risk: Vec<RiskClass>,
    /// Resource type.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource_type: Option<String>,
    /// Address of the containing module.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub module: Option<String>,
    /// Previous address, if the resource is moved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_address: Option<String>,
    /// ID of the remote object to import.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub import_id: Option<String>,
    /// Key of the deposed object, if the change affects an object left by a failed replacement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deposed: Option<String>,
    /// Terraform's reason for the action, such as `replace_because_tainted`. It is `found_only_by_refresh` if the run's
    /// early diff lacked the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Changed attributes, sorted by path; those that force replacement come first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attributes: Vec<AttributeChange>,
    /// Number of changed attributes omitted from the list.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub attributes_left_out: u32,
}

impl PlanChange {
    /// For whoever may know what changes, but not the values.
    pub fn leave_out_values(&mut self) {
        let hidden = u32::try_from(self.attributes.len()).unwrap_or(u32::MAX);
        self.attributes_left_out = self.attributes_left_out.saturating_add(hidden);
        self.attributes.clear();
    }
}

/// Changed attribute of a resource or output.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct AttributeChange {
    /// Attribute path, such as `tags.Owner` or `ingress[0].from_port`. Paths extend into JSON-encoded strings.
    pub path: String,
    /// Previous value; absent if it was not set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Value>,
    /// Planned value; absent if it is unset or not yet known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Value>,
    /// Line diff that replaces `before` and `after` for multi-line strings: removed (`- `), added (`+ `) and context lines.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<String>,
    /// Whether the value is known only after apply.
    #[serde(default, skip_serializing_if = "is_false")]
    pub known_after_apply: bool,
    /// Whether the value is redacted.
    #[serde(default, skip_serializing_if = "is_false")]
    pub sensitive: bool,
    /// Whether this change forces replacement of the resource.
    #[serde(default, skip_serializing_if = "is_false")]
    pub forces_replacement: bool,
}

impl AttributeChange {
    /// About how many bytes of JSON it takes.
    pub(super) fn bytes(&self) -> usize {
        /// Names of fields and punctuation, in bytes.
        const FRAME_BYTES: usize = 60;
        let value = |value: &Option<Value>| match value {
            Some(Value::String(text)) => text.len(),
            Some(other) => other.to_string().len(),
            None => 0,
        };
        let lines: usize = self.lines.iter().map(|line| line.len() + "\"\",".len()).sum();
        FRAME_BYTES + self.path.len() + value(&self.before) + value(&self.after) + lines
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes references")]
fn is_false(value: &bool) -> bool {
    !value
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes references")]
fn is_zero(value: &u32) -> bool {
    *value == 0
}
