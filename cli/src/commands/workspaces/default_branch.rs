//! Points a new workspace to its repository's default branch. The API cannot do this when it creates the workspace,
//! because only tasks reach Git hosts.

use std::time::Duration;

use anyhow::Context as _;
use serde_json::json;

use crate::api::views::Workspace;
use crate::api::{Document, routes};
use crate::app::App;
use crate::commands::tasks;

/// Covers the server's time limit for one Git command.
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(45);

/// The workspace after the change. If the repository cannot be read, the workspace keeps its ref and the user is warned.
pub(super) async fn select(app: &App, created: Document) -> anyhow::Result<Document> {
    let workspace: Workspace = created.read()?;
    let found = tokio::time::timeout(WAIT_MAX, find(app, &workspace.id)).await;
    match found.unwrap_or_else(|_| Err(anyhow::anyhow!("the repository did not respond in time"))) {
        Ok(branch) if branch == workspace.repo_ref => Ok(created),
        Ok(branch) => {
            let current = app.client.call(routes::GET_WORKSPACE, [&workspace.id]).send().await?;
            let call = app.client.call(routes::UPDATE_WORKSPACE, [&workspace.id]).if_match(&current);
            call.body(json!({ "repo_ref": branch })).send().await
        }
        Err(error) => {
            app.screen.warn(&format!(
                "{error}\nThe workspace uses the branch {}. To change it: plumb workspace update {} --repo-ref REF",
                workspace.repo_ref, app.named(&workspace.id).await
            ));
            Ok(created)
        }
    }
}

pub(crate) async fn find(app: &App, workspace_id: &str) -> anyhow::Result<String> {
    let started = app.client.call(routes::LIST_BRANCHES, [workspace_id]).creates(None).send().await?;
    let (_, task) = tasks::wait_for_first_attempt(app, &started, "reading the default branch").await?;
    let branch = task.result.as_ref().and_then(|result| result["default_branch"].as_str());
    branch.map(str::to_owned).context("the repository has no default branch")
}
