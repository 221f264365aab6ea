//! The changelog of a business unit.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::changelog::{self, ChangelogEntry, NewChangelogEntry, SyncChangelog};
use plumbline_core::formats::ids::ChangelogEntryId;
use plumbline_core::platform::page::Page;

use super::workspaces::TaskAccepted;
use crate::body::{PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_changelog_entries, create_changelog_entry, sync_changelog, delete_changelog_entry]
}

/// List changelog entries, newest date first. Merged pull requests of connected repositories are added automatically.
#[utoipa::path(get, path = "/changelog", tag = "changelog", params(PageQuery),
    responses((status = 200, body = Page<ChangelogEntry>)))]
async fn list_changelog_entries(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<ChangelogEntry>>, Problem> {
    Ok(Json(changelog::service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Add a manual changelog entry.
#[utoipa::path(post, path = "/changelog", tag = "changelog", request_body = NewChangelogEntry,
    params(("Idempotency-Key" = Option<String>, Header)), responses((status = 201, body = ChangelogEntry)))]
async fn create_changelog_entry(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewChangelogEntry>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let entry = changelog::service::create(tx, &deps, &ctx, &new).await?;
        Ok(Created::at(format!("/api/v1/changelog/{}", entry.id), entry))
    })
    .await
}

/// Add a repository's recently merged pull requests to the changelog. Existing and deleted entries are left unchanged.
#[utoipa::path(post, path = "/changelog/sync", tag = "changelog", request_body = SyncChangelog,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = TaskAccepted, description = "A task is queued. Its result has `added`, the number of new entries.")))]
async fn sync_changelog(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<SyncChangelog>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, request| {
        Ok(TaskAccepted::later(
            changelog::service::request_sync(tx, &deps, &ctx, request.repository_id).await?,
        ))
    })
    .await
}

/// Delete a changelog entry. The entry of a pull request is not added again.
#[utoipa::path(delete, path = "/changelog/{id}", tag = "changelog", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_changelog_entry(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ChangelogEntryId>,
) -> Result<StatusCode, Problem> {
    changelog::service::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
