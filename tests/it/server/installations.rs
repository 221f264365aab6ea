//! Two installations on one Postgres server.

use plumbline_core::platform::db::Query as _;
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::store::deployment::{empty_database, pool};

use super::{PASSWORD, Settings, terminate};

const STAGING_PASSWORD: &str = "another-password-for-tests";

#[tokio::test]
async fn a_second_installation_needs_its_own_roles_and_cannot_read_the_first() {
    let scratch = scratch();
    let cluster = Box::pin(empty_database(scratch.path())).await;
    let server = pool(cluster.url("postgres"));
    server.conn().await.unwrap().batch("CREATE DATABASE staging OWNER deployer").await.unwrap();
    let production = Settings::new(scratch.path(), cluster.port, None);
    production.migrate("").await;
    let directory = scratch.path().join("staging");
    std::fs::create_dir(&directory).unwrap();
    let mut staging = Settings::new(&directory, cluster.port, None);
    staging.variables.push(("PGDATABASE", "staging".into()));
    // As for a backup that is restored beside its original.
    staging.migrate("").await;

    std::fs::write(directory.join("secrets/PLUMBLINE_ROLES_PASSWORD"), STAGING_PASSWORD).unwrap();
    let refused = staging.migration().output().await.unwrap();
    let log = String::from_utf8(refused.stdout).unwrap();
    assert!(!refused.status.success() && log.contains("set PLUMBLINE_ROLE_PREFIX"), "{log}");
    let log = staging.refusal().await;
    assert!(log.contains("password authentication failed") && !log.contains(STAGING_PASSWORD), "{log}");

    staging.variables.push(("PLUMBLINE_ROLE_PREFIX", "staging".into()));
    staging.migrate("").await;
    for settings in [&production, &staging] {
        terminate(settings.start(0).await).await;
    }
    for (role, password, database) in
        [("staging_api", STAGING_PASSWORD, "plumbline"), ("plumbline_api", PASSWORD, "staging")]
    {
        let password = password.replace(' ', "%20");
        let db = pool(format!("postgres://{role}:{password}@127.0.0.1:{}/{database}", cluster.port));
        assert!(db.conn().await.unwrap().query("SELECT email FROM users", &[]).await.is_err(), "{role}");
    }
    std::fs::write(scratch.path().join("secrets/PLUMBLINE_ROLES_PASSWORD"), "a rotated password for tests")
        .unwrap();
    production.migrate("").await;
    cluster.stop().await.unwrap();
}
