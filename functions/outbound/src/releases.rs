//! The scan of a cluster: its Helm releases, the health of their workloads, and its volume claims.
//!
//! Helm stores each revision in a Secret whose labels identify it, so the data of Secrets is never requested.

use std::collections::BTreeSet;

use plumbline_core::Deps;
use plumbline_core::formats::ids::ClusterId;
use plumbline_core::formats::releases::{ReleaseName, down, release_of, wants_pods};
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

/// Compares all releases with the instances, then records their health. Only a failed list of releases fails the task.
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
    let retry = |error: InstanceError| FailedAttempt::Retry(error.to_string());
    let (server, found) = match listed {
        Ok(listed) => listed,
        Err(Failed(why)) => {
            observations::forget_health(deps, cluster_id, began_at).await.map_err(retry)?;
            return Err(releases::not_seen(deps, cluster_id, why).await);
        }
    };
    // Before the comparison, which clears the last scan's error.
    let (workloads, claims) = (list_workloads(&server).await, list_claims(&server).await);
    let compared = releases::compare(deps, cluster_id, began_at, &found).await.map_err(retry)?;
    let error = match (&workloads, &claims) {
        (Err(Failed(why)), _) => Some(format!("cannot list workloads, so instance health is unknown: {why}")),
        (_, Err(Failed(why))) => {
            Some(format!("cannot list volume claims, so retained volumes are not updated: {why}"))
        }
        _ => None,
    };
    if let Some(error) = error {
        observations::record_error(deps, cluster_id, &error).await.map_err(retry)?;
    }
    if let Ok(workloads) = workloads {
        let observed = Observed { claims: claims.ok(), ..workloads };
        observations::record(deps, cluster_id, began_at, &observed).await.map_err(retry)?;
    } else {
        observations::forget_health(deps, cluster_id, began_at).await.map_err(retry)?;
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

async fn list_workloads(server: &ApiServer) -> Result<Observed, Failed> {
    let mut observed = Observed::default();
    for (kind, resource) in WORKLOADS {
        list(server, &["apis", "apps", "v1", resource], MANAGED_BY_HELM, Detail::Full, |workload: Value| {
            let Some(release) = release_of(&workload) else { return };
            if let Some(why) = down(kind, &workload) {
                observed.unready.entry(release.to_string()).or_insert(why);
            }
            if wants_pods(kind, &workload) {
                observed.wanting_pods.insert(release.to_string());
            }
        })
        .await?;
    }
    Ok(observed)
}

async fn list_claims(server: &ApiServer) -> Result<BTreeSet<(String, String)>, Failed> {
    let mut claims = BTreeSet::new();
    list(server, &["api", "v1", "persistentvolumeclaims"], "", Detail::Metadata, |item: Item<ClaimMeta>| {
        claims.insert((item.metadata.namespace, item.metadata.name));
    })
    .await?;
    Ok(claims)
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
