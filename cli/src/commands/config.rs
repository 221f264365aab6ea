//! Tunables of the platform, and what integrations share with them: values, secrets, histories.

use std::collections::BTreeMap;
use std::path::PathBuf;

use chrono::Utc;
use clap::{Args, Subcommand};
use serde_json::{Value, json};

use crate::api::views::{ConfigChange, Tunable};
use crate::api::{Document, routes};
use crate::app::App;
use crate::failure::Usage;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago, facts, read_secret_line};

/// `plumb config …`
#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// List server settings and their current values (admin only).
    List,
    /// Show a setting's current value, default and allowed values.
    #[command(name = "show", visible_alias = "get")]
    Get {
        /// Setting key, such as `auth.access_token_expire_minutes`.
        key: String,
    },
    /// Change a setting (superadmin only). Secrets must be passed with --stdin or --file.
    #[command(after_help = "Examples:
  plumb config set auth.access_token_expire_minutes 60
  pass show oidc | plumb config set auth.oidc.client_secret --stdin")]
    Set(SetArgs),
    /// Reset a setting to its default (superadmin only).
    Unset {
        /// Setting key, such as `auth.access_token_expire_minutes`.
        key: String,
    },
    /// Show a setting's change history (superadmin only).
    History {
        /// Setting key, such as `auth.access_token_expire_minutes`.
        key: String,
        #[command(flatten)]
        page: PageArgs,
    },
}

/// What to set.
#[derive(Debug, Args)]
pub(crate) struct SetArgs {
    /// Setting key, such as `auth.access_token_expire_minutes`.
    key: String,
    /// New value. Not allowed for secrets.
    #[arg(required_unless_present_any = ["stdin", "file"], conflicts_with_all = ["stdin", "file"])]
    value: Option<String>,
    /// Read the value from the first line of stdin.
    #[arg(long, conflicts_with = "file")]
    stdin: bool,
    /// Read the value from a file.
    #[arg(long, value_name = "PATH")]
    file: Option<PathBuf>,
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: ConfigCommand) -> anyhow::Result<Outcome> {
    match command {
        ConfigCommand::List => list(app).await,
        ConfigCommand::Get { key } => {
            let tunable = app.client.call(routes::GET_TUNABLE, [&key]).send().await?;
            app.look_up(&tunable, &["updated_by"]).await;
            app.show(&tunable, |screen, tunable: Tunable| screen.print(&describe(screen, &key, &tunable)))
        }
        ConfigCommand::Set(set) => {
            let seen = app.client.call(routes::GET_TUNABLE, [&set.key]).send().await?;
            let value = value_of(&set, &seen.read()?)?;
            let body = json!({ "value": value });
            let call = app.client.call(routes::SET_TUNABLE, [&set.key]).if_match(&seen).body(body);
            let after = call.send().await?;
            app.look_up(&after, &["updated_by"]).await;
            app.show(&after, |screen, after: Tunable| screen.print(&describe(screen, &set.key, &after)))
        }
        ConfigCommand::Unset { key } => {
            let seen = app.client.call(routes::GET_TUNABLE, [&key]).send().await?;
            app.client.call(routes::UNSET_TUNABLE, [&key]).if_match(&seen).send().await?;
            app.say(&format!("Reset {key} to its default."))
        }
        ConfigCommand::History { key, page } => {
            let changes = app.client.call(routes::TUNABLE_HISTORY, [&key]).page(&page).send().await?;
            history(app, &changes).await
        }
    }
}

async fn list(app: &App) -> anyhow::Result<Outcome> {
    let tunables = app.client.call(routes::LIST_TUNABLES, []).send().await?;
    app.show(&tunables, |screen, tunables: BTreeMap<String, Tunable>| {
        let mut table = Table::new(&["KEY", "VALUE", "DEFAULT", "DESCRIPTION"]).shrinking("DESCRIPTION");
        for (key, tunable) in tunables {
            let default = shown(&tunable.default);
            table.row([key, held(&tunable), default, tunable.description]);
        }
        table.print(screen, "No settings.", None)
    })
}

fn value_of(set: &SetArgs, tunable: &Tunable) -> anyhow::Result<Value> {
    let text = match (&set.value, &set.file) {
        (Some(_), _) if tunable.kind == "secret" => return Err(on_the_command_line(&set.key)),
        (Some(value), _) => value.clone(),
        (None, Some(path)) => read_file(path)?,
        (None, None) => read_secret_line("value")?,
    };
    match tunable.kind.as_str() {
        "bool" => boolean(&set.key, &text),
        "integer" | "duration" => number(&set.key, &text),
        _ => Ok(text.into()),
    }
}

/// A value for a field that holds booleans.
pub(super) fn boolean(name: &str, text: &str) -> anyhow::Result<Value> {
    let value = text.parse::<bool>().map_err(|_| Usage::error(format!("{name} must be true or false")))?;
    Ok(value.into())
}

/// A value for a field that holds numbers.
pub(super) fn number(name: &str, text: &str) -> anyhow::Result<Value> {
    let value = text.parse::<i64>().map_err(|_| Usage::error(format!("{name} must be a whole number")))?;
    Ok(value.into())
}

/// Whoever lists processes would have read it.
pub(super) fn on_the_command_line(name: &str) -> anyhow::Error {
    Usage::error(format!("{name} is a secret; pass it on stdin or in a file, not on the command line"))
}

/// A value from a file, without the newline at its end.
pub(super) fn read_file(path: &std::path::Path) -> anyhow::Result<String> {
    let text = super::read_text(path).map_err(|error| Usage::error(format!("{error:#}")))?;
    Ok(text.trim_end_matches(['\r', '\n']).to_owned())
}

/// A value for people.
pub(super) fn shown(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// The end of a secret, or whether there is one.
pub(super) fn masked(configured: bool, tail: Option<&str>) -> String {
    match (configured, tail) {
        (false, _) => String::new(),
        (true, Some(tail)) => tail.to_owned(),
        (true, None) => "(set)".to_owned(),
    }
}

/// Shows who changed what.
pub(super) async fn history(app: &App, changes: &Document) -> anyhow::Result<Outcome> {
    app.look_up(changes, &["changed_by"]).await;
    let now = Utc::now();
    let table = Table::new(&["WHEN", "KEY", "CHANGE", "FROM", "TO", "BY"]);
    app.table(changes, table, "No changes recorded.", |change: ConfigChange| {
        [
            ago(change.changed_at, now),
            change.key,
            change.change,
            shown(&change.old_value),
            shown(&change.new_value),
            change.changed_by.unwrap_or_else(|| "system".into()),
        ]
    })
}

fn held(tunable: &Tunable) -> String {
    if tunable.kind == "secret" {
        masked(tunable.configured, tunable.masked_tail.as_deref())
    } else {
        shown(&tunable.value)
    }
}

fn describe(screen: &Screen, key: &str, tunable: &Tunable) -> String {
    let bounds = tunable.min.zip(tunable.max).map(|(min, max)| format!("{min} to {max}"));
    facts(&[
        ("key", Some(key.to_owned())),
        ("value", Some(held(tunable))),
        ("default", Some(shown(&tunable.default))),
        ("type", Some(tunable.kind.clone())),
        ("allowed", bounds.or_else(|| tunable.words.as_ref().map(|words| words.join(", ")))),
        ("description", Some(tunable.description.clone())),
        ("changed", tunable.updated_at.map(|at| ago(Some(at), Utc::now()))),
        ("by", tunable.updated_by.as_deref().map(|id| screen.named(id))),
    ])
}
