//! Approval rules as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{ApprovalRuleId, UserId, WorkspaceId};
use crate::formats::plans::RiskClass;
use crate::formats::text::words;

words! {
    /// A day of the week.
    Weekday {
        /// Monday.
        Mon => "mon",
        /// Tuesday.
        Tue => "tue",
        /// Wednesday.
        Wed => "wed",
        /// Thursday.
        Thu => "thu",
        /// Friday.
        Fri => "fri",
        /// Saturday.
        Sat => "sat",
        /// Sunday.
        Sun => "sun",
    }
}

impl Weekday {
    /// In the order of the week.
    pub const ALL: [Self; 7] = [Self::Mon, Self::Tue, Self::Wed, Self::Thu, Self::Fri, Self::Sat, Self::Sun];

    /// As ISO counts them: Monday is 1.
    pub fn number(self) -> i16 {
        self as i16 + 1
    }

    /// `None` for what is no day.
    pub fn from_number(number: i16) -> Option<Self> {
        Self::ALL.into_iter().find(|day| day.number() == number)
    }
}

/// Hours in which a plan may be approved, in the local time of a zone. One that ends before it begins goes over midnight, and
/// belongs to the day on which it begins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ApprovalWindow)]
pub struct Window {
    /// On which days.
    pub days: Vec<Weekday>,
    /// From this time on, such as `09:00`.
    pub from: String,
    /// Until this time, such as `17:00`.
    pub to: String,
    /// A zone of the tz database, such as `Europe/Vienna`.
    pub zone: String,
}

/// Who must approve which plans.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ApprovalRule {
    /// Its id.
    pub id: ApprovalRuleId,
    /// What is asked for.
    #[serde(flatten)]
    pub asked: NewApprovalRule,
    /// Who made it.
    pub created_by: Option<UserId>,
    /// When.
    pub created_at: DateTime<Utc>,
}

/// A rule to make.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NewApprovalRule {
    /// What people call it; unique in the business unit.
    pub name: String,
    /// Only in this workspace.
    #[serde(default)]
    pub workspace_id: Option<WorkspaceId>,
    /// Only in workspaces of this environment.
    #[serde(default)]
    pub environment: Option<String>,
    /// Only for plans with a change of this class or a heavier one.
    pub risk_min: RiskClass,
    /// How many different people must approve.
    #[serde(default = "one")]
    pub approvers_min: i16,
    /// Whether the one who asked for the run does not count.
    #[serde(default)]
    pub not_author: bool,
    /// Only these people count; empty: whoever may approve.
    #[serde(default)]
    pub approvers: Vec<UserId>,
    /// When it may be approved; absent: always.
    #[serde(default)]
    pub window: Option<Window>,
}

fn one() -> i16 {
    1
}

/// Somebody's approval of a plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Vote {
    /// Who.
    pub user_id: UserId,
    /// What they said.
    pub comment: Option<String>,
    /// When.
    pub at: DateTime<Utc>,
}

/// Where a run stands with one rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct RuleState {
    /// The rule.
    pub name: String,
    /// How many approvals count.
    pub counted: i16,
    /// How many it takes.
    pub needed: i16,
    /// What is missing, in a sentence; absent once the rule is met.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing: Option<String>,
}
