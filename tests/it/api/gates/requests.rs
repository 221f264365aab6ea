//! What cannot be asked for.

use http::StatusCode;
use plumbline_test_support::api::gates::{approval_rule, waiver};
use plumbline_test_support::plane::slug;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

fn with(mut body: Value, field: &str, value: Value) -> Value {
    body[field] = value;
    body
}

#[tokio::test]
async fn waivers_and_rules_that_cannot_be_are_refused_by_the_field() {
    let world = WorkspaceFixture::new().await;
    let window = |days: Value, from: &str, to: &str, zone: &str| json!({ "days": days, "from": from, "to": to, "zone": zone });
    let long = "x".repeat(1_001);
    let nobody = "01890000-0000-7000-8000-000000000000";
    for (place, new, field, value) in [
        ("gate-waivers", waiver("a"), "gate", json!("budget")),
        ("gate-waivers", waiver("a"), "rule", json!("")),
        ("gate-waivers", waiver("a"), "rule", json!("**")),
        ("gate-waivers", waiver("a"), "rule", json!("a\nb")),
        ("gate-waivers", waiver("a"), "resource", json!(" ")),
        ("gate-waivers", waiver("a"), "reason", json!(long)),
        ("gate-waivers", waiver("a"), "days", json!(0)),
        ("gate-waivers", waiver("a"), "days", json!(366)),
        ("approval-rules", approval_rule("a"), "name", json!("")),
        ("approval-rules", approval_rule("a"), "approvers_min", json!(0)),
        ("approval-rules", approval_rule("a"), "approvers_min", json!(11)),
        ("approval-rules", approval_rule("a"), "approvers", json!([nobody])),
        ("approval-rules", approval_rule("a"), "approvers", json!([nobody, nobody])),
        ("approval-rules", approval_rule("a"), "window.days", window(json!([]), "09:00", "17:00", "UTC")),
        ("approval-rules", approval_rule("a"), "window.from", window(json!(["mon"]), "9:00", "17:00", "UTC")),
        ("approval-rules", approval_rule("a"), "window.to", window(json!(["mon"]), "09:00", "24:00", "UTC")),
        ("approval-rules", approval_rule("a"), "window.to", window(json!(["mon"]), "09:00", "09:00", "UTC")),
        (
            "approval-rules",
            approval_rule("a"),
            "window.zone",
            window(json!(["mon"]), "09:00", "17:00", "Mars"),
        ),
    ] {
        let (status, problem) =
            world.post(place, with(new, field.split('.').next().unwrap(), value.clone())).await;
        let what = format!("{place} {field} {value}: {problem}");
        assert_eq!((status, slug(&problem)), (StatusCode::UNPROCESSABLE_ENTITY, "invalid-field"), "{what}");
        assert_eq!(problem["field"], field, "{what}");
    }
    for place in ["gate-waivers", "approval-rules"] {
        let new = if place == "gate-waivers" { waiver("a") } else { approval_rule("a") };
        let (status, problem) = world.post(place, with(new.clone(), "workspace_id", json!(nobody))).await;
        assert_eq!(status, StatusCode::NOT_FOUND, "{problem}");
        assert_eq!(world.get(place).await.1["items"], json!([]));
        assert_eq!(world.post(place, new).await.0, StatusCode::CREATED);
    }
    let (status, problem) = world.post("approval-rules", approval_rule("a")).await;
    assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("name")), "{problem}");
    for empty in ["", " "] {
        let run = json!({ "workspace_id": world.workspace, "command": "apply", "break_glass": empty });
        let (status, problem) = world.post("runs", run).await;
        assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("break_glass")));
    }
}

#[tokio::test]
async fn a_misspelled_rule_setting_is_rejected_and_other_unknown_fields_are_ignored() {
    let world = WorkspaceFixture::new().await;
    let rule = json!({ "name": "a", "risk_min": "destroy" });
    for (field, setting) in [
        ("approver_min", "approvers_min"),
        ("min_approvers", "approvers_min"),
        ("approvals_min", "approvers_min"),
        ("notAuthor", "not_author"),
        ("windows", "window"),
        ("workspace", "workspace_id"),
    ] {
        let (status, problem) = world.post("approval-rules", with(rule.clone(), field, json!(2))).await;
        assert_eq!(
            (status, &problem["field"]),
            (StatusCode::UNPROCESSABLE_ENTITY, &json!(field)),
            "{problem}"
        );
        assert!(problem["detail"].as_str().unwrap().contains(&format!("`{setting}`")), "{problem}");
    }
    let (status, created) = world.post("approval-rules", with(rule, "description", json!("text"))).await;
    assert_eq!(status, StatusCode::CREATED, "{created}");
    let copy = with(with(created, "name", json!("b")), "workspace_name", json!("web"));
    let (status, copied) = world.post("approval-rules", copy).await;
    assert_eq!(status, StatusCode::CREATED, "{copied}");
}
