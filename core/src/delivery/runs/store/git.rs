//! SQL of runs that Git starts, mostly for many workspaces at once.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};
use serde_json::{Value, json};

use super::digest;
use crate::delivery::runs::{CarryOver, Run, RunStatus};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, PullRequestId, RepositoryId, RunId, WorkspaceId};
use crate::formats::inputs::InputSpec;
use crate::formats::protocol::Effect;
use crate::platform::db::{DbError, Query, Row, from_row};
use crate::targets::workspaces::Workspace;

pub(crate) async fn insert_all(
    query: &impl Query,
    unit: BusinessUnitId,
    runs: &Value,
) -> Result<(), DbError> {
    query.execute(include_str!("../sql/insert_all.sql"), &[&unit, runs]).await?;
    Ok(())
}

const SUPERSEDE: &str = "
    WITH old AS MATERIALIZED (
        SELECT id, workspace_id, status FROM runs
        WHERE id = ANY ($1) AND completed_at IS NULL AND apply_begun_at IS NULL AND status = ANY ($3)
        ORDER BY id FOR NO KEY UPDATE
    ), ended AS (
        UPDATE runs r SET status = $4, status_reason = 'superseded', error = $2, waiting = false,
            cancel_requested_at = plumbline_now(), completed_at = plumbline_now(), early_diff = NULL
        FROM old WHERE r.id = old.id
    ), freed AS (
        UPDATE workspaces w SET active_run_id = NULL FROM old WHERE w.id = old.workspace_id AND w.active_run_id = old.id
    )
    SELECT id, workspace_id, status FROM old";
const SKIP_STEPS: &str = "
    UPDATE run_steps SET status = 'skipped', completed_at = plumbline_now()
    WHERE run_id = ANY ($1) AND status IN ('pending', 'running')";

/// Ends those of the runs that can end in `to` and have not begun to apply. Returns each with its previous status.
pub(crate) async fn supersede(
    query: &impl Query,
    runs: Vec<RunId>,
    to: RunStatus,
    why: &str,
) -> Result<Vec<(RunId, WorkspaceId, String)>, DbError> {
    let rows = query.query(SUPERSEDE, &[&runs, &why, &to.sources(), &to.as_str()]).await?;
    // A second statement, so that it sees steps that were reported while the first waited for a run's lock.
    query.execute(SKIP_STEPS, &[&Vec::from_iter(rows.iter().map(|row| row.get::<_, RunId>(0)))]).await?;
    Ok(rows.iter().map(|row| (row.get(0), row.get(1), row.get(2))).collect())
}

const APPLIES_ON_OTHER_BASES: &str = "
    SELECT r.id, r.workspace_id FROM unnest($1::uuid[], $2::text[]) AS tip (workspace_id, commit_sha)
    JOIN workspaces w ON w.id = tip.workspace_id
    JOIN runs r ON r.id = ANY (w.active_run_id || ARRAY(SELECT id FROM runs WHERE workspace_id = w.id AND waiting))
    WHERE r.base_sha IS NOT NULL AND r.base_sha IS DISTINCT FROM tip.commit_sha";

/// The active and waiting runs of pull requests whose base is not the commit given for their workspace.
pub(crate) async fn applies_on_other_bases(
    query: &impl Query,
    tips: Vec<(WorkspaceId, Option<String>)>,
) -> Result<Vec<(RunId, WorkspaceId)>, DbError> {
    let (workspaces, commits): (Vec<_>, Vec<_>) = tips.into_iter().unzip();
    let rows = query.query(APPLIES_ON_OTHER_BASES, &[&workspaces, &commits]).await?;
    Ok(rows.iter().map(|row| (row.get(0), row.get(1))).collect())
}

// A repetition that a user has not altered only stands in for the run of an earlier push.
const OUTDATED_WAITING: &str = "
    WITH RECURSIVE repeats (id, original) AS (
        SELECT r.id, r.id FROM unnest($1::uuid[], $2::text[]) AS tip (workspace_id, commit_sha)
        JOIN workspaces w ON w.id = tip.workspace_id JOIN runs r ON r.id = w.active_run_id
        WHERE r.status = 'awaiting_approval' AND r.commit_sha <> tip.commit_sha AND w.apply_mode <> 'plan_only'
        UNION
        SELECT repeats.id, r.promoted_from FROM repeats JOIN runs r ON r.id = repeats.original
        WHERE r.trigger_source = 'repetition' AND r.is_commit_pinned IS NOT TRUE AND r.break_glass_at IS NULL
    )
    SELECT id FROM repeats
    WHERE original <> id AND (SELECT r.trigger_source FROM runs r WHERE r.id = repeats.original) IN ('push', 'dependency')";

