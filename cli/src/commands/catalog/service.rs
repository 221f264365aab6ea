//! One service of the catalog, with what an order can choose: sizes and inputs.

use anyhow::bail;
use plumbline_core::provisioning::catalog::{InputField, input_fields};
use serde::Deserialize;
use serde_json::Value;

use super::Offer;
use crate::api::{Document, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, facts};

/// The JSON Schema keywords that restrict a value, besides its type.
const LIMITS: [&str; 11] = [
    "minimum",
    "exclusiveMinimum",
    "maximum",
    "exclusiveMaximum",
    "multipleOf",
    "minLength",
    "maxLength",
    "pattern",
    "format",
    "minItems",
    "maxItems",
];

/// The services of the catalog, as the server sends them.
pub(crate) async fn entries(app: &App) -> anyhow::Result<Vec<Value>> {
    #[derive(Deserialize)]
    struct Entries {
        services: Vec<Value>,
    }
    Ok(app.client.call(routes::GET_CATALOG, []).send().await?.read::<Entries>()?.services)
}

/// With `--json`, prints the service's entry of the catalog.
pub(crate) async fn show(app: &App, name: &str) -> anyhow::Result<Outcome> {
    let services = entries(app).await?;
    let Some(entry) = services.iter().find(|entry| entry["name"] == name) else {
        let names: Vec<&str> = services.iter().filter_map(|entry| entry["name"].as_str()).collect();
        let names = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
        bail!("the catalog has no service named {name:?}; available services: {names}")
    };
    app.show(&Document::of(entry), describe)
}

fn describe(screen: &Screen, Offer { name, definition: service }: Offer) -> anyhow::Result<()> {
    let deletion = match service.volumes.as_deref() {
        Some("delete") => "volumes are deleted",
        _ if service.backing.chart.is_some() => "volumes are retained",
        _ => "resources are destroyed",
    };
    screen.print(&facts(&[
        ("Service", Some(name)),
        ("Description", Some(service.description)),
        ("Version", Some(service.backing.version)),
        ("Default TTL", Some(service.ttl.default.unwrap_or_else(|| "until deleted".into()))),
        ("Maximum TTL", service.ttl.maximum),
        ("On deletion", Some(deletion.to_owned())),
        ("Quota", service.quota.map(|quota| format!("{quota} per business unit"))),
    ]))?;
    screen.print("")?;
    let mut sizes = Table::new(&["SIZE", "DESCRIPTION", "VALUES"]);
    for (name, size) in service.sizes {
        let values = size["values"].as_object().map(crate::commands::instances::pairs).unwrap_or_default();
        sizes.row([name, text(&size["description"]), values.join(", ")]);
    }
    sizes.shrinking("VALUES").print(screen, "", None)?;
    screen.print("")?;
    let mut inputs = Table::new(&["INPUT", "REQUIRED", "DEFAULT", "ACCEPTS", "DESCRIPTION"]);
    for InputField { path, schema, is_required } in input_fields(&service.inputs) {
        let required = if is_required && schema.get("default").is_none() { "yes" } else { "no" };
        let description = schema.get("description").unwrap_or(&schema["title"]);
        inputs.row([
            path,
            required.to_owned(),
            text(&schema["default"]),
            accepted(schema),
            text(description),
        ]);
    }
    inputs.shrinking("DESCRIPTION").print(screen, "The service has no inputs.", None)
}

/// The values that a schema accepts, such as `integer, maximum 5` or `red | blue`.
fn accepted(schema: &Value) -> String {
    let kind = match schema.get("enum").or_else(|| schema.get("const")).or_else(|| schema.get("type")) {
        Some(Value::Array(choices)) => choices.iter().map(text).collect::<Vec<_>>().join(" | "),
        Some(only) => text(only),
        None => "any value".to_owned(),
    };
    let limits = LIMITS.iter().filter_map(|word| Some(format!("{word} {}", text(schema.get(word)?))));
    std::iter::once(kind).chain(limits).collect::<Vec<_>>().join(", ")
}

fn text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        _ => value.to_string(),
    }
}
