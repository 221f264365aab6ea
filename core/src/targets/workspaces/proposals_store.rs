//! SQL of the workspaces that pull requests add, move and remove.
//!
//! With `proposed_by`, a workspace is in no list, and triggers refuse edits, locks, schedules, state, and every run but a pull
//! request's plan. That is how a new workspace starts and how an archived one ends. Until the merge, a new workspace also
//! belongs to no repository, so that neither pushes nor other pull requests reach it.

use serde_json::{Value, json};

use super::{Settings, drift, store};
use crate::formats::ids::{BusinessUnitId, PullRequestId, RepositoryId, VariableSetId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::changes::{NewStack, Relocation};

/// A listed workspace with the code and inputs of a proposed one.
pub(crate) struct Twin {
    pub(crate) id: WorkspaceId,
    pub(crate) name: String,
    /// Set if it is opted in.
    pub(crate) branch: Option<String>,
}

const TWIN: &str = "
    SELECT w.id, w.name, CASE WHEN w.webhook_enabled THEN w.repo_ref END
    FROM repositories r, workspaces w, jsonb_populate_record((SELECT own FROM workspaces own WHERE own.id = $2), $3) new
    WHERE r.id = $1 AND w.business_unit_id = r.business_unit_id AND (w.repository_id = r.id OR w.repo_url = r.url)
      AND w.id IS DISTINCT FROM $2 AND w.proposed_by IS NULL AND w.instance_id IS NULL
      AND (w.tf_working_dir, w.var_files, coalesce(w.terraform_workspace, 'default'), coalesce(w.variant, '{}'))
        = (new.tf_working_dir, new.var_files, coalesce(new.terraform_workspace, 'default'), coalesce(new.variant, '{}'))
      -- With one branch for each environment, every branch gets the same move.
      AND (new.repository_id IS NULL OR w.repo_ref = new.repo_ref OR w.environment = new.environment)
    ORDER BY w.id LIMIT 1";

/// The twin of the workspace `own`, or of a new one, once it has these columns.
pub(crate) async fn find_twin(
    query: &impl Query,
    repository: RepositoryId,
    own: Option<WorkspaceId>,
    columns: &Value,
) -> Result<Option<Twin>, DbError> {
    let row = query.query_opt(TWIN, &[&repository, &own, columns]).await?;
    Ok(row.map(|row| Twin { id: row.get(0), name: row.get(1), branch: row.get(2) }))
}

/// The columns that the code of a new stack determines.
pub(crate) fn columns(stack: &NewStack) -> Value {
    json!({
        "kind": stack.kind, "tf_working_dir": stack.directory, "var_files": stack.var_files,
        "terraform_workspace": stack.terraform_workspace, "variant": Some(&stack.variant).filter(|variant| !variant.is_empty()),
        "tool": stack.tool, "tool_version": stack.tool_version, "trigger_paths": stack.trigger_paths,
        "state_mode": stack.backend.state_mode, "backend_config": stack.backend.backend_config, "wrapper": stack.backend.wrapper,
        "declares_state": stack.declares_state, "imported_location": stack.location, "depends_on": stack.upstream,
        "atlantis_project": stack.atlantis_project,
    })
}

const NAMES: &str = "
    SELECT name FROM workspaces WHERE business_unit_id = $1 AND starts_with(name, $2) AND (proposed_by IS NULL OR id = ANY ($3))";

/// `stem`, with a number if a listed workspace or one of `others` has that name.
pub(crate) async fn free_name(
    query: &impl Query,
    unit: BusinessUnitId,
    stem: &str,
    others: Vec<WorkspaceId>,
) -> Result<String, DbError> {
    let rows = query.query(NAMES, &[&unit, &stem, &others]).await?;
    let (mut name, mut number) = (stem.to_owned(), 1);
    while rows.iter().any(|row| row.get::<_, &str>(0) == name) {
        number += 1;
        name = format!("{stem}-{number}");
    }
    Ok(name)
}

/// The settings of a proposed workspace that do not come from its code.
pub(crate) struct Proposed {
    pub(crate) settings: Settings,
    pub(crate) variable_set_ids: Vec<VariableSetId>,
    /// Everything that they were derived from.
    pub(crate) source: Value,
    pub(crate) selector_name: Option<String>,
    pub(crate) apply_mode: &'static str,
    pub(crate) is_environment_guessed: bool,
    pub(crate) is_unconfirmed: bool,
}

// `linked_url` keeps the sweep from linking it to its repository.
const PROPOSE: &str = "
    WITH attached AS (
        INSERT INTO variable_set_workspaces (business_unit_id, variable_set_id, workspace_id) SELECT $2, unnest($5::uuid[]), $1
    )
    UPDATE workspaces
    SET proposed_by = $3, proposed_with = $4, linked_url = repo_url, selector_name = $6, apply_mode = $7,
        environment_guessed = $8, is_unconfirmed = $9
    WHERE id = $1";

/// [`configure`] must follow.
pub(crate) async fn insert(
    tx: &Tx<'_>,
    id: WorkspaceId,
    (unit, pull_request): (BusinessUnitId, PullRequestId),
    new: &Proposed,
) -> Result<(), DbError> {
    store::insert(tx, id, unit, None, None, &new.settings).await?;
    let Proposed { source, variable_set_ids: sets, selector_name: name, apply_mode: mode, .. } = new;
    tx.execute(
        PROPOSE,
        &[
            &id,
            &unit,
            &pull_request,
            source,
            sets,
            name,
            mode,
            &new.is_environment_guessed,
            &new.is_unconfirmed,
        ],
    )
    .await
    .map(drop)
}

macro_rules! from_code {
    () => {
        "kind, tf_working_dir, var_files, terraform_workspace, variant, tool, tool_version, trigger_paths, state_mode,
         backend_config, wrapper, declares_state, imported_location, depends_on, atlantis_project"
    };
}

const CONFIGURE: &str = concat!(
    "UPDATE workspaces w SET (",
    from_code!(),
    ") = (SELECT ",
    from_code!(),
    " FROM jsonb_populate_record(w, $2)) WHERE id = $1"
);

/// Sets some of the [`columns`] of a locked workspace.
pub(crate) async fn configure(tx: &Tx<'_>, id: WorkspaceId, columns: &Value) -> Result<(), DbError> {
    tx.execute(CONFIGURE, &[&id, columns]).await.map(drop)
}

const CONFIRM: &str = "
    UPDATE workspaces
    SET environment = $2, environment_guessed = false, is_unconfirmed = false, proposed_with = NULL, selector_name = NULL
    WHERE id = $1 RETURNING proposed_by IS NULL";
const COPY_ACCESS: &str = "
    WITH attached AS (
        INSERT INTO variable_set_workspaces (business_unit_id, variable_set_id, workspace_id)
        SELECT business_unit_id, variable_set_id, $1 FROM variable_set_workspaces WHERE workspace_id = $2 ON CONFLICT DO NOTHING
    ), detached AS (
        DELETE FROM variable_set_workspaces
        WHERE workspace_id = $1 AND variable_set_id NOT IN (SELECT variable_set_id FROM variable_set_workspaces WHERE workspace_id = $2)
    )
    UPDATE workspaces w
    SET aws_account_id = o.aws_account_id, state_aws_account_id = o.state_aws_account_id, aws_profiles = o.aws_profiles,
        azure_subscription_id = o.azure_subscription_id, gcp_project_id = o.gcp_project_id, cluster_id = o.cluster_id,
        identity_tokens = o.identity_tokens, pool_id = o.pool_id, executor_profile = o.executor_profile,
        region = coalesce(nullif(w.region, 'global'), o.region)
    FROM workspaces o WHERE w.id = $1 AND o.id = $2";

/// Records an admin's consent to a locked workspace's name and environment, and gives it the credentials of `like`.
pub(crate) async fn confirm(
    tx: &Tx<'_>,
    id: WorkspaceId,
    environment: &str,
    like: Option<WorkspaceId>,
) -> Result<(), DbError> {
    if let Some(like) = like {
        tx.execute(COPY_ACCESS, &[&id, &like]).await?;
    }
    let is_listed = tx.query_one(CONFIRM, &[&id, &environment]).await?.get(0);
    if is_listed { store::touch(tx, id).await } else { Ok(()) }
}

const ACCEPT: &str = "UPDATE workspaces SET proposed_by = NULL, proposed_with = NULL, name = $2, updated_at = plumbline_now() WHERE id = $1";

/// Lists a locked proposal, and lets it have a state.
pub(crate) async fn accept(tx: &Tx<'_>, id: WorkspaceId, name: &str) -> Result<(), DbError> {
    tx.execute(ACCEPT, &[&id, &name]).await.map(drop)
}

// An empty fingerprint stands for a missing directory, so the next repository sync finds a change and starts a run.
const LINK: &str =
    "UPDATE workspaces SET repository_id = $2, fingerprint = '' WHERE id = $1 AND repository_id IS NULL";

/// Makes a locked workspace follow its branch.
pub(crate) async fn link(tx: &Tx<'_>, id: WorkspaceId, repository: RepositoryId) -> Result<(), DbError> {
    tx.execute(LINK, &[&id, &repository]).await.map(drop)
}

const ADD_DEPENDENTS: &str = "
    WITH RECURSIVE upstream (id) AS (SELECT $1::uuid UNION SELECT unnest(w.depends_on) FROM upstream JOIN workspaces w USING (id))
    UPDATE workspaces SET depends_on = depends_on || $1::uuid, version = version + 1, updated_at = plumbline_now()
    WHERE id = ANY ($2) AND id NOT IN (SELECT id FROM upstream) AND $1 <> ALL (depends_on) AND proposed_by IS NULL
      AND EXISTS (SELECT 1 FROM workspaces u WHERE u.id = $1 AND u.proposed_by IS NULL)";

/// Makes locked workspaces depend on `id`, unless that is a cycle.
pub(crate) async fn add_dependents(
    tx: &Tx<'_>,
    id: WorkspaceId,
    dependents: Vec<WorkspaceId>,
) -> Result<(), DbError> {
    tx.execute(ADD_DEPENDENTS, &[&id, &dependents]).await.map(drop)
}

const REMOVE_UPSTREAM: &str =
    "UPDATE workspaces SET depends_on = array_remove(depends_on, $2::uuid) WHERE id = $1";

/// [`relocate`] must follow.
pub(crate) async fn remove_upstream(
    tx: &Tx<'_>,
    id: WorkspaceId,
    upstream: WorkspaceId,
) -> Result<(), DbError> {
    tx.execute(REMOVE_UPSTREAM, &[&id, &upstream]).await.map(drop)
}

// The commits of unfinished runs have the code at its previous place.
const BEGIN_MOVE: &str = "
    WITH pinned AS (
        UPDATE runs r SET relocation = (SELECT jsonb_object_agg(key, to_jsonb(w) -> key) FROM jsonb_object_keys($2) key)
        FROM workspaces w
        WHERE w.id = $1 AND r.workspace_id = $1 AND r.completed_at IS NULL AND r.commit_sha IS NOT NULL AND r.relocation IS NULL
    )
    UPDATE workspaces SET fingerprint = CASE WHEN webhook_enabled THEN ''::bytea END, path_status = 'unknown' WHERE id = $1";

/// Moves a locked workspace. The next repository sync starts its run.
pub(crate) async fn relocate(tx: &Tx<'_>, id: WorkspaceId, to: &Relocation) -> Result<(), DbError> {
    for upstream in to.added_upstream.clone().unwrap_or_default() {
        add_dependents(tx, upstream, vec![id]).await?;
    }
    let to = json!(to);
    tx.execute(BEGIN_MOVE, &[&id, &to]).await?;
    configure(tx, id, &to).await?;
    store::touch(tx, id).await?;
    store::mark_retargeted(tx, id).await?;
    drift::doubt(tx, id).await
}

const SET_OPTED_IN: &str = "
    UPDATE workspaces
    SET webhook_enabled = $2, is_retired = NOT $2, fingerprint = NULL, push_run_id = NULL, version = version + 1,
        updated_at = plumbline_now()
    WHERE id = $1 AND webhook_enabled <> $2";

/// The caller has locked the workspace and ended its push run.
pub(crate) async fn set_opted_in(tx: &Tx<'_>, id: WorkspaceId, is_opted_in: bool) -> Result<(), DbError> {
    tx.execute(SET_OPTED_IN, &[&id, &is_opted_in]).await.map(drop)
}

const HIDE: &str =
    "UPDATE workspaces SET proposed_by = $2, repository_id = NULL, linked_url = repo_url WHERE id = $1";
const END_SCHEDULES: &str = "DELETE FROM schedules WHERE workspace_id = $1";
const DELETE: &str = "SELECT delete_proposed_workspace($1)";

/// Hides and freezes a locked workspace whose runs have ended.
pub(crate) async fn archive(
    tx: &Tx<'_>,
    id: WorkspaceId,
    pull_request: PullRequestId,
) -> Result<(), DbError> {
    tx.execute(END_SCHEDULES, &[&id]).await?;
    tx.execute(HIDE, &[&id, &pull_request]).await.map(drop)
}

/// Deletes a locked workspace that has applied nothing, with its runs, which must have ended.
pub(crate) async fn delete(tx: &Tx<'_>, id: WorkspaceId, pull_request: PullRequestId) -> Result<(), DbError> {
    tx.execute(HIDE, &[&id, &pull_request]).await?;
    tx.execute(DELETE, &[&id]).await.map(drop)
}
