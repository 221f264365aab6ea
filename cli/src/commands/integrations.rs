//! Integrations of a business unit.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};
use serde_json::{Map, Value, json};

use super::config::{boolean, history, masked, number, on_the_command_line, read_file, shown};
use super::trials;
use super::workspaces::pair;
use crate::api::routes::{self, Route};
use crate::api::{ApiError, Document};
use crate::app::App;
use crate::failure::Usage;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Table, confirm, facts, read_secret_line};

/// `plumb integration …`
#[derive(Debug, Subcommand)]
pub(crate) enum IntegrationCommand {
    /// Show an integration's settings, with secrets masked (operator or admin).
    Show {
        /// Integration name.
        #[arg(value_enum)]
        integration: Name,
    },
    /// Change an integration's settings (admin only). Omitted fields keep their values. Secrets are read from stdin
    /// or files.
    #[command(after_help = "Examples:
  plumb integration set drift interval_hours=24
  pass show slack | plumb integration set slack channel_id=C0123 --secret bot_token
  plumb integration set smtp host=mail.example.com --secret-file password=/run/secrets/smtp")]
    Set(SetArgs),
    /// Reset an integration's settings to their defaults, including secrets (admin only).
    Unset {
        /// Integration name.
        #[arg(value_enum)]
        integration: Name,
        /// Fields to reset (default: all fields).
        fields: Vec<String>,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Test an integration's credentials or send a test message (admin only).
    Test {
        /// Integration to test.
        #[arg(value_enum)]
        integration: Testable,
        /// Print the task ID and exit without waiting for the result.
        #[arg(long)]
        no_wait: bool,
    },
    /// Show an integration's change history (operator or admin).
    History {
        /// Integration name.
        #[arg(value_enum)]
        integration: Name,
        #[command(flatten)]
        page: PageArgs,
    },
    /// List all integrations and their settings, with secrets masked (operator or admin).
    List,
}

/// What to set.
#[derive(Debug, Args)]
pub(crate) struct SetArgs {
    /// Integration name.
    #[arg(value_enum)]
    pub(super) integration: Name,
    /// Non-secret fields to set.
    #[arg(value_name = "FIELD=VALUE", value_parser = pair)]
    pub(super) fields: Vec<(String, String)>,
    /// Secret field to read from the first line of stdin.
    #[arg(long, value_name = "FIELD")]
    pub(super) secret: Option<String>,
    /// Secret field to read from a file; repeat for more.
    #[arg(long, value_name = "FIELD=PATH", value_parser = pair)]
    pub(super) secret_file: Vec<(String, String)>,
}

/// Which integration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Name {
    /// Checkov security scans.
    Checkov,
    /// Rego policy checks.
    Opa,
    /// Infracost cost estimates.
    Infracost,
    /// Limit on the monthly cost that a plan may add.
    Budget,
    /// Order in which changes are promoted through environments.
    Promotion,
    /// Slack notifications.
    Slack,
    /// Microsoft Teams notifications.
    Teams,
    /// Email notifications.
    Smtp,
    /// Incoming webhooks from Git hosts.
    Webhook,
    /// The business unit's infrastructure repository.
    InfraRepo,
    /// Outgoing webhook notifications.
    Notification,
    /// Scheduled drift checks of all workspaces.
    Drift,
    /// Scheduled inventory scans.
    Inventory,
}

/// Which integration can be tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Testable {
    /// Verify the Slack credentials and send a test message.
    Slack,
    /// Verify the Infracost API key.
    Infracost,
    /// Send a test message to the Teams channel.
    Teams,
    /// Send a test email.
    Smtp,
    /// Send a test event to the outgoing webhook.
    Notification,
}

/// The calls about one integration.
struct Calls {
    get: Route<0>,
    update: Route<0>,
    delete: Route<0>,
    history: Route<0>,
}

