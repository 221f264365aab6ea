//! Stores what an executor reports about an apply, and shows it beside the plan.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde_json::json;

use super::rules::{self, Apply, Evidence};
use super::{ChangeStatus, ProgressCounts, RunProgress};
use crate::Deps;
use crate::delivery::runs::service::{plans, records::reading};
use crate::delivery::runs::{RunError, RunStatus};
use crate::formats::ids::RunId;
use crate::formats::progress::{ApplyResult, ProgressReport, REPORTED_MAX, RESOURCES_MAX, ResourceReport};
use crate::formats::protocol::RunPhase;
use crate::platform::access::Ctx;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Query as _};
use crate::platform::grants::{self, Operation};

/// Changes on a page, by default and at most.
const PAGE_CHANGES: usize = 100;
const PAGE_CHANGES_MAX: usize = 500;
/// A Lambda response holds 6 MB, and escaping can double the size of a JSON body.
const PAGE_BYTES_MAX: usize = 2_500_000;
/// One resource's report, as JSON.
const RESOURCE_BYTES_MAX: usize = 64 << 10;

// An address can be too long for an index. The resources that are already there do not count against the limit.
const PUT: &str = "
    INSERT INTO apply_progress AS old (business_unit_id, run_id, address_sha256, revision, report)
    SELECT $1, $2, sha256(r.address), r.revision, r.report
    FROM unnest($3::bytea[], $4::integer[], $5::text[]) AS r (address, revision, report)
    WHERE EXISTS (SELECT FROM runs WHERE id = $2 AND business_unit_id = $1 AND apply_begun_at IS NOT NULL)
      AND ((SELECT count(*) FROM apply_progress WHERE run_id = $2) < $6
           OR EXISTS (SELECT FROM apply_progress WHERE run_id = $2 AND address_sha256 = sha256(r.address)))
    ON CONFLICT (run_id, address_sha256) DO UPDATE SET revision = excluded.revision, report = excluded.report
    WHERE excluded.revision > old.revision";
const SET_RESULT: &str = "
    UPDATE runs SET apply_result = $3
    WHERE id = $2 AND business_unit_id = $1 AND apply_begun_at IS NOT NULL AND apply_result IS NULL";

/// Stores a report. It needs no lease: an apply that was given up keeps changing resources.
pub async fn report(deps: &Deps, caller: &ExecutorCaller, report: &ProgressReport) -> Result<(), RunError> {
    if caller.phase != RunPhase::Apply {
        return Err(RunError::NotFound("apply phase for this attempt"));
    }
    let newest: BTreeMap<&[u8], &ResourceReport> =
        report.resources.iter().map(|resource| (resource.address.as_bytes(), resource)).collect();
    let reports: Vec<String> = newest.values().map(|resource| json!(resource).to_string()).collect();
    if report.resources.len() > REPORTED_MAX || reports.iter().any(|json| json.len() > RESOURCE_BYTES_MAX) {
        let reason = "must list at most 500 resources of at most 64 KiB each".to_owned();
        return Err(RunError::Invalid { field: "resources".into(), reason });
    }
    let addresses: Vec<&[u8]> = newest.keys().copied().collect();
    let revisions: Vec<i32> = newest.values().map(|resource| resource.revision.into()).collect();
    let (unit, run, limit) =
        (caller.business_unit_id, caller.run_id, i64::try_from(RESOURCES_MAX).unwrap_or(i64::MAX));
    let conn = deps.db.conn().await?;
    conn.execute(PUT, &[&unit, &run, &addresses, &revisions, &reports, &limit]).await?;
    if let Some(result) = &report.result {
        conn.execute(SET_RESULT, &[&unit, &run, &json!(result).to_string()]).await?;
    }
    Ok(())
}

const APPLY: &str = "
    SELECT r.apply_begun_at IS NOT NULL AS has_started, r.apply_result, w.kind = 'helm' AS is_helm,
           EXISTS (SELECT FROM state_versions v WHERE v.workspace_id = r.workspace_id AND v.run_id = r.id) AS has_state
    FROM runs r LEFT JOIN workspaces w ON w.id = r.workspace_id WHERE r.id = $1";
const REPORTS: &str = "SELECT report FROM apply_progress WHERE run_id = $1";

/// A page of a run's planned resource changes with their statuses.
#[plumbline_macros::boxed]
pub async fn get(
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    status: Option<ChangeStatus>,
    cursor: Option<usize>,
    limit: Option<usize>,
) -> Result<RunProgress, RunError> {
    // The run, then its result, then the reports: each is written after what is read later, and vouches for it.
    let (run, planned) = plans::all_changes(deps, ctx, id).await?;
    let conn = deps.db.conn().await?;
    let row = conn.query_opt(APPLY, &[&id]).await?.ok_or(RunError::NotFound("run"))?;
    let result: ApplyResult =
        row.get::<_, Option<&str>>("apply_result").map(parse).transpose()?.unwrap_or_default();
    let rows = conn.query(REPORTS, &[&id]).await?;
    let reports =
        rows.iter().map(|row| parse(row.get("report"))).collect::<Result<Vec<ResourceReport>, _>>()?;
    let shows_values = grants::service::allows(&conn, ctx, run.workspace_id, Operation::ReadLogs).await?;
    if shows_values {
        reading::record(&conn, &run, ctx, json!({ "progress": true })).await?;
    }
    let evidence = match (row.get("is_helm"), result.is_complete) {
        (Some(true), _) => Evidence::Never,
        (_, true) => Evidence::Complete,
        (_, false) => Evidence::Partial,
    };
    let has_started = row.get("has_started");
    let apply = Apply { status: run.status, has_started, evidence, has_written_state: row.get("has_state") };
    let mut changes = rules::derive(&planned, &reports, apply);
    let counts = ProgressCounts::of(&changes);
    changes.retain(|change| status.is_none_or(|status| change.status == status));
    let (total, from, mut bytes) = (changes.len(), cursor.unwrap_or(0), 0);
    let page = changes.into_iter().skip(from).take(limit.unwrap_or(PAGE_CHANGES).clamp(1, PAGE_CHANGES_MAX));
    let mut items = Vec::new();
    for mut change in page {
        if !shows_values {
            (change.resource_id, change.error_detail) = (None, None);
        }
        bytes += json!(change).to_string().len();
        items.push(change);
        if bytes > PAGE_BYTES_MAX {
            break;
        }
    }
    let next_cursor = Some(from + items.len()).filter(|next| *next < total).map(|next| next.to_string());
    let outputs = result.outputs.filter(|_| run.status == RunStatus::Applied);
    Ok(RunProgress { has_started, counts, items, next_cursor, outputs })
}

fn parse<T: DeserializeOwned>(json: &str) -> Result<T, DbError> {
    serde_json::from_str(json).map_err(|error| DbError::Row(format!("apply progress: {error}")))
}
