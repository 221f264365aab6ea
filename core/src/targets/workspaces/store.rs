//! SQL of workspaces.

use serde_json::{Value, json};
use uuid::Uuid;

use super::backends::{Backend, StateMode, Wrapper};
use super::option_table::{OptionValues, option_columns};
use super::{Blocked, Locked, Settings, TagFilter, Workspace, WorkspaceOrder, WorkspaceSearch};
use crate::formats::ids::{BusinessUnitId, InstanceId, RunId, UserId, WorkspaceId};
use crate::formats::uploads::UploadMode;
use crate::platform::access::Scope;
use crate::platform::db::{AsJson, DbError, Param, Query, Row, Tx, from_row};
use crate::platform::page::PageRequest;
use crate::targets::state_stores::StateBackend;

macro_rules! select {
    ($($rest:literal),+) => {
        concat!(
            "SELECT id, business_unit_id, name, kind, environment, aws_account_id, region, repo_url, repo_ref,
                    tf_working_dir, tool, tool_version, tags, state_writes, state_backend, webhook_enabled,
                    state_aws_account_id, azure_subscription_id, gcp_project_id, cluster_id, path_status, drift_status, drift_checked_at,
                    is_drift_stale, active_run_id, blocked_at, blocked_reason, blocked_run_id, locked_at, locked_by,
                    locked_who, locked_reason, version, created_at, updated_at, var_files, terraform_workspace,
                    state_mode, backend_config, wrapper, build_command, terragrunt_version, variant, environment_guessed,
                    proposed_by IS NOT NULL AS is_proposed, has_named_checkout, unmatched_state, atlantis_project, ",
            option_columns!(),
            " FROM workspaces ",
            $($rest),+
        )
    };
}

fn workspace(row: &Row) -> Result<Workspace, DbError> {
    let unknown = |column: &str| DbError::Row(format!("workspaces.{column} has an unknown value"));
    macro_rules! word {
        ($column:literal, $type:ty) => {
            <$type>::parse(row.get($column)).ok_or_else(|| unknown($column))?
        };
    }
    let blocked_at: Option<chrono::DateTime<chrono::Utc>> = row.get("blocked_at");
    let is_upload_mode_set = row.get::<_, Option<&str>>("uploads").is_some();
    let option = |column: &str| match column {
        "uploads" if !is_upload_mode_set => {
            json!(if row.get::<_, &str>("repo_url").is_empty() { UploadMode::Apply } else { UploadMode::Off })
        }
        _ => row.get::<_, AsJson>(column).0,
    };
    let wrapper: Option<Wrapper> =
        serde_json::from_value(option("wrapper")).map_err(|_| unknown("wrapper"))?;
    Ok(from_row!(Workspace {
        id,
        business_unit_id,
        name,
        kind: word!("kind", super::WorkspaceKind),
        environment,
        aws_account_id,
        region,
        repo_url,
        repo_ref,
        tf_working_dir,
        var_files: serde_json::from_value(row.get("var_files")).map_err(|_| unknown("var_files"))?,
        terraform_workspace,
        tool: word!("tool", super::Tool),
        tool_version,
        tags: serde_json::from_value(row.get("tags")).map_err(|_| unknown("tags"))?,
        state_writes: word!("state_writes", super::StateWrites),
        state_backend: word!("state_backend", StateBackend),
        webhook_enabled,
        state_aws_account_id,
        azure_subscription_id,
        gcp_project_id,
        cluster_id,
        path_status: word!("path_status", super::PathStatus),
        drift_status: word!("drift_status", super::DriftStatus),
        drift_checked_at,
        is_drift_stale,
        active_run_id,
        blocked: blocked_at.map(|at| Blocked {
            at,
            // The schema ties the two columns together.
            reason: row.get("blocked_reason"),
            run_id: row.get("blocked_run_id"),
        }),
        locked: row.get::<_, Option<chrono::DateTime<chrono::Utc>>>("locked_at").map(|at| Locked {
            at,
            // The schema ties the four columns together.
            by: row.get("locked_by"),
            who: row.get("locked_who"),
            reason: row.get("locked_reason"),
        }),
        version,
        created_at,
        updated_at,
        options: OptionValues::from_columns(option)
            .map_err(|error| DbError::Row(format!("a workspace option is invalid: {error}")))?,
        is_upload_mode_set: is_upload_mode_set,
        backend: from_row!(Backend {
            state_mode: word!("state_mode", StateMode),
            backend_config,
            wrapper: wrapper,
            build_command,
            terragrunt_version: wrapper.and(row.get("terragrunt_version")),
            ..row
        }),
        variant: serde_json::from_value(option("variant")).map_err(|_| unknown("variant"))?,
        environment_guessed,
        is_proposed,
        has_named_checkout,
        unmatched_state,
        atlantis_project: serde_json::from_value(option("atlantis_project"))
            .map_err(|_| unknown("atlantis_project"))?,
        ..row
    }))
}

