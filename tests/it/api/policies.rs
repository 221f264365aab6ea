//! Policy versions, their validation, and dry runs. The real `outbound` handles the tasks with the real conftest.

mod dry_runs;

use std::time::Duration;

use easy_ext::ext;
use http::StatusCode;
use plumbline_core::delivery::policies::service::for_run;
use plumbline_core::delivery::policies::tasks::postpone_check;
use plumbline_core::orchestration::dispatch;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_runtime::Function;
use plumbline_test_support::plane::slug;
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const DENIES: &str = "package main\ndeny contains change.address if some change in input.resource_changes";

#[ext(PoliciesExt)]
impl WorkspaceFixture {
    async fn saved(&self, name: &str, rego: &str) -> Value {
        let (status, policy) = self.post("policies", json!({ "name": name, "rego": rego })).await;
        assert_eq!(status, StatusCode::CREATED, "{policy}");
        policy
    }

    async fn edited(&self, policy: &Value, change: Value) -> Value {
        let path = format!("/api/v1/policies/{}", policy["id"].as_str().unwrap());
        let headers = [("if-match", "*")];
        let answer = self.plane.call_with("PUT", &path, self.token.as_str(), change, &headers).await;
        assert_eq!(answer.0, StatusCode::OK, "{}", answer.2);
        answer.2
    }

    /// Name, version and severity of what the next run evaluates. Asked as the function that hands it out.
    async fn in_use(&self) -> Vec<(String, i32, &'static str)> {
        let unit = self.plane.unit("default").await;
        let conn = self.plane.as_function(Function::Callback).db.conn().await.unwrap();
        let policies = for_run(&conn, unit).await.unwrap();
        policies.into_iter().map(|policy| (policy.name, policy.version, policy.severity.as_str())).collect()
    }

    async fn check_of(&self, policy: &Value) -> Value {
        self.get(&format!("policies/{}", policy["id"].as_str().unwrap())).await.1["check"].clone()
    }

    async fn fail_policy_task(&self, task: &ClaimedTask, failure: &FailedAttempt) {
        let worker = self.plane.as_function(Function::Worker);
        let failed =
            worker.db.transaction(async |tx| dispatch::fail_attempt(tx, &worker, task, failure).await);
        failed.await.unwrap();
    }

    /// Runs the sweeps and returns how many validations they queued.
    async fn restarted_checks(&self) -> usize {
        let reconciler = self.plane.as_function(Function::Reconciler);
        let reports = run_sweeps(&reconciler, &FakeLauncher::default()).await;
        reports.into_iter().find(|report| report.name == "policies.due").unwrap().outcome.unwrap()
    }
}

#[tokio::test]
async fn runs_evaluate_the_newest_version_that_passed_its_check() {
    let world = WorkspaceFixture::new().await;
    let policy = world.saved("tags", DENIES).await;
    assert_eq!(policy["check"]["status"], "waiting");
    world.plane.do_short_and_settle().await.unwrap();
    assert_eq!(world.check_of(&policy).await["status"], "passed");
    assert_eq!(world.in_use().await, [("tags".into(), 1, "block")]);

    world.edited(&policy, json!({ "rego": "package main\ndeny contains http.send({})" })).await;
    world.plane.do_short_and_settle().await.unwrap();
    let check = world.check_of(&policy).await;
    assert_eq!(check["status"], "refused");
    assert!(check["reason"].as_str().unwrap().contains("http.send"), "{check}");
    assert_eq!(world.in_use().await, [("tags".into(), 1, "block")], "the text from before holds");

    // What is said beside the text holds at once; the text of version 1 needs no second look.
    world.edited(&policy, json!({ "rego": DENIES, "severity": "info" })).await;
    assert_eq!(world.in_use().await, [("tags".into(), 3, "info")]);
    world.edited(&policy, json!({ "enabled": false })).await;
    assert_eq!(world.in_use().await, []);
    assert_eq!(world.live_tasks("policy_check").await, 0);
}

