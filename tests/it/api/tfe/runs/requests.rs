//! Creating, reading and listing runs.

use plumbline_core::formats::protocol::RunCommand;

use super::*;

#[tokio::test]
async fn a_speculative_upload_is_only_planned_with_the_options_of_the_client() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let variables = json!([{ "key": "password", "value": "\"hunter2-hunter2\"" }]);
    let options = json!({ "refresh": false, "target-addrs": ["a.b"], "replace-addrs": ["c.d"], "variables": variables });
    let id = terraform.start(true, options).await;
    assert_eq!(terraform.run(&id).await["status"], "plan_queued");
    assert!(terraform.is_workspace_free().await);

    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.bundle.options.plan_arguments(), ["-target=a.b", "-replace=c.d", "-refresh=false"]);
    assert!(executor.bundle.variables[0].is_secret && executor.bundle.variables[0].is_hcl);
    executor.estimate_costs().await;
    finish_plan(&executor, ADDS_ONE).await;

    let include = "workspace,plan,cost_estimate,configuration_version,task_stages";
    let document = terraform.api.get(&format!("/runs/run-{id}?include={include}")).await;
    let (run, included) = (&document["data"]["attributes"], &document["included"]);
    assert_eq!((&run["status"], &run["has-changes"]), (&json!("planned_and_finished"), &json!(true)));
    assert_eq!(included[0]["id"], terraform.workspace);
    assert_eq!(included[1]["attributes"]["resource-additions"], 1);
    assert_eq!(included[2]["attributes"]["delta-monthly-cost"], "-7.50");
    assert_eq!(included[3]["attributes"]["speculative"], true);
    assert!(!document.to_string().contains("hunter2"));
    assert_eq!(terraform.act(&id, "apply").await.0, StatusCode::CONFLICT);
    let json_plan = terraform.api.call("GET", &format!("/plans/plan-{id}/json-output"), Value::Null).await;
    assert!(json_plan.1["location"].to_str().unwrap().contains("plan_json_redacted"));
}

#[tokio::test]
async fn a_destroy_plan_destroys_nothing_and_cannot_be_promoted() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    world.run_sql("UPDATE workspaces SET uploads = 'plan'").await;
    let id = terraform.start(true, json!({ "is-destroy": true })).await;

    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.bundle.command, RunCommand::Destroy);
    finish_plan(&executor, ADDS_ONE).await;

    let run = terraform.run(&id).await;
    assert_eq!((&run["status"], &run["is-destroy"]), (&json!("planned_and_finished"), &json!(true)));
    let actions = world.run(&id).await["actions"].clone();
    for action in ["promote", "repeat"] {
        assert!(actions[action]["reason"].as_str().unwrap().contains("destroy plan"), "{actions}");
    }
}

#[tokio::test]
async fn options_that_cannot_be_honoured_are_refused_and_create_no_run() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    for (is_speculative, options, expected) in [
        (true, json!({ "allow-config-generation": true }), (400, "not-supported")),
        (false, json!({ "invoke-action-addrs": ["action.a.b"] }), (400, "not-supported")),
        (true, json!({ "terraform-version": "1.5.7" }), (400, "not-supported")),
        (true, json!({ "auto-apply": true }), (422, "invalid-field")),
        (true, json!({ "save-plan": true }), (422, "invalid-field")),
        (true, json!({ "is-destroy": true, "refresh-only": true }), (422, "invalid-field")),
    ] {
        assert_eq!(
            refusal(&terraform.try_start(is_speculative, options.clone()).await),
            expected,
            "{options}"
        );
    }
    assert_eq!(world.get("runs").await.1["items"], json!([]));

    let (_, polled) = terraform.upload(true, b"not an archive".to_vec()).await;
    assert_eq!(refusal(&polled), (422, "invalid-field"));
}

#[tokio::test]
async fn runs_of_any_origin_are_listed_by_page_and_status() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let first = world.planned().await.replace('-', "");
    let second = terraform.start(true, json!({})).await;
    let path = format!("/workspaces/{}/runs", terraform.workspace);

    let page = terraform.api.get(&format!("{path}?page%5Bsize%5D=1")).await;
    assert_eq!(page["data"][0]["id"], format!("run-{second}"));
    assert_eq!(page["meta"]["pagination"]["next-page"], 2);
    let waiting = terraform.api.get(&format!("{path}?filter%5Bstatus%5D=planned&search%5Buser%5D=")).await;
    assert_eq!(waiting["data"][0]["id"], format!("run-{first}"));
    assert_eq!(waiting["meta"]["pagination"]["total-count"], 1);
    let searched = terraform.api.call("GET", &format!("{path}?search%5Buser%5D=ada"), Value::Null).await;
    assert_eq!(refusal(&searched), (400, "not-supported"));
    let events = terraform.api.get(&format!("/runs/run-{first}/run-events")).await;
    assert_eq!(events["data"][1]["attributes"]["action"], "planned");
}

#[tokio::test]
async fn a_targeted_plan_has_changes_only_if_it_lists_some() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    for (plan, has_changes) in [(NO_CHANGES, false), (ADDS_ONE, true)] {
        let id = terraform.start(true, json!({ "target-addrs": ["terraform_data.a"] })).await;
        let plan = plan.replace(r#""complete":true"#, r#""complete":false"#);
        finish_plan(&FakeExecutor::start(&world.plane).await, &plan).await;
        assert_eq!(terraform.run(&id).await["has-changes"], has_changes);
    }
}

#[tokio::test]
async fn a_run_of_the_tracked_branch_still_checks_for_a_state_that_was_not_adopted() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let mut body = attributes(json!({}));
    body["data"]["relationships"] =
        json!({ "workspace": { "data": { "type": "workspaces", "id": terraform.workspace } } });
    assert_eq!(terraform.api.call("POST", "/runs", body).await.0, StatusCode::CREATED);

    assert!(FakeExecutor::start(&world.plane).await.bundle.terraform.may_have_state_elsewhere);
}
