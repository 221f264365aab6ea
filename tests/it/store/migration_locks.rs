//! A migration beside a version that is still serving.

use plumbline_core::platform::db::migrate;
use plumbline_test_support::plane::TestPlane;

#[tokio::test]
async fn a_migration_that_waits_for_a_lock_lets_requests_pass_and_retries() {
    let plane = TestPlane::start().await;
    let connect = async || plane.db().conn().await.unwrap();
    // This migration alters `executors`, and can be applied twice.
    connect().await.batch("DELETE FROM schema_migrations WHERE version = 1100").await.unwrap();
    let (mut migrator, mut backup) = (connect().await, connect().await);
    let dump = backup.begin().await.unwrap();
    dump.batch("SELECT FROM executors").await.unwrap();

    let requests = async {
        plane.until_a_lock_is_waited_for().await;
        // Without a limit to the migration's wait, these would queue behind it until the dump ends.
        let request = "SET LOCAL lock_timeout = '60s'; SELECT FROM schema_migrations; SELECT FROM executors";
        connect().await.batch(request).await.unwrap();
        dump.commit().await.unwrap();
    };
    let (applied, ()) = tokio::join!(migrate(&mut migrator), requests);
    assert_eq!(applied.unwrap(), 1);
}
