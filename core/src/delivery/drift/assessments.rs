//! Use cases that read drift reports together with their verdicts.

use std::collections::{HashMap, HashSet};

use super::store::evidence as store;
pub(crate) use super::store::evidence::verdict_in;
use super::verdicts::{Evidence, evaluate, evaluate_fleet};
use super::{
    AssessedDrift, AssessedReport, AssessedSummary, DriftAssessment, DriftFilter, DriftOutcome, DriftVerdict,
    WorkspaceDrift, service,
};
use crate::Deps;
use crate::delivery::evidence::Selection;
use crate::delivery::runs::RunError;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::platform::grants;
use crate::platform::page::PageRequest;

/// The drift summary with verdicts. `outcome` filters the page, like `filter`.
#[plumbline_macros::boxed]
pub async fn summary(
    deps: &Deps,
    ctx: &Ctx,
    filter: DriftFilter,
    outcome: Option<DriftOutcome>,
    page: PageRequest,
) -> Result<AssessedSummary, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let reached = Selection::reached(ctx);
    let mut only = ctx.workspaces_param();
    if let Some(wanted) = outcome {
        let all = verdicts(&conn, &reached).await?.into_iter();
        only = Some(all.filter(|(_, verdict)| verdict.outcome == wanted).map(|(id, _)| id.0).collect());
    }
    let found = service::summary(&conn, ctx, filter, only, page).await?;
    // After the page, so that a row whose check has ended has the verdict of that check.
    let all = store::of(&conn, &reached).await?;
    let scanned = scanned(&conn, ctx, None).await?;
    let by_id: HashMap<WorkspaceId, &Evidence> = all.iter().map(|one| (one.workspace_id, one)).collect();
    let listed = Vec::from_iter(found.by_workspace.iter().map(|row| row.workspace_id));
    let mut operations = grants::service::operations(&conn, ctx, &listed).await?;
    let assess = |workspace: WorkspaceDrift| {
        let assessment = assessment(&workspace, by_id.get(&workspace.workspace_id)?, &scanned);
        let permissions = operations.remove(&workspace.workspace_id)?;
        Some(AssessedDrift { workspace, permissions, assessment })
    };
    Ok(AssessedSummary {
        verdict: evaluate_fleet(&all),
        totals: found.totals,
        is_untracked_known: found.totals.untracked > 0 || !scanned.is_empty(),
        workspaces_total: found.workspaces_total,
        workspaces_drifted: found.workspaces_drifted,
        workspaces_unknown: found.workspaces_unknown,
        workspaces_stale: found.workspaces_stale,
        workspaces_checking: found.workspaces_checking,
        by_workspace: found.by_workspace.into_iter().filter_map(assess).collect(),
        next_cursor: found.next_cursor,
    })
}

/// [`service::get`] with the verdict.
#[plumbline_macros::boxed]
pub async fn report(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<AssessedReport, RunError> {
    let report = service::get(deps, ctx, id).await?;
    let conn = deps.db.conn().await?;
    let evidence =
        store::of(&conn, &Selection::Ids(vec![id])).await?.pop().ok_or(RunError::NotFound("workspace"))?;
    let assessment = assessment(&report.workspace, &evidence, &scanned(&conn, ctx, Some(id)).await?);
    let additions = super::additions::service::of(&conn, ctx, id).await?;
    let repair = super::repairs::service::of(&conn, id).await?;
    Ok(AssessedReport { report, additions, repair, assessment })
}

/// The verdicts of those workspaces that exist.
pub(crate) async fn verdicts(
    query: &impl Query,
    selection: &Selection,
) -> Result<HashMap<WorkspaceId, DriftVerdict>, DbError> {
    Ok(store::of(query, selection).await?.iter().map(|one| (one.workspace_id, evaluate(one))).collect())
}

async fn scanned(
    query: &impl Query,
    ctx: &Ctx,
    only: Option<WorkspaceId>,
) -> Result<HashSet<WorkspaceId>, DbError> {
    // Workspace-scoped keys cannot read the inventory.
    if ctx.workspaces().is_some() {
        Ok(HashSet::new())
    } else {
        store::scanned(query, ctx.scope.unit(), only.map(|id| vec![id.0])).await
    }
}

fn assessment(row: &WorkspaceDrift, evidence: &Evidence, scanned: &HashSet<WorkspaceId>) -> DriftAssessment {
    let is_untracked_known = scanned.contains(&row.workspace_id);
    DriftAssessment {
        verdict: evaluate(evidence),
        is_untracked_known,
        unmanaged_additions: evidence.additions,
    }
}
