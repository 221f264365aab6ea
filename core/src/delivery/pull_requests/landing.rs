//! The part of a repository sync that concerns pull requests: finding updated ones, and tying merged ones to their runs.
//!
//! A pull request lands in the first sync that reads its base branch after the merge was seen. That tip contains the merge,
//! whichever of the deliveries came first.

use chrono::{DateTime, TimeDelta, Utc};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{requests, reverts, store};
use crate::delivery::repositories::push_runs::{self, Wanted};
use crate::delivery::repositories::store::Stored;
use crate::delivery::repositories::{Repository, tracked};
use crate::delivery::runs::batches::Batch;
use crate::delivery::runs::followers;
use crate::delivery::runs::origin::Source;
use crate::formats::ids::{BusinessUnitId, PullRequestId, RepositoryId, RunId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks;
use crate::targets::forges::ForgePullRequest;

/// Listings overlap, because a forge may commit an update after a later one.
const OVERLAP: TimeDelta = TimeDelta::minutes(2);

/// A pull request in the forge's list of recently updated ones.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Listed {
    number: i64,
    head_sha: String,
    updated_at: DateTime<Utc>,
}

impl Listed {
    pub(crate) fn of(pull: &ForgePullRequest) -> Self {
        Self { number: pull.number, head_sha: pull.head_sha.clone(), updated_at: pull.updated_at }
    }
}

// An update time does not show a second update in the same second, or on GitLab in the same minute. So a pull request is read
// after each of the first three listings that show one time.
const NOTE_LISTING: &str = "
    INSERT INTO pull_requests AS p (id, business_unit_id, repository_id, number, head_sha, listed_update, listings)
    SELECT ($4::uuid[])[row_number() OVER ()], $1, $2, number, head_sha, updated_at, 1
    FROM jsonb_to_recordset($3) AS listed (number bigint, head_sha text, updated_at timestamptz)
    ON CONFLICT (repository_id, number) DO UPDATE SET listed_update = excluded.listed_update, needs_sync = true,
        listings = CASE WHEN p.listed_update = excluded.listed_update THEN p.listings + 1 ELSE 1 END
    WHERE p.listed_update IS DISTINCT FROM excluded.listed_update OR p.listings < 3
       OR (p.status = 'open' AND p.head_sha <> excluded.head_sha)";
// A report that was killed has left its turn taken.
const UNFINISHED: &str = "
    SELECT id, needs_sync FROM pull_requests
    WHERE repository_id = $1 AND (needs_sync OR (
        ((report_error IS NOT NULL AND NOT is_status_rejected) OR reporting_task_id IS NOT NULL
            OR merge_retry_at <= plumbline_now())
        AND synced_at > plumbline_now() - interval '7 days'))
    ORDER BY id LIMIT 500";

/// Queues the syncs that a listing calls for, and the syncs and reports that have failed. Returns the time to list from next.
pub(crate) async fn note_listing(
    tx: &Tx<'_>,
    batch: &mut Batch,
    repository: &Stored,
    listed: &[Listed],
) -> Result<DateTime<Utc>, DbError> {
    let (ids, unit, id) = (batch.ids, repository.shown.business_unit_id, repository.shown.id);
    let newest = listed.iter().map(|one| one.updated_at).max();
    // The pull requests that exist when a repository is connected are left alone until they are next updated.
    let Some(since) = repository.pull_requests_since else {
        return Ok(newest.map_or(DateTime::UNIX_EPOCH, |newest| newest + TimeDelta::milliseconds(1)));
    };
    // Pages may overlap while pull requests are being updated.
    let fresh = listed.iter().rev().filter(|one| one.updated_at >= since);
    let fresh: std::collections::BTreeMap<_, _> = fresh.map(|one| (one.number, one)).collect();
    if !fresh.is_empty() {
        let new_ids = Vec::from_iter(fresh.keys().map(|_| ids.mint::<PullRequestId>()));
        tx.execute(NOTE_LISTING, &[&unit, &id, &json!(Vec::from_iter(fresh.values())), &new_ids]).await?;
    }
    let unfinished = tx.query(UNFINISHED, &[&id]).await?;
    let (syncs, reports): (Vec<_>, Vec<_>) = unfinished
        .iter()
        .map(|row| (row.get::<_, PullRequestId>(0), row.get::<_, bool>(1)))
        .partition(|(_, syncs)| *syncs);
    if !syncs.is_empty() {
        let syncs = Vec::from_iter(syncs.iter().map(|(id, _)| requests::sync_task(unit, *id)));
        tasks::service::enqueue_all(tx, ids, &syncs).await?;
    }
    batch.report(reports.into_iter().map(|(id, _)| id));
    Ok(newest.map_or(since, |newest| since.max(newest - OVERLAP)))
}

const MERGED: &str = "SELECT id, base_branch FROM pull_requests WHERE repository_id = $1 AND status = 'merged' AND NOT is_landed";

