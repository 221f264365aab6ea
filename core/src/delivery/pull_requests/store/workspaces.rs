//! SQL of a pull request's workspaces.

use serde_json::{Value, json};

use crate::delivery::pull_requests::freshness;
use crate::delivery::pull_requests::model::{Changes, PullRequestWorkspace};
use crate::delivery::pull_requests::selection::Named;
use crate::delivery::repositories::ApplyMode;
use crate::formats::ids::{BusinessUnitId, PullRequestId, RepositoryId, RunId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, Tx, from_row};
use crate::targets::changes::Impact;

const WORKSPACES: &str = concat!(
    "SELECT listed.*, (SELECT to_jsonb(facts) FROM (",
    include_str!("../sql/freshness.sql"),
    ") facts WHERE listed.plan_run_id IS NOT NULL AND facts.pull_request_id = listed.pull_request_id
         AND facts.workspace_id = listed.workspace_id) AS freshness FROM (",
    include_str!("../sql/workspaces.sql"),
    ") listed ORDER BY name, environment, workspace_id"
);

/// The affected workspaces of pull requests, by name.
pub(crate) async fn workspaces(
    query: &impl Query,
    ids: Vec<PullRequestId>,
) -> Result<Vec<(PullRequestId, PullRequestWorkspace)>, DbError> {
    let read = |row: &Row| {
        let facts = row.get::<_, Option<Value>>("freshness").map(super::replans::parse).transpose()?;
        let mode = ApplyMode::parse(row.get("apply_mode"));
        let workspace = from_row!(PullRequestWorkspace {
            workspace_id,
            name,
            environment,
            apply_mode: mode
                .ok_or_else(|| DbError::Row("workspaces.apply_mode has an unknown value".into()))?,
            plan_run_id,
            apply_run_id,
            is_removed,
            is_outdated: facts.is_some_and(|facts| freshness::decide(&facts).is_outdated),
            is_provisional,
            is_held,
            ..row
        });
        Ok((row.get("pull_request_id"), workspace))
    };
    query.query(WORKSPACES, &[&ids]).await?.iter().map(read).collect()
}

pub(crate) async fn workspaces_of(
    query: &impl Query,
    id: PullRequestId,
) -> Result<Vec<PullRequestWorkspace>, DbError> {
    Ok(workspaces(query, vec![id]).await?.into_iter().map(|(_, workspace)| workspace).collect())
}

const FORGET_PLANS: &str = "
    WITH pull AS (UPDATE pull_requests SET is_unplanned = true WHERE id = $1)
    UPDATE pull_request_workspaces SET plan_run_id = NULL WHERE pull_request_id = $1";

/// The pull request was merged or closed with a head that its plans and their approvals are not about.
pub(crate) async fn forget_plans(tx: &Tx<'_>, id: PullRequestId) -> Result<(), DbError> {
    tx.execute(FORGET_PLANS, &[&id]).await.map(drop)
}

// A revert outlasts the head that it is about.
const CLEAR: &str = "
    WITH pull AS (UPDATE pull_requests SET is_unplanned = false WHERE id = $1 AND is_unplanned AND $2::uuid[] IS NULL), kept AS (
        UPDATE pull_request_workspaces SET is_affected = false, plan_run_id = NULL, apply_run_id = NULL
        WHERE pull_request_id = $1 AND released_at IS NOT NULL AND ($2::uuid[] IS NULL OR workspace_id = ANY ($2)))
    DELETE FROM pull_request_workspaces
    WHERE pull_request_id = $1 AND released_at IS NULL AND ($2::uuid[] IS NULL OR workspace_id = ANY ($2))";

/// Removes all workspaces of an open pull request, or `only` some.
pub(crate) async fn clear_workspaces(
    tx: &Tx<'_>,
    id: PullRequestId,
    only: Option<Vec<WorkspaceId>>,
) -> Result<(), DbError> {
    let only = only.map(|ids| Vec::from_iter(ids.iter().map(|id| id.0)));
    tx.execute(CLEAR, &[&id, &only]).await.map(drop)
}

// A row with a plan keeps the base that the plan used.
const PUT: &str = "
    INSERT INTO pull_request_workspaces AS l (business_unit_id, pull_request_id, workspace_id, base_fingerprint, is_removed)
    SELECT $1, $2, new.* FROM unnest($3, $4, $5) AS new (workspace_id, base_fingerprint, is_removed)
    ON CONFLICT (pull_request_id, workspace_id) DO UPDATE SET is_removed = excluded.is_removed, is_affected = true,
        base_fingerprint = CASE WHEN l.plan_run_id IS NULL THEN excluded.base_fingerprint ELSE l.base_fingerprint END";

pub(crate) async fn put_workspaces(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    id: PullRequestId,
    impacts: &[(WorkspaceId, Impact)],
) -> Result<(), DbError> {
    let ids = Vec::from_iter(impacts.iter().map(|(id, _)| *id));
    let bases = Vec::from_iter(
        impacts.iter().map(|(_, impact)| impact.base_fingerprint.map(|digest| digest.0.to_vec())),
    );
    let removed = Vec::from_iter(impacts.iter().map(|(_, impact)| impact.is_removed));
    tx.execute(PUT, &[&unit, &id, &ids, &bases, &removed]).await.map(drop)
}

