//! A reused test database shows nothing of the previous test.

use std::time::Duration;

use plumbline_core::platform::db::Query as _;
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::plane::databases::Reusable;
use plumbline_test_support::world::WorkspaceFixture;

#[tokio::test]
async fn rows_the_clock_and_session_settings_are_reset() {
    let database = Reusable::prepare(None).await;
    let url = database.pools.url.clone();
    let mut plane = TestPlane::start().await;
    plane.share(database.pools.owner.clone());
    let initial_rows = plane.every_row().await;
    let world = WorkspaceFixture::on(plane).await;
    world.planned().await;
    world.plane.advance(Duration::from_secs(3600)).await;
    world.run_sql("SET enable_seqscan = off").await;

    let database = Reusable::prepare(Some(database)).await;

    assert_eq!(database.pools.url, url);
    assert_eq!(world.plane.every_row().await, initial_rows);
    let is_reset = "SELECT plumbline_now() <= clock_timestamp() AND current_setting('enable_seqscan')::bool";
    assert!(world.plane.db().conn().await.unwrap().query_one(is_reset, &[]).await.unwrap().get::<_, bool>(0));
}

#[tokio::test]
async fn a_database_with_other_changes_is_replaced() {
    let mut database = Reusable::prepare(None).await;
    for change in [
        "ALTER TABLE runs ALTER branch DROP NOT NULL",
        "ALTER TABLE audit_entries DISABLE TRIGGER USER",
        "REVOKE SELECT ON runs FROM plumbline_api",
        "ANALYZE runs",
        "BEGIN",
    ] {
        let url = database.pools.url.clone();
        database.pools.owner.conn().await.unwrap().batch(change).await.unwrap();
        database = Reusable::prepare(Some(database)).await;
        assert_ne!(database.pools.url, url, "{change}");
    }
}
