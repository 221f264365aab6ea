//! Finds out after each operation which runs have appeared or moved. It reads the database, because polling the API would
//! cost more than the operations themselves.

use plumbline_core::platform::db::{Query as _, Row};
use plumbline_test_support::forges::MAIN;
use uuid::Uuid;

use super::authors::Pushes;
use super::model::{Approver, Origin, Progress};
use super::operations::{User, Workspace};
use super::pulls::PullStatus;
use super::world::World;

/// How long after it was due a scheduled run expires.
const SCHEDULE_HOURS: u32 = 6;
const RUNS: &str = "
    SELECT id, workspace_id, command, trigger_source, status, commit_sha, waiting, hold_reason IS NOT NULL AS is_held,
           completed_at IS NOT NULL AS is_finished, approved_at IS NOT NULL AS is_approved,
           approved_by IS NOT NULL AS is_approved_by_user, id IN (SELECT subject_id FROM tasks) AS has_task,
           status_reason, cancel_requested_at IS NOT NULL AS cancel_requested, replaced_run_id, branch, is_commit_pinned,
           replacements > 0 OR trigger_source NOT IN ('push', 'dependency') AS may_be_copy,
           id IN (SELECT subject_id FROM tasks WHERE kind = 'run_apply' AND run_after > plumbline_now()) AS is_delayed,
           sync_requested_at IS NOT NULL AND window_reason IS NOT NULL AS awaits_sync,
           (SELECT number FROM pull_requests p WHERE p.id = pull_request_id) AS pull
    FROM runs
    -- The plan of a pull request can be rejected after it has finished.
    WHERE (id <> ALL ($1) OR (status = 'cancelled' AND id = ANY ($2))) AND trigger_source NOT IN ('state_check', 'rehearsal') ORDER BY id";
/// Votes, and rejections without a user.
const DECISIONS: &str = "
    SELECT run_id, user_id, a.created_at < r.created_at FROM run_approvals a JOIN runs r ON r.id = run_id
    UNION SELECT id, approved_by, false FROM runs WHERE approved_by IS NOT NULL OR status_reason = 'rejected' ORDER BY 1, 2";
const QUEUE: &str = "
    SELECT coalesce(bool_or(class = 'executor'), false), coalesce(bool_or(class = 'short'), false),
           coalesce(array_agg(subject_id) FILTER (WHERE class = 'agent'), '{}'),
           ARRAY(SELECT concat(a.name, ' ', t.subject_id) FROM tasks t JOIN agents a USING (pool_id) WHERE yields_retry(a.id, t.id)),
           (SELECT synced_at::text FROM repositories)
    FROM tasks WHERE status = 'queued' AND run_after <= plumbline_now()
      AND NOT EXISTS (SELECT FROM queue_units WHERE kind = ANY (held_kinds))";
const FAILED_TASKS: &str = "
    SELECT concat(kind, ': ', last_error) FROM finished_tasks WHERE class = 'short' AND outcome = 'dead'";

/// Which classes of task are due.
#[derive(Default)]
pub struct Queue {
    pub has_executor_task: bool,
    pub has_short_task: bool,
    pub pooled_runs: Vec<Uuid>,
    /// `HOST RUN` for each retry that a host leaves to another.
    pub yielded: Vec<String>,
    /// Changes whenever the worker reads the repository.
    last_sync: Option<String>,
}

