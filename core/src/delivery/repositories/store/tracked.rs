//! SQL of the columns of `workspaces` that belong to the Git flow.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::SeenBranch;
use crate::delivery::repositories::ApplyMode;
use crate::formats::atlantis::ProjectLink;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, PullRequestId, RepositoryId, RunId, WorkspaceId};
use crate::formats::inputs::InputSpec;
use crate::platform::db::{DbError, Query, Row, Tx, from_row};
use crate::platform::sweep_failures;
use crate::targets::changes::Workflow;
use crate::targets::workspaces::WorkspaceKind;
use crate::targets::workspaces::plan_starts::PlanStart;

/// A workspace as the Git flow sees it.
#[derive(Clone, Debug)]
pub(crate) struct Tracked {
    pub(crate) id: WorkspaceId,
    pub(crate) repository_id: Option<RepositoryId>,
    pub(crate) branch: String,
    /// `nested` is filled only by [`of_repository`].
    pub(crate) spec: InputSpec,
    pub(crate) atlantis_project: Option<ProjectLink>,
    pub(crate) is_opted_in: bool,
    /// Whether it is opted out because a pull request removed its stack.
    pub(crate) is_retired: bool,
    pub(crate) apply_mode: ApplyMode,
    pub(crate) plan_start: PlanStart,
    pub(crate) depends_on: Vec<WorkspaceId>,
    /// `None` before the first sync, and empty while the directory is missing.
    pub(crate) fingerprint: Option<Vec<u8>>,
    pub(crate) path_status: String,
    pub(crate) push_run_id: Option<RunId>,
    pub(crate) held_by: Option<PullRequestId>,
    /// The commit of its branch that the last sync handled.
    pub(crate) tip: Option<String>,
}

// A workspace whose URL has changed belongs to no repository until it is linked again.
macro_rules! select {
    ($rest:literal) => {
        concat!(
            "SELECT w.id, r.id AS repository_id, w.repo_ref, w.kind, w.tf_working_dir, w.trigger_paths,
                    CASE WHEN w.var_files = '[]' AND w.backend_config = '{}' AND w.variant IS NULL AND w.build_command IS NULL
                         THEN '{}' ELSE settings_files(w.var_files, w.backend_config, w.variant, w.build_command)
                         END AS var_files,
                    w.webhook_enabled, w.apply_mode, w.depends_on, w.fingerprint, w.path_status, w.push_run_id,
                    w.pull_request_plans, w.atlantis_project,
                    w.is_retired AND NOT w.webhook_enabled AS is_retired,
                    w.held_by_pull_request_id, r.branches -> w.repo_ref ->> 'commit' AS tip
             FROM workspaces w LEFT JOIN repositories r ON r.id = w.repository_id AND w.linked_url = w.repo_url ",
            $rest
        )
    };
}

fn tracked(row: &Row) -> Result<Tracked, DbError> {
    let invalid = |column: &str| DbError::Row(format!("workspaces.{column} has an unknown value"));
    Ok(from_row!(Tracked {
        id,
        repository_id,
        branch: row.get("repo_ref"),
        spec: from_row!(InputSpec {
            kind: WorkspaceKind::parse(row.get("kind")).ok_or_else(|| invalid("kind"))?,
            working_dir: row.get("tf_working_dir"),
            var_files,
            trigger_paths,
            nested: Vec::new(),
            ..row
        }),
        atlantis_project: (row.get::<_, Option<Value>>("atlantis_project").map(serde_json::from_value))
            .transpose()
            .map_err(|_| invalid("atlantis_project"))?,
        is_opted_in: row.get("webhook_enabled"),
        is_retired,
        apply_mode: ApplyMode::parse(row.get("apply_mode")).ok_or_else(|| invalid("apply_mode"))?,
        plan_start: PlanStart::parse(row.get("pull_request_plans"))
            .ok_or_else(|| invalid("pull_request_plans"))?,
        depends_on,
        fingerprint,
        path_status,
        push_run_id,
        held_by: row.get("held_by_pull_request_id"),
        tip,
        ..row
    }))
}

