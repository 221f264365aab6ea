//! SQL of runs and their steps.

pub(super) mod approvals;
pub(super) mod artifacts;
pub(super) mod automatic;
pub(crate) mod blockers;
pub(super) mod comments;
pub(super) mod compression;
pub(super) mod deployments;
pub(super) mod early_diffs;
pub(super) mod executors;
pub(super) mod external;
pub(super) mod facts;
pub(super) mod gates;
pub(super) mod git;
pub(super) mod helm;
pub(super) mod insertion;
pub(super) mod logs;
pub(super) mod notices;
mod options;
pub(super) mod ordered;
pub(super) mod outside_changes;
pub(super) mod plans;
pub(super) mod progress;
pub(super) mod remote;
pub(super) mod replacements;
pub(super) mod retention;
pub(super) mod scan_results;
pub(super) mod secrets;
pub(super) mod shared_reads;
pub(super) mod steps;
pub(super) mod sweeps;
pub(super) mod touched;
pub(super) mod variables;
pub(super) mod verdicts;
pub(super) mod views;
pub(super) mod waiting;

use chrono::{DateTime, Utc};
use serde_json::Value;
use tokio_postgres::types::Json;

use super::remote::RemoteOptions;
use super::rules::{self, ApprovalFacts, Hold};
use super::{BreakGlass, EndReason, PlanSummary, Run, RunStatus, Waiting, pipeline};
use crate::delivery::gates::{GateMode, GateModes, GateResult};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{
    BusinessUnitId, PoolId, RunId, SourceUploadId, StateVersionId, UserId, WorkspaceId,
};
use crate::formats::plans::RiskClass;
use crate::formats::protocol::{ApplyBegun, RunCommand};
use crate::formats::scans::ScanOptions;
use crate::platform::access::TraceParent;
use crate::platform::db::{DbError, Query, Row, from_row, word};
use crate::targets::changes::Relocation;
use crate::targets::cloud_accounts::UsedCredential;
use crate::targets::workspaces::backends::{self, Backend};
use crate::targets::workspaces::profiles::Placement;

/// A run with what only the server needs.
#[derive(Clone, Debug)]
pub(crate) struct StoredRun {
    /// As people see it.
    pub(crate) run: Run,
    pub(super) plan_sha256: Option<Sha256Digest>,
    pub(super) plan_json_sha256: Option<Sha256Digest>,
    pub(super) lock_file_sha256: Option<Sha256Digest>,
    pub(super) working_directory_sha256: Option<Sha256Digest>,
    pub(super) base_lineage: Option<String>,
    pub(super) approved_digest: Option<Sha256Digest>,
    pub(super) apply_begun_at: Option<DateTime<Utc>>,
    pub(super) traceparent: Option<TraceParent>,
    pub(super) plan_expired: bool,
    /// Whether it is unfinished while runs wait for its workspace.
    pub(super) has_queue: bool,
    pub(super) plans_destroy: bool,
    /// The settings in which the run differs from its workspace.
    pub(crate) relocation: Option<Box<Relocation>>,
    pub(super) head_ref: Option<String>,
    /// Set if the run uses uploaded code. It then has no commit.
    pub(super) upload_id: Option<SourceUploadId>,
    pub(super) upload_sha256: Option<Sha256Digest>,
    /// Pinned when the run was created. `None` is the default profile.
    pub(super) executor_profile: Option<String>,
    /// Pinned when the run was created. `None` is the installation's own launcher.
    pub(crate) pool_id: Option<PoolId>,
    /// Pinned when the run was created.
    pub(crate) backend: Backend,
    /// How the gates were to be asked; `None` before the plan began.
    pub(super) gate_modes: Option<GateModes>,
    /// Pinned with the modes.
    pub(crate) scan_options: ScanOptions,
    /// Set if the run was created through the HCP Terraform API.
    pub(super) remote: Option<RemoteOptions>,
    /// The approved run that this one plans again.
    pub(super) replaced_run_id: Option<RunId>,
    /// How many runs before it were replaced without a new commit.
    pub(super) replacements: i32,
}

