//! What a business unit has ordered from the catalog.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, bail};
use chrono::{DateTime, Utc};
use clap::{Args, Subcommand};
use plumbline_core::provisioning::instances::RetainedVolume;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::watch::Watch;
use crate::api::{Document, Page, routes};
use crate::app::App;
use crate::args::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago, facts};

/// Between two looks at an instance that somebody waits for.
const PAUSE: Duration = Duration::from_secs(1);
/// The events that start or end the retry of a ready instance.
const RETRY_EVENTS: [&str; 4] = ["retried", "verified", "given_up", "deleting"];

/// `plumb instance …`
#[derive(Debug, Subcommand)]
pub enum InstanceCommand {
    /// Order an instance of a service. `plumb catalog show` lists the available services.
    #[command(after_help = "Examples:
  plumb instance order elasticsearch --size small --ttl 7d
  plumb instance order postgres --size large --input replicas=3 --wait")]
    Order(OrderArgs),
    /// List service instances.
    List {
        /// Filter by service name.
        #[arg(long, value_name = "SERVICE")]
        service: Option<String>,
        /// Filter by status, such as `ready` or `deleted`.
        #[arg(long)]
        status: Option<String>,
        #[command(flatten)]
        page: PageArgs,
        #[command(flatten)]
        watch: Watch,
    },
    /// Show an instance's status, health, retained volumes and recent events.
    Status {
        /// Instance ID.
        id: Uuid,
        #[command(flatten)]
        watch: Watch,
    },
    /// Print an instance's outputs, such as connection credentials. Access is recorded in the audit log.
    Outputs {
        /// Instance ID.
        id: Uuid,
        /// Name of a single output to print the value of (default: all outputs).
        name: Option<String>,
    },
    /// Reinstall an instance that failed, is down, or whose last upgrade failed.
    Retry {
        /// Instance ID.
        id: Uuid,
        /// Wait until the instance is ready and healthy.
        #[arg(long, short)]
        wait: bool,
    },
    /// Change when an instance expires.
    Extend {
        /// Instance ID.
        id: Uuid,
        /// New time to live, counted from now, such as 12h or 7d; `forever` if the catalog allows it.
        ttl: String,
    },
    /// Change an instance's size. The upgrade starts immediately.
    Resize {
        /// Instance ID.
        id: Uuid,
        /// New size, as listed by `plumb catalog show`.
        size: String,
    },
    /// Delete an instance. Its volumes are retained or deleted, as the service's volume policy specifies.
    Delete {
        /// Instance ID.
        id: Uuid,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
        /// Wait until the instance is deleted.
        #[arg(long, short)]
        wait: bool,
    },
}

/// What to order.
#[derive(Debug, Args)]
pub struct OrderArgs {
    /// Service name in the catalog.
    service: String,
    /// Instance size, as listed by `plumb catalog show`.
    #[arg(long, short)]
    size: String,
    /// Time to live, such as 12h or 7d (default: set by the catalog).
    #[arg(long)]
    ttl: Option<String>,
    /// Service input; repeat for more. The value is parsed as JSON if possible, and is otherwise a string.
    #[arg(long = "input", short, value_name = "NAME=VALUE")]
    inputs: Vec<String>,
    /// Wait until the instance is ready.
    #[arg(long, short)]
    wait: bool,
}

#[derive(Deserialize)]
struct Instance {
    id: String,
    service_type: String,
    size: String,
    status: String,
    health: Option<String>,
    health_reason: Option<String>,
    health_checked_at: Option<DateTime<Utc>>,
    error: Option<String>,
    release_name: String,
    namespace: Option<String>,
    chart_version: Option<String>,
    #[serde(default)]
    is_behind: bool,
    endpoint: Option<String>,
    expires_at: Option<DateTime<Utc>>,
    created_at: DateTime<Utc>,
    #[serde(default)]
    outputs: BTreeMap<String, Value>,
    #[serde(default)]
    events: Vec<Event>,
    #[serde(default)]
    retained_volumes: Vec<RetainedVolume>,
}

#[derive(Deserialize)]
struct Event {
    kind: String,
    message: String,
    at: DateTime<Utc>,
}

