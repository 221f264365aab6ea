//! What can be ordered, and whether the fleet follows it.

mod namespaces;
mod plan;
mod scans;
pub(crate) mod service;

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use chrono::Utc;
use clap::Subcommand;
use plumbline_core::provisioning::catalog;
use plumbline_core::provisioning::instances::{RetainedVolume, UnknownRelease, UnseenCluster};
use serde::Deserialize;
use serde_json::{Value, json};

use self::plan::Plan;
use super::instances::{Instance, show_attention, show_retained};
use super::read_text;
use super::watch::Watch;
use crate::api::routes;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago, confirm};

/// `plumb catalog …`
#[derive(Subcommand)]
pub(crate) enum CatalogCommand {
    /// List the services that you can order, or show a service's sizes and inputs.
    Show {
        /// Service whose sizes and inputs to show.
        service: Option<String>,
    },
    /// Validate a catalog file locally, without contacting the server.
    Validate {
        /// Path of the catalog file.
        file: PathBuf,
    },
    /// Show what a catalog file would change, and which instances it would upgrade or hold (superadmin only).
    Diff {
        /// Path of the catalog file.
        file: PathBuf,
        /// Preview the upgrade of every live instance and group identical changes. After the file is applied, an
        /// upgrade that differs from the preview is refused.
        #[arg(long)]
        fleet: bool,
    },
    /// Apply a catalog file (superadmin only). Existing instances are upgraded automatically.
    Apply {
        /// Path of the catalog file.
        file: PathBuf,
        /// Skip the scan and the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Print the current catalog file or an earlier version (superadmin only).
    Export {
        /// Catalog version number (default: the latest).
        version: Option<i32>,
    },
    /// Show what the gates would find in an order of each service of a catalog file (superadmin only).
    Scan {
        /// Path of the catalog file.
        file: PathBuf,
    },
    #[command(subcommand)]
    Namespace(namespaces::NamespaceCommand),
}

/// `plumb fleet …`
#[derive(Debug, Subcommand)]
pub(crate) enum FleetCommand {
    /// Show the rollout status of each service and any problems that need attention.
    Status {
        #[command(flatten)]
        watch: Watch,
    },
    /// Pause a service's rollout. Upgrades in progress still finish.
    Pause {
        /// Service name in the catalog.
        service: String,
        /// Reason for pausing, shown in the fleet status.
        #[arg(long)]
        reason: Option<String>,
    },
    /// Resume a rollout that was paused, or halted by failed upgrades. If it is running, retry its refused upgrades.
    Resume {
        /// Service name in the catalog.
        service: String,
        /// Reason for resuming, such as how the problem was fixed.
        #[arg(long)]
        reason: Option<String>,
    },
}

#[derive(Deserialize)]
struct Catalog {
    version: i32,
    services: Vec<Offer>,
}

#[derive(Deserialize)]
struct Offer {
    name: String,
    definition: Service,
}

#[derive(Deserialize)]
struct Service {
    description: String,
    sizes: BTreeMap<String, Value>,
    #[serde(default)]
    inputs: Value,
    #[serde(rename = "helm", alias = "terraform")]
    backing: Backing,
    ttl: Lifetime,
    quota: Option<u32>,
    volumes: Option<String>,
}

#[derive(Deserialize)]
struct Backing {
    /// `None` for a Terraform module.
    chart: Option<String>,
    version: String,
}

#[derive(Deserialize)]
struct Lifetime {
    default: Option<String>,
    maximum: Option<String>,
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: CatalogCommand) -> anyhow::Result<Outcome> {
    match command {
        CatalogCommand::Show { service: Some(name) } => service::show(app, &name).await,
        CatalogCommand::Show { service: None } => {
            let catalog = app.client.call(routes::GET_CATALOG, []).send().await?;
            app.show(&catalog, show)
        }
        CatalogCommand::Validate { file } => validate(&app.screen, &file),
        CatalogCommand::Diff { file, fleet: true } => super::previews::run(app, &read_text(&file)?).await,
        CatalogCommand::Diff { file, fleet: false } => {
            let body = json!({ "catalog": read_text(&file)? });
            let change = app.client.call(routes::DIFF_CATALOG, []).body(body).send().await?;
            app.show(&change, plan::describe)
        }
        CatalogCommand::Apply { file, yes } => apply(app, &file, yes).await,
        CatalogCommand::Export { version } => export(app, version).await,
        CatalogCommand::Scan { file } => scans::run(app, &file).await,
        CatalogCommand::Namespace(command) => namespaces::run(app, command).await,
    }
}

pub(crate) fn validate(screen: &Screen, file: &Path) -> anyhow::Result<Outcome> {
    let found = catalog::parse(&read_text(file)?).map_err(|error| anyhow::anyhow!(error.reason))?;
    if !screen.json {
        screen.print(&format!("The catalog is valid: {} services.", found.services.len()))?;
    }
    Ok(Outcome::Done)
}

fn show(screen: &Screen, catalog: Catalog) -> anyhow::Result<()> {
    let mut table = Table::new(&["SERVICE", "SIZES", "VERSION", "TTL", "QUOTA", "DESCRIPTION"]);
    for Offer { name, definition: service } in catalog.services {
        let sizes: Vec<&str> = service.sizes.keys().map(String::as_str).collect();
        table.row([
            name,
            sizes.join(", "),
            service.backing.version,
            service.ttl.default.unwrap_or_else(|| "until deleted".into()),
            service.quota.map(|quota| quota.to_string()).unwrap_or_default(),
            service.description,
        ]);
    }
    table.shrinking("DESCRIPTION").print(screen, "The catalog has no services.", None)?;
    screen.note(&format!(
        "Catalog version {}. List a service's inputs: plumb catalog show SERVICE",
        catalog.version
    ));
    Ok(())
}

async fn apply(app: &App, file: &Path, yes: bool) -> anyhow::Result<Outcome> {
    let text = read_text(file)?;
    let looked = app.client.call(routes::DIFF_CATALOG, []).body(json!({ "catalog": text })).send().await?;
    let change: Plan = looked.read()?;
    if !yes {
        app.show(&looked, plan::describe)?;
        if !change.offered().is_empty() && std::io::stdin().is_terminal() && !app.screen.json {
            scans::describe(&app.screen, scans::wait(app, &text, Some(change.offered())).await?.read()?)?;
        }
        if change.is_empty() || !confirm("Apply these changes?", "--yes").await? {
            app.say("Nothing was changed.")?;
            return Ok(Outcome::of(change.is_empty()));
        }
    }
    // What was looked at is what is applied over.
    let body = json!({ "catalog": text, "based_on": change.version });
    let applied = app.client.call(routes::APPLY_CATALOG, []).body(body).send().await?;
    let shown = app.show(&applied, plan::describe)?;
    if yes && !change.offered().is_empty() {
        app.screen.note(&format!(
            "To see whether orders and upgrades pass the gates: plumb catalog scan {}",
            file.display()
        ));
    }
    Ok(shown)
}

async fn export(app: &App, version: Option<i32>) -> anyhow::Result<Outcome> {
    #[derive(Deserialize)]
    struct Version {
        catalog: String,
    }
    let before = version.map(|version| version.saturating_add(1));
    let found = app.client.call(routes::LIST_CATALOG_VERSIONS, []).query("before", before).send().await?;
    app.show(&found, |screen, found: Vec<Version>| {
        let newest = found.into_iter().next().context("no catalog has been applied yet")?;
        screen.print(newest.catalog.trim_end())
    })
}

#[derive(Deserialize)]
struct Fleet {
    services: Vec<FleetService>,
    unknown_releases: Vec<UnknownRelease>,
    unseen_clusters: Vec<UnseenCluster>,
    #[serde(default)]
    retained_volumes: Vec<RetainedVolume>,
    #[serde(default)]
    attention: Vec<Instance>,
}

#[derive(Deserialize)]
struct FleetService {
    service_type: String,
    rollout: Rollout,
    instances: BTreeMap<String, i64>,
    status: String,
    behind: i64,
    #[serde(default)]
    held: i64,
    #[serde(default)]
    unknown: i64,
    in_flight: i64,
    down: Option<i64>,
}

#[derive(Deserialize)]
struct Rollout {
    state: String,
    reason: Option<String>,
}

/// Runs one of them.
pub(crate) async fn run_fleet(app: &App, command: FleetCommand) -> anyhow::Result<Outcome> {
    let (route, service, reason) = match command {
        FleetCommand::Status { watch } => {
            let look = async || {
                let fleet = app.client.call(routes::GET_FLEET, []).send().await?;
                app.look_up(&fleet, &["instance_id", "reason"]).await;
                anyhow::Ok(fleet)
            };
            return watch.show(app, look, show_fleet).await;
        }
        FleetCommand::Pause { service, reason } => (routes::PAUSE_ROLLOUT, service, reason),
        FleetCommand::Resume { service, reason } => (routes::RESUME_ROLLOUT, service, reason),
    };
    let body = json!({ "reason": reason });
    let rollout = app.client.call(route, [&service]).body(body).send().await?;
    app.show(&rollout, |screen, rollout: Rollout| screen.print(&format!("{service}: {}", rollout.state)))
}

fn show_fleet(screen: &Screen, fleet: Fleet) -> anyhow::Result<()> {
    let mut table =
        Table::new(&["SERVICE", "ROLLOUT", "READY", "DOWN", "OUTDATED", "IN FLIGHT", "OTHER", "REASON"]);
    for service in fleet.services {
        let ready = service.instances.get("ready").copied().unwrap_or(0);
        let others: Vec<String> = service
            .instances
            .iter()
            .filter(|(status, _)| *status != "ready")
            .map(|(status, count)| format!("{count} {status}"))
            .chain((service.unknown > 0).then(|| format!("{} not compared", service.unknown)))
            .collect();
        let held = if service.held > 0 { format!(" ({} held)", service.held) } else { String::new() };
        table.row([
            service.service_type,
            service.status.replace('_', " "),
            ready.to_string(),
            service.down.map(|down| down.to_string()).unwrap_or_default(),
            format!("{}{held}", service.behind),
            service.in_flight.to_string(),
            others.join(", "),
            service.rollout.reason.unwrap_or_default(),
        ]);
    }
    table.shrinking("REASON").print(screen, "No services.", None)?;
    show_attention(screen, &fleet.attention)?;
    for cluster in fleet.unseen_clusters {
        screen.tell(&format!("Cannot scan cluster {}: {}", cluster.cluster, cluster.error));
    }
    show_retained(screen, fleet.retained_volumes)?;
    if fleet.unknown_releases.is_empty() {
        return Ok(());
    }
    screen.tell("These Helm releases belong to no instance and must be removed manually:");
    let mut table = Table::new(&["CLUSTER", "RELEASE", "FIRST SEEN"]);
    for release in fleet.unknown_releases {
        let name = format!("{}/{}", release.namespace, release.release_name);
        table.row([release.cluster, name, ago(Some(release.first_seen_at), Utc::now())]);
    }
    table.print(screen, "", None)
}
