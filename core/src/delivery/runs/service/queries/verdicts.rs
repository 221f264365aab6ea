//! Loads the facts of a workspace's verdict.

use chrono::{DateTime, Utc};
use serde::Serialize;

use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::service::records::{doubts, staleness};
use crate::delivery::runs::store::verdicts::Latest;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::verdicts::{Facts, StateVerdict};
use crate::formats::ids::{RunId, WorkspaceId};
use crate::formats::notices::Notices;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::targets::workspaces::{self, WorkspaceKind};

/// Whether a workspace's code matches its state, according to the latest full plan of its branch.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct WorkspaceVerdict {
    /// Workspace ID.
    workspace_id: WorkspaceId,
    /// Workspace name.
    name: String,
    #[serde(flatten)]
    verdict: StateVerdict,
    /// The run of that plan.
    run_id: Option<RunId>,
    /// The commit that it planned.
    commit_sha: Option<String>,
    /// When it was planned. Later changes outside Plumbline are not known.
    planned_at: Option<DateTime<Utc>>,
}

#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<WorkspaceVerdict, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let workspace =
        workspaces::service::find(&conn, ctx.scope, id).await?.ok_or(RunError::NotFound("workspace"))?;
    let (verdict, run) = match store::verdicts::find_latest(&conn, id).await? {
        _ if workspace.kind == WorkspaceKind::Helm => {
            (StateVerdict::unknown("not_terraform", "A Helm workspace has no Terraform state"), None)
        }
        None => (StateVerdict::unknown("not_planned", "Its branch has no full plan yet"), None),
        Some(latest) => {
            let stored = store::find(&conn, None, latest.id).await?.ok_or(RunError::NotFound("run"))?;
            (of_run(&conn, deps, &stored, &latest).await?, Some(stored.run))
        }
    };
    let (run_id, commit_sha, planned_at) =
        run.map(|run| (Some(run.id), run.commit_sha, run.planned_at)).unwrap_or_default();
    Ok(WorkspaceVerdict { workspace_id: id, name: workspace.name, verdict, run_id, commit_sha, planned_at })
}

async fn of_run(
    query: &impl Query,
    deps: &Deps,
    stored: &StoredRun,
    latest: &Latest,
) -> Result<StateVerdict, DbError> {
    let run = &stored.run;
    let Some(plan) = &run.plan_summary else {
        return Ok(match run.completed_at.or(run.planned_at) {
            None => StateVerdict::unknown("planning", "The plan has not finished"),
            Some(_) => StateVerdict::unknown("failed", "The plan failed"),
        });
    };
    let seen = store::facts::load(query, run.id, true).await?;
    if seen.notices.iter().any(Notices::may_hide_codes) {
        return Ok(StateVerdict::unknown(
            "too_many_notices",
            "The plan has more notices than could be stored",
        ));
    }
    let inputs = doubts::compare_inputs(query, deps, run, seen.variables.as_ref(), &seen.outdated).await?;
    let branch = &seen.branch;
    let outdated = if staleness::is_stale(query, stored).await?
        || store::external::has_applied_since(query, run.id).await?
    {
        Some("The state changed since the plan")
    } else if branch.is_synced_since_start && branch.tip.is_some() && branch.tip != run.commit_sha {
        Some("The branch has new commits since the plan")
    } else if latest.has_other_settings {
        Some("The workspace's settings changed since the plan")
    } else {
        inputs.first().map(|notice| notice.summary.as_str())
    };
    let notices = &Vec::from_iter(seen.notices.into_iter().flat_map(|list| list.notices));
    Ok(StateVerdict::of(Facts {
        plan,
        notices,
        outdated,
        is_empty: latest.is_empty,
        is_pinned: latest.is_pinned,
        unmatched_state: latest.unmatched_state.as_deref(),
    }))
}
