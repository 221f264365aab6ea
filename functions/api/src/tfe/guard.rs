//! Applies a route's access rule, with the authentication, rate limit and permissions of `/api/v1`.

use axum::body::Body;
use axum::extract::{FromRequestParts, Query, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue};
use plumbline_core::Deps;
use plumbline_core::delivery::runs;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::identity::callers;
use plumbline_core::identity::sessions::SessionError;
use plumbline_core::orchestration::executors::readers::RUN_PASSWORD_PREFIX;
use plumbline_core::orchestration::remote_requests;
use plumbline_core::platform::access::{AccessError, Ctx};
use plumbline_core::platform::grants::{Held, Operation, ROLE_REFUSAL};
use plumbline_core::state_backend::tfstates;
use plumbline_core::targets::host_aliases;
use plumbline_core::targets::workspaces::{self, WorkspaceKind};
use serde_json::Value;
use uuid::Uuid;

use super::{Access, PREFIX, Route, Subject, ids};
use crate::body::{decode, invalid_field, read_within};
use crate::caller;
use crate::guard::limit_rate;
use crate::problem::{Problem, naming_rights};

/// The workspace of the route's subject. It is in the caller's business unit and within their key's reach.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Located(pub WorkspaceId);

impl FromRequestParts<Deps> for Located {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _deps: &Deps) -> Result<Self, Problem> {
        parts.extensions.get().copied().ok_or_else(Problem::closed)
    }
}

pub(super) fn has_run_password(headers: &HeaderMap) -> bool {
    caller::bearer(headers).is_ok_and(|token| token.starts_with(RUN_PASSWORD_PREFIX))
}

/// Refuses what the route does not allow. Returns the request with the caller and [`Located`] for the handler.
pub(super) async fn admit(deps: &Deps, route: &Route, mut request: Request) -> Result<Request, Problem> {
    let (permission, operation) = match route.access {
        Access::Open | Access::Run => return Ok(request),
        Access::May(permission) => (permission, None),
        Access::Granted(operation) => (operation.permission(), Some(operation)),
    };
    let organization = organization(route, &request).map(|name| name.to_ascii_lowercase());
    // A session can act in several business units. An API key ignores the header.
    if let Some(value) =
        organization.as_deref().and_then(|name| HeaderValue::from_bytes(name.as_bytes()).ok())
    {
        request.headers_mut().insert(caller::BUSINESS_UNIT, value);
    }
    let mut ctx = caller::authenticate(deps, request.headers()).await?;
    let principal = ctx.actor.api_key_id().map(Uuid::from).or(ctx.actor.user_id().map(Uuid::from));
    limit_rate(deps, principal.unwrap_or_default()).await?;
    if let Some(name) = organization {
        require_own_organization(deps, &ctx, &name).await?;
    }
    let id = subject_id(deps, route, &mut request).await;
    if let Ok(Some(id)) = &id
        && ctx.actor.api_key_id().is_none()
        && !request.headers().contains_key(caller::BUSINESS_UNIT)
    {
        ctx = in_unit_of(deps, ctx, request.headers(), id).await?;
    }
    let by_grant = match (ctx.require(permission), operation) {
        (Ok(()), _) => None,
        (Err(ROLE_REFUSAL), Some(operation)) => Some((held_for(deps, &ctx, operation).await?, operation)),
        (Err(refusal), _) => return Err(refusal.into()),
    };
    let workspace = locate(deps, &ctx, route, id?.unwrap_or_default()).await?;
    if let Some((held, operation)) = by_grant {
        let workspace = workspace.ok_or(ROLE_REFUSAL)?;
        let conn = deps.db.conn().await?;
        let decided = held.require::<Problem>(&conn, &ctx, workspace, operation).await;
        decided.map_err(|error| naming_rights(error, &[operation]))?;
    }
    if let Some(workspace) = workspace {
        request.extensions_mut().insert(Located(workspace));
    }
    request.extensions_mut().insert(ctx);
    Ok(request)
}

async fn require_own_organization(deps: &Deps, ctx: &Ctx, name: &str) -> Result<(), Problem> {
    let is_own = host_aliases::service::names_unit(&deps.db.conn().await?, ctx.unit()?, name).await?;
    if is_own { Ok(()) } else { Err(Problem::not_found("organization")) }
}