const OF_REPOSITORY: &str = select!("WHERE w.repository_id = $1 AND r.id IS NOT NULL ORDER BY w.id");

/// The workspaces of a repository, by ID.
pub(crate) async fn of_repository(query: &impl Query, id: RepositoryId) -> Result<Vec<Tracked>, DbError> {
    let mut all: Vec<Tracked> =
        query.query(OF_REPOSITORY, &[&id]).await?.iter().map(tracked).collect::<Result<_, _>>()?;
    let directories: BTreeSet<String> = all.iter().map(|one| one.spec.working_dir.clone()).collect();
    let mut files = BTreeMap::<String, BTreeSet<String>>::new();
    for Tracked { spec, .. } in &all {
        files.entry(spec.working_dir.clone()).or_default().extend(spec.var_files.iter().cloned());
    }
    for one in &mut all {
        one.spec.nested = InputSpec::nested_in(&one.spec.working_dir, &directories);
        let siblings = &files[&one.spec.working_dir];
        one.spec.exclude_files(siblings);
    }
    Ok(all)
}

const FIND_ALL: &str = select!("WHERE w.id = ANY ($1) ORDER BY w.id");

pub(crate) async fn find_all(query: &impl Query, ids: Vec<WorkspaceId>) -> Result<Vec<Tracked>, DbError> {
    query.query(FIND_ALL, &[&ids]).await?.iter().map(tracked).collect()
}

const IS_PROPOSED: &str = "
    SELECT 1 FROM workspaces w WHERE w.id = $1 AND (w.proposed_by IS NOT NULL OR w.repository_id IS NULL AND EXISTS (
        SELECT 1 FROM pull_request_proposals p JOIN pull_requests pull ON pull.id = p.pull_request_id
        WHERE p.workspace_id = w.id AND pull.status = 'open'))";

pub(in crate::delivery::repositories) async fn is_proposed(
    query: &impl Query,
    id: WorkspaceId,
) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_PROPOSED, &[&id]).await?.is_some())
}

const LOCK: &str = "SELECT 1 FROM workspaces WHERE id = ANY ($1) ORDER BY id FOR NO KEY UPDATE";

/// Locks workspaces and then reads them, so that joined rows are as new as the locked ones.
pub(crate) async fn lock(
    tx: &Tx<'_>,
    ids: impl IntoIterator<Item = WorkspaceId>,
) -> Result<Vec<Tracked>, DbError> {
    let ids = Vec::from_iter(ids);
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    tx.execute(LOCK, &[&ids]).await?;
    find_all(tx, ids).await
}

const SET_SEEN: &str = "
    UPDATE workspaces w SET fingerprint = seen.fingerprint, path_status = seen.status, path_checked_at = plumbline_now(),
        is_retired = is_retired AND NOT webhook_enabled
    FROM unnest($1, $2, $3) AS seen (id, fingerprint, status) WHERE w.id = seen.id";

/// Stores `fingerprint` and `path_status`.
pub(crate) async fn set_seen(tx: &Tx<'_>, all: &[&Tracked]) -> Result<(), DbError> {
    let ids = Vec::from_iter(all.iter().map(|one| one.id));
    let fingerprints = Vec::from_iter(all.iter().map(|one| one.fingerprint.clone()));
    let statuses = Vec::from_iter(all.iter().map(|one| one.path_status.as_str()));
    tx.execute(SET_SEEN, &[&ids, &fingerprints, &statuses]).await.map(drop)
}

const SET_WORKFLOW: &str = "
    UPDATE workspaces SET atlantis_project = $2, version = version + 1,
        trigger_paths = CASE WHEN $3 = ANY (trigger_paths) THEN trigger_paths ELSE array_append(trigger_paths, $3) END
    WHERE id = $1 AND atlantis_project <> $2";

/// Returns whether the workspace had another workflow.
pub(crate) async fn set_workflow(tx: &Tx<'_>, id: WorkspaceId, workflow: &Workflow) -> Result<bool, DbError> {
    Ok(tx.execute(SET_WORKFLOW, &[&id, &json!(workflow.link), &workflow.file]).await? == 1)
}

