//! Use cases that read workspace health.

use std::collections::HashMap;

use super::{
    AssessedWorkspace, Assessment, FleetHealth, HealthStatus, Sample, WorkspaceStatusCode, WorkspaceView,
    rules, service, status, store,
};
use crate::Deps;
use crate::delivery::evidence::Selection;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::platform::grants;
use crate::state_backend::tfstates::external;
use crate::targets::pools::admission;
use crate::targets::workspaces::{Workspace, WorkspaceError, WorkspaceSearch};

/// Adds their health and the caller's permissions to workspaces that the caller has already been allowed to read. Omits
/// those that were deleted since.
pub async fn add(
    query: &impl Query,
    ctx: &Ctx,
    views: Vec<WorkspaceView>,
) -> Result<Vec<AssessedWorkspace>, DbError> {
    let ids = Vec::from_iter(views.iter().map(|view| view.workspace.id));
    join(query, ctx, views, &mut assess(query, &Selection::Page(ids)).await?).await
}

/// Like [`add`], for one workspace.
pub async fn add_one(
    query: &impl Query,
    ctx: &Ctx,
    view: WorkspaceView,
) -> Result<AssessedWorkspace, WorkspaceError> {
    add(query, ctx, vec![view]).await?.pop().ok_or(WorkspaceError::NotFound)
}

/// How the workspaces that a caller can access stand.
pub struct Fleet {
    pub health: FleetHealth,
    /// The statuses that occur, most urgent first.
    pub statuses: Vec<StatusCount>,
    /// The newest of those that need attention.
    pub attention: Sample<AssessedWorkspace>,
}

/// How many workspaces have a status.
#[derive(Clone, Debug, serde::Serialize, utoipa::ToSchema)]
pub struct StatusCount {
    /// The status.
    pub code: WorkspaceStatusCode,
    /// Number of workspaces.
    pub count: usize,
}

#[plumbline_macros::boxed]
pub async fn overview(deps: &Deps, ctx: &Ctx) -> Result<Fleet, WorkspaceError> {
    let mut all = reached(deps, ctx).await?;
    let health = rules::evaluate_fleet(&Vec::from_iter(all.values().map(|one| one.health.status)));
    let mut codes = Vec::from_iter(all.values().map(|one| one.status.first.code));
    codes.sort_by_key(|code| code.rank());
    let statuses =
        codes.chunk_by(PartialEq::eq).map(|same| StatusCount { code: same[0], count: same.len() }).collect();
    let ids = with_status(&all, HealthStatus::Attention);
    let total = i64::try_from(ids.len()).unwrap_or(i64::MAX);
    let newest = service::newest(deps, ctx, WorkspaceSearch { ids: Some(ids), ..Default::default() }).await?;
    let views = service::views(deps, newest).await?;
    let conn = deps.db.conn().await?;
    Ok(Fleet {
        health,
        statuses,
        attention: Sample { total, items: join(&conn, ctx, views, &mut all).await? },
    })
}

/// The assessments of the workspaces of all active business units, for metrics.
#[plumbline_macros::boxed]
pub async fn of_installation(deps: &Deps) -> Result<Vec<Assessment>, DbError> {
    let conn = deps.db.conn().await?;
    Ok(assess(&conn, &Selection::of_unit(None)).await?.into_values().collect())
}

/// The assessments of all workspaces that the caller can access.
pub(crate) async fn reached(
    deps: &Deps,
    ctx: &Ctx,
) -> Result<HashMap<WorkspaceId, Assessment>, WorkspaceError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    Ok(assess(&conn, &Selection::reached(ctx)).await?)
}

/// The assessments of those workspaces that exist. Checks no permission.
pub async fn assess(
    query: &impl Query,
    selection: &Selection,
) -> Result<HashMap<WorkspaceId, Assessment>, DbError> {
    if matches!(selection, Selection::Ids(ids) | Selection::Page(ids) if ids.is_empty()) {
        return Ok(HashMap::new());
    }
    let assess = |(id, evidence, drift_verdict)| {
        let health = rules::evaluate(&evidence, &drift_verdict);
        let status = status::evaluate(&evidence, &drift_verdict, &health);
        (id, Assessment { status, health, drift_verdict })
    };
    Ok(store::evidence_of(query, selection).await?.into_iter().map(assess).collect())
}

fn with_status(all: &HashMap<WorkspaceId, Assessment>, status: HealthStatus) -> Vec<WorkspaceId> {
    all.iter().filter(|(_, one)| one.health.status == status).map(|(id, _)| *id).collect()
}

pub(super) async fn join(
    query: &impl Query,
    ctx: &Ctx,
    views: Vec<WorkspaceView>,
    all: &mut HashMap<WorkspaceId, Assessment>,
) -> Result<Vec<AssessedWorkspace>, DbError> {
    let ids = Vec::from_iter(views.iter().map(|view| view.workspace.id));
    let mut permissions = grants::service::operations(query, ctx, &ids).await?;
    let having = |has: fn(&Workspace) -> bool| {
        Vec::from_iter(views.iter().map(|view| &view.workspace).filter(|one| has(one)).map(|one| one.id))
    };
    let (kept, pooled) =
        (having(|one| one.backend.is_external()), having(|one| one.options.pool_id.is_some()));
    let mut external = external::views(query, kept).await?;
    let mut pools =
        if pooled.is_empty() { HashMap::new() } else { admission::of_workspaces(query, pooled).await? };
    let join = |view: WorkspaceView| {
        let Workspace { id, environment_guessed, is_proposed, .. } = view.workspace;
        Some(AssessedWorkspace {
            assessment: all.remove(&id)?,
            options: view.workspace.options.clone(),
            pool: pools.remove(&id).map(|pool| pool.name),
            backend: view.workspace.backend.clone(),
            external_state: external.remove(&id),
            variant: view.workspace.variant.clone(),
            environment_guessed,
            environment_confirmable: environment_guessed && !is_proposed,
            permissions: permissions.remove(&id)?,
            selectors: Default::default(),
            warnings: Vec::new(),
            view,
        })
    };
    Ok(views.into_iter().filter_map(join).collect())
}