/// Runs one of them.
pub async fn run(app: &App, command: InstanceCommand) -> anyhow::Result<Outcome> {
    match command {
        InstanceCommand::Order(args) => order(app, args).await,
        InstanceCommand::List { service, status, page, watch } => {
            let look = async || {
                let call = app.client.call(routes::LIST_INSTANCES, []);
                let call = call.query("service_type", service.as_ref()).query("status", status.as_ref());
                call.page(&page).send().await
            };
            watch.show(app, look, list).await
        }
        InstanceCommand::Status { id, watch } => {
            let look = async || app.client.call(routes::GET_INSTANCE, [&id.to_string()]).send().await;
            watch.show(app, look, describe).await
        }
        InstanceCommand::Outputs { id, name } => outputs(app, id, name.as_deref()).await,
        InstanceCommand::Retry { id, wait } => {
            let call = app.client.call(routes::RETRY_INSTANCE, [&id.to_string()]).creates(None);
            let instance = call.send().await?;
            let Instance { status, .. } = instance.read()?;
            match (wait, status.as_str()) {
                (false, _) => show(app, &instance),
                (true, "ready") => until_repaired(app, id).await,
                (true, _) => until(app, instance, "ready").await,
            }
        }
        InstanceCommand::Extend { id, ttl } => {
            let ttl = if ttl == "forever" { Value::Null } else { ttl.into() };
            change(app, id, json!({ "ttl": ttl })).await
        }
        InstanceCommand::Resize { id, size } => change(app, id, json!({ "size": size })).await,
        InstanceCommand::Delete { id, yes, wait } => {
            let question = format!("Delete instance {id} and its credentials? Its data may be lost.");
            if app.declines_deletion(yes, &question).await? {
                return Ok(Outcome::Failed);
            }
            let instance = app.client.call(routes::DELETE_INSTANCE, [&id.to_string()]).send().await?;
            if wait { until(app, instance, "deleted").await } else { show(app, &instance) }
        }
    }
}

async fn order(app: &App, args: OrderArgs) -> anyhow::Result<Outcome> {
    let mut inputs = Map::new();
    for pair in &args.inputs {
        let (name, value) =
            pair.split_once('=').with_context(|| format!("invalid --input {pair:?}: expected NAME=VALUE"))?;
        let value = serde_json::from_str(value).unwrap_or_else(|_| Value::from(value));
        place(&mut inputs, name, value);
    }
    let body = json!({ "service_type": args.service, "size": args.size, "inputs": inputs, "ttl": args.ttl });
    let ordered = app.client.call(routes::CREATE_INSTANCE, []).fields(body).creates(None).send().await?;
    if args.wait {
        return until(app, ordered, "ready").await;
    }
    app.screen.note("Provisioning can take a few minutes. Check progress: plumb instance status ID");
    show(app, &ordered)
}

/// `storage.size` is the field `size` of the object `storage`.
fn place(inputs: &mut Map<String, Value>, name: &str, value: Value) {
    match name.split_once('.') {
        Some((first, rest)) => {
            let inner = inputs.entry(first).or_insert_with(|| Value::Object(Map::new()));
            if let Value::Object(inner) = inner {
                place(inner, rest, value);
            }
        }
        None => {
            inputs.insert(name.to_owned(), value);
        }
    }
}

async fn change(app: &App, id: Uuid, body: Value) -> anyhow::Result<Outcome> {
    let changed = app.client.call(routes::UPDATE_INSTANCE, [&id.to_string()]).body(body).send().await?;
    show(app, &changed)
}

/// Waits until the instance has a status, or has failed.
async fn until(app: &App, mut document: Document, wanted: &str) -> anyhow::Result<Outcome> {
    let progress = app.screen.progress();
    loop {
        let instance: Instance = document.read()?;
        if instance.status == wanted {
            drop(progress);
            return show(app, &document);
        }
        if ["failed", "deleting", "deleted"].contains(&&*instance.status) && wanted == "ready" {
            drop(progress);
            show(app, &document)?;
            return Ok(Outcome::Failed);
        }
        progress.now(&format!("{} is {}", instance.service_type, instance.status));
        tokio::time::sleep(PAUSE).await;
        document = app.client.call(routes::GET_INSTANCE, [&instance.id]).send().await?;
    }
}

/// Waits for the retry of a ready instance. Its status does not change, so the result is read from its events.
async fn until_repaired(app: &App, id: Uuid) -> anyhow::Result<Outcome> {
    let progress = app.screen.progress();
    loop {
        let document = app.client.call(routes::GET_INSTANCE, [&id.to_string()]).send().await?;
        let instance: Instance = document.read()?;
        let latest =
            instance.events.iter().map(|event| event.kind.as_str()).find(|kind| RETRY_EVENTS.contains(kind));
        if latest != Some("retried") {
            drop(progress);
            let shown = show(app, &document)?;
            return Ok(if latest == Some("verified") { shown } else { Outcome::Failed });
        }
        progress.now(&format!("{} is being reinstalled", instance.service_type));
        tokio::time::sleep(PAUSE).await;
    }
}

