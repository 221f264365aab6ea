//! Rules that are limited to types and attributes, or that name commands, cautions and unknown providers.

use http::{Method, StatusCode};
use plumbline_core::delivery::gates::{GateKind, conclude};
use plumbline_core::delivery::runs::summarise;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_test_support::api::auto_apply::auto_apply_rule;
use plumbline_test_support::executors::{ADDS_ONE, plan_file};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::{RULES, covered, outcome, send, start, with};

/// The decision about a plan with these effects.
async fn decide(world: &WorkspaceFixture, effects: &Value) -> String {
    let executor = start(world, json!({})).await;
    executor.pin().await;
    executor.upload_plan(ADDS_ONE).await;
    let reports =
        GateKind::ALL.map(|gate| conclude(gate, executor.bundle.gates.modes.of(gate), Ok(Vec::new())));
    let (gates, gates_sha256) = executor.upload_gates(&reports).await;
    let done = json!({
        "plan_sha256": Sha256Digest::of(plan_file(&executor.bundle.run_id.to_string()).as_bytes()),
        "plan_json_sha256": Sha256Digest::of(ADDS_ONE.as_bytes()),
        "lock_file_sha256": null, "base_lineage": null, "base_serial": null,
        "summary": summarise(ADDS_ONE.as_bytes()).unwrap(), "risk": "additive",
        "gates": gates, "gates_sha256": gates_sha256, "effects": effects,
    });
    let (status, answer) = executor.call(Method::POST, "plan/result", done).await;
    assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
    outcome(world, &executor).await
}

/// Effects with one changed type. `attributes` is null unless it has only updates.
fn changes(resource_type: &str, attributes: &Value) -> Value {
    let is_known = !resource_type.starts_with("acme_");
    json!({ "types": [{ "resource_type": resource_type, "is_known": is_known, "attributes": attributes }] })
}

#[tokio::test]
async fn a_rule_with_entries_approves_only_their_types_and_attributes() {
    let allow = ["aws_sqs_*", "aws_ecs_service:task_definition"];
    let (world, _) = covered(json!({ "max_risk": "in_place", "allow": allow })).await;
    for (resource_type, attributes, expected) in [
        ("aws_sqs_queue", Value::Null, "applying"),
        ("aws_ecs_service", json!(["task_definition"]), "applying"),
        (
            "aws_ecs_service",
            json!(["task_definition", "cluster"]),
            "the rule does not allow aws_ecs_service:cluster",
        ),
        ("aws_ecs_service", Value::Null, "the rule does not allow aws_ecs_service"),
        ("aws_sns_topic", Value::Null, "the rule does not allow aws_sns_topic"),
    ] {
        assert_eq!(decide(&world, &changes(resource_type, &attributes)).await, expected);
    }
}

#[tokio::test]
async fn commands_cautions_and_unknown_providers_need_an_entry_that_names_them() {
    let (world, rule) = covered(json!({ "max_risk": "in_place" })).await;
    let record = changes("aws_route53_record", &Value::Null);
    let hook = json!({ "resource_type": "terragrunt_hook", "source": "after_hook \"cleanup\"" });
    let caution = json!({ "code": "takes_over", "address": "aws_route53_record.www", "resource_type": "aws_route53_record",
        "attribute": "allow_overwrite", "summary": "overwrites an existing object" });
    for (effects, too_wide, entry) in [
        (with(record.clone(), &json!({ "commands": [hook] })), "terragrunt_*", "terragrunt_hook"),
        (
            with(record, &json!({ "cautions": [caution] })),
            "aws_route53_record",
            "aws_route53_record:allow_overwrite",
        ),
        (changes("acme_widget", &Value::Null), "aws_*", "acme_*"),
    ] {
        for (allow, is_approved) in [(vec![], false), (vec!["*", too_wide], false), (vec!["*", entry], true)]
        {
            send(&world, "PATCH", &rule, json!({ "allow": allow })).await;
            let decided = decide(&world, &effects).await;
            assert_eq!(decided == "applying", is_approved, "{allow:?} for {effects}: {decided}");
        }
    }
}

