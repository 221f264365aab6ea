//! The local launcher and the relay. `queue::ecs` and `deploy` run the same conformance suite for the other launchers.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::Arc;

use axum::routing::post;
use axum::{Json, Router};
use plumbline_containers::{RelayLauncher, RelayServer};
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_core::platform::ports::{LaunchError, Launcher as _};
use plumbline_core::platform::profiles::Profiles;
use plumbline_test_support::launchers::conformance::{
    self, Variables, parse_variables, request, stop_and_wait,
};
use plumbline_test_support::polling::eventually;

/// An executor that writes its environment to a file named after its process ID, and then waits.
const EXECUTOR: &str = "#!/bin/sh\nenv >variables && mv variables \"$STARTED/$$\"\nexec sleep 120\n";

fn local(directory: &Path) -> LocalLauncher {
    let (program, started) = (directory.join("executor"), directory.join("started"));
    std::fs::write(&program, EXECUTOR).unwrap();
    std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).unwrap();
    std::fs::create_dir(&started).unwrap();
    let profiles = r#"{"large": {"business_units": ["*"], "environment": {"SIZE": "large"}}}"#;
    LocalLauncher::new(
        program,
        directory.join("runs"),
        vec![("STARTED".into(), started.display().to_string())],
    )
    .with_profiles(&Profiles::parse(profiles).unwrap())
    .unwrap()
}

fn variables_of(directory: &Path, handle: &str) -> Option<Variables> {
    let (pid, _) = handle.split_once(':')?;
    std::fs::read_to_string(directory.join("started").join(pid)).ok().map(|text| parse_variables(&text))
}

fn executors_started(directory: &Path) -> usize {
    std::fs::read_dir(directory.join("started")).unwrap().count()
}

async fn relay(directory: &Path) -> RelayLauncher {
    let socket = directory.join("relay.sock");
    let server = RelayServer::bind(&socket).await.unwrap();
    tokio::spawn(server.serve(Arc::new(local(directory)), std::future::pending()));
    RelayLauncher::new(&socket).unwrap()
}

#[tokio::test]
async fn the_local_launcher_conforms() {
    let directory = tempfile::tempdir().unwrap();
    conformance::check(&local(directory.path()), |handle| variables_of(directory.path(), handle)).await;
    assert_eq!(executors_started(directory.path()), 2);
}

#[tokio::test]
async fn the_relay_conforms() {
    let directory = tempfile::tempdir().unwrap();
    let launcher = relay(directory.path()).await;
    conformance::check(&launcher, |handle| variables_of(directory.path(), handle)).await;
    assert_eq!(executors_started(directory.path()), 2);
}

#[tokio::test]
async fn the_relay_passes_on_a_refusal_and_is_unavailable_while_it_is_down() {
    let directory = tempfile::tempdir().unwrap();
    let early = RelayLauncher::new(&directory.path().join("relay.sock")).unwrap();
    assert!(matches!(early.launch(&request()).await, Err(LaunchError::Unavailable(_))));

    relay(directory.path()).await;
    std::fs::remove_file(directory.path().join("executor")).unwrap();
    let error = early.launch(&request()).await.unwrap_err();
    assert!(matches!(&error, LaunchError::Refused(text) if text.contains("does not exist")), "{error}");
}

#[tokio::test]
async fn a_profile_is_resolved_behind_the_relay_and_an_unknown_one_starts_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let launcher = relay(directory.path()).await;
    let error = launcher.launch_profile(&request(), "missing").await.unwrap_err();
    assert!(matches!(&error, LaunchError::Refused(text) if text.contains("`missing`")), "{error}");

    let handle = launcher.launch_profile(&request(), "large").await.unwrap();

    eventually("the executor has started", || variables_of(directory.path(), &handle).is_some()).await;
    assert_eq!(variables_of(directory.path(), &handle).unwrap()["SIZE"], "large");
    assert_eq!(executors_started(directory.path()), 1);
    stop_and_wait(&launcher, &handle).await;
}

#[tokio::test]
async fn an_older_relay_launches_the_default_and_refuses_a_profile() {
    #[derive(serde::Deserialize)]
    enum ReleasedCall {
        Launch { ticket: String },
    }
    let directory = tempfile::tempdir().unwrap();
    let socket = directory.path().join("relay.sock");
    let answer = |Json(call): Json<ReleasedCall>| async move {
        let ReleasedCall::Launch { ticket } = call;
        Json(Ok::<_, ()>(ticket))
    };
    let router: Router = Router::new().route("/v1", post(answer));
    let listener = tokio::net::UnixListener::bind(&socket).unwrap();
    tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
    let launcher = RelayLauncher::new(&socket).unwrap();

    assert_eq!(launcher.launch(&request()).await.unwrap(), request().ticket);
    assert!(matches!(launcher.launch_profile(&request(), "large").await, Err(LaunchError::Refused(_))));
}

#[tokio::test]
async fn the_relay_replaces_only_a_stale_socket() {
    let directory = tempfile::tempdir().unwrap();
    let (socket, file) = (directory.path().join("relay.sock"), directory.path().join("file"));
    let first = RelayServer::bind(&socket).await.unwrap();
    assert!(RelayServer::bind(&socket).await.is_err(), "the socket is in use");
    drop(first);
    RelayServer::bind(&socket).await.unwrap();
    assert_eq!(std::fs::metadata(&socket).unwrap().permissions().mode() & 0o777, 0o666);

    std::fs::write(&file, "kept").unwrap();
    assert!(RelayServer::bind(&file).await.is_err());
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "kept");
}
