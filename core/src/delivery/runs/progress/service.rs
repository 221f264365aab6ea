//! Stores what an executor reports about an apply, and shows it beside the plan.

use std::collections::BTreeMap;

use serde_json::json;

use super::index::{self, Request};
use super::rules::{Apply, Evidence};
use super::{ChangeStatus, RunProgress};
use crate::Deps;
use crate::delivery::runs::service::{plans, records::reading};
use crate::delivery::runs::store::progress::StoredApply;
use crate::delivery::runs::{RunError, RunStatus, store};
use crate::formats::ids::RunId;
use crate::formats::progress::{ProgressReport, REPORTED_MAX, ResourceReport};
use crate::formats::protocol::RunPhase;
use crate::platform::access::Ctx;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::grants::{self, Operation};

/// Changes on a page, by default and at most.
const PAGE_CHANGES: usize = 100;
const PAGE_CHANGES_MAX: usize = 500;
/// A Lambda response holds 6 MB, and escaping can double the size of a JSON body.
const PAGE_BYTES_MAX: usize = 2_500_000;
/// One resource's report, as JSON.
const RESOURCE_BYTES_MAX: usize = 64 << 10;

/// Stores a report. It needs no lease: an apply that was given up keeps changing resources.
pub async fn report(deps: &Deps, caller: &ExecutorCaller, report: &ProgressReport) -> Result<(), RunError> {
    if caller.phase != RunPhase::Apply {
        return Err(RunError::NotFound("apply phase for this attempt"));
    }
    let newest: BTreeMap<&[u8], &ResourceReport> =
        report.resources.iter().map(|resource| (resource.address.as_bytes(), resource)).collect();
    let reports =
        Vec::from_iter(newest.into_values().map(|resource| (resource, json!(resource).to_string())));
    if report.resources.len() > REPORTED_MAX
        || reports.iter().any(|(_, json)| json.len() > RESOURCE_BYTES_MAX)
    {
        let reason = "must list at most 500 resources of at most 64 KiB each".to_owned();
        return Err(RunError::Invalid { field: "resources".into(), reason });
    }
    let conn = deps.db.conn().await?;
    store::progress::put(&conn, caller, &reports).await?;
    if let Some(result) = &report.result {
        store::progress::set_result(&conn, caller, result).await?;
    }
    Ok(())
}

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
    let (run, key) = plans::locate(deps, ctx, id).await?;
    let conn = deps.db.conn().await?;
    let StoredApply { has_started, result, is_helm, has_written_state } =
        store::progress::find_apply(&conn, id).await?.ok_or(RunError::NotFound("run"))?;
    let shows_values = grants::service::allows(&conn, ctx, run.workspace_id, Operation::ReadLogs).await?;
    if shows_values {
        reading::record(&conn, &run, ctx, json!({ "progress": true })).await?;
    }
    drop(conn);
    let evidence = match (is_helm, result.is_complete) {
        (true, _) => Evidence::Never,
        (false, true) => Evidence::Complete,
        (false, false) => Evidence::Partial,
    };
    let apply = Apply { status: run.status, has_started, evidence, has_written_state };
    let (from, limit) = (cursor.unwrap_or(0), limit.unwrap_or(PAGE_CHANGES).clamp(1, PAGE_CHANGES_MAX));
    // One more shows whether another page follows.
    let request = Request { run: id, key: &key, apply, status, from, limit: limit + 1 };
    let (counts, changes) = index::page(deps, &request).await?;
    let (found, mut items, mut bytes) = (changes.len(), Vec::new(), 0);
    for mut change in changes.into_iter().take(limit) {
        if !shows_values {
            (change.resource_id, change.error_detail) = (None, None);
        }
        bytes += json!(change).to_string().len();
        items.push(change);
        if bytes > PAGE_BYTES_MAX {
            break;
        }
    }
    let next_cursor = (items.len() < found).then(|| (from + items.len()).to_string());
    let outputs = result.outputs.filter(|_| run.status == RunStatus::Applied);
    Ok(RunProgress { has_started, counts, items, next_cursor, outputs })
}
