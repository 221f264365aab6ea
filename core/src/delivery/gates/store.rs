//! SQL of waivers, baselines and the other facts that gates read.

use chrono::{DateTime, Utc};
use uuid::Uuid;

use super::baselines::BaselineEntry;
use super::waivers::NewWaiver;
use super::{GateKind, Waiver};
use crate::formats::ids::{BusinessUnitId, GateWaiverId, RunId, UserId, WorkspaceId};
use crate::formats::protocol::AcceptedFindings;
use crate::platform::access::Ctx;
use crate::platform::db::{DbError, Query, Row, Tx, from_row};
use crate::platform::page::PageRequest;
use crate::targets::workspaces::Workspace;

const INSERT_WAIVER: &str = "
    INSERT INTO gate_waivers (id, business_unit_id, workspace_id, gate, rule, resource, reason, expires_at, created_by)
    VALUES ($1, $2, $3, $4, $5, $6, $7, plumbline_now() + make_interval(days => $8), $9)
    RETURNING id, workspace_id, gate, rule, resource, reason, expires_at, created_by, created_at";

pub(super) async fn insert_waiver(
    tx: &Tx<'_>,
    id: GateWaiverId,
    unit: BusinessUnitId,
    new: &NewWaiver,
    by: Option<UserId>,
) -> Result<Waiver, DbError> {
    let (NewWaiver { workspace_id, rule, resource, reason, days, .. }, gate) = (new, new.gate.as_str());
    let row = tx
        .query_one(INSERT_WAIVER, &[&id, &unit, workspace_id, &gate, rule, resource, reason, days, &by])
        .await?;
    waiver(&row)
}

const COUNT: &str =
    "SELECT count(*) FROM gate_waivers WHERE business_unit_id = $1 AND expires_at > plumbline_now()";

pub(super) async fn count_waivers(query: &impl Query, unit: BusinessUnitId) -> Result<i64, DbError> {
    Ok(query.query_one(COUNT, &[&unit]).await?.get(0))
}

// A repeated request has almost the same expiry. Any other expiry renews or shortens the waiver.
const IDENTICAL: &str = "
    SELECT id, workspace_id, gate, rule, resource, reason, expires_at, created_by, created_at,
           abs(extract(epoch FROM plumbline_now() + make_interval(days => $7) - expires_at)) < 3600 AS is_repeated
    FROM gate_waivers
    WHERE business_unit_id = $1 AND expires_at > plumbline_now()
      AND (workspace_id, gate, rule, resource, reason) IS NOT DISTINCT FROM ($2, $3, $4, $5, $6)
    ORDER BY expires_at DESC LIMIT 1";

/// The active waiver that differs from `new` at most in its expiry, and whether `new` repeats its request.
pub(super) async fn find_identical(
    query: &impl Query,
    unit: BusinessUnitId,
    new: &NewWaiver,
) -> Result<Option<(Waiver, bool)>, DbError> {
    let (NewWaiver { workspace_id, rule, resource, reason, days, .. }, gate) = (new, new.gate.as_str());
    let row = query.query_opt(IDENTICAL, &[&unit, workspace_id, &gate, rule, resource, reason, days]).await?;
    row.map(|row| Ok((waiver(&row)?, row.get("is_repeated")))).transpose()
}

const LIST_WAIVERS: &str = "
    SELECT id, workspace_id, gate, rule, resource, reason, expires_at, created_by, created_at FROM gate_waivers
    WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND expires_at > plumbline_now()
      AND ($2::uuid IS NULL OR id < $2)
      AND ($3::uuid[] IS NULL OR workspace_id IS NULL OR workspace_id = ANY ($3))
    ORDER BY id DESC LIMIT $4";

pub(super) async fn list_waivers(
    query: &impl Query,
    ctx: &Ctx,
    page: PageRequest,
) -> Result<Vec<Waiver>, DbError> {
    let (unit, only) = (ctx.scope.unit(), ctx.workspaces_param());
    query
        .query(LIST_WAIVERS, &[&unit, &page.cursor, &only, &(page.limit + 1)])
        .await?
        .iter()
        .map(waiver)
        .collect()
}

// Also ends stored duplicates, which would keep the finding waived.
const END: &str = "
    UPDATE gate_waivers w SET expires_at = plumbline_now()
    FROM gate_waivers o
    WHERE o.id = $1 AND ($2::uuid IS NULL OR o.business_unit_id = $2) AND o.expires_at > plumbline_now()
      AND w.business_unit_id = o.business_unit_id AND w.expires_at > plumbline_now()
      AND (w.workspace_id, w.gate, w.rule, w.resource, w.reason)
          IS NOT DISTINCT FROM (o.workspace_id, o.gate, o.rule, o.resource, o.reason)
    RETURNING w.business_unit_id, w.id, w.workspace_id, w.gate, w.rule, w.resource, w.reason, w.expires_at,
              w.created_by, w.created_at";

/// Returns the waivers that have ended, each with its business unit.
pub(super) async fn end_waiver(
    tx: &Tx<'_>,
    unit: Option<BusinessUnitId>,
    id: GateWaiverId,
) -> Result<Vec<(BusinessUnitId, Waiver)>, DbError> {
    let rows = tx.query(END, &[&id, &unit]).await?;
    rows.iter().map(|row| Ok((row.get("business_unit_id"), waiver(row)?))).collect()
}

