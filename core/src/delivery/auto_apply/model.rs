//! Auto-apply rules and their decisions, as the API shows and accepts them.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::delivery::approval_rules::{OtherHours, Window};
use crate::formats::ids::{BusinessUnitId, RunId, WorkspaceId};
use crate::formats::notices::{Notice, as_texts};
use crate::formats::plans::RiskClass;
use crate::formats::runs::RunStatus;
use crate::platform::selectors::Selector;
use crate::targets::workspaces::present;

/// The settings of an auto-apply rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAutoApplyRule {
    /// Name, unique in the business unit. At most 100 characters.
    pub name: String,
    /// The workspaces that the rule covers.
    pub selector: Selector,
    /// Highest risk class that the rule approves.
    pub max_risk: RiskClass,
    /// Most resource changes in a plan, including imports, moves, removals from the state and Helm hooks. Default: no limit.
    pub max_changes: Option<i32>,
    /// Largest increase of the estimated monthly cost, in whole units of `currency`. Default: no limit.
    pub max_cost_increase: Option<i32>,
    /// Currency of `max_cost_increase`. Default: `USD`.
    #[serde(default = "default_currency")]
    pub currency: String,
    /// Limits the rule to these resource types, each as `TYPE` or `TYPE:ATTRIBUTE`. `*` in a type matches any characters.
    /// It waives nothing. Default: any type.
    #[serde(default)]
    pub limits: Vec<String>,
    /// The commands and cautions that need no user, each by its exact `TYPE` or `TYPE:ATTRIBUTE`, and such types of unknown
    /// providers, which can contain `*`. It limits nothing.
    #[serde(default)]
    pub waivers: Vec<String>,
    /// Entries that both limit and waive. Prefer `limits` and `waivers`.
    #[serde(default)]
    pub allow: Vec<String>,
    /// Time window in which the rule's applies begin. Outside it, an approved apply waits. Default: any time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window: Option<Window>,
    /// Further hours in which `window` is open, such as shorter hours on Friday.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_hours: Vec<OtherHours>,
}

fn default_currency() -> String {
    "USD".into()
}

/// A rule that approves plans within its limits.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AutoApplyRule {
    /// Rule ID.
    pub id: Uuid,
    /// ID of the business unit that owns the rule.
    pub business_unit_id: BusinessUnitId,
    /// Name, unique in the business unit.
    pub name: String,
    /// The workspaces that the rule covers.
    pub selector: Selector,
    /// Highest risk class that the rule approves.
    pub max_risk: RiskClass,
    /// Most resource changes in a plan. Null for no limit.
    pub max_changes: Option<i32>,
    /// Largest increase of the estimated monthly cost. Null for no limit.
    pub max_cost_increase: Option<i32>,
    /// Currency of `max_cost_increase`.
    pub currency: String,
    /// The resource types and attributes that the rule is limited to, each as `TYPE` or `TYPE:ATTRIBUTE`. Empty for any type.
    pub limits: Vec<String>,
    /// The commands, cautions and types of unknown providers that need no user.
    pub waivers: Vec<String>,
    /// Entries that both limit and waive.
    pub allow: Vec<String>,
    /// Time window in which the rule's applies begin. Null for any time.
    pub window: Option<Window>,
    /// Further hours in which `window` is open.
    pub other_hours: Vec<OtherHours>,
    /// Ways in which the rule may approve more than intended.
    #[serde(serialize_with = "as_texts")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Notice>,
    /// Incremented by every update.
    pub version: i32,
    /// When the rule was created.
    pub created_at: DateTime<Utc>,
    /// When the rule was last updated.
    pub updated_at: DateTime<Utc>,
}

impl From<AutoApplyRule> for NewAutoApplyRule {
    fn from(rule: AutoApplyRule) -> Self {
        let AutoApplyRule {
            name,
            selector,
            max_risk,
            max_changes,
            max_cost_increase,
            currency,
            limits,
            waivers,
            allow,
            window,
            other_hours,
            ..
        } = rule;
        Self {
            name,
            selector,
            max_risk,
            max_changes,
            max_cost_increase,
            currency,
            limits,
            waivers,
            allow,
            window,
            other_hours,
        }
    }
}

