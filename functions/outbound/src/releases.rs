//! The scan of a cluster: its Helm releases, the health of their objects, its volume claims and the versions of its Secrets.
//!
//! Helm stores each revision in a Secret whose labels identify it, so the data of Secrets is never requested.

use std::collections::{BTreeMap, BTreeSet};

use plumbline_core::Deps;
use plumbline_core::formats::ids::ClusterId;
use plumbline_core::formats::protocol::instance_checks::{Health, RequiredObject, WatchedKind};
use plumbline_core::formats::releases::running::{Autoscaled, EditedPods, PodMeta, Running};
use plumbline_core::formats::releases::{ReleaseName, availability, release_of, wants_pods};
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_core::provisioning::instances::observations::{self, Observed};
use plumbline_core::provisioning::instances::{InstanceError, comparisons, live, releases};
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
    #[serde(default)]
    version: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct ObjectMeta {
    namespace: String,
    name: String,
    uid: String,
    resource_version: String,
    deletion_timestamp: Option<String>,
}

/// The health of the releases.
#[derive(Default)]
struct Survey {
    observed: Observed,
    /// The releases with an object that reports its health, and none that could not be listed.
    checked: BTreeSet<String>,
    /// By `namespace/release`.
    running: BTreeMap<String, Running>,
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
    let (server, (found, running)) = match listed {
        Ok(listed) => listed,
        Err(Failed(why)) => {
            observations::forget_health(deps, cluster_id, began_at).await.map_err(retry)?;
            return Err(releases::not_seen(deps, cluster_id, why).await);
        }
    };
    let watched = live::watched(deps, cluster_id).await.map_err(retry)?;
    let mut errors = Vec::new();
    let mut survey = Survey::take(&server, running, &watched.kinds, &mut errors).await;
    let mut noted = |listed: Result<Vec<ObjectMeta>, Failed>, what: &str| {
        listed.map_err(|Failed(why)| errors.push(format!("cannot list {what}: {why}"))).ok()
    };
    let claims = list_metadata(&server, "persistentvolumeclaims", "").await;
    let claims = noted(claims, "volume claims, so lost and retained volumes are not updated");
    let mut secrets = None;
    if watched.has_secrets {
        secrets = noted(
            list_metadata(&server, "secrets", "owner!=helm").await,
            "Secrets, so outputs are not updated",
        );
    }
    if let Some(survey) = &mut survey {
        Box::pin(survey.add_missing(&server, &watched.objects, &mut errors)).await;
    }
    // First, because a missing release is not installed again if its claims are gone.
    if let Some(claims) = &claims {
        live::compare_claims(deps, cluster_id, began_at, &by_name(claims, |it| &it.uid))
            .await
            .map_err(retry)?;
    }
    let compared = releases::compare(deps, cluster_id, began_at, &found).await.map_err(retry)?;
    if let Some(error) = errors.first() {
        observations::record_error(deps, cluster_id, error).await.map_err(retry)?;
    }
    if let Some(Survey { mut observed, checked, running }) = survey {
        comparisons::record_scan(deps, cluster_id, began_at, &running).await.map_err(retry)?;
        observed.claims = claims.map(|claims| claims.into_iter().map(|it| (it.namespace, it.name)).collect());
        let checked = Some(Vec::from_iter(checked));
        observations::record(deps, cluster_id, began_at, &observed, checked).await.map_err(retry)?;
    } else {
        observations::forget_health(deps, cluster_id, began_at).await.map_err(retry)?;
    }
    // Last, because the other steps skip an instance that has a task.
    if let Some(secrets) = &secrets {
        let versions = by_name(secrets, |it| &it.resource_version);
        live::compare_secrets(deps, cluster_id, began_at, &versions).await.map_err(retry)?;
    }
    Ok(json!(compared))
}

/// The releases, and the newest revision of each.
async fn list_releases(server: &ApiServer) -> Result<(Vec<ReleaseName>, BTreeMap<String, Running>), Failed> {
    let (mut found, mut running) = (Vec::new(), BTreeMap::<String, Running>::new());
    list(server, &["api", "v1", "secrets"], RELEASES, Detail::Metadata, |item: Item<RevisionMeta>| {
        let RevisionMeta { namespace, labels: Labels { name, version } } = item.metadata;
        let release = ReleaseName { namespace, name };
        let newest = &mut running.entry(release.to_string()).or_default().revision;
        *newest = version.parse().unwrap_or(0).max(*newest);
        found.push(release);
    })
    .await?;
    Ok((found, running))
}