// SKIP LOCKED avoids any lock order. A skipped row keeps an older commit, so its drift result is not confirmed.
const NOTE_INPUTS: &str = "
    WITH seen AS MATERIALIZED (
        SELECT w.id, new.fingerprint,
               (SELECT x.commit_sha FROM drift_reports d JOIN runs x ON x.id = d.run_id WHERE d.workspace_id = w.id) AS checked,
               (SELECT CASE WHEN x.is_commit_unsynced OR x.created_at < w.seen_changed_at THEN x.commit_sha END FROM runs x
                WHERE x.workspace_id = w.id AND x.branch = w.repo_ref AND x.pull_request_id IS NULL AND x.planned_at IS NOT NULL
                ORDER BY x.id DESC LIMIT 1) AS unsynced
        FROM unnest($1::uuid[], $2::bytea[]) AS new (id, fingerprint) JOIN workspaces w ON w.id = new.id
        WHERE NOT w.webhook_enabled
        FOR NO KEY UPDATE OF w SKIP LOCKED
    )
    UPDATE workspaces w
    SET seen_commit = $3, seen_fingerprint = seen.fingerprint,
        seen_changed_at = coalesce(CASE WHEN w.seen_fingerprint = seen.fingerprint THEN w.seen_changed_at END, plumbline_now()),
        same_inputs_commit = CASE WHEN w.seen_fingerprint = seen.fingerprint THEN
            CASE WHEN w.seen_commit IN (seen.checked, seen.unsynced) THEN w.seen_commit ELSE w.same_inputs_commit END END
    FROM seen WHERE w.id = seen.id";

/// For workspaces that do not follow pushes, records whether a commit has the inputs of their latest results.
pub(crate) async fn note_inputs(
    query: &impl Query,
    branch: &SeenBranch,
    fingerprints: &BTreeMap<WorkspaceId, Option<Sha256Digest>>,
) -> Result<(), DbError> {
    let ids = Vec::from_iter(fingerprints.keys().copied());
    let fingerprints = Vec::from_iter(fingerprints.values().map(|seen| seen.map(|digest| digest.0.to_vec())));
    query.execute(NOTE_INPUTS, &[&ids, &fingerprints, &branch.commit]).await.map(drop)
}

// A merged pull request follows its change into the next run, unless it was applied or somebody decided against it.
const SET_PUSH_RUNS: &str = "
    WITH new AS (SELECT * FROM unnest($1, $2) AS new (workspace_id, run_id)), followed AS (
        UPDATE pull_request_workspaces l SET apply_run_id = new.run_id
        FROM new JOIN workspaces w ON w.id = new.workspace_id JOIN runs old ON old.id = w.push_run_id
        WHERE l.workspace_id = w.id AND l.apply_run_id = old.id AND new.run_id IS NOT NULL
          AND (old.status_reason = 'superseded' OR (old.status = 'failed' AND old.cancel_requested_at IS NULL AND NOT EXISTS (
              SELECT 1 FROM runs r WHERE includes_change(r, old) AND r.pull_request_id IS NULL)))
    )
    UPDATE workspaces w SET push_run_id = new.run_id FROM new WHERE w.id = new.workspace_id";

pub(in crate::delivery::repositories) async fn set_push_runs(
    tx: &Tx<'_>,
    runs: Vec<(WorkspaceId, Option<RunId>)>,
) -> Result<(), DbError> {
    let (workspaces, runs): (Vec<_>, Vec<_>) =
        runs.into_iter().map(|(id, run)| (id, run.map(|run| run.0))).unzip();
    tx.execute(SET_PUSH_RUNS, &[&workspaces, &runs]).await.map(drop)
}

const SETTLE_REMOVALS: &str = "
    WITH restored AS (UPDATE workspaces SET is_retired = false WHERE id = ANY ($1) AND is_retired)
    UPDATE pull_request_proposals p SET is_settled = true FROM pull_requests pull
    WHERE p.workspace_id = ANY ($1) AND p.kind = 'removed' AND NOT p.is_settled AND pull.id = p.pull_request_id AND pull.status <> 'open'
    RETURNING pull.id, (SELECT apply_run_id FROM pull_request_workspaces WHERE pull_request_id = pull.id AND workspace_id = p.workspace_id)";

