//! How workspaces look.

use chrono::{DateTime, Utc};
use plumbline_core::delivery::drift::DriftVerdict;
use plumbline_core::targets::workspaces::option_table;
use serde::Deserialize;
use serde_json::{Map, Value};

use super::Assessment;
use crate::api::views::Workspace;
use crate::api::{Document, Page, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone, ago, facts};

/// A workspace with the fields that not all servers send.
#[derive(Deserialize)]
pub(super) struct Assessed {
    #[serde(flatten)]
    workspace: Workspace,
    #[serde(flatten)]
    assessment: Assessment,
    drift_verdict: Option<DriftVerdict>,
    description: Option<String>,
    executor_profile: Option<String>,
    pool: Option<String>,
    uploads: Option<String>,
    #[serde(flatten)]
    kept: super::backends::KeptBackend,
    #[serde(default)]
    environment_guessed: bool,
    #[serde(default)]
    variant: serde_json::Value,
    #[serde(default)]
    aws_profiles: std::collections::BTreeMap<String, String>,
    /// Includes the options that have no field above.
    #[serde(flatten)]
    others: Map<String, Value>,
}

/// At a terminal, the reason gets the room of the columns that scripts read.
pub(super) fn table(screen: &Screen, page: Page<Assessed>, empty: &str) -> anyhow::Result<()> {
    const HEADERS: [&str; 7] = ["ID", "NAME", "ENVIRONMENT", "REGION", "DIRECTORY", "STATUS", "REASON"];
    let columns: &[usize] = if screen.width.is_some() { &[1, 2, 5, 6] } else { &[0, 1, 2, 3, 4, 5, 6] };
    let mut table = Table::new(&Vec::from_iter(columns.iter().map(|at| HEADERS[*at]))).shrinking("REASON");
    for Assessed { workspace, assessment, environment_guessed, .. } in page.items {
        let first = assessment.conditions().into_iter().next();
        let (status, reason) =
            first.map_or_else(|| ("-".into(), String::new()), |one| (one.code, one.reason));
        let cells = [
            workspace.id,
            workspace.name,
            workspace.environment + if environment_guessed { " (guess)" } else { "" },
            workspace.region,
            workspace.tf_working_dir,
            screen.status(&status) + if workspace.locked.is_some() { " (locked)" } else { "" },
            reason,
        ];
        table.row(columns.iter().map(|at| cells[*at].clone()));
    }
    table.print(screen, empty, page.next_cursor.as_deref())
}

/// For a server that sends no verdict.
fn drift(workspace: &Workspace, status: &str, now: DateTime<Utc>) -> String {
    let seen = workspace.drift_checked_at.map(|at| format!(" ({})", ago(Some(at), now)));
    let doubt = if workspace.is_drift_stale { "; may be out of date" } else { "" };
    format!("{status}{}{doubt}", seen.unwrap_or_default())
}

/// Prints one workspace.
pub(super) async fn show(app: &App, document: &Document) -> anyhow::Result<Outcome> {
    app.look_up(document, &["id", "run_id", "active_run_id", "summary", "reason"]).await;
    let mut cluster = None;
    if !app.screen.json
        && let Some(id) = document.read::<Workspace>()?.cluster_id
    {
        cluster = Some(cluster_name(app, &id).await.unwrap_or(id));
    }
    app.show(document, |screen, assessed: Assessed| screen.print(&describe(app, assessed, cluster)))
}

/// `None` if the cluster cannot be read, as with a workspace-scoped key.
async fn cluster_name(app: &App, id: &str) -> Option<String> {
    let document = app.client.call(routes::GET_CLUSTER, [id]).send().await.ok()?;
    let cluster: Value = document.read().ok()?;
    cluster["name"].as_str().map(str::to_owned)
}

fn describe(app: &App, assessed: Assessed, cluster: Option<String>) -> String {
    let Assessed {
        workspace,
        kept,
        assessment,
        environment_guessed,
        drift_verdict,
        aws_profiles,
        executor_profile,
        pool,
        uploads,
        description,
        variant,
        others,
    } = assessed;
    let is_helm = workspace.kind == "helm";
    let terraform_only = |value: Option<String>| value.filter(|_| !is_helm);
    let screen = &app.screen;
    let now = Utc::now();
    let tool = if is_helm { Some("helm") } else { workspace.tool.as_deref() };
    let tool = tool
        .map(|tool| format!("{tool} {}", workspace.tool_version.as_deref().unwrap_or("(newest available)")));
    let tags = Vec::from_iter(workspace.tags.iter().map(|(key, value)| format!("{key}={value}")));
    let profiles = Vec::from_iter(aws_profiles.iter().map(|(name, account)| format!("{name}={account}")));
    let [blocked, locked] = holds(screen, &workspace, now);
    let mut environment = workspace.environment.clone();
    if environment_guessed {
        let hint = " (a guess; confirm or correct it with plumb workspace update --environment)";
        environment += &screen.paint(Tone::Attention, hint);
    }
    let repository = format!("{} at {}", workspace.repo_url, workspace.repo_ref);
    let stored_drift = || workspace.drift_status.as_ref().map(|status| drift(&workspace, status, now));
    let options = Vec::from_iter(options(&others));
    // The status replaces these facts.
    let is_older = !assessment.has_status();
    let mut conditions = assessment.conditions().into_iter().map(|one| one.describe(screen, &workspace.id));
    let mut lines = vec![("workspace", Some(workspace.name.clone())), ("status", conditions.next())];
    lines.extend(conditions.map(|text| ("also", Some(text))));
    lines.extend([
        ("blocked", blocked),
        ("locked", locked),
        ("drift", drift_verdict.map(|verdict| verdict.summary).or_else(stored_drift).filter(|_| is_older)),
        ("active run", workspace.active_run_id.as_deref().map(|id| screen.named(id)).filter(|_| is_older)),
        ("id", Some(workspace.id.clone())),
        ("selected by", variant.is_object().then(|| super::candidates::variant(&variant))),
        ("description", description),
        ("kind", Some(workspace.kind.clone())),
        ("cluster", cluster.or_else(|| is_helm.then(|| "none".to_owned()))),
        ("environment", Some(environment)),
        ("region", Some(workspace.region.clone())),
        ("account", Some(workspace.aws_account_id.clone()).filter(|id| id != "global")),
        ("AWS profiles", (!profiles.is_empty()).then(|| profiles.join(", "))),
        ("repository", (!workspace.repo_url.is_empty()).then_some(repository)),
        ("uploads", uploads.filter(|mode| mode != "off")),
        ("directory", Some(workspace.tf_working_dir.clone())),
        ("var files", (!workspace.var_files.is_empty()).then(|| workspace.var_files.join(", "))),
        ("terraform.workspace", workspace.terraform_workspace.clone()),
        ("tool", tool),
        ("agent pool", pool),
        ("executor profile", executor_profile),
    ]);
    lines.extend(options.iter().map(|(label, value)| (label.as_str(), Some(value.clone()))));
    lines.extend([
        ("tags", (!tags.is_empty()).then(|| tags.join(", "))),
        ("wrapper", kept.wrapper.clone()),
        ("terragrunt version", kept.terragrunt_version.clone()),
        ("build command", kept.build_command.clone()),
        ("state", kept.describe(&workspace.name)),
        ("backend config", Some(kept.backend_config.join(", ")).filter(|all| !all.is_empty())),
        (
            "state writes",
            terraform_only(workspace.state_writes.clone()).filter(|_| kept.external_state.is_none()),
        ),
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
