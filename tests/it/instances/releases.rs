//! What a cluster has installed, compared with what it should have.

use std::time::Duration;

use plumbline_core::formats::ids::ClusterId;
use plumbline_core::formats::releases::ReleaseName;
use plumbline_core::provisioning::instances::releases::{self, Compared};
use plumbline_runtime::Function;
use plumbline_test_support::instances::world::CatalogFixture;
use serde_json::{Value, json};

async fn look(world: &CatalogFixture, found: &[(&str, &str)]) -> Compared {
    let deps = world.plane.as_function(Function::Outbound);
    let cluster = world.plane.db().conn().await.unwrap();
    let cluster: ClusterId =
        plumbline_core::platform::db::Query::query_one(&cluster, "SELECT id FROM clusters", &[])
            .await
            .unwrap()
            .get(0);
    let began_at = releases::now(&deps).await.unwrap();
    let found: Vec<ReleaseName> = found
        .iter()
        .map(|(namespace, name)| ReleaseName { namespace: (*namespace).into(), name: (*name).into() })
        .collect();
    releases::compare(&deps, cluster, began_at, &found).await.unwrap()
}

#[tokio::test]
async fn a_release_that_vanished_is_installed_again_and_one_that_nobody_knows_is_reported_once() {
    let world = CatalogFixture::start().await;
    let (here, lost) = (world.ready().await, world.ready().await);
    let name = world.instance(&here).await["release_name"].as_str().unwrap().to_owned();
    world.plane.advance(Duration::from_secs(1)).await;
    let found = [("services-blue", name.as_str()), ("services-blue", "stranger"), ("kube-system", "dns")];
    let first = look(&world, &found).await;
    assert_eq!((first.missing, first.unknown), (1, vec!["services-blue/stranger".to_owned()]));
    assert_eq!(
        (world.status(&here).await, world.status(&lost).await),
        ("ready".into(), "provisioning".into())
    );
    let second = look(&world, &found).await;
    assert_eq!((second.missing, second.unknown), (0, vec![]), "said once, and a task is at work");
    world.work().await.done().await;
    assert_eq!(world.status(&lost).await, "ready");
    let (_, fleet) = world.as_root("GET", "fleet", Value::Null).await;
    assert_eq!(fleet["unknown_releases"][0]["release_name"], json!("stranger"), "{fleet}");
    // Whoever removed it did it by hand.
    look(&world, &found[..1]).await;
    let (_, fleet) = world.as_root("GET", "fleet", Value::Null).await;
    assert_eq!(fleet["unknown_releases"], json!([]));
}

#[tokio::test]
async fn what_came_after_a_look_began_is_not_judged_by_it() {
    let world = CatalogFixture::start().await;
    let deps = world.plane.as_function(Function::Outbound);
    let began_at = releases::now(&deps).await.unwrap();
    world.plane.advance(Duration::from_secs(1)).await;
    let id = world.ready().await;
    let cluster = world.plane.db().conn().await.unwrap();
    let cluster: ClusterId =
        plumbline_core::platform::db::Query::query_one(&cluster, "SELECT id FROM clusters", &[])
            .await
            .unwrap()
            .get(0);
    let compared = releases::compare(&deps, cluster, began_at, &[]).await.unwrap();
    assert_eq!((compared.missing, world.status(&id).await.as_str()), (0, "ready"));
}