/// The caller's grants. A caller without one for the operation is refused whatever the request names.
async fn held_for(deps: &Deps, ctx: &Ctx, operation: Operation) -> Result<Held, Problem> {
    let held = Held::load(&deps.db.conn().await?, ctx).await?;
    if held.granted().contains(&operation) {
        Ok(held)
    } else {
        Err(naming_rights(ROLE_REFUSAL, &[operation]))
    }
}

/// Moves a session to the business unit of the object, because clients cannot name one. For a non-member, the session stays
/// where the object appears not to exist.
async fn in_unit_of(deps: &Deps, ctx: Ctx, headers: &HeaderMap, id: &str) -> Result<Ctx, Problem> {
    let id = ids::uuid_in(id).unwrap_or_default();
    let slug = remote_requests::find_unit(&deps.db.conn().await?, id).await?;
    let Some(slug) = slug else { return if ctx.unit().is_ok() { Ok(ctx) } else { Err(ids::not_found()) } };
    match callers::authenticate(deps, caller::bearer(headers)?, Some(&slug)).await {
        Err(SessionError::NotAMember) => Ok(ctx),
        moved => Ok(Ctx { traceparent: ctx.traceparent, ..moved? }),
    }
}

/// The prefixed ID of the route's subject, if it has one.
async fn subject_id(deps: &Deps, route: &Route, request: &mut Request) -> Result<Option<String>, Problem> {
    if !matches!(route.subject, Subject::Body) {
        return Ok(parameter(route, request, "{id}"));
    }
    let bytes = read_within(std::mem::take(request.body_mut()), deps.limits.body_bytes_max).await?;
    let document: Value = decode(&bytes)?;
    *request.body_mut() = Body::from(bytes);
    let id = document["data"]["relationships"]["workspace"]["data"]["id"].as_str();
    Ok(Some(id.ok_or_else(|| invalid_field("data.relationships.workspace", "is required"))?.to_owned()))
}

/// The subject's workspace, if the route has one.
async fn locate(deps: &Deps, ctx: &Ctx, route: &Route, id: String) -> Result<Option<WorkspaceId>, Problem> {
    let found = match route.subject {
        Subject::Unit if ctx.workspaces().is_some() => return Err(AccessError::KeyConfined.into()),
        Subject::Listed | Subject::Unit => return Ok(None),
        Subject::Workspace | Subject::Body => find_workspace(deps, ctx, &id).await?,
        Subject::Run(prefix) => {
            let run = ids::parse(prefix, &id)?;
            runs::service::find_workspace_of(&deps.db.conn().await?, ctx.unit()?, run).await?
        }
        Subject::StateVersion => {
            let version = ids::parse(ids::STATE_VERSION, &id)?;
            tfstates::service::find_workspace_of_version(&deps.db.conn().await?, ctx.unit()?, version).await?
        }
        Subject::Other(locator) => locator(deps.clone(), ctx.unit()?, id).await?,
    };
    let workspace = found.filter(|workspace| ctx.reaches(*workspace)).ok_or_else(ids::not_found)?;
    Ok(Some(workspace))
}

async fn find_workspace(deps: &Deps, ctx: &Ctx, id: &str) -> Result<Option<WorkspaceId>, Problem> {
    let id = ids::parse(ids::WORKSPACE, id)?;
    let found = workspaces::service::find(&deps.db.conn().await?, ctx.scope, id).await?;
    Ok(found.filter(|workspace| workspace.kind == WorkspaceKind::Terraform).map(|workspace| workspace.id))
}

fn organization(route: &Route, request: &Request) -> Option<String> {
    parameter(route, request, "{org}").or_else(|| {
        let Query(pairs) = Query::<Vec<(String, String)>>::try_from_uri(request.uri()).ok()?;
        pairs.into_iter().find(|(name, _)| name == "filter[organization][name]").map(|(_, value)| value)
    })
}

/// A path parameter as it was sent. No ID or business unit slug needs percent-encoding.
fn parameter(route: &Route, request: &Request, name: &str) -> Option<String> {
    let path = request.uri().path().strip_prefix(PREFIX)?;
    let mut pairs = route.path.split('/').zip(path.split('/'));
    pairs.find(|(part, _)| *part == name).map(|(_, value)| value.to_owned())
}
