//! A whole emulator with the functions as programs, and a unit `blue` that orders from its catalog.

use std::time::Duration;

use nix::sys::signal::Signal;
use plumbline_test_support::emulator::program::{Up, command, scratch};
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::faults::checks::kill_below;
use plumbline_test_support::polling::poll;
use serde_json::{Value, json};

const PATIENCE: Duration = Duration::from_secs(120);

pub(super) struct Machine {
    pub(super) up: Up,
    /// In the unit that runs the catalog.
    pub(super) operator: Session,
    pub(super) scratch: tempfile::TempDir,
}

impl Machine {
    pub(super) async fn start(environment: &[(&str, &str)]) -> Self {
        Self::start_with(&[], environment).await
    }

    pub(super) async fn start_with(flags: &[&str], environment: &[(&str, &str)]) -> Self {
        let scratch = scratch();
        let home = scratch.path().join("home");
        let line = "up --lambda --fsync off --port 0 --store-port 0 --pg-port 0 --scan off --sweep-seconds 1";
        let mut up = command(&line.split(' ').collect::<Vec<_>>());
        up.args(flags).arg("--dir").arg(&home).arg("--cache").arg(scratch.path().join("cache"));
        up.env("PLUMBLINE_LIMIT_BACKOFF_BASE", "0").envs(environment.iter().copied());
        let up = Up::spawn(up, &home).await;
        let operator = Session::sign_in(&up.facts()).await;
        operator.post("business-units", json!({ "slug": "blue", "name": "Blue" })).await;
        Self { up, operator, scratch }
    }

    /// A request in `blue`.
    pub(super) fn request(&self, method: &str, path: &str) -> reqwest::RequestBuilder {
        let Session { http, url, token } = &self.operator;
        http.request(method.parse().unwrap(), format!("{url}/api/v1/{path}"))
            .bearer_auth(token)
            .header("x-business-unit", "blue")
    }

    /// Its answer, whatever the status.
    pub(super) async fn call(&self, method: &str, path: &str, body: impl Into<Option<Value>>) -> Value {
        let request = body.into().iter().fold(self.request(method, path), |request, body| request.json(body));
        request.send().await.unwrap().json().await.unwrap()
    }

    /// Waits until what a path answers has a value at a place.
    pub(super) async fn until(&self, path: &str, pointer: &str, wanted: impl Into<Value>) -> Value {
        let wanted: Value = wanted.into();
        poll(PATIENCE, Duration::from_millis(200), || async {
            let found = self.call("GET", path, None).await;
            if found.pointer(pointer) == Some(&wanted) {
                return Ok(found);
            }
            assert!(found["status"] != "failed", "{pointer} is not {wanted}: {found}");
            Err(format!("{pointer} is not {wanted}: {found}"))
        })
        .await
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        self.up.signal(Signal::SIGTERM);
        let _ = self.up.child.wait();
        kill_below(self.scratch.path());
    }
}