const FIND: &str = select!("WHERE id = $1 AND ($2::uuid IS NULL OR business_unit_id = $2)");

pub(super) async fn find(
    query: &impl Query,
    scope: Scope,
    id: WorkspaceId,
) -> Result<Option<Workspace>, DbError> {
    query.query_opt(FIND, &[&id, &scope.unit()]).await?.as_ref().map(workspace).transpose()
}

// Not FOR UPDATE: rows that refer to the workspace (runs, state) may be inserted meanwhile.
const LOCK: &str = select!("WHERE id = $1 AND ($2::uuid IS NULL OR business_unit_id = $2) FOR NO KEY UPDATE");

pub(super) async fn lock(tx: &Tx<'_>, scope: Scope, id: WorkspaceId) -> Result<Option<Workspace>, DbError> {
    tx.query_opt(LOCK, &[&id, &scope.unit()]).await?.as_ref().map(workspace).transpose()
}

pub(super) async fn insert(
    tx: &Tx<'_>,
    id: WorkspaceId,
    unit: BusinessUnitId,
    created_by: Option<UserId>,
    instance: Option<InstanceId>,
    settings: &Settings,
) -> Result<(), DbError> {
    tx.execute(
        include_str!("sql/insert.sql"),
        &[
            &id,
            &unit,
            &settings.name(),
            &settings.kind().as_str(),
            &settings.environment(),
            &settings.aws_account_id(),
            &settings.region(),
            &settings.repo_url(),
            &settings.repo_ref(),
            &settings.tf_working_dir(),
            &settings.tool().as_str(),
            &settings.tool_version(),
            &json!(settings.tags()),
            &settings.state_writes().as_str(),
            &settings.webhook_enabled(),
            &created_by,
            &settings.links().state_aws_account_id,
            &settings.links().azure_subscription_id,
            &settings.links().gcp_project_id,
            &settings.links().cluster_id,
            &settings.state_backend().as_str(),
            &instance,
            &json!(settings.var_files()),
            &settings.terraform_workspace(),
        ],
    )
    .await?;
    Ok(())
}