#[tokio::test]
async fn every_view_of_a_policy_names_its_input_and_kind_of_run() {
    let world = WorkspaceFixture::new().await;
    let scalr =
        "package terraform\ndeny contains change.address if some change in input.tfplan.resource_changes";
    let detected = json!({ "input": "scalr", "applies_to": "terraform", "is_overridden": false });
    let policy = world.saved("scalr", scalr).await;
    assert_eq!(policy["applicability"], detected);

    let rego = format!("# METADATA\n# custom:\n#   input: plan\n#   applies_to: helm\n{DENIES}");
    let overridden = json!({ "input": "plan", "applies_to": "helm", "is_overridden": true });
    assert_eq!(world.edited(&policy, json!({ "rego": rego })).await["applicability"], overridden);

    let path = format!("policies/{}", policy["id"].as_str().unwrap());
    assert_eq!(world.get(&path).await.1["applicability"], overridden);
    assert_eq!(world.get(&format!("{path}/versions/1")).await.1["applicability"], detected);
    let (_, page) = world.get("policies").await;
    assert_eq!((&page["items"][0]["applicability"], page["items"][0].get("rego")), (&overridden, None));
}

#[tokio::test]
async fn a_check_that_ends_late_does_not_take_a_newer_version_out_of_use() {
    let world = WorkspaceFixture::new().await;
    let policy = world.saved("tags", DENIES).await;
    let late = world.plane.claim_short().await;
    world.edited(&policy, json!({ "rego": format!("{DENIES}\n# more") })).await;
    world.plane.do_short_and_settle().await.unwrap();
    assert_eq!(world.in_use().await, [("tags".into(), 2, "block")]);
    plumbline_outbound::handle(&world.plane.as_function(Function::Outbound), &late).await.unwrap();
    assert_eq!(world.in_use().await, [("tags".into(), 2, "block")]);
}

#[tokio::test]
async fn a_policy_that_cannot_be_validated_stays_in_the_gate_and_is_validated_later() {
    let world = WorkspaceFixture::new().await;
    let policy = world.saved("tags", DENIES).await;
    let pending = |cause: &str| json!({ "status": "waiting", "reason": cause, "warnings": [] });
    let outbound = world.plane.as_function(Function::Outbound);

    // More often than the task has attempts.
    for _ in 0..3 {
        let task = world.plane.claim_short().await;
        let failure = postpone_check(&outbound, &task, "conftest is not installed").await;
        world.fail_policy_task(&task, &failure).await;
        world.plane.advance(Duration::from_secs(61)).await;
    }
    assert_eq!(world.check_of(&policy).await, pending("conftest is not installed"));
    assert_eq!(world.restarted_checks().await, 0, "the task is still queued");

    let task = world.plane.claim_short().await;
    world.fail_policy_task(&task, &FailedAttempt::Permanent("no memory".into())).await;
    assert_eq!(world.check_of(&policy).await, pending("no memory"));
    assert_eq!(world.in_use().await, [("tags".into(), 1, "block")]);
    assert_eq!(world.restarted_checks().await, 0, "the task failed a moment ago");

    world.plane.advance(Duration::from_secs(601)).await;
    assert_eq!(world.restarted_checks().await, 1);
    let check = world.plane.do_short_and_settle().await.unwrap();
    assert_eq!((&check["status"], &check["reason"]), (&json!("passed"), &Value::Null));
}

#[tokio::test]
async fn a_refused_text_is_validated_again_when_it_is_saved_again() {
    let world = WorkspaceFixture::new().await;
    let windows = format!("\u{feff}{}", dry_runs::case("policies/imported-input.rego").replace('\n', "\r\n"));
    let policy = world.saved("queues", &windows).await;
    let conn = world.plane.db().conn().await.unwrap();
    let refuse =
        "UPDATE policy_versions SET check_status = 'refused', check_reason = '1:1: invalid character';
        DELETE FROM tasks WHERE kind = 'policy_check'";
    conn.batch(refuse).await.unwrap();
    assert_eq!(world.in_use().await, []);

    let saved = world.edited(&policy, json!({ "rego": windows })).await;
    let check = world.plane.do_short_and_settle().await.unwrap();

    assert_eq!(check["status"], "passed", "{check}");
    assert!(check["warnings"].as_array().is_some_and(Vec::is_empty), "{check}");
    assert_eq!(saved["rego"], windows, "the text is stored as it was sent");
    let in_use = for_run(&conn, world.plane.unit("default").await).await.unwrap();
    assert_eq!(in_use[0].rego, dry_runs::case("policies/imported-input.rego"));
}

