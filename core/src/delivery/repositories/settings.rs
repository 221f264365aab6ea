//! The Git settings of a workspace.

use std::time::Duration;

use serde_json::json;

use super::tracked::{self, Tracked};
use super::{RepositoryError, WorkspaceGit, WorkspaceGitChange, dependencies, requests};
use crate::Deps;
use crate::delivery::runs;
use crate::delivery::runs::batches::Batch;
use crate::formats::fields::InvalidField;
use crate::formats::forges::repository_key;
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::formats::inputs::check_trigger_paths;
use crate::formats::notices::{APPLY_IDENTITY_BEFORE_MERGE, NO_PLAN_ROLE, Notice, texts};
use crate::formats::repositories::{LocalRepos, RepoUrl};
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::workspaces;

const UPSTREAM_MAX: usize = 50;
const NOT_FOUND: RepositoryError = RepositoryError::NotFound("workspace");

/// The Git settings of a workspace.
pub async fn get(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<WorkspaceGit, RepositoryError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let workspace = workspaces::service::find(&conn, ctx.scope, id).await?.ok_or(NOT_FOUND)?;
    let mut found = tracked::find_all(&conn, vec![id]).await?.pop().ok_or(NOT_FOUND)?;
    found.depends_on.retain(|upstream| ctx.reaches(*upstream));
    if found.repository_id.is_none()
        && let Ok(url) = RepoUrl::parse(&workspace.repo_url, LocalRepos::Allowed)
    {
        found.apply_mode =
            tracked::pending_mode(&conn, id, &repository_key(&url)).await?.unwrap_or(found.apply_mode);
    }
    Ok(view(&conn, workspace.business_unit_id, found).await?.0)
}

/// Changes them. Operators may only opt the workspace in or out. No grant allows that, because opting in lets everyone
/// who can push a branch run code with the workspace's credentials.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    change: WorkspaceGitChange,
) -> Result<(WorkspaceGit, Vec<Notice>), RepositoryError> {
    let WorkspaceGitChange { webhook_enabled, apply_mode, trigger_paths, depends_on } = change;
    let is_toggle = apply_mode.is_none() && trigger_paths.is_none() && depends_on.is_none();
    ctx.require(if is_toggle { Permission::ApplyRuns } else { Permission::AdministerWorkspaces })?;
    if let Some(globs) = &trigger_paths {
        check_trigger_paths(globs).map_err(|reason| InvalidField::new("trigger_paths", reason))?;
    }
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let workspace = workspaces::service::find(&tx, ctx.scope, id).await?.ok_or(NOT_FOUND)?;
    let unit = workspace.business_unit_id;
    // Two edits that each add half of a cycle must not pass at the same time.
    if !business_units::service::lock(&tx, unit).await? {
        return Err(AccessError::UnitArchived.into());
    }
    if tracked::is_proposed(&tx, id).await? {
        // The same error as the database gives for any other change.
        return Err(DbError::Missing { constraint: "workspace_proposed".into() }.into());
    }
    if dependencies::closure(&tx, unit, &[id]).await?.is_empty() {
        return Err(
            InvalidField::new("id", "belongs to a catalog instance, which Git does not deploy").into()
        );
    }
    requests::link(&tx, deps.ids, unit, &workspace.repo_url, &[id]).await?;
    let mut new = tracked::lock(&tx, [id]).await?.pop().ok_or(NOT_FOUND)?;
    if let Some(upstream) = depends_on {
        new.depends_on = check_upstream(&tx, ctx, unit, id, upstream).await?;
    }
    new.is_opted_in = webhook_enabled.unwrap_or(new.is_opted_in);
    new.apply_mode = apply_mode.unwrap_or(new.apply_mode);
    new.spec.trigger_paths = trigger_paths.unwrap_or(new.spec.trigger_paths);
    tracked::set_settings(&tx, &new).await?;
    let mut batch = Batch::new(deps.ids, unit);
    if new.held_by.take_if(|_| !new.is_opted_in).is_some() {
        // No later push will supersede the run that waited for the hold, and its commit lacks the pull request.
        let why = "the workspace was opted out while a pull request held it";
        batch.supersede(&tx, Vec::from_iter(new.push_run_id), why).await?;
        batch.include(id);
    }
    super::push_runs::withdraw_removals(&tx, &mut batch, Vec::from_iter(new.is_opted_in.then_some(id)))
        .await?;
    runs::service::start_waiting(&tx, deps, id).await?;
    if let Some(repository) = new.repository_id.filter(|_| new.is_opted_in || new.fingerprint.is_some()) {
        requests::sync(&tx, deps.ids, unit, repository).await?;
    }
    if webhook_enabled == Some(false) {
        requests::sync_affecting(&tx, deps.ids, unit, id).await?;
    }
    let (shown, notices) = view(&tx, unit, new).await?;
    batch.finish(&tx).await?;
    let details = json!({
        "webhook_enabled": shown.webhook_enabled, "apply_mode": shown.apply_mode, "trigger_paths": shown.trigger_paths,
        "depends_on": shown.depends_on,
    });
    audit::service::record(
        &tx,
        &workspaces::service::entry(ctx, Action::WorkspaceUpdate, &workspace, details),
    )
    .await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok((shown, notices))
}