/// The repeated push runs that await approval for another commit than the one given for their workspace.
pub(crate) async fn outdated_waiting(
    query: &impl Query,
    tips: &[(WorkspaceId, Option<String>)],
) -> Result<Vec<RunId>, DbError> {
    let (workspaces, commits): (Vec<_>, Vec<_>) = tips.iter().cloned().unzip();
    Ok(query.query(OUTDATED_WAITING, &[&workspaces, &commits]).await?.iter().map(|row| row.get(0)).collect())
}

const PENDING: &str =
    "SELECT id, plan_priority FROM runs WHERE id = ANY ($1) AND status = 'pending' ORDER BY id";

/// Those of the runs that have neither started nor ended, with their priorities.
pub(crate) async fn pending(query: &impl Query, runs: Vec<RunId>) -> Result<Vec<(RunId, i32)>, DbError> {
    Ok(query.query(PENDING, &[&runs]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

/// Why a run waits, and for which run.
pub(crate) type Hold = (String, Option<RunId>);

const SET_HOLDS: &str = "
    UPDATE runs r SET hold_reason = held.reason, hold_run_id = held.run_id FROM unnest($1, $2, $3) AS held (id, reason, run_id)
    WHERE r.id = held.id AND r.waiting AND r.hold_reason IS NOT NULL
      AND (r.hold_reason, r.hold_run_id) IS DISTINCT FROM (held.reason, held.run_id)
    RETURNING r.id, r.workspace_id";

/// Changes or clears the reason and the upstream run of held runs. Returns the runs that changed.
pub(crate) async fn set_holds(
    query: &impl Query,
    holds: Vec<(RunId, Option<Hold>)>,
) -> Result<Vec<(RunId, WorkspaceId)>, DbError> {
    let holds = holds.into_iter().map(|(id, hold)| {
        (id, hold.map_or((None, None), |(reason, run)| (Some(reason), run.map(|run| run.0))))
    });
    let (runs, (reasons, upstreams)): (Vec<_>, (Vec<_>, Vec<_>)) = holds.unzip();
    let rows = query.query(SET_HOLDS, &[&runs, &reasons, &upstreams]).await?;
    Ok(rows.iter().map(|row| (row.get(0), row.get(1))).collect())
}

/// Appends their new runs to the lists of pull requests.
pub(crate) async fn list_runs(query: &impl Query, pulls: &[PullRequestId]) -> Result<(), DbError> {
    query.execute("SELECT list_pull_request_runs($1)", &[&pulls.to_vec()]).await.map(drop)
}

const SHOWING: &str = include_str!("../sql/pull_requests_showing.sql");

/// The pull requests that show one of the runs, and optionally all open ones of the workspaces.
pub(crate) async fn pull_requests_showing(
    query: &impl Query,
    workspaces: Vec<WorkspaceId>,
    runs: Vec<RunId>,
    includes_open: bool,
) -> Result<Vec<PullRequestId>, DbError> {
    Ok(query
        .query(SHOWING, &[&workspaces, &runs, &includes_open])
        .await?
        .iter()
        .map(|row| row.get(0))
        .collect())
}

const ADD_CAUSE: &str = "
    UPDATE runs r SET caused_by = ARRAY(SELECT unnest(r.caused_by) UNION SELECT $2::uuid UNION SELECT causes_of($2)),
        authors = ARRAY(SELECT DISTINCT unnest(r.authors || (SELECT inherited_authors($2, true))))
    FROM workspaces w WHERE w.id = ANY ($1) AND r.id = w.push_run_id AND r.status = 'pending'";

/// Records that the pending runs of the workspaces' branches will read the outputs of `cause`, whose authors they inherit.
pub(crate) async fn add_cause(
    query: &impl Query,
    workspaces: Vec<WorkspaceId>,
    cause: RunId,
) -> Result<(), DbError> {
    query.execute(ADD_CAUSE, &[&workspaces, &cause]).await.map(drop)
}

const HAS_DEPENDENTS: &str = "SELECT 1 FROM workspaces WHERE business_unit_id = $1 AND depends_on <> '{}' AND $2 = ANY (depends_on) LIMIT 1";

pub(crate) async fn has_dependents(
    query: &impl Query,
    unit: BusinessUnitId,
    workspace: WorkspaceId,
) -> Result<bool, DbError> {
    Ok(query.query_opt(HAS_DEPENDENTS, &[&unit, &workspace]).await?.is_some())
}

const IS_CURRENT_PLAN: &str = "
    SELECT 1 FROM pull_request_workspaces l JOIN pull_requests p ON p.id = l.pull_request_id
    WHERE l.workspace_id = $1 AND l.plan_run_id = $2 AND p.status <> 'closed' AND NOT p.is_landed";

/// Whether a run is the latest plan of a pull request that is neither closed nor landed.
pub(crate) async fn is_current_plan(
    query: &impl Query,
    workspace: WorkspaceId,
    run: RunId,
) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_CURRENT_PLAN, &[&workspace, &run]).await?.is_some())
}