/// An update of an auto-apply rule. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AutoApplyRuleChange {
    /// New name.
    pub name: Option<String>,
    /// Replaces the whole selector.
    pub selector: Option<Selector>,
    /// New highest risk class.
    pub max_risk: Option<RiskClass>,
    /// New limit on resource changes. Null removes the limit.
    #[serde(deserialize_with = "present")]
    #[schema(value_type = Option<i32>)]
    pub max_changes: Option<Option<i32>>,
    /// New limit on the monthly cost increase. Null removes the limit.
    #[serde(deserialize_with = "present")]
    #[schema(value_type = Option<i32>)]
    pub max_cost_increase: Option<Option<i32>>,
    /// New currency.
    pub currency: Option<String>,
    /// Replaces the limits. An empty list removes them.
    pub limits: Option<Vec<String>>,
    /// Replaces the waivers. An empty list removes them.
    pub waivers: Option<Vec<String>>,
    /// Replaces the entries that both limit and waive. An empty list removes them.
    pub allow: Option<Vec<String>>,
    /// New time window. Null removes it.
    #[serde(deserialize_with = "present")]
    #[schema(value_type = Option<Window>)]
    pub window: Option<Option<Window>>,
    /// Replaces the further hours in which the window is open. Removing the window removes them.
    pub other_hours: Option<Vec<OtherHours>>,
}

impl AutoApplyRuleChange {
    /// The settings after the update.
    pub fn over(self, old: NewAutoApplyRule) -> NewAutoApplyRule {
        let window = self.window.unwrap_or(old.window);
        NewAutoApplyRule {
            name: self.name.unwrap_or(old.name),
            selector: self.selector.unwrap_or(old.selector),
            max_risk: self.max_risk.unwrap_or(old.max_risk),
            max_changes: self.max_changes.unwrap_or(old.max_changes),
            max_cost_increase: self.max_cost_increase.unwrap_or(old.max_cost_increase),
            currency: self.currency.unwrap_or(old.currency),
            limits: self.limits.unwrap_or(old.limits),
            waivers: self.waivers.unwrap_or(old.waivers),
            allow: self.allow.unwrap_or(old.allow),
            other_hours: self.other_hours.or(window.as_ref().map(|_| old.other_hours)).unwrap_or_default(),
            window,
        }
    }
}

/// The kind of rule that approved a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AutomaticKind {
    /// An auto-apply rule.
    AutoApply,
    /// A drift repair rule.
    DriftRepair,
    /// A schedule that approves its own runs.
    Schedule,
}

/// The rule that approved a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AutomaticApproval {
    /// Kind of rule.
    pub kind: AutomaticKind,
    /// The rule's name at the time of the approval.
    pub rule: String,
}

impl std::fmt::Display for AutomaticApproval {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let kind = match self.kind {
            AutomaticKind::AutoApply => "auto-apply rule",
            AutomaticKind::DriftRepair => "drift repair rule",
            AutomaticKind::Schedule => "schedule",
        };
        write!(f, "{kind} \"{}\"", self.rule)
    }
}

/// Why a rule that covers the workspace left the decision to a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AutomaticRefusal {
    /// The rule's name at the time of the plan.
    pub rule: String,
    /// Every reason, each as a clause for display.
    pub reasons: Vec<String>,
    /// The codes of the objections, as in a run's review.
    #[serde(default)]
    pub codes: Vec<String>,
    /// Whether `rule` names the schedule that started the run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_schedule: bool,
}

/// What a rule would have done with recent runs.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AutoApplyDryRun {
    /// Reasons why the rule may not do what was intended.
    #[serde(serialize_with = "as_texts")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Notice>,
    /// The last 100 planned apply and destroy runs of the covered workspaces, newest first.
    pub runs: Vec<AutoApplyVerdict>,
}

/// What a rule would have done with one run.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AutoApplyVerdict {
    /// Run ID.
    pub run_id: RunId,
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// Name of the workspace.
    pub workspace_name: String,
    /// The run's actual status.
    pub status: RunStatus,
    /// When the run was created.
    pub created_at: DateTime<Utc>,
    /// Highest risk class of the plan. Null if the plan is not classified.
    pub risk: Option<RiskClass>,
    /// The rule's decision.
    pub outcome: AutoApplyOutcome,
    /// Why a user decides or, for `unknown`, which facts are missing.
    pub reasons: Vec<String>,
    /// The codes of the objections, as in a run's review.
    pub codes: Vec<String>,
}

/// A rule's decision about a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AutoApplyOutcome {
    /// The rule approves the plan.
    Applied,
    /// A user decides.
    UserDecides,
    /// No known fact is outside the rule's limits, but a fact is missing. A user would decide a new run like this.
    Unknown,
}
