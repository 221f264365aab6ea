//! SQL of overviews. Units are selected as an array, so that a prepared plan uses an index for one unit and for all.

use std::collections::HashMap;

use tokio_postgres::types::Json;
use uuid::Uuid;

use super::evidence::Evidence;
use super::{HaltedRollout, LastRun, OverviewCounts, Sample, WorkspaceView};
use crate::delivery::approval_rules::service::WaitingPlan;
use crate::delivery::drift::DriftVerdict;
use crate::delivery::drift::assessments::verdict_in;
use crate::delivery::evidence::{self, Selection, Tip, version};
use crate::delivery::runs::{EndReason, RunStatus};
use crate::formats::ids::{BusinessUnitId, RunId, UserId, WorkspaceId};
use crate::formats::plans::RiskClass;
use crate::formats::protocol::RunCommand;
use crate::platform::db::{DbError, Query, Row, from_row, word};
use crate::targets::workspaces::Workspace;

/// What the caller can access. `None` means no restriction.
pub(super) struct Reach {
    pub(super) unit: Option<BusinessUnitId>,
    pub(super) workspaces: Option<Vec<Uuid>>,
}

pub(super) struct Totals {
    pub(super) counts: OverviewCounts,
    pub(super) blocked: i64,
    pub(super) drifted: i64,
}

// Returns exactly one row for each ID, in the order of the IDs.
const VIEWS: &str = "
    SELECT r.id, r.status, r.status_reason, r.command, r.created_at, r.has_changes, t.head_resource_count
    FROM unnest((SELECT $1::uuid[])) WITH ORDINALITY AS w (id, position)
    LEFT JOIN LATERAL (SELECT head_resource_count FROM tfstates WHERE workspace_id = w.id OFFSET 0) t ON true
    LEFT JOIN LATERAL (SELECT * FROM runs WHERE workspace_id = w.id AND trigger_source <> 'rehearsal' ORDER BY id DESC LIMIT 1) r ON true
    ORDER BY w.position";

pub(super) async fn views(
    query: &impl Query,
    workspaces: Vec<Workspace>,
) -> Result<Vec<WorkspaceView>, DbError> {
    let ids: Vec<Uuid> = workspaces.iter().map(|workspace| workspace.id.0).collect();
    let rows = query.query(VIEWS, &[&ids]).await?;
    let view = |(workspace, row): (Workspace, &Row)| {
        Ok(WorkspaceView {
            workspace,
            last_run: last_run(row)?,
            resource_count: row.get("head_resource_count"),
        })
    };
    workspaces.into_iter().zip(&rows).map(view).collect()
}

fn last_run(row: &Row) -> Result<Option<LastRun>, DbError> {
    let Some(id) = row.get::<_, Option<RunId>>("id") else { return Ok(None) };
    Ok(Some(from_row!(LastRun {
        id: id,
        status: word(row, "status", RunStatus::parse)?,
        status_reason: row.get::<_, Option<&str>>("status_reason").and_then(EndReason::parse),
        command: word(row, "command", RunCommand::parse)?,
        created_at,
        has_changes,
        ..row
    })))
}

/// Omits workspaces that no longer exist.
pub(super) async fn evidence_of(
    query: &impl Query,
    selection: &Selection,
) -> Result<Vec<(WorkspaceId, Evidence, DriftVerdict)>, DbError> {
    let rows = evidence::read(query, selection, true).await?;
    rows.iter().map(|row| Ok((row.get("id"), read_evidence(row)?, verdict_in(row)?))).collect()
}

fn read_evidence(row: &Row) -> Result<Evidence, DbError> {
    let count = |column: &str| row.get::<_, i32>(column);
    let blocked_reason: Option<String> = row.get("blocked_reason");
    Ok(from_row!(Evidence {
        history: row
            .try_get::<_, Option<Json<_>>>("health")?
            .map(|Json(history)| history)
            .unwrap_or_default(),
        now,
        blocked: blocked_reason.map(|reason| (reason, row.get("blocked_run_id"))),
        unaccepted_in: row.get("unaccepted_run_id"),
        is_directory_missing,
        is_locked,
        is_frozen,
        is_paused,
        has_repository,
        is_state_empty,
        tip: Tip::read(row),
        unreadable_at,
        is_drift_only_unapplied: count("mismatch") > 0
            && ["modified", "deleted", "additions"].into_iter().all(|column| count(column) == 0),
        drift_doubt,
        ..row
    }))
}

pub(super) async fn totals(query: &impl Query, reach: &Reach, runs_max: i64) -> Result<Totals, DbError> {
    let row =
        query.query_one(include_str!("sql/totals.sql"), &[&reach.unit, &reach.workspaces, &runs_max]).await?;
    let counts =
        from_row!(OverviewCounts { workspaces, runs, repositories, cloud_accounts, members, applied, ..row });
    Ok(from_row!(Totals { counts: counts, blocked, drifted, ..row }))
}