macro_rules! run_columns {
    () => {
        "r.id, r.business_unit_id, r.workspace_id, r.command, r.status, r.status_reason, r.error, r.branch, r.message,
         r.commit_sha, r.tool, r.tool_version, r.triggered_by, r.trigger_source, r.waiting, r.plan_summary,
         r.has_changes, r.approved_by, r.approved_at, r.approval_comment, r.plan_expires_at, r.base_state_version_id,
         r.base_serial, r.base_lineage, r.cancel_requested_at, r.auto_approve_if_no_changes,
         r.auto_approve_skip_apply, r.allow_destroy, r.gate_modes, r.gate_results, r.break_glass_by,
         r.break_glass_at, r.break_glass_reason, r.risk, r.options, r.credentials, r.created_at, r.started_at, r.planned_at, r.completed_at, r.plan_sha256,
         r.plan_json_sha256, r.gates_sha256, r.lock_file_sha256, r.working_directory_sha256, r.approved_digest, r.apply_begun_at,
         r.traceparent, coalesce(r.plan_expires_at <= plumbline_now(), false) AS plan_expired,
         r.completed_at IS NULL AND (SELECT true FROM runs w WHERE w.workspace_id = r.workspace_id AND w.waiting LIMIT 1) IS TRUE
             AS has_queue,
         CASE WHEN r.waiting THEN 1 + (SELECT count(*) FROM runs w WHERE w.workspace_id = r.workspace_id
             AND w.waiting AND w.id < r.id) END AS waiting_position,
         r.backend, r.pull_request_id, r.base_sha, r.head_ref, r.effect_digest, r.carry_over, r.hold_reason, r.executor_profile,
         r.upload_id, r.upload_sha256, r.remote, r.pool_id, r.plans_destroy, r.relocation, r.replaced_run_id, r.replacements,
         CASE WHEN r.window_opens_at IS NULL OR coalesce(r.completed_at, r.apply_begun_at) IS NOT NULL THEN NULL
             WHEN r.window_opens_at > plumbline_now() THEN r.window_reason END AS window_reason,
         held.active_run_id, held.blocked_run_id, held.blocked_reason, held.locked_who, held.locked_reason,
         CASE WHEN r.waiting THEN (SELECT t.lock_info FROM tfstates t
             WHERE t.workspace_id = r.workspace_id AND t.lock_user_id IS NOT NULL) END AS state_lock_info,
         nullif(held.held_by_pull_request_id, r.pull_request_id) IS NOT NULL AS is_workspace_held"
    };
}

// Only of a run that waits: what keeps its workspace from taking it.
macro_rules! held {
    () => {
        " LEFT JOIN workspaces held ON r.waiting AND held.id = r.workspace_id"
    };
}

// Declared after the macros that it uses.
pub(super) mod search;

const PLACEMENT: &str = "SELECT executor_profile, pool_name FROM runs WHERE id = $1";

pub(super) async fn get_placement(query: &impl Query, id: RunId) -> Result<Placement, DbError> {
    let row = query.query_one(PLACEMENT, &[&id]).await?;
    Ok(Placement { profile: row.get(0), pool: row.get(1) })
}

const SET_CREDENTIALS: &str = "UPDATE runs SET credentials = $2 WHERE id = $1";

pub(super) async fn set_credentials(
    query: &impl Query,
    id: RunId,
    used: &[UsedCredential],
) -> Result<(), DbError> {
    query.execute(SET_CREDENTIALS, &[&id, &serde_json::json!(used)]).await?;
    Ok(())
}

const FIND: &str = concat!(
    "SELECT ",
    run_columns!(),
    " FROM runs r",
    held!(),
    " WHERE r.id = $2 AND ($1::uuid IS NULL OR r.business_unit_id = $1)"
);
const LOCK: &str = concat!(
    "SELECT ",
    run_columns!(),
    " FROM runs r",
    held!(),
    " WHERE r.id = $2 AND ($1::uuid IS NULL OR r.business_unit_id = $1) FOR NO KEY UPDATE OF r"
);

/// `None` for a column that is null or has another format.
fn optional<T: serde::de::DeserializeOwned>(row: &Row, column: &str) -> Option<T> {
    serde_json::from_value(row.get::<_, Option<Value>>(column)?).ok()
}

fn digest(row: &Row, column: &str) -> Option<Sha256Digest> {
    row.get::<_, Option<Vec<u8>>>(column).and_then(|bytes| Sha256Digest::from_slice(&bytes))
}

