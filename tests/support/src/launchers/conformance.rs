//! The behaviour that every launcher must have.

use std::collections::BTreeMap;
use std::time::Duration;

use plumbline_core::formats::ids::IdSource;
use plumbline_core::platform::ports::{ExecutorFate, LaunchRequest, Launcher};

use crate::polling::{ensure, eventually, poll};

/// An executor's environment variables.
pub type Variables = BTreeMap<String, String>;

const TIMEOUT: Duration = Duration::from_secs(90);
const POLL: Duration = Duration::from_millis(50);

/// A launch for a new task. In a container, nothing answers the callback URL, so a real executor keeps retrying.
pub fn request() -> LaunchRequest {
    let ids = IdSource;
    LaunchRequest {
        executor_id: ids.mint(),
        task_id: ids.mint(),
        lease_token: 7,
        callback_url: "http://127.0.0.1:9".into(),
        ticket: "f".repeat(64),
    }
}

/// Parses `NAME=value` lines.
pub fn parse_variables(text: &str) -> Variables {
    text.lines()
        .filter_map(|line| line.split_once('='))
        .map(|(name, value)| (name.into(), value.into()))
        .collect()
}

pub async fn fate(launcher: &dyn Launcher, handle: &str) -> ExecutorFate {
    launcher.describe(&[handle.to_owned()]).await.unwrap().remove(0)
}

pub async fn stop_and_wait(launcher: &dyn Launcher, handle: &str) {
    launcher.stop(handle, "a test").await.unwrap();
    poll(TIMEOUT, POLL, || async {
        let is_stopped = matches!(fate(launcher, handle).await, ExecutorFate::Stopped { .. });
        ensure(is_stopped, "the executor has not stopped")
    })
    .await;
}

/// Launches two executors, which must run until they are stopped, and stops both. `variables_of` returns the environment of
/// the executor with a handle, or `None` while it is not known yet.
pub async fn check(launcher: &dyn Launcher, variables_of: impl Fn(&str) -> Option<Variables>) {
    let first = request();
    let second = LaunchRequest { lease_token: 8, ticket: "e".repeat(64), ..first.clone() };
    assert_eq!(launcher.find(first.task_id, 7).await.unwrap(), None, "nothing was launched yet");

    let one = launcher.launch(&first).await.unwrap();
    assert_eq!(launcher.launch(&first).await.unwrap(), one, "a launch is idempotent");
    assert_eq!(launcher.find(first.task_id, 7).await.unwrap(), Some(one.clone()));
    assert_eq!(launcher.find(first.task_id, 8).await.unwrap(), None, "another lease is another attempt");
    assert_eq!(launcher.find(request().task_id, 7).await.unwrap(), None, "another task is another attempt");

    let (two, duplicate) = tokio::join!(launcher.launch(&second), launcher.launch(&second));
    let two = two.unwrap();
    assert_eq!(duplicate.unwrap(), two, "concurrent launches start one executor");
    assert_ne!(one, two);

    for (handle, launched) in [(&one, &first), (&two, &second)] {
        eventually("the executor has started", || variables_of(handle).is_some()).await;
        let variables = variables_of(handle).unwrap();
        assert_eq!(variables["PLUMBLINE_TASK_ID"], launched.task_id.to_string());
        assert_eq!(variables["PLUMBLINE_CALLBACK_URL"], launched.callback_url);
        assert_eq!(variables["PLUMBLINE_TICKET"], launched.ticket);
        assert_eq!(fate(launcher, handle).await, ExecutorFate::Running);
    }

    launcher.stop(&one, "stopping twice is allowed").await.unwrap();
    stop_and_wait(launcher, &one).await;
    launcher.stop(&one, "so is stopping a stopped executor").await.unwrap();
    assert_eq!(launcher.launch(&first).await.unwrap(), one, "a finished attempt is not started again");

    let never_launched = format!("plumbline-{}-1", "0".repeat(32));
    let fates = launcher.describe(&[two.clone(), never_launched, one, "not a handle".into()]).await.unwrap();
    let is_in_order = matches!(
        fates[..],
        [ExecutorFate::Running, ExecutorFate::Unknown, ExecutorFate::Stopped { .. }, ExecutorFate::Unknown]
    );
    assert!(is_in_order, "{fates:?}");
    assert!(launcher.describe(&[]).await.unwrap().is_empty());
    stop_and_wait(launcher, &two).await;
}
