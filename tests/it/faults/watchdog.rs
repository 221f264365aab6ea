//! The liveness watchdog, with a Postgres that really stops and a fake Slack.

use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use chrono::{DateTime, TimeDelta, Utc};
use http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::platform::adapters::DirectoryStore;
use plumbline_core::platform::db::{Connect, Db, PgMode};
use plumbline_core::platform::limits::Limits;
use plumbline_core::platform::secrets::{Domain, Keyring};
use plumbline_drift::{Outcome, Watchdog, WatchdogError};
use plumbline_runtime::{Environment, Function};
use plumbline_test_support::faults::worker_program::runtime_api;
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::ports::reserved_port;
use plumbline_test_support::receiver::{Receiver, Reply};
use plumbline_test_support::store::cluster::PrivateCluster;
use tokio::net::TcpListener;

const WEBHOOK_URL: &str = "PLUMBLINE_WATCHDOG_SLACK_WEBHOOK_URL";
const SECRET: &str = "secret-webhook-path";
const FAILURE: Reply = Reply::Status(StatusCode::INTERNAL_SERVER_ERROR);

/// The drift function with its own role, a fake API and a fake Slack.
struct Watched {
    deps: Deps,
    watchdog: Watchdog,
    api: Receiver,
    slack: Receiver,
}

impl Watched {
    async fn on(plane: &TestPlane) -> Self {
        let (api, slack) = (Receiver::start().await, Receiver::start().await);
        let environment = Environment::from_iter([(WEBHOOK_URL, format!("{}/{SECRET}", slack.url))]);
        let mut watchdog = Watchdog::from_environment(&environment).unwrap().unwrap();
        // A busy machine must not look like an outage.
        watchdog.probe_timeout = Duration::from_secs(60);
        let deps = Deps { public_url: api.url.as_str().into(), ..plane.as_function(Function::Drift) };
        Self { deps, watchdog, api, slack }
    }

    async fn invoke(&self, minute: i64) -> Outcome {
        let now = "2030-01-01T00:00:00Z".parse::<DateTime<Utc>>().unwrap() + TimeDelta::minutes(minute);
        plumbline_drift::handle(&self.deps, Some(&self.watchdog), now).await
    }

    /// Two concurrent invocations, which must not send anything twice.
    async fn invoke_twice(&self, minute: i64) {
        let (first, second) = tokio::join!(Box::pin(self.invoke(minute)), Box::pin(self.invoke(minute)));
        first.watchdog.and(second.watchdog).unwrap();
    }

    /// Asserts that exactly one message was posted since the last call, and that it contains all the parts.
    #[track_caller]
    fn expect_message(&self, parts: &[&str]) {
        let posted = self.slack.take();
        assert_eq!(posted.len(), 1, "{posted:?}");
        assert!(parts.iter().all(|part| posted[0].body.contains(part)), "{posted:?}");
    }

