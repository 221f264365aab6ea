//! Which workspace a person means.

use uuid::Uuid;

use crate::api::views::Workspace;
use crate::api::{Document, Page, routes};
use crate::app::App;
use crate::checkout::Checkout;
use crate::commands::export::PAGE_ITEMS;
use crate::directory::choose_workspace;
use crate::failure::Usage;

/// Pages read when looking for a name; a search narrows them, so this many means that it did not.
const PAGES_MAX: usize = 20;
/// Candidates listed in an error.
const CANDIDATES_MAX: usize = 10;

/// The id of a workspace given by id, by name, or by name and environment: `web@prod`.
pub(crate) async fn find_id(app: &App, text: &str) -> anyhow::Result<String> {
    if let Ok(id) = text.parse::<Uuid>() {
        return Ok(id.to_string());
    }
    // No name has an `@`.
    let (name, environment) =
        text.split_once('@').map_or((text, None), |(name, environment)| (name, Some(environment)));
    let candidates = search(app, name, environment).await?;
    let (mut exact, similar): (Vec<Workspace>, Vec<Workspace>) =
        candidates.into_iter().partition(|workspace| workspace.name == name);
    match (exact.pop(), exact.is_empty()) {
        (Some(workspace), true) => Ok(workspace.id),
        (Some(workspace), false) => {
            exact.push(workspace);
            anyhow::bail!(
                "{} workspaces are named `{text}`; specify NAME@ENVIRONMENT or an ID:\n{}",
                exact.len(),
                lines(&exact)
            )
        }
        (None, _) if similar.is_empty() => {
            anyhow::bail!("workspace `{text}` not found; see plumb workspace list")
        }
        (None, _) => {
            anyhow::bail!("workspace `{text}` not found; did you mean:\n{}", lines(&similar))
        }
    }
}

/// The ID for an optional `--workspace`.
pub(crate) async fn find_optional_id(app: &App, text: Option<&str>) -> anyhow::Result<Option<String>> {
    let Some(text) = text else { return Ok(None) };
    find_id(app, text).await.map(Some)
}

/// The IDs for a repeatable option; `None` if it was not passed.
pub(crate) async fn find_ids(app: &App, texts: &[String]) -> anyhow::Result<Option<Vec<String>>> {
    let mut ids = Vec::new();
    for text in texts {
        ids.push(find_id(app, text).await?);
    }
    Ok((!ids.is_empty()).then_some(ids))
}

/// The workspace itself.
pub(crate) async fn get(app: &App, text: &str) -> anyhow::Result<Document> {
    let id = find_id(app, text).await?;
    app.client.call(routes::GET_WORKSPACE, [&id]).send().await
}

/// The workspaces of the checkout's repository: those of the current directory, and those below it.
pub(crate) async fn here_and_below(
    app: &App,
    checkout: &Checkout,
) -> anyhow::Result<(Vec<Workspace>, Vec<Workspace>)> {
    let directory = checkout.directory.as_str();
    let call = app.client.call(routes::LIST_WORKSPACES, []).query("folder", Some(directory));
    let mut found: Vec<Workspace> = call.query("limit", Some(PAGE_ITEMS)).all().await?;
    found.retain(|workspace| checkout.remote_of(&workspace.repo_url).is_some());
    Ok(found.into_iter().partition(|workspace| workspace.tf_working_dir == directory))
}

/// The only workspace of the checkout's repository and current directory, or the user's choice among several.
pub(crate) async fn of_checkout(app: &App, checkout: &Checkout) -> anyhow::Result<Workspace> {
    let directory = checkout.directory.as_str();
    let (mut here, below) = here_and_below(app, checkout).await?;
    if here.len() > 1
        && let Some(id) = choose_workspace(app, None).await?
    {
        here.retain(|workspace| workspace.id == id);
    }
    let none = format!("no workspace uses the directory `{directory}` of this checkout's remotes");
    let problem = match here.len() {
        1 => return Ok(here.remove(0)),
        0 if below.is_empty() => format!("{none}; specify a workspace, or create it with plumb init"),
        0 => format!("{none}; specify one of these, or change to its directory:\n{}", lines(&below)),
        count => {
            format!("{count} workspaces use the directory `{directory}`; specify one:\n{}", lines(&here))
        }
    };
    Err(Usage::error(problem))
}

async fn search(app: &App, name: &str, environment: Option<&str>) -> anyhow::Result<Vec<Workspace>> {
    let mut found = Vec::new();
    let mut cursor = None;
    for _ in 0..PAGES_MAX {
        let call = app.client.call(routes::LIST_WORKSPACES, []).query("q", Some(name));
        let call = call.query("environment", environment).query("cursor", cursor);
        let page: Page<Workspace> = call.send().await?.read()?;
        found.extend(page.items);
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    Ok(found)
}

fn lines(workspaces: &[Workspace]) -> String {
    let mut lines: Vec<String> = workspaces
        .iter()
        .take(CANDIDATES_MAX)
        .map(|it| {
            let cloud =
                [it.region.as_str(), it.aws_account_id.as_str()].into_iter().filter(|part| *part != "global");
            let place = Vec::from_iter([it.environment.as_str()].into_iter().chain(cloud)).join(", ");
            format!("  {}  {}  ({place}; {} {})", it.id, it.name, it.repo_url, it.tf_working_dir)
        })
        .collect();
    if workspaces.len() > CANDIDATES_MAX {
        lines.push(format!("  and {} more", workspaces.len() - CANDIDATES_MAX));
    }
    lines.join("\n")
}
