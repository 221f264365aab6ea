//! How a write changes the grants, approval rules and automation rules that cover a workspace.
//!
//! The audit entry records every such change. A workspace-scoped API key can neither widen a grant or an automation rule
//! nor escape an approval rule.

use serde::Serialize;
use serde_json::{Value, json};
use utoipa::ToSchema;
use uuid::Uuid;

use super::{InvalidField, selections_store};
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::formats::text::words;
use crate::platform::db::{DbError, Query};
use crate::platform::selectors::{self, Candidate, Restriction, Selector};

/// The fields that selectors match.
const SELECTED_FIELDS: [&str; 3] = ["tags", "environment", "name"];
/// The fields that choose the code which an automation rule applies, and the approval rules that stop it.
const AUTOMATION_FIELDS: [&str; 6] =
    ["environment", "repo_url", "repo_ref", "tf_working_dir", "var_files", "terraform_workspace"];

words! {
    /// Type of an object that selects workspaces.
    SelectionKind {
        /// A grant to a team or user.
        Grant => "grant",
        /// An auto-apply rule.
        AutoApply => "auto_apply",
        /// A drift repair rule.
        DriftRepair => "drift_repair",
        /// An approval rule.
        ApprovalRule => "approval_rule",
        /// A schedule of the workspace that approves its own runs.
        Schedule => "schedule",
    }
}

/// A grant or rule that covers a workspace.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Selection {
    /// Its type.
    pub kind: SelectionKind,
    /// ID of the grant or rule.
    pub id: Uuid,
    /// The rule's name, or the grant's team or user.
    pub name: String,
    /// The grant or rule as text, with its rights and selector.
    pub summary: String,
    #[serde(skip)]
    pub(super) reach: Reach,
}

#[derive(Clone, Debug)]
pub(super) enum Reach {
    /// Of a grant or an automation rule. That of a schedule is empty.
    Permits(Selector),
    /// Of an approval rule.
    Restricts(Restriction),
}

/// How a write changed the grants and rules that cover a workspace.
#[derive(Clone, Debug, Default, Serialize, ToSchema)]
#[schema(as = SelectorChanges)]
pub struct Shift {
    /// They cover the workspace now, and did not before.
    pub gained: Vec<Selection>,
    /// They no longer cover it. For a promoted copy, the approval rules that are bound to its source.
    pub lost: Vec<Selection>,
    /// Grants, automation rules and self-approving schedules that followed it into another environment, which they do not name.
    pub carried: Vec<Selection>,
}

/// All grants and rules of a business unit.
#[derive(Default)]
pub(crate) struct Selections(Vec<Selection>);

impl Selection {
    /// Whether it lets users or automation do more.
    pub(super) fn permits(&self) -> bool {
        matches!(self.reach, Reach::Permits(_))
    }

    /// A selector of all workspaces includes every environment on purpose.
    fn permits_in_unnamed_environments(&self) -> bool {
        match &self.reach {
            Reach::Permits(selector) => selector.environments.is_empty() && *selector != Selector::all(),
            Reach::Restricts(_) => false,
        }
    }

    /// An approval rule that is not meant for some environments only.
    pub(super) fn restricts_in_any_environment(&self) -> bool {
        matches!(&self.reach, Reach::Restricts(rule) if rule.selector.environments.is_empty())
    }

    pub(crate) fn covers(&self, workspace: &Candidate) -> bool {
        match &self.reach {
            Reach::Permits(selector) => selector.matches(&workspace.subject),
            Reach::Restricts(restriction) => restriction.covers(workspace),
        }
    }
}

impl Selections {
    pub(crate) async fn of_unit(query: &impl Query, unit: BusinessUnitId) -> Result<Self, DbError> {
        selections_store::of_unit(query, unit).await.map(Self)
    }

    /// Only the approval rules, which more database roles can read than the grants.
    pub(crate) async fn approval_rules(query: &impl Query, unit: BusinessUnitId) -> Result<Self, DbError> {
        selections_store::approval_rules(query, unit).await.map(Self)
    }

