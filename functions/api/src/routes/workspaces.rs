//! Workspaces, and the short tasks that look into repositories.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use plumbline_core::Deps;
use plumbline_core::delivery::workspace_locks;
use plumbline_core::formats::ids::{TaskId, WorkspaceId};
use plumbline_core::formats::notices::Notice;
use plumbline_core::orchestration::failovers;
use plumbline_core::orchestration::overviews::lists::{self, WorkspaceListOrder};
use plumbline_core::orchestration::overviews::{
    self, AssessedWorkspace, HealthStatus, WorkspaceStatusCode, WorkspaceView, health,
};
use plumbline_core::orchestration::{unblocking, workspace_edits};
use plumbline_core::platform::access::Ctx;
use plumbline_core::platform::page::{Page, PageRequest};
use plumbline_core::targets::discovery::{self, DiscoverRequest, ImportRequest};
use plumbline_core::targets::workspaces::assignments::{self, AssignRequest, Assigned};
use plumbline_core::targets::workspaces::facets::{self, WorkspaceFacets};
use plumbline_core::targets::workspaces::writes::{self, Edit, Written};
use plumbline_core::targets::workspaces::{
    self, DriftStatus, NewWorkspace, TagFilter, Workspace, WorkspaceChange, WorkspaceKind, WorkspaceSearch,
    deletion,
};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::body::{Body, Path, Query, decode, invalid_field};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once, OnceByPath};
use crate::notices::warned;
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_workspaces,
        create_workspace,
        assign_workspaces,
        discover_workspaces,
        get_workspace_facets,
        import_workspaces,
        get_workspace,
        update_workspace,
        delete_workspace,
        list_workspace_branches,
        read_workspace_declarations,
        unblock_workspace,
        lock_workspace,
        unlock_workspace
    ]
}

/// Which workspaces.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListWorkspaces {
    /// Filter by environment (exact match).
    environment: Option<String>,
    /// Filter by region (exact match).
    region: Option<String>,
    /// Filter by AWS account ID (exact match).
    aws_account_id: Option<String>,
    /// Filter by a substring of the name.
    q: Option<String>,
    /// Filter by tag, as `key:value`.
    tag: Option<String>,
    /// Filter by status: one or more values of `status.code`, separated by commas.
    status: Option<String>,
    /// List only locked workspaces, or only unlocked ones.
    locked: Option<bool>,
    /// List only the workspaces that the approval, auto-apply or drift repair rule with this ID covers.
    rule: Option<Uuid>,
    /// Filter by drift status.
    drift: Option<DriftStatus>,
    /// Filter by health status.
    #[param(inline)]
    health: Option<HealthStatus>,
    /// Filter by the latest run's `status`, such as `failed`, or its `status_reason`, such as `gate_closed`. A finished drift
    /// check also matches `drift_found` or `no_changes`. `none` lists the workspaces without a run.
    last_run: Option<String>,
    /// Filter by the type of code.
    kind: Option<WorkspaceKind>,
    /// List only blocked workspaces, or only unblocked ones.
    blocked: Option<bool>,
    /// Filter by directory: `tf_working_dir` equals it or is below it.
    folder: Option<String>,
    /// Filter by workspace IDs, separated by commas.
    ids: Option<String>,
    /// Sort order. Default: `newest`.
    #[param(inline)]
    order: Option<WorkspaceListOrder>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// List workspaces, newest first unless `order` is set.
#[utoipa::path(get, path = "/workspaces", tag = "workspaces", params(ListWorkspaces),
    responses((status = 200, body = Page<AssessedWorkspace>)))]
