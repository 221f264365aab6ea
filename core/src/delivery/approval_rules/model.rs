//! Approval rules as plain data.

use chrono::{DateTime, Utc};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};

use super::OtherHours;
use crate::formats::ids::{ApprovalRuleId, UserId, WorkspaceId};
use crate::formats::plans::RiskClass;
use crate::formats::text::{find_time_zone, words};
use crate::platform::selectors::Selector;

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
    pub(crate) fn from_number(number: i16) -> Option<Self> {
        Self::ALL.into_iter().find(|day| day.number() == number)
    }
}

/// A weekly time window in a given time zone. A window that ends before it starts crosses midnight and belongs to the day on
/// which it starts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ApprovalWindow)]
pub struct Window {
    /// Days of the week on which the window opens.
    #[serde(deserialize_with = "days_in_any_case")]
    pub days: Vec<Weekday>,
    /// Local start time, such as `09:00`.
    pub from: String,
    /// Local end time, such as `17:00`.
    pub to: String,
    /// IANA time zone, such as `Europe/Vienna`.
    #[serde(deserialize_with = "zone_in_any_case")]
    pub zone: String,
}

pub(super) fn days_in_any_case<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Weekday>, D::Error> {
    let day = |word: String| {
        let unknown = || D::Error::custom("a day must be mon, tue, wed, thu, fri, sat or sun");
        Weekday::parse(&word.to_lowercase()).ok_or_else(unknown)
    };
    Vec::<String>::deserialize(deserializer)?.into_iter().map(day).collect()
}

/// An unknown name is kept, because the database decides which zones exist.
fn zone_in_any_case<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    let name = String::deserialize(deserializer)?;
    Ok(find_time_zone(&name).map_or(name, |zone| zone.name().into()))
}

/// A rule that defines which plans need approval, and from whom.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = ApprovalRuleRecord)]
pub struct ApprovalRule {
    /// Approval rule ID.
    pub id: ApprovalRuleId,
    /// The rule's settings.
    #[serde(flatten)]
    pub asked: NewApprovalRule,
    /// ID of the user who created the rule.
    pub created_by: Option<UserId>,
    /// When the rule was created.
    pub created_at: DateTime<Utc>,
}

/// Settings of an approval rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = NewApprovalRuleRecord)]
pub struct NewApprovalRule {
    /// Rule name, unique in the business unit.
    pub name: String,
    /// Limits the rule to this workspace.
    #[serde(default)]
    pub workspace_id: Option<WorkspaceId>,
    /// Limits the rule to workspaces in this environment.
    #[serde(default)]
    pub environment: Option<String>,
    /// The rule applies to plans that contain a change of this risk class or higher.
    pub risk_min: RiskClass,
    /// Number of distinct users who must approve.
    #[serde(default = "one")]
    pub approvers_min: i16,
    /// Whether the user who started the run is excluded from approving it.
    #[serde(default)]
    pub not_author: bool,
    /// IDs of the users who can approve. If empty and the rule has no teams, any user with permission to approve counts.
    #[serde(default)]
    pub approvers: Vec<UserId>,
    /// Time window in which approvals are accepted and applies begin. Default: any time.
    #[serde(default)]
    pub window: Option<Window>,
    /// Limits the rule to the matching workspaces, in addition to `workspace_id` and `environment`. Unlike in a grant, a
    /// guessed environment matches, and so does any name that a pull request's author could have chosen.
    #[serde(default)]
    pub selector: Option<Selector>,
    /// Whether users can approve outside `window`. The apply then waits for it.
    #[serde(default)]
    pub early_votes: bool,
    /// Further hours in which `window` is open, such as shorter hours on Friday.
    #[serde(default)]
    pub other_hours: Vec<OtherHours>,
}

fn one() -> i16 {
    1
}

/// A user's approval of a plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = VoteRecord)]
pub struct Vote {
    /// ID of the approver.
    pub user_id: UserId,
    /// The approver's comment.
    pub comment: Option<String>,
    /// When the approval was given.
    pub at: DateTime<Utc>,
}

/// A run's progress toward satisfying an approval rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = RuleStateRecord)]
pub struct RuleState {
    /// Rule name.
    pub name: String,
    /// Number of approvals that count toward the rule.
    pub counted: i16,
    /// Number of approvals required.
    pub needed: i16,
    /// Description of what is still required. Omitted once the rule is satisfied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing: Option<String>,
}
