//! SQL for the names and totals that are shown with a run. Only the API's role may read all of these tables.

use std::collections::HashMap;

use crate::delivery::runs::{CostChange, Run, RunPullRequest, RunView, pipeline};
use crate::formats::costs::Decimal;
use crate::formats::ids::{PullRequestId, RunId, UserId};
use crate::platform::db::{DbError, Query, Row, from_row, word};
use crate::targets::workspaces::WorkspaceKind;

// The subquery hides the array's length, so that one cached plan serves every page size. OFFSET keeps the join order.
const VIEWS: &str = "
    SELECT r.id, r.commit_subject, r.apply_differences, w.name, w.environment, w.kind,
        coalesce(nullif(t.display_name, ''), t.email) AS triggered_by_name,
        coalesce(nullif(a.display_name, ''), a.email) AS approved_by_name,
        p.id AS pull_request_id, p.number, p.title, nullif(p.url, '') AS url,
        cost.summary ->> 'delta' AS cost_delta, cost.summary ->> 'currency' AS cost_currency,
        cost.summary ->> 'unpriced' AS cost_unpriced
    FROM unnest((SELECT $1::uuid[])) AS ids (id)
    CROSS JOIN LATERAL (SELECT * FROM runs WHERE id = ids.id OFFSET 0) r
    CROSS JOIN LATERAL (SELECT * FROM workspaces WHERE id = r.workspace_id OFFSET 0) w
    LEFT JOIN LATERAL (SELECT display_name, email FROM users WHERE id = r.triggered_by OFFSET 0) t ON true
    LEFT JOIN LATERAL (SELECT display_name, email FROM users WHERE id = r.approved_by OFFSET 0) a ON true
    LEFT JOIN LATERAL (SELECT id, number, title, url FROM pull_requests WHERE id = r.pull_request_id OFFSET 0) p ON true
    LEFT JOIN LATERAL (SELECT * FROM run_steps WHERE run_id = r.id AND name = $2 OFFSET 0) cost ON true";

/// Keeps the order of `runs`, and omits those that no longer exist.
pub(crate) async fn views(query: &impl Query, runs: Vec<Run>) -> Result<Vec<RunView>, DbError> {
    let ids: Vec<RunId> = runs.iter().map(|run| run.id).collect();
    let rows = query.query(VIEWS, &[&ids, &pipeline::names::COST]).await?;
    let rows: HashMap<RunId, Row> = rows.into_iter().map(|row| (row.get("id"), row)).collect();
    runs.into_iter().filter_map(|run| rows.get(&run.id).map(|row| view(run, row))).collect()
}

fn view(run: Run, row: &Row) -> Result<RunView, DbError> {
    let pull_request: Option<PullRequestId> = row.get("pull_request_id");
    Ok(from_row!(RunView {
        run: run,
        workspace_name: row.get("name"),
        workspace_environment: row.get("environment"),
        workspace_kind: word(row, "kind", WorkspaceKind::parse)?,
        triggered_by_name,
        approved_by_name,
        commit_subject,
        cost_change: cost_change(row),
        pull_request: pull_request.map(|id| from_row!(RunPullRequest { id: id, number, title, url, ..row })),
        apply_differences,
        is_stale: None,
        actions: None,
        waiting_code: None,
        ..row
    }))
}

/// A step's summary is free-form, so one without these fields means that there is no estimate.
fn cost_change(row: &Row) -> Option<CostChange> {
    let delta: Decimal = row.get::<_, Option<&str>>("cost_delta")?.parse().ok()?;
    let unpriced =
        row.get::<_, Option<&str>>("cost_unpriced").and_then(|count| count.parse().ok()).unwrap_or(0);
    Some(CostChange {
        monthly: delta.to_f64(),
        currency: row.get::<_, Option<String>>("cost_currency")?,
        unpriced,
    })
}

const USER_NAMES: &str =
    "SELECT id, coalesce(nullif(display_name, ''), email) FROM users WHERE id = ANY ($1)";

/// Omits users who were deleted.
pub(crate) async fn user_names(
    query: &impl Query,
    ids: Vec<UserId>,
) -> Result<HashMap<UserId, String>, DbError> {
    Ok(query.query(USER_NAMES, &[&ids]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}