// The first page starts from an extreme value rather than a NULL test, so that an index can serve it.
macro_rules! list {
    (newest, $scope:literal) => {
        list!($scope, "id < $2 ORDER BY id DESC")
    };
    // The expression must match the index `workspaces_by_name`.
    (name, $scope:literal) => {
        list!(
            $scope,
            r#"(lower(name) COLLATE "C", id) > (lower($14::text) COLLATE "C", $2) ORDER BY lower(name) COLLATE "C", id"#
        )
    };
    ($scope:literal, $position:literal) => {
        select!(
            "WHERE ",
            $scope,
            "  AND instance_id IS NULL AND proposed_by IS NULL
               AND ($3::text IS NULL OR environment = $3)
               AND ($4::text IS NULL OR region = $4)
               AND ($5::text IS NULL OR aws_account_id = $5 OR $5 IN (SELECT value FROM jsonb_each_text(aws_profiles)))
               AND ($6::text IS NULL OR strpos(lower(name), lower($6)) > 0)
               AND ($7::jsonb[] IS NULL OR tags @> ANY ($7))
               AND ($8::uuid[] IS NULL OR id = ANY ($8))
               AND ($10::text IS NULL OR drift_status = $10)
               AND ($11::text IS NULL OR kind = $11)
               AND ($12::boolean IS NULL OR (blocked_at IS NOT NULL) = $12)
               AND ($13::text IS NULL OR starts_with(tf_working_dir || '/', $13 || '/'))
               AND ",
            $position,
            " LIMIT $9"
        )
    };
}

// Separate statements per scope, because `$1 IS NULL OR ...` hides the unit from the index in a prepared plan.
const NEWEST_OF_UNIT: &str = list!(newest, "business_unit_id = $1");
const NEWEST_OF_ALL: &str = list!(newest, "$1::uuid IS NULL");
const BY_NAME_OF_UNIT: &str = list!(name, "business_unit_id = $1");
const BY_NAME_OF_ALL: &str = list!(name, "$1::uuid IS NULL");

/// Up to `page.limit + 1` rows. In name order, `after_name` is the name at the cursor, or empty on the first page.
pub(super) async fn list(
    query: &impl Query,
    scope: Scope,
    only: Option<Vec<Uuid>>,
    search: &WorkspaceSearch,
    page: PageRequest,
    after_name: &str,
) -> Result<Vec<Workspace>, DbError> {
    let (statement, start) = match (search.order, scope) {
        (WorkspaceOrder::Newest, Scope::One(_)) => (NEWEST_OF_UNIT, Uuid::max()),
        (WorkspaceOrder::Newest, Scope::All) => (NEWEST_OF_ALL, Uuid::max()),
        (WorkspaceOrder::Name, Scope::One(_)) => (BY_NAME_OF_UNIT, Uuid::nil()),
        (WorkspaceOrder::Name, Scope::All) => (BY_NAME_OF_ALL, Uuid::nil()),
    };

    let tag = search.tag.as_ref().map(readings);
    let (unit, cursor, limit) = (scope.unit(), page.cursor.unwrap_or(start), page.limit + 1);
    let (drift, kind) = (search.drift.map(|drift| drift.as_str()), search.kind.map(|kind| kind.as_str()));
    let params: [&dyn Param; 14] = [
        &unit,
        &cursor,
        &search.environment,
        &search.region,
        &search.aws_account_id,
        &search.name_contains,
        &tag,
        &only,
        &limit,
        &drift,
        &kind,
        &search.blocked,
        &search.folder,
        &after_name,
    ];
    let used = match search.order {
        WorkspaceOrder::Name => &params[..],
        WorkspaceOrder::Newest => &params[..params.len() - 1],
    };
    query.query(statement, used).await?.iter().map(workspace).collect()
}

/// A key can contain a colon too, so `a:b:c` matches both the key `a` and the key `a:b`.
fn readings(tag: &TagFilter) -> Vec<Value> {
    let text = format!("{}:{}", tag.key, tag.value);
    let reading = |at: usize| Value::from_iter([(text[..at].to_ascii_lowercase(), &text[at + 1..])]);
    text.match_indices(':').map(|(at, _)| reading(at)).collect()
}

const SIBLINGS: &str = select!(
    "WHERE business_unit_id = $1 AND environment = $2 AND repo_url = $3 AND kind = $4
       AND instance_id IS NULL AND proposed_by IS NULL
     ORDER BY id"
);

