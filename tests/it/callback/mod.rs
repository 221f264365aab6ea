//! What executors may send, swept over every route: strangers, bodies, types, paths, limits. No route of `callback` is in
//! the API's document, so the table here stands for it, and a test compares it with the routers.

mod downloads;
mod input;
mod inventory;
mod messages;
mod reports;
mod self_tests;
mod values;
mod versions;

use std::collections::BTreeSet;

use axum::body::Body;
use http::{Request, StatusCode, header};
use plumbline_core::formats::protocol::VERSION;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::plane::{Answer, read, slug};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

/// What a route takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Takes {
    /// One JSON object; optional fields, and those that may be any JSON, by name.
    Json { optional: &'static [&'static str], anything: &'static [&'static str] },
    /// Bytes.
    Bytes,
    /// A state, or a lock's holder.
    State,
    /// Nothing.
    Nothing,
}

/// One route, relative to `/executor/v1`.
#[derive(Clone, Copy, Debug)]
struct Route {
    method: &'static str,
    /// With braces.
    pattern: &'static str,
    takes: Takes,
}

const fn route(method: &'static str, pattern: &'static str, takes: Takes) -> Route {
    Route { method, pattern, takes }
}

const fn json_with(optional: &'static [&'static str], anything: &'static [&'static str]) -> Takes {
    Takes::Json { optional, anything }
}

const ROUTES: &[Route] = &[
    route("POST", "/trade", json_with(&["identity"], &[])),
    route("POST", "/heartbeat", Takes::Nothing),
    route("POST", "/identity-token", json_with(&[], &[])),
    route("POST", "/chart-logins", json_with(&[], &[])),
    route("POST", "/module-credential", json_with(&[], &[])),
    route("POST", "/release", json_with(&[], &[])),
    route("POST", "/plan-keys", Takes::Nothing),
    route("POST", "/secrets/shared", Takes::Nothing),
    route("POST", "/apply/unsaved", Takes::Nothing),
    route("POST", "/secrets/deployed", json_with(&[], &[])),
    route("POST", "/secrets/outputs", json_with(&[], &[])),
    route("POST", "/adopted-outputs", json_with(&[], &[])),
    route("POST", "/adopted-upstreams", json_with(&[], &[])),
    route("POST", "/external-state", json_with(&["tfstate"], &[])),
    route("POST", "/external-state/copies/{id}/commit", Takes::Nothing),
    route("POST", "/upstream-unit", json_with(&[], &[])),
    route("POST", "/rehearsal", json_with(&[], &[])),
    route("POST", "/state-check", json_with(&[], &[])),
    route("POST", "/reports", json_with(&[], &[])),
    route("PUT", "/code", json_with(&[], &[])),
    route(
        "PUT",
        "/steps/{position}",
        json_with(&["summary", "commit", "tool", "tool_version"], &["summary"]),
    ),
    route("PUT", "/steps/{position}/log", Takes::Bytes),
    route("PUT", "/steps/{position}/notices", json_with(&[], &[])),
    route("POST", "/artifacts", json_with(&[], &[])),
    route("GET", "/artifacts/{kind}", Takes::Nothing),
    route("POST", "/artifacts/{kind}/commit", Takes::Nothing),
    route("POST", "/downloads", json_with(&[], &[])),
    route("POST", "/downloads/uploads", json_with(&[], &[])),
    route("PUT", "/scan-result", json_with(&[], &[])),
    route("PUT", "/plan/additions", json_with(&[], &[])),
    route("POST", "/plan/prices", json_with(&[], &[])),
    route("POST", "/plan/dependencies", json_with(&[], &[])),
    route("PUT", "/plan/early-diff", json_with(&[], &[])),
    route("PUT", "/plan/restoration", json_with(&[], &[])),
    route("PUT", "/plan/usage", json_with(&[], &[])),
    route("POST", "/plan/blocked", json_with(&[], &[])),
    route(
        "POST",
        "/plan/result",
        json_with(
            &["lock_file_sha256", "base_lineage", "base_serial", "summary", "risk", "gates", "gates_sha256"],
            &["effects"],
        ),
    ),
    route("POST", "/apply/begin", json_with(&[], &[])),
    route("POST", "/apply/touched", json_with(&[], &[])),
    route("POST", "/apply/progress", json_with(&["result"], &[])),
    route("POST", "/apply/complete", json_with(&["summary"], &["summary"])),
    route("POST", "/fail", json_with(&[], &[])),
    route("GET", "/state", Takes::State),
    route("POST", "/state", Takes::State),
    route("DELETE", "/state", Takes::State),
    route("POST", "/state/lock", Takes::State),
    route("DELETE", "/state/lock", Takes::State),
    route("POST", "/state/unlock", Takes::State),
    route("POST", "/state/uploads", json_with(&["lock_id", "terraform_version"], &[])),
    route("POST", "/state/uploads/{id}/commit", Takes::Nothing),
];

