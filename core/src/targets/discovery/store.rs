//! SQL of discovery and import. The workspaces themselves are inserted by `workspaces::imports`.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::json;
use tokio_postgres::types::Json;

use super::Candidate;
use super::comparison::model::Estate;
use super::comparison::rules::Stored;
use super::listing::Locations;
use super::observations::Observed;
use super::unit_edges::{Node, Stage};
use crate::formats::ids::{BusinessUnitId, UserId, WorkspaceId};
use crate::formats::states::locations::BackendLocation;
use crate::platform::db::{DbError, Query, Tx, from_row};
use crate::targets::workspaces::plan_starts::PlanStart;
use crate::targets::workspaces::{Tool, WorkspaceKind};

/// The settings of a new workspace that are stored after its insert.
#[derive(Serialize)]
pub(super) struct Initial<'a> {
    pub id: WorkspaceId,
    pub trigger_paths: &'a [String],
    pub depends_on: &'a [WorkspaceId],
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub programs: &'a BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pull_request_plans: Option<PlanStart>,
}

// The version keeps a repeated attempt from undoing a user's edit, and from being audited twice.
const SET_INITIAL: &str = "
    UPDATE workspaces w
    SET trigger_paths = new.trigger_paths, depends_on = new.depends_on, programs = coalesce(new.programs, '{}'),
        pull_request_plans = coalesce(new.pull_request_plans, w.pull_request_plans), version = w.version + 1
    FROM jsonb_to_recordset($2::jsonb)
        AS new (id uuid, trigger_paths text[], depends_on uuid[], programs jsonb, pull_request_plans text)
    WHERE w.business_unit_id = $1 AND w.id = new.id AND w.version = 1
        AND (new.trigger_paths <> '{}' OR new.depends_on <> '{}' OR num_nonnulls(new.programs, new.pull_request_plans) > 0)
    RETURNING w.id";