/// Returns the pull request and the destroy run of each removal.
pub(in crate::delivery::repositories) async fn settle_removals(
    tx: &Tx<'_>,
    ids: Vec<WorkspaceId>,
) -> Result<Vec<(PullRequestId, Option<RunId>)>, DbError> {
    Ok(tx.query(SETTLE_REMOVALS, &[&ids]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const RELEASE: &str = "UPDATE workspaces SET held_by_pull_request_id = NULL WHERE id = ANY ($1)";

/// Ends the hold of a pull request on workspaces that the caller has locked.
pub(crate) async fn release(tx: &Tx<'_>, ids: Vec<WorkspaceId>) -> Result<(), DbError> {
    tx.execute(RELEASE, &[&ids]).await.map(drop)
}

// Opting out ends a pull request's hold, which is the way out while the forge is unavailable.
const SET_SETTINGS: &str = "
    UPDATE workspaces
    SET webhook_enabled = $2, apply_mode = $3, trigger_paths = $4, depends_on = $5, version = version + 1,
        updated_at = plumbline_now(), held_by_pull_request_id = CASE WHEN $2 THEN held_by_pull_request_id END
    WHERE id = $1";

pub(in crate::delivery::repositories) async fn set_settings(
    tx: &Tx<'_>,
    new: &Tracked,
) -> Result<(), DbError> {
    let mode = new.apply_mode.as_str();
    tx.execute(SET_SETTINGS, &[&new.id, &new.is_opted_in, &mode, &new.spec.trigger_paths, &new.depends_on])
        .await
        .map(drop)
}

// Only its own setting lets a plan-only workspace apply.
const SWITCH_MODE: &str = "
    UPDATE workspaces SET apply_mode = $2, version = version + 1, updated_at = plumbline_now()
    WHERE id IN (
        SELECT id FROM workspaces WHERE id = ANY ($1) AND proposed_by IS NULL AND apply_mode NOT IN ($2, 'plan_only')
        ORDER BY id FOR NO KEY UPDATE)
    RETURNING id";

/// Returns the workspaces whose mode has changed.
pub(in crate::delivery::repositories) async fn switch_mode(
    tx: &Tx<'_>,
    ids: Vec<WorkspaceId>,
    mode: ApplyMode,
) -> Result<BTreeSet<WorkspaceId>, DbError> {
    Ok(tx.query(SWITCH_MODE, &[&ids, &mode.as_str()]).await?.iter().map(|row| row.get(0)).collect())
}

const PENDING_MODE: &str = "
    SELECT r.default_apply_mode FROM workspaces w JOIN repositories r ON r.business_unit_id = w.business_unit_id AND r.key = $2
    WHERE w.id = $1 AND w.linked_url IS NULL AND w.apply_mode = 'after_merge' AND w.instance_id IS NULL";

/// The mode that [`link`] will give a new workspace of the repository with this key.
pub(in crate::delivery::repositories) async fn pending_mode(
    query: &impl Query,
    id: WorkspaceId,
    key: &str,
) -> Result<Option<ApplyMode>, DbError> {
    let row = query.query_opt(PENDING_MODE, &[&id, &key]).await?;
    Ok(row.and_then(|row| ApplyMode::parse(row.get::<_, Option<&str>>(0)?)))
}

const OPT_IN: &str = "
    UPDATE workspaces SET webhook_enabled = true, version = version + 1, updated_at = plumbline_now()
    WHERE id = ANY ($1) AND NOT webhook_enabled RETURNING name";

/// Returns the names of the workspaces that were not opted in before.
pub(in crate::delivery::repositories) async fn opt_in(
    tx: &Tx<'_>,
    ids: &[WorkspaceId],
) -> Result<Vec<String>, DbError> {
    Ok(tx.query(OPT_IN, &[&ids.to_vec()]).await?.iter().map(|row| row.get(0)).collect())
}

const UNLINKED: &str = "
    SELECT business_unit_id, repo_url, array_agg(id) FROM workspaces
    WHERE linked_url IS DISTINCT FROM repo_url AND instance_id IS NULL AND ($1::uuid IS NULL OR business_unit_id = $1)
    GROUP BY business_unit_id, repo_url ORDER BY business_unit_id, repo_url LIMIT $2";
const UNLINKED_URLS_MAX: i64 = 1000;

/// The workspaces that are new or have a new URL, by unit and URL.
pub(in crate::delivery::repositories) async fn unlinked(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
) -> Result<Vec<(BusinessUnitId, String, Vec<WorkspaceId>)>, DbError> {
    Ok(query
        .query(UNLINKED, &[&unit, &sweep_failures::limit(UNLINKED_URLS_MAX)])
        .await?
        .iter()
        .map(|row| (row.get(0), row.get(1), row.get(2)))
        .collect())
}

// In another repository the first sync only records the fingerprint again.
// Choosing an apply mode links the workspace first, so the default never replaces a choice.
const LINK: &str = "
    UPDATE workspaces
    SET repository_id = $3, linked_url = repo_url, fingerprint = CASE WHEN repository_id = $3 THEN fingerprint END,
        apply_mode = CASE WHEN linked_url IS NULL AND apply_mode = 'after_merge'
            THEN coalesce((SELECT r.default_apply_mode FROM repositories r WHERE r.id = $3), apply_mode) ELSE apply_mode END,
        held_by_pull_request_id = CASE WHEN repository_id = $3 THEN held_by_pull_request_id END
    WHERE id IN (SELECT id FROM workspaces WHERE id = ANY ($1) AND repo_url = $2 ORDER BY id FOR NO KEY UPDATE)";
// The polled URL follows the workspaces, such as from HTTPS to SSH, unless a user has chosen it.
const FOLLOW_URL: &str = "
    UPDATE repositories r SET url = $2
    WHERE id = $1 AND version = 1 AND NOT EXISTS (SELECT 1 FROM workspaces WHERE repository_id = $1 AND repo_url = r.url)";

pub(in crate::delivery::repositories) async fn link(
    tx: &Tx<'_>,
    ids: &[WorkspaceId],
    url: &str,
    repository: Option<RepositoryId>,
) -> Result<(), DbError> {
    tx.execute(LINK, &[&ids.to_vec(), &url, &repository]).await?;
    tx.execute(FOLLOW_URL, &[&repository, &url]).await.map(drop)
}

const AZURE_BEFORE_MERGE: &str = "
    SELECT DISTINCT a.subscription_id FROM workspaces w
    JOIN azure_subscriptions a ON a.business_unit_id = w.business_unit_id AND a.subscription_id = w.azure_subscription_id
    WHERE w.id = ANY ($1) AND w.webhook_enabled AND w.apply_mode = 'before_merge' AND a.oidc_audience IS NOT NULL
    ORDER BY a.subscription_id";

/// The Azure subscriptions with workload identity of opted-in workspaces that apply before the merge.
pub(in crate::delivery::repositories) async fn subscriptions_before_merge(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<Vec<String>, DbError> {
    Ok(query.query(AZURE_BEFORE_MERGE, &[&ids.to_vec()]).await?.iter().map(|row| row.get(0)).collect())
}

const WITHOUT_PLAN_ROLE: &str = "
    SELECT DISTINCT a.account_id FROM workspaces w
    JOIN aws_accounts a ON a.business_unit_id = w.business_unit_id
        AND a.account_id = coalesce(w.state_aws_account_id, w.aws_account_id)
    WHERE w.id = ANY ($1) AND w.webhook_enabled AND (a.plan_role_arn IS NULL OR a.plan_role_arn = a.apply_role_arn)
    ORDER BY a.account_id";

/// The AWS accounts of opted-in workspaces in which a plan has the same access as an apply.
pub(in crate::delivery::repositories) async fn accounts_without_plan_role(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<Vec<String>, DbError> {
    Ok(query.query(WITHOUT_PLAN_ROLE, &[&ids.to_vec()]).await?.iter().map(|row| row.get(0)).collect())
}
