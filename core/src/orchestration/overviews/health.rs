//! Use cases that read workspace health.

use std::collections::HashMap;

use super::{
    AssessedWorkspace, Assessment, FleetHealth, HealthStatus, Sample, WorkspaceView, rules, service, store,
};
use crate::Deps;
use crate::delivery::drift::assessments as drift;
use crate::delivery::evidence::Selection;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::platform::grants;
use crate::state_backend::tfstates::external;
use crate::targets::workspaces::{WorkspaceError, WorkspaceSearch, options_store};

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

/// The workspaces with this health status that the caller can access.
#[plumbline_macros::boxed]
pub async fn find(deps: &Deps, ctx: &Ctx, status: HealthStatus) -> Result<Vec<WorkspaceId>, WorkspaceError> {
    Ok(with_status(&reached(deps, ctx).await?, status))
}

/// The health of all workspaces that the caller can access, and the newest of those that need attention.
#[plumbline_macros::boxed]
pub async fn overview(
    deps: &Deps,
    ctx: &Ctx,
) -> Result<(FleetHealth, Sample<AssessedWorkspace>), WorkspaceError> {
    let mut all = reached(deps, ctx).await?;
    let fleet = rules::evaluate_fleet(&Vec::from_iter(all.values().map(|one| one.health.status)));
    let ids = with_status(&all, HealthStatus::Attention);
    let total = i64::try_from(ids.len()).unwrap_or(i64::MAX);
    let newest = service::newest(deps, ctx, WorkspaceSearch { ids: Some(ids), ..Default::default() }).await?;
    let views = service::views(deps, newest).await?;
    let conn = deps.db.conn().await?;
    Ok((fleet, Sample { total, items: join(&conn, ctx, views, &mut all).await? }))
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
    let mut verdicts = drift::verdicts(query, selection).await?;
    let assess = |(id, evidence): (WorkspaceId, rules::Evidence)| {
        let drift_verdict = verdicts.remove(&id)?;
        Some((id, Assessment { health: rules::evaluate(&evidence, &drift_verdict), drift_verdict }))
    };
    Ok(store::health_evidence(query, selection).await?.into_iter().filter_map(assess).collect())
}

fn with_status(all: &HashMap<WorkspaceId, Assessment>, status: HealthStatus) -> Vec<WorkspaceId> {
    all.iter().filter(|(_, one)| one.health.status == status).map(|(id, _)| *id).collect()
}

async fn join(
    query: &impl Query,
    ctx: &Ctx,
    views: Vec<WorkspaceView>,
    all: &mut HashMap<WorkspaceId, Assessment>,
) -> Result<Vec<AssessedWorkspace>, DbError> {
    let ids = Vec::from_iter(views.iter().map(|view| view.workspace.id));
    let mut permissions = grants::service::operations(query, ctx, &ids).await?;
    let mut details = options_store::of_workspaces(query, &ids).await?;
    let kept = details.iter().filter(|(_, one)| one.backend.is_external()).map(|(id, _)| *id).collect();
    let mut external = external::views(query, kept).await?;
    let join = |view: WorkspaceView| {
        let id = view.workspace.id;
        let details = details.remove(&id)?;
        Some(AssessedWorkspace {
            assessment: all.remove(&id)?,
            options: details.values,
            backend: details.backend,
            external_state: external.remove(&id),
            variant: details.variant,
            environment_guessed: details.environment_guessed,
            environment_confirmable: details.environment_guessed && !details.is_proposed,
            permissions: permissions.remove(&id)?,
            selectors: Default::default(),
            warnings: Vec::new(),
            view,
        })
    };
    Ok(views.into_iter().filter_map(join).collect())
}
