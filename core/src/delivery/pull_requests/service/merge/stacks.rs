//! Makes proposals permanent, and destroys removed stacks after the merge.

use serde_json::json;

use crate::delivery::pull_requests::model::{Proposal, ProposalKind, RemovalChoice};
use crate::delivery::pull_requests::service::shared::session::Session;
use crate::delivery::pull_requests::store;
use crate::delivery::repositories::{dependencies, requests};
use crate::delivery::runs::batches::GitRun;
use crate::delivery::runs::origin::Source;
use crate::formats::ids::WorkspaceId;
use crate::formats::protocol::RunCommand;
use crate::platform::access::Actor;
use crate::platform::audit::Action;
use crate::platform::db::DbError;
use crate::targets::workspaces::proposals_store as workspaces;
use crate::targets::workspaces::selections::Selections;

impl Session<'_, '_> {
    /// Lists the workspace if it is only proposed, so that it can be applied.
    pub(crate) async fn accept(&mut self, actor: &Actor, id: WorkspaceId) -> Result<(), DbError> {
        let Some(one) = self.proposals.iter_mut().find(|one| one.id() == id && !one.is_listed) else {
            return Ok(());
        };
        let (tx, unit) = (self.tx, self.repository.business_unit_id);
        let selections = Selections::of_unit(tx, unit).await?;
        let before = selections.locate(tx, id).await?;
        // A proposal reserves no name.
        let name = workspaces::free_name(tx, unit, &one.shown.workspace_name, Vec::new()).await?;
        workspaces::accept(tx, id, &name).await?;
        (one.shown.workspace_name, one.is_listed) = (name, true);
        let (one, mut details) = (one.clone(), json!({ "is_proposed": false }));
        selections.since(tx, id, before.as_ref()).await?.add_to(&mut details);
        self.audit(actor, Action::WorkspaceUpdate, &one, details);
        Ok(())
    }

    /// A closed pull request has only the removals of the stacks that it had added and applied.
    pub(crate) async fn make_permanent(&mut self) -> Result<(), DbError> {
        let (tx, repository) = (self.tx, self.repository);
        // First, or a dependency that is reversed would look like a cycle.
        for one in &self.proposals {
            let removed = one.relocation.as_ref().and_then(|to| to.removed_upstream.clone());
            for upstream in removed.unwrap_or_default() {
                workspaces::remove_upstream(tx, one.id(), upstream).await?;
            }
        }
        for one in self.proposals.clone() {
            let id = one.id();
            if one.is(ProposalKind::Added) {
                self.accept(&Actor::System, id).await?;
                workspaces::link(tx, id, repository.id).await?;
                workspaces::add_dependents(
                    tx,
                    id,
                    one.stack.map(|stack| stack.dependents).unwrap_or_default(),
                )
                .await?;
                continue;
            }
            // The push of the merge may have been seen first, with the previous settings.
            let pushed = self.workspaces.iter().filter(|one| one.id == id).filter_map(|one| one.push_run_id);
            self.batch
                .supersede(tx, pushed.collect(), "a pull request has moved or removed the stack")
                .await?;
            let details = match &one.relocation {
                Some(to) => {
                    workspaces::relocate(tx, id, to).await?;
                    json!({ "moved_from": one.shown.moved_from, "settings": to })
                }
                None => {
                    workspaces::set_opted_in(tx, id, false).await?;
                    requests::sync_affecting(tx, self.deps.ids, repository.business_unit_id, id).await?;
                    json!({ "webhook_enabled": false })
                }
            };
            self.audit(&Actor::System, Action::WorkspaceUpdate, &one, details);
        }
        self.reload().await
    }

    /// Once the pull request is merged or closed, starts the destroys that users have chosen.
    pub(crate) async fn start_destroys(&mut self) -> Result<(), DbError> {
        let is_chosen = |one: &&Proposal| one.has_choice(RemovalChoice::Destroy) && one.takes_choice(false);
        let mut due = Vec::from_iter(self.proposals.iter().filter(is_chosen).map(Proposal::id));
        if self.is_open() || due.is_empty() {
            return Ok(());
        }
        let started = store::proposals::with_apply_run(self.tx, self.id).await?;
        due.retain(|id| !started.contains(id));
        self.destroy(&Actor::System, &due).await
    }

    /// These runs belong to the branch, because a run of the pull request would hold its workspace.
    pub(crate) async fn destroy(&mut self, actor: &Actor, ids: &[WorkspaceId]) -> Result<(), DbError> {
        let run = |id: &WorkspaceId| GitRun {
            source: Source::Push,
            merge: None,
            ..self.new_run(*id, RunCommand::Apply, &Default::default())
        };
        let runs = Vec::from_iter(ids.iter().map(run));
        self.start_applies(actor, &runs).await
    }

    /// Creates the runs that apply the pull request's rows.
    pub(crate) async fn start_applies(&mut self, actor: &Actor, runs: &[GitRun]) -> Result<(), DbError> {
        for run in runs {
            self.accept(actor, run.workspace_id).await?;
            store::set_apply(self.tx, self.id, run.workspace_id, run.id).await?;
        }
        self.batch.create(self.tx, actor, runs).await?;
        dependencies::refresh_new(self.tx, self.batch, runs).await
    }
}
