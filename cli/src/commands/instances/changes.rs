//! Changing an instance's name, inputs, size, deliveries, protection and expiry.

use std::io::IsTerminal as _;

use chrono::{DateTime, Utc};
use clap::{ArgGroup, Args};
use plumbline_core::formats::text::parse_seconds;
use serde_json::{Value, json};
use uuid::Uuid;

use super::view::{Instance, get, note_expiry, show, when};
use super::{inputs, previews, waits};
use crate::api::routes;
use crate::app::App;
use crate::commands::replacement;
use crate::outcome::Outcome;
use crate::output::confirm;

/// How far the local clock may be behind the server's before a repeated TTL looks like a shorter one.
const CLOCK_SKEW_SECONDS: i64 = 60;

// No doc comments on these structs: they would replace the command's help.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("change").required(true).multiple(true)))]
#[group(skip)]
pub(crate) struct Update {
    /// New name, unique in the business unit.
    #[arg(long, group = "change", conflicts_with = "dry_run")]
    name: Option<String>,
    /// New size, as listed by `plumb catalog show`.
    #[arg(long, short, group = "change")]
    size: Option<String>,
    /// Input to set; repeat for more. The value gets the type that the service's schema specifies.
    #[arg(long = "input", short, value_name = "NAME=VALUE", group = "change")]
    inputs: Vec<String>,
    /// Input to remove, so that the catalog's value applies; repeat for more.
    #[arg(long, value_name = "NAME", group = "change")]
    unset: Vec<String>,
    /// Secret to deliver the outputs to; repeat for more. Replaces the current list.
    #[arg(long, value_name = "[CLUSTER/]NAMESPACE/SECRET", group = "change", conflicts_with = "dry_run")]
    deliver_to: Vec<String>,
    /// Remove all delivered Secrets.
    #[arg(long, group = "change", conflicts_with_all = ["deliver_to", "dry_run"])]
    no_delivery: bool,
    /// Protect the instance from deletion, also when it expires.
    #[arg(long, group = "change", conflicts_with = "dry_run")]
    protect: bool,
    /// Remove the deletion protection.
    #[arg(long, group = "change", conflicts_with_all = ["protect", "dry_run"])]
    unprotect: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Options {
    /// Preview the change without making it. Exits with 1 if it would be refused.
    #[arg(long, conflicts_with = "wait")]
    dry_run: bool,
    /// Stay on the installed version, although the catalog has another.
    #[arg(long)]
    keep_version: bool,
    /// Skip the confirmation prompt for a change that also upgrades the instance, or reverts a change made elsewhere.
    #[arg(long, short)]
    yes: bool,
    /// Wait until the change is installed, the instance is healthy and its outputs are delivered.
    #[arg(long, short)]
    wait: bool,
}

pub(super) async fn update(
    app: &App,
    id: Uuid,
    update: Update,
    options: &Options,
) -> anyhow::Result<Outcome> {
    let before: Instance = get(app, id).await?.read()?;
    let patch = inputs::parse(app, &before.service_type, &update.inputs, &update.unset).await?;
    let fields = json!({
        "name": update.name,
        "size": update.size,
        "inputs": (!patch.is_empty()).then_some(&patch),
        "deliver_to": replacement(&update.deliver_to, update.no_delivery),
        "deletion_protection": (update.protect || update.unprotect).then_some(update.protect),
    });
    send(app, id, &before, fields, options).await
}

pub(super) async fn resize(app: &App, id: Uuid, size: &str, options: &Options) -> anyhow::Result<Outcome> {
    let before: Instance = get(app, id).await?.read()?;
    send(app, id, &before, json!({ "size": size }), options).await
}

/// Whether the user declined a side effect. Scripts only get a note, so that they keep working without `--yes`.
async fn declines(app: &App, effect: &str, yes: bool) -> anyhow::Result<bool> {
    if yes || !std::io::stdin().is_terminal() {
        app.screen.tell(effect);
        return Ok(false);
    }
    let is_declined = !confirm(effect, "--yes").await?;
    if is_declined {
        app.screen.note("Nothing was changed.");
    }
    Ok(is_declined)
}

pub(super) async fn set_expiry(app: &App, id: Uuid, ttl: &str, yes: bool) -> anyhow::Result<Outcome> {
    // The server reports an invalid TTL.
    if let Some(seconds) = parse_seconds(ttl).filter(|_| !yes) {
        let instance: Instance = get(app, id).await?.read()?;
        if is_earlier(seconds, instance.expires_at) {
            let current = instance.expires_at.map_or_else(|| "never".to_owned(), when);
            let question = format!(
                "This shortens the life of {} (current expiry: {current}). Delete it {ttl} from now?",
                instance.name()
            );
            if !confirm(&question, "--yes").await? {
                app.screen.note("Nothing was changed.");
                return Ok(Outcome::Failed);
            }
        }
    }
    let body = json!({ "ttl": (ttl != "forever").then_some(ttl) });
    show(app, &app.client.call(routes::UPDATE_INSTANCE, [&id.to_string()]).body(body).send().await?)
}

/// Sends the fields that are not null.
async fn send(
    app: &App,
    id: Uuid,
    before: &Instance,
    mut fields: Value,
    options: &Options,
) -> anyhow::Result<Outcome> {
    fields["keep_version"] = json!(options.keep_version.then_some(true));
    if options.dry_run {
        return previews::run(app, id, fields).await;
    }
    let names_values = fields["inputs"].is_object() || fields["size"].is_string();
    let installs = fields["inputs"].is_object()
        || fields["size"].as_str().is_some_and(|size| size != before.size)
        || (names_values && before.problem(&["changed_elsewhere"]).is_some());
    let upgrade = before.upgrades_to.as_ref().filter(|_| !options.keep_version);
    let upgrade =
        upgrade.map(|version| format!("This change also upgrades {} to version {version}.", before.name()));
    let revert = before.problem(&["changed_elsewhere", "drifted"]);
    let revert = revert.map(|problem| format!("{}. This change reverts that.", problem.summary));
    let effects = Vec::from_iter(upgrade.into_iter().chain(revert)).join(" ");
    if installs && !effects.is_empty() && declines(app, &effects, options.yes).await? {
        return Ok(Outcome::Failed);
    }
    let unprotects = fields["deletion_protection"] == false;
    let changed = app.client.call(routes::UPDATE_INSTANCE, [&id.to_string()]).fields(fields).send().await?;
    let after: Instance = changed.read()?;
    if unprotects {
        note_expiry(&app.screen, &after);
    }
    if !options.wait {
        return show(app, &changed);
    }
    // If the request installs nothing, the result of an earlier change is not its result.
    let is_idle = (&before.size, &before.inputs) == (&after.size, &after.inputs)
        && waits::change_result(before).is_some()
        && !(installs && after.is_upgrading == Some(true));
    match after.status.as_str() {
        "ready" if is_idle && names_values => waits::until_confirmed(app, changed).await,
        "ready" if is_idle => waits::until_refreshed(app, changed).await,
        "ready" => waits::until_changed(app, id).await,
        _ => waits::until_ready(app, changed).await,
    }
}

fn is_earlier(ttl_seconds: u64, expires_at: Option<DateTime<Utc>>) -> bool {
    expires_at.is_none_or(|at| {
        u64::try_from((at - Utc::now()).num_seconds() - CLOCK_SKEW_SECONDS)
            .is_ok_and(|left| ttl_seconds < left)
    })
}
