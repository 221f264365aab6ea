//! Released Rust functions still work. `tests/released-api` checks only that their callers compile.

use http::StatusCode;
use plumbline_core::delivery::runs::{self, NewRun, RunOptions, RunStatus};
use plumbline_core::formats::protocol::RunCommand;
use plumbline_core::identity::callers;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Tx;
use plumbline_core::targets::workspaces::{self, NewWorkspace};
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::plane::TestPlane;
use serde_json::{from_value, json};

#[tokio::test]
async fn released_functions_create_a_workspace_and_start_cancel_and_repeat_a_run() {
    let plane = TestPlane::start().await;
    let deps = &plane.deps;
    let ctx = &callers::authenticate(deps, &plane.user(Role::Admin).await, Some("default")).await.unwrap();

    let new = json!({ "name": "web", "environment": "dev", "repo_url": "https://git.example.com/infra.git" });
    let new: NewWorkspace = from_value(new).unwrap();
    let create = async |tx: &Tx<'_>| workspaces::service::create(tx, deps, ctx, new).await;
    let workspace = deps.db.transaction(create).await.unwrap().id;
    assert_eq!(workspaces::service::get(deps, ctx, workspace).await.unwrap().name, "web");

    let new = NewRun {
        workspace_id: workspace,
        command: RunCommand::Apply,
        branch: None,
        message: None,
        variables: Vec::new(),
        auto_approve_if_no_changes: false,
        auto_approve_skip_apply: false,
        allow_destroy: false,
        break_glass: None,
        options: RunOptions::default(),
    };
    let trigger = async |tx: &Tx<'_>| runs::service::trigger(tx, deps, ctx, &new).await;
    let first = deps.db.transaction(trigger).await.unwrap().id;
    assert_eq!(FakeExecutor::start(&plane).await.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    assert_eq!(runs::service::get(deps, ctx, first).await.unwrap().status, RunStatus::AwaitingApproval);
    assert_eq!(runs::service::cancel(deps, ctx, first, None).await.unwrap().status, RunStatus::Cancelled);

    let repeat = async |tx: &Tx<'_>| runs::service::repeat(tx, deps, ctx, first, false).await;
    let second = deps.db.transaction(repeat).await.unwrap().id;
    assert_eq!(FakeExecutor::start(&plane).await.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    assert_eq!(runs::service::get(deps, ctx, second).await.unwrap().status, RunStatus::AwaitingApproval);
}
