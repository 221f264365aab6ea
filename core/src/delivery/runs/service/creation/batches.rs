//! Creates and supersedes the runs that Git starts, with a constant number of statements for any number of workspaces.
//!
//! The caller has locked every workspace involved, in the order of their IDs, and ends with [`Batch::finish`].

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::{Value, json};

use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::ending::cancellation::finish_cancelled;
use crate::delivery::runs::service::records::{self, followers};
use crate::delivery::runs::store::{git, waiting};
use crate::delivery::runs::{EndReason, RunError, RunOptions, RunStatus};
use crate::formats::ids::{BusinessUnitId, IdSource, PullRequestId, RunId, WorkspaceId};
use crate::formats::protocol::RunCommand;
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::urgency::{FAN_OUT_RUNS_MAX, Work};
use crate::platform::tasks::{self, TaskKind};
use crate::targets::changes::Relocation;

/// A run to create. The field names are those of `sql/insert_all.sql`.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct GitRun {
    pub(crate) id: RunId,
    pub(crate) workspace_id: WorkspaceId,
    pub(crate) command: RunCommand,
    pub(crate) source: Source,
    pub(crate) branch: String,
    pub(crate) commit_sha: String,
    pub(crate) message: String,
    pub(crate) allow_destroy: bool,
    /// Whether a plan-only run is a destroy plan.
    pub(crate) plans_destroy: bool,
    pub(crate) options: RunOptions,
    pub(crate) relocation: Option<Relocation>,
    /// See the column `runs.authors`.
    pub(crate) authors: Vec<String>,
    /// Keeps an apply run waiting until [`Batch::set_holds`] clears it.
    pub(crate) hold_reason: Option<&'static str>,
    /// The run whose unapplied change this one includes.
    pub(crate) replaces: Option<RunId>,
    #[serde(flatten)]
    pub(crate) merge: Option<PullRequestMerge>,
}

/// What the run of an open pull request merges.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct PullRequestMerge {
    pub(crate) pull_request_id: PullRequestId,
    pub(crate) base_sha: String,
    /// `None` if the run uses its commit as it is.
    pub(crate) head_ref: Option<String>,
}

/// The changes to runs in one transaction.
pub(crate) struct Batch {
    pub(crate) ids: IdSource,
    unit: BusinessUnitId,
    workspaces: BTreeSet<WorkspaceId>,
    changed: Vec<RunId>,
    plans: Vec<RunId>,
    reports: BTreeSet<PullRequestId>,
    created: usize,
    reports_open: bool,
    entries: Vec<Entry>,
}

impl Batch {
    pub(crate) fn new(ids: IdSource, unit: BusinessUnitId) -> Self {
        let (changed, plans, entries) = (Vec::new(), Vec::new(), Vec::new());
        Self {
            ids,
            unit,
            workspaces: BTreeSet::new(),
            reports: BTreeSet::new(),
            changed,
            plans,
            created: 0,
            reports_open: false,
            entries,
        }
    }

    /// The number of runs created so far.
    pub(crate) fn created(&self) -> usize {
        self.created
    }

    /// The number of changes to runs so far.
    pub(crate) fn changed(&self) -> usize {
        self.changed.len()
    }

    /// Makes [`Self::finish`] queue reports of these pull requests, besides those that show a changed run.
    pub(crate) fn report(&mut self, pull_requests: impl IntoIterator<Item = PullRequestId>) {
        self.reports.extend(pull_requests);
    }

    /// Cancels those of the runs that are unfinished and not yet approved. Nobody is notified.
    pub(crate) async fn supersede(
        &mut self,
        tx: &Tx<'_>,
        runs: Vec<RunId>,
        why: &str,
    ) -> Result<(), DbError> {
        self.supersede_in(tx, runs, RunStatus::Cancelled, why).await.map(drop)
    }

    /// [`Self::supersede`], and fails the approved runs whose apply has not begun. Returns the runs that have ended.
    pub(crate) async fn supersede_unless_begun(
        &mut self,
        tx: &Tx<'_>,
        runs: Vec<RunId>,
        why: &str,
    ) -> Result<Vec<RunId>, DbError> {
        let cancelled = self.supersede_in(tx, runs.clone(), RunStatus::Cancelled, why).await?;
        Ok([cancelled, self.supersede_in(tx, runs, RunStatus::Failed, why).await?].concat())
    }

    async fn supersede_in(
        &mut self,
        tx: &Tx<'_>,
        runs: Vec<RunId>,
        to: RunStatus,
        why: &str,
    ) -> Result<Vec<RunId>, DbError> {
        if runs.is_empty() {
            return Ok(runs);
        }
        let ended = git::supersede(tx, runs, to, why).await?;
        let subjects: Vec<_> = ended.iter().map(|(id, ..)| id.0).collect();
        let held = tasks::service::cancel_subjects(tx, &subjects).await?;
        finish_cancelled(tx, held).await.map_err(RunError::into_db)?;
        for (id, workspace, from) in ended {
            let details = json!({"from": from, "to": to, "reason": EndReason::Superseded, "error": why});
            self.note(id, workspace, &Actor::System, Action::RunCancel, details);
        }
        Ok(subjects.into_iter().map(RunId).collect())
    }

