//! `POST /policies/test`: what policies read, and what is stored of a submitted plan.

use http::StatusCode;
use plumbline_core::platform::tasks::{self, FailedAttempt};
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::{DENIES, PoliciesExt as _};

pub(super) fn case(path: &str) -> String {
    std::fs::read_to_string(format!("{}/../fixtures/cases/files/{path}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

fn plan_case(path: &str) -> Value {
    serde_json::from_str(&case(path)).unwrap()
}

/// Queues a policy test and returns its task's ID.
async fn submit(world: &WorkspaceFixture, request: Value) -> String {
    let (status, accepted) = world.post("policies/test", request).await;
    assert_eq!(status, StatusCode::ACCEPTED, "{accepted}");
    accepted["task_id"].as_str().unwrap().to_owned()
}

async fn tested(world: &WorkspaceFixture, request: Value) -> Value {
    submit(world, request).await;
    world.plane.do_short_and_settle().await.unwrap()
}

async fn is_stored(world: &WorkspaceFixture, text: &str) -> bool {
    world.plane.every_row().await.values().any(|rows| rows.contains(text))
}

#[tokio::test]
async fn a_test_against_a_run_reports_that_its_plan_is_redacted() {
    let world = WorkspaceFixture::new().await;
    world.saved("tags", DENIES).await;
    world.plane.do_short_and_settle().await.unwrap();
    let run = world.trigger("plan").await;
    let plan = r#"{"format_version":"1.2","resource_changes":[
        {"address":"terraform_data.a","mode":"managed","change":{"actions":["delete"]}}]}"#;
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(plan).await.0, StatusCode::NO_CONTENT);

    let found = tested(&world, json!({ "run_id": run, "bundled": true })).await;
    assert_eq!((&found["ok"], &found["plan_redacted"]), (&json!(false), &json!(true)));
    assert_eq!(found["findings"][0]["policy"], "bundled/destroy", "{found}");
    let allowed = tested(&world, json!({ "run_id": run, "bundled": true, "allow_destroy": true })).await;
    assert_eq!((&allowed["ok"], &allowed["errors"]), (&json!(true), &json!([])), "{allowed}");
    let found = tested(&world, json!({ "run_id": run })).await;
    assert_eq!(found["findings"][0]["message"], "terraform_data.a", "{found}");

    for wrong in [
        json!({}),
        json!({ "run_id": run, "plan_json": {} }),
        json!({ "plan_json": [] }),
        json!({ "plan_json": { "lineage": "a state" } }),
        json!({ "plan_json": { "manifests": { "kind": "Deployment" } } }),
    ] {
        assert_eq!(world.post("policies/test", wrong).await.0, StatusCode::UNPROCESSABLE_ENTITY);
    }
}

#[tokio::test]
async fn policies_read_the_real_values_of_a_submitted_plan_or_manifests() {
    let world = WorkspaceFixture::new().await;
    let acl = plan_case("policies/plan-sensitive-acl.json");
    let found = tested(&world, json!({ "plan_json": acl, "bundled": true })).await;
    assert_eq!((&found["ok"], &found["plan_redacted"]), (&json!(false), &json!(false)), "{found}");
    assert_eq!(found["findings"][0]["policy"], "bundled/buckets", "{found}");
    assert!(!found.to_string().contains("public-read"), "{found}");

    let plan = plan_case("policies/plan.json");
    let deployment = json!({ "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": "web" } });
    let manifests = json!({ "manifests": [deployment] });
    for (input, policy, pointer, expected) in [
        (&plan, "policies/region.rego", "/findings/0/message", "not in this region"),
        (&plan, "saved/policy-bom.rego", "/findings/0/message", "no aws_sqs_queue.jobs"),
        (&manifests, "policies/kind.rego", "/findings/0/message", "no deployments"),
        (&plan, "policies/imported-input.rego", "/findings/0/message", "no queues"),
    ] {
        let found = tested(&world, json!({ "plan_json": input, "rego": case(policy) })).await;
        let text = found.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
        assert!(text.contains(expected), "{policy}: {found}");
    }
}