/// Returns the workspaces that changed.
pub(super) async fn set_initial(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    rows: &[Initial<'_>],
) -> Result<BTreeSet<WorkspaceId>, DbError> {
    Ok(tx.query(SET_INITIAL, &[&unit, &json!(rows)]).await?.iter().map(|row| row.get("id")).collect())
}

const SET_DECLARES_STATE: &str =
    "UPDATE workspaces SET declares_state = $2 WHERE id = ANY ($1) AND declares_state <> $2";

pub(super) async fn set_declares_state(
    query: &impl Query,
    ids: Vec<WorkspaceId>,
    declares_state: bool,
) -> Result<(), DbError> {
    query.execute(SET_DECLARES_STATE, &[&ids, &declares_state]).await.map(drop)
}

const SET_ORIGINS: &str = "
    UPDATE workspaces w
    SET imported_location = new.location, unmatched_state = left(new.unmatched_state, 1000), atlantis_project = new.project
    FROM jsonb_to_recordset($1::jsonb) AS new (id uuid, location text, unmatched_state text, project jsonb)
    WHERE w.id = new.id AND num_nonnulls(new.location, new.unmatched_state, new.project) > 0";

/// Records where each workspace's state is, which other state may be its own, and its Atlantis project.
pub(super) async fn set_origins(
    query: &impl Query,
    all: Vec<(WorkspaceId, &Candidate)>,
) -> Result<(), DbError> {
    let rows = all.into_iter().map(|(id, one)| {
        json!({
            "id": id, "location": one.state_location(), "unmatched_state": one.settings.unmatched_state,
            "project": one.settings.link,
        })
    });
    query.execute(SET_ORIGINS, &[&serde_json::Value::from_iter(rows)]).await.map(drop)
}

const LOCATIONS: &str = "
    SELECT w.id, w.imported_location, p.location FROM workspaces w LEFT JOIN state_pins p ON p.workspace_id = w.id
    WHERE w.business_unit_id = $1";

pub(super) async fn list_locations(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<BTreeMap<WorkspaceId, Locations>, DbError> {
    let mut all = BTreeMap::new();
    for row in query.query(LOCATIONS, &[&unit]).await? {
        let pinned = row.try_get::<_, Option<Json<BackendLocation>>>(2)?.and_then(|Json(pin)| pin.url());
        all.insert(row.get(0), Locations { declared: row.get(1), pinned });
    }
    Ok(all)
}

const OBSERVED: &str = "
    SELECT c.request, c.report, coalesce(c.error, r.error, 'its executor has not reported')
    FROM state_checks c LEFT JOIN runs r ON r.id = c.run_id
    WHERE (c.business_unit_id, c.check_id, c.repo_url, c.commit_sha) = ($1, $2, $3, $4) ORDER BY c.run_id";

/// `None` if there is no such state check of this commit.
pub(super) async fn find_observed(
    query: &impl Query,
    unit: BusinessUnitId,
    check: uuid::Uuid,
    repo_url: &str,
    commit: &str,
) -> Result<Option<Observed>, DbError> {
    let mut observed = None::<Observed>;
    for row in query.query(OBSERVED, &[&unit, &check, &repo_url, &commit]).await? {
        let report =
            row.try_get::<_, Option<Json<_>>>(1)?.map(|Json(report)| report).ok_or_else(|| row.get(2));
        observed.get_or_insert_default().add(row.try_get::<_, Json<_>>(0)?.0, report);
    }
    Ok(observed)
}

const IS_UNIT: &str = "SELECT EXISTS (SELECT 1 FROM workspaces WHERE id = $1 AND wrapper IS NOT NULL)";

/// Whether Terragrunt prepares the workspace's directory.
pub(super) async fn is_unit(query: &impl Query, id: WorkspaceId) -> Result<bool, DbError> {
    Ok(query.query_one(IS_UNIT, &[&id]).await?.get(0))
}

const KINDS_ON_BRANCH: &str = "
    SELECT id, kind, wrapper IS NOT NULL AS is_unit
    FROM workspaces WHERE business_unit_id = $1 AND repo_url = $2 AND repo_ref = $3";

/// The kind of each workspace that tracks a branch, and whether it is a Terragrunt unit.
pub(super) async fn kinds_on_branch(
    query: &impl Query,
    unit: BusinessUnitId,
    repo_url: &str,
    branch: &str,
) -> Result<BTreeMap<WorkspaceId, (WorkspaceKind, bool)>, DbError> {
    let rows = query.query(KINDS_ON_BRANCH, &[&unit, &repo_url, &branch]).await?;
    Ok(rows
        .iter()
        .filter_map(|row| Some((row.get("id"), (WorkspaceKind::parse(row.get("kind"))?, row.get("is_unit")))))
        .collect())
}

// A new workspace is linked by the next sweep. One that a pull request has applied belongs to it until the merge.
const STORED: &str = "
    SELECT id, (repository_id = $2 OR (linked_url IS NULL AND repo_url = $4)) IS TRUE AS is_of_repository,
           CASE WHEN repository_id = $2 AND repo_ref = $3 THEN kind END AS kind,
           wrapper IS NOT NULL AS has_wrapper, state_mode = 'external' AS keeps_backend, tool, tool_version, trigger_paths, depends_on
    FROM workspaces WHERE business_unit_id = $1";

pub(super) async fn list_stored(
    query: &impl Query,
    estate: Estate,
    url: &str,
    branch: &str,
) -> Result<BTreeMap<WorkspaceId, Stored>, DbError> {
    let mut all = BTreeMap::new();
    for row in query.query(STORED, &[&estate.unit, &estate.repository, &branch, &url]).await? {
        let stored = from_row!(Stored {
            is_of_repository,
            kind_on_branch: row.get::<_, Option<&str>>("kind").and_then(WorkspaceKind::parse),
            has_wrapper,
            keeps_backend,
            tool: Tool::parse(row.get("tool"))
                .ok_or_else(|| DbError::Row("workspaces.tool has an unknown value".into()))?,
            tool_version,
            trigger_paths,
            depends_on,
            ..row
        });
        all.insert(row.get("id"), stored);
    }
    Ok(all)
}

// Every workspace's repository gets a row; only connecting or editing it raises the version.
const IS_CONNECTED: &str =
    "SELECT EXISTS (SELECT 1 FROM repositories WHERE business_unit_id = $1 AND key = $2 AND version > 1)";

pub(super) async fn is_connected(
    query: &impl Query,
    unit: BusinessUnitId,
    key: &str,
) -> Result<bool, DbError> {
    Ok(query.query_one(IS_CONNECTED, &[&unit, &key]).await?.get(0))
}

const NODES: &str = "
    SELECT id, name, depends_on, wrapper IS NOT NULL AS is_unit, coalesce(variant, '{}') AS variant,
           terraform_workspace, environment, aws_account_id, region,
           CASE WHEN repo_url = $2 AND repo_ref = $3 THEN tf_working_dir END AS directory
    FROM workspaces WHERE business_unit_id = $1 ORDER BY name, id";

/// Every workspace of the business unit, because a cycle can lead through any of them.
pub(super) async fn list_nodes(
    query: &impl Query,
    unit: BusinessUnitId,
    repo_url: &str,
    branch: &str,
) -> Result<Vec<Node>, DbError> {
    let rows = query.query(NODES, &[&unit, &repo_url, &branch]).await?;
    let nodes = rows.iter().map(|row| {
        Ok(from_row!(Node {
            id,
            name,
            directory,
            is_unit,
            depends_on,
            stage: Stage {
                variant: row.try_get::<_, Json<_>>("variant")?.0,
                terraform_workspace: row.get("terraform_workspace"),
                place: ["environment", "aws_account_id", "region"].map(|column| row.get(column)),
            },
            ..row
        }))
    });
    nodes.collect()
}

const SET_DEPENDENCIES: &str = "
    UPDATE workspaces w SET depends_on = new.depends_on, version = w.version + 1, updated_at = plumbline_now()
    FROM jsonb_to_recordset($2::jsonb) AS new (id uuid, depends_on uuid[])
    WHERE w.business_unit_id = $1 AND w.id = new.id AND w.depends_on <> new.depends_on
    RETURNING w.id";

/// `rows` is a list of objects with `id` and `depends_on`. Returns the workspaces that changed.
pub(super) async fn set_dependencies(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    rows: &serde_json::Value,
) -> Result<BTreeSet<WorkspaceId>, DbError> {
    Ok(tx.query(SET_DEPENDENCIES, &[&unit, rows]).await?.iter().map(|row| row.get("id")).collect())
}

// The joins skip a workspace that has been deleted.
const EDIT_CONSUMERS: &str = "
    WITH added AS (
        INSERT INTO state_consumers (business_unit_id, workspace_id, consumer_id, created_by)
        SELECT $1, pair.producer, pair.consumer, $2::uuid FROM unnest($3::uuid[], $4::uuid[]) AS pair (producer, consumer)
        JOIN workspaces p ON p.business_unit_id = $1 AND p.id = pair.producer
        JOIN workspaces c ON c.business_unit_id = $1 AND c.id = pair.consumer
        ON CONFLICT DO NOTHING RETURNING workspace_id, consumer_id
    ), removed AS (
        DELETE FROM state_consumers
        WHERE business_unit_id = $1 AND (workspace_id, consumer_id) IN (SELECT * FROM unnest($5::uuid[], $6::uuid[]))
        RETURNING workspace_id, consumer_id
    )
    SELECT workspace_id, jsonb_build_object(
        'added', coalesce(jsonb_agg(consumer_id ORDER BY consumer_id) FILTER (WHERE is_added), '[]'),
        'removed', coalesce(jsonb_agg(consumer_id ORDER BY consumer_id) FILTER (WHERE NOT is_added), '[]'))
    FROM (SELECT *, true AS is_added FROM added UNION ALL SELECT *, false FROM removed) changed
    GROUP BY workspace_id ORDER BY workspace_id";

/// Takes pairs of producer and consumer. Returns each producer that changed, with the consumers `added` and `removed`.
pub(super) async fn edit_consumers(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    by: Option<UserId>,
    added: &[(WorkspaceId, WorkspaceId)],
    removed: &[(WorkspaceId, WorkspaceId)],
) -> Result<Vec<(WorkspaceId, serde_json::Value)>, DbError> {
    let [added, removed]: [(Vec<WorkspaceId>, Vec<WorkspaceId>); 2] =
        [added, removed].map(|pairs| pairs.iter().copied().unzip());
    let rows = tx.query(EDIT_CONSUMERS, &[&unit, &by, &added.0, &added.1, &removed.0, &removed.1]).await?;
    Ok(rows.iter().map(|row| (row.get(0), row.get(1))).collect())
}