const HOLD_WORKSPACE: &str = "UPDATE workspaces SET held_by_pull_request_id = $2 WHERE id = $1";

pub(crate) async fn hold_workspace(
    query: &impl Query,
    workspace: WorkspaceId,
    pull_request: PullRequestId,
) -> Result<(), DbError> {
    query.execute(HOLD_WORKSPACE, &[&workspace, &pull_request]).await.map(drop)
}

const RELEASE_UNUSED_HOLDS: &str = "
    UPDATE workspaces w SET held_by_pull_request_id = NULL
    WHERE w.id = ANY ($1) AND w.held_by_pull_request_id IS NOT NULL AND NOT EXISTS (
        SELECT 1 FROM runs r WHERE r.workspace_id = w.id AND r.pull_request_id = w.held_by_pull_request_id
          AND r.id IS DISTINCT FROM $2 AND (has_applied(r) OR r.status = 'applying'))";

/// Ends the holds of pull requests that have applied nothing and have no approved run other than `ending`.
pub(crate) async fn release_unused_holds(
    query: &impl Query,
    workspaces: Vec<WorkspaceId>,
    ending: Option<RunId>,
) -> Result<(), DbError> {
    query.execute(RELEASE_UNUSED_HOLDS, &[&workspaces, &ending]).await.map(drop)
}

const OTHER_HOLDERS: &str = "
    SELECT w.id, p.number FROM workspaces w JOIN pull_requests p ON p.id = w.held_by_pull_request_id
    WHERE w.id = ANY ($1) AND p.id <> $2";

/// The workspaces that another pull request holds, each with that pull request's number.
pub(crate) async fn other_holders(
    query: &impl Query,
    workspaces: Vec<WorkspaceId>,
    own: PullRequestId,
) -> Result<Vec<(WorkspaceId, i64)>, DbError> {
    Ok(query
        .query(OTHER_HOLDERS, &[&workspaces, &own])
        .await?
        .iter()
        .map(|row| (row.get(0), row.get(1)))
        .collect())
}

/// The settings that determine a workspace's inputs, as the sync of its repository sees them.
pub(crate) async fn input_spec(
    query: &impl Query,
    workspace: &Workspace,
    pull_request: Option<PullRequestId>,
) -> Result<InputSpec, DbError> {
    let row = query
        .query_one(
            include_str!("../sql/input_spec.sql"),
            &[&workspace.id, &workspace.tf_working_dir, &pull_request],
        )
        .await?;
    let set = |column: usize| BTreeSet::from_iter(row.get::<_, Vec<String>>(column));
    let mut spec = InputSpec {
        kind: workspace.kind,
        working_dir: workspace.tf_working_dir.clone(),
        var_files: row.get(2),
        trigger_paths: row.get(0),
        nested: InputSpec::nested_in(&workspace.tf_working_dir, &set(1)),
    };
    spec.exclude_files(&set(3));
    Ok(spec)
}

const EFFECT: &str = "SELECT effect_digest, effect_parts FROM runs WHERE id = $1";

pub(crate) async fn effect(query: &impl Query, id: RunId) -> Result<Option<Effect>, DbError> {
    let row = query.query_one(EFFECT, &[&id]).await?;
    let parts: BTreeMap<String, String> = row
        .get::<_, Option<Value>>(1)
        .and_then(|parts| serde_json::from_value(parts).ok())
        .unwrap_or_default();
    Ok(digest(&row, "effect_digest").map(|digest: Sha256Digest| Effect { digest, parts }))
}

const HAVE_NO_COMMANDS: &str = "SELECT bool_and((effects -> 'commands' = '[]' AND effects -> 'omitted' = '0') IS TRUE) FROM runs WHERE id = ANY ($1)";

/// Whether the applies of both plans are known to run no command.
pub(crate) async fn have_no_commands(query: &impl Query, runs: [RunId; 2]) -> Result<bool, DbError> {
    Ok(query.query_one(HAVE_NO_COMMANDS, &[&runs.to_vec()]).await?.get(0))
}