/// What keeps the workspace of a waiting run. A block comes first: it takes the longest to resolve.
fn hold(row: &Row) -> Hold {
    let blocked: Option<String> = row.get("blocked_reason");
    let locked: Option<String> = row.get("locked_who");
    match (blocked, locked) {
        (Some(reason), _) => Hold::Blocked(reason),
        (None, Some(who)) => Hold::Locked { who, reason: row.get("locked_reason") },
        (None, None) => match row.get("hold_reason") {
            Some(reason) => Hold::Upstream(reason),
            None if row.get("is_workspace_held") => Hold::PullRequest,
            None => row.get::<_, Option<&str>>("state_lock_info").map_or(Hold::Run, Hold::of_state_lock),
        },
    }
}

fn waiting_at(row: &Row, position: i64) -> Waiting {
    let hold = hold(row);
    let blocking_run_id = match hold {
        Hold::Blocked(_) => row.get("blocked_run_id"),
        Hold::Run => row.get("active_run_id"),
        Hold::Locked { .. } | Hold::StateLocked(_) | Hold::Upstream(_) | Hold::PullRequest => None,
    };
    Waiting { position, reason: rules::waiting_reason(position, hold), blocking_run_id }
}

fn window_wait(row: &Row) -> Option<Waiting> {
    Some(Waiting {
        position: 0,
        reason: row.get::<_, Option<String>>("window_reason")?,
        blocking_run_id: None,
    })
}

fn gate_results(row: &Row) -> Result<Vec<GateResult>, DbError> {
    let mut results: Vec<GateResult> = serde_json::from_value(row.get("gate_results"))
        .map_err(|_| DbError::Row("runs.gate_results has an invalid format".into()))?;
    // A stored pass of a chart that was never scanned enforced nothing.
    for result in results.iter_mut().filter(|result| result.is_unscanned_pass()) {
        *result = GateResult { mode: GateMode::Warn, ..result.clone().corrected() };
    }
    Ok(results)
}

fn glass(row: &Row) -> Option<BreakGlass> {
    let at: Option<DateTime<Utc>> = row.get("break_glass_at");
    Some(BreakGlass { by: row.get("break_glass_by"), at: at?, reason: row.get("break_glass_reason") })
}

fn stored_run(row: &Row) -> Result<StoredRun, DbError> {
    let reason: Option<String> = row.get("status_reason");
    let summary: Option<Value> = row.get("plan_summary");
    let waiting_position: Option<i64> = row.get("waiting_position");
    let (options, selection) = options::read(row)?;
    let run = from_row!(Run {
        id,
        business_unit_id,
        workspace_id,
        command: word(row, "command", RunCommand::parse)?,
        status: word(row, "status", RunStatus::parse)?,
        status_reason: reason.as_deref().and_then(EndReason::parse),
        error,
        branch,
        message,
        commit_sha,
        tool,
        tool_version,
        credentials: serde_json::from_value(row.get("credentials")).unwrap_or_default(),
        triggered_by,
        trigger_source,
        pull_request_id,
        base_sha,
        effect_digest: digest(row, "effect_digest"),
        carry_over: row
            .get::<_, Option<Value>>("carry_over")
            .and_then(|result| serde_json::from_value(result).ok()),
        waiting: waiting_position.map(|position| waiting_at(row, position)).or_else(|| window_wait(row)),
        plan_summary: summary.and_then(|summary| serde_json::from_value::<PlanSummary>(summary).ok()),
        gates: gate_results(row)?,
        break_glass: glass(row),
        options: options,
        selection: selection,
        allow_destroy,
        // A class that only a newer program knows is the worst, as is none.
        risk: row.get::<_, Option<&str>>("risk").and_then(RiskClass::parse),
        has_changes,
        approval_digest: None,
        approved_by,
        approved_at,
        approval_comment,
        plan_expires_at,
        base_state_version_id,
        base_serial,
        cancel_requested: row.get::<_, Option<DateTime<Utc>>>("cancel_requested_at").is_some(),
        auto_approve_if_no_changes,
        auto_approve_skip_apply,
        created_at,
        started_at,
        planned_at,
        completed_at,
        ..row
    });
    let mut stored = from_row!(StoredRun {
        plan_sha256: digest(row, "plan_sha256"),
        plan_json_sha256: digest(row, "plan_json_sha256"),
        lock_file_sha256: digest(row, "lock_file_sha256"),
        working_directory_sha256: digest(row, "working_directory_sha256"),
        base_lineage,
        approved_digest: digest(row, "approved_digest"),
        apply_begun_at,
        traceparent: row.get::<_, Option<&str>>("traceparent").and_then(TraceParent::parse),
        plan_expired,
        has_queue,
        plans_destroy,
        relocation: row.try_get::<_, Option<Json<_>>>("relocation")?.map(|Json(relocation)| relocation),
        head_ref,
        upload_id,
        upload_sha256: digest(row, "upload_sha256"),
        executor_profile,
        pool_id,
        replaced_run_id,
        replacements,
        backend: backends::read(row)?,
        remote: remote::options(row)?,
        scan_options: gates::scan_options(row)?,
        gate_modes: row
            .get::<_, Option<Value>>("gate_modes")
            .map(serde_json::from_value)
            .transpose()
            .map_err(|_| DbError::Row("runs.gate_modes has an invalid format".into()))?,
        run: run,
        ..row
    });
    stored.run.approval_digest = stored.approval_digest(digest(row, "gates_sha256"));
    Ok(stored)
}