impl Name {
    fn calls(self) -> Calls {
        use routes::*;
        let [get, update, delete, history] = match self {
            Self::Checkov => [GET_CHECKOV, UPDATE_CHECKOV, DELETE_CHECKOV, CHECKOV_HISTORY],
            Self::Opa => [GET_OPA, UPDATE_OPA, DELETE_OPA, OPA_HISTORY],
            Self::Infracost => [GET_INFRACOST, UPDATE_INFRACOST, DELETE_INFRACOST, INFRACOST_HISTORY],
            Self::Budget => [GET_BUDGET, UPDATE_BUDGET, DELETE_BUDGET, BUDGET_HISTORY],
            Self::Promotion => [GET_PROMOTION, UPDATE_PROMOTION, DELETE_PROMOTION, PROMOTION_HISTORY],
            Self::Drift => [GET_DRIFT, UPDATE_DRIFT, DELETE_DRIFT, DRIFT_HISTORY],
            Self::Inventory => [GET_INVENTORY, UPDATE_INVENTORY, DELETE_INVENTORY, INVENTORY_HISTORY],
            Self::Slack => [GET_SLACK, UPDATE_SLACK, DELETE_SLACK, SLACK_HISTORY],
            Self::Teams => [GET_TEAMS, UPDATE_TEAMS, DELETE_TEAMS, TEAMS_HISTORY],
            Self::Smtp => [GET_SMTP, UPDATE_SMTP, DELETE_SMTP, SMTP_HISTORY],
            Self::Webhook => [GET_WEBHOOK, UPDATE_WEBHOOK, DELETE_WEBHOOK, WEBHOOK_HISTORY],
            Self::InfraRepo => [GET_INFRA_REPO, UPDATE_INFRA_REPO, DELETE_INFRA_REPO, INFRA_REPO_HISTORY],
            Self::Notification => {
                [GET_NOTIFICATION, UPDATE_NOTIFICATION, DELETE_NOTIFICATION, NOTIFICATION_HISTORY]
            }
        };
        Calls { get, update, delete, history }
    }
}

async fn test(app: &App, integration: Testable, no_wait: bool) -> anyhow::Result<Outcome> {
    let (route, asking) = match integration {
        Testable::Slack => (routes::TEST_SLACK, "testing the Slack integration"),
        Testable::Infracost => (routes::TEST_INFRACOST, "testing the Infracost API key"),
        Testable::Teams => (routes::TEST_TEAMS, "sending a message to Teams"),
        Testable::Smtp => (routes::TEST_SMTP, "sending a test email"),
        Testable::Notification => (routes::TEST_NOTIFICATION, "sending a test event"),
    };
    let started = app.client.call(route, []).creates(None).send().await?;
    trials::tell(app, &started, no_wait, asking, |found| {
        let text = |name: &str| found[name].as_str().unwrap_or("…").to_owned();
        match integration {
            Testable::Slack if found["bot_name"].is_null() => {
                vec!["Test passed: Slack accepted the message.".to_owned()]
            }
            Testable::Slack => {
                let passed =
                    format!("Test passed: connected as {} in {}.", text("bot_name"), text("team_name"));
                let warning = found["detail"].as_str().map(|detail| format!("Warning: {detail}"));
                [passed].into_iter().chain(warning).collect()
            }
            Testable::Infracost => vec!["Test passed: Infracost accepted the API key.".to_owned()],
            Testable::Teams => vec![
                "Test passed: the test message was accepted.".to_owned(),
                "A Teams workflow can still fail afterwards, so check that the message is in the channel."
                    .to_owned(),
            ],
            Testable::Smtp | Testable::Notification => {
                vec!["Test passed: the test message was accepted.".to_owned()]
            }
        }
    })
    .await
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: IntegrationCommand) -> anyhow::Result<Outcome> {
    match command {
        IntegrationCommand::Show { integration } => {
            let found = app.client.call(integration.calls().get, []).send().await?;
            show(app, &found)
        }
        IntegrationCommand::List => list(app).await,
        IntegrationCommand::Test { integration, no_wait } => test(app, integration, no_wait).await,
        IntegrationCommand::Set(set) => {
            let calls = set.integration.calls();
            let seen = app.client.call(calls.get, []).send().await?;
            let body = Value::from(changes(&set, &seen.read()?)?);
            let after = app.client.call(calls.update, []).if_match(&seen).body(body).send().await;
            let after = after.map_err(|error| explain_rejection(&set, error))?;
            show(app, &after)
        }
        IntegrationCommand::Unset { integration, fields, yes } => {
            unset(app, &integration.calls(), fields, yes).await
        }
        IntegrationCommand::History { integration, page } => {
            let changes = app.client.call(integration.calls().history, []).page(&page).send().await?;
            history(app, &changes).await
        }
    }
}

async fn list(app: &App) -> anyhow::Result<Outcome> {
    let named = |one: &Name| Some((one.to_possible_value()?.get_name().to_owned(), *one));
    list_as(app, Name::value_variants().iter().filter_map(named)).await
}

