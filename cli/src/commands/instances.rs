//! What a business unit has ordered from the catalog.

mod changes;
mod deletions;
mod inputs;
mod names;
mod previews;
mod view;
mod waits;

use std::collections::BTreeMap;

use anyhow::bail;
use clap::{Args, Subcommand};
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use self::changes::{Options, Update};
use self::deletions::Recovery;
pub(super) use self::inputs::pairs;
use self::names::find_id;
pub(super) use self::view::{Instance, show_attention, show_retained};
use self::view::{describe, list, show};
use self::waits::{until_ready, until_repaired};
use super::watch::Watch;
use crate::api::routes;
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{confirm, facts};

/// `plumb instance …`
#[derive(Subcommand)]
pub(crate) enum InstanceCommand {
    /// Order an instance of a service. `plumb catalog show SERVICE` lists its sizes and inputs.
    #[command(after_help = "Examples:
  plumb instance order elasticsearch --size small --ttl 7d
  plumb instance order postgres --name orders-db --size large --protect --deliver-to shop/orders-db --wait")]
    #[command(visible_alias = "create")]
    Order(OrderArgs),
    /// List service instances.
    List {
        /// Filter by service name.
        #[arg(long, value_name = "SERVICE")]
        service: Option<String>,
        /// Filter by status, such as `ready` or `deleted`.
        #[arg(long)]
        status: Option<String>,
        /// List only the instances that need attention.
        #[arg(long)]
        attention: bool,
        #[command(flatten)]
        page: PageArgs,
        #[command(flatten)]
        watch: Watch,
    },
    /// Show an instance's status, health, retained volumes and recent events.
    #[command(visible_alias = "show")]
    Status {
        /// Instance name, release name, ID or short ID.
        instance: String,
        #[command(flatten)]
        watch: Watch,
    },
    /// Print an instance's outputs, such as connection credentials. Access is recorded in the audit log.
    Outputs {
        /// Instance name, release name, ID or short ID.
        instance: String,
        /// Name of a single output to print the value of (default: all outputs).
        name: Option<String>,
    },
    /// Reinstall an instance that failed, is down, or whose last upgrade failed.
    Retry {
        /// Instance name, release name, ID or short ID.
        instance: String,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
        /// Wait until the instance is ready and healthy.
        #[arg(long, short)]
        wait: bool,
    },
    /// Change when an instance expires. An earlier expiry needs confirmation.
    Extend {
        /// Instance name, release name, ID or short ID.
        instance: String,
        /// New time to live, counted from now, such as 12h or 7d; `forever` if the catalog allows it.
        ttl: String,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Change an instance's size. The upgrade starts immediately.
    Resize {
        /// Instance name, release name, ID or short ID.
        instance: String,
        /// New size, as listed by `plumb catalog show`.
        size: String,
        #[command(flatten)]
        options: Options,
    },
    /// Delete an instance. Its volumes are retained or deleted, as the service's volume policy specifies.
    Delete {
        /// Instance name, release name, ID or short ID.
        instance: String,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
        /// Wait until the instance is deleted.
        #[arg(long, short)]
        wait: bool,
        #[command(flatten)]
        recovery: Recovery,
    },
    /// Change an instance's name, size, inputs, delivered Secrets or deletion protection.
    #[command(after_help = "Examples:
  plumb instance update orders-db --input replicas=3 --dry-run
  plumb instance update orders-db --protect --deliver-to shop/orders-db --wait")]
    Update {
        /// Instance name, release name, ID or short ID.
        instance: String,
        #[command(flatten)]
        update: Update,
        #[command(flatten)]
        options: Options,
    },
    /// Read an instance's outputs and health again, and update its delivered Secrets.
    Refresh {
        /// Instance name, release name, ID or short ID.
        instance: String,
        /// Wait until the health is checked, and the outputs are read and delivered. The exit code does not depend on the health.
        #[arg(long, short)]
        wait: bool,
    },
    /// Withdraw an order, update or upgrade that awaits approval.
    Withdraw {
        /// Instance name, release name, ID or short ID.
        instance: String,
    },
    /// Keep an instance at its version while the others are upgraded (superadmin only).
    Hold {
        /// Instance name, release name, ID or short ID.
        instance: String,
        /// Reason for the hold, shown to the instance's business unit.
        #[arg(long, required_unless_present = "remove")]
        reason: Option<String>,
        /// Remove the hold, also that of a refused upgrade.
        #[arg(long, conflicts_with = "reason")]
        remove: bool,
    },
}

/// What to order.
#[derive(Debug, Args)]
pub(crate) struct OrderArgs {
    /// Service name in the catalog.
    service: String,
    /// Instance size, as listed by `plumb catalog show`.
    #[arg(long, short)]
    size: String,
    /// Time to live, such as 12h or 7d (default: set by the catalog).
    #[arg(long)]
    ttl: Option<String>,
    /// Service input; repeat for more. The value gets the type that the service's schema specifies.
    #[arg(long = "input", short, value_name = "NAME=VALUE")]
    inputs: Vec<String>,
    /// Secret to deliver the outputs to; repeat for more. `plumb catalog namespace list` lists your namespaces.
    #[arg(long, value_name = "[CLUSTER/]NAMESPACE/SECRET")]
    deliver_to: Vec<String>,
    /// Protect the instance from deletion, also when it expires.
    #[arg(long)]
    protect: bool,
    /// Wait until the instance is ready and its outputs are delivered.
    #[arg(long, short)]
    wait: bool,
    /// Instance name, unique in the business unit (default: the release name).
    #[arg(long)]
    name: Option<String>,
}

pub(crate) async fn run(app: &App, command: InstanceCommand) -> anyhow::Result<Outcome> {
    match command {
        InstanceCommand::Order(args) => order(app, args).await,
        InstanceCommand::List { service, status, attention, page, watch } => {
            let look = async || {
                let call = app.client.call(routes::LIST_INSTANCES, []);
                let call = call.query("service_type", service.as_ref()).query("status", status.as_ref());
                let call = call.query("attention", attention.then_some(true));
                let instances = call.page(&page).send().await?;
                app.look_up(&instances, &["id"]).await;
                anyhow::Ok(instances)
            };
            watch.show(app, look, list).await
        }
        InstanceCommand::Status { instance, watch } => {
            let id = find_id(app, &instance).await?;
            let look = async || {
                let instance = view::get(app, id).await?;
                app.look_up(&instance, &["instance_id", "message", "error"]).await;
                anyhow::Ok(instance)
            };
            watch.show(app, look, describe).await
        }
        InstanceCommand::Outputs { instance, name } => {
            outputs(app, find_id(app, &instance).await?, name.as_deref()).await
        }
        InstanceCommand::Retry { instance, yes, wait } => {
            retry(app, find_id(app, &instance).await?, yes, wait).await
        }
        InstanceCommand::Extend { instance, ttl, yes } => {
            changes::set_expiry(app, find_id(app, &instance).await?, &ttl, yes).await
        }
        InstanceCommand::Resize { instance, size, options } => {
            changes::resize(app, find_id(app, &instance).await?, &size, &options).await
        }
        InstanceCommand::Delete { instance, yes, wait, recovery } => {
            deletions::run(app, find_id(app, &instance).await?, &recovery, yes, wait).await
        }
        InstanceCommand::Update { instance, update, options } => {
            changes::update(app, find_id(app, &instance).await?, update, &options).await
        }
        InstanceCommand::Refresh { instance, wait } => {
            let id = find_id(app, &instance).await?.to_string();
            let instance = app.client.call(routes::REFRESH_INSTANCE, [&id]).send().await?;
            if wait { waits::until_refreshed(app, instance).await } else { show(app, &instance) }
        }
        InstanceCommand::Withdraw { instance } => {
            let id = find_id(app, &instance).await?.to_string();
            waits::until_withdrawn(
                app,
                app.client.call(routes::WITHDRAW_INSTANCE_CHANGE, [&id]).send().await?,
            )
            .await
        }
        InstanceCommand::Hold { instance, reason, remove } => {
            let id = find_id(app, &instance).await?.to_string();
            let call = if remove {
                app.client.call(routes::REMOVE_INSTANCE_HOLD, [&id])
            } else {
                app.client.call(routes::HOLD_INSTANCE, [&id]).body(json!({ "reason": reason }))
            };
            show(app, &call.send().await?)
        }
    }
}

async fn retry(app: &App, id: Uuid, yes: bool, wait: bool) -> anyhow::Result<Outcome> {
    let before: Instance = view::get(app, id).await?.read()?;
    let loss = before.problem(&["data_lost"]);
    if let Some(loss) = loss {
        let effect = format!("{}\nA retry accepts the loss: missing volumes start empty.", loss.summary);
        if !yes && !confirm(&effect, "--yes").await? {
            app.screen.note("Nothing was changed.");
            return Ok(Outcome::Failed);
        }
    }
    let call = app.client.call(routes::RETRY_INSTANCE, [&id.to_string()]).creates(None);
    let instance = call.query("accept_data_loss", Some(loss.is_some())).send().await?;
    let Instance { status, .. } = instance.read()?;
    match (wait, status.as_str()) {
        (false, _) => show(app, &instance),
        (true, "ready") => until_repaired(app, id).await,
        (true, _) => until_ready(app, instance).await,
    }
}

async fn order(app: &App, args: OrderArgs) -> anyhow::Result<Outcome> {
    let inputs = inputs::parse(app, &args.service, &args.inputs, &[]).await?;
    let body = json!({
        "service_type": args.service, "size": args.size, "name": args.name, "inputs": inputs, "ttl": args.ttl,
        "deliver_to": super::replacement(&args.deliver_to, false), "deletion_protection": args.protect.then_some(true),
    });
    let services = super::catalog::service::entries(app).await.unwrap_or_default();
    let notices =
        services.iter().filter(|one| one["name"] == args.service).filter_map(|one| one["notices"].as_array());
    app.screen.warn_all(notices.flatten().filter_map(|notice| notice["summary"].as_str()));
    let ordered = app.client.call(routes::CREATE_INSTANCE, []).fields(body).creates(None).send().await?;
    let instance: Instance = ordered.read()?;
    view::note_expiry(&app.screen, &instance);
    if args.wait {
        return until_ready(app, ordered).await;
    }
    let name = instance.name();
    app.screen
        .note(&format!("Provisioning can take a few minutes. Check progress: plumb instance status {name}"));
    show(app, &ordered)
}

async fn outputs(app: &App, id: Uuid, name: Option<&str>) -> anyhow::Result<Outcome> {
    #[derive(Deserialize)]
    struct Revealed {
        outputs: BTreeMap<String, String>,
    }
    let document = app.client.call(routes::GET_INSTANCE_OUTPUTS, [&id.to_string()]).send().await?;
    let instance: Instance = view::get(app, id).await?.read()?;
    if let Some(problem) = instance.problem(&["outputs_outdated"]) {
        app.screen.warn(&problem.text());
    }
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
