//! Approval rules with their teams, as the API shows and edits them.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{ApprovalRule, Hours, NewApprovalRule, OtherHours, RuleState, Window};
use crate::formats::ids::{UserId, WorkspaceId};
use crate::formats::plans::RiskClass;
use crate::formats::text::similar_name;
use crate::platform::selectors::{Candidate, Restriction, Selector};
use crate::targets::workspaces::present;

/// Environments that a mismatch lists.
const ENVIRONMENTS_MAX: usize = 5;

/// Keeps a list of approvers from being empty, which would mean "any user".
pub(super) const NOBODY: UserId = UserId(Uuid::nil());

/// A rule that defines which plans need approval, and from whom. If it names teams, `approvers` lists its `users` and the
/// teams' current members, or only the nil UUID if there are none.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = ApprovalRule)]
pub struct ApprovalRuleView {
    /// The rule.
    #[serde(flatten)]
    pub rule: ApprovalRule,
    /// Its `workspace_id`, `environment` and `selector` together.
    #[serde(skip)]
    pub(super) restriction: Restriction,
    /// Names of the teams whose members can approve.
    pub teams: Vec<String>,
    /// IDs of the users whom the rule names directly.
    pub users: Vec<UserId>,
    /// Name of the workspace that the rule is limited to.
    pub workspace_name: Option<String>,
    /// Version, incremented by each edit.
    pub version: i32,
    /// Why the rule cannot be met with the current members and permissions. Null if it can.
    pub obstacle: Option<String>,
    /// Why the rule matches no workspace, and so protects nothing. Null if it matches one or has neither an environment nor a
    /// selector, and for a workspace-scoped API key.
    pub mismatch: Option<String>,
}

impl ApprovalRuleView {
    /// `rule` lists only the users whom it names; `members` are those of `teams`.
    pub(super) fn new(mut rule: ApprovalRule, teams: Vec<String>, members: &[UserId], version: i32) -> Self {
        let restriction = Restriction::new(
            rule.asked.workspace_id,
            rule.asked.environment.clone(),
            rule.asked.selector.clone(),
        );
        let approvers = &mut rule.asked.approvers;
        approvers.retain(|user| teams.is_empty() || *user != NOBODY);
        let users = approvers.clone();
        approvers.extend(members.iter().filter(|member| !users.contains(member)));
        if approvers.is_empty() && !teams.is_empty() {
            approvers.push(NOBODY);
        }
        Self {
            rule,
            restriction,
            teams,
            users,
            workspace_name: None,
            version,
            obstacle: None,
            mismatch: None,
        }
    }

    /// `workspaces` are those of the unit, or the one that the rule is limited to.
    pub(super) fn find_mismatch(&self, workspaces: &[Candidate]) -> Option<String> {
        if workspaces.iter().any(|workspace| self.restriction.covers(workspace)) {
            return None;
        }
        let used = BTreeSet::from_iter(workspaces.iter().map(|one| one.subject.environment.as_str()));
        let selector = &self.restriction.selector;
        let wanted = match selector.environments.as_slice() {
            [only] if !used.contains(only.as_str()) => only,
            _ => {
                return Some(match &self.workspace_name {
                    Some(workspace) => format!("workspace {workspace} does not have {selector}"),
                    None => format!("none has {selector}"),
                });
            }
        };
        if let Some((workspace, actual)) = self.workspace_name.as_ref().zip(used.first()) {
            return Some(format!("workspace {workspace} is in environment {actual}, not {wanted}"));
        }
        let typed = wanted.to_lowercase();
        let mut shown = Vec::from_iter(used);
        shown.sort_by_cached_key(|name| {
            let name = name.to_lowercase();
            let shares_prefix = name.starts_with(&typed) || typed.starts_with(&name);
            !shares_prefix && similar_name(&typed, std::iter::once(name.as_str())).is_none()
        });
        shown.truncate(ENVIRONMENTS_MAX);
        let closest =
            if shown.is_empty() { String::new() } else { format!(" (closest in use: {})", shown.join(", ")) };
        Some(format!("none has the environment {wanted}{closest}"))
    }