/// With `--json`, each item has its `name` and the `settings` that `plumb integration show` prints.
pub(super) async fn list_as(
    app: &App,
    integrations: impl IntoIterator<Item = (String, Name)>,
) -> anyhow::Result<Outcome> {
    let mut items = Vec::new();
    for (name, integration) in integrations {
        let settings: Value = app.client.call(integration.calls().get, []).send().await?.read()?;
        items.push(json!({ "name": name, "settings": settings }));
    }
    let table = Table::new(&["NAME", "SETTINGS"]).shrinking("SETTINGS");
    app.table(&Document::of(&json!({ "items": items })), table, "", |item: Value| {
        let pairs = item["settings"].as_object().into_iter().flatten().filter_map(|(name, value)| {
            let text = field(value);
            (!name.starts_with("updated_") && !text.is_empty()).then(|| format!("{name}={text}"))
        });
        let mut pairs = Vec::from_iter(pairs);
        // A narrow terminal cuts the end.
        pairs.sort_by_key(|pair| !pair.starts_with("mode="));
        [shown(&item["name"]), pairs.join(" ")]
    })
}

async fn unset(app: &App, calls: &Calls, fields: Vec<String>, yes: bool) -> anyhow::Result<Outcome> {
    let seen = app.client.call(calls.get, []).send().await?;
    if !fields.is_empty() {
        let body: Map<String, Value> = fields.into_iter().map(|field| (field, Value::Null)).collect();
        let after = app.client.call(calls.update, []).if_match(&seen).body(body.into()).send().await?;
        return show(app, &after);
    }
    if !yes && !confirm("Reset every field and delete the stored secrets?", "--yes").await? {
        return Err(Usage::error("nothing was changed"));
    }
    app.client.call(calls.delete, []).if_match(&seen).send().await?;
    app.say("Reset all fields to their defaults.")
}

/// The fields to send. What a field holds now tells what its values are.
fn changes(set: &SetArgs, now: &BTreeMap<String, Value>) -> anyhow::Result<Map<String, Value>> {
    let mut changes = Map::new();
    for (field, text) in &set.fields {
        let value = match now.get(field) {
            Some(Value::Object(_)) => return Err(on_the_command_line(field)),
            Some(Value::Bool(_) | Value::Number(_)) if text.is_empty() => {
                return Err(Usage::error(not_empty(set, field)));
            }
            Some(Value::Bool(_)) => boolean(field, text)?,
            Some(Value::Number(_)) => number(field, text)?,
            Some(_) => text.clone().into(),
            None => return Err(unknown(field, now)),
        };
        changes.insert(field.clone(), value);
    }
    if let Some(field) = &set.secret {
        changes.insert(field.clone(), read_secret_line("secret")?.into());
    }
    for (field, path) in &set.secret_file {
        changes.insert(field.clone(), read_file(&PathBuf::from(path))?.into());
    }
    if changes.is_empty() {
        return Err(Usage::error("specify at least one FIELD=VALUE, --secret or --secret-file"));
    }
    Ok(changes)
}

/// Says how to clear a field whose empty value the server rejected. Some fields accept one.
fn explain_rejection(set: &SetArgs, error: anyhow::Error) -> anyhow::Error {
    let Some(ApiError::Problem(problem)) = error.downcast_ref::<ApiError>() else { return error };
    let rejected = problem.facts.get("field").and_then(Value::as_str);
    match set.fields.iter().find(|(field, text)| text.is_empty() && rejected == Some(field.as_str())) {
        Some((field, _)) => anyhow::Error::msg(not_empty(set, field)),
        None => error,
    }
}

fn not_empty(set: &SetArgs, field: &str) -> String {
    let name = set.integration.to_possible_value();
    let name = name.as_ref().map_or("INTEGRATION", |name| name.get_name());
    format!("{field} cannot be empty; to clear it, run `plumb integration unset {name} {field}`")
}

/// Not sent: its value might be a secret under a wrong name.
fn unknown(field: &str, now: &BTreeMap<String, Value>) -> anyhow::Error {
    let known: Vec<&str> =
        now.keys().map(String::as_str).filter(|name| !name.starts_with("updated_")).collect();
    Usage::error(format!("unknown field {field}; valid fields: {}", known.join(", ")))
}

fn show(app: &App, document: &Document) -> anyhow::Result<Outcome> {
    app.show(document, |screen, fields: BTreeMap<String, Value>| {
        let pairs: Vec<(&str, Option<String>)> = fields
            .iter()
            .filter(|(name, _)| !name.starts_with("updated_"))
            .map(|(name, value)| (name.as_str(), Some(field(value))))
            .collect();
        screen.print(&facts(&pairs))
    })
}

fn field(value: &Value) -> String {
    match value {
        Value::Object(secret) => masked(secret["configured"] == true, secret["masked_tail"].as_str()),
        plain => shown(plain),
    }
}
