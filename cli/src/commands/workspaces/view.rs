//! How workspaces look.

use chrono::{DateTime, Utc};
use serde_json::Value;

use crate::api::views::Workspace;
use crate::api::{Document, Page, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone, ago, facts};

pub(super) fn table(screen: &Screen, page: Page<Workspace>) -> anyhow::Result<()> {
    let mut table = Table::new(&["ID", "NAME", "ENVIRONMENT", "REGION", "DIRECTORY", "STATUS", "UPDATED"])
        .shrinking("DIRECTORY");
    let now = Utc::now();
    for workspace in page.items {
        let status = if workspace.blocked.is_some() {
            screen.status("blocked")
        } else if workspace.locked.is_some() {
            screen.status("locked")
        } else if workspace.active_run_id.is_some() {
            "busy".into()
        } else {
            "idle".into()
        };
        let updated = ago(workspace.updated_at, now);
        table.row([
            workspace.id,
            workspace.name,
            workspace.environment,
            workspace.region,
            workspace.tf_working_dir,
            status,
            updated,
        ]);
    }
    table.print(
        screen,
        "No workspaces. To import some: plumb workspace import URL",
        page.next_cursor.as_deref(),
    )
}

fn drift(workspace: &Workspace, status: &str, now: DateTime<Utc>) -> String {
    let seen = workspace.drift_checked_at.map(|at| format!(" ({})", ago(Some(at), now)));
    let doubt = if workspace.is_drift_stale { "; may be out of date" } else { "" };
    format!("{status}{}{doubt}", seen.unwrap_or_default())
}

/// Prints one workspace.
pub(super) async fn show(app: &App, document: &Document) -> anyhow::Result<Outcome> {
    let mut cluster = None;
    if !app.screen.json
        && let Some(id) = document.read::<Workspace>()?.cluster_id
    {
        cluster = Some(cluster_name(app, &id).await.unwrap_or(id));
    }
    app.show(document, |screen, workspace: Workspace| screen.print(&describe(app, &workspace, cluster)))
}

/// `None` if the cluster cannot be read, as with a workspace-scoped key.
async fn cluster_name(app: &App, id: &str) -> Option<String> {
    let document = app.client.call(routes::GET_CLUSTER, [id]).send().await.ok()?;
    let cluster: Value = document.read().ok()?;
    cluster["name"].as_str().map(str::to_owned)
}

fn describe(app: &App, workspace: &Workspace, cluster: Option<String>) -> String {
    let is_helm = workspace.kind == "helm";
    let terraform_only = |value: Option<String>| value.filter(|_| !is_helm);
    let screen = &app.screen;
    let now = Utc::now();
    let tool = if is_helm { Some("helm") } else { workspace.tool.as_deref() };
    let tool = tool
        .map(|tool| format!("{tool} {}", workspace.tool_version.as_deref().unwrap_or("(newest available)")));
    let tags: Vec<String> = workspace.tags.iter().map(|(key, value)| format!("{key}={value}")).collect();
    let blocked = workspace.blocked.as_ref().map(|blocked| {
        let run = blocked.run_id.as_ref().map(|run| format!(", run {run}")).unwrap_or_default();
        let text = format!("{} ({}{run})", blocked.reason, ago(blocked.at, now));
        let hint = blocked.run_id.as_ref().map(|run| format!("; see plumb run unrecorded {run}"));
        [screen.paint(Tone::Attention, &text), hint.unwrap_or_default()].concat()
    });
    let locked = workspace.locked.as_ref().map(|locked| {
        let text = format!("by {}: {} ({})", locked.who, locked.reason, ago(locked.at, now));
        screen.paint(Tone::Attention, &text)
    });
    facts(&[
        ("workspace", Some(workspace.name.clone())),
        ("id", Some(workspace.id.clone())),
        ("kind", Some(workspace.kind.clone())),
        ("cluster", cluster.or_else(|| is_helm.then(|| "none".to_owned()))),
        ("environment", Some(workspace.environment.clone())),
        ("region", Some(workspace.region.clone())),
        ("account", Some(workspace.aws_account_id.clone())),
        ("repository", Some(format!("{} at {}", workspace.repo_url, workspace.repo_ref))),
        ("directory", Some(workspace.tf_working_dir.clone())),
        ("var files", (!workspace.var_files.is_empty()).then(|| workspace.var_files.join(", "))),
        ("terraform.workspace", workspace.terraform_workspace.clone()),
        ("tool", tool),
        ("tags", (!tags.is_empty()).then(|| tags.join(", "))),
        ("state writes", terraform_only(workspace.state_writes.clone())),
        ("state backend", terraform_only(workspace.state_backend.clone())),
        ("drift", workspace.drift_status.as_ref().map(|status| drift(workspace, status, now))),
        ("active run", workspace.active_run_id.clone()),
        ("blocked", blocked),
        ("locked", locked),
        ("updated", Some(ago(workspace.updated_at, now))),
        ("url", Some(app.server().workspace_link(&workspace.id))),
    ])
}
