//! `plumbline-server watchdog` beside a real server.

use plumbline_test_support::receiver::Receiver;
use plumbline_test_support::store::deployment::empty_database;

use super::{Settings, terminate};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_watchdog_reports_a_stopped_server_and_its_recovery() {
    let scratch = tempfile::Builder::new().prefix("plumbline-test-").tempdir().unwrap();
    let cluster = empty_database(scratch.path()).await;
    let settings = Settings::new(scratch.path(), cluster.port, None);
    settings.migrate("").await;
    let server = settings.start(0).await;
    let (slack, markers) = (Receiver::start().await, tempfile::tempdir().unwrap());
    let mut command = settings.command("watchdog", 1);
    command.env_remove("PLUMBLINE_SECRETS_DIR").env_remove("PLUMBLINE_BLOBS");
    command.env("PLUMBLINE_WATCHDOG_DIRECTORY", markers.path()).envs([
        ("PLUMBLINE_ROLES_PASSWORD", super::PASSWORD),
        ("PLUMBLINE_PUBLIC_URL", settings.url(1).as_str()),
        ("PLUMBLINE_WATCHDOG_API_URL", settings.url(0).as_str()),
        ("PLUMBLINE_WATCHDOG_SLACK_WEBHOOK_URL", slack.url.as_str()),
        ("PLUMBLINE_WATCHDOG_DOWN_MINUTES", "0"),
        ("PLUMBLINE_WATCHDOG_INTERVAL_SECONDS", "1"),
    ]);
    let watchdog = command.spawn().unwrap();
    // On a busy machine, a slow probe of the database can add other messages.
    let expect = async |title: &str| {
        while !slack.wait_for(1).await.iter().any(|posted| posted.body.contains(title)) {}
    };

    terminate(server).await;
    expect("The Plumbline API is down").await;
    assert!(settings.is_healthy(1).await, "the watchdog's own health check");
    let server = settings.start(0).await;
    expect("The Plumbline API has recovered").await;

    terminate(watchdog).await;
    terminate(server).await;
    cluster.stop().await.unwrap();
}