    /// Inserts runs. They have no `triggered_by`: whoever asks for one in a comment did not write its change.
    pub(crate) async fn create(
        &mut self,
        tx: &Tx<'_>,
        actor: &Actor,
        runs: &[GitRun],
    ) -> Result<(), DbError> {
        self.create_with(tx, actor, runs, false).await
    }

    /// [`Self::create`]. Runs that no user requested are bulk work, however few they are.
    pub(crate) async fn create_with(
        &mut self,
        tx: &Tx<'_>,
        actor: &Actor,
        runs: &[GitRun],
        is_unrequested: bool,
    ) -> Result<(), DbError> {
        if runs.is_empty() {
            return Ok(());
        }
        let is_bulk = is_unrequested || runs.len() > FAN_OUT_RUNS_MAX;
        let (mut rows, mut urgent) = (Vec::new(), Vec::new());
        for run in runs {
            let work = run.source.work(is_bulk);
            urgent.extend((run.command.mutates() && work == Work::Interactive).then_some(run.workspace_id));
            let mut row = json!(run);
            row["mutates"] = json!(run.command.mutates());
            row["plan_priority"] = json!(work.priority());
            rows.push(row);
            self.plans.extend((!run.command.mutates()).then_some(run.id));
            self.reports_open |= run.merge.is_none();
            let details = json!({
                "command": run.command, "branch": run.branch, "commit": run.commit_sha, "source": run.source,
                "pull_request_id": run.merge.as_ref().map(|merge| merge.pull_request_id), "allow_destroy": run.allow_destroy,
            });
            self.note(run.id, run.workspace_id, actor, Action::RunTrigger, details);
        }
        self.created += runs.len();
        if !urgent.is_empty() {
            // Otherwise these runs would wait for the whole backlog that the active runs are part of.
            let active = waiting::active_runs(tx, urgent).await?;
            tasks::service::expedite(tx, &active, Work::Interactive).await?;
        }
        git::insert_all(tx, self.unit, &Value::Array(rows)).await
    }

    /// Records that the pending runs of `dependents` follow a run of `upstream`, and updates the pull requests behind it.
    pub(crate) async fn add_cause(
        &mut self,
        tx: &Tx<'_>,
        dependents: Vec<WorkspaceId>,
        (upstream, cause): (WorkspaceId, RunId),
    ) -> Result<(), DbError> {
        git::add_cause(tx, dependents, cause).await?;
        self.reports.extend(git::pull_requests_showing(tx, vec![upstream], vec![cause], false).await?);
        Ok(())
    }

    /// Updates why held runs wait, and for which run; `None` lets a run take its workspace.
    pub(crate) async fn set_holds(
        &mut self,
        tx: &Tx<'_>,
        holds: Vec<(RunId, Option<git::Hold>)>,
    ) -> Result<(), DbError> {
        for (id, workspace) in git::set_holds(tx, holds).await? {
            self.changed.push(id);
            self.workspaces.insert(workspace);
        }
        Ok(())
    }

    /// Lets a held run start ahead of its upstream workspaces. No rule approves it afterwards.
    pub(crate) async fn release(&mut self, tx: &Tx<'_>, id: RunId) -> Result<(), DbError> {
        waiting::mark_released(tx, id).await?;
        self.set_holds(tx, vec![(id, None)]).await
    }

    /// Makes [`Self::finish`] start the next waiting run of a workspace whose hold has ended, and update the comments of
    /// its open pull requests.
    pub(crate) fn include(&mut self, workspace: WorkspaceId) {
        self.reports_open = true;
        self.workspaces.insert(workspace);
    }

    /// Adds an audit entry, which [`Self::finish`] writes.
    pub(crate) fn record(&mut self, entry: Entry) {
        self.entries.push(entry);
    }

    /// Queues the runs that can start and the reports, and writes the audit entries. Wake the worker after the commit.
    pub(crate) async fn finish(mut self, tx: &Tx<'_>) -> Result<(), DbError> {
        if !self.workspaces.is_empty() {
            let workspaces = Vec::from_iter(self.workspaces);
            // A command may have cancelled a plan that an earlier one in the same transaction created.
            let mut plans = git::pending(tx, self.plans).await?;
            plans.extend(waiting::start_all(tx, &workspaces).await?);
            let task = |&(id, priority): &(RunId, i32)| {
                records::task(TaskKind::RunPlan, self.unit, id, priority, None)
            };
            tasks::service::enqueue_all(tx, self.ids, &Vec::from_iter(plans.iter().map(task))).await?;
            self.reports
                .extend(git::pull_requests_showing(tx, workspaces, self.changed, self.reports_open).await?);
        }
        followers::enqueue_reports(tx, self.ids, self.unit, &Vec::from_iter(self.reports)).await?;
        audit::service::record_all(tx, self.entries).await
    }

    fn note(&mut self, id: RunId, workspace: WorkspaceId, actor: &Actor, action: Action, details: Value) {
        self.changed.push(id);
        self.workspaces.insert(workspace);
        self.entries.push(
            Entry::new(Some(self.unit), actor.clone(), action, "run", id, details)
                .in_workspace(workspace)
                .in_run(id),
        );
    }
}
