//! Plans a pull request, and repeats the runs on its list.

use super::{Session, Stop, refuse, run_ids};
use crate::delivery::pull_requests::model::Listed;
use crate::delivery::pull_requests::observation::Changes;
use crate::delivery::pull_requests::permits::Permits;
use crate::delivery::pull_requests::standing::Standing;
use crate::delivery::pull_requests::{
    PullRequestWorkspace, replans, replies, reviews, rules, run_list, store,
};
use crate::delivery::repositories::push_runs::{self, Wanted};
use crate::delivery::repositories::tracked;
use crate::delivery::runs::{self, RunStatus};
use crate::formats::ids::WorkspaceId;
use crate::formats::protocol::RunCommand;
use crate::platform::access::{Actor, Scope};
use crate::platform::db::DbError;
use crate::platform::grants::Operation;
use crate::targets::workspaces;

/// Why a plan is started. A repeated plan keeps `--allow-destroy`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::delivery::pull_requests) enum Planning {
    New { allow_destroy: bool },
    Retried,
    Outdated,
}

impl Session<'_, '_> {
    /// Plans workspaces again or for the first time. Returns how many.
    pub(in crate::delivery::pull_requests) async fn plan(
        &mut self,
        actor: &Actor,
        rows: &[PullRequestWorkspace],
        why: Planning,
    ) -> Result<usize, DbError> {
        let (mut runs, mut plans, mut older) = (Vec::new(), Vec::new(), Vec::new());
        for (id, impact) in self.seen.changes.iter().flat_map(Changes::plannable) {
            let Some(row) = rows.iter().find(|row| row.workspace_id == *id && !impact.is_removed) else {
                continue;
            };
            let allow_destroy = match why {
                Planning::New { allow_destroy } => allow_destroy,
                Planning::Retried | Planning::Outdated => {
                    row.plan_run_id.is_some_and(|plan| self.destroying.contains(&plan))
                }
            };
            let run = self.new_run(*id, RunCommand::Plan, allow_destroy);
            plans.push((*id, run.id, *impact));
            runs.push(run);
            older.extend(run_ids(std::slice::from_ref(row)));
        }
        if runs.is_empty() {
            return Ok(0);
        }
        let generated = self.seen.changes.iter().flat_map(|changes| changes.generated.iter().copied());
        let generated = generated.filter(|id| runs.iter().any(|run| run.workspace_id == *id)).collect();
        tracked::mark_generated(self.tx, generated).await?;
        self.batch.supersede(self.tx, older, "the pull request was planned again").await?;
        self.batch.create_with(self.tx, actor, &runs, why == Planning::Outdated).await?;
        store::set_plans(self.tx, self.id, &plans, why == Planning::Outdated).await?;
        reviews::retire_replies(self.tx, self.id).await?;
        if why == Planning::Outdated {
            replies::retire(self.tx, self.id, None).await?;
        }
        Ok(runs.len())
    }

    /// Starts the plans that the sweep has requested, if this sync has read Git.
    pub(in crate::delivery::pull_requests) async fn replan(&mut self) -> Result<(), DbError> {
        let due =
            if self.seen.changes.is_some() { replans::take(self.tx, self.id).await? } else { Vec::new() };
        if due.is_empty() {
            return Ok(());
        }
        let mut rows = store::workspaces_of(self.tx, self.id).await?;
        rows.retain(|row| due.contains(&row.workspace_id));
        self.plan(&Actor::System, &rows, Planning::Outdated).await.map(drop)
    }

    /// Replaces the runs that did not succeed or can no longer be approved. Returns how many.
    pub(super) async fn retry(
        &mut self,
        permits: &mut Permits,
        standing: &Standing,
        selected: &[WorkspaceId],
    ) -> Result<usize, Stop> {
        let (mut rows, mut repeated) = (Vec::new(), Vec::new());
        for run in standing.current() {
            let (id, mut obstacle) = (run.workspace_id, None);
            if matches!(run.status, RunStatus::Planned | RunStatus::AwaitingApproval)
                && let Some(workspace) = workspaces::service::find(self.tx, Scope::All, id).await?
            {
                obstacle = runs::service::find_obstacle(self.tx, self.deps, run, &workspace).await?;
            }
            if !selected.contains(&id) || !standing.is_retryable(run, obstacle.as_ref()) {
                continue;
            }
            if run.pull_request_id.is_some() {
                rows.extend(standing.row(id).filter(|_| permits.admit(id, Operation::Plan)).cloned());
            } else if permits.admit(id, runs::service::operation_for(run.command)) {
                repeated.extend(standing.listed.iter().find(|one| one.run_id == run.id));
            }
        }
        if !rows.is_empty() {
            rules::plan_refusal(self.repository, &self.seen.pull, None).map_or(Ok(()), refuse)?;
        }
        let count = repeated.len() + self.plan(&permits.ctx.actor, &rows, Planning::Retried).await?;
        self.repeat(&permits.ctx.actor, standing, repeated).await?;
        Ok(count)
    }

    /// Replaces the current runs of their workspaces' branches with new ones.
    pub(super) async fn repeat(
        &mut self,
        actor: &Actor,
        standing: &Standing,
        old: Vec<&Listed>,
    ) -> Result<(), DbError> {
        if old.is_empty() {
            return Ok(());
        }
        // An earlier command of this sync may have replaced a run.
        let workspaces = tracked::find_all(self.tx, old.iter().map(|one| one.workspace_id).collect()).await?;
        let wanted = workspaces.iter().filter_map(|workspace| {
            let run = standing.run(workspace.push_run_id)?;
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