impl Route {
    /// The path with something that exists in every place.
    fn path(&self) -> String {
        let path = self
            .pattern
            .replace("{position}", "1")
            .replace("{kind}", "plan_file")
            .replace("{id}", "01890000-0000-7000-8000-000000000000");
        let query = if self.pattern.ends_with("/log") { "?offset=0" } else { "" };
        format!("/executor/v1{path}{query}")
    }

    /// A body with every field in its right type.
    fn body(&self) -> Value {
        let digest = "ab".repeat(32);
        match self.pattern {
            "/trade" => json!({ "protocol": VERSION, "ticket": "t", "nonce": "n".repeat(64),
                                "identity": { "authorization": "a", "date": "d", "security_token": "s" } }),
            "/identity-token" => json!({ "for": "aws" }),
            "/chart-logins" => json!({ "repositories": ["https://charts.example.com"] }),
            "/module-credential" => json!({ "repo_url": "https://git.example.com/org/modules.git" }),
            "/release" => json!({ "namespace": "shop", "name": "web" }),
            "/secrets/deployed" => json!({ "present": [digest], "absent": [] }),
            "/secrets/outputs" => json!({ "tfstate_sha256": digest, "names": [] }),
            "/adopted-outputs" => json!({ "backends": ["s3"] }),
            "/upstream-unit" => json!({ "directory": "live/vpc" }),
            "/adopted-upstreams" => json!({ "locations": ["s3 (bucket=b)"] }),
            "/external-state" => plumbline_test_support::executors::external_report("app", Some(1)),
            "/steps/{position}" => json!({ "status": "running", "summary": {}, "commit": "c0".repeat(20),
                                           "tool": "terraform", "tool_version": "1.11.4" }),
            "/rehearsal" => json!({ "installation": "succeeded", "findings": [] }),
            "/state-check" => json!(plumbline_core::formats::protocol::state_checks::StateReport::default()),
            "/reports" => json!({ "reports": [] }),
            "/code" => json!({ "other_paths": [] }),
            "/steps/{position}/notices" => json!({ "notices": [], "notices_omitted": 0 }),
            "/artifacts" => json!({ "kind": "plan_file", "size_bytes": 1, "sha256": digest }),
            "/downloads" => json!({ "sha256": digest }),
            "/downloads/uploads" => json!({ "sha256": digest, "size_bytes": 1, "is_replacement": false }),
            "/scan-result" => json!({ "input_sha256": digest, "findings": [] }),
            "/plan/additions" => {
                json!({ "found": [], "undecided": [], "partly_checked": [], "is_truncated": false })
            }
            "/plan/restoration" => json!({ "plan_json_sha256": digest, "restored": [], "objections": [] }),
            "/plan/early-diff" => {
                json!({ "changes": [{ "address": "a.b", "kind": "resource", "action": "create", "risk": [] }], "omitted": 0 })
            }
            "/plan/prices" => json!({ "regions": {} }),
            "/plan/dependencies" => json!({ "directories": [] }),
            "/plan/usage" => json!({ "dependencies": [] }),
            "/plan/blocked" => json!({ "gates": [], "gates_sha256": digest}),
            "/plan/result" => {
                json!({ "plan_sha256": digest, "plan_json_sha256": digest, "risk": "replace", "effects": {},
                                        "gates": [], "gates_sha256": digest,
                                        "lock_file_sha256": digest, "base_lineage": "l", "base_serial": 1,
                                        "summary": plumbline_core::delivery::runs::PlanSummary::default() })
            }
            "/apply/begin" => json!({ "plan_sha256": digest }),
            "/apply/complete" => json!({ "summary": {} }),
            "/apply/touched" => json!({ "resources": [{ "address": "a", "action": "create", "id": "i" }] }),
            "/apply/progress" => json!({ "resources": [], "result": { "is_complete": true } }),
            "/fail" => json!({ "kind": "permanent", "error": "e", "is_state_whole": true }),
            "/state/uploads" => json!({ "lock_id": "l", "serial": 1, "lineage": "l", "size_bytes": 1,
                                        "md5": "ab".repeat(16), "sha256": digest, "terraform_version": "1.11.4" }),
            other => panic!("{other} takes no JSON"),
        }
    }
}