async fn list_workspaces(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListWorkspaces>,
) -> Result<Response, Problem> {
    let tag = query.tag.as_deref().map(TagFilter::parse).transpose()?;
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    let ids = query.ids.map(|list| list.split(',').map(|id| Uuid::parse_str(id).map(WorkspaceId)).collect());
    let search = WorkspaceSearch {
        environment: query.environment,
        region: query.region,
        aws_account_id: query.aws_account_id,
        name_contains: query.q,
        tag,
        drift: query.drift,
        kind: query.kind,
        blocked: query.blocked,
        folder: query.folder,
        ids: ids.transpose().map_err(|_| invalid_field("ids", "must be UUIDs separated by commas"))?,
        ..Default::default()
    };
    let statuses = query.status.iter().flat_map(|list| list.split(',')).map(WorkspaceStatusCode::parse);
    let known = "must be blocked, awaiting_approval, running, waiting, failed, drifted, not_applied, in_sync or unknown";
    let wanted = lists::Wanted {
        statuses: statuses.collect::<Option<_>>().ok_or_else(|| invalid_field("status", known))?,
        health: query.health,
        last_run: query.last_run,
        locked: query.locked,
        rule: query.rule,
        order: query.order.unwrap_or(WorkspaceListOrder::Newest),
    };
    let page = lists::list(&deps, &ctx, search, wanted, page).await?;
    // `Json` writes through a `BytesMut`, which is slow for the many short strings of a page.
    let body = serde_json::to_vec(&page).expect("a workspace has only string keys");
    Ok(([(header::CONTENT_TYPE, "application/json")], body).into_response())
}

/// Count workspaces by environment, tag and location.
#[utoipa::path(get, path = "/workspaces/facets", tag = "workspaces",
    responses((status = 200, body = WorkspaceFacets)))]
async fn get_workspace_facets(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<Json<WorkspaceFacets>, Problem> {
    Ok(Json(facets::get(&deps, &ctx).await?))
}

/// Create a workspace with all of its settings. `selectors` in the response lists the grants and rules that cover it.
#[utoipa::path(post, path = "/workspaces", tag = "workspaces", request_body = NewWorkspace,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = AssessedWorkspace),
        (status = 409, description = "A workspace with the same account, region, environment, repository and directory exists."),
    ))]
async fn create_workspace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewWorkspace>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, request| {
        let Written { workspace, selectors, warnings, .. } = writes::create(tx, &deps, &ctx, request).await?;
        let location = format!("/api/v1/workspaces/{}", workspace.id);
        let view = WorkspaceView { workspace, last_run: None, resource_count: None };
        let shown = AssessedWorkspace {
            selectors,
            warnings: warnings.clone(),
            ..health::add_one(tx, &ctx, view).await?
        };
        Ok(Created::at(location, warned(shown, warnings)))
    })
    .await
}

/// Get a workspace. The `ETag` header contains its version, which changes with its settings but not with its runs,
/// locks, drift status or health.
#[utoipa::path(get, path = "/workspaces/{id}", tag = "workspaces",
    params(("id" = Uuid, Path), ("If-None-Match" = Option<String>, Header)),
    responses((status = 200, body = AssessedWorkspace)))]
async fn get_workspace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let workspace = workspaces::service::get(&deps, &ctx, id).await?;
    answer(&deps, &ctx, &headers, workspace).await
}

/// Update a workspace. Omitted fields are unchanged. `selectors` in the response lists the grants and rules that it
/// gained or lost.
#[utoipa::path(put, path = "/workspaces/{id}", tag = "workspaces", request_body = WorkspaceChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header)),
    responses(
        (status = 200, body = AssessedWorkspace),
        (status = 409, description = "The change would duplicate another workspace, needs `confirm_access`, or a run is in progress."),
    ))]
async fn update_workspace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    seen: IfMatch,
    Body(request): Body<WorkspaceChange>,
) -> Result<Response, Problem> {
    let written = workspace_edits::edit(&deps, &ctx, id, Edit::new(request, seen.version)).await?;
    answer_write(&deps, &ctx, written).await
}

/// The warnings or the error of a request that updates the workspace `id`, or else creates one. Nothing is stored.
pub(crate) async fn dry_run(
    deps: &Deps,
    ctx: &Ctx,
    id: Option<WorkspaceId>,
    body: &[u8],
) -> Result<Vec<Notice>, Problem> {
    if let Some(id) = id {
        let edit = Edit::new(decode(body)?, None);
        return Ok(workspace_edits::dry_run(deps, ctx, id, edit).await?);
    }
    let new = decode(body)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    Ok(writes::create(&tx, deps, ctx, new).await?.warnings)
}

/// Set the environment, account and region of workspaces by path. All selected workspaces change, or none.
#[utoipa::path(post, path = "/workspaces/assign", tag = "workspaces", request_body = AssignRequest,
    responses(
        (status = 200, body = Assigned),
        (status = 409, description = "A change would duplicate another workspace, needs `confirm_access`, or a run is in progress."),
    ))]
