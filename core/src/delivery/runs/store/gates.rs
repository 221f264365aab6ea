//! SQL of a run's gates: their modes, their results, and the facts that policies are given.

use serde_json::{Value, json};

use crate::delivery::gates::GateResult;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{PullRequestId, RunId, WorkspaceId};
use crate::formats::scans::ScanOptions;
use crate::platform::db::{DbError, Query, Row};

const PIN_MODES: &str =
    "UPDATE runs SET gate_modes = $2, gate_results = '[]', gates_sha256 = NULL WHERE id = $1";

/// Stores the modes of a new attempt, and clears the results of the previous one.
pub(crate) async fn pin_modes(query: &impl Query, run: RunId, modes: &Value) -> Result<(), DbError> {
    query.execute(PIN_MODES, &[&run, modes]).await.map(drop)
}

/// The options in a run's `gate_modes`, or the defaults if it pinned none.
pub(super) fn scan_options(row: &Row) -> Result<ScanOptions, DbError> {
    let modes: Option<Value> = row.get("gate_modes");
    let Some(options) = modes.and_then(|modes| modes.get("scan_options").cloned()) else {
        return Ok(ScanOptions::default());
    };
    serde_json::from_value(options)
        .map_err(|_| DbError::Row("runs.gate_modes has invalid scan options".into()))
}

const STORE: &str = "UPDATE runs SET gate_results = $2, gates_sha256 = $3 WHERE id = $1";

/// `digest` is that of the artifact with the findings.
pub(crate) async fn set_results(
    query: &impl Query,
    run: RunId,
    results: &[GateResult],
    digest: Sha256Digest,
) -> Result<(), DbError> {
    let digest: &[u8] = &digest.0;
    query.execute(STORE, &[&run, &json!(results), &digest]).await.map(drop)
}

// Other branches and pull requests contain unmerged code, and a fork's branch can have any name. A scan that passed counts
// too: the findings of an older scan have been fixed since.
/// A JSON path that matches the `gate_results` of a run that completed its scan.
pub(super) const COMPLETED_SCAN: &str = r#"$[*] ? (@.gate == "scan" && (@.verdict == "passed" || @.verdict == "warned" || @.verdict == "violated"))"#;

const NEWEST_SCAN: &str = "
    SELECT id FROM runs
    WHERE workspace_id = $1 AND branch = $2 AND pull_request_id IS NULL AND gate_results @? $3::text::jsonpath
    ORDER BY id DESC LIMIT 1";

/// The newest run that completed a scan of the branch.
pub(crate) async fn find_newest_scan(
    query: &impl Query,
    workspace: WorkspaceId,
    branch: &str,
) -> Result<Option<RunId>, DbError> {
    Ok(query.query_opt(NEWEST_SCAN, &[&workspace, &branch, &COMPLETED_SCAN]).await?.map(|row| row.get("id")))
}

const STARTER: &str = "SELECT email, display_name FROM run_starter($1)";

/// The email address and display name of the user who started the run.
pub(crate) async fn find_starter(
    query: &impl Query,
    run: RunId,
) -> Result<Option<(String, Option<String>)>, DbError> {
    Ok(query.query_opt(STARTER, &[&run]).await?.map(|row| (row.get(0), row.get(1))))
}

const PULL_REQUEST: &str = "SELECT number, author FROM pull_requests WHERE id = $1";

/// The number and author of a pull request.
pub(crate) async fn find_pull_request(
    query: &impl Query,
    id: PullRequestId,
) -> Result<Option<(i64, String)>, DbError> {
    Ok(query.query_opt(PULL_REQUEST, &[&id]).await?.map(|row| (row.get(0), row.get(1))))
}

const IS_FORK: &str = "SELECT is_fork FROM pull_requests WHERE id = $1";

/// An unknown pull request counts as one from a fork.
pub(crate) async fn is_fork(query: &impl Query, id: PullRequestId) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_FORK, &[&id]).await?.is_none_or(|row| row.get("is_fork")))
}

const SET_FOR_BASELINE: &str = "
    UPDATE runs r SET is_for_baseline = true
    WHERE id = $1 AND NOT EXISTS (SELECT 1 FROM applies_of(r.workspace_id))
      AND NOT EXISTS (SELECT 1 FROM gate_baseline_entries b WHERE b.workspace_id = r.workspace_id)";

/// Has no effect once the workspace has a baseline or an apply: its findings are then new.
pub(crate) async fn set_for_baseline(query: &impl Query, run: RunId) -> Result<(), DbError> {
    query.execute(SET_FOR_BASELINE, &[&run]).await.map(drop)
}

const IS_FOR_BASELINE: &str = "SELECT is_for_baseline FROM runs WHERE id = $1";

pub(crate) async fn is_for_baseline(query: &impl Query, run: RunId) -> Result<bool, DbError> {
    Ok(query.query_one(IS_FOR_BASELINE, &[&run]).await?.get(0))
}
