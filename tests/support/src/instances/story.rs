//! Everything that the audit log knows of services.

use std::time::Duration;

use plumbline_core::formats::ids::ClusterId;
use plumbline_core::provisioning::instances::releases;
use plumbline_runtime::Function;
use serde_json::{Value, json};

use super::world::{CATALOG, CatalogFixture};
use crate::plane::TestPlane;

/// An instance is ordered, fails, comes, is changed, lost, found and removed; its service is paused, halted and resumed.
pub async fn story() -> TestPlane {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    for _ in 0..5 {
        world.work().await.fail("no such image").await;
        world.plane.advance(world.plane.deps.limits.backoff_max).await;
    }
    for (method, below, body) in [
        ("POST", "/retry", Value::Null),
        ("GET", "/outputs", Value::Null),
        ("PATCH", "", json!({ "ttl": "30d" })),
    ] {
        let (status, answer) = world.call(method, &format!("instances/{id}{below}"), body).await;
        assert!(status.is_success(), "{answer}");
    }
    world.work().await.done().await;
    world.plane.advance(Duration::from_secs(1)).await;
    let conn = world.plane.db().conn().await.unwrap();
    let cluster: ClusterId =
        plumbline_core::platform::db::Query::query_one(&conn, "SELECT id FROM clusters", &[])
            .await
            .unwrap()
            .get(0);
    drop(conn);
    let deps = world.plane.as_function(Function::Outbound);
    let began_at = releases::now(&deps).await.unwrap();
    assert_eq!(releases::compare(&deps, cluster, began_at, &[]).await.unwrap().missing, 1);
    world.work().await.done().await;
    world.preview(CATALOG).await;
    for what in ["pause", "resume"] {
        assert!(world.as_root("POST", &format!("catalog/web/{what}"), json!({})).await.0.is_success());
    }
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    for _ in 0..3 {
        world.work().await.fail("it does not start").await;
        world.plane.advance(world.plane.deps.limits.backoff_max).await;
    }
    world.order().await;
    world.work().await.done().await;
    assert!(world.call("DELETE", &format!("instances/{id}"), Value::Null).await.0.is_success());
    world.plane.advance(Duration::from_secs(8 * 86_400)).await;
    world.sweep().await;
    world.plane
}
