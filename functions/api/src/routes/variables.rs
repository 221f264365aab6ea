//! Variables of the business unit and of workspaces, what reaches a workspace, and what a run got.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::variables::{RunVariables, list as list_of_run};
use plumbline_core::formats::ids::{RunId, VariableId, WorkspaceId};
use plumbline_core::platform::access::Ctx;
use plumbline_core::platform::page::Page;
use plumbline_core::targets::variables::checks::{self, CheckedVariables, VariableCheck};
use plumbline_core::targets::variables::{
    EffectiveVariables, NewVariable, Owner, Variable, VariableChange, effective, service,
};

use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_variables,
        create_variable,
        check_variables,
        get_variable,
        update_variable,
        delete_variable,
        list_workspace_variables,
        create_workspace_variable,
        list_effective_variables,
        get_workspace_variable,
        update_workspace_variable,
        delete_workspace_variable,
        list_run_variables
    ]
}

/// Makes a variable of an owner; `place` is where it will be.
pub(super) async fn create_for(
    deps: &Deps,
    ctx: &Ctx,
    once: Once<NewVariable>,
    owner: Owner,
    place: &str,
) -> Result<Response, Problem> {
    once.answer(deps, ctx, async |tx, new| {
        let made = service::create(tx, deps, ctx, owner, &new).await?;
        let without_value = Variable { value: None, ..made.clone() };
        Ok(Created::at(format!("/api/v1/{place}/{}", made.id), made).remembered_as(without_value))
    })
    .await
}

/// One variable with its version as `ETag`.
pub(super) fn answer(headers: &HeaderMap, variable: &Variable) -> Result<Response, Problem> {
    etag::respond(headers, variable, Some(variable.version))
}

/// List business unit variables, newest first. They apply to every workspace in the business unit.
#[utoipa::path(get, path = "/variables", tag = "variables", params(PageQuery),
    responses((status = 200, body = Page<Variable>)))]
async fn list_variables(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<Variable>>, Problem> {
    Ok(Json(service::list(&deps, &ctx, Owner::Unit, query.page(&deps)).await?))
}

/// Create a business unit variable. An idempotent replay omits the value. Admins only.
#[utoipa::path(post, path = "/variables", tag = "variables", request_body = NewVariable,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = Variable),
        (status = 409, description = "A variable with this key and category already exists."),
    ))]
async fn create_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewVariable>,
) -> Result<Response, Problem> {
    create_for(&deps, &ctx, once, Owner::Unit, "variables").await
}

/// Check variables without storing them. Returns recommended settings, and warnings about readable secrets and wrong types.
#[utoipa::path(post, path = "/variables/check", tag = "variables", request_body = VariableCheck,
    responses((status = 200, body = CheckedVariables), (status = 404, description = "The workspace or set does not exist.")))]
async fn check_variables(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(request): Body<VariableCheck>,
) -> Result<Json<CheckedVariables>, Problem> {
    Ok(Json(checks::check(&deps, &ctx, &request).await?))
}

/// Get a business unit variable.
#[utoipa::path(get, path = "/variables/{id}", tag = "variables",
    params(("id" = Uuid, Path), ("If-None-Match" = Option<String>, Header)),
    responses((status = 200, body = Variable)))]
async fn get_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<VariableId>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    answer(&headers, &service::get(&deps, &ctx, Owner::Unit, id).await?)
}

/// Update a business unit variable. Omitted fields are unchanged. A secret variable stays secret unless a new value is
/// supplied. Admins only.
#[utoipa::path(patch, path = "/variables/{id}", tag = "variables", request_body = VariableChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header)), responses((status = 200, body = Variable)))]
async fn update_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<VariableId>,
    seen: IfMatch,
    Body(change): Body<VariableChange>,
) -> Result<Response, Problem> {
    let after = service::update(&deps, &ctx, Owner::Unit, id, seen.version, &change).await?;
    answer(&HeaderMap::new(), &after)
}

