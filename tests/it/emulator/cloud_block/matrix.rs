//! The exit codes of each client, with `cloud` and with `backend "remote"`.
//!
//! The clients spend most of their time between polls, so the scenarios run concurrently, each in its own workspace.

use std::path::Path;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::join_all;
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::polling::{TIMEOUT, ensure, poll};
use serde_json::json;

use super::clients::{Backend, Directory, Installation};
use crate::clients::program;
use crate::emulator::estates::installed;

const POLICY: &str = r#"package main

import rego.v1

deny contains "huge servers are not allowed" if {
	some change in input.resource_changes
	change.change.after.input == "huge"
}
"#;
const WAITING: &str = "Waiting for approval";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn terraform_exits_with_the_right_codes() {
    let Some(terraform) = program("terraform").await else { return };
    run_matrix(&terraform.path, true).await;
}

/// Saved plans in the `cloud` block came with Terraform 1.6.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_older_terraform_exits_with_the_right_codes() {
    let Some(older) = installed("PLUMBLINE_TEST_OLDER_TERRAFORM") else { return };
    run_matrix(&older, false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn opentofu_exits_with_the_right_codes() {
    let Some(tofu) = program("tofu").await else { return };
    run_matrix(&tofu.path, true).await;
}

async fn run_matrix(client: &Path, can_save_plans: bool) {
    let installation = Installation::start(client).await;
    enforce_policy(&installation.admin).await;
    let colleague = invite_operator(&installation.admin).await;
    run_scenarios(&installation, &colleague, "client", can_save_plans).await;
}

/// Needs the policy. The names of workspaces, tags and approval rules start with `name`.
pub(super) async fn run_scenarios(
    installation: &Installation,
    colleague: &Session,
    name: &str,
    can_save_plans: bool,
) {
    let (cloud, remote) = (format!("{name}-cloud"), format!("{name}-remote"));
    let mut scenarios = Vec::new();
    for (backend, prefix) in [(Backend::Cloud, cloud.as_str()), (Backend::Remote, remote.as_str())] {
        let cell = Cell { installation, backend, prefix };
        scenarios.extend([
            cell.lifecycle().boxed_local(),
            cell.refusals().boxed_local(),
            cell.approvals(colleague).boxed_local(),
            cell.saved_plans(can_save_plans && backend == Backend::Cloud).boxed_local(),
            cell.local_execution().boxed_local(),
            cell.several_workspaces().boxed_local(),
        ]);
    }
    join_all(scenarios).await;
}

pub(super) async fn enforce_policy(admin: &Session) {
    let policy = admin.post("policies", json!({ "name": "sizes", "rego": POLICY })).await;
    let path = format!("policies/{}", policy["id"].as_str().unwrap());
    // A deployment limits the rate of requests.
    poll(TIMEOUT, Duration::from_millis(200), || async {
        let policy = admin.get(&path).await;
        ensure(policy["check"]["status"] == "passed", &policy.to_string())
    })
    .await;
    admin.put("integrations/opa", json!({ "mode": "enforce" })).await;
}

pub(super) async fn invite_operator(admin: &Session) -> Session {
    let (email, password) = ("grace@plumbline.test", "chosen by the colleague");
    let unit = admin.get("business-units").await["items"][0]["id"].clone();
    let new = json!({ "email": email, "memberships": [{ "business_unit_id": unit, "role": "operator" }] });
    let user = admin.post("users", new).await;
    let invite = admin.post(&format!("users/{}/invite", user["id"].as_str().unwrap()), json!({})).await;
    admin.post("auth/accept-invite", json!({ "token": invite["token"], "password": password })).await;
    Session::sign_in_at(&admin.url, email, password).await
}

/// One client with one kind of backend.
#[derive(Clone, Copy)]
struct Cell<'a> {
    installation: &'a Installation,
    backend: Backend,
    /// Of its workspaces' names.
    prefix: &'a str,
}