impl StoredRun {
    /// Whether the run covers every resource and the configuration. The SQL function `is_whole_run` agrees.
    pub(super) fn is_whole(&self) -> bool {
        !self.run.selection.is_partial(&self.run.options) && !self.run.options.refresh_only
    }

    /// `None` until the plan is there.
    fn approval_digest(&self, gates_sha256: Option<Sha256Digest>) -> Option<Sha256Digest> {
        // The prefix keeps it apart from the SHA-256 name of a commit.
        let upload = self.upload_sha256.map(|sha256| format!("upload:{sha256}"));
        let facts = ApprovalFacts {
            plan_sha256: self.plan_sha256?,
            plan_json_sha256: self.plan_json_sha256?,
            gates_sha256,
            lock_file_sha256: self.lock_file_sha256,
            commit_sha: upload.as_deref().or(self.run.commit_sha.as_deref())?,
            tool: self.run.tool.as_deref(),
            tool_version: self.run.tool_version.as_deref()?,
            base: self.base(),
        };
        Some(rules::with_working_directory(rules::approval_digest(&facts), self.working_directory_sha256))
    }

    /// Whether an executor is about to apply this run's plan in this run's working directory.
    pub(super) fn is_planned(&self, begun: &ApplyBegun) -> bool {
        self.plan_sha256 == Some(begun.plan_sha256)
            && self.working_directory_sha256 == begun.working_directory_sha256
    }

    /// The command that executor and gates work with. A plan-only destroy is stored as `plan`, so that it cannot be applied.
    pub(super) fn planned_command(&self) -> RunCommand {
        let plans_destroy = self.plans_destroy || self.remote.is_some_and(|remote| remote.plans_destroy);
        if plans_destroy { RunCommand::Destroy } else { self.run.command }
    }

    /// Whether the run is approved, and its apply has not begun.
    pub(super) fn is_due(&self) -> bool {
        self.run.status == RunStatus::Applying && self.apply_begun_at.is_none()
    }

    /// Whether another run can plan again in its place. An override is for one run, a Terraform client follows only its own,
    /// and schedules, instances and repairs start their next run themselves.
    pub(super) fn is_replaceable(&self) -> bool {
        use super::origin::Source::{Promotion, Repetition, User};
        let source = self.run.source();
        (source.is_git() || matches!(source, User | Promotion | Repetition))
            && self.run.command.mutates()
            && self.run.break_glass.is_none()
            && self.remote.is_none()
    }

    /// Whether the run takes its workspace only when its plan is confirmed.
    pub(super) fn is_saved_plan(&self) -> bool {
        self.run.command.mutates() && self.remote.is_some_and(|remote| remote.is_saved)
    }

    /// Lineage and serial of the state that was planned on.
    pub(super) fn base(&self) -> Option<(&str, i64)> {
        self.base_lineage.as_deref().zip(self.run.base_serial)
    }
}

pub(super) async fn find(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: RunId,
) -> Result<Option<StoredRun>, DbError> {
    query.query_opt(FIND, &[&unit, &id]).await?.as_ref().map(stored_run).transpose()
}

const FIND_ALL: &str = concat!("SELECT ", run_columns!(), " FROM runs r", held!(), " WHERE r.id = ANY ($1)");

