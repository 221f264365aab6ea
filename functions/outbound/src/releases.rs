//! Listing the releases of a cluster. Helm keeps each revision in a Secret whose labels say all that is asked.

use plumbline_core::Deps;
use plumbline_core::formats::ids::ClusterId;
use plumbline_core::formats::releases::ReleaseName;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_core::provisioning::instances::releases;
use plumbline_core::targets::cloud_accounts::tasks::open_cluster_trial;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::asking::{Failed, read};
use crate::clusters::ApiServer;

/// Revisions in one answer.
const PAGE: &str = "500";
const PAGES_MAX: usize = 1_000;
/// Releases that are there in any way: what is pending or failed is not missing.
const SELECTOR: &str = "owner=helm,status notin (superseded,uninstalled)";

#[derive(Deserialize)]
struct List {
    metadata: ListMeta,
    items: Vec<Item>,
}

#[derive(Deserialize)]
struct ListMeta {
    #[serde(default, rename = "continue")]
    next: Option<String>,
}

#[derive(Deserialize)]
struct Item {
    metadata: Meta,
}

#[derive(Deserialize)]
struct Meta {
    namespace: String,
    labels: Labels,
}

#[derive(Deserialize)]
struct Labels {
    name: String,
}

/// Lists all releases and compares them with the instances. What does not answer says nothing about any of them.
pub(crate) async fn scan(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let cluster_id = ClusterId(task.subject_id);
    let began_at = releases::now(deps).await?;
    let listed = match open_cluster_trial(deps, task).await? {
        Ok(trial) => match ApiServer::of(deps, trial).await {
            Ok(server) => list(&server).await,
            Err(failed) => Err(failed),
        },
        Err(why) => Err(Failed(why)),
    };
    match listed {
        Ok(found) => {
            let compared = releases::compare(deps, cluster_id, began_at, &found).await;
            compared.map(|compared| json!(compared)).map_err(|error| FailedAttempt::Retry(error.to_string()))
        }
        Err(Failed(why)) => Err(releases::not_seen(deps, cluster_id, why).await),
    }
}

async fn list(server: &ApiServer) -> Result<Vec<ReleaseName>, Failed> {
    let mut found = Vec::new();
    let mut next = String::new();
    for _ in 0..PAGES_MAX {
        let query = [("labelSelector", SELECTOR), ("limit", PAGE), ("continue", &next)];
        let answer = server.ask(&["api", "v1", "secrets"], &query).await?;
        let page: List = read("the API server", &answer)?;
        found.extend(
            page.items.into_iter().map(|item| ReleaseName {
                namespace: item.metadata.namespace,
                name: item.metadata.labels.name,
            }),
        );
        match page.metadata.next.filter(|next| !next.is_empty()) {
            Some(more) => next = more,
            None => return Ok(found),
        }
    }
    Err(Failed("the cluster has too many Helm releases to list".into()))
}
