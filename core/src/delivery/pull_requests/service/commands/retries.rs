//! Repeats the runs on a pull request's list.

use super::permits::Permits;
use super::{Stop, refuse};
use crate::delivery::pull_requests::model::Listed;
use crate::delivery::pull_requests::rules;
use crate::delivery::pull_requests::service::plan::Planning;
use crate::delivery::pull_requests::service::shared::session::Session;
use crate::delivery::pull_requests::service::shared::snapshot::Snapshot;
use crate::delivery::pull_requests::store::run_list;
use crate::delivery::repositories::push_runs::{self, Wanted};
use crate::delivery::repositories::tracked;
use crate::delivery::runs::{self, RunStatus};
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Actor, Scope};
use crate::platform::db::DbError;
use crate::platform::grants::Operation;
use crate::targets::workspaces;

impl Session<'_, '_> {
    /// Replaces the runs that did not succeed or can no longer be approved. Returns how many.
    pub(super) async fn retry(
        &mut self,
        permits: &mut Permits,
        snapshot: &Snapshot,
        selected: &[WorkspaceId],
    ) -> Result<usize, Stop> {
        let (mut rows, mut repeated, mut destroys) = (Vec::new(), Vec::new(), Vec::new());
        for run in snapshot.current() {
            let (id, mut obstacle) = (run.workspace_id, None);
            if matches!(run.status, RunStatus::Planned | RunStatus::AwaitingApproval)
                && let Some(workspace) = workspaces::service::find(self.tx, Scope::All, id).await?
            {
                obstacle = runs::service::find_obstacle(self.tx, self.deps, run, &workspace).await?;
            }
            if !selected.contains(&id) || !snapshot.is_retryable(run, obstacle.as_ref()) {
                continue;
            }
            if !self.is_open() && snapshot.is_chosen_destroy(run) {
                if permits.admit(id, Operation::Apply) {
                    self.batch.supersede(self.tx, vec![run.id], "the destroy was planned again").await?;
                    destroys.push(id);
                }
            } else if run.pull_request_id.is_some() {
                rows.extend(snapshot.row(id).filter(|_| permits.admit(id, Operation::Plan)).cloned());
            } else if permits.admit(id, runs::service::operation_for(run.command)) {
                repeated.extend(snapshot.listed.iter().find(|one| one.run_id == run.id));
            }
        }
        if !rows.is_empty() {
            rules::plan_refusal(self.repository, &self.seen.pull, None).map_or(Ok(()), refuse)?;
        }
        let count = repeated.len() + self.plan(&permits.ctx.actor, &rows, Planning::Retried).await?;
        self.repeat(&permits.ctx.actor, snapshot, repeated).await?;
        self.destroy(&permits.ctx.actor, &destroys).await?;
        Ok(count + destroys.len())
    }

    /// Replaces the current runs of their workspaces' branches with new ones.
    pub(super) async fn repeat(
        &mut self,
        actor: &Actor,
        snapshot: &Snapshot,
        old: Vec<&Listed>,
    ) -> Result<(), DbError> {
        if old.is_empty() {
            return Ok(());
        }
        // An earlier command of this sync may have replaced a run.
        let workspaces = tracked::find_all(self.tx, old.iter().map(|one| one.workspace_id).collect()).await?;
        let wanted = workspaces.iter().filter_map(|workspace| {
            let run = snapshot.run(workspace.push_run_id)?;
            Some(Wanted {
                workspace,
                source: run.source(),
                message: run.message.clone().unwrap_or_default(),
                authors: Vec::new(),
                allow_destroy: self.destroying.contains(&run.id),
            })
        });
        let wanted = Vec::from_iter(wanted);
        push_runs::queue_as(self.tx, self.batch, actor, wanted).await?;
        run_list::add_repetitions(self.tx, &old).await
    }
}