const HAS_EARLIER_PLAN: &str = "SELECT 1 FROM runs WHERE pull_request_id = $1 AND workspace_id = $2 AND id < $3 AND status = 'planned' LIMIT 1";

/// Whether the run's pull request has finished another plan of its workspace before.
pub(crate) async fn has_earlier_plan(query: &impl Query, run: &Run) -> Result<bool, DbError> {
    Ok(query
        .query_opt(HAS_EARLIER_PLAN, &[&run.pull_request_id, &run.workspace_id, &run.id])
        .await?
        .is_some())
}

// Rejecting a plan also discards the approvals of the plans before it.
const APPROVED_PLANS: &str = "
    SELECT r.id FROM pull_request_workspaces l JOIN runs r USING (pull_request_id, workspace_id)
    WHERE l.workspace_id = $1 AND $2 IN (l.plan_run_id, l.apply_run_id) AND r.id <> $2 AND r.status = 'planned'
      AND EXISTS (SELECT 1 FROM run_approvals a WHERE a.run_id = r.id)
      AND NOT EXISTS (SELECT 1 FROM runs later WHERE later.workspace_id = $1 AND later.pull_request_id = r.pull_request_id
                        AND later.id > r.id AND later.command = 'plan' AND later.status_reason = 'rejected')
    UNION
    SELECT a.run_id FROM runs r JOIN run_approvals a ON a.run_id = r.replaced_run_id WHERE r.id = $2
    ORDER BY 1 DESC LIMIT 20";

/// The other plans with approvals of the pull requests that a run plans or applies, and the run that it replaced, newest first.
pub(crate) async fn approved_plans(
    query: &impl Query,
    workspace: WorkspaceId,
    run: RunId,
) -> Result<Vec<RunId>, DbError> {
    Ok(query.query(APPROVED_PLANS, &[&workspace, &run]).await?.iter().map(|row| row.get(0)).collect())
}

const SET_CARRY_OVER: &str = "UPDATE runs SET carry_over = $2 WHERE id = $1";

pub(crate) async fn set_carry_over(query: &impl Query, id: RunId, result: &CarryOver) -> Result<(), DbError> {
    query.execute(SET_CARRY_OVER, &[&id, &json!(result)]).await.map(drop)
}

// A repository that was never synced may be one that only agents can reach.
const UNSYNCED_SOURCE: &str = "
    SELECT repository.id AS repository_id, pulls.ids AS pull_request_ids, repository.last_error AS error,
        r.sync_requested_at AS requested_at, plumbline_now() AS now
    FROM runs r JOIN workspaces w ON w.id = r.workspace_id JOIN repositories repository ON repository.id = w.repository_id
    CROSS JOIN LATERAL (
        SELECT ARRAY(
            SELECT p.id FROM pull_request_runs e JOIN pull_requests p ON p.id = e.pull_request_id
            WHERE e.workspace_id = w.id AND e.run_id = r.id AND e.role IN ('apply', 'merge', 'later')
              AND p.repository_id = repository.id AND p.synced_at < coalesce(r.sync_requested_at, 'infinity')) AS ids) pulls
    WHERE r.id = $1 AND r.was_held AND r.upload_id IS NULL AND r.break_glass_at IS NULL
      AND (r.command = 'apply' AND repository.synced_at < coalesce(r.sync_requested_at, 'infinity') OR pulls.ids <> '{}')";

/// Where the code and the approval of an apply that was held come from. A delivery can be late or lost, and a poll old.
pub(crate) struct UnsyncedSource {
    pub(crate) repository_id: RepositoryId,
    /// These can have a new head, or a comment that withdraws the approval.
    pub(crate) pull_request_ids: Vec<PullRequestId>,
    /// Why the repository's last sync failed.
    pub(crate) error: Option<String>,
    /// When the apply first asked for a sync.
    pub(crate) requested_at: Option<DateTime<Utc>>,
    pub(crate) now: DateTime<Utc>,
}

/// `None` once the requested syncs have succeeded.
pub(crate) async fn find_unsynced_source(
    query: &impl Query,
    id: RunId,
) -> Result<Option<UnsyncedSource>, DbError> {
    let read = |row: &Row| {
        from_row!(UnsyncedSource { repository_id, pull_request_ids, error, requested_at, now, ..row })
    };
    Ok(query.query_opt(UNSYNCED_SOURCE, &[&id]).await?.as_ref().map(read))
}
