//! The scan of a cluster: its Helm releases, the health of their workloads, and its volume claims.
//!
//! Helm stores each revision in a Secret whose labels identify it, so the data of Secrets is never requested.

use std::collections::{BTreeMap, BTreeSet};

use plumbline_core::Deps;
use plumbline_core::formats::ids::ClusterId;
use plumbline_core::formats::releases::{ReleaseName, down, release_of};
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_core::provisioning::instances::observations::{self, Observed};
use plumbline_core::provisioning::instances::{InstanceError, releases};
use plumbline_core::targets::cloud_accounts::tasks::open_cluster_trial;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::asking::{Failed, read};
use crate::clusters::ApiServer;

const PAGES_MAX: usize = 1_000;
/// Releases that are there in any way: what is pending or failed is not missing.
const RELEASES: &str = "owner=helm,status notin (superseded,uninstalled)";
/// Helm puts this label on every object of a release.
const MANAGED_BY_HELM: &str = "app.kubernetes.io/managed-by=Helm";
const WORKLOADS: [(&str, &str); 3] =
    [("Deployment", "deployments"), ("StatefulSet", "statefulsets"), ("DaemonSet", "daemonsets")];

/// How much of each object a list returns.
#[derive(Clone, Copy)]
enum Detail {
    Metadata,
    Full,
}

#[derive(Deserialize)]
struct List<T> {
    metadata: ListMeta,
    /// The API server sends `null` for an empty list of metadata.
    items: Option<Vec<T>>,
}

#[derive(Deserialize)]
struct ListMeta {
    #[serde(default, rename = "continue")]
    next: Option<String>,
}

#[derive(Deserialize)]
struct Item<M> {
    metadata: M,
}

#[derive(Deserialize)]
struct RevisionMeta {
    namespace: String,
    labels: Labels,
}

#[derive(Deserialize)]
struct Labels {
    name: String,
}

#[derive(Deserialize)]
struct ClaimMeta {
    namespace: String,
    name: String,
}

/// Compares all releases with the instances, then records their health. A list that fails changes nothing.
pub(crate) async fn scan(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let cluster_id = ClusterId(task.subject_id);
    let began_at = releases::now(deps).await?;
    let listed = match open_cluster_trial(deps, task).await? {
        Ok(trial) => match ApiServer::of(deps, trial).await {
            Ok(server) => list_releases(&server).await.map(|found| (server, found)),
            Err(failed) => Err(failed),
        },
        Err(why) => Err(Failed(why)),
    };
    let (server, found) = match listed {
        Ok(listed) => listed,
        Err(Failed(why)) => return Err(releases::not_seen(deps, cluster_id, why).await),
    };
    let retry = |error: InstanceError| FailedAttempt::Retry(error.to_string());
    let compared = releases::compare(deps, cluster_id, began_at, &found).await.map_err(retry)?;
    match observe(&server).await {
        Ok(observed) => observations::record(deps, cluster_id, began_at, &observed).await.map_err(retry)?,
        Err(Failed(why)) => {
            tracing::warn!(cluster.id = %cluster_id, why, "cannot list workloads and volume claims; instance health is not updated");
        }
    }
    Ok(json!(compared))
}

async fn list_releases(server: &ApiServer) -> Result<Vec<ReleaseName>, Failed> {
    let mut found = Vec::new();
    list(server, &["api", "v1", "secrets"], RELEASES, Detail::Metadata, |item: Item<RevisionMeta>| {
        found.push(ReleaseName { namespace: item.metadata.namespace, name: item.metadata.labels.name });
    })
    .await?;
    Ok(found)
}

async fn observe(server: &ApiServer) -> Result<Observed, Failed> {
    let (mut unready, mut claims) = (BTreeMap::new(), BTreeSet::new());
    for (kind, resource) in WORKLOADS {
        list(server, &["apis", "apps", "v1", resource], MANAGED_BY_HELM, Detail::Full, |workload: Value| {
            if let Some((release, why)) = release_of(&workload).zip(down(kind, &workload)) {
                unready.entry(release.to_string()).or_insert(why);
            }
        })
        .await?;
    }
    list(server, &["api", "v1", "persistentvolumeclaims"], "", Detail::Metadata, |item: Item<ClaimMeta>| {
        claims.insert((item.metadata.namespace, item.metadata.name));
    })
    .await?;
    Ok(Observed { unready, claims })
}

/// Passes each item to `take`, with one page in memory at a time.
async fn list<T: DeserializeOwned>(
    server: &ApiServer,
    path: &[&str],
    selector: &str,
    detail: Detail,
    mut take: impl FnMut(T),
) -> Result<(), Failed> {
    let items_per_page = match detail {
        Detail::Metadata => "500",
        Detail::Full => "100",
    };
    let mut next = String::new();
    for _ in 0..PAGES_MAX {
        let query = [("labelSelector", selector), ("limit", items_per_page), ("continue", &next)];
        let answer = match detail {
            Detail::Metadata => server.ask(path, &query).await?,
            Detail::Full => server.ask_in_full(path, &query).await?,
        };
        let page: List<T> = read("the API server", &answer)?;
        page.items.into_iter().flatten().for_each(&mut take);
        match page.metadata.next.filter(|next| !next.is_empty()) {
            Some(more) => next = more,
            None => return Ok(()),
        }
    }
    Err(Failed(format!("the cluster has too many {} to list", path.last().unwrap_or(&"objects"))))
}