impl Survey {
    /// `None` if the workloads cannot be listed.
    async fn take(
        server: &ApiServer,
        running: BTreeMap<String, Running>,
        kinds: &[(WatchedKind, Vec<String>)],
        errors: &mut Vec<String>,
    ) -> Option<Self> {
        let mut survey = Self { running, ..Self::default() };
        for (kind, plural) in WORKLOADS {
            if let Err(Failed(why)) = survey.add(server, "apps/v1", kind, plural).await {
                errors.push(format!("cannot list workloads, so instance health is unknown: {why}"));
                return None;
            }
        }
        let mut autoscaled = Autoscaled::default();
        let path = path_of("autoscaling/v2", "horizontalpodautoscalers");
        let listed = list(server, &path, "", Detail::Full, |one: Value| autoscaled.add(&one)).await;
        autoscaled.is_complete = listed.is_ok();
        let mut edited = EditedPods::default();
        let add = |pod: Item<PodMeta>| edited.add(&pod.metadata);
        if let Err(Failed(why)) = list(server, &path_of("v1", "pods"), "", Detail::Metadata, add).await {
            errors.push(format!("cannot list pods, so an edited pod is not found: {why}"));
        }
        for running in survey.running.values_mut() {
            running.ignore_autoscaled(&autoscaled);
            running.add_edited(&edited);
        }
        let mut unchecked = BTreeSet::new();
        for (WatchedKind { api_version, kind, plural }, releases) in kinds {
            if let Err(Failed(why)) = survey.add(server, api_version, kind, plural).await {
                errors.push(unlisted(plural, &why));
                unchecked.extend(releases);
            }
        }
        survey.checked.retain(|release| !unchecked.contains(release));
        Some(survey)
    }

    /// Marks the releases that lack an object as down. If a kind cannot be listed, the health of its releases is unknown,
    /// unless the executor found an object missing.
    async fn add_missing(
        &mut self,
        server: &ApiServer,
        releases: &[(String, Vec<RequiredObject>)],
        errors: &mut Vec<String>,
    ) {
        let mut by_kind: BTreeMap<&WatchedKind, Vec<(&String, &RequiredObject)>> = BTreeMap::new();
        for (release, objects) in releases {
            for object in objects {
                by_kind.entry(&object.kind).or_default().push((release, object));
            }
        }
        for (WatchedKind { api_version, plural, .. }, mut missing) in by_kind {
            let path = path_of(api_version, plural);
            // An object that was edited or restored manually may lack Helm's label.
            for selector in [MANAGED_BY_HELM, ""] {
                let mut found: BTreeSet<(String, String)> = BTreeSet::new();
                let listed = list(server, &path, selector, Detail::Metadata, |item: Item<ObjectMeta>| {
                    found.insert((item.metadata.namespace, item.metadata.name));
                })
                .await;
                if let Err(Failed(why)) = listed {
                    errors.push(unlisted(plural, &why));
                    for (release, _) in &missing {
                        self.checked.remove(*release);
                    }
                    missing.retain(|(_, it)| it.is_missing);
                    break;
                }
                missing.retain(|(_, it)| !found.contains(&(it.namespace.clone(), it.name.clone())));
                if missing.is_empty() {
                    break;
                }
            }
            for (release, object) in missing {
                self.observed.unready.entry(release.clone()).or_insert_with(|| object.not_found());
            }
        }
    }

    async fn add(
        &mut self,
        server: &ApiServer,
        api_version: &str,
        kind: &str,
        plural: &str,
    ) -> Result<(), Failed> {
        list(server, &path_of(api_version, plural), MANAGED_BY_HELM, Detail::Full, |object: Value| {
            let Some(release) = release_of(&object).as_ref().map(ToString::to_string) else { return };
            if let Some(running) = self.running.get_mut(&release).filter(|_| api_version == "apps/v1") {
                running.add(kind, &object);
            }
            if wants_pods(kind, &object) {
                self.observed.wanting_pods.insert(release.clone());
            }
            match availability(kind, &object) {
                Health::Down(why) => _ = self.observed.unready.entry(release).or_insert(why),
                Health::Healthy => _ = self.checked.insert(release),
                Health::Unknown => {}
            }
        })
        .await
    }
}

fn unlisted(plural: &str, why: &str) -> String {
    format!("cannot list {plural}, so the health of their instances is unknown: {why}")
}

fn path_of<'a>(api_version: &'a str, plural: &'a str) -> Vec<&'a str> {
    match api_version.split_once('/') {
        Some((group, version)) => vec!["apis", group, version, plural],
        None => vec!["api", api_version, plural],
    }
}

async fn list_metadata(server: &ApiServer, plural: &str, selector: &str) -> Result<Vec<ObjectMeta>, Failed> {
    let mut found = Vec::new();
    list(server, &["api", "v1", plural], selector, Detail::Metadata, |item: Item<ObjectMeta>| {
        found.push(item.metadata)
    })
    .await?;
    Ok(found)
}

/// One field of the objects that are not being deleted, by `namespace/name`.
fn by_name(objects: &[ObjectMeta], field: fn(&ObjectMeta) -> &String) -> BTreeMap<String, String> {
    let existing = objects.iter().filter(|it| it.deletion_timestamp.is_none());
    existing.map(|it| (format!("{}/{}", it.namespace, it.name), field(it).clone())).collect()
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