async fn outputs(app: &App, id: Uuid, name: Option<&str>) -> anyhow::Result<Outcome> {
    #[derive(Deserialize)]
    struct Revealed {
        outputs: BTreeMap<String, String>,
    }
    let document = app.client.call(routes::GET_INSTANCE_OUTPUTS, [&id.to_string()]).send().await?;
    if let Some(name) = name {
        let revealed: Revealed = document.read()?;
        let Some(value) = revealed.outputs.get(name) else {
            bail!("the instance has no output named {name:?}")
        };
        return app.say(value);
    }
    app.show(&document, |screen, revealed: Revealed| {
        let pairs: Vec<(&str, Option<String>)> =
            revealed.outputs.iter().map(|(name, value)| (name.as_str(), Some(value.clone()))).collect();
        screen.print(&facts(&pairs))
    })
}

fn list(screen: &Screen, page: Page<Instance>) -> anyhow::Result<()> {
    let mut table =
        Table::new(&["ID", "SERVICE", "SIZE", "STATUS", "HEALTH", "VERSION", "EXPIRES", "ENDPOINT"]);
    for instance in page.items {
        let version = instance.chart_version.clone().unwrap_or_default();
        let version = if instance.is_behind { format!("{version} (outdated)") } else { version };
        table.row([
            instance.id,
            instance.service_type,
            instance.size,
            screen.status(&instance.status),
            instance.health.unwrap_or_default(),
            version,
            instance.expires_at.map(when).unwrap_or_default(),
            instance.endpoint.unwrap_or_default(),
        ]);
    }
    table.shrinking("ENDPOINT").print(screen, "No instances.", page.next_cursor.as_deref())
}

fn when(at: DateTime<Utc>) -> String {
    at.format("%Y-%m-%d %H:%M UTC").to_string()
}

fn show(app: &App, document: &Document) -> anyhow::Result<Outcome> {
    app.show(document, describe)
}

fn describe(screen: &Screen, instance: Instance) -> anyhow::Result<()> {
    let outputs: Vec<&str> = instance.outputs.keys().map(String::as_str).collect();
    let behind = if instance.is_behind { ", upgrade available" } else { "" };
    let reason = instance.health_reason.map(|reason| format!(": {reason}")).unwrap_or_default();
    let checked = instance.health_checked_at.map(|at| ago(Some(at), Utc::now()));
    screen.print(&facts(&[
        ("Instance", Some(instance.id)),
        ("Service", Some(format!("{}, {}", instance.service_type, instance.size))),
        ("Status", Some(screen.status(&instance.status))),
        ("Health", instance.health.map(|health| format!("{health}{reason}"))),
        ("Health checked", checked),
        ("Error", instance.error),
        ("Endpoint", instance.endpoint),
        ("Outputs", (!outputs.is_empty()).then(|| outputs.join(", "))),
        ("Version", instance.chart_version.map(|version| version + behind)),
        ("Release", instance.namespace.map(|namespace| format!("{namespace}/{}", instance.release_name))),
        ("Expires", instance.expires_at.map(when)),
        ("Ordered", Some(when(instance.created_at))),
    ]))?;
    show_retained(screen, instance.retained_volumes)?;
    if instance.events.is_empty() {
        return Ok(());
    }
    screen.print("")?;
    let mut table = Table::new(&["WHEN", "EVENT", "MESSAGE"]);
    for event in instance.events {
        table.row([ago(Some(event.at), Utc::now()), event.kind, event.message]);
    }
    table.shrinking("MESSAGE").print(screen, "", None)
}

/// Lists the volume claims that deleted instances left behind, if there are any.
pub(super) fn show_retained(screen: &Screen, volumes: Vec<RetainedVolume>) -> anyhow::Result<()> {
    if volumes.is_empty() {
        return Ok(());
    }
    screen.print("")?;
    screen.note(
        "These volume claims were retained. Delete them with kubectl when their data is no longer needed:",
    );
    let mut table = Table::new(&["CLUSTER", "CLAIM", "STORAGE", "SERVICE", "INSTANCE", "RETAINED"]);
    for volume in volumes {
        table.row([
            volume.cluster,
            format!("{}/{}", volume.namespace, volume.claim),
            volume.storage.unwrap_or_default(),
            volume.service_type,
            volume.instance_id.to_string(),
            when(volume.retained_at),
        ]);
    }
    table.print(screen, "", None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_with_dots_are_fields_of_objects() {
        let mut inputs = Map::new();
        place(&mut inputs, "replicas", json!(3));
        place(&mut inputs, "storage.size", json!("10Gi"));
        place(&mut inputs, "storage.fast", json!(true));
        assert_eq!(
            Value::Object(inputs),
            json!({ "replicas": 3, "storage": { "size": "10Gi", "fast": true } })
        );
    }
}