/// Delete a business unit variable. Admins only.
#[utoipa::path(delete, path = "/variables/{id}", tag = "variables", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<VariableId>,
) -> Result<StatusCode, Problem> {
    service::delete(&deps, &ctx, Owner::Unit, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List a workspace's own variables, newest first. Inherited variables are not included.
#[utoipa::path(get, path = "/workspaces/{id}/variables", tag = "variables", params(("id" = Uuid, Path), PageQuery),
    responses((status = 200, body = Page<Variable>)))]
async fn list_workspace_variables(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<Variable>>, Problem> {
    Ok(Json(service::list(&deps, &ctx, Owner::Workspace(id), query.page(&deps)).await?))
}

/// Create a workspace variable. An idempotent replay omits the value.
#[utoipa::path(post, path = "/workspaces/{id}/variables", tag = "variables", request_body = NewVariable,
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = Variable),
        (status = 409, description = "A variable with this key and category already exists."),
    ))]
async fn create_workspace_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    once: Once<NewVariable>,
) -> Result<Response, Problem> {
    create_for(&deps, &ctx, once, Owner::Workspace(id), &format!("workspaces/{id}/variables")).await
}

/// List a workspace's effective variables, with each variable's source and the values it overrides. Precedence, lowest
/// first: business unit, variable sets by ascending priority (ties by name), workspace, run.
#[utoipa::path(get, path = "/workspaces/{id}/variables/effective", tag = "variables", params(("id" = Uuid, Path)),
    responses((status = 200, body = RunVariables, description = "The variables, sorted by key.")))]
async fn list_effective_variables(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<Json<EffectiveVariables>, Problem> {
    Ok(Json(effective::of_workspace(&deps, &ctx, id).await?))
}

/// Get a workspace variable.
#[utoipa::path(get, path = "/workspaces/{id}/variables/{variable_id}", tag = "variables",
    params(("id" = Uuid, Path), ("variable_id" = Uuid, Path), ("If-None-Match" = Option<String>, Header)),
    responses((status = 200, body = Variable)))]
async fn get_workspace_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, variable_id)): Path<(WorkspaceId, VariableId)>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    answer(&headers, &service::get(&deps, &ctx, Owner::Workspace(id), variable_id).await?)
}

/// Update a workspace variable. Omitted fields are unchanged. A secret stays secret unless a new value is supplied.
#[utoipa::path(patch, path = "/workspaces/{id}/variables/{variable_id}", tag = "variables",
    request_body = VariableChange, params(("id" = Uuid, Path), ("variable_id" = Uuid, Path),
        ("If-Match" = String, Header)), responses((status = 200, body = Variable)))]
async fn update_workspace_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, variable_id)): Path<(WorkspaceId, VariableId)>,
    seen: IfMatch,
    Body(change): Body<VariableChange>,
) -> Result<Response, Problem> {
    let owner = Owner::Workspace(id);
    let after = service::update(&deps, &ctx, owner, variable_id, seen.version, &change).await?;
    answer(&HeaderMap::new(), &after)
}

/// Delete a workspace variable.
#[utoipa::path(delete, path = "/workspaces/{id}/variables/{variable_id}", tag = "variables",
    params(("id" = Uuid, Path), ("variable_id" = Uuid, Path)), responses((status = 204)))]
async fn delete_workspace_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, variable_id)): Path<(WorkspaceId, VariableId)>,
) -> Result<StatusCode, Problem> {
    service::delete(&deps, &ctx, Owner::Workspace(id), variable_id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List a run's variables and their sources. Values are pinned when the run starts; until then, only the run's own
/// variables are listed.
#[utoipa::path(get, path = "/runs/{id}/variables", tag = "runs", params(("id" = Uuid, Path)),
    responses((status = 200, body = RunVariables, description = "The variables, sorted by key.")))]
async fn list_run_variables(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<RunVariables>, Problem> {
    Ok(Json(list_of_run(&deps, &ctx, id).await?))
}