async fn assign_workspaces(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(request): Body<AssignRequest>,
) -> Result<Json<Assigned>, Problem> {
    Ok(Json(assignments::assign(&deps, &ctx, request).await?))
}

/// How to delete.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct DeleteWorkspace {
    /// Delete the workspace even if its state contains resources. The resources become unmanaged.
    #[serde(default)]
    force: bool,
}

/// Delete a workspace with its runs and state history. Does not destroy any resources.
///
/// Its files stay in the object store for `retention.deleted_days`, and for as long as `retention.enabled` is false.
#[utoipa::path(delete, path = "/workspaces/{id}", tag = "workspaces", params(("id" = Uuid, Path), DeleteWorkspace),
    responses(
        (status = 204),
        (status = 409, description = "A run is in progress, or the state is locked or contains resources."),
    ))]
async fn delete_workspace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Query(query): Query<DeleteWorkspace>,
) -> Result<StatusCode, Problem> {
    delete(&deps, &ctx, id, query.force).await
}

/// Deletes a workspace, after making sure that the database has not lost its latest state.
pub(crate) async fn delete(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    force: bool,
) -> Result<StatusCode, Problem> {
    failovers::compare_now(deps, &[id]).await?;
    deletion::delete(deps, ctx, id, force).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// A reference to a queued task.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub(super) struct TaskAccepted {
    /// Poll `/api/v1/tasks/{task_id}` for the result.
    task_id: TaskId,
}

impl TaskAccepted {
    pub(super) fn later(task_id: TaskId) -> Created<Self> {
        Created::later(format!("/api/v1/tasks/{task_id}"), Self { task_id })
    }
}

/// Scan a repository for directories that can be imported as workspaces.
#[utoipa::path(post, path = "/workspaces/discover", tag = "workspaces", request_body = DiscoverRequest,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = TaskAccepted, description = "A task is queued. Its result lists the candidates.")))]
async fn discover_workspaces(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<DiscoverRequest>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, request| {
        Ok(TaskAccepted::later(discovery::service::start_discovery(tx, &deps, &ctx, request).await?))
    })
    .await
}

/// Import a repository's directories as workspaces.
#[utoipa::path(post, path = "/workspaces/import", tag = "workspaces", request_body = ImportRequest,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = TaskAccepted, description = "A task is queued. Its result covers each directory.")))]
async fn import_workspaces(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<ImportRequest>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, request| {
        Ok(TaskAccepted::later(discovery::service::start_import(tx, &deps, &ctx, request).await?))
    })
    .await
}

/// List the branches of a workspace's repository.
#[utoipa::path(post, path = "/workspaces/{id}/branches", tag = "workspaces",
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = TaskAccepted, description = "A task is queued. Its result lists the branches.")))]
async fn list_workspace_branches(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    OnceByPath(once): OnceByPath,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, ()| {
        Ok(TaskAccepted::later(workspaces::service::request_branches(tx, &deps, &ctx, id).await?))
    })
    .await
}

/// Read the variables and the backend that a workspace's code declares.
#[utoipa::path(post, path = "/workspaces/{id}/declarations", tag = "workspaces",
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = TaskAccepted, description = "A task is queued. Its result is a `Declarations`.")))]
async fn read_workspace_declarations(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    OnceByPath(once): OnceByPath,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, ()| {
        Ok(TaskAccepted::later(workspaces::service::request_declarations(tx, &deps, &ctx, id).await?))
    })
    .await
}

/// Request to unblock a workspace.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct Unblock {
    /// What was checked and decided. Recorded in the audit log.
    note: String,
    /// After a database restore, unblock although the newer state in the object store has not been pushed. Recorded in
    /// the audit log. Default: `false`.
    discard_newer_state: Option<bool>,
    /// The `blocked.at` of the block that was checked. If given, a later block is not removed.
    blocked_at: Option<chrono::DateTime<chrono::Utc>>,
}

/// Unblock a workspace so that it accepts runs again. First review what the interrupted apply changed. Admins only.
#[utoipa::path(post, path = "/workspaces/{id}/unblock", tag = "workspaces", request_body = Unblock,
    params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = AssessedWorkspace),
        (status = 409, description = "The workspace is not blocked, or a quarantined or newer state must be resolved first."),
    ))]
