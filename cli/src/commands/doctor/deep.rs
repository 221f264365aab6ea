//! `plumb doctor --deep`: runs the installation's self-test, then checks the state lock through the route that users call.

use std::time::Duration;

use anyhow::Context as _;
use serde::Deserialize;
use serde_json::json;

use super::{Check, FAILED, NOT_CHECKED};
use crate::api::{ApiError, StateUpstream, routes};
use crate::app::App;
use crate::output::Screen;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const USER_LOCK: &str = "user-lock";
const GATEWAY: &str = "Check that the gateway or proxy in front of the server forwards POST requests below \
                       /api/v1/state unchanged, and the status 423.";
const BODY_LIMIT: &str =
    "Remove the body limit of the proxy in front of the server. For nginx, set `client_max_body_size 0`.";

#[derive(Deserialize)]
struct Current {
    current: Option<SelfTest>,
}

#[derive(Deserialize)]
struct SelfTest {
    workspace_id: String,
    is_finished: bool,
    checks: Vec<Check>,
}

/// Returns the checks, or `None` after Ctrl-C. Either way the self-test is deleted.
pub(super) async fn check(app: &App, screen: &Screen, profile: Option<&str>) -> Option<Vec<Check>> {
    let started =
        app.client.call(routes::START_SELF_TEST, []).fields(json!({ "profile": profile })).send().await;
    let test = match started.and_then(|started| started.read()) {
        Ok(test) => test,
        Err(error) => return Some(vec![refused(&error)]),
    };
    let checks = tokio::select! {
        checks = follow(app, screen, test) => Some(checks.unwrap_or_else(|error| vec![refused(&error)])),
        _ = tokio::signal::ctrl_c() => None,
    };
    if let Err(error) = app.client.call(routes::DELETE_SELF_TEST, []).send().await {
        screen.note(&format!("The self-test was not deleted; the next one replaces it. {error}"));
    }
    checks
}

/// The server ends the test at its time limit.
async fn follow(app: &App, screen: &Screen, mut test: SelfTest) -> anyhow::Result<Vec<Check>> {
    let progress = screen.progress();
    let mut ticks = tokio::time::interval(POLL_INTERVAL);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    while !test.is_finished {
        if let Some(executor) = test.checks.first() {
            progress.now(&format!("Self-test: {}", executor.detail));
        }
        ticks.tick().await;
        let Current { current } = app.client.call(routes::GET_SELF_TEST, []).send().await?.read()?;
        let same = current.filter(|current| current.workspace_id == test.workspace_id);
        test = same.context("another admin deleted or replaced the self-test")?;
    }
    let user_lock = check_user_lock(app, &test).await;
    let upstream = StateUpstream::new(app.client.clone(), &test.workspace_id);
    let body = plumbline_state_proxy::check_body_size(&upstream).await.map_err(anyhow::Error::msg);
    let body = body.map(|()| "a large request reaches the server".to_owned());
    test.checks.extend([user_lock, Check::new("body-size", body, FAILED, BODY_LIMIT)]);
    Ok(test.checks)
}

async fn check_user_lock(app: &App, test: &SelfTest) -> Check {
    if test.checks.iter().any(|check| check.name == "state-lock" && check.status == FAILED) {
        return not_checked(USER_LOCK, "the executor may still hold the lock".into(), None);
    }
    let upstream = StateUpstream::new(app.client.clone(), &test.workspace_id);
    let result = plumbline_state_proxy::check_lock(&upstream).await.map_err(anyhow::Error::msg);
    let passed = "a user can lock and unlock a state, and a second lock is refused";
    Check::new(USER_LOCK, result.map(|()| passed.to_owned()), FAILED, GATEWAY)
}

/// The self-test could not be started or followed.
fn refused(error: &anyhow::Error) -> Check {
    let known = error.downcast_ref::<ApiError>();
    let remedy = match known {
        Some(ApiError::Problem(problem)) if problem.status == 403 => {
            Some("Sign in as a superadmin.".to_owned())
        }
        _ => known.map(ApiError::next_step).filter(|next| !next.is_empty()),
    };
    not_checked("self-test", crate::failure::sentence(error), remedy)
}

pub(super) fn not_checked(name: &str, detail: String, remedy: Option<String>) -> Check {
    Check { name: name.into(), status: NOT_CHECKED.into(), detail, remedy }
}
