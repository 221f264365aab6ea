//! An empty database for a first deployment.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use plumbline_core::platform::db::{Connect, Db, PgMode};
use plumbline_emulator::postgres::{Cluster, Settings};

/// A private cluster with the database `plumbline`, owned by `deployer`, which is not a superuser.
pub async fn empty_database(scratch: &Path) -> Cluster {
    std::fs::set_permissions(scratch, Permissions::from_mode(0o711)).unwrap();
    let settings = Settings {
        directory: scratch.join("cluster"),
        cache: scratch.join("cache"),
        log: scratch.join("postgres.log"),
        port: 0,
        password: "for-tests-only".into(),
        fsync: false,
        connections_max: 100,
    };
    let cluster = Cluster::start(&settings).await.unwrap();
    let server = pool(cluster.url("postgres"));
    for statement in [
        "CREATE ROLE deployer LOGIN CREATEROLE PASSWORD 'for-tests-only'",
        "ALTER ROLE deployer SET log_statement = 'all'",
        "CREATE DATABASE plumbline OWNER deployer",
    ] {
        server.conn().await.unwrap().batch(statement).await.unwrap();
    }
    cluster
}

pub fn pool(url: String) -> Db {
    Db::new(&Connect { url, pool_size: 1, mode: PgMode::Direct }).unwrap()
}
