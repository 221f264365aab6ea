//! A diff has the warnings and errors of the single commands.

use super::three_way::SHOP;
use super::*;

#[tokio::test]
async fn a_diff_warns_of_what_the_file_would_create() {
    let plane = TestPlane::start().await;
    let admin = prepare(&plane).await;
    let file = format!(
        "{SHOP}
approval_rules: [{{ name: two, risk_min: additive, approvers_min: 9, environment: production }}]
variables: [{{ key: zones, value: '[1, 2]' }}, {{ key: AWS_REGION, value: eu-west-1 }}]
policies: [{{ name: none, rego: package main }}]
integrations: {{ opa: {{ mode: off }} }}"
    );

    for request in [sections(&file), version_2(&file)] {
        assert_has(
            &diff(&admin, &request).await["warnings"],
            &[
                "approval rule two: No workspace has the environment production. Environments in use: prod.",
                "approval rule two: cannot be met",
                "): No workspace has the environment dev",
                "variable zones: looks like a list",
                "variable AWS_REGION: This looks like an environment variable",
                "policy none: The policy gate is off",
            ],
        );
    }
}

#[tokio::test]
async fn a_diff_predicts_what_the_stored_rules_and_grants_report() {
    let plane = TestPlane::start().await;
    let admin = prepare(&plane).await;
    let file = format!(
        "{SHOP}
approval_rules: [{{ name: web, risk: additive, approvers: 1, teams: [web] }}]
auto_apply_rules: [{{ name: ecs, max_risk: in_place, allow: [], selector: {{ names: [app] }} }}]"
    );

    for (old, new, can_be_met) in [
        ("description: The shop front", "uploads: plan", true),
        ("allow: []", "allow: ['aws_ecs_service:desired_count']", true),
        ("approvers: 1", "approvers: 2", false),
        ("[dev, prod]", "[dev]", false),
        ("[apply, approve]", "[apply]", false),
        ("[ada@example.com]", "[]", false),
        ("approvers: 1, teams: [web]", "approvers: 3", true),
    ] {
        let predicted = apply(&admin, &version_2(&file.replace(old, new))).await["warnings"].take();

        let first = async |list| admin.ok("GET", list, None).await["items"][0].take();
        assert_eq!(first("approval-rules").await["obstacle"].is_null(), can_be_met, "{new}");
        assert_eq!(!predicted.to_string().contains("cannot be met"), can_be_met, "{new}: {predicted}");
        for stored in [first("grants").await, first("auto-apply-rules").await] {
            assert_has(
                &predicted,
                &Vec::from_iter(
                    stored["warnings"].as_array().into_iter().flatten().filter_map(Value::as_str),
                ),
            );
        }
    }
}

#[tokio::test]
async fn a_former_member_is_skipped_with_a_warning() {
    let plane = TestPlane::start().await;
    let admin = prepare(&plane).await;
    let file = version_2(&format!(
        "{SHOP}\n  - {{ user: ada@example.com, rights: [plan], selector: {{ names: [app] }} }}"
    ));
    apply(&admin, &file).await;
    let ada = path_of(&admin, "users", "email", "ada@example.com").await;
    admin.edit("PATCH", &ada, json!({ "remove_memberships": [plane.unit("default").await] })).await;

    let shown = apply(&admin, &file).await;

    assert_eq!(shown["changes"], json!([]));
    assert_has(&shown["warnings"], &["team web: ada@example.com is no longer a member"]);
}

#[tokio::test]
async fn a_diff_refuses_a_state_mode_that_the_apply_would_refuse() {
    const PIN: &str = r#"
        INSERT INTO state_pins (workspace_id, business_unit_id, location)
        SELECT id, business_unit_id, '{"kind": "s3", "settings": {}}' FROM workspaces"#;
    let plane = TestPlane::start().await;
    let admin = Admin::of(&plane, "default").await;
    apply(&admin, &version_2(&one_workspace("name: app, environment: dev, state_mode: external"))).await;
    plane.db().conn().await.unwrap().batch(PIN).await.unwrap();

    let refused = errors(&admin, &version_2(&one_workspace("name: app, environment: dev"))).await;

    assert_has(&refused, &["state_mode", "plumb workspace adopt"]);
}

#[tokio::test]
async fn a_file_that_can_delete_is_told_to_end_with_its_version() {
    let plane = TestPlane::start().await;
    let admin = prepare(&plane).await;
    for (file, is_warned) in [
        ("version: 2\nbusiness_unit: default", true),
        ("business_unit: default\nversion: 2", false),
        ("version: 1\nbusiness_unit: default", false),
    ] {
        let warnings = diff(&admin, &request(file)).await["warnings"].to_string();
        assert_eq!(warnings.contains("Move `version` to the last line"), is_warned, "{file}: {warnings}");
    }
}

#[tokio::test]
async fn a_diff_warns_of_a_risky_setting_until_it_is_applied() {
    let plane = TestPlane::start().await;
    let admin = prepare(&plane).await;
    let schedule = "schedules: [{ name: night, run: destroy, cron: '0 2 * * *', auto_approve: true }]";
    let workspace = one_workspace(&format!("name: app, environment: dev, {schedule}"));
    let file = version_2(&format!(
        "{workspace}\nintegrations: {{ checkov: {{ order: beside_plan }}, drift: {{}} }}"
    ));

    assert_has(
        &apply(&admin, &file).await["warnings"],
        &["destroyed without a review", "code that failed the scan"],
    );
    assert_eq!(diff(&admin, &file).await["warnings"], json!([]));

    let kept = diff(&admin, &version_2(&workspace)).await["warnings"].to_string();
    assert!(kept.contains("checkov") && !kept.contains("drift"), "{kept}");
}

