//! Instances as the server sends them and as users see them.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use plumbline_core::provisioning::instances::RetainedVolume;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::api::{Document, Page, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone, ago, facts};

#[derive(Deserialize)]
pub(crate) struct Instance {
    pub(super) id: String,
    name: String,
    business_unit: Option<String>,
    pub(super) service_type: String,
    pub(super) size: String,
    #[serde(default)]
    pub(super) inputs: Map<String, Value>,
    pub(super) status: String,
    pub(super) is_upgrading: Option<bool>,
    health: Option<String>,
    availability: Option<String>,
    pub(super) waiting_for: Option<String>,
    health_reason: Option<String>,
    health_checked_at: Option<DateTime<Utc>>,
    error: Option<String>,
    pub(super) release_name: String,
    pub(super) namespace: Option<String>,
    chart_version: Option<String>,
    #[serde(default)]
    is_behind: bool,
    endpoint: Option<String>,
    pub(super) expires_at: Option<DateTime<Utc>>,
    created_at: DateTime<Utc>,
    #[serde(default)]
    outputs: BTreeMap<String, Value>,
    #[serde(default)]
    pub(super) events: Vec<Event>,
    #[serde(default)]
    retained_volumes: Vec<RetainedVolume>,
    pub(super) volumes: Option<String>,
    pub(super) upgrades_to: Option<String>,
    pub(super) is_refreshing: Option<bool>,
    #[serde(default)]
    deletion_protection: bool,
    #[serde(default)]
    attention: Vec<Attention>,
    #[serde(default)]
    deliveries: Vec<Delivery>,
}

#[derive(Deserialize)]
pub(super) struct Attention {
    code: String,
    pub(super) summary: String,
    remedy: String,
}

#[derive(Deserialize)]
struct Delivery {
    cluster: String,
    namespace: String,
    secret: String,
    status: String,
    error: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Event {
    pub(super) kind: String,
    pub(super) message: String,
    at: DateTime<Utc>,
}

impl Instance {
    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// The most urgent problem that has one of these codes.
    pub(super) fn problem(&self, codes: &[&str]) -> Option<&Attention> {
        self.attention.iter().find(|problem| codes.contains(&problem.code.as_str()))
    }
}

impl Attention {
    pub(super) fn text(&self) -> String {
        format!("{}\n  {}", self.summary, self.remedy)
    }
}

impl Delivery {
    fn text(&self) -> String {
        let error = self.error.as_ref().map(|error| format!(": {error}")).unwrap_or_default();
        format!("{}/{}/{} ({}{error})", self.cluster, self.namespace, self.secret, self.status)
    }
}

pub(super) async fn get(app: &App, id: impl ToString) -> anyhow::Result<Document> {
    app.client.call(routes::GET_INSTANCE, [&id.to_string()]).send().await
}

pub(super) fn list(screen: &Screen, page: Page<Instance>) -> anyhow::Result<()> {
    let spans_units = page.items.iter().any(|instance| instance.business_unit != page.items[0].business_unit);
    let mut columns = vec!["ID", "NAME"];
    columns.extend(spans_units.then_some("UNIT"));
    columns.extend(["SERVICE", "SIZE", "STATUS", "HEALTH", "VERSION", "EXPIRES", "ENDPOINT"]);
    let mut table = Table::new(&columns);
    for instance in &page.items {
        let version = instance.chart_version.clone().unwrap_or_default();
        let mut row = vec![instance.id.clone(), instance.name().to_owned()];
        row.extend(instance.business_unit.clone().filter(|_| spans_units));
        row.extend([
            instance.service_type.clone(),
            instance.size.clone(),
            screen.status(&instance.status),
            instance.availability.clone().or(instance.health.clone()).unwrap_or_default(),
            if instance.is_behind { format!("{version} (outdated)") } else { version },
            instance.expires_at.map(when).unwrap_or_default(),
            instance.endpoint.clone().unwrap_or_default(),
        ]);
        table.row(row);
    }
    table.shrinking("ENDPOINT").print(screen, "No instances.", page.next_cursor.as_deref())?;
    show_attention(screen, &page.items)
}

/// Lists each problem with its remedy. A table would truncate the commands.
pub(crate) fn show_attention(screen: &Screen, instances: &[Instance]) -> anyhow::Result<()> {
    if instances.iter().any(|instance| !instance.attention.is_empty()) {
        screen.print(&format!("\n{}", screen.paint(Tone::Attention, "Instances that need attention")))?;
    }
    for instance in instances {
        let unit = instance.business_unit.as_deref().unwrap_or_default();
        for problem in &instance.attention {
            screen.print(&format!("{unit}/{}: {}", instance.name(), problem.text()))?;
        }
    }
    Ok(())
}

/// For a command that has just made the instance subject to its TTL.
pub(super) fn note_expiry(screen: &Screen, instance: &Instance) {
    if let Some(at) = instance.expires_at.filter(|_| !instance.deletion_protection) {
        let (name, at) = (instance.name(), when(at));
        screen.tell(&format!(
            "{name} will be deleted at {at}. To keep it longer: plumb instance extend {name} TTL"
        ));
    }
}

pub(super) fn when(at: DateTime<Utc>) -> String {
    at.format("%Y-%m-%d %H:%M UTC").to_string()
}

pub(super) fn show(app: &App, document: &Document) -> anyhow::Result<Outcome> {
    app.show(document, describe)
}

pub(super) fn describe(screen: &Screen, instance: Instance) -> anyhow::Result<()> {
    let name = instance.name().to_owned();
    let inputs = super::inputs::pairs(&instance.inputs);
    let outputs: Vec<&str> = instance.outputs.keys().map(String::as_str).collect();
    let attention: Vec<String> = instance.attention.iter().map(Attention::text).collect();
    let deliveries: Vec<String> = instance.deliveries.iter().map(Delivery::text).collect();
    let behind = if instance.is_behind { " (outdated)" } else { "" };
    let reason = instance.health_reason.map(|reason| format!(": {reason}")).unwrap_or_default();
    let checked = instance.health_checked_at.map(|at| ago(Some(at), Utc::now()));
    screen.print(&facts(&[
        ("Instance", Some(instance.id)),
        ("Name", Some(name)),
        ("Service", Some(format!("{}, {}", instance.service_type, instance.size))),
        ("Inputs", (!inputs.is_empty()).then(|| inputs.join("\n"))),
        ("Status", Some(screen.status(&instance.status))),
        ("In progress", (instance.is_upgrading == Some(true)).then(|| "upgrade".to_owned())),
        ("Waiting", instance.waiting_for),
        ("Health", instance.availability.or(instance.health).map(|health| format!("{health}{reason}"))),
        ("Health checked", checked),
        ("Error", instance.error.map(|error| screen.named(&error))),
        ("Attention", (!attention.is_empty()).then(|| attention.join("\n"))),
        ("Endpoint", instance.endpoint),
        ("Outputs", (!outputs.is_empty()).then(|| outputs.join(", "))),
        ("Secrets", (!deliveries.is_empty()).then(|| deliveries.join("\n"))),
        ("Version", instance.chart_version.map(|version| version + behind)),
        ("Release", instance.namespace.map(|namespace| format!("{namespace}/{}", instance.release_name))),
        ("Volume policy", instance.volumes),
        ("Protected", instance.deletion_protection.then(|| "yes".to_owned())),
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
pub(crate) fn show_retained(screen: &Screen, volumes: Vec<RetainedVolume>) -> anyhow::Result<()> {
    if volumes.is_empty() {
        return Ok(());
    }
    screen.print("")?;
    screen.tell(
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
