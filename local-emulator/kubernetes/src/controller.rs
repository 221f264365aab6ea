//! The toy controller: some time after a workload changed it writes the status that `readiness` gives it.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use chrono::{SecondsFormat, Utc};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::objects::{begin, remove_with_dependents};
use crate::readiness;
use crate::store::{Contents, Key, Store};

const REPLICA_SETS: &str = "replicasets.apps";
const HASH_LABEL: &str = "pod-template-hash";

/// Works until `closing`. Every change waits for the same time, so the queue is in order.
pub(crate) async fn run(store: Arc<Store>, ready_after: Duration, closing: CancellationToken) {
    let mut changed = store.subscribe();
    let mut queue: VecDeque<(Instant, Key)> = VecDeque::new();
    // Nothing is known at first, nor after more changes than the store remembers: then everything is looked at.
    let mut seen = None;
    loop {
        changed.mark_unchanged();
        let due_at = Instant::now() + ready_after;
        let found = store.with(|contents| find_due(contents, &mut seen));
        queue.extend(found.into_iter().map(|key| (due_at, key)));
        let next = queue.front().map(|(at, _)| *at);
        tokio::select! {
            outcome = changed.changed() => if outcome.is_err() { return },
            () = tokio::time::sleep_until(next.unwrap_or(due_at)), if next.is_some() => {}
            () = closing.cancelled() => return,
        }
        while queue.front().is_some_and(|(at, _)| *at <= Instant::now()) {
            let Some((_, key)) = queue.pop_front() else { break };
            if let Err(error) = store.with(|contents| settle(contents, &key)) {
                tracing::error!(%error, "the status of {} could not be written", key.name);
            }
        }
    }
}

fn find_due(contents: &Contents, seen: &mut Option<u64>) -> Vec<Key> {
    let recent = seen.and_then(|seen| contents.changes_after(seen));
    let found = match recent {
        Some(changes) => {
            let kept = changes.filter(|change| !change.is_removal && readiness::is_due(&change.object));
            kept.map(|change| change.key.clone()).collect()
        }
        None => {
            let due = contents.all().filter(|(_, object)| readiness::is_due(object));
            due.map(|(key, _)| key.clone()).collect()
        }
    };
    *seen = Some(contents.revision());
    found
}

fn settle(contents: &mut Contents, key: &Key) -> std::io::Result<()> {
    let Some(object) = contents.get(key).filter(|object| readiness::is_due(object)).cloned() else {
        return Ok(());
    };
    let now = Utc::now().to_rfc3339_opts(SecondsFormat::Secs, true);
    if object["kind"] == "Deployment" {
        replace_replica_set(contents, key, &object, &now)?;
    }
    let mut settled = Value::clone(&object);
    settled["status"] = readiness::status(&object, &now);
    contents.put(key.clone(), settled).map(drop)
}

/// Helm 3 looks for the ReplicaSet that has the Deployment's own template. Only that one is kept.
fn replace_replica_set(
    contents: &mut Contents,
    key: &Key,
    deployment: &Value,
    now: &str,
) -> std::io::Result<()> {
    let metadata = &deployment["metadata"];
    let template = deployment["spec"]["template"].to_string();
    let hash: String = Sha256::digest(template).iter().take(5).map(|byte| format!("{byte:02x}")).collect();
    let own = Key {
        resource: REPLICA_SETS.to_owned(),
        namespace: key.namespace.clone(),
        name: format!("{}-{hash}", key.name),
    };
    let others: Vec<Key> = contents
        .list(REPLICA_SETS, Some(&key.namespace))
        .filter(|(_, set)| set["metadata"]["ownerReferences"][0]["uid"] == metadata["uid"])
        .map(|(key, _)| key.clone())
        .filter(|key| *key != own)
        .collect();
    others.iter().try_for_each(|other| remove_with_dependents(contents, other))?;
    let mut set = json!({
        "apiVersion": "apps/v1", "kind": "ReplicaSet",
        "metadata": {
            "name": own.name, "namespace": own.namespace,
            "labels": deployment["spec"]["template"]["metadata"]["labels"],
            "ownerReferences": [{
                "apiVersion": "apps/v1", "kind": "Deployment", "name": key.name, "uid": metadata["uid"],
                "controller": true, "blockOwnerDeletion": true,
            }],
        },
        "spec": {
            "replicas": deployment["spec"]["replicas"],
            "selector": deployment["spec"]["selector"],
            "template": deployment["spec"]["template"],
        },
    });
    for labels in ["/metadata/labels", "/spec/selector/matchLabels", "/spec/template/metadata/labels"] {
        if let Some(Value::Object(labels)) = set.pointer_mut(labels) {
            labels.insert(HASH_LABEL.to_owned(), json!(hash));
        }
    }
    begin(&mut set);
    set["status"] = readiness::status(&set, now);
    contents.put(own, set).map(drop)
}