    /// The settings as they were saved, without the teams' members.
    pub(super) fn settings(&self) -> NewApprovalRule {
        NewApprovalRule { approvers: self.users.clone(), ..self.rule.asked.clone() }
    }

    pub(super) fn hours(&self) -> Hours {
        Hours::new(self.rule.asked.window.as_ref(), &self.rule.asked.other_hours)
    }

    /// Such as `team dba or sre`. `None` if the rule names no team.
    pub(super) fn required_from(&self) -> Option<String> {
        let or_users = if self.users.is_empty() { "" } else { ", or a listed user" };
        (!self.teams.is_empty()).then(|| format!("team {}{or_users}", self.teams.join(" or ")))
    }

    /// Adds the teams to the description of what is missing.
    pub(super) fn described(&self, mut state: RuleState) -> RuleState {
        if let Some((missing, from)) = state.missing.as_mut().zip(self.required_from()) {
            *missing = format!("{missing} (from {from})");
        }
        state
    }
}

/// Changes to an approval rule. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ApprovalRuleChange {
    /// New rule name.
    pub name: Option<String>,
    /// Limits the rule to this workspace. `null` removes the limit.
    #[serde(deserialize_with = "present")]
    #[schema(value_type = Option<uuid::Uuid>)]
    pub workspace_id: Option<Option<WorkspaceId>>,
    /// Limits the rule to workspaces in this environment. `null` removes the limit.
    #[serde(deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub environment: Option<Option<String>>,
    /// Replaces the whole selector. `null` removes it.
    #[serde(deserialize_with = "present")]
    #[schema(value_type = Option<Selector>)]
    pub selector: Option<Option<Selector>>,
    /// Lowest risk class that the rule applies to.
    pub risk_min: Option<RiskClass>,
    /// Number of distinct users who must approve.
    pub approvers_min: Option<i16>,
    /// Whether the run's author is excluded from approving it.
    pub not_author: Option<bool>,
    /// Replaces the users whom the rule names directly.
    pub users: Option<Vec<UserId>>,
    /// Replaces the rule's teams, by name. Without teams and users, any user with permission to approve counts.
    pub teams: Option<Vec<String>>,
    /// Time window in which approvals are accepted and applies begin. `null` removes it.
    #[serde(deserialize_with = "present")]
    #[schema(value_type = Option<Window>)]
    pub window: Option<Option<Window>>,
    /// Whether users can approve outside the window. Removing the window turns it off.
    pub early_votes: Option<bool>,
    /// Replaces the further hours in which the window is open. Removing the window removes them.
    pub other_hours: Option<Vec<OtherHours>>,
    /// Save the rule even if its window never overlaps with that of another rule on some workspace.
    pub confirm_windows: bool,
}

impl ApprovalRuleChange {
    /// The settings after the edit, except for the teams. They are not yet validated.
    pub(super) fn over(&self, now: NewApprovalRule) -> NewApprovalRule {
        let window = self.window.clone().unwrap_or(now.window);
        NewApprovalRule {
            name: self.name.clone().unwrap_or(now.name),
            workspace_id: self.workspace_id.unwrap_or(now.workspace_id),
            environment: self.environment.clone().unwrap_or(now.environment),
            risk_min: self.risk_min.unwrap_or(now.risk_min),
            approvers_min: self.approvers_min.unwrap_or(now.approvers_min),
            not_author: self.not_author.unwrap_or(now.not_author),
            approvers: self.users.clone().unwrap_or(now.approvers),
            selector: self.selector.clone().unwrap_or(now.selector),
            early_votes: self.early_votes.unwrap_or(now.early_votes && window.is_some()),
            other_hours: self
                .other_hours
                .clone()
                .or(window.is_some().then_some(now.other_hours))
                .unwrap_or_default(),
            window,
        }
    }
}

/// A run's progress toward satisfying an approval rule.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = RuleState)]
pub struct RuleStanding {
    /// The counts.
    #[serde(flatten)]
    pub state: RuleState,
    /// Names of the teams whose members can approve.
    pub teams: Vec<String>,
    /// IDs of the users whom the rule names directly.
    pub users: Vec<UserId>,
    /// Why the waiting run cannot meet the rule with the current members and permissions. Null if it can.
    pub obstacle: Option<String>,
}
