//! Migrations beside another release.

use plumbline_core::platform::db::{DbError, migrate, pending_migrations};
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

#[tokio::test]
async fn a_database_of_a_newer_release_is_refused_before_anything_is_applied() {
    let plane = TestPlane::start().await;
    let mut conn = plane.db().conn().await.unwrap();
    conn.batch("UPDATE schema_migrations SET version = 9999 WHERE version = 1100").await.unwrap();

    let refused = migrate(&mut conn).await;

    assert!(matches!(refused, Err(DbError::UnknownMigration(9999))), "{refused:?}");
    assert_eq!(pending_migrations(&conn).await.unwrap(), [1100]);
}
