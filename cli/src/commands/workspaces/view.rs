//! How workspaces look.

use chrono::{DateTime, Utc};
use plumbline_core::delivery::drift::DriftVerdict;
use plumbline_core::formats::actions::{Action, Subject};
use plumbline_core::targets::workspaces::option_table;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::api::views::Workspace;
use crate::api::{Document, Page, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone, ago, facts};

/// A workspace with its verdicts, which servers up to 0.2.0 do not send.
#[derive(Deserialize)]
pub(super) struct Assessed {
    #[serde(flatten)]
    workspace: Workspace,
    health: Option<Health>,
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

#[derive(Deserialize)]
pub(crate) struct Health {
    status: String,
    pub(crate) reasons: Vec<Reason>,
}

#[derive(Deserialize)]
pub(crate) struct Reason {
    code: String,
    pub(crate) summary: String,
    pub(crate) run_id: Option<String>,
    #[serde(default, deserialize_with = "Action::if_known")]
    action: Option<Action>,
}

impl Health {
    fn status(&self, screen: &Screen) -> String {
        let tone = match self.status.as_str() {
            "ok" => Tone::Good,
            "attention" => Tone::Bad,
            _ => Tone::Attention,
        };
        screen.paint(tone, &self.status.replace('_', " "))
    }

    /// The status and the codes of its reasons.
    fn cell(&self, screen: &Screen) -> String {
        let codes = Vec::from_iter(self.reasons.iter().map(|reason| reason.code.replace('_', " ")));
        let separator = if codes.is_empty() { "" } else { ": " };
        format!("{}{separator}{}", self.status(screen), codes.join(", "))
    }

    /// The status, and each reason with the command that resolves it.
    fn lines(&self, screen: &Screen, workspace: &str) -> String {
        let line = |Reason { summary, run_id, action, .. }: &Reason| {
            let mut subject = Subject::workspace(workspace);
            subject.run = run_id.clone().unwrap_or(subject.run);
            let show = run_id.as_ref().map(|run| format!(" (plumb run show {run})"));
            let next = action.as_ref().map(|action| format!("\n  Next: {}", action.command(&subject)));
            format!("{summary}{}{}", show.unwrap_or_default(), next.unwrap_or_default())
        };
        Vec::from_iter([self.status(screen)].into_iter().chain(self.reasons.iter().map(line))).join("\n")
    }
}

pub(super) fn table(screen: &Screen, page: Page<Assessed>) -> anyhow::Result<()> {
    let mut table =
        Table::new(&["ID", "NAME", "ENVIRONMENT", "REGION", "DIRECTORY", "STATUS", "HEALTH", "UPDATED"])
            .shrinking("DIRECTORY");
    let now = Utc::now();
    for Assessed { workspace, health, environment_guessed, .. } in page.items {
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
            if environment_guessed {
                format!("{} (guess)", workspace.environment)
            } else {
                workspace.environment
            },
            workspace.region,
            workspace.tf_working_dir,
            status,
            health.map_or_else(|| "-".into(), |health| health.cell(screen)),
            updated,
        ]);
    }
    table.print(
        screen,
        "No workspaces. To import some: plumb workspace import URL",
        page.next_cursor.as_deref(),
    )
}

/// For a server that sends no verdict.
fn drift(workspace: &Workspace, status: &str, now: DateTime<Utc>) -> String {
    let seen = workspace.drift_checked_at.map(|at| format!(" ({})", ago(Some(at), now)));
    let doubt = if workspace.is_drift_stale { "; may be out of date" } else { "" };
    format!("{status}{}{doubt}", seen.unwrap_or_default())
}

/// Prints one workspace.
pub(super) async fn show(app: &App, document: &Document) -> anyhow::Result<Outcome> {
    app.look_up(document, &["run_id", "active_run_id", "summary", "reason"]).await;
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
        health,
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
    let tags: Vec<String> = workspace.tags.iter().map(|(key, value)| format!("{key}={value}")).collect();
    let profiles = Vec::from_iter(aws_profiles.iter().map(|(name, account)| format!("{name}={account}")));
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
    let mut environment = workspace.environment.clone();
    if environment_guessed {
        let hint = " (a guess; confirm or correct it with plumb workspace update --environment)";
        environment += &screen.paint(Tone::Attention, hint);
    }
    let repository = format!("{} at {}", workspace.repo_url, workspace.repo_ref);
    let stored_drift = || workspace.drift_status.as_ref().map(|status| drift(&workspace, status, now));
    let options = Vec::from_iter(options(&others));
    let mut lines = vec![
        ("workspace", Some(workspace.name.clone())),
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
    ];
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
        ("health", health.map(|health| screen.named(&health.lines(screen, &workspace.id)))),
        ("drift", drift_verdict.map(|verdict| verdict.summary).or_else(stored_drift)),
        ("active run", workspace.active_run_id.as_deref().map(|id| screen.named(id))),
        ("blocked", blocked),
        ("locked", locked),
        ("updated", Some(ago(workspace.updated_at, now))),
        ("url", Some(app.server().workspace_link(&workspace.id))),
    ]);
    facts(&lines)
}

/// The label and value of each option that is not at its default. Lists and maps need their own line.
fn options(fields: &Map<String, Value>) -> impl Iterator<Item = (String, String)> {
    option_table::TABLE.iter().filter_map(|option| {
        let text = match fields.get(option.name).filter(|value| **value != (option.default)())? {
            Value::Bool(is_on) => if *is_on { "on" } else { "off" }.to_owned(),
            Value::String(text) => text.clone(),
            Value::Number(number) => number.to_string(),
            Value::Null | Value::Array(_) | Value::Object(_) => return None,
        };
        Some((option.name.replace('_', " "), text))
    })
}
