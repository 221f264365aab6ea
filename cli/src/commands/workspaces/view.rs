//! How workspaces look.

use chrono::{DateTime, Utc};
use plumbline_core::formats::actions::{Action, Subject};
use plumbline_core::targets::workspaces::option_table;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::api::views::{Condition, Workspace};
use crate::api::{Document, Page, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone, ago, facts};

#[derive(Deserialize)]
struct WithOptions {
    #[serde(flatten)]
    workspace: Workspace,
    /// Includes the options that [`Workspace`] has no field for.
    #[serde(flatten)]
    others: Map<String, Value>,
}

/// At a terminal, the reason gets the room of the columns that scripts read.
pub(super) fn table(screen: &Screen, page: Page<Workspace>, empty: &str) -> anyhow::Result<()> {
    const HEADERS: [&str; 7] = ["ID", "NAME", "ENVIRONMENT", "REGION", "DIRECTORY", "STATUS", "REASON"];
    let columns: &[usize] = if screen.width.is_some() { &[1, 2, 5, 6] } else { &[0, 1, 2, 3, 4, 5, 6] };
    let mut table = Table::new(&Vec::from_iter(columns.iter().map(|at| HEADERS[*at]))).shrinking("REASON");
    for workspace in page.items {
        let first = workspace.conditions().next().cloned();
        let (status, reason) =
            first.map_or_else(|| ("-".into(), String::new()), |one| (one.code, one.reason));
        let cells = [
            workspace.id,
            workspace.name,
            workspace.environment + if workspace.environment_guessed { " (guess)" } else { "" },
            workspace.region,
            workspace.tf_working_dir,
            screen.status(&status) + if workspace.locked.is_some() { " (locked)" } else { "" },
            reason,
        ];
        table.row(columns.iter().map(|at| cells[*at].clone()));
    }
    table.print(screen, empty, page.next_cursor.as_deref())
}

/// The status and its reason, then the command of its action.
fn condition(screen: &Screen, workspace_id: &str, condition: Condition) -> String {
    let Condition { code, reason, run_id, action } = condition;
    let action = action.or(run_id.as_ref().map(|_| Action::ShowRun));
    let mut subject = Subject::workspace(workspace_id);
    subject.run = run_id.unwrap_or(subject.run);
    let next = action.map(|action| format!("\nNext: {}", action.command(&subject))).unwrap_or_default();
    let separator = if reason.is_empty() { "" } else { ": " };
    screen.named(&format!("{}{separator}{reason}{next}", screen.status(&code)))
}

/// Prints one workspace.
pub(super) async fn show(app: &App, document: &Document) -> anyhow::Result<Outcome> {
    app.look_up(document, &["id", "run_id", "reason"]).await;
    let mut cluster = None;
    if !app.screen.json
        && let Some(id) = document.read::<Workspace>()?.cluster_id
    {
        cluster = Some(cluster_name(app, &id).await.unwrap_or(id));
    }
    app.show(document, |screen, WithOptions { workspace, others }| {
        screen.print(&describe(app, &workspace, &others, cluster))
    })
}

/// `None` if the cluster cannot be read, as with a workspace-scoped key.
async fn cluster_name(app: &App, id: &str) -> Option<String> {
    let document = app.client.call(routes::GET_CLUSTER, [id]).send().await.ok()?;
    let cluster: Value = document.read().ok()?;
    cluster["name"].as_str().map(str::to_owned)
}

