//! API keys that reach only some workspaces: whatever is about another one does not exist for them.

use axum::body::Body;
use axum::extract::Request;
use plumbline_core::Deps;
use plumbline_core::delivery::{runs, schedules};
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::platform::access::{AccessError, Ctx};
use plumbline_core::state_backend::tfstates;
use serde::Deserialize;
use uuid::Uuid;

use super::rules::{Reach, Rule};
use crate::body::read_within;
use crate::problem::Problem;

#[derive(Deserialize)]
struct Named {
    workspace_id: WorkspaceId,
}

/// Refuses what is beyond the caller's reach. Gives the request back, whose body may have been read.
pub(super) async fn check(deps: &Deps, ctx: &Ctx, rule: &Rule, request: Request) -> Result<Request, Problem> {
    if ctx.workspaces().is_none() {
        return Ok(request);
    }
    match rule.reach {
        Reach::OwnUnit | Reach::Listed => Ok(request),
        Reach::Unit => Err(AccessError::KeyConfined.into()),
        Reach::Body
        | Reach::Workspace
        | Reach::Run
        | Reach::Schedule
        | Reach::StateVersion
        | Reach::QuarantinedState => match locate(deps, ctx, rule, request).await? {
            (_, Some(workspace)) if !ctx.reaches(workspace) => Err(Problem::not_found(noun(rule.reach))),
            (request, _) => Ok(request),
        },
    }
}

/// The workspace that a request concerns, and the request, whose body may have been read. `None` if the body names no
/// workspace: the handler refuses it when it decodes it.
pub(super) async fn locate(
    deps: &Deps,
    ctx: &Ctx,
    rule: &Rule,
    request: Request,
) -> Result<(Request, Option<WorkspaceId>), Problem> {
    if rule.reach == Reach::Body {
        let (parts, body) = request.into_parts();
        let bytes = read_within(body, deps.limits.body_bytes_max).await?;
        let workspace = serde_json::from_slice::<Named>(&bytes).ok().map(|named| named.workspace_id);
        return Ok((Request::from_parts(parts, Body::from(bytes)), workspace));
    }
    let missing = || Problem::not_found(noun(rule.reach));
    let id = first_parameter(&rule.path(), request.uri().path()).ok_or_else(missing)?;
    let workspace = workspace_of(deps, ctx, rule.reach, id).await?.ok_or_else(missing)?;
    Ok((request, Some(workspace)))
}

fn noun(reach: Reach) -> &'static str {
    match reach {
        Reach::Run => "run",
        Reach::Schedule => "schedule",
        Reach::StateVersion => "state version",
        Reach::QuarantinedState => "quarantined state",
        _ => "workspace",
    }
}

/// The value of the first parameter of a path; `None` if it is no id, which names nothing.
fn first_parameter(pattern: &str, path: &str) -> Option<Uuid> {
    let pairs = pattern.split('/').zip(path.split('/'));
    let (_, value) = pairs.into_iter().find(|(part, _)| part.starts_with('{'))?;
    value.parse().ok()
}

async fn workspace_of(
    deps: &Deps,
    ctx: &Ctx,
    reach: Reach,
    id: Uuid,
) -> Result<Option<WorkspaceId>, Problem> {
    if reach == Reach::Workspace {
        return Ok(Some(id.into()));
    }
    let (conn, unit) = (deps.db.conn().await?, ctx.unit()?);
    Ok(match reach {
        Reach::Run => runs::service::find_workspace_of(&conn, unit, id.into()).await?,
        Reach::Schedule => schedules::service::find_workspace_of(&conn, unit, id.into()).await?,
        Reach::StateVersion => tfstates::service::find_workspace_of_version(&conn, unit, id.into()).await?,
        _ => tfstates::service::find_workspace_of_quarantined(&conn, unit, id.into()).await?,
    })
}
