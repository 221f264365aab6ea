//! Releases, from their installation to their end, with helm 3 and helm 4.

use serde_json::{Value, json};

use crate::clients::Helm;
use crate::cluster::{Cluster, until};

/// What the chart makes.
const OBJECTS: [&str; 14] = [
    "configmap/shop",
    "cronjob/shop-nightly",
    "deployment/shop-web",
    "horizontalpodautoscaler/shop-store",
    "ingress/shop",
    "job/shop-work-1",
    "persistentvolumeclaim/shop",
    "role/shop",
    "rolebinding/shop",
    "secret/shop",
    "service/shop-store",
    "service/shop-web",
    "serviceaccount/shop",
    "statefulset/shop-store",
];
const NEVER_READY: &str = "image=registry.k8s.io/pause:never-ready";

async fn status(cluster: &Cluster, helm: &Helm) -> Value {
    cluster.helm(helm, &["status", "shop", "-o", "json"]).await.json()["info"]["status"].clone()
}

/// The statuses of all revisions, from the first on.
async fn history(cluster: &Cluster, helm: &Helm) -> Vec<Value> {
    let history = cluster.helm(helm, &["history", "shop", "-o", "json"]).await.json();
    history.as_array().unwrap().iter().map(|revision| revision["status"].clone()).collect()
}

async fn image(cluster: &Cluster) -> Value {
    cluster.get("deployment/shop-web").await["spec"]["template"]["spec"]["containers"][0]["image"].clone()
}

#[tokio::test]
async fn a_chart_with_every_common_kind_is_installed_upgraded_and_removed() {
    Cluster::with_each_helm(async |cluster, helm| {
        cluster.helm(helm, &["install", "shop", "CHART", "--wait", "--timeout", "60s"]).await.done();
        let get: Vec<&str> = ["get"].into_iter().chain(OBJECTS).collect();
        cluster.kubectl(&get).await.done();
        assert_eq!(status(cluster, helm).await, "deployed");
        let ready = cluster.get("deployment/shop-web").await["status"]["readyReplicas"].clone();
        assert_eq!(ready, 2, "it waited for the pods");

        let upgrade = ["upgrade", "shop", "CHART", "--set", "colour=red", "--wait", "--timeout", "60s"];
        cluster.helm(helm, &upgrade).await.done();
        assert_eq!(cluster.get("configmap/shop").await["data"], json!({ "colour": "red" }));
        assert_eq!(history(cluster, helm).await, ["superseded", "deployed"]);
        let manifest = cluster.helm(helm, &["get", "manifest", "shop"]).await.done();
        assert!(manifest.contains("colour: red"), "{manifest}");
        let releases = cluster.helm(helm, &["list", "-o", "json"]).await.json();
        assert_eq!((&releases[0]["name"], &releases[0]["revision"]), (&json!("shop"), &json!("2")));
        // What the new revision no longer has is removed.
        cluster.kubectl(&["get", "job/shop-work-1"]).await.refused();

        cluster.helm(helm, &["uninstall", "shop", "--wait"]).await.done();
        let kinds = "all,configmap,ingress,persistentvolumeclaim,role,rolebinding,secret,serviceaccount";
        let rest = ["get", kinds, "-l", "app.kubernetes.io/managed-by=Helm", "-o", "name"];
        assert_eq!(cluster.kubectl(&rest).await.done(), "");
        assert!(cluster.helm(helm, &["status", "shop"]).await.refused().contains("release: not found"));
    })
    .await;
}

#[tokio::test]
async fn an_upgrade_that_never_gets_ready_is_rolled_back() {
    Cluster::with_each_helm(async |cluster, helm| {
        cluster.helm(helm, &["install", "shop", "CHART", "--wait", "--timeout", "60s"]).await.done();
        let before = image(cluster).await;
        let wait = ["--wait", "--timeout", "8s", helm.rollback_flag()];
        let upgrade = [&["upgrade", "--install", "shop", "CHART", "--set", NEVER_READY], &wait[..]].concat();
        cluster.helm(helm, &upgrade).await.refused();
        assert_eq!(history(cluster, helm).await, ["superseded", "failed", "deployed"]);
        assert_eq!(image(cluster).await, before);

        let install = [&["install", "other", "CHART", "--set", NEVER_READY], &wait[..]].concat();
        cluster.helm(helm, &install).await.refused();
        assert!(cluster.helm(helm, &["status", "other"]).await.refused().contains("release: not found"));
    })
    .await;
}

#[tokio::test]
async fn a_hook_that_fails_stops_the_upgrade_and_the_next_one_gets_through() {
    Cluster::with_each_helm(async |cluster, helm| {
        cluster.helm(helm, &["install", "shop", "CHART"]).await.done();
        let fails =
            ["upgrade", "shop", "CHART", "--set", "hookImage=busybox:fails,colour=red", "--timeout", "30s"];
        let why = cluster.helm(helm, &fails).await.refused();
        assert!(why.contains("pre-upgrade hooks failed"), "{why}");
        assert_eq!(status(cluster, helm).await, "failed");
        assert_eq!(cluster.get("configmap/shop").await["data"], json!({ "colour": "blue" }));

        cluster.helm(helm, &["upgrade", "shop", "CHART", "--set", "colour=green"]).await.done();
        assert_eq!(history(cluster, helm).await, ["superseded", "failed", "deployed"]);
    })
    .await;
}

#[tokio::test]
async fn a_killed_helm_leaves_a_pending_release_that_only_a_rollback_gets_out_of_it() {
    Cluster::with_each_helm(async |cluster, helm| {
        cluster.helm(helm, &["install", "shop", "CHART"]).await.done();
        let upgrade = ["upgrade", "shop", "CHART", "--set", NEVER_READY, "--wait", "--timeout", "60s"];
        let mut killed = cluster.helm_command(helm, &upgrade).spawn().unwrap();
        // The last thing before it waits. A helm that is killed earlier leaves what no rollback can name.
        until("the upgrade removes the old job", async || {
            !cluster.kubectl(&["get", "job/shop-work-1"]).await.succeeded
        })
        .await;
        killed.kill().await.unwrap();
        assert_eq!(status(cluster, helm).await, "pending-upgrade");

        let pending = cluster.helm(helm, &["list", "--pending", "-o", "json"]).await.json();
        assert_eq!(pending[0]["status"], "pending-upgrade");
        let why = cluster.helm(helm, &["upgrade", "shop", "CHART"]).await.refused();
        assert!(why.contains("another operation"), "{why}");
        cluster.helm(helm, &["rollback", "shop", "1", "--wait", "--timeout", "60s"]).await.done();
        assert_eq!(status(cluster, helm).await, "deployed");
    })
    .await;
}
