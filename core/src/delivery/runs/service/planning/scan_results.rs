//! Caches scan results, because executors keep nothing between runs.
//!
//! A repository's hooks run before the scan, so a result is only as trustworthy as the code of the run that stored it. A
//! run therefore reads the results of its own branch or pull request and of the workspace's branch, and no others.

use serde_json::json;

use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::service::records::leases::lock;
use crate::delivery::runs::store::StoredRun;
use crate::formats::digest::Sha256Digest;
use crate::formats::protocol::{RunPhase, ScanResult};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{Query, Tx};
use crate::platform::tasks;
use crate::targets::workspaces::Workspace;

/// Results that a workspace keeps beside that of its own branch.
const OTHER_RESULTS_MAX: i64 = 4;

const FIND: &str = "
    SELECT input_sha256, findings FROM scan_results
    WHERE business_unit_id = $1 AND workspace_id = $2 AND origin IN ($3, 'branch:' || $4::text)";

/// The results that a run may reuse.
pub(super) async fn reusable(
    tx: &Tx<'_>,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<Vec<ScanResult>, RunError> {
    let rows = tx
        .query(FIND, &[&workspace.business_unit_id, &workspace.id, &origin(run), &workspace.repo_ref])
        .await?;
    // A row that this version cannot read is a cache miss.
    let results = rows.iter().filter_map(|row| {
        Some(ScanResult {
            input_sha256: Sha256Digest::from_slice(row.get("input_sha256"))?,
            findings: serde_json::from_value(row.get("findings")).ok()?,
        })
    });
    Ok(results.collect())
}

const SAVE: &str = "
    INSERT INTO scan_results (business_unit_id, workspace_id, origin, input_sha256, findings)
    VALUES ($1, $2, $3, $4, $5)
    ON CONFLICT (workspace_id, origin) DO UPDATE
    SET input_sha256 = excluded.input_sha256, findings = excluded.findings, scanned_at = plumbline_now()";
const EVICT: &str = "
    DELETE FROM scan_results
    WHERE business_unit_id = $1 AND workspace_id = $2 AND origin IN (
        SELECT s.origin FROM scan_results s JOIN workspaces w ON w.id = s.workspace_id
        WHERE s.workspace_id = $2 AND s.origin <> 'branch:' || w.repo_ref
        ORDER BY s.scanned_at DESC OFFSET $3)";

/// Stores the result of a plan's scan in place of the last one of its branch or pull request.
pub async fn save(deps: &Deps, caller: &ExecutorCaller, result: &ScanResult) -> Result<(), RunError> {
    if caller.phase != RunPhase::Plan {
        return Err(RunError::NotFound("plan phase for this attempt"));
    }
    let findings = json!(result.findings);
    if findings.to_string().len() > ScanResult::BYTES_MAX {
        let reason = format!("must not exceed {} KiB", ScanResult::BYTES_MAX >> 10);
        return Err(RunError::Invalid { field: "findings".into(), reason });
    }
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let run = lock(&tx, caller).await?;
    tasks::service::lock_held(&tx, caller.lease).await?;
    let (unit, workspace) = (caller.business_unit_id, caller.workspace_id);
    let digest: &[u8] = &result.input_sha256.0;
    tx.execute(SAVE, &[&unit, &workspace, &origin(&run), &digest, &findings]).await?;
    tx.execute(EVICT, &[&unit, &workspace, &OTHER_RESULTS_MAX]).await?;
    tx.commit().await?;
    Ok(())
}

/// The `branch` of a pull request's run is its target, which does not have its code. All uploads have the same `branch`.
fn origin(run: &StoredRun) -> String {
    if let Some(sha256) = run.upload_sha256 {
        return format!("upload:{sha256}");
    }
    match &run.head_ref {
        Some(head_ref) => format!("pull:{head_ref}"),
        None => format!("branch:{}", run.run.branch),
    }
}
