//! What each route of `/api/v2` leaves in the audit log. A route that is not expected here to leave entries must leave none,
//! and a route that writes must be called here.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use md5::Digest as _;
use plumbline_api::tfe::ROUTES;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::store::state_client::{Backend, state};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::{Objects, Row};
use crate::api::tfe::{Tfe, attributes};

const ALL: &str = "/organizations/{org}/workspaces";
const NAMED: &str = "/organizations/{org}/workspaces/{name}";
const UPDATE: &[&str] = &["workspace.update"];

/// The actions of users in the business unit `default`, oldest first.
async fn actions(plane: &TestPlane) -> Vec<String> {
    const ACTIONS: &str =
        "SELECT action FROM audit_entries WHERE chain_id = $1 AND user_id IS NOT NULL ORDER BY sequence";
    let unit = plane.unit("default").await;
    let rows = plane.db().conn().await.unwrap().query(ACTIONS, &[&unit]).await.unwrap();
    rows.iter().map(|row| row.get(0)).collect()
}

struct Sweep<'a> {
    admin: Tfe<'a>,
    outsider: Tfe<'a>,
    called: BTreeSet<(&'static str, &'static str)>,
}

impl Sweep<'_> {
    /// Calls a route as an admin of another unit, who is refused without an entry, and then as an admin of this unit.
    /// `object` replaces `{id}` or `{name}`.
    async fn call(
        &mut self,
        (method, pattern): (&'static str, &'static str),
        object: &str,
        body: Value,
        expected: &[&str],
    ) -> Value {
        let path = pattern
            .replace("{id}/vars/{variable}", object)
            .replace("{org}", "default")
            .replace("{id}", object)
            .replace("{name}", object);
        let before = actions(self.admin.plane).await.len();
        assert_eq!(self.outsider.call(method, &path, body.clone()).await.0, 404, "{method} {pattern}");
        let (status, _, document) = self.admin.call(method, &path, body).await;
        assert!(status.as_u16() < 400, "{method} {pattern}: {status} {document}");
        assert_eq!(actions(self.admin.plane).await.split_off(before), expected, "{method} {pattern}");
        self.called.insert((method, pattern));
        document
    }

    async fn workspaces(&mut self) {
        let new = attributes(json!({ "name": "new" }));
        self.call(("POST", "/organizations/{org}/projects"), "", new.clone(), &[]).await;
        for deletion in [
            ("DELETE", NAMED),
            ("POST", "/organizations/{org}/workspaces/{name}/actions/safe-delete"),
            ("DELETE", "/workspaces/{id}"),
            ("POST", "/workspaces/{id}/actions/safe-delete"),
        ] {
            let created = self.call(("POST", ALL), "", new.clone(), &["workspace.create"]).await;
            let id = created["data"]["id"].as_str().unwrap();
            let object = if deletion.1.contains("{id}") { id } else { "new" };
            self.call(deletion, object, Value::Null, &["workspace.delete"]).await;
        }
    }

    async fn settings(&mut self, id: &str) {
        let directory = |name: &str| attributes(json!({ "working-directory": name }));
        self.call(("PATCH", NAMED), "net", directory("one"), UPDATE).await;
        self.call(("PATCH", "/workspaces/{id}"), id, directory("two"), UPDATE).await;
        let binding = json!({ "data": [{ "attributes": { "key": "team", "value": "core" } }] });
        self.call(("PATCH", "/workspaces/{id}/tag-bindings"), id, binding, UPDATE).await;
        for method in ["POST", "DELETE"] {
            let plain = json!({ "data": [{ "attributes": { "name": "app" } }] });
            self.call((method, "/workspaces/{id}/relationships/tags"), id, plain, UPDATE).await;
        }
    }

    async fn variables(&mut self, id: &str) {
        const ONE: &str = "/workspaces/{id}/vars/{variable}";
        let mut new = attributes(json!({ "key": "size", "value": "small" }));
        new["data"]["relationships"] = json!({ "workspace": { "data": { "id": id } } });
        for pattern in ["/vars", "/workspaces/{id}/vars"] {
            let created = self.call(("POST", pattern), id, new.clone(), &["workspace_variable.create"]).await;
            let one = format!("{id}/vars/{}", created["data"]["id"].as_str().unwrap());
            let change = attributes(json!({ "value": "large" }));
            self.call(("PATCH", ONE), &one, change, &["workspace_variable.update"]).await;
            self.call(("DELETE", ONE), &one, Value::Null, &["workspace_variable.delete"]).await;
        }
    }

    async fn states(&mut self, id: &str) {
        let tfstate = state(1, "one", "value");
        let md5 = hex::encode(md5::Md5::digest(&tfstate));
        let version = attributes(json!({ "md5": md5, "state": STANDARD.encode(&tfstate) }));
        self.call(("POST", "/workspaces/{id}/actions/lock"), id, Value::Null, &["state.lock"]).await;
        self.call(("POST", "/workspaces/{id}/state-versions"), id, version, &["state.write"]).await;
        self.call(("POST", "/workspaces/{id}/actions/unlock"), id, Value::Null, &["state.unlock"]).await;
        let holder = Tfe::with_key(self.admin.plane, &self.admin.token, "apply", &[]).await;
        holder.ok("POST", &format!("/workspaces/{id}/actions/lock"), Value::Null).await;
        let force = ("POST", "/workspaces/{id}/actions/force-unlock");
        self.call(force, id, Value::Null, &["state.force_unlock"]).await;
    }

    async fn runs(&mut self, world: &WorkspaceFixture, id: &str) {
        let upload = attributes(json!({ "auto-queue-runs": false }));
        // An upload is recorded with its digest, once it has arrived.
        self.call(("POST", "/workspaces/{id}/configuration-versions"), id, upload, &[]).await;
        for (pattern, action) in
            [("/runs/{id}/actions/discard", "run.reject"), ("/runs/{id}/actions/apply", "run.approve")]
        {
            let run = world.planned().await.replace('-', "");
            self.call(("GET", "/plans/{id}/json-output"), &format!("plan-{run}"), Value::Null, &["run.read"])
                .await;
            self.call(("POST", pattern), &format!("run-{run}"), Value::Null, &[action]).await;
        }
        let mut plan = attributes(json!({ "plan-only": true }));
        plan["data"]["relationships"] = json!({ "workspace": { "data": { "id": id } } });
        let created = self.call(("POST", "/runs"), "", plan, &["run.trigger"]).await;
        let run = created["data"]["id"].as_str().unwrap();
        self.call(("POST", "/runs/{id}/actions/cancel"), run, Value::Null, &["run.cancel"]).await;
    }
}

