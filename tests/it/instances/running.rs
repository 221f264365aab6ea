//! What the fleet reports after changes in the cluster, on a real API server.

use std::process::Command;

use plumbline_test_support::executor::helm::world::{helms, one_helm};
use serde_json::{Value, json};

use super::live::Live;

/// Scans until the instance has exactly these problems, and returns the status of the fleet.
async fn expect(live: &Live<()>, id: &str, codes: &[&str]) -> Value {
    let has_codes = async || {
        live.scan().await;
        live.world.attention(id).await == codes
    };
    live.until_it(&format!("the instance has {codes:?}"), has_codes).await;
    live.world.fleet().await["status"].take()
}

async fn retry(live: &Live<()>, id: &str) {
    assert_eq!(live.world.call("POST", &format!("instances/{id}/retry"), Value::Null).await.0, 202);
    live.settle().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn old_pods_outside_changes_and_lost_pods_are_reported_until_they_are_corrected() {
    for helm in helms() {
        let live = Live::real(&helm).await;
        let id = live.world.order_with(json!({ "odd": "on-delete" })).await;
        live.settle().await;
        let release = live.release(&id).await;
        assert_eq!(expect(&live, &id, &[]).await, "up_to_date");

        live.world.apply(&live.catalog("2.0.0")).await;
        live.settle().await;
        assert_eq!(live.world.attention(&id).await, ["pods_outdated"], "{}", live.events().await);
        assert_eq!(expect(&live, &id, &["pods_outdated"]).await, "needs_attention");
        live.kubectl(&format!("delete pods -l set={release}")).await;
        assert_eq!(expect(&live, &id, &[]).await, "up_to_date");

        live.kubectl(&format!("set image pod/{release}-0 db=db:hotfix")).await;
        assert_eq!(expect(&live, &id, &["pods_outdated"]).await, "needs_attention");
        live.kubectl(&format!("delete pod {release}-0")).await;
        assert_eq!(expect(&live, &id, &[]).await, "up_to_date");

        live.kubectl(&format!("set image deployment/{release} web=web:hotfix")).await;
        live.kubectl(&format!("set env deployment/{release} HOTFIX=1")).await;
        assert_eq!(expect(&live, &id, &["changed_elsewhere"]).await, "needs_attention");
        retry(&live, &id).await;
        assert_eq!(live.pods(&id).await, "1×web:2.0.0", "{}", live.events().await);
        assert_eq!(live.kubectl(&format!("get deployment {release} -o jsonpath={{..env}}")).await, "");
        assert_eq!(expect(&live, &id, &[]).await, "up_to_date");

        std::fs::copy(&helm, live.scratch.path().join("real-helm")).unwrap();
        live.helm(&format!("rollback {release} 1")).await;
        assert_ne!(expect(&live, &id, &["changed_elsewhere"]).await, "up_to_date");
        retry(&live, &id).await;
        assert_eq!(expect(&live, &id, &[]).await, "up_to_date");

        let unready = json!({ "status": { "conditions": [{ "type": "Ready", "status": "False" }] } });
        live.kubectl(&format!("patch pod {release}-1 --subresource=status -p {unready}")).await;
        assert_eq!(expect(&live, &id, &["degraded"]).await, "needs_attention");
        assert_eq!(live.world.instance(&id).await["availability"], "degraded");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_first_record_of_an_existing_instance_does_not_hide_an_earlier_edit() {
    let Some(helm) = one_helm() else { return };
    let live = Live::real(&helm).await;
    let (untouched, edited) = (live.world.order().await, live.world.order().await);
    live.settle().await;
    live.kubectl(&format!("set env deployment/{} HOTFIX=1", live.release(&edited).await)).await;
    live.world.execute("UPDATE instances SET installation = NULL, live_at = NULL").await;

    live.scan().await;
    live.until("NOT EXISTS (SELECT FROM instances WHERE installation IS NULL)").await;

    assert_eq!(expect(&live, &edited, &["changed_elsewhere"]).await, "needs_attention");
    assert!(live.world.attention(&untouched).await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_resize_refuses_other_content_under_the_same_chart_version() {
    let Some(helm) = one_helm() else { return };
    let live = Live::real(&helm).await;
    let id = live.world.order().await;
    live.settle().await;
    let charts = live.scratch.path().join("charts");
    std::fs::write(charts.join("web/templates/NOTES.txt"), "Republished").unwrap();
    for line in ["package web --version 1.0.0", "repo index ."] {
        assert!(
            Command::new(&helm).args(line.split(' ')).current_dir(&charts).output().unwrap().status.success()
        );
    }

    live.world.patch(&id, json!({ "size": "large" })).await;
    live.settle().await;

    assert_eq!(live.pods(&id).await, "1×web:1.0.0");
    assert!(live.events().await.contains("has changed since"), "{}", live.events().await);
}
