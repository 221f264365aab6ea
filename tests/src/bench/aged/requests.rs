//! The requests to measure: every GET route of the OpenAPI document with each of its filters, and `requests.txt`.

use std::collections::BTreeMap;

use anyhow::Context as _;
use plumbline_core::platform::db::Query as _;
use serde_json::Value;

use crate::server::Server;

const OPENAPI: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi.json");
/// The first two have no object here. The last reads the whole log unless it is given a limit.
const SKIPPED_ROUTES: [&str; 3] = ["/api/v1/admin/rekey", "/api/v1/runs/{id}/costs", "/api/v1/audit/verify"];
/// These refuse an arbitrary value.
const SKIPPED_FILTERS: [&str; 4] = ["against", "cursor", "ids", "suffix"];

/// The values of the placeholders, for a workspace with applies, one with mixed runs and one with only drift checks.
const PLACEHOLDERS: &str = r#"
    SELECT w.name, w.id::text AS workspace, 'ws-' || replace(w.id::text, '-', '') AS hcp_workspace,
           v.id::text AS version, r.id::text AS run, r.triggered_by::text AS user,
           to_char(r.created_at AT TIME ZONE 'UTC' - interval '7 days', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS last_week
    FROM workspaces w, workspaces seed JOIN tfstates t ON t.workspace_id = seed.id
    JOIN state_versions v ON v.id = t.head_version_id JOIN runs r ON r.id = v.run_id
    WHERE seed.name = 'seed' AND w.name IN ('seed', 'ws-2', 'ws-3') ORDER BY w.name DESC"#;

pub(super) struct Request {
    /// With placeholders.
    pub(super) template: String,
    /// Text that the response must contain.
    pub(super) expected: String,
}

/// Replaces the placeholders of lines like those of `requests.txt`. The keys are the paths.
pub(super) async fn resolve(server: &Server, lines: &[String]) -> anyhow::Result<BTreeMap<String, Request>> {
    let rows = server.db.conn().await?.query(PLACEHOLDERS, &[]).await?;
    anyhow::ensure!(rows.len() == 3, "the sample workspaces are missing");
    let mut requests = BTreeMap::new();
    for row in &rows {
        let fill = |text: &str| {
            row.columns().iter().fold(text.to_owned(), |text, column| {
                text.replace(&format!("{{{}}}", column.name()), row.get::<_, &str>(column.name()))
            })
        };
        for line in lines {
            let (template, expected) = line.split_once(' ').unwrap_or((line.as_str(), ""));
            requests
                .insert(fill(template), Request { template: template.to_owned(), expected: fill(expected) });
        }
    }
    Ok(requests)
}

/// The lines of `requests.txt`, and those derived from the OpenAPI document.
pub(super) fn all() -> anyhow::Result<Vec<String>> {
    let document: Value = serde_json::from_slice(&std::fs::read(OPENAPI)?)?;
    let mut lines = Vec::new();
    for (route, item) in document["paths"].as_object().context("the document has no paths")? {
        if item["get"].is_object() && !SKIPPED_ROUTES.contains(&route.as_str()) {
            lines.extend(of_route(&document, route, &item["get"]));
        }
    }
    lines.extend(
        include_str!("requests.txt").lines().filter(|line| !line.starts_with('#')).map(str::to_owned),
    );
    Ok(lines)
}

fn of_route(document: &Value, route: &str, operation: &Value) -> Vec<String> {
    let parameters: Vec<&Value> =
        operation["parameters"].as_array().into_iter().flatten().filter(|one| one["in"] == "query").collect();
    let has = |name: &str| parameters.iter().any(|one| one["name"] == name);
    let path = route
        .replace("/workspaces/{id}", "/workspaces/{workspace}")
        .replace("/drift/{id}", "/drift/{workspace}")
        .replace("/runs/{id}", "/runs/{run}")
        .replace("/state-versions/{id}", "/state-versions/{version}");
    let is_of_object = path != route;
    // Other objects have no history here, and downloads come from the object store.
    if route.matches('{').count() > usize::from(is_of_object) || has("redirect") {
        return Vec::new();
    }
    let (mut required, mut filters) = (Vec::<String>::new(), Vec::<String>::new());
    for parameter in &parameters {
        let name = parameter["name"].as_str().unwrap_or_default();
        let values = match name {
            _ if SKIPPED_FILTERS.contains(&name) => Vec::new(),
            "address" => vec!["terraform_data.r[0]"],
            "last_run" => vec!["failed", "gate_closed", "drift_found", "no_changes", "none"],
            "position" => vec!["1"],
            "tag" => vec!["team:unmatched"],
            "trigger" => vec!["schedule"],
            "user" => vec!["{user}"],
            "workspace_id" => vec!["{workspace}"],
            _ => values(document, &parameter["schema"]),
        };
        let pairs = if parameter["required"] == true { &mut required } else { &mut filters };
        pairs.extend(values.into_iter().map(|value| format!("{name}={value}")));
    }
    // Where the shorter history might not fill a page, one item is requested, so that both responses have the same size.
    let line = |filter: Option<String>| {
        let limit = (has("limit") && (is_of_object || filter.is_some())).then(|| "limit=1".to_owned());
        let query: Vec<String> = required.iter().cloned().chain(filter).chain(limit).collect();
        if query.is_empty() { path.clone() } else { format!("{path}?{}", query.join("&")) }
    };
    std::iter::once(None).chain(filters.into_iter().map(Some)).map(line).collect()
}

/// Every value of an enum, or values that match nothing or everything.
fn values<'a>(document: &'a Value, schema: &'a Value) -> Vec<&'a str> {
    let referenced = schema["$ref"].as_str().and_then(|path| document.pointer(path.trim_start_matches('#')));
    if let Some(inner) = referenced.or_else(|| schema["anyOf"].get(0)) {
        return values(document, inner);
    }
    if let Some(words) = schema["enum"].as_array() {
        return words.iter().filter_map(Value::as_str).collect();
    }
    match schema["format"].as_str().or_else(|| schema["type"].as_str()) {
        Some("uuid") => vec!["00000000-0000-7000-8000-000000000000"],
        Some("date-time") => vec!["2001-01-01T00:00:00Z", "2101-01-01T00:00:00Z"],
        Some("boolean") => vec!["true"],
        Some("string") => vec!["unmatched"],
        _ => Vec::new(),
    }
}