#[tokio::test]
async fn unmanaged_workspaces_get_one_warning_and_none_in_a_named_file() {
    let plane = TestPlane::start().await;
    let admin = Admin::of(&plane, "default").await;
    for name in ["a", "b", "c"] {
        let url = format!("https://git.example.com/{name}.git");
        admin.ok("POST", "workspaces", json!({ "name": name, "environment": "dev", "repo_url": url })).await;
    }

    let first = diff(&admin, &version_2("workspaces: []")).await["warnings"].take();

    assert_eq!(first.as_array().unwrap().len(), 1, "{first}");
    assert_has(&first, &["workspace a@dev, workspace b@dev, workspace c@dev"]);
    assert_eq!(diff(&admin, &version_2("name: payments\nworkspaces: []")).await["warnings"], json!([]));
}

#[tokio::test]
async fn windows_that_the_whole_file_leaves_without_an_overlap_are_a_conflict() {
    let plane = TestPlane::start().await;
    let admin = Admin::of(&plane, "default").await;
    let file = |days: [&str; 2]| {
        let [a, b] = days.map(|day| {
            format!("risk: additive, window: {{ days: [{day}], from: '09:00', to: '17:00', zone: UTC }}")
        });
        let workspace = one_workspace("name: app, environment: dev");
        version_2(&format!("{workspace}\napproval_rules: [{{ name: a, {a} }}, {{ name: b, {b} }}]"))
    };
    apply(&admin, &file(["mon", "mon"])).await;
    apply(&admin, &file(["tue", "tue"])).await;

    assert_has(&three_way::stops(&admin, &file(["tue", "fri"])).await, &["never open together", "app@dev"]);

    apply(&admin, &with(file(["tue", "fri"]), "overwrite_objects", ["approval rule b"])).await;
    assert_eq!(diff(&admin, &file(["tue", "fri"])).await["conflicts"], json!([]));
}

#[tokio::test]
async fn a_write_and_a_diff_have_the_same_warning() {
    let plane = TestPlane::start().await;
    let admin = prepare(&plane).await;
    let repository = |fields: &str| {
        format!(
            "repositories: [{{ url: 'https://git.example.com/infra.git', forge: forgejo, api_credential: git, {fields} }}]"
        )
    };
    let schedule = |fields: &str| {
        one_workspace(&format!(
            "name: web, environment: dev, schedules: [{{ name: night, cron: '0 2 * * *', {fields} }}]"
        ))
    };
    apply(&admin, &request(EVERY_KIND)).await;
    apply(&admin, &sections(&schedule("run: apply"))).await;
    let infra = path_of(&admin, "repositories", "url", "https://git.example.com/infra.git").await;
    let night = path_of(&admin, "schedules", "name", "night").await;
    let account = path_of(&admin, "aws-accounts", "name", "payments").await;
    let (rules, checkov, infracost) =
        (format!("{infra}/rules"), "integrations/checkov".to_owned(), "integrations/infracost".to_owned());
    let rule = json!({ "pattern": "apps/*", "workspace": { "environment": "dev", "aws_account_id": "012345678901" } });
    let switch = |code, field: &str| {
        (code, repository(&format!("{field}: true")), "PATCH", &infra, json!({ field: true }))
    };
    let bucket = "aws_accounts: [{ account_id: '012345678901', name: payments, state_bucket: other-states }]";
    let key = "integrations: { infracost: { api_key: { from_env: SETUP_WEBHOOK_SECRET } } }";
    let cases = [
        switch("forks_allowed", "allow_forks"),
        switch("diffs_shown", "show_diffs"),
        switch("required_checks_only", "required_checks_only"),
        (
            "rule_gives_credentials",
            repository(&format!("directory_rules: [{rule}]")),
            "PATCH",
            &rules,
            json!({ "set": [rule] }),
        ),
        (
            "plan_beside_scan",
            "integrations: { checkov: { order: beside_plan } }".into(),
            "PUT",
            &checkov,
            json!({ "order": "beside_plan" }),
        ),
        ("cost_data_shared", key.into(), "PUT", &infracost, json!({ "api_key": "ico-0123456789" })),
        ("state_storage_changed", bucket.into(), "PUT", &account, json!({ "state_bucket": "other-states" })),
        (
            "unreviewed_apply",
            schedule("run: apply, auto_approve: true"),
            "PATCH",
            &night,
            json!({ "auto_approve": true }),
        ),
        (
            "unreviewed_destroy",
            schedule("run: destroy, auto_approve: true"),
            "PATCH",
            &night,
            json!({ "command": "destroy", "auto_approve": true }),
        ),
    ];
    for (code, file, method, path, body) in cases {
        let shown = diff(&admin, &sections(&file)).await;

        let (url, any) = (format!("/api/v1/{path}"), [("if-match", "*")]);
        let (_, _, written) = plane.call_with(method, &url, admin.token.as_str(), body, &any).await;

        assert_eq!(written["notices"][0]["code"], code, "{written}");
        assert_has(&shown["warnings"], &[written["notices"][0]["summary"].as_str().unwrap()]);
    }
    for (method, path, body) in [
        ("PATCH", &infra, json!({ "allow_forks": false })),
        ("PUT", &account, json!({ "description": "Payments" })),
        ("PATCH", &night, json!({ "enabled": false })),
    ] {
        let (url, any) = (format!("/api/v1/{path}"), [("if-match", "*")]);
        let (status, _, written) = plane.call_with(method, &url, admin.token.as_str(), body, &any).await;
        assert!(status.is_success() && written.get("notices").is_none(), "{written}");
    }
}