// A comparison after the forge has pushed the merge ($4) finds no change, so its hashes say nothing.
const SET_ADDED_INPUTS: &str = "
    UPDATE pull_request_workspaces l
    SET added_inputs = CASE WHEN $4 THEN l.added_inputs ELSE $2::jsonb ->> w.tf_working_dir END, compared_tip = $3
    FROM workspaces w
    WHERE l.pull_request_id = $1 AND w.id = l.workspace_id AND (l.added_inputs IS NOT NULL OR $2 ? w.tf_working_dir)";

pub(crate) async fn set_added_inputs(
    tx: &Tx<'_>,
    id: PullRequestId,
    changes: &Changes,
) -> Result<(), DbError> {
    let hashes = json!(changes.added_inputs);
    tx.execute(SET_ADDED_INPUTS, &[&id, &hashes, &changes.synced_sha, &changes.keeps_proposals])
        .await
        .map(drop)
}

// Automatic plans ($5) stop in a pull request that nobody works on.
const SET_PLANS: &str = "
    UPDATE pull_request_workspaces l SET plan_run_id = new.run_id, apply_run_id = NULL, base_fingerprint = new.base,
        planned_inputs = added_inputs,
        replans_until = CASE WHEN $5 THEN replans_until ELSE plumbline_now() + interval '14 days' END
    FROM unnest($2, $3, $4) AS new (workspace_id, run_id, base)
    WHERE l.pull_request_id = $1 AND l.workspace_id = new.workspace_id";

pub(crate) async fn set_plans(
    tx: &Tx<'_>,
    id: PullRequestId,
    plans: &[(WorkspaceId, RunId, Impact)],
    is_replan: bool,
) -> Result<(), DbError> {
    let (workspaces, runs): (Vec<_>, Vec<_>) =
        plans.iter().map(|(workspace, run, _)| (*workspace, *run)).unzip();
    let bases = Vec::from_iter(
        plans.iter().map(|(.., impact)| impact.base_fingerprint.map(|digest| digest.0.to_vec())),
    );
    tx.execute(SET_PLANS, &[&id, &workspaces, &runs, &bases, &is_replan]).await.map(drop)
}

const SET_APPLY: &str =
    "UPDATE pull_request_workspaces SET apply_run_id = $3 WHERE pull_request_id = $1 AND workspace_id = $2";

pub(crate) async fn set_apply(
    tx: &Tx<'_>,
    id: PullRequestId,
    workspace: WorkspaceId,
    run: RunId,
) -> Result<(), DbError> {
    tx.execute(SET_APPLY, &[&id, &workspace, &run]).await.map(drop)
}

// The base branch may now undo the apply, so it must not satisfy a required status any longer.
const FORGET_APPLY: &str = "
    UPDATE pull_request_workspaces l SET apply_run_id = NULL FROM runs r
    WHERE l.pull_request_id = $1 AND l.workspace_id = $2 AND r.id = l.apply_run_id AND r.approved_at IS NOT NULL";

pub(crate) async fn forget_apply(
    tx: &Tx<'_>,
    id: PullRequestId,
    workspace: WorkspaceId,
) -> Result<(), DbError> {
    tx.execute(FORGET_APPLY, &[&id, &workspace]).await.map(drop)
}

const INVOLVED: &str = "
    SELECT workspace_id FROM pull_request_workspaces WHERE pull_request_id = ANY ($1)
    UNION
    SELECT workspace_id FROM pull_request_runs WHERE pull_request_id = ANY ($1)
    UNION
    SELECT w.id FROM pull_requests p JOIN workspaces w ON w.repository_id = p.repository_id
    LEFT JOIN runs r ON r.id = w.push_run_id
    WHERE p.id = ANY ($1) AND (w.held_by_pull_request_id = p.id OR r.commit_sha = p.merge_commit_sha)";

/// The workspaces that pull requests affect, hold or list, or that run their merge commit.
pub(crate) async fn involved(
    query: &impl Query,
    ids: Vec<PullRequestId>,
) -> Result<Vec<WorkspaceId>, DbError> {
    Ok(query.query(INVOLVED, &[&ids]).await?.iter().map(|row| row.get(0)).collect())
}

const OF_REPOSITORY: &str = "
    SELECT w.id, w.name, w.tf_working_dir, w.webhook_enabled, w.terraform_workspace
    FROM workspaces w
    WHERE w.repository_id = $1 OR w.proposed_by = $2
       OR w.id = ANY (ARRAY(SELECT workspace_id FROM pull_request_runs WHERE pull_request_id = $2))
    ORDER BY w.name, w.id";

/// The repository's workspaces, and those that a pull request proposes or lists.
pub(crate) async fn named_workspaces(
    query: &impl Query,
    id: RepositoryId,
    proposer: Option<PullRequestId>,
) -> Result<Vec<Named>, DbError> {
    let rows = query.query(OF_REPOSITORY, &[&id, &proposer]).await?;
    let named = rows.iter().map(|row| Named {
        id: row.get(0),
        name: row.get(1),
        directory: row.get(2),
        is_opted_in: row.get(3),
        terraform_workspace: row.get(4),
    });
    Ok(named.collect())
}
