//! What `kubectl get` shows: the server makes the columns.

use std::sync::Arc;

use axum::http::{HeaderMap, header};
use chrono::{DateTime, Utc};
use serde_json::{Value, json};

use crate::kinds::Kind;

/// Whether the client would rather have a table than objects.
pub(crate) fn is_wanted(headers: &HeaderMap) -> bool {
    headers
        .get(header::ACCEPT)
        .and_then(|accept| accept.to_str().ok())
        .is_some_and(|accept| accept.contains("as=Table"))
}

/// A column's title and its cells: text in which `{path.to.field}` stands for a field.
fn columns(kind: &str) -> &'static [(&'static str, &'static str)] {
    match kind {
        "Deployment" => &[
            ("Ready", "{status.readyReplicas}/{spec.replicas}"),
            ("Up-to-date", "{status.updatedReplicas}"),
            ("Available", "{status.availableReplicas}"),
        ],
        "StatefulSet" => &[("Ready", "{status.readyReplicas}/{spec.replicas}")],
        "ReplicaSet" => &[("Desired", "{spec.replicas}"), ("Ready", "{status.readyReplicas}")],
        "DaemonSet" => &[("Desired", "{status.desiredNumberScheduled}"), ("Ready", "{status.numberReady}")],
        "Job" => &[("Completions", "{status.succeeded}/{spec.completions}")],
        "Namespace" | "Pod" | "PersistentVolumeClaim" => &[("Status", "{status.phase}")],
        "Service" => &[("Type", "{spec.type}"), ("Cluster-IP", "{spec.clusterIP}")],
        "Secret" => &[("Type", "{type}")],
        _ => &[],
    }
}

/// The objects as lines, each with the object that it shows.
pub(crate) fn of(kind: &Kind, objects: &[Arc<Value>], metadata: Value) -> Value {
    let columns = columns(&kind.kind);
    let titles = std::iter::once("Name").chain(columns.iter().map(|(title, _)| *title)).chain(["Age"]);
    let definitions: Vec<Value> = titles
        .map(|title| {
            let format = if title == "Name" { "name" } else { "" };
            json!({ "name": title, "type": "string", "format": format, "description": "", "priority": 0 })
        })
        .collect();
    let rows: Vec<Value> = objects
        .iter()
        .map(|object| {
            let mut cells = vec![object["metadata"]["name"].clone()];
            cells.extend(columns.iter().map(|(_, template)| json!(fill(template, object))));
            cells.push(json!(age(object)));
            json!({ "cells": cells, "object": **object })
        })
        .collect();
    json!({
        "kind": "Table", "apiVersion": "meta.k8s.io/v1", "metadata": metadata,
        "columnDefinitions": definitions, "rows": rows,
    })
}

/// An absent field is a count of nothing, or a phase that has not begun.
fn fill(template: &str, object: &Value) -> String {
    let mut pieces = template.split(['{', '}']);
    let mut text = pieces.next().unwrap_or_default().to_owned();
    while let Some(path) = pieces.next() {
        match object.pointer(&format!("/{}", path.replace('.', "/"))) {
            Some(Value::String(value)) => text.push_str(value),
            Some(value) => text.push_str(&value.to_string()),
            None if path.ends_with("phase") => text.push_str("Pending"),
            None => text.push('0'),
        }
        text.push_str(pieces.next().unwrap_or_default());
    }
    text
}

fn age(object: &Value) -> String {
    let created = object["metadata"]["creationTimestamp"].as_str().unwrap_or_default();
    let Ok(created) = DateTime::parse_from_rfc3339(created) else { return "<unknown>".to_owned() };
    let seconds = (Utc::now() - created.to_utc()).num_seconds().max(0);
    match seconds {
        0..120 => format!("{seconds}s"),
        120..7200 => format!("{}m", seconds / 60),
        7200..172_800 => format!("{}h", seconds / 3600),
        _ => format!("{}d", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_are_made_of_fields() {
        let object = json!({ "spec": { "replicas": 2 }, "status": { "phase": "Active" } });
        assert_eq!(fill("{status.readyReplicas}/{spec.replicas}", &object), "0/2");
        assert_eq!(fill("{status.phase}", &object), "Active");
    }
}