#[tokio::test]
async fn entries_are_kept_by_other_edits_audited_and_used_by_a_dry_run() {
    let (world, rule) = covered(json!({ "allow": ["aws_sqs_queue"] })).await;
    assert_eq!(
        send(&world, "PATCH", &rule, json!({ "max_changes": 5 })).await["allow"],
        json!(["aws_sqs_queue"])
    );
    assert_eq!(send(&world, "PATCH", &rule, json!({ "allow": [] })).await["allow"], json!([]));
    let (_, log) = world.get("audit?action=auto_apply_rule.update").await;
    let details = &log["items"][0]["details"];
    assert_eq!(json!([details["previous"]["allow"], details["allow"]]), json!([["aws_sqs_queue"], []]));

    assert_eq!(decide(&world, &changes("aws_sns_topic", &Value::Null)).await, "applying");
    for (entry, expected) in [("aws_sns_topic", "applied"), ("aws_sqs_queue", "user_decides")] {
        let limited = with(auto_apply_rule("other"), &json!({ "allow": [entry] }));
        let result = send(&world, "POST", &format!("{RULES}/dry-run"), limited).await;
        assert_eq!(result["runs"][0]["outcome"], expected, "{result}");
    }
}

/// The decision about a plan, given the type, actions and values before and after of each resource.
async fn decide_plan(world: &WorkspaceFixture, changes: &[Value]) -> String {
    let resource = |change: &Value| {
        let kind = change[0].as_str().unwrap();
        json!({ "address": format!("{kind}.a"), "mode": "managed", "type": kind, "name": "a",
            "provider_name": format!("registry.terraform.io/hashicorp/{}", kind.split('_').next().unwrap()),
            "change": { "actions": change[1], "before": change[2], "after": change[3], "after_sensitive": {} } })
    };
    let plan =
        json!({ "format_version": "1.2", "resource_changes": Vec::from_iter(changes.iter().map(resource)) });
    let executor = start(world, json!({})).await;
    assert_eq!(executor.plan(&plan.to_string()).await.0, StatusCode::NO_CONTENT);
    outcome(world, &executor).await
}

#[tokio::test]
async fn a_limit_waives_no_caution_and_other_entries_only_their_exact_attribute() {
    let (world, rule) = covered(json!({ "max_risk": "in_place" })).await;
    let replicas = ["6", "0"].map(|count| json!({ "spec": [{ "replicas": count }] }));
    let backups =
        [true, false].map(|on| json!({ "settings": [{ "backup_configuration": [{ "enabled": on }] }] }));
    for (kind, path, [before, after]) in [
        ("kubernetes_deployment_v1", "spec[*].replicas", replicas),
        ("google_sql_database_instance", "settings[*].backup_configuration[*].enabled", backups),
        ("aws_ecs_service", "desired_count", [6, 0].map(|count| json!({ "desired_count": count }))),
    ] {
        let (plan, exact) = ([json!([kind, ["update"], before, after])], format!("{kind}:{path}"));
        let top = exact.split('[').next().unwrap();
        for (field, entry, is_approved) in
            [("limits", exact.as_str(), false), ("allow", top, top == exact), ("waivers", &exact, true)]
        {
            let lists = with(json!({ "limits": [], "waivers": [], "allow": [] }), &json!({ field: [entry] }));
            assert_eq!(send(&world, "PATCH", &rule, lists).await["warnings"] != json!([]), field == "allow");
            let decided = decide_plan(&world, &plan).await;
            assert_eq!(decided == "applying", is_approved, "{field} {entry}: {decided}");
        }
    }
    for useless in
        [json!({ "waivers": ["*"] }), json!({ "waivers": ["aws_*:a"] }), json!({ "limits": ["helm_hook"] })]
    {
        let (status, _) = world.post(RULES, with(auto_apply_rule("other"), &useless)).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{useless}");
    }
}

#[tokio::test]
async fn the_rule_of_the_guide_approves_an_ecs_release() {
    let limits = ["aws_ecs_task_definition", "aws_ecs_service:task_definition"];
    let (world, _) = covered(json!({ "max_risk": "replace", "limits": limits })).await;
    let [old, new] = ["web:1", "web:2"]
        .map(|image| json!({ "container_definitions": json!([{ "image": image }]).to_string() }));
    let release = [
        json!(["aws_ecs_task_definition", ["delete", "create"], old, new]),
        json!(["aws_ecs_service", ["update"], { "task_definition": "web:1" }, { "task_definition": "web:2" }]),
    ];
    assert_eq!(decide_plan(&world, &release).await, "applying");
}

#[tokio::test]
async fn waiving_a_command_has_a_warning() {
    let (world, rule) = covered(json!({ "max_risk": "in_place" })).await;
    for (entry, is_warned) in
        [("helm_hook", true), ("null_resource:provisioner", true), ("snowflake_*", false)]
    {
        let saved = send(&world, "PATCH", &rule, json!({ "waivers": [entry] })).await;

        assert_eq!(saved["warnings"].to_string().contains("any command"), is_warned, "{saved}");
    }
}