pub(super) async fn find_all(query: &impl Query, ids: Vec<RunId>) -> Result<Vec<Run>, DbError> {
    query.query(FIND_ALL, &[&ids]).await?.iter().map(|row| Ok(stored_run(row)?.run)).collect()
}

const LAST_APPLIED: &str = concat!("SELECT ", run_columns!(), " FROM deployment_of($1) r", held!());

/// The last run that applied or destroyed a workspace as a whole.
pub(super) async fn find_last_applied(
    query: &impl Query,
    workspace: WorkspaceId,
) -> Result<Option<StoredRun>, DbError> {
    query.query_opt(LAST_APPLIED, &[&workspace]).await?.as_ref().map(stored_run).transpose()
}

/// Locks the row until the transaction ends. Lock the workspace first where both are needed.
pub(super) async fn lock(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: RunId,
) -> Result<Option<StoredRun>, DbError> {
    query.query_opt(LOCK, &[&unit, &id]).await?.as_ref().map(stored_run).transpose()
}

const ADVANCE: &str = "
    UPDATE runs SET status = $2, started_at = coalesce(started_at, plumbline_now())
    WHERE id = $1 AND status = ANY($3)";

/// Moves a run along its graph; `false` if it was not in a status that leads there.
pub(super) async fn advance(query: &impl Query, id: RunId, to: RunStatus) -> Result<bool, DbError> {
    Ok(query.execute(ADVANCE, &[&id, &to.as_str(), &to.sources()]).await? == 1)
}

const BEGIN_PLANNING: &str = "
    UPDATE runs SET status = 'planning', started_at = coalesce(started_at, plumbline_now())
    WHERE id = $1 AND status = ANY ($2)
      AND EXISTS (SELECT 1 FROM run_steps WHERE run_id = $1 AND position = $3 AND name = ANY ($4))";

/// Moves a run to `planning` if the step at this position is the one that plans.
pub(super) async fn begin_planning(query: &impl Query, id: RunId, position: i16) -> Result<(), DbError> {
    let names: &[&str] = &pipeline::PLAN_STEPS;
    query.execute(BEGIN_PLANNING, &[&id, &RunStatus::Planning.sources(), &position, &names]).await?;
    Ok(())
}

const BREAK_GLASS: &str = "
    UPDATE runs SET break_glass_by = $2, break_glass_at = plumbline_now(), break_glass_reason = $3 WHERE id = $1";

/// An admin opens policies, budget and approval rules for a run.
pub(super) async fn break_glass(
    query: &impl Query,
    id: RunId,
    by: Option<UserId>,
    reason: &str,
) -> Result<(), DbError> {
    query.execute(BREAK_GLASS, &[&id, &by, &reason]).await?;
    Ok(())
}

const END: &str = "
    UPDATE runs SET status = $2, status_reason = $3, error = $4, waiting = false, completed_at = plumbline_now(),
        early_diff = NULL
    WHERE id = $1 AND status = ANY($5)";

/// Moves a run to a terminal status with its reason.
pub(super) async fn end(
    query: &impl Query,
    id: RunId,
    to: RunStatus,
    reason: Option<EndReason>,
    error: Option<&str>,
) -> Result<bool, DbError> {
    let reason = reason.map(EndReason::as_str);
    Ok(query.execute(END, &[&id, &to.as_str(), &reason, &error, &to.sources()]).await? == 1)
}

const REQUEST_CANCEL: &str = "
    UPDATE runs SET cancel_requested_at = coalesce(cancel_requested_at, plumbline_now()), cancel_requested_by = $2
    WHERE id = $1";

pub(super) async fn request_cancel(query: &impl Query, id: RunId, by: Option<UserId>) -> Result<(), DbError> {
    query.execute(REQUEST_CANCEL, &[&id, &by]).await?;
    Ok(())
}

const SET_BASE: &str = "
    UPDATE runs SET base_state_version_id = $2, base_lineage = $3, base_serial = $4, early_diff = NULL WHERE id = $1";

/// Pins the state that an attempt's plan reads.
pub(super) async fn set_base(
    query: &impl Query,
    id: RunId,
    version: Option<StateVersionId>,
    lineage: Option<&str>,
    serial: Option<i64>,
) -> Result<(), DbError> {
    query.execute(SET_BASE, &[&id, &version, &lineage, &serial]).await?;
    Ok(())
}