#[tokio::test]
async fn every_write_leaves_its_entries_and_a_refusal_leaves_none() {
    let world = WorkspaceFixture::new().await;
    let plane = &world.plane;
    world.run_sql("UPDATE workspaces SET uploads = 'apply', state_writes = 'runs_and_people'").await;
    let outsider = plane.member(plane.unit("other").await, Role::Admin).await;
    let mut sweep = Sweep {
        admin: Tfe::new(plane, &world.token),
        outsider: Tfe::with_key(plane, &outsider, "admin", &[]).await,
        called: BTreeSet::new(),
    };
    let id = format!("ws-{}", world.workspace.replace('-', ""));

    Box::pin(sweep.workspaces()).await;
    Box::pin(sweep.settings(&id)).await;
    Box::pin(sweep.variables(&id)).await;
    Box::pin(sweep.runs(&world, &id)).await;
    let other = world.add_workspace(json!({ "state_writes": "runs_and_people" })).await;
    Box::pin(sweep.states(&format!("ws-{}", other.replace('-', "")))).await;

    // Like a presigned URL, `/uploads/{id}` has no caller.
    for route in ROUTES.iter().filter(|route| route.method != "GET" && route.path != "/uploads/{id}") {
        assert!(sweep.called.contains(&(route.method, route.path)), "{} {}", route.method, route.path);
    }
}

#[tokio::test]
async fn only_reading_a_state_or_a_log_leaves_an_entry() {
    let backend = Backend::start().await;
    let (admin, objects) = (Tfe::new(&backend.plane, &backend.token), Objects::create(&backend).await);
    for row in Row::guarded().into_iter().filter(|row| row.method == "GET") {
        let expected: &[&str] = match row.path {
            "/state-versions/{id}/download" => &["state.read"],
            "/plans/{id}" | "/applies/{id}" => &["run.read"],
            _ => &[],
        };
        let before = actions(&backend.plane).await.len();
        objects.call(&admin, &row, None).await;
        assert_eq!(actions(&backend.plane).await.split_off(before), expected, "{}", row.path);
    }
}