impl<'a> Cell<'a> {
    async fn workspace(self, name: &str) -> Directory<'a> {
        self.installation.workspace(self.backend, &format!("{}-{name}", self.prefix)).await
    }

    async fn lifecycle(self) {
        let web = self.workspace("lifecycle").await;
        web.run("plan -detailed-exitcode", 2).await;
        web.answer("apply", "yes", 0).await;
        web.run("plan -detailed-exitcode", 0).await;
        assert_eq!(web.run("output -raw size", 0).await, "small");
        assert_eq!(web.run("output -raw password", 0).await, "hidden-value");
        assert!(web.run("state list", 0).await.contains("terraform_data.server"));
        // Only runs write this workspace's state.
        web.run("state rm terraform_data.server", 1).await;

        web.run("plan -destroy -detailed-exitcode", 2).await;
        web.run("destroy -auto-approve", 0).await;
        assert!(!web.run("state list", 0).await.contains("terraform_data.server"));
    }

    async fn refusals(self) {
        let web = self.workspace("refusals").await;
        web.answer("apply", "no", 1).await;
        assert_eq!(web.last_run().await["status"], "cancelled");

        let mut asking = web.spawn("apply");
        asking.printed("Enter a value").await;
        self.installation.admin.post(&format!("runs/{}/cancel", web.last_run_id().await), json!({})).await;
        asking.exits(1).await;

        web.set_size("huge");
        for line in ["plan -detailed-exitcode", "apply -auto-approve"] {
            let output = web.run(line, 1).await;
            assert!(output.contains("huge servers are not allowed"), "{output}");
            assert_eq!(web.last_run().await["status_reason"], "gate_closed");
        }
    }

    async fn approvals(self, colleague: &Session) {
        let (web, admin) = (self.workspace("approvals").await, &self.installation.admin);
        let id = web.id().await;
        let rule =
            json!({ "name": self.prefix, "workspace_id": id, "risk_min": "no_op", "approvers_min": 2 });
        admin.post("approval-rules", rule).await;

        let mut interrupted = web.spawn("apply -auto-approve");
        interrupted.printed(WAITING).await;
        let output = interrupted.interrupt().await;
        assert!(output.contains("The run was cancelled"), "{output}");
        assert_eq!(web.last_run().await["status"], "cancelled");

        for (decision, code, status) in [("reject", 1, "cancelled"), ("approve", 0, "applied")] {
            let mut waiting = web.spawn("apply");
            waiting.say("yes").await;
            waiting.printed(WAITING).await;
            colleague.post(&format!("approvals/{}/{decision}", web.last_run_id().await), json!({})).await;
            waiting.exits(code).await;
            assert_eq!(web.last_run().await["status"], status);
        }
    }

    async fn saved_plans(self, are_supported: bool) {
        let web = self.workspace("saved").await;
        if !are_supported {
            web.run("plan -out=first.tfplan", 1).await;
            return;
        }
        web.run("plan -out=first.tfplan", 0).await;
        web.set_size("large");
        web.run("plan -out=second.tfplan", 0).await;
        web.answer("apply first.tfplan", "yes", 0).await;
        // The first has changed the state.
        web.answer("apply second.tfplan", "yes", 1).await;
        assert_eq!(web.run("output -raw size", 0).await, "small");
    }

    async fn local_execution(self) {
        let (web, admin) = (self.workspace("local").await, &self.installation.admin);
        let path = format!("workspaces/{}", web.id().await);
        admin.put(&path, json!({ "state_writes": "runs_and_people" })).await;
        admin.put(&format!("{path}/execution-mode"), json!({ "execution_mode": "local" })).await;

        web.run("plan -detailed-exitcode", 2).await;
        web.run("apply -auto-approve", 0).await;
        assert_eq!(web.run("output -raw size", 0).await, "small");
        web.run("state mv terraform_data.server terraform_data.moved", 0).await;
        let backup = web.run("state pull", 0).await;
        assert!(backup.contains("\"moved\""));
        web.write("backup", &backup);
        web.run("state rm terraform_data.moved", 0).await;
        assert!(web.run("state push -force backup", 1).await.contains("rollback"));
        web.run("import terraform_data.server imported-id", 0).await;
        assert!(web.run("state show terraform_data.server", 0).await.contains("imported-id"));
        assert!(web.last_run().await.is_null());
    }

    /// By tag with `cloud`, and by prefix with `backend "remote"`.
    async fn several_workspaces(self) {
        let first = self.workspace("app-first").await;
        let (tag, name) = (format!("{}-app", self.prefix), format!("{}-app-second", self.prefix));
        // Local names omit the prefix.
        let (selector, second) = match self.backend {
            Backend::Cloud => (format!("tags = [\"{tag}\"]"), name.as_str()),
            Backend::Remote => (format!("prefix = \"{tag}-\""), "second"),
        };
        if self.backend == Backend::Cloud {
            let path = format!("workspaces/{}", first.id().await);
            self.installation.admin.put(&path, json!({ "tags": { tag: "" } })).await;
        }
        let app = self.installation.directory(self.backend, &name, &selector).await;

        app.run(&format!("workspace new {second}"), 0).await;
        app.use_available_tool().await;
        let listed = app.run("workspace list -no-color", 0).await;
        let names = listed.lines().filter(|line| !line.trim().is_empty()).count();
        assert!(names == 2 && listed.contains("first") && listed.contains("second"), "{listed}");
        app.run("plan -detailed-exitcode", 2).await;
        assert_eq!(app.last_run().await["status"], "planned");
        assert!(first.last_run().await.is_null());
    }
}