const IN_FORCE: &str = "
    SELECT id, workspace_id, gate, rule, resource, reason, expires_at, created_by, created_at FROM gate_waivers
    WHERE business_unit_id = $1 AND expires_at > plumbline_now() AND (workspace_id IS NULL OR workspace_id = $2)
    ORDER BY id LIMIT $3";

pub(super) async fn list_in_force(
    query: &impl Query,
    unit: BusinessUnitId,
    workspace: Option<WorkspaceId>,
    limit: i64,
) -> Result<Vec<Waiver>, DbError> {
    query.query(IN_FORCE, &[&unit, &workspace, &limit]).await?.iter().map(waiver).collect()
}

fn waiver(row: &Row) -> Result<Waiver, DbError> {
    let gate: String = row.get("gate");
    Ok(from_row!(Waiver {
        id,
        workspace_id,
        gate: GateKind::parse(&gate).ok_or_else(|| DbError::Row(format!("unknown gate {gate:?}")))?,
        rule,
        resource,
        reason,
        expires_at,
        created_by,
        created_at,
        ..row
    }))
}

const LIST_BASELINE: &str = "
    SELECT id, rule, resource, reason, run_id, created_by, created_at FROM gate_baseline_entries
    WHERE business_unit_id = $1 AND workspace_id = $2 AND ($3::uuid IS NULL OR id < $3)
    ORDER BY id DESC LIMIT $4";

pub(super) async fn list_baseline(
    query: &impl Query,
    unit: BusinessUnitId,
    id: WorkspaceId,
    page: PageRequest,
) -> Result<Vec<BaselineEntry>, DbError> {
    let rows = query.query(LIST_BASELINE, &[&unit, &id, &page.cursor, &(page.limit + 1)]).await?;
    Ok(rows.iter().map(entry).collect())
}

fn entry(row: &Row) -> BaselineEntry {
    from_row!(BaselineEntry { id, rule, resource, reason, run_id, created_by, created_at, ..row })
}

const CLEAR: &str = "DELETE FROM gate_baseline_entries WHERE business_unit_id = $1 AND workspace_id = $2";

pub(super) async fn clear_baseline(tx: &Tx<'_>, workspace: &Workspace) -> Result<u64, DbError> {
    tx.execute(CLEAR, &[&workspace.business_unit_id, &workspace.id]).await
}

const INSERT_BASELINE: &str = "
    INSERT INTO gate_baseline_entries (id, rule, resource, business_unit_id, workspace_id, reason, run_id, created_by)
    SELECT id, rule, resource, $4, $5, $6, $7, $8
    FROM unnest($1::uuid[], $2::text[], $3::text[]) AS added (id, rule, resource)";

pub(super) async fn insert_baseline(
    tx: &Tx<'_>,
    workspace: &Workspace,
    (ids, rules, resources): (Vec<Uuid>, &[String], &[String]),
    (reason, run, by): (&str, RunId, Option<UserId>),
) -> Result<(), DbError> {
    let (unit, id) = (workspace.business_unit_id, workspace.id);
    tx.execute(INSERT_BASELINE, &[&ids, &rules, &resources, &unit, &id, &reason, &run, &by]).await.map(drop)
}

const OF_WORKSPACE: &str = "
    SELECT reason, array_agg(rule ORDER BY id) AS rules, array_agg(resource ORDER BY id) AS resources
    FROM gate_baseline_entries WHERE business_unit_id = $1 AND workspace_id = $2
    GROUP BY reason ORDER BY reason";

/// The baseline as an executor receives it.
pub(crate) async fn baseline_of(
    query: &impl Query,
    workspace: &Workspace,
) -> Result<Vec<AcceptedFindings>, DbError> {
    let rows = query.query(OF_WORKSPACE, &[&workspace.business_unit_id, &workspace.id]).await?;
    let group = |row: &Row| {
        let (rules, resources): (Vec<String>, Vec<String>) = (row.get("rules"), row.get("resources"));
        AcceptedFindings { reason: row.get("reason"), findings: rules.into_iter().zip(resources).collect() }
    };
    Ok(rows.iter().map(group).collect())
}

const PREDATES_SCAN: &str =
    "SELECT 1 FROM workspaces WHERE business_unit_id = $1 AND id = $2 AND predates_chart_scan";

pub(super) async fn predates_chart_scan(
    query: &impl Query,
    unit: BusinessUnitId,
    id: WorkspaceId,
) -> Result<bool, DbError> {
    Ok(query.query_opt(PREDATES_SCAN, &[&unit, &id]).await?.is_some())
}

const CONTEXT: &str = "SELECT slug, plumbline_now() AS now FROM business_units WHERE id = $1";

/// The business unit's slug and the database's time.
pub(super) async fn get_context(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<(String, DateTime<Utc>), DbError> {
    let row = query.query_one(CONTEXT, &[&unit]).await?;
    Ok((row.get("slug"), row.get("now")))
}