pub(super) async fn siblings(
    query: &impl Query,
    of: &Workspace,
    environment: &str,
) -> Result<Vec<Workspace>, DbError> {
    let rows =
        query.query(SIBLINGS, &[&of.business_unit_id, &environment, &of.repo_url, &of.kind.as_str()]).await?;
    rows.iter().map(workspace).collect()
}

/// Writes the settings if the version is still the given one.
pub(super) async fn update(
    tx: &Tx<'_>,
    id: WorkspaceId,
    version: i32,
    settings: &Settings,
) -> Result<bool, DbError> {
    let changed = tx
        .execute(
            include_str!("sql/update.sql"),
            &[
                &id,
                &version,
                &settings.name(),
                &settings.environment(),
                &settings.aws_account_id(),
                &settings.region(),
                &settings.repo_url(),
                &settings.repo_ref(),
                &settings.tf_working_dir(),
                &settings.tool().as_str(),
                &settings.tool_version(),
                &json!(settings.tags()),
                &settings.state_writes().as_str(),
                &settings.webhook_enabled(),
                &settings.links().state_aws_account_id,
                &settings.links().azure_subscription_id,
                &settings.links().gcp_project_id,
                &settings.links().cluster_id,
                &settings.state_backend().as_str(),
                &json!(settings.var_files()),
                &settings.terraform_workspace(),
            ],
        )
        .await?;
    Ok(changed == 1)
}

const TOUCH: &str = "UPDATE workspaces SET version = version + 1, updated_at = plumbline_now() WHERE id = $1";

pub(super) async fn touch(tx: &Tx<'_>, id: WorkspaceId) -> Result<(), DbError> {
    tx.execute(TOUCH, &[&id]).await.map(drop)
}

const CONFIRM_NAME: &str =
    "UPDATE workspaces SET selector_name = NULL WHERE id = $1 AND selector_name IS NOT NULL";

/// Lets selectors match the whole name of a locked workspace. Returns whether they did not before.
pub(super) async fn confirm_name(tx: &Tx<'_>, id: WorkspaceId) -> Result<bool, DbError> {
    Ok(tx.execute(CONFIRM_NAME, &[&id]).await? > 0)
}

const OF_INSTANCE: &str = "SELECT id FROM workspaces WHERE instance_id = $1";

pub(super) async fn of_instance(query: &impl Query, id: InstanceId) -> Result<Option<WorkspaceId>, DbError> {
    Ok(query.query_opt(OF_INSTANCE, &[&id]).await?.map(|row| row.get(0)))
}

const SET_ACTIVE_RUN: &str = "UPDATE workspaces SET active_run_id = $2 WHERE id = $1";

pub(super) async fn set_active_run(
    tx: &Tx<'_>,
    id: WorkspaceId,
    run_id: Option<RunId>,
) -> Result<(), DbError> {
    tx.execute(SET_ACTIVE_RUN, &[&id, &run_id]).await?;
    Ok(())
}

// The first reason stays: it is the one that a person has to look into.
const BLOCK: &str = "
    UPDATE workspaces SET blocked_at = plumbline_now(), blocked_reason = $3, blocked_run_id = $2
    WHERE id = $1 AND blocked_at IS NULL";

/// Returns `false` if the workspace was blocked already.
pub(super) async fn block(
    tx: &Tx<'_>,
    id: WorkspaceId,
    run_id: Option<RunId>,
    reason: &str,
) -> Result<bool, DbError> {
    Ok(tx.execute(BLOCK, &[&id, &run_id, &reason]).await? == 1)
}

const UNBLOCK: &str = "
    UPDATE workspaces SET blocked_at = NULL, blocked_reason = NULL, blocked_run_id = NULL WHERE id = $1";

pub(super) async fn unblock(tx: &Tx<'_>, id: WorkspaceId) -> Result<(), DbError> {
    tx.execute(UNBLOCK, &[&id]).await?;
    Ok(())
}

