//! Git credentials: what lets Git into the repositories of a unit. Secrets go in and never come out.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::GitCredentialId;
use plumbline_core::platform::page::Page;
use plumbline_core::targets::git_credentials::{
    self, GitCredential, GitCredentialChange, GitCredentialUsage, NewGitCredential, TestGitCredential,
};
use serde::Deserialize;

use super::workspaces::TaskAccepted;
use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_git_credentials,
        create_git_credential,
        get_git_credential,
        update_git_credential,
        delete_git_credential,
        get_git_credential_usage,
        test_git_credential
    ]
}

/// List Git credentials, newest first. Secrets are never returned.
#[utoipa::path(get, path = "/git-credentials", tag = "git-credentials", params(PageQuery),
    responses((status = 200, body = Page<GitCredential>)))]
async fn list_git_credentials(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<GitCredential>>, Problem> {
    Ok(Json(git_credentials::service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Create a Git credential. Each repository uses the credential with the longest matching `path_prefix`.
#[utoipa::path(post, path = "/git-credentials", tag = "git-credentials", request_body = NewGitCredential,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = GitCredential),
        (status = 409, description = "A credential with this name, or this host and path prefix, already exists."),
    ))]
async fn create_git_credential(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewGitCredential>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let made = git_credentials::service::create(tx, &deps, &ctx, new).await?;
        Ok(Created::at(format!("/api/v1/git-credentials/{}", made.id), made))
    })
    .await
}

/// Get a Git credential, without its secret. The `ETag` header contains its version.
#[utoipa::path(get, path = "/git-credentials/{id}", tag = "git-credentials",
    params(("id" = Uuid, Path), ("If-None-Match" = Option<String>, Header)),
    responses((status = 200, body = GitCredential)))]
async fn get_git_credential(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<GitCredentialId>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    answer(&headers, &git_credentials::service::get(&deps, &ctx, id).await?)
}

/// Update a Git credential. Omitted fields, including the secret, are unchanged. The host cannot be changed.
#[utoipa::path(patch, path = "/git-credentials/{id}", tag = "git-credentials", request_body = GitCredentialChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header)),
    responses(
        (status = 200, body = GitCredential),
        (status = 409, description = "A credential with this name, or this host and path prefix, already exists."),
    ))]
async fn update_git_credential(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<GitCredentialId>,
    seen: IfMatch,
    Body(change): Body<GitCredentialChange>,
) -> Result<Response, Problem> {
    let changed = git_credentials::service::update(&deps, &ctx, id, seen.version, change).await?;
    answer(&HeaderMap::new(), &changed)
}

/// How to delete.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct DeleteGitCredential {
    /// Delete the credential even if workspaces use it. Their runs will fail to clone the repository.
    #[serde(default)]
    force: bool,
}

/// Delete a Git credential and its secret.
#[utoipa::path(delete, path = "/git-credentials/{id}", tag = "git-credentials",
    params(("id" = Uuid, Path), DeleteGitCredential),
    responses(
        (status = 204),
        (status = 409, description = "The credential is in use by workspaces."),
    ))]
async fn delete_git_credential(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<GitCredentialId>,
    Query(query): Query<DeleteGitCredential>,
) -> Result<StatusCode, Problem> {
    git_credentials::service::delete(&deps, &ctx, id, query.force).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List the workspaces that use a Git credential.
#[utoipa::path(get, path = "/git-credentials/{id}/usage", tag = "git-credentials", params(("id" = Uuid, Path)),
    responses((status = 200, body = GitCredentialUsage)))]
async fn get_git_credential_usage(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<GitCredentialId>,
) -> Result<Json<GitCredentialUsage>, Problem> {
    Ok(Json(git_credentials::service::usage(&deps, &ctx, id).await?))
}

/// Test a Git credential against a repository. The result is `ok`, `refused`, `host_key_mismatch` or `unreachable`.
#[utoipa::path(post, path = "/git-credentials/{id}/test", tag = "git-credentials", request_body = TestGitCredential,
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = TaskAccepted, description = "The test is queued as a task.")))]
async fn test_git_credential(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<GitCredentialId>,
    once: Once<TestGitCredential>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, request| {
        let asked = git_credentials::service::request_test(tx, &deps, &ctx, id, request).await?;
        Ok(TaskAccepted::later(asked))
    })
    .await
}

fn answer(headers: &HeaderMap, credential: &GitCredential) -> Result<Response, Problem> {
    etag::respond(headers, credential, Some(credential.version))
}