    pub(crate) fn find(&self, id: Uuid) -> Option<&Selection> {
        self.0.iter().find(|one| one.id == id)
    }

    pub(crate) fn covering(&self, workspace: &Candidate) -> Vec<Selection> {
        self.0.iter().filter(|one| one.covers(workspace)).cloned().collect()
    }

    /// Whether an approval rule covers the workspace that might not cover another workspace of the same resources.
    pub(crate) fn single_out(&self, workspace: &Candidate) -> bool {
        let is_limited = |rule: &Restriction| {
            rule.workspace_id.is_some() || ![Selector::default(), Selector::all()].contains(&rule.selector)
        };
        self.0.iter().any(
            |one| matches!(&one.reach, Reach::Restricts(rule) if is_limited(rule) && rule.covers(workspace)),
        )
    }

    /// What selectors see of the workspace now. `None` also if there is no selector.
    pub(crate) async fn locate(
        &self,
        query: &impl Query,
        id: WorkspaceId,
    ) -> Result<Option<Candidate>, DbError> {
        if self.0.is_empty() { Ok(None) } else { selectors::store::locate(query, id).await }
    }

    /// `None` stands for a workspace that does not exist.
    pub(crate) fn shift(&self, before: Option<&Candidate>, after: Option<&Candidate>) -> Shift {
        let has_moved =
            before.zip(after).is_some_and(|(from, to)| from.subject.environment != to.subject.environment);
        let mut shift = Shift::default();
        for one in &self.0 {
            let [did, does] = [before, after].map(|workspace| workspace.is_some_and(|it| one.covers(it)));
            shift.gained.extend((does && !did).then(|| one.clone()));
            shift.lost.extend((did && !does).then(|| one.clone()));
            shift
                .carried
                .extend((does && has_moved && one.permits_in_unnamed_environments()).then(|| one.clone()));
        }
        shift
    }

    /// The shift from `before` to the workspace as it is stored now.
    pub(crate) async fn since(
        &self,
        query: &impl Query,
        id: WorkspaceId,
        before: Option<&Candidate>,
    ) -> Result<Shift, DbError> {
        Ok(self.shift(before, self.locate(query, id).await?.as_ref()))
    }

    pub(super) fn automate(&self, workspace: &Candidate) -> bool {
        self.0.iter().any(|one| one.permits() && one.kind != SelectionKind::Grant && one.covers(workspace))
    }
}

impl Shift {
    /// Whether the same grants and rules cover the workspace, in the same environment.
    pub fn is_empty(&self) -> bool {
        self.gained.is_empty() && self.lost.is_empty() && self.carried.is_empty()
    }

    /// Adds it to the details of an audit entry.
    pub(crate) fn add_to(&self, details: &mut Value) {
        if !self.is_empty() {
            details["selectors"] = json!(self);
        }
    }

    /// Refuses what a workspace-scoped API key may not do. `edited` names the fields that it changed or confirmed.
    pub(super) fn check_confined(&self, edited: &[&str], is_automated: bool) -> Result<(), InvalidField> {
        let first_of = |fields: &[&'static str]| fields.iter().copied().find(|field| edited.contains(field));
        let (field, what) = match (first_of(&SELECTED_FIELDS), first_of(&AUTOMATION_FIELDS)) {
            (Some(field), _) if !self.lost.iter().all(Selection::permits) => {
                (field, "take a workspace out of an approval rule")
            }
            (Some(field), _) if self.gained.iter().any(Selection::permits) => {
                (field, "bring a workspace under a grant, an auto-apply rule or a drift repair rule")
            }
            (_, Some(field)) if is_automated => {
                (field, "change this while an auto-apply or drift repair rule covers the workspace")
            }
            _ if !self.carried.is_empty() => {
                ("environment", "take a grant or a self-approving schedule into another environment")
            }
            _ => return Ok(()),
        };
        Err(InvalidField::new(field, format!("a workspace-scoped API key cannot {what}; ask an admin")))
    }
}
