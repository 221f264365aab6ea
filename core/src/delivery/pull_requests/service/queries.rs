//! Use cases of pull requests in the API.

use crate::Deps;
use crate::delivery::pull_requests::model::{PullRequest, PullRequestView};
use crate::delivery::pull_requests::omissions::Omission;
use crate::delivery::pull_requests::store::{self, run_list};
use crate::delivery::repositories::RepositoryError;
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::{PullRequestId, RepositoryId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::page::{Page, PageRequest};

/// One pull request.
pub async fn get(deps: &Deps, ctx: &Ctx, id: PullRequestId) -> Result<PullRequest, RepositoryError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let found = store::find(&conn, ctx.scope.unit(), id).await?.and_then(|stored| stored.shown);
    let pull = found.ok_or(RepositoryError::NotFound("pull request"))?;
    Ok(PullRequest { workspaces: store::workspaces_of(&conn, id).await?, ..pull })
}

/// Pull requests, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    repository: Option<RepositoryId>,
    status: Option<PullRequestStatus>,
    page: PageRequest,
) -> Result<Page<PullRequest>, RepositoryError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let mut all = store::list(&conn, ctx.scope.unit(), (repository, status), page).await?;
    for (id, workspace) in store::workspaces(&conn, all.iter().map(|pull| pull.id).collect()).await? {
        if let Some(pull) = all.iter_mut().find(|pull| pull.id == id) {
            pull.workspaces.push(workspace);
        }
    }
    Ok(Page::from_rows(all, page.limit, |pull| pull.id.0))
}

/// Adds the fields of [`PullRequestView`] to pull requests that the caller has read.
pub async fn views(deps: &Deps, pulls: Vec<PullRequest>) -> Result<Vec<PullRequestView>, RepositoryError> {
    let ids = Vec::from_iter(pulls.iter().map(|pull| pull.id));
    let not_applied = Box::pin(super::shared::not_applied::find(deps, ids.clone())).await?;
    let conn = deps.db.conn().await?;
    let found = store::directories::of_all(&conn, ids.clone()).await?;
    let proposals = store::proposals::of_all(&conn, ids.clone()).await?;
    let runs = run_list::shown(&conn, ids).await?;
    let omitted = |pull: PullRequestId, is_wanted: fn(&Omission) -> bool| {
        let settled = not_applied.iter().filter(|one| one.pull == pull && !one.is_pending);
        settled.filter(|one| is_wanted(&one.omission)).map(|one| one.workspace).collect()
    };
    let view = |pull: PullRequest| PullRequestView {
        unplanned_directories: found
            .iter()
            .filter(|(id, _)| *id == pull.id)
            .map(|(_, one)| one.clone())
            .collect(),
        proposals: proposals
            .iter()
            .filter(|(id, _)| *id == pull.id)
            .map(|(_, one)| one.shown.clone())
            .collect(),
        not_applied_workspace_ids: omitted(pull.id, Omission::is_certain),
        uncertain_workspace_ids: omitted(pull.id, |omission| *omission == Omission::Unknown),
        runs: runs.iter().filter(|(id, _)| *id == pull.id).map(|(_, one)| one.clone()).collect(),
        pull,
    };
    Ok(pulls.into_iter().map(view).collect())
}
