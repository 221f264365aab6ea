//! Stores and discards proposals, once their workspaces are locked.

use serde_json::json;

use super::Outcome;
use crate::delivery::pull_requests::model::{Proposal, ProposalKind};
use crate::delivery::pull_requests::service::shared::requests::sync_outdated;
use crate::delivery::pull_requests::service::shared::session::Session;
use crate::delivery::pull_requests::store::{self, dropped_approvals};
use crate::delivery::repositories::push_runs;
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::Actor;
use crate::platform::audit::Action;
use crate::platform::db::DbError;
use crate::state_backend::tfstates::external;
use crate::targets::changes::NewStack;
use crate::targets::workspaces::{backends, proposals_store as workspaces};

impl Session<'_, '_> {
    /// Stores the proposals before anything is planned, and ends the plans of those that have changed.
    pub(crate) async fn store_proposals(&mut self, outcome: &Outcome) -> Result<(), DbError> {
        let (tx, id) = (self.tx, self.id);
        let is_deleted = |id| outcome.obsolete.iter().any(|one| one.id() == id);
        if store::proposals::of(tx, id).await?.iter().any(|one| is_deleted(one.id()) && !one.is_unused) {
            return Err(DbError::Row("a proposed workspace was approved during the sync".into()));
        }
        // A closed pull request keeps showing what it planned.
        let dropped = outcome.before.iter().map(Proposal::id).filter(|id| {
            self.seen.pull.status != PullRequestStatus::Closed
                && !is_deleted(*id)
                && outcome.wanted.iter().all(|one| one.workspace_id != *id)
        });
        let mut changed = Vec::from_iter(dropped);
        for new in &outcome.wanted {
            let old = outcome.before.iter().find(|one| one.id() == new.workspace_id);
            let columns = |stack: &Option<NewStack>| stack.as_ref().map(workspaces::columns);
            let is_same = |old: &Proposal| {
                old.is(new.kind)
                    && old.relocation == new.relocation
                    && columns(&old.stack) == columns(&new.stack)
            };
            if old.is_some_and(is_same) {
                continue;
            }
            // An addition that only lacked its stack keeps its plan and approvals.
            if !old.is_some_and(|old| old.is(ProposalKind::Added) && old.stack.is_none()) {
                changed.push(new.workspace_id);
            }
            if let Some(stack) = new.stack.as_ref().filter(|_| new.kind == ProposalKind::Added) {
                self.configure(new.workspace_id, stack, old).await?;
            }
        }
        self.drop_rows(changed, "the pull request now proposes something else for this stack").await?;
        store::proposals::set(tx, id, &outcome.wanted).await?;
        self.reload().await?;
        if !self.is_open() {
            let impacts = outcome.impacts().filter(|(id, _)| self.workspaces.iter().any(|one| one.id == *id));
            store::put_workspaces(tx, self.repository.business_unit_id, id, &Vec::from_iter(impacts)).await?;
        }
        Ok(())
    }

    async fn configure(
        &self,
        id: WorkspaceId,
        stack: &NewStack,
        old: Option<&Proposal>,
    ) -> Result<(), DbError> {
        let (mut stack, is_unused) = (stack.clone(), old.is_none_or(|old| old.is_unused));
        // A listed workspace may have a state, which stays where it is.
        if old.is_some_and(|old| old.is_listed) {
            let backend = backends::find(self.tx, id).await?;
            if backend.state_mode != stack.backend.state_mode {
                stack.backend = backend;
            }
            workspaces::set_opted_in(self.tx, id, true).await?;
        }
        if is_unused && stack.backend.is_external() {
            external::set_pin(self.tx, id, None, None).await?;
        } else if is_unused {
            external::remove_pin(self.tx, id).await?;
        }
        workspaces::configure(self.tx, id, &workspaces::columns(&stack)).await
    }

    /// Deletes the obsolete workspaces and, unless the pull request is open, makes the other proposals permanent.
    pub(crate) async fn conclude_proposals(&mut self, outcome: Outcome) -> Result<(), DbError> {
        let (tx, id) = (self.tx, self.id);
        for one in &outcome.obsolete {
            let why = "another workspace has replaced the one that was planned";
            dropped_approvals::record(tx, id, vec![one.id()], why).await?;
            dropped_approvals::pass_on(tx, id, one.id(), &one.working_dir).await?;
            self.drop_rows(vec![one.id()], "the proposed workspace was deleted").await?;
            workspaces::delete(tx, one.id(), id).await?;
            self.audit(&Actor::System, Action::WorkspaceDelete, one, json!({ "is_proposed": true }));
        }
        if self.is_open() {
            return Ok(());
        }
        for twin in outcome.twins {
            workspaces::link(tx, twin, self.repository.id).await?;
        }
        push_runs::withdraw_removals(tx, self.batch, outcome.restored).await?;
        self.make_permanent().await?;
        // Other pull requests may add the same stacks.
        sync_outdated(tx, self.deps.ids, (self.repository.business_unit_id, self.repository.id)).await
    }
}
