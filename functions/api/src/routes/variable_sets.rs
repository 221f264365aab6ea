//! Variable sets, their variables, and the workspaces that they are attached to.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::{VariableId, VariableSetId, WorkspaceId};
use plumbline_core::platform::page::Page;
use plumbline_core::targets::variables::{
    Attachment, NewVariable, NewVariableSet, Owner, Variable, VariableChange, VariableSet, VariableSetChange,
    service, sets,
};

use super::variables::{answer, create_for};
use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_variable_sets,
        create_variable_set,
        get_variable_set,
        update_variable_set,
        delete_variable_set,
        list_variable_set_variables,
        create_variable_set_variable,
        get_variable_set_variable,
        update_variable_set_variable,
        delete_variable_set_variable,
        list_variable_set_workspaces,
        attach_variable_set,
        detach_variable_set
    ]
}

/// List variable sets, newest first.
#[utoipa::path(get, path = "/variable-sets", tag = "variable-sets", params(PageQuery),
    responses((status = 200, body = Page<VariableSet>)))]
async fn list_variable_sets(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<VariableSet>>, Problem> {
    Ok(Json(sets::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Create a variable set. Admins only.
#[utoipa::path(post, path = "/variable-sets", tag = "variable-sets", request_body = NewVariableSet,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = VariableSet),
        (status = 409, description = "A variable set with this name already exists."),
    ))]
async fn create_variable_set(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewVariableSet>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let made = sets::create(tx, &deps, &ctx, new).await?;
        Ok(Created::at(format!("/api/v1/variable-sets/{}", made.id), made))
    })
    .await
}

/// Get a variable set.
#[utoipa::path(get, path = "/variable-sets/{id}", tag = "variable-sets",
    params(("id" = Uuid, Path), ("If-None-Match" = Option<String>, Header)),
    responses((status = 200, body = VariableSet)))]
async fn get_variable_set(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<VariableSetId>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let set = sets::get(&deps, &ctx, id).await?;
    etag::respond(&headers, &set, Some(set.version))
}

/// Update a variable set. Omitted fields are unchanged. Admins only.
#[utoipa::path(patch, path = "/variable-sets/{id}", tag = "variable-sets", request_body = VariableSetChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header)),
    responses(
        (status = 200, body = VariableSet),
        (status = 409, description = "A variable set with this name already exists."),
    ))]
async fn update_variable_set(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<VariableSetId>,
    seen: IfMatch,
    Body(change): Body<VariableSetChange>,
) -> Result<Response, Problem> {
    let set = sets::update(&deps, &ctx, id, seen.version, &change).await?;
    etag::respond(&HeaderMap::new(), &set, Some(set.version))
}

/// Delete a variable set and its variables. Admins only.
#[utoipa::path(delete, path = "/variable-sets/{id}", tag = "variable-sets", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_variable_set(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<VariableSetId>,
) -> Result<StatusCode, Problem> {
    sets::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List the variables in a variable set, newest first.
#[utoipa::path(get, path = "/variable-sets/{id}/variables", tag = "variable-sets", params(("id" = Uuid, Path), PageQuery),
    responses((status = 200, body = Page<Variable>)))]
async fn list_variable_set_variables(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<VariableSetId>,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<Variable>>, Problem> {
    Ok(Json(service::list(&deps, &ctx, Owner::Set(id), query.page(&deps)).await?))
}

/// Create a variable in a variable set. An idempotent replay omits the value. Admins only.
#[utoipa::path(post, path = "/variable-sets/{id}/variables", tag = "variable-sets", request_body = NewVariable,
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = Variable),
        (status = 409, description = "A variable with this key and category already exists."),
    ))]
async fn create_variable_set_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<VariableSetId>,
    once: Once<NewVariable>,
) -> Result<Response, Problem> {
    create_for(&deps, &ctx, once, Owner::Set(id), &format!("variable-sets/{id}/variables")).await
}

/// Get a variable in a variable set.
#[utoipa::path(get, path = "/variable-sets/{id}/variables/{variable_id}", tag = "variable-sets",
    params(("id" = Uuid, Path), ("variable_id" = Uuid, Path), ("If-None-Match" = Option<String>, Header)),
    responses((status = 200, body = Variable)))]
async fn get_variable_set_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, variable_id)): Path<(VariableSetId, VariableId)>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    answer(&headers, &service::get(&deps, &ctx, Owner::Set(id), variable_id).await?)
}

/// Update a variable in a variable set. Omitted fields are unchanged. A secret variable stays secret unless a new value
/// is supplied. Admins only.
#[utoipa::path(patch, path = "/variable-sets/{id}/variables/{variable_id}", tag = "variable-sets",
    request_body = VariableChange, params(("id" = Uuid, Path), ("variable_id" = Uuid, Path),
        ("If-Match" = String, Header)), responses((status = 200, body = Variable)))]
async fn update_variable_set_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, variable_id)): Path<(VariableSetId, VariableId)>,
    seen: IfMatch,
    Body(change): Body<VariableChange>,
) -> Result<Response, Problem> {
    let after = service::update(&deps, &ctx, Owner::Set(id), variable_id, seen.version, &change).await?;
    answer(&HeaderMap::new(), &after)
}

/// Delete a variable from a variable set. Admins only.
#[utoipa::path(delete, path = "/variable-sets/{id}/variables/{variable_id}", tag = "variable-sets",
    params(("id" = Uuid, Path), ("variable_id" = Uuid, Path)), responses((status = 204)))]
async fn delete_variable_set_variable(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, variable_id)): Path<(VariableSetId, VariableId)>,
) -> Result<StatusCode, Problem> {
    service::delete(&deps, &ctx, Owner::Set(id), variable_id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List the workspaces that a variable set is explicitly attached to.
#[utoipa::path(get, path = "/variable-sets/{id}/workspaces", tag = "variable-sets", params(("id" = Uuid, Path), PageQuery),
    responses((status = 200, body = Page<Attachment>)))]
async fn list_variable_set_workspaces(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<VariableSetId>,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<Attachment>>, Problem> {
    Ok(Json(sets::attachments(&deps, &ctx, id, query.page(&deps)).await?))
}

/// Attach a variable set to a workspace in the same business unit. Idempotent. Admins only.
#[utoipa::path(put, path = "/variable-sets/{id}/workspaces/{workspace_id}", tag = "variable-sets",
    params(("id" = Uuid, Path), ("workspace_id" = Uuid, Path)), responses((status = 204)))]
async fn attach_variable_set(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, workspace_id)): Path<(VariableSetId, WorkspaceId)>,
) -> Result<StatusCode, Problem> {
    sets::attach(&deps, &ctx, id, workspace_id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Detach a variable set from a workspace. Admins only.
#[utoipa::path(delete, path = "/variable-sets/{id}/workspaces/{workspace_id}", tag = "variable-sets",
    params(("id" = Uuid, Path), ("workspace_id" = Uuid, Path)), responses((status = 204)))]
async fn detach_variable_set(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, workspace_id)): Path<(VariableSetId, WorkspaceId)>,
) -> Result<StatusCode, Problem> {
    sets::detach(&deps, &ctx, id, workspace_id).await?;
    Ok(StatusCode::NO_CONTENT)
}
