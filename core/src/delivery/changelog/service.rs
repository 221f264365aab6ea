//! Use cases of the changelog.

use serde_json::json;

use super::{ChangelogEntry, NewChangelogEntry, rules, store};
use crate::Deps;
use crate::delivery::repositories::{self, Repository, RepositoryError};
use crate::formats::fields::InvalidField;
use crate::formats::forges::ForgeKind;
use crate::formats::ids::{ChangelogEntryId, IdSource, RepositoryId, TaskId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::platform::tasks::{self, NewTask, TaskKind};
use crate::targets::forges::ForgePullRequest;

const NOT_FOUND: RepositoryError = RepositoryError::NotFound("changelog entry");

/// Entries, newest date first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    page: PageRequest,
) -> Result<Page<ChangelogEntry>, RepositoryError> {
    ctx.require(Permission::Read)?;
    let rows = store::list(&deps.db.conn().await?, ctx.scope.unit(), page).await?;
    Ok(Page::from_rows(rows, page.limit, |entry| entry.id.0))
}

/// Adds a manual entry.
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewChangelogEntry,
) -> Result<ChangelogEntry, RepositoryError> {
    ctx.require(Permission::AdministerIntegrations)?;
    let (unit, id): (_, ChangelogEntryId) = (ctx.unit()?, deps.ids.mint());
    let content = rules::manual(new, ctx.actor.name())?;
    store::insert(tx, id, unit, None, &content).await?;
    let entry = store::lock(tx, Some(unit), id).await?.ok_or(NOT_FOUND)?;
    record(tx, ctx, &entry, Action::ChangelogCreate).await?;
    Ok(entry)
}

/// Deletes an entry. That of a pull request is not added again.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: ChangelogEntryId) -> Result<(), RepositoryError> {
    ctx.require(Permission::AdministerIntegrations)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let entry = store::lock(&tx, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?;
    business_units::service::require_in_use::<RepositoryError>(&tx, ctx, entry.business_unit_id).await?;
    store::delete(&tx, id).await?;
    record(&tx, ctx, &entry, Action::ChangelogDelete).await?;
    Ok(tx.commit().await?)
}

/// Queues a task that adds a repository's recently merged pull requests. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn request_sync(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RepositoryId,
) -> Result<TaskId, RepositoryError> {
    ctx.require(Permission::AdministerIntegrations)?;
    let found = repositories::store::find(tx, ctx.scope.unit(), id).await?;
    let repository = found.ok_or(RepositoryError::NotFound("repository"))?.shown;
    let unit = repository.business_unit_id;
    business_units::service::require_in_use::<RepositoryError>(tx, ctx, unit).await?;
    if repository.forge == ForgeKind::None {
        let reason = "the repository is not connected to a Git host, so it has no pull requests";
        return Err(InvalidField::new("repository_id", reason).into());
    }
    let mut task = NewTask::new(TaskKind::ChangelogSync, unit, id, format!("changelog_sync:{id}"));
    (task.requested_by, task.traceparent) = (ctx.actor.user_id(), ctx.traceparent.clone());
    let task_id = tasks::service::enqueue(tx, deps.ids, &task).await?.task_id();
    let details = json!({ "repository": repository.key, "task_id": task_id });
    let entry = Entry::new(Some(unit), ctx.actor.clone(), Action::ChangelogSync, "repository", id, details);
    audit::service::record(tx, &entry).await?;
    Ok(task_id)
}

/// Adds the entry of a merged pull request. Returns false if it has or had one.
pub(crate) async fn add_merged(
    query: &impl Query,
    ids: IdSource,
    repository: &Repository,
    pull: &ForgePullRequest,
) -> Result<bool, DbError> {
    let source = Some((repository.id, pull.number));
    store::insert(query, ids.mint(), repository.business_unit_id, source, &rules::merged(pull)).await
}

async fn record(tx: &Tx<'_>, ctx: &Ctx, entry: &ChangelogEntry, action: Action) -> Result<(), DbError> {
    let details = json!({
        "source": entry.source, "title": entry.title, "repository_id": entry.repository_id,
        "pull_request_number": entry.pull_request_number,
    });
    let unit = Some(entry.business_unit_id);
    let audited = Entry::new(unit, ctx.actor.clone(), action, "changelog_entry", entry.id, details);
    audit::service::record(tx, &audited).await
}