/// The merged pull requests that have not landed, with their base branches.
pub(crate) async fn merged(
    query: &impl Query,
    id: RepositoryId,
) -> Result<Vec<(PullRequestId, String)>, DbError> {
    Ok(query.query(MERGED, &[&id]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const LAND: &str =
    "UPDATE pull_requests SET is_landed = true WHERE id = ANY ($1) AND NOT is_landed RETURNING id";
const SET_QUEUED: &str = "
    UPDATE pull_requests p SET queue_commit_sha = queued.commit_sha FROM unnest($2, $3) AS queued (number, commit_sha)
    WHERE p.repository_id = $1 AND p.number = queued.number AND p.queue_commit_sha IS DISTINCT FROM queued.commit_sha
    RETURNING p.id";

/// Marks pull requests as landed and stores merge queue commits. Returns those that landed now.
pub(crate) async fn mark(
    tx: &Tx<'_>,
    batch: &mut Batch,
    repository: &Repository,
    mut landed: Vec<PullRequestId>,
    queued: &[(i64, String)],
) -> Result<Vec<PullRequestId>, DbError> {
    if !landed.is_empty() {
        landed = tx.query(LAND, &[&landed]).await?.iter().map(|row| row.get(0)).collect();
        batch.report(landed.iter().copied());
    }
    if !queued.is_empty() {
        let (numbers, commits): (Vec<_>, Vec<_>) = queued.iter().cloned().unzip();
        batch.report(
            tx.query(SET_QUEUED, &[&repository.id, &numbers, &commits]).await?.iter().map(|row| row.get(0)),
        );
    }
    Ok(landed)
}

/// The workspaces that must be locked for [`bind`].
pub(crate) async fn workspaces_of(
    query: &impl Query,
    landed: &[PullRequestId],
) -> Result<Vec<WorkspaceId>, DbError> {
    if landed.is_empty() { Ok(Vec::new()) } else { store::involved(query, landed.to_vec()).await }
}

// For a pull request that was merged before its last head was seen.
const ADD_UNPLANNED: &str = "
    INSERT INTO pull_request_workspaces (business_unit_id, pull_request_id, workspace_id)
    SELECT p.business_unit_id, p.id, w.id
    FROM pull_requests p JOIN workspaces w ON w.repository_id = p.repository_id AND w.repo_ref = p.base_branch
    JOIN runs r ON r.id = w.push_run_id AND r.commit_sha = p.merge_commit_sha AND r.trigger_source = 'push'
    WHERE p.id = ANY ($1) AND p.is_unplanned AND w.id = ANY ($2)
    ON CONFLICT (pull_request_id, workspace_id) DO UPDATE SET is_affected = true";
// If the inputs are still those of the plan's base, the merge changed nothing and the latest run is about something else.
const BIND: &str = "
    UPDATE pull_request_workspaces l SET apply_run_id = r.id, released_at = NULL
    FROM pull_requests p, workspaces w JOIN runs r ON r.id = w.push_run_id
    WHERE p.id = ANY ($1) AND l.pull_request_id = p.id AND l.workspace_id = w.id AND w.repo_ref = p.base_branch
      AND l.is_affected AND (r.commit_sha = p.merge_commit_sha OR w.fingerprint IS DISTINCT FROM l.base_fingerprint)
    RETURNING w.id, r.id, r.status = 'awaiting_approval',
        NOT r.allow_destroy AND r.command = 'apply' AND (r.completed_at IS NULL OR r.status_reason = 'gate_closed')
        AND r.status <> 'applying' AND EXISTS (
            SELECT 1 FROM runs plan JOIN run_approvals a ON a.run_id = plan.id WHERE plan.id = l.plan_run_id AND plan.allow_destroy)";

/// Ties landed pull requests to the runs that apply them, and ends their holds. The caller has locked `workspaces`.
pub(crate) async fn bind(
    tx: &Tx<'_>,
    batch: &mut Batch,
    unit: BusinessUnitId,
    landed: &[PullRequestId],
    workspaces: &[tracked::Tracked],
) -> Result<(), DbError> {
    if landed.is_empty() {
        return Ok(());
    }
    let held = workspaces.iter().filter(|one| one.held_by.is_some_and(|id| landed.contains(&id)));
    let held = Vec::from_iter(held.map(|one| one.id));
    held.iter().for_each(|id| batch.include(*id));
    tracked::release(tx, held.clone()).await?;
    let landed = landed.to_vec();
    tx.execute(ADD_UNPLANNED, &[&landed, &Vec::from_iter(workspaces.iter().map(|one| one.id))]).await?;
    let bound = tx.query(BIND, &[&landed]).await?;
    let (destroying, others): (Vec<_>, Vec<_>) =
        bound.iter().partition(|row| row.get::<_, Option<bool>>(3) == Some(true));
    // These finished planning before the merge was seen.
    let waiting: std::collections::BTreeSet<RunId> =
        others.iter().filter(|row| row.get(2)).map(|row| row.get(1)).collect();
    followers::enqueue_carry_overs(tx, batch.ids, unit, &Vec::from_iter(waiting), false).await?;
    let destroying: Vec<WorkspaceId> = destroying.iter().map(|row| row.get(0)).collect();
    // What was applied here is not part of the merge, such as after a revert in the same pull request.
    let mut again = held;
    again.retain(|id| !bound.iter().any(|row| row.get::<_, WorkspaceId>(0) == *id));
    again.extend(&destroying);
    if again.is_empty() {
        return Ok(());
    }
    let again = tracked::find_all(tx, again).await?;
    // A removed directory gets no run that could revert it.
    let has_code = |one: &&tracked::Tracked| one.fingerprint.as_ref().is_some_and(|bytes| !bytes.is_empty());
    for one in again.iter().filter(has_code).filter(|one| !destroying.contains(&one.id)) {
        if let Some(holder) = workspaces.iter().find(|old| old.id == one.id).and_then(|old| old.held_by) {
            reverts::mark(tx, holder, one.id).await?;
        }
    }
    let wanted = again.iter().map(|workspace| Wanted {
        workspace,
        source: Source::Push,
        message: "merge of a pull request".into(),
        authors: Vec::new(),
        allow_destroy: destroying.contains(&workspace.id),
    });
    push_runs::queue(tx, batch, Vec::from_iter(wanted)).await
}
