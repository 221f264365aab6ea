//! Finds the rules that match no workspace, or that cannot be met because too few of their users can approve.

use std::collections::HashMap;
use std::collections::hash_map::Entry;

use super::store::{self, Member};
use super::{ApprovalRuleView, demands, rules};
use crate::formats::ids::{BusinessUnitId, UserId, WorkspaceId};
use crate::platform::db::{DbError, Query};
use crate::platform::grants::service::{Held, Operation};
use crate::platform::selectors::{self, Candidate, Restriction, Selector};

/// The enabled users of a business unit. Grants and workspaces are read only when they are needed.
pub(super) struct Approvers {
    unit: BusinessUnitId,
    members: Vec<Member>,
    held: HashMap<UserId, Held>,
    /// One workspace, or all of the unit.
    workspaces: HashMap<Option<WorkspaceId>, Vec<Candidate>>,
}

impl Approvers {
    pub(super) async fn load(query: &impl Query, unit: BusinessUnitId) -> Result<Self, DbError> {
        let members = store::members(query, unit).await?;
        Ok(Self { unit, members, held: HashMap::new(), workspaces: HashMap::new() })
    }

    pub(super) fn those(&self, is_eligible: impl Fn(UserId) -> bool) -> Vec<Member> {
        self.members.iter().filter(|member| is_eligible(member.id)).copied().collect()
    }

    /// Sets the rule's `obstacle` and `mismatch`.
    pub(super) async fn assess(
        &mut self,
        query: &impl Query,
        view: &mut ApprovalRuleView,
    ) -> Result<(), DbError> {
        let eligible = self.those(|user| rules::lists(&view.rule, user));
        let needed = view.rule.asked.approvers_min;
        view.obstacle = self.obstacle(query, view, &view.restriction, &eligible, needed).await?;
        if view.restriction.selector != Selector::default() {
            let only = view.restriction.workspace_id;
            self.load_workspaces(query, only).await?;
            view.mismatch = view.find_mismatch(&self.workspaces[&only]);
        }
        Ok(())
    }

    /// Why fewer than `needed` of the `eligible` users can approve in some workspace of `place`.
    pub(super) async fn obstacle(
        &mut self,
        query: &impl Query,
        view: &ApprovalRuleView,
        place: &Restriction,
        eligible: &[Member],
        needed: i16,
    ) -> Result<Option<String>, DbError> {
        let needed = usize::try_from(needed).unwrap_or(0);
        let by_role = eligible.iter().filter(|member| member.approves_by_role).count();
        if by_role >= needed {
            return Ok(None);
        }
        let grantees: Vec<UserId> = eligible
            .iter()
            .filter(|member| member.has_grants && !member.approves_by_role)
            .map(|member| member.id)
            .collect();
        let mut by_grant = self.count_by_workspace(query, place, &grantees).await?;
        if by_grant.is_empty() {
            by_grant.push(grantees.len());
        }
        let short: Vec<usize> =
            by_grant.iter().map(|granted| by_role + granted).filter(|able| *able < needed).collect();
        Ok(short.iter().min().map(|able| {
            let shortage = demands::shortage(view, needed, eligible.len(), *able);
            match short.len() < by_grant.len() {
                true => format!("in {} of its {} workspaces, {shortage}", short.len(), by_grant.len()),
                false => shortage,
            }
        }))
    }

    /// How many of the users can approve in each workspace. Empty without users or workspaces.
    async fn count_by_workspace(
        &mut self,
        query: &impl Query,
        place: &Restriction,
        users: &[UserId],
    ) -> Result<Vec<usize>, DbError> {
        if users.is_empty() {
            return Ok(Vec::new());
        }
        for user in users {
            if !self.held.contains_key(user) {
                self.held.insert(*user, Held::of_user(query, self.unit, *user).await?);
            }
        }
        self.load_workspaces(query, place.workspace_id).await?;
        let able = |Candidate { subject, .. }: &Candidate| {
            users.iter().filter(|user| self.held[*user].allows(subject, Operation::Approve)).count()
        };
        Ok(self.workspaces[&place.workspace_id].iter().filter(|one| place.covers(one)).map(able).collect())
    }

    async fn load_workspaces(
        &mut self,
        query: &impl Query,
        only: Option<WorkspaceId>,
    ) -> Result<(), DbError> {
        if let Entry::Vacant(slot) = self.workspaces.entry(only) {
            slot.insert(match only {
                Some(id) => selectors::store::candidates(query, &[id]).await?,
                None => selectors::store::of_unit(query, self.unit).await?,
            });
        }
        Ok(())
    }
}