fn describe(
    app: &App,
    workspace: &Workspace,
    others: &Map<String, Value>,
    cluster: Option<String>,
) -> String {
    let is_helm = workspace.kind == "helm";
    let terraform_only = |value: Option<String>| value.filter(|_| !is_helm);
    let screen = &app.screen;
    let now = Utc::now();
    let tool = if is_helm { Some("helm") } else { workspace.tool.as_deref() };
    let tool = tool
        .map(|tool| format!("{tool} {}", workspace.tool_version.as_deref().unwrap_or("(newest available)")));
    let tags = Vec::from_iter(workspace.tags.iter().map(|(key, value)| format!("{key}={value}")));
    let profiles =
        Vec::from_iter(workspace.aws_profiles.iter().map(|(name, account)| format!("{name}={account}")));
    let [blocked, locked] = holds(screen, workspace, now);
    let mut environment = workspace.environment.clone();
    if workspace.environment_guessed {
        let hint = " (a guess; confirm or correct it with plumb workspace update --environment)";
        environment += &screen.paint(Tone::Attention, hint);
    }
    let repository = format!("{} at {}", workspace.repo_url, workspace.repo_ref);
    let options = Vec::from_iter(options(others));
    let kept = workspace.external_state.as_ref();
    let mut conditions = workspace.conditions().map(|one| condition(screen, &workspace.id, one.clone()));
    let mut lines = vec![("workspace", Some(workspace.name.clone())), ("status", conditions.next())];
    lines.extend(conditions.map(|text| ("also", Some(text))));
    lines.extend([
        ("blocked", blocked),
        ("locked", locked),
        ("id", Some(workspace.id.clone())),
        (
            "selected by",
            workspace.variant.is_object().then(|| super::candidates::variant(&workspace.variant)),
        ),
        ("description", workspace.description.clone()),
        ("kind", Some(workspace.kind.clone())),
        ("cluster", cluster.or_else(|| is_helm.then(|| "none".to_owned()))),
        ("environment", Some(environment)),
        ("region", Some(workspace.region.clone())),
        ("account", Some(workspace.aws_account_id.clone()).filter(|id| id != "global")),
        ("AWS profiles", (!profiles.is_empty()).then(|| profiles.join(", "))),
        ("repository", (!workspace.repo_url.is_empty()).then_some(repository)),
        ("uploads", workspace.uploads.clone().filter(|mode| mode != "off")),
        ("directory", Some(workspace.tf_working_dir.clone())),
        ("var files", (!workspace.var_files.is_empty()).then(|| workspace.var_files.join(", "))),
        ("terraform.workspace", workspace.terraform_workspace.clone()),
        ("tool", tool),
        ("agent pool", workspace.pool.clone()),
        ("executor profile", workspace.executor_profile.clone()),
    ]);
    lines.extend(options.iter().map(|(label, value)| (label.as_str(), Some(value.clone()))));
    lines.extend([
        ("tags", (!tags.is_empty()).then(|| tags.join(", "))),
        ("wrapper", workspace.wrapper.clone()),
        ("terragrunt version", workspace.terragrunt_version.clone()),
        ("build command", workspace.build_command.clone()),
        ("state", kept.map(|state| super::backends::describe(state, &workspace.name))),
        ("backend config", Some(workspace.backend_config.join(", ")).filter(|all| !all.is_empty())),
        ("state writes", terraform_only(workspace.state_writes.clone()).filter(|_| kept.is_none())),
        ("state backend", terraform_only(workspace.state_backend.clone())),
        ("updated", Some(ago(workspace.updated_at, now))),
        ("url", Some(app.server().workspace_link(&workspace.id))),
    ]);
    facts(&lines)
}

/// The workspace's block and its lock.
fn holds(screen: &Screen, workspace: &Workspace, now: DateTime<Utc>) -> [Option<String>; 2] {
    let blocked = workspace.blocked.as_ref().map(|blocked| {
        let run = blocked.run_id.as_ref().map(|run| format!(", run {run}")).unwrap_or_default();
        let text = format!("{} ({}{run})", blocked.reason, ago(blocked.at, now));
        let hint = blocked.run_id.as_ref().map(|run| format!("; see plumb run unrecorded {run}"));
        screen.named(&[screen.paint(Tone::Attention, &text), hint.unwrap_or_default()].concat())
    });
    let locked = workspace.locked.as_ref().map(|locked| {
        let text = format!("by {}: {} ({})", locked.who, locked.reason, ago(locked.at, now));
        screen.paint(Tone::Attention, &text)
    });
    [blocked, locked]
}

/// The label and value of each option that is not at its default. Lists and maps need their own line.
fn options(fields: &Map<String, Value>) -> impl Iterator<Item = (String, String)> {
    option_table::TABLE.iter().filter_map(|option| {
        let text = match fields.get(option.name).filter(|value| **value != (option.default)())? {
            Value::Bool(is_on) => if *is_on { "on" } else { "off" }.to_owned(),
            Value::String(text) => text.clone(),
            Value::Number(number) => number.to_string(),
            Value::Object(versions) if option.name == "programs" => {
                let pinned = versions
                    .iter()
                    .filter_map(|(name, version)| Some(format!("{name} {}", version.as_str()?)));
                Vec::from_iter(pinned).join(", ")
            }
            Value::Null | Value::Array(_) | Value::Object(_) => return None,
        };
        Some((option.name.replace('_', " "), text))
    })
}