fn with_json() -> impl Iterator<Item = Route> {
    ROUTES.iter().copied().filter(|route| matches!(route.takes, Takes::Json { .. }))
}

async fn send(
    world: &WorkspaceFixture,
    method: &str,
    path: &str,
    token: Option<&str>,
    body: impl Into<Body>,
) -> Answer {
    let mut request =
        Request::builder().method(method).uri(path).header(header::CONTENT_TYPE, "application/json");
    if let Some(token) = token {
        request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
    }
    read(world.plane.send(request.body(body.into()).unwrap()).await).await
}

/// A refusal: the status, and a problem document with this slug.
fn refused(what: &str, (status, headers, body): &Answer, expected: StatusCode, expected_slug: &str) {
    assert_eq!((*status, slug(body)), (expected, expected_slug), "{what}: {body}");
    assert_eq!(headers[header::CONTENT_TYPE], "application/problem+json", "{what}");
    assert_eq!(body["status"], expected.as_u16(), "{what}");
    assert!(headers.contains_key("x-request-id"), "{what}");
}

/// Nothing that was sent has moved the run or its attempt.
async fn untouched(world: &WorkspaceFixture, executor: &FakeExecutor<'_>, run: &str) {
    assert_eq!(executor.heartbeat().await.0, StatusCode::OK, "the attempt goes on");
    assert_eq!(world.status(run).await, "running");
    let (_, steps) = world.get(&format!("runs/{run}/steps")).await;
    for step in steps["items"].as_array().unwrap() {
        assert_eq!((&step["status"], &step["log_bytes"]), (&json!("pending"), &json!(0)), "{step}");
    }
    assert_eq!(world.get(&format!("runs/{run}/artifacts")).await.1["items"], json!([]));
}

#[test]
fn every_route_of_the_callback_is_swept() {
    let path = |route: &(&str, String)| route.1.trim_start_matches("/executor/v1").to_owned();
    // Other executors call these routes: `instances::attempts`, `inventory` and `self_tests` have their sweeps.
    let of_runs = |path: &String| {
        !["/instance/", "/inventory/", "/warm/", "/self-test/", "/agents"]
            .iter()
            .any(|other| path.starts_with(other))
    };
    let there: BTreeSet<String> = plumbline_callback::routes().iter().map(path).filter(of_runs).collect();
    let swept: BTreeSet<String> = ROUTES.iter().map(|route| route.pattern.to_owned()).collect();
    assert_eq!(there, swept);
}
