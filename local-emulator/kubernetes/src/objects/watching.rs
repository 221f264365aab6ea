//! Watches: one line of JSON for each change, as long as the client listens.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use serde_json::{Value, json};
use tokio::sync::watch::Receiver;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::Request;
use crate::failure::Failure;
use crate::routes::Cluster;
use crate::selectors::Selector;
use crate::store::{Change, Store};
use crate::table;

/// Clients ask again after it; they may ask for less.
const WATCH_SECONDS_MAX: u64 = 1800;

/// One client that listens.
struct Watch {
    store: Arc<Store>,
    request: Request,
    resource: String,
    selector: Selector,
    /// The last revision that was looked at.
    seen: u64,
    lines: VecDeque<Bytes>,
    changed: Receiver<u64>,
    ends_at: Instant,
    closing: CancellationToken,
    is_over: bool,
}

/// Answers with changes after a revision, or with all objects first.
pub(super) fn watch(cluster: &Cluster, request: &Request) -> Result<Response, Failure> {
    let seconds = request.query.number("timeoutSeconds").unwrap_or(WATCH_SECONDS_MAX).min(WATCH_SECONDS_MAX);
    let mut target = request.target.clone();
    let mut selector = request.query.selector()?;
    if let Some(name) = target.name.take() {
        selector = Selector::parse("", &format!("metadata.name={name}")).map_err(Failure::bad_request)?;
    }
    let mut watch = Watch {
        store: Arc::clone(&cluster.store),
        resource: target.kind.resource(),
        request: Request {
            target,
            query: request.query.clone(),
            headers: request.headers.clone(),
            body: Bytes::new(),
        },
        selector,
        seen: 0,
        lines: VecDeque::new(),
        changed: cluster.store.subscribe(),
        ends_at: Instant::now() + Duration::from_secs(seconds),
        closing: cluster.closing.clone(),
        is_over: false,
    };
    watch.begin();
    let lines = futures::stream::unfold(watch, |mut watch| async {
        watch.next().await.map(|line| (Ok::<_, std::convert::Infallible>(line), watch))
    });
    Ok(([(header::CONTENT_TYPE, "application/json")], Body::from_stream(lines)).into_response())
}

impl Watch {
    /// Without a revision to go on from, the client first gets what is there.
    fn begin(&mut self) {
        let query = &self.request.query;
        match query.number("resourceVersion") {
            Some(revision) if revision > 0 && !query.is_set("sendInitialEvents") => self.seen = revision,
            _ => {
                let store = Arc::clone(&self.store);
                store.with(|contents| {
                    let namespace = self.request.target.namespace.clone();
                    for (_, object) in contents.list(&self.resource.clone(), namespace.as_deref()) {
                        if self.selector.matches(object) {
                            self.tell("ADDED", object);
                        }
                    }
                    self.seen = contents.revision();
                });
            }
        }
        if self.request.query.is_set("sendInitialEvents") {
            let kind = &self.request.target.kind;
            let bookmark = json!({ "kind": kind.kind, "apiVersion": kind.api_version(), "metadata": {
                "resourceVersion": self.seen.to_string(),
                "annotations": { "k8s.io/initial-events-end": "true" },
            }});
            self.push("BOOKMARK", &bookmark);
        }
    }

    async fn next(&mut self) -> Option<Bytes> {
        loop {
            if let Some(line) = self.lines.pop_front() {
                return Some(line);
            }
            if self.is_over {
                return None;
            }
            self.changed.mark_unchanged();
            self.collect();
            if !self.lines.is_empty() {
                continue;
            }
            tokio::select! {
                changed = self.changed.changed() => changed.ok()?,
                () = tokio::time::sleep_until(self.ends_at) => return None,
                () = self.closing.cancelled() => return None,
            }
        }
    }

    /// Turns what happened since the last look into lines.
    fn collect(&mut self) {
        let store = Arc::clone(&self.store);
        store.with(|contents| {
            let Some(changes) = contents.changes_after(self.seen) else {
                self.push("ERROR", &Failure::expired().status());
                self.is_over = true;
                return;
            };
            for change in changes {
                let namespace = self.request.target.namespace.as_ref();
                let is_here = change.key.resource == self.resource
                    && namespace.is_none_or(|namespace| *namespace == change.key.namespace);
                if let Some(event) = is_here.then(|| self.event(change)).flatten() {
                    self.tell(event, &change.object);
                }
            }
            self.seen = contents.revision();
        });
    }

    /// An object that the selector no longer chooses is gone for this client.
    fn event(&self, change: &Change) -> Option<&'static str> {
        let was_chosen = change.previous.as_ref().is_some_and(|previous| self.selector.matches(previous));
        let is_chosen = !change.is_removal && self.selector.matches(&change.object);
        match (was_chosen, is_chosen) {
            (false, true) => Some("ADDED"),
            (true, true) => Some("MODIFIED"),
            (true, false) => Some("DELETED"),
            (false, false) => None,
        }
    }

    fn tell(&mut self, event: &str, object: &Arc<Value>) {
        if table::is_wanted(&self.request.headers) {
            let table = table::of(&self.request.target.kind, std::slice::from_ref(object), json!({}));
            self.push(event, &table);
        } else {
            self.push(event, object);
        }
    }

    fn push(&mut self, event: &str, object: &Value) {
        let mut line = json!({ "type": event, "object": object }).to_string();
        line.push('\n');
        self.lines.push_back(line.into());
    }
}