// An upload without its commit may be the last state of a lost apply; it is settled soon after its URL expired.
const QUARANTINED: &str = "
    SELECT 1 FROM quarantined_states WHERE workspace_id = $1 AND resolved_at IS NULL
    UNION ALL
    SELECT 1 FROM state_uploads
    WHERE workspace_id = $1 AND status = 'pending' AND url_expires_at > plumbline_now() - interval '5 minutes'
    LIMIT 1";

/// Whether a state body waits for a person's decision, or may still arrive.
pub(super) async fn has_quarantined_state(tx: &Tx<'_>, id: WorkspaceId) -> Result<bool, DbError> {
    Ok(tx.query_opt(QUARANTINED, &[&id]).await?.is_some())
}

// A host's name anywhere in the address; who asks looks closer.
const NAMING: &str = "
    SELECT id, name, repo_url FROM workspaces
    WHERE business_unit_id = $1 AND position($2 IN lower(repo_url)) > 0 ORDER BY id DESC LIMIT $3";

/// Id, name and repository of the workspaces whose repository's address contains the text.
pub(super) async fn naming(
    query: &impl Query,
    unit: BusinessUnitId,
    text: &str,
    limit: i64,
) -> Result<Vec<(WorkspaceId, String, String)>, DbError> {
    let rows = query.query(NAMING, &[&unit, &text, &limit]).await?;
    Ok(rows.iter().map(|row| (row.get("id"), row.get("name"), row.get("repo_url"))).collect())
}

const RETARGET: &str = "UPDATE workspaces SET retargeted_at = plumbline_now() WHERE id = $1";

/// Records that the deployment was applied with other settings than the next plan will have.
pub(super) async fn mark_retargeted(tx: &Tx<'_>, id: WorkspaceId) -> Result<(), DbError> {
    tx.execute(RETARGET, &[&id]).await.map(drop)
}

const LACKS_AWS_ACCOUNT: &str = "
    SELECT 1 FROM workspaces w
    WHERE w.id = $1 AND w.aws_account_id <> 'global' AND w.state_aws_account_id IS NULL AND NOT EXISTS (
        SELECT 1 FROM aws_accounts a WHERE a.business_unit_id = w.business_unit_id AND a.account_id = w.aws_account_id)";

/// Whether runs would take their credentials from an AWS account that is not registered.
pub(super) async fn lacks_aws_account(query: &impl Query, id: WorkspaceId) -> Result<bool, DbError> {
    Ok(query.query_opt(LACKS_AWS_ACCOUNT, &[&id]).await?.is_some())
}

// The comparison in lower case selects the index `workspaces_by_name`.
const NAMESAKES: &str = r#"
    SELECT w.id, w.name, w.environment, count(*) AS namesakes, count(*) FILTER (WHERE o.environment = w.environment) AS twins
    FROM workspaces w JOIN workspaces o ON o.business_unit_id = w.business_unit_id
         AND lower(o.name) COLLATE "C" = lower(w.name) COLLATE "C" AND o.name = w.name
         AND o.instance_id IS NULL AND o.proposed_by IS NULL
    WHERE w.id = ANY ($1) AND w.instance_id IS NULL AND w.proposed_by IS NULL
    GROUP BY w.id, w.name, w.environment"#;

/// A workspace's name and environment, and how many workspaces have them, itself included.
pub(super) struct Namesakes {
    pub(super) id: WorkspaceId,
    pub(super) name: String,
    pub(super) environment: String,
    pub(super) with_name: i64,
    pub(super) with_both: i64,
}

/// Omits the workspaces that cannot be found by name.
pub(super) async fn list_namesakes(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<Vec<Namesakes>, DbError> {
    let rows = query.query(NAMESAKES, &[&ids.to_vec()]).await?;
    Ok(Vec::from_iter(rows.iter().map(|row| {
        from_row!(Namesakes {
            id,
            name,
            environment,
            with_name: row.get("namesakes"),
            with_both: row.get("twins"),
            ..row
        })
    })))
}