    #[track_caller]
    fn expect_silence(&self) {
        let posted = self.slack.take();
        assert!(posted.is_empty(), "{posted:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_database_outage_and_its_end_are_each_reported_once_and_a_blip_is_not() {
    let mut cluster = PrivateCluster::start().await;
    let plane = TestPlane::start_on(&cluster.url(), Limits::default(), 4, PgMode::Direct).await;
    let watched = Watched::on(&plane).await;
    watched.invoke_twice(0).await;
    assert_eq!(watched.api.take()[0].path, "/api/v1/health/live");

    cluster.stop_immediately().await;
    watched.invoke_twice(5).await;
    watched.invoke_twice(10).await;
    cluster.start_again().await;
    watched.invoke_twice(15).await;
    watched.expect_silence();

    cluster.stop_immediately().await;
    watched.invoke_twice(20).await;
    watched.invoke_twice(25).await;
    watched.expect_silence();
    watched.invoke_twice(30).await;
    watched.expect_message(&["The Plumbline database is down", "2030-01-01 00:20 UTC"]);
    let outcome = watched.invoke(35).await;
    assert!(outcome.scans.is_err() && outcome.watchdog.is_ok(), "{outcome:?}");
    watched.expect_silence();

    cluster.start_again().await;
    watched.invoke_twice(40).await;
    watched.expect_message(&["The Plumbline database has recovered", "20 min"]);
    watched.invoke_twice(45).await;
    watched.expect_silence();
}

#[tokio::test]
async fn a_message_that_slack_rejects_is_sent_by_the_next_invocation() {
    let plane = TestPlane::start().await;
    let watched = Watched::on(&plane).await;
    watched.api.next([FAILURE; 4]);
    watched.invoke(0).await.watchdog.unwrap();

    let down = ["The Plumbline API is down", "500 Internal Server Error"];
    let recovered = ["The Plumbline API has recovered", "25 min"];
    let steps = [(10, Reply::Status(StatusCode::NOT_FOUND), down), (25, FAILURE, recovered)];
    for (minute, reply, parts) in steps {
        watched.slack.next([reply]);
        let outcome = watched.invoke(minute).await;
        assert!(
            outcome.scans.is_ok() && matches!(outcome.watchdog, Err(WatchdogError::Slack(_))),
            "{outcome:?}"
        );
        assert!(!format!("{outcome:?}").contains(SECRET), "{outcome:?}");
        watched.expect_message(&parts);
        watched.invoke(minute + 5).await.watchdog.unwrap();
        watched.expect_message(&parts);
        watched.invoke(minute + 10).await.watchdog.unwrap();
        watched.expect_silence();
    }
}

#[tokio::test]
async fn a_hanging_database_is_down_despite_the_markers_of_a_killed_invocation() {
    let plane = TestPlane::start().await;
    let mut watched = Watched::on(&plane).await;
    // Connections are established, but never get a response.
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = silent.local_addr().unwrap();
    let url = format!("postgres://nobody@{address}/nothing?connect_timeout=3600");
    watched.deps.db = Db::new(&Connect { url, pool_size: 1, mode: PgMode::Direct }).unwrap();
    watched.deps.public_url = format!("http://{address}").into();
    watched.watchdog.probe_timeout = Duration::from_millis(50);
    for (name, content) in
        [("failing", "2020-01-01T00:00:00Z a"), ("lock", "2020-01-01T00:00:00Z b"), ("reported", "?")]
    {
        plane
            .deps
            .blobs
            .put(&format!("watchdog/database/{name}"), content.into(), "text/plain")
            .await
            .unwrap();
    }

    watched.watchdog.check(&watched.deps, "2020-01-01T00:10:00Z".parse().unwrap()).await.unwrap();

    watched.expect_message(&["The Plumbline database is down", "timed out"]);
}

#[tokio::test]
async fn without_the_object_store_every_failed_probe_is_reported() {
    let plane = TestPlane::start().await;
    let mut watched = Watched::on(&plane).await;
    let directory = tempfile::tempdir().unwrap();
    watched.deps.blobs = Arc::new(DirectoryStore::new(directory.path(), "http://127.0.0.1:9/blobs", [0; 32]));
    directory.close().unwrap();

    watched.api.next([FAILURE; 2]);
    for minute in [0, 5] {
        assert!(matches!(watched.invoke(minute).await.watchdog, Err(WatchdogError::Store(_))));
        watched.expect_message(&["The Plumbline API is down", "object store is also unavailable"]);
    }
    assert!(watched.invoke(10).await.scans.is_ok());
    watched.expect_silence();
}

#[tokio::test]
async fn the_function_starts_and_notifies_while_the_database_and_the_api_are_down() {
    let (slack, directory) = (Receiver::start().await, tempfile::tempdir().unwrap());
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (runtime, closed) = (listener.local_addr().unwrap(), reserved_port());
    tokio::spawn(async move { axum::serve(listener, runtime_api()).await.unwrap() });

    let _function = tokio::process::Command::new(plumbline_tests::bin("plumbline-drift"))
        .env_clear()
        .env("AWS_LAMBDA_RUNTIME_API", runtime.to_string())
        .env("AWS_LAMBDA_FUNCTION_NAME", "drift")
        .env("AWS_LAMBDA_FUNCTION_VERSION", "$LATEST")
        .env("AWS_LAMBDA_FUNCTION_MEMORY_SIZE", "128")
        .env("AWS_EC2_METADATA_DISABLED", "true")
        .env("DATABASE_URL", format!("postgres://nobody@127.0.0.1:{closed}/nothing"))
        .env("PLUMBLINE_PUBLIC_URL", format!("http://127.0.0.1:{closed}"))
        .env("PLUMBLINE_BLOBS", format!("file://{}", directory.path().display()))
        .envs(
            Keyring::from_root("a root key of at least 32 characters")
                .unwrap()
                .only(&[Domain::Blobs])
                .export(),
        )
        .env(WEBHOOK_URL, &slack.url)
        .env("PLUMBLINE_WATCHDOG_DOWN_MINUTES", "0")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .unwrap();

    let posted = slack.wait_for(2).await;
    for title in ["The Plumbline API is down", "The Plumbline database is down"] {
        assert!(posted.iter().any(|message| message.body.contains(title)), "{posted:?}");
    }
}