/// What an admin should know about opted-in workspaces.
pub(super) async fn warnings(query: &impl Query, ids: &[WorkspaceId]) -> Result<Vec<Notice>, DbError> {
    let accounts = tracked::accounts_without_plan_role(query, ids).await?;
    let mut warnings = Vec::from_iter(
        accounts.iter().map(|account| Notice::warning(NO_PLAN_ROLE, plan_role_warning(account))),
    );
    warnings.extend(tracked::subscriptions_before_merge(query, ids).await?.iter().map(|subscription| {
        let summary = format!(
            "Azure subscription {subscription} cannot limit its apply identity to a branch, so an approved pull request \
             gets that identity before it is merged"
        );
        Notice::warning(APPLY_IDENTITY_BEFORE_MERGE, summary)
    }));
    Ok(warnings)
}

/// The warning for an opted-in workspace whose plans have the access of an apply.
pub fn plan_role_warning(account: &str) -> String {
    format!(
        "AWS account {account} has no separate plan role, so anyone who can open a pull request from a branch can run code \
         with its apply permissions"
    )
}

async fn check_upstream(
    tx: &Tx<'_>,
    ctx: &Ctx,
    unit: BusinessUnitId,
    id: WorkspaceId,
    mut upstream: Vec<WorkspaceId>,
) -> Result<Vec<WorkspaceId>, RepositoryError> {
    let invalid = |reason: String| Err(InvalidField::new("depends_on", reason).into());
    upstream.sort();
    upstream.dedup();
    if upstream.len() > UPSTREAM_MAX {
        return invalid(format!("must list at most {UPSTREAM_MAX} workspaces"));
    }
    let reached = dependencies::closure(tx, unit, &upstream).await?;
    if let Some(missing) = upstream.iter().find(|one| !reached.contains(one) || !ctx.reaches(**one)) {
        return invalid(format!("the business unit has no workspace {missing}"));
    }
    if reached.contains(&id) {
        return invalid("would make the workspace depend on itself".into());
    }
    Ok(upstream)
}

async fn view(
    query: &impl Query,
    unit: BusinessUnitId,
    mut workspace: Tracked,
) -> Result<(WorkspaceGit, Vec<Notice>), DbError> {
    let existing = dependencies::closure(query, unit, &workspace.depends_on).await?;
    workspace.depends_on.retain(|id| existing.contains(id));
    let notices = warnings(query, &[workspace.id]).await?;
    let shown = WorkspaceGit {
        warnings: texts(&notices),
        workspace_id: workspace.id,
        repository_id: workspace.repository_id,
        webhook_enabled: workspace.is_opted_in,
        apply_mode: workspace.apply_mode,
        trigger_paths: workspace.spec.trigger_paths,
        depends_on: workspace.depends_on,
        push_run_id: workspace.push_run_id,
        held_by_pull_request_id: workspace.held_by,
    };
    Ok((shown, notices))
}
