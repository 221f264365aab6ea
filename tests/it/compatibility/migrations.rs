//! A database never applies a migration twice, so an edit to a released one would reach only new installations.

use aws_lc_rs::digest::{SHA256, digest};
use plumbline_core::platform::db::MIGRATIONS;

use super::{LAST_RELEASE, read_fixture};

#[test]
fn released_migrations_are_unchanged_and_come_first() {
    let mut current = MIGRATIONS.iter().map(|migration| {
        let checksum = hex::encode(digest(&SHA256, migration.sql.as_bytes()));
        format!("{checksum}  {}_{}.sql", migration.version, migration.name)
    });
    let released = read_fixture(LAST_RELEASE, "migrations.sha256");
    assert!(released.lines().count() >= 100);
    for line in released.lines() {
        assert_eq!(
            current.next().as_deref(),
            Some(line),
            "add a migration after those of {LAST_RELEASE} instead"
        );
    }
}
