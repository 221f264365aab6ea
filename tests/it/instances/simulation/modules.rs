//! A stand-in for Terraform. The module has one topic, which fewer replicas replace, and one `check` block. With backups,
//! the topic has a timestamp that every plan updates.

use http::Method;
use plumbline_core::delivery::drift::checks;
use plumbline_core::formats::notices::Notice;
use plumbline_core::formats::protocol::RunCommand;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::tasks::{self, FinishedOutcome, TaskClass};
use plumbline_core::provisioning::instances;
use plumbline_runtime::Function;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::store::state_client::{lock_info, state};
use serde_json::{Value, json};

use super::{Simulation, is_sick};

fn check_status(values: &Value) -> &'static str {
    if is_sick(values) { "fail" } else { "pass" }
}

impl Simulation<'_> {
    pub(super) async fn end_module(&mut self, run: &FakeExecutor<'_>, outcome: &str) -> String {
        let (bundle, run_id) = (&run.bundle, run.bundle.run_id.to_string());
        let id = &bundle.variables.iter().find(|one| one.key == "plumbline_instance_id").unwrap().value;
        let values = bundle.variables.iter().filter(|one| !one.key.starts_with("plumbline_"));
        let values =
            Value::from_iter(values.map(|one| (one.key.clone(), one.value.parse::<Value>().unwrap())));
        let version = bundle.source.branch.trim_start_matches("refs/tags/");
        let is_lost = self.facts.installed.get(id).is_some_and(|real| real.data.is_none());
        let succeeds = outcome == "done" || (outcome == "killed" && bundle.plan.is_none());
        self.facts.troubled.extend((!succeeds || is_lost || is_sick(&values)).then(|| id.clone()));
        if bundle.plan.is_none() {
            if self.world.as_root("GET", &format!("runs/{run_id}"), Value::Null).await.1["cancel_requested"]
                == true
            {
                run.fail("cancelled", "cancelled").await;
            } else if matches!(outcome, "done" | "killed") {
                let (status, answer) = run.plan(&self.plan(run, id, &values).to_string()).await;
                assert!(status.is_success(), "{answer}");
            } else {
                let summary =
                    if outcome == "refused" { "Resource precondition failed" } else { "no route to host" };
                run.report_notices(&[Notice::error("terraform_error", summary).detail("refused")]).await;
                run.fail("permanent", "terraform plan failed").await;
            }
            return format!("plan:{outcome} {:?} {id} {version} {values}", bundle.command);
        }
        let is_destroy = bundle.command == RunCommand::Destroy;
        if matches!(outcome, "done" | "killed") {
            if is_destroy {
                self.uninstall(id).await;
            } else {
                self.install(id, version, &values, self.facts.plans[&run_id].then_some(&run_id)).await;
            }
            self.write_state(run, id).await;
        }
        let (status, answer) = if outcome == "done" {
            run.apply_done().await
        } else {
            run.fail("permanent", "terraform apply failed").await
        };
        assert!(status.is_success(), "{answer}");
        format!("{}:{outcome} {id} {version} {values}", if is_destroy { "destroy" } else { "apply" })
    }

    fn plan(&mut self, run: &FakeExecutor<'_>, id: &str, values: &Value) -> Value {
        let real = self.facts.installed.get(id);
        let actions: &[&str] = match real.filter(|real| real.data.is_some()) {
            _ if run.bundle.command == RunCommand::Destroy => &["delete"],
            None => &["create"],
            Some(real) if real.values["replicas"].as_u64() > values["replicas"].as_u64() => {
                &["delete", "create"]
            }
            Some(real) if real.values != *values || values["backups"] == true => &["update"],
            Some(_) => &["no-op"],
        };
        self.facts.plans.insert(run.bundle.run_id.to_string(), actions.contains(&"create"));
        let topic = |actions: &[&str]| {
            let change =
                json!({ "actions": actions, "before": real.map(|real| &real.values), "after": values });
            json!({ "address": "kafka_topic.main", "mode": "managed", "type": "kafka_topic", "change": change })
        };
        let status = if real.is_some_and(|real| real.has_crashed) { "fail" } else { check_status(values) };
        json!({
            "format_version": "1.2", "complete": true, "errored": false, "resource_changes": [topic(actions)],
            "resource_drift": Vec::from_iter(real.filter(|real| real.data.is_none()).map(|_| topic(&["delete"]))),
            "checks": [{ "address": { "kind": "check" }, "status": status, "instances": [{}] }],
        })
    }

    async fn write_state(&self, run: &FakeExecutor<'_>, id: &str) {
        let lock_id = run.bundle.executor_id.to_string();
        let lock: Value = lock_info(&lock_id).parse().unwrap();
        run.call(Method::POST, "state/lock", lock.clone()).await;
        let serial = run.call(Method::GET, "state", json!({})).await.1["serial"].as_i64().unwrap_or(0) + 1;
        let mut next: Value = state(serial, id, "").parse().unwrap();
        if let Some(real) = self.facts.installed.get(id) {
            let endpoints = ["web", "proxy"].map(|name| (name.to_owned(), json!(name)));
            for (name, value) in real.outputs.as_object().unwrap().clone().into_iter().chain(endpoints) {
                next["outputs"][name] = json!({ "value": value, "type": "string" });
            }
            next["check_results"] =
                json!([{ "object_kind": "check", "status": check_status(&real.values), "objects": [{}] }]);
        }
        assert!(run.call(Method::PUT, &format!("state?ID={lock_id}"), next).await.0.is_success());
        run.call(Method::DELETE, "state/lock", lock).await;
    }

    /// Does the worker's tasks for instances, and discards its others.
    pub(super) async fn advance_modules(&self) {
        let deps = self.world.plane.as_function(Function::Worker);
        while let Some(task) =
            tasks::service::claim(&deps.db, TaskClass::Short, "worker", 1, &deps.limits).await.unwrap().pop()
        {
            if instances::tasks::operation_of(task.kind).is_some() {
                instances::modules::advance(&deps, &task).await.unwrap();
            } else {
                let finished = deps.db.transaction(async |tx| {
                    tasks::service::finish(tx, task.lease, FinishedOutcome::Done, None, None).await
                });
                finished.await.unwrap();
            }
        }
    }

    pub(super) async fn decide(&mut self) -> String {
        let (_, waiting) = self.world.as_root("GET", "runs?status=awaiting_approval", Value::Null).await;
        let Some(run) = waiting["items"].as_array().unwrap().last() else { return self.work("done").await };
        let (id, verb) = (run["id"].as_str().unwrap(), self.pick(&["approve", "approve", "reject"]));
        let body = if verb == "approve" { json!({ "digest": run["approval_digest"] }) } else { json!({}) };
        let (status, answer) = self.world.as_root("POST", &format!("approvals/{id}/{verb}"), body).await;
        assert!(status.is_success(), "{answer}");
        self.facts.consents.extend((verb == "approve").then(|| id.to_owned()));
        self.facts.troubled.extend(self.facts.installed.keys().filter(|_| verb == "reject").cloned());
        format!("{verb} {id}")
    }

    /// A day passes for the drift checks.
    pub(super) async fn check_drift(&self) {
        let age = "UPDATE drift_reports SET attempted_at = plumbline_now() - interval '25 hours'; UPDATE installation SET default_drift_interval_hours = 24";
        self.world.execute(age).await;
        let deps = self.world.plane.as_function(Function::Worker);
        let unit = deps
            .db
            .conn()
            .await
            .unwrap()
            .query_one("SELECT operator_id FROM services", &[])
            .await
            .unwrap()
            .get(0);
        deps.db.transaction(async |tx| checks::start_due(tx, &deps, unit, None, 10).await).await.unwrap();
    }
}