// Materialized, so that the planner does not walk the primary key of all runs to serve the order.
const RUNS_IN: &str = "
    WITH found AS MATERIALIZED (
        SELECT id FROM runs
        WHERE business_unit_id = ANY (ARRAY(SELECT id FROM business_units WHERE $1::uuid IS NULL OR id = $1))
          AND status = ANY ($3) AND ($2::uuid[] IS NULL OR workspace_id = ANY ($2)) AND trigger_source <> 'rehearsal')
    SELECT id, count(*) OVER () AS total FROM found ORDER BY id DESC LIMIT $4";

pub(super) async fn runs_in(
    query: &impl Query,
    reach: &Reach,
    statuses: &[RunStatus],
    limit: i64,
) -> Result<Sample<RunId>, DbError> {
    let statuses: Vec<&str> = statuses.iter().map(|status| status.as_str()).collect();
    Ok(sample(&query.query(RUNS_IN, &[&reach.unit, &reach.workspaces, &statuses, &limit]).await?))
}

macro_rules! last_runs {
    ($select:literal, $rest:literal) => {
        concat!(
            include_str!("sql/wanted.sql"),
            include_str!("../../delivery/evidence/sql/last_run.sql"),
            $select,
            " FROM wanted w, jsonb_to_record(coalesce(w.last_run, (SELECT to_jsonb(l) FROM live_last_run l WHERE l.id = w.id)))
                  AS r (run_id uuid, command text, status text, status_reason text, has_changes boolean) ",
            $rest
        )
    };
}

// A run that is superseded after its approval has the status `failed`, but has applied nothing.
const LAST_FAILED: &str = last_runs!(
    "SELECT r.run_id AS id, count(*) OVER () AS total",
    "WHERE w.instance_id IS NULL AND w.proposed_by IS NULL AND r.status = 'failed'
       AND r.status_reason IS DISTINCT FROM 'superseded'
     ORDER BY r.run_id DESC LIMIT $4"
);

pub(super) async fn last_failed(
    query: &impl Query,
    reach: &Reach,
    limit: i64,
) -> Result<Sample<RunId>, DbError> {
    Ok(sample(&query.query(LAST_FAILED, &[&reach.unit, &reach.workspaces, &version(), &limit]).await?))
}

const WITH_LAST_RUN: &str = last_runs!(
    "SELECT w.id",
    "WHERE $4 IN (coalesce(r.status, 'none'), r.status_reason, CASE WHEN r.command = 'drift' AND r.status = 'planned'
         THEN CASE r.has_changes WHEN true THEN 'drift_found' WHEN false THEN 'no_changes' END END)"
);

pub(super) async fn with_last_run(
    query: &impl Query,
    reach: &Reach,
    status_or_reason: &str,
) -> Result<Vec<WorkspaceId>, DbError> {
    let rows =
        query.query(WITH_LAST_RUN, &[&reach.unit, &reach.workspaces, &version(), &status_or_reason]).await?;
    Ok(rows.iter().map(|row| row.get("id")).collect())
}

fn sample(rows: &[Row]) -> Sample<RunId> {
    Sample {
        total: rows.first().map_or(0, |row| row.get("total")),
        items: rows.iter().map(|row| row.get("id")).collect(),
    }
}

const HALTED_ROLLOUTS: &str = "SELECT name, rollout_reason FROM services WHERE is_offered AND rollout_state = 'halted' ORDER BY name LIMIT $1";

pub(super) async fn halted_rollouts(query: &impl Query, limit: i64) -> Result<Vec<HaltedRollout>, DbError> {
    let rows = query.query(HALTED_ROLLOUTS, &[&limit]).await?;
    Ok(rows
        .iter()
        .map(|row| HaltedRollout { service: row.get("name"), reason: row.get("rollout_reason") })
        .collect())
}

/// The runs that await approval.
#[derive(Default)]
pub(super) struct Awaiting {
    /// Newest first, and without their digests.
    pub(super) plans: Vec<WaitingPlan>,
    /// Those that have votes.
    pub(super) voted: Vec<RunId>,
    /// The slug and name of their units.
    pub(super) units: HashMap<BusinessUnitId, (String, String)>,
}

pub(super) async fn awaiting(
    query: &impl Query,
    user: UserId,
    is_superadmin: bool,
    slug: Option<&str>,
) -> Result<Awaiting, DbError> {
    let mut found = Awaiting::default();
    for row in query.query(include_str!("sql/awaiting.sql"), &[&user, &is_superadmin, &slug]).await? {
        let plan = from_row!(WaitingPlan {
            run_id: row.get("id"),
            unit: row.get("business_unit_id"),
            workspace_id,
            author: row.get("triggered_by"),
            // As in an approval, a plan that could not be read counts as the most dangerous.
            risk: row
                .get::<_, Option<&str>>("risk")
                .and_then(RiskClass::parse)
                .unwrap_or(RiskClass::StatefulDestroy),
            is_overridden,
            voted_digest: None,
            ..row
        });
        if row.get("has_votes") {
            found.voted.push(plan.run_id);
        }
        found.units.entry(plan.unit).or_insert_with(|| (row.get("slug"), row.get("name")));
        found.plans.push(plan);
    }
    Ok(found)
}
