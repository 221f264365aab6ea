//! What admins do with rehearsals.

use std::collections::HashSet;
use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

use super::model::Candidate;
use super::{
    NewRehearsal, Rehearsal, RehearsalPreview, RehearsalResult, RehearsalStatus, RehearsedWorkspace, rules,
    store,
};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::service::cancel_unless_ended;
use crate::formats::protocol::rehearsals::{RehearsalKind, Upgrade};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::platform::selectors::{self, Selector};
use crate::platform::tasks::background;

const RETENTION: Duration = Duration::from_secs(90 * 24 * 60 * 60);

/// Refuses what [`start`] refuses.
#[plumbline_macros::boxed]
pub async fn preview(deps: &Deps, ctx: &Ctx, new: NewRehearsal) -> Result<RehearsalPreview, RunError> {
    Ok(select(&deps.db.conn().await?, ctx, new).await?.2)
}

/// Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn start(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: NewRehearsal,
) -> Result<RehearsalResult, RunError> {
    let selector = new.selector.clone();
    let (upgrade, selected, preview) = select(tx, ctx, new).await?;
    let (id, unit): (Uuid, _) = (deps.ids.mint(), ctx.unit()?);
    business_units::service::require_in_use::<RunError>(tx, ctx, unit).await?;
    let entries = selected.iter().map(|one| (one.id, one.findings(&upgrade)));
    store::insert(tx, unit, id, &upgrade, entries.collect()).await?;
    background::request_dispatch(tx, deps.ids, unit).await?;
    let details = json!({
        "upgrade": upgrade, "selector": selector, "workspace_count": preview.workspace_count,
        "without_plan_role": preview.without_plan_role,
    });
    let result = load(tx, ctx, id).await?;
    audit::service::record(
        tx,
        &Entry::new(Some(unit), ctx.actor.clone(), Action::RehearsalStart, "rehearsal", id, details),
    )
    .await?;
    Ok(result)
}

/// Newest first.
#[plumbline_macros::boxed]
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<Rehearsal>, RunError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let rows = store::list(&deps.db.conn().await?, ctx.scope.unit(), None, page).await?;
    Ok(Page::from_rows(rows.into_iter().map(|(_, rehearsal)| rehearsal).collect(), page.limit, |one| one.id))
}

#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<RehearsalResult, RunError> {
    load(&deps.db.conn().await?, ctx, id).await
}

/// Newest first. With `kind` or `summary`, only the workspaces that have such a finding.
#[plumbline_macros::boxed]
pub async fn list_workspaces(
    deps: &Deps,
    ctx: &Ctx,
    id: Uuid,
    kind: Option<RehearsalKind>,
    summary: Option<String>,
    page: PageRequest,
) -> Result<Page<RehearsedWorkspace>, RunError> {
    let (_, mut all) = load_workspaces(&deps.db.conn().await?, ctx, id).await?;
    all.retain(|workspace| {
        let mut findings = workspace.findings.iter();
        let is_match = (kind.is_none() && summary.is_none())
            || findings.any(|one| {
                kind.is_none_or(|it| it == one.kind) && summary.as_ref().is_none_or(|it| *it == one.summary)
            });
        is_match && page.cursor.is_none_or(|cursor| workspace.id.0 < cursor)
    });
    all.sort_by_key(|workspace| std::cmp::Reverse(workspace.id.0));
    Ok(Page::from_rows(all, page.limit, |workspace| workspace.id.0))
}

/// Keeps the results so far. A rehearsal that has ended stays as it is.
#[plumbline_macros::boxed]
pub async fn cancel(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<RehearsalResult, RunError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (unit, _) = store::find(&tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("rehearsal"))?;
    business_units::service::require_in_use::<RunError>(&tx, ctx, unit).await?;
    // No dispatch is in progress then, so the list of runs below is complete.
    background::lock(&tx, unit).await?;
    if store::find(&tx, Some(unit), id).await?.is_some_and(|(_, it)| it.status == RehearsalStatus::Running) {
        store::set_cancelled(&tx, id).await?;
        let entry =
            Entry::new(Some(unit), ctx.actor.clone(), Action::RehearsalCancel, "rehearsal", id, json!({}));
        audit::service::record(&tx, &entry).await?;
    }
    tx.commit().await?;
    let entries = store::list_entries(&conn, id).await?;
    for run in entries.iter().filter(|entry| entry.is_pending).filter_map(|entry| entry.run_id) {
        let tx = conn.begin().await?;
        cancel_unless_ended(&tx, deps, ctx.actor.clone(), run, "its rehearsal was cancelled").await?;
        tx.commit().await?;
    }
    let result = load(&conn, ctx, id).await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(result)
}

pub(crate) async fn expire(deps: &Deps) -> Result<usize, DbError> {
    store::delete_older(&deps.db.conn().await?, RETENTION).await
}

async fn load(query: &impl Query, ctx: &Ctx, id: Uuid) -> Result<RehearsalResult, RunError> {
    let (rehearsal, workspaces) = load_workspaces(query, ctx, id).await?;
    Ok(rules::report(rehearsal, &workspaces))
}

/// The status is read first, so a rehearsal that has ended has all its results.
async fn load_workspaces(
    query: &impl Query,
    ctx: &Ctx,
    id: Uuid,
) -> Result<(Rehearsal, Vec<RehearsedWorkspace>), RunError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let (_, rehearsal) =
        store::find(query, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("rehearsal"))?;
    Ok((rehearsal, store::list_entries(query, id).await?.into_iter().map(rules::classify).collect()))
}

async fn select(
    query: &impl Query,
    ctx: &Ctx,
    new: NewRehearsal,
) -> Result<(Upgrade, Vec<Candidate>, RehearsalPreview), RunError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let invalid =
        |field: &str, reason: &str| RunError::Invalid { field: field.into(), reason: reason.into() };
    let upgrade = rules::check(new.upgrade).map_err(|(field, reason)| invalid(field, reason))?;
    let selector = new.selector.unwrap_or_else(Selector::all);
    selector.check().map_err(|error| invalid(error.field, &error.reason))?;
    let mut all = selectors::store::of_unit(query, ctx.unit()?).await?;
    // It only narrows an admin's request, so it may match what no admin has confirmed.
    for one in &mut all {
        (one.subject.name, one.subject.is_environment_guessed) = (one.name.clone(), false);
    }
    let matching = |selector: &Selector| {
        HashSet::<_>::from_iter(all.iter().filter(|one| selector.matches(&one.subject)).map(|one| one.id))
    };
    let (ids, mut selected) = (matching(&selector), store::list_candidates(query, ctx.unit()?).await?);
    selected.retain(|one| ids.contains(&one.id));
    for name in &selector.names {
        let named = matching(&Selector { names: vec![name.clone()], ..Selector::default() });
        if !selected.iter().any(|one| named.contains(&one.id)) {
            return Err(invalid("selector", &format!("no selected Terraform workspace is named {name}")));
        }
    }
    let preview = rules::preview(&upgrade, &selected).map_err(|reason| invalid("upgrade", &reason))?;
    Ok((upgrade, selected, preview))
}