#[tokio::test]
async fn every_version_stays_and_can_be_restored_after_the_policy_was_deleted_too() {
    let world = WorkspaceFixture::new().await;
    let policy = world.saved("tags", DENIES).await;
    world.plane.do_short_and_settle().await.unwrap();
    world.edited(&policy, json!({ "rego": "package main\nwarn contains \"x\"", "severity": "warn" })).await;
    let path = format!("policies/{}", policy["id"].as_str().unwrap());
    let deleted = world.plane.call("DELETE", &format!("/api/v1/{path}"), world.token.as_str(), None).await;
    assert_eq!(deleted.0, StatusCode::NO_CONTENT);
    assert_eq!(world.get(&path).await.0, StatusCode::NOT_FOUND);
    assert_eq!(world.in_use().await, []);
    let (_, versions) = world.get(&format!("{path}/versions")).await;
    let numbers: Vec<&Value> =
        versions.as_array().unwrap().iter().map(|version| &version["version"]).collect();
    assert_eq!(numbers, [2, 1]);

    // Its name is free, and then it cannot come back.
    let other = world.saved("tags", "package main\ndeny contains \"x\"").await;
    let restore = format!("{path}/versions/1/restore");
    let (status, refused) = world.post(&restore, json!({})).await;
    assert_eq!((status, slug(&refused)), (StatusCode::CONFLICT, "policy-exists"));
    world.edited(&other, json!({ "name": "other" })).await;
    let (status, restored) = world.post(&restore, json!({})).await;
    assert_eq!(status, StatusCode::CREATED, "{restored}");
    assert_eq!((&restored["version"], &restored["restored_from"]), (&json!(3), &json!(1)));
    assert_eq!((&restored["rego"], &restored["severity"]), (&json!(DENIES), &json!("block")));
    assert_eq!(restored["check"]["status"], "passed", "its text has passed before");
    assert_eq!(world.in_use().await, [("other".into(), 2, "block"), ("tags".into(), 3, "block")]);
}

#[tokio::test]
async fn an_edit_of_an_older_version_is_refused_and_so_is_a_second_policy_of_the_name() {
    let world = WorkspaceFixture::new().await;
    let policy = world.saved("tags", DENIES).await;
    world.edited(&policy, json!({ "description": "who owns what" })).await;
    let path = format!("/api/v1/policies/{}", policy["id"].as_str().unwrap());
    let seen = [("if-match", "\"v1\"")];
    let answer = world.plane.call_with("PUT", &path, world.token.as_str(), json!({}), &seen).await;
    assert_eq!((answer.0, slug(&answer.2)), (StatusCode::PRECONDITION_FAILED, "changed-meanwhile"));
    let (status, refused) = world.post("policies", json!({ "name": "tags", "rego": DENIES })).await;
    assert_eq!((status, slug(&refused)), (StatusCode::CONFLICT, "policy-exists"));
}

#[tokio::test]
async fn a_policy_that_ends_its_worker_is_an_error_and_leaves_the_others() {
    let world = WorkspaceFixture::new().await;
    let good = world.saved("good", DENIES).await;
    world.plane.do_short_and_settle().await.unwrap();
    let change = json!({ "address": "a.b", "mode": "managed", "change": { "actions": ["create"] } });
    let plan = json!({ "format_version": "1.2", "complete": true, "resource_changes": [change] });
    let request = json!({ "plan_json": plan, "policy_ids": [good["id"]],
        "rego": "package main\nf(x) := f(x + 1)\ndeny contains \"x\" if f(1)" });
    assert_eq!(world.post("policies/test", request).await.0, StatusCode::ACCEPTED);
    let found = world.plane.do_short_and_settle().await.unwrap();
    assert_eq!(found["errors"][0]["policy"], "candidate", "{found}");
    assert_eq!((&found["errors"][1], &found["findings"][0]["policy"]), (&Value::Null, &json!("good")));
}

#[tokio::test]
async fn unit_tests_are_run_without_saving_anything() {
    let world = WorkspaceFixture::new().await;
    let operator = world.plane.user(Role::Operator).await;
    let tests = "package main_test\nimport data.main\n\
        test_one if count(main.deny) == 1 with input as {\"resource_changes\": [{\"address\": \"a\"}]}\n\
        test_none if count(main.deny) == 1 with input as {}";
    let body = json!({ "rego": DENIES, "tests_rego": tests });
    let (status, asked) =
        plumbline_test_support::world::post(&world.plane, &operator, "/api/v1/policies/verify", body).await;
    assert_eq!(status, StatusCode::ACCEPTED, "{asked}");
    let found = world.plane.do_short_and_settle().await.unwrap();
    let mut outcomes: Vec<(&str, &str)> = found["tests"]
        .as_array()
        .unwrap()
        .iter()
        .map(|test| (test["name"].as_str().unwrap(), test["outcome"].as_str().unwrap()))
        .collect();
    outcomes.sort_unstable();
    assert_eq!(outcomes, [("test_none", "failed"), ("test_one", "passed")]);
    assert_eq!(found["ok"], false);
}

