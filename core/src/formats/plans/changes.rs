//! One change as people read it.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{PlanAction, RiskClass};
use crate::formats::text::words;

words! {
    /// What a change is about.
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

/// One change of a plan, redacted.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PlanChange {
    /// Terraform address; `output.<name>` for an output.
    pub address: String,
    /// What it is about.
    pub kind: ChangeKind,
    /// What happens.
    pub action: PlanAction,
    /// How dangerous that is, heaviest first.
    pub risk: Vec<RiskClass>,
    /// The resource's type.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource_type: Option<String>,
    /// The module that it lives in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub module: Option<String>,
    /// Where it was before, if it moves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_address: Option<String>,
    /// The real thing that is imported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub import_id: Option<String>,
    /// The old object that a failed replacement left behind, if the change is about that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deposed: Option<String>,
    /// Why Terraform does it, in its words, such as `replace_because_tainted`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// What differs: first what forces a replacement, then by path.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attributes: Vec<AttributeChange>,
    /// How many more attributes differ.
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

/// One attribute that differs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct AttributeChange {
    /// Where it is, such as `tags.Owner` or `ingress[0].from_port`; it leads on into texts that are JSON.
    pub path: String,
    /// What it was; absent if it was not set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Value>,
    /// What it will be; absent if it will not be set, or is not known yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Value>,
    /// For texts of several lines, instead of the two: lines that go (`- `), come (`+ `) and stand around them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<String>,
    /// Whether it is only known once the plan is applied.
    #[serde(default, skip_serializing_if = "is_false")]
    pub known_after_apply: bool,
    /// Whether its value is hidden.
    #[serde(default, skip_serializing_if = "is_false")]
    pub sensitive: bool,
    /// Whether the resource is replaced because of it.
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
