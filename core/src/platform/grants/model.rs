//! Grants, the rights that they give, and the operations that rights allow.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::formats::ids::{BusinessUnitId, TeamId, UserId};
use crate::formats::text::words;
use crate::platform::access::{Authority, Permission, Role};
use crate::platform::selectors::{Coverage, Selector};

words! {
    /// What a grant gives. `plan`, `apply` and `approve` each include reading logs and plan text, and commenting.
    Right {
        /// Start and cancel runs that only plan.
        Plan => "plan",
        /// Start and cancel applies and destroys, but not approve them. Includes `plan`.
        Apply => "apply",
        /// Approve and reject runs, but not start them.
        Approve => "approve",
        /// Set and delete the workspace's own variables.
        EditVariables => "edit_variables",
        /// Download state, outputs and unredacted artifacts.
        ReadState => "read_state",
    }
}

words! {
    /// An action on one workspace that a role or a grant can allow.
    Operation {
        /// Read logs and plan text.
        ReadLogs => "read_logs",
        /// Comment on runs.
        Comment => "comment",
        /// Start and cancel runs that only plan.
        Plan => "plan",
        /// Start and cancel applies and destroys.
        Apply => "apply",
        /// Approve and reject runs.
        Approve => "approve",
        /// Set and delete the workspace's own variables.
        EditVariables => "edit_variables",
        /// Download state, outputs and unredacted artifacts.
        ReadState => "read_state",
    }
}

impl Right {
    pub const ALL: [Self; 5] = [Self::Plan, Self::Apply, Self::Approve, Self::EditVariables, Self::ReadState];

    /// The operations that the right allows.
    pub fn operations(self) -> &'static [Operation] {
        use Operation::{Apply, Approve, Comment, EditVariables, Plan, ReadLogs, ReadState};
        match self {
            Self::Plan => &[ReadLogs, Comment, Plan],
            Self::Apply => &[ReadLogs, Comment, Plan, Apply],
            Self::Approve => &[ReadLogs, Comment, Approve],
            Self::EditVariables => &[EditVariables],
            Self::ReadState => &[ReadState],
        }
    }
}

impl Operation {
    pub const ALL: [Self; 7] = [
        Self::ReadLogs,
        Self::Comment,
        Self::Plan,
        Self::Apply,
        Self::Approve,
        Self::EditVariables,
        Self::ReadState,
    ];

    /// The permission that a role, and an API key's capability, must have for it.
    pub fn permission(self) -> Permission {
        match self {
            Self::ReadLogs => Permission::ReadLogs,
            Self::Comment => Permission::CommentRuns,
            Self::Plan => Permission::PlanRuns,
            Self::Apply | Self::Approve => Permission::ApplyRuns,
            Self::EditVariables => Permission::WriteWorkspaceVariables,
            Self::ReadState => Permission::ReadState,
        }
    }
}

/// Rights of a team or a user on the workspaces that a selector matches.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = GrantRecord)]
pub struct Grant {
    /// ID of the grant.
    pub id: Uuid,
    /// ID of its business unit.
    pub business_unit_id: BusinessUnitId,
    /// ID of the team. Null in a user's grant.
    pub team_id: Option<TeamId>,
    /// Name of the team. Null in a user's grant.
    pub team: Option<String>,
    /// ID of the user. Null in a team's grant.
    pub user_id: Option<UserId>,
    /// Email address of the user. Null in a team's grant.
    pub user: Option<String>,
    /// What the grant gives.
    pub rights: Vec<Right>,
    /// Where it applies.
    pub selector: Selector,
    /// Increases with every edit. Send it in `If-Match`.
    pub version: i32,
    /// When the grant was created.
    pub created_at: DateTime<Utc>,
    /// When it was last edited.
    pub updated_at: DateTime<Utc>,
}

/// A grant with its current effect.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = Grant)]
pub struct GrantView {
    /// The grant.
    #[serde(flatten)]
    pub grant: Grant,
    /// What its selector matches now. The warnings also cover the grantee.
    #[serde(flatten)]
    pub coverage: Coverage,
}

/// Request to create a grant. Specify either `team` or `user`.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewGrant {
    /// Name of a team.
    pub team: Option<String>,
    /// Email address or ID of a member of the business unit.
    pub user: Option<String>,
    /// At least one right.
    pub rights: Vec<Right>,
    /// Where the grant applies.
    pub selector: Selector,
}

/// Request to edit a grant. Omitted fields are unchanged.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GrantChange {
    /// Replaces all rights.
    pub rights: Option<Vec<Right>>,
    /// Replaces the whole selector.
    pub selector: Option<Selector>,
}

/// A user, and their membership in one business unit.
#[derive(Clone, Debug)]
pub(super) struct User {
    pub(super) id: UserId,
    pub(super) email: String,
    pub(super) is_superadmin: bool,
    pub(super) is_active: bool,
    /// `None` for a non-member.
    pub(super) role: Option<Role>,
}

impl User {
    /// What a session of the user has without grants. `None` if they cannot act in the business unit.
    pub(super) fn authority(&self) -> Option<Authority> {
        let role = self.role.or(self.is_superadmin.then_some(Role::Viewer)).filter(|_| self.is_active)?;
        Some(Authority { role, is_superadmin: self.is_superadmin, capability: None, unit_archived: false })
    }
}

/// The active users that a grant reaches.
#[derive(Clone, Copy, Debug, Default)]
pub struct Grantees {
    pub users: i64,
    pub operators: i64,
    /// Admins and superadmins.
    pub admins: i64,
}