impl World<'_> {
    pub async fn observe(&mut self) {
        let ids = |is_wanted: fn(&Progress) -> bool| {
            Vec::from_iter(
                self.model.runs.iter().filter(|(_, run)| is_wanted(&run.progress)).map(|(id, _)| *id),
            )
        };
        let (finished, planned) = (ids(|run| run.is_finished), ids(|run| run.status == "planned"));
        let conn = self.plane.db().conn().await.unwrap();
        let (rows, queue) =
            tokio::join!(async { conn.query(RUNS, &[&finished, &planned]).await.unwrap() }, async {
                conn.query_one(QUEUE, &[]).await.unwrap()
            },);
        drop(conn);
        let last_sync = queue.get(4);
        if self.queue.last_sync != last_sync {
            self.model.synced_at = self.model.tick();
            self.model.synced_commit = self.repository.tips.get(MAIN).cloned();
        }
        self.queue = Queue {
            has_executor_task: queue.get(0),
            has_short_task: queue.get(1),
            pooled_runs: queue.get(2),
            yielded: queue.get(3),
            last_sync,
        };
        for row in rows {
            self.observe_run(&row).await;
        }
        if !self.queue.has_short_task {
            self.model.pushes = Pushes::default();
            self.model.pass_on_output_authors();
            self.model.check_waiting();
            Box::pin(self.observe_pulls()).await;
        }
    }

    /// Only the worker reads pull requests, executes commands and moves votes.
    pub async fn observe_decisions(&mut self) {
        let now = self.model.tick();
        for pull in self.model.pulls.values_mut().filter(|pull| pull.status != PullStatus::Open) {
            pull.synced_end.get_or_insert(now);
        }
        for pull in self.model.pulls.values_mut().filter(|pull| pull.status == PullStatus::Open) {
            pull.synced_head =
                self.repository.feature(pull.stack).map(|branch| self.repository.tips[branch].clone());
        }
        for pull in self.model.pulls.values_mut().filter(|pull| pull.status == PullStatus::Closed) {
            pull.synced_head = None;
        }
        let rows = self.plane.db().conn().await.unwrap().query(DECISIONS, &[]).await.unwrap();
        for row in rows {
            let voter = row.get::<_, Option<Uuid>>(1).map(|id| id.to_string());
            match self.accounts.iter().find(|(_, account)| Some(&account.id) == voter.as_ref()) {
                Some((user, _)) => self.model.found_vote(row.get(0), *user, row.get(2)),
                None => self.model.found_rejection(row.get(0)),
            }
        }
    }

    pub async fn assert_no_task_failed(&self) {
        let rows = self.plane.db().conn().await.unwrap().query(FAILED_TASKS, &[]).await.unwrap();
        let failed = Vec::from_iter(rows.iter().map(|row| row.get::<_, String>(0)));
        assert!(failed.is_empty(), "short tasks failed: {failed:?}");
    }

    async fn observe_run(&mut self, row: &Row) {
        let id: Uuid = row.get("id");
        let (is_new, pull): (_, Option<i64>) = (!self.model.runs.contains_key(&id), row.get("pull"));
        let replaced: Option<Uuid> = row.get("replaced_run_id");
        if is_new {
            let workspace =
                *self.workspaces.iter().find(|(_, id)| **id == row.get::<_, Uuid>("workspace_id")).unwrap().0;
            let original = replaced.filter(|_| row.get("may_be_copy")).map(|old| &self.model.runs[&old]);
            let kept =
                original.map(|old| (old.is_released, old.lacks_promoted_variables)).unwrap_or_default();
            let origin = match original {
                Some(old) => old.origin.clone(),
                None => self.origin(workspace, row.get("trigger_source"), row.get("commit_sha")),
            };
            self.model.created(id, workspace, origin);
            (self.model.run(id).is_released, self.model.run(id).lacks_promoted_variables) = kept;
            let is_scheduled = row.get::<_, &str>("trigger_source") == "schedule";
            self.model.run(id).expiry_hour = is_scheduled.then_some(self.model.hours + SCHEDULE_HOURS);
        }
        if let Some(old) = replaced {
            self.model.replaced(old, id);
        }
        let commit: Option<String> = row.get("commit_sha");
        let is_unsynced = commit.is_some() && commit != self.model.synced_commit;
        let run = self.model.run(id);
        run.has_unsynced_commit |= !is_new && run.progress.commit.is_none() && is_unsynced;
        run.has_window |= row.get::<_, bool>("is_delayed") || row.get("awaits_sync");
        run.was_held |= run.has_window;
        run.progress = Progress {
            command: row.get("command"),
            source: row.get("trigger_source"),
            status: row.get("status"),
            reason: row.get("status_reason"),
            commit: row.get("commit_sha"),
            pull,
            is_on_branch: row.get::<_, &str>("branch") == MAIN,
            is_pinned: row.get::<_, Option<bool>>("is_commit_pinned") == Some(true),
            is_cancel_requested: row.get("cancel_requested"),
            is_waiting: row.get("waiting"),
            is_held: row.get("is_held"),
            is_finished: row.get("is_finished"),
            has_task: row.get("has_task"),
            is_delayed: row.get("is_delayed"),
        };
        if is_new && pull.is_some() && !run.mutates() {
            self.model.found_plan(id);
        }
        if is_new && self.model.posted.is_some() {
            self.model.commanded(id);
        }
        if self.model.runs[&id].approver.is_none() && row.get("is_approved") {
            let approver = if row.get("is_approved_by_user") {
                Approver::User
            } else {
                let shown = self.show(id).await;
                let name = shown["automatic_approval"]["rule"].as_str();
                self.model.run(id).rule =
                    name.and_then(|name| self.model.policies.by_name.get(name)).cloned();
                Approver::of_automatic(&shown)
            };
            self.model.approved(id, approver);
        }
        if row.get("is_finished") {
            self.model.run(id).ended_at = Some(self.model.tick());
            let run = &self.model.runs[&id];
            let holds = run.progress.reason.as_deref() != Some("expired") || self.model.is_expired(run);
            self.model.note(id, vec![(holds, "10: no run expires early")]);
            self.model.check_outcome(id);
        }
        if row.get::<_, &str>("status") == "applied" {
            self.model.applied(id);
        }
    }

    /// Of a run that no user's request has started.
    fn origin(&self, workspace: Workspace, source: &str, commit: Option<&str>) -> Origin {
        let commit = commit.map(|id| &self.repository.commits[id]);
        let by = |author: Option<User>| Origin { authors: author.into_iter().collect(), ..Origin::default() };
        let origin = match source {
            "push" | "dependency" => self.model.branch_origin(workspace, commit.unwrap()),
            "pull_request" => by(commit.unwrap().author),
            "schedule" => by(Some(User::Admin)),
            "drift_repair" | "drift_scan" => by(None),
            other => panic!("no operation starts a run with the source {other}"),
        };
        let is_pinned = commit.is_some() && ["drift_repair", "schedule"].contains(&source);
        Origin { is_pinned, approves_no_changes: true, skips_empty_apply: true, ..origin }
    }
}