async fn unblock_workspace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(request): Body<Unblock>,
) -> Result<Response, Problem> {
    unblocking::unblock(
        &deps,
        &ctx,
        id,
        &request.note,
        request.discard_newer_state.unwrap_or(false),
        request.blocked_at,
    )
    .await?;
    let workspace = workspaces::service::get(&deps, &ctx, id).await?;
    answer(&deps, &ctx, &HeaderMap::new(), workspace).await
}

/// Request to lock a workspace.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct Lock {
    /// The reason shown to users who encounter the lock. 1 to 1,000 characters.
    reason: String,
}

/// Lock a workspace against changes. Runs that are already planning stop at approval; running applies and plan-only
/// runs continue. Other users cannot acquire the state lock with Terraform.
#[utoipa::path(post, path = "/workspaces/{id}/lock", tag = "workspaces", request_body = Lock, params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = AssessedWorkspace, description = "The workspace, also if the caller already held the lock."),
        (status = 409, description = "Another user holds the lock."),
    ))]
async fn lock_workspace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(request): Body<Lock>,
) -> Result<Response, Problem> {
    let workspace =
        deps.db.transaction(async |tx| workspace_locks::lock(tx, &ctx, id, &request.reason).await).await?;
    answer(&deps, &ctx, &HeaderMap::new(), workspace).await
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct Unlock {
    /// The `locked.at` of the lock to remove. If given, a later lock is not removed.
    locked_at: Option<chrono::DateTime<chrono::Utc>>,
}

/// Unlock a workspace. Allowed for the lock holder and admins.
#[utoipa::path(post, path = "/workspaces/{id}/unlock", tag = "workspaces", params(("id" = Uuid, Path), Unlock),
    responses(
        (status = 200, body = AssessedWorkspace),
        (status = 409, description = "The workspace is not locked, or another user holds the lock."),
    ))]
async fn unlock_workspace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Query(Unlock { locked_at }): Query<Unlock>,
) -> Result<Response, Problem> {
    let unlocked = deps.db.transaction(async |tx| {
        if let Some(at) = locked_at {
            workspace_locks::require_seen(tx, &ctx, id, workspace_locks::Seen::Lock(at)).await?;
        }
        workspace_locks::unlock(tx, &deps, &ctx, id).await
    });
    let workspace = unlocked.await?;
    deps.waker.wake(Duration::ZERO).await;
    answer(&deps, &ctx, &HeaderMap::new(), workspace).await
}

pub(super) async fn answer(
    deps: &Deps,
    ctx: &Ctx,
    headers: &HeaderMap,
    workspace: Workspace,
) -> Result<Response, Problem> {
    respond(headers, &assess(deps, ctx, workspace).await?)
}

/// Sets options or the backend of a workspace, and responds with it.
pub(super) async fn set(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    change: WorkspaceChange,
) -> Result<Response, Problem> {
    answer_write(deps, ctx, workspace_edits::set(deps, ctx, id, change).await?).await
}

pub(super) async fn answer_write(deps: &Deps, ctx: &Ctx, written: Written) -> Result<Response, Problem> {
    let Written { workspace, selectors, warnings, .. } = written;
    // A workspace-scoped key cannot read grants and rules.
    let selectors = if ctx.workspaces().is_some() { Default::default() } else { selectors };
    respond(
        &HeaderMap::new(),
        &AssessedWorkspace { selectors, warnings, ..assess(deps, ctx, workspace).await? },
    )
}

async fn assess(deps: &Deps, ctx: &Ctx, workspace: Workspace) -> Result<AssessedWorkspace, Problem> {
    let view = overviews::service::view(deps, workspace).await?;
    Ok(health::add_one(&deps.db.conn().await?, ctx, view).await?)
}

fn respond(headers: &HeaderMap, workspace: &AssessedWorkspace) -> Result<Response, Problem> {
    let response = etag::respond(
        headers,
        &warned(workspace, workspace.warnings.clone()),
        Some(workspace.view.workspace.version),
    )?;
    // The version covers only the settings: a browser that revalidated with it would keep an outdated `last_run`.
    Ok(([(header::CACHE_CONTROL, "no-store")], response).into_response())
}