#[tokio::test]
async fn a_policy_reports_whether_runs_evaluate_it() {
    let world = WorkspaceFixture::new().await;
    let viewer = world.plane.user(Role::Viewer).await;
    let policy = world.saved("no-databases", DENIES).await;
    assert!(
        policy["enforcement"]["remedy"].as_str().unwrap().ends_with("gate set policy enforce"),
        "{policy}"
    );

    for (mode, code, bundled) in
        [("warn", "gate_warns", 0), ("off", "gate_off", 5), ("enforce", "enforced", 5)]
    {
        let body = json!({ "mode": mode, "use_bundled": bundled > 0 });
        let (path, token) = ("/api/v1/integrations/opa", world.token.as_str());
        assert_eq!(
            world.plane.call_with("PUT", path, token, body, &[("if-match", "*")]).await.0,
            StatusCode::OK
        );

        let gate = world.read_as(&viewer, "policies/gate").await;
        assert_eq!(gate["enforcement"]["code"], code);
        assert_eq!(gate["enforcement"]["is_evaluated"], mode != "off");
        assert_eq!(gate["bundled"].as_array().unwrap().len(), bundled);
        assert_eq!(world.read_as(&viewer, "policies").await["items"][0]["enforcement"], gate["enforcement"]);
    }
    assert_eq!(world.edited(&policy, json!({ "enabled": false })).await["enforcement"]["code"], "disabled");
}

#[tokio::test]
async fn saving_an_identical_policy_adds_no_version() {
    let world = WorkspaceFixture::new().await;
    let policy = world.saved("no-databases", DENIES).await;

    assert_eq!(world.edited(&policy, json!({ "rego": DENIES, "severity": "block" })).await, policy);
    assert_eq!(world.get("audit?action=policy.update").await.1["items"], json!([]));
}

#[tokio::test]
async fn a_setup_file_is_refused_until_its_invalid_rego_changes() {
    let world = WorkspaceFixture::new().await;
    let request = |rego: &str, severity: &str| {
        let policy = json!({ "name": "tags", "rego": rego, "severity": severity });
        json!({ "file": format!("business_unit: default\npolicies:\n- {policy}\nversion: 1") })
    };
    world.saved("tags", "not rego").await;
    assert_eq!(world.post("setup/diff", request("not rego", "block")).await.1["is_validating"], true);
    world.plane.do_short_and_settle().await.unwrap();

    for (path, severity) in [("setup/diff", "block"), ("setup/diff", "warn"), ("setup/apply", "warn")] {
        let (status, problem) = world.post(path, request("not rego", severity)).await;
        assert_eq!((status.as_u16(), &problem["line"]), (422, &json!(3)), "{problem}");
        assert!(problem["detail"].as_str().unwrap().contains("rego_parse_error"), "{problem}");
    }

    let (_, corrected) = world.post("setup/diff", request(DENIES, "block")).await;
    assert!(corrected["warnings"].to_string().contains("plumb policy test"), "{corrected}");
}

#[tokio::test]
async fn a_setup_file_prunes_only_after_its_policies_are_valid() {
    for (rego, expected) in [("not rego", 422_u16), (DENIES, 200)] {
        let world = WorkspaceFixture::new().await;
        world.saved("old", DENIES).await;
        world.plane.do_short_and_settle().await.unwrap();
        let policy = json!({ "name": "new", "rego": rego });
        let file = format!("business_unit: default\npolicies:\n- {policy}\nversion: 1");
        let request = |changes: &[&Value]| json!({ "file": file, "prune": true, "changes": changes });
        let (_, diff) = world.post("setup/diff", request(&[])).await;
        let (create, delete) = (&diff["changes"][0]["id"], &diff["changes"][1]["id"]);

        assert_eq!(world.post("setup/apply", request(&[create, delete])).await.1["applied"], json!([create]));
        assert_eq!(world.post("setup/apply", request(&[delete])).await.1["applied"], json!([]));
        world.plane.do_short_and_settle().await.unwrap();

        let (status, batch) = world.post("setup/apply", request(&[delete])).await;
        assert_eq!(status.as_u16(), expected, "{batch}");
        assert_eq!(batch["applied"] == json!([delete]), status.is_success(), "{batch}");
    }
}