#[tokio::test]
async fn a_test_fails_if_the_policy_or_the_plan_leaves_nothing_to_check() {
    let world = WorkspaceFixture::new().await;
    let mut plan = plan_case("policies/plan.json");
    let with = |policy| json!({ "plan_json": plan, "rego": case(policy) });

    let rego = "package terraform\ndeny contains input.tfrun.credentials.ec2";
    let found = tested(&world, json!({ "plan_json": plan, "rego": rego })).await;
    let reason = "rule terraform.deny reads input.tfrun.credentials.ec2, which this run does not supply";
    assert_eq!((&found["ok"], &found["errors"][0]["reason"]), (&json!(false), &json!(reason)), "{found}");

    let found = tested(&world, with("policies/kind.rego")).await;
    let warning = "package main reads Kubernetes manifests, but the input is a Terraform plan";
    assert_eq!((&found["ok"], &found["warnings"][0]["text"]), (&json!(true), &json!(warning)), "{found}");

    plan["errored"] = json!(true);
    let (status, problem) = world.post("policies/test", json!({ "plan_json": plan, "rego": DENIES })).await;
    assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{problem}");
}

#[tokio::test]
async fn a_blocking_policy_without_a_valid_version_fails_a_test_of_all_policies() {
    let world = WorkspaceFixture::new().await;
    world.saved("tags", "package main\ndeny contains http.send({})").await;
    assert_eq!(world.plane.do_short_and_settle().await.unwrap()["status"], "refused");
    world.saved("warns", "package main\nwarn contains \"x\"").await;
    assert_eq!(world.plane.do_short_and_settle().await.unwrap()["status"], "passed");

    let request = json!({ "plan_json": plan_case("policies/plan.json") });
    let found = tested(&world, request.clone()).await;
    assert_eq!((&found["ok"], &found["errors"][0]["policy"]), (&json!(false), &json!("tags")), "{found}");
    assert!(found["errors"][0]["reason"].as_str().unwrap().starts_with("it has no valid version"), "{found}");

    world.run_sql("UPDATE policy_versions SET severity = 'warn'").await;
    assert_eq!(tested(&world, request).await["ok"], true);
}

#[tokio::test]
async fn a_submitted_plan_is_encrypted_until_its_task_ends_and_masked_in_the_result() {
    let world = WorkspaceFixture::new().await;
    let change = json!({ "actions": ["create"], "after": { "password": "planted-password", "user": "database" },
        "after_sensitive": { "password": true, "user": true } });
    let plan = json!({ "format_version": "1.2", "resource_changes": [{ "address": "a.database", "change": change }] });
    let rego = r#"package main
        deny contains {"msg": text, "resource": resource, "guideline": text, "details": [text]} if {
            text := input.resource_changes[0].change.after.password
            some resource in [input.resource_changes[0].address, text]
        }"#;
    let request = json!({ "plan_json": plan, "rego": rego });
    submit(&world, request.clone()).await;
    assert!(is_stored(&world, "plan_sealed").await && !is_stored(&world, "planted-password").await);

    let (task, result) = world.plane.do_short().await;
    let (found, conn) = (result.unwrap(), world.plane.db().conn().await.unwrap());
    tasks::service::finish_together(&conn, &[(&task, Some(&found))]).await.unwrap();
    let findings = found["findings"].as_array().unwrap();
    assert!(findings.iter().any(|finding| finding["resource"] == "a.database"), "{found}");
    assert!(!is_stored(&world, "plan_sealed").await && !is_stored(&world, "planted-password").await);

    let secret = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "login" },
        "stringData": { "password": "planted-password" } });
    let rego = "package main\ndeny contains input.manifests[0].stringData.password";
    let found = tested(&world, json!({ "plan_json": { "manifests": [secret] }, "rego": rego })).await;
    assert!(found["findings_total"] == 1 && !found.to_string().contains("planted-password"), "{found}");

    // A dead letter does not keep the plan either, so its replay must not evaluate an empty input.
    let id = submit(&world, request).await;
    let task = world.plane.claim_short().await;
    world.fail_policy_task(&task, &FailedAttempt::Permanent("no memory".into())).await;
    assert!(!is_stored(&world, "plan_sealed").await);
    let (status, replayed) = world.post(&format!("tasks/{id}/replay"), json!({})).await;
    assert!(status.is_success(), "{replayed}");
    let failure = world.plane.do_short_and_settle().await.unwrap_err();
    assert!(failure.why().contains("run the policy test again"), "{failure:?}");
}
