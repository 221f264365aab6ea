//! Workspaces that apply after others. Here `app` depends on `db`, which depends on `net`.

use plumbline_core::delivery::repositories::dependencies;
use plumbline_core::formats::notices::{Notice, UNIT_EXCLUDED};
use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::{Failure, Pending, Success};
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::forges::{ALICE, MAIN};
use serde_json::json;

use super::harness::{Flow, approval_path, assert_says, run_path};

async fn chain() -> Flow {
    let flow = Flow::github().await;
    for (name, upstream) in [("db", "net"), ("app", "db")] {
        flow.configure(name, json!({ "depends_on": [flow.workspaces[upstream]] })).await;
    }
    flow
}

#[tokio::test]
async fn the_review_of_a_manual_apply_names_the_upstream_that_it_would_overtake() {
    let flow = chain().await;
    flow.push(MAIN, "net/vpc.tf", 1).await;
    flow.push(MAIN, "app/web.tf", 1).await;
    flow.settle().await;
    let run = flow.trigger("app", "apply").await;
    flow.settle().await;
    assert_says(&flow.get(&run).await["notices"], "Upstream workspace net has not applied");

    flow.approve("net").await;
    flow.settle().await;
    let shown = flow.get(&run).await;
    assert_eq!((&shown["status"], &shown["notices"]), (&json!("awaiting_approval"), &json!([])));
}

#[tokio::test]
async fn a_run_plans_only_after_its_transitive_upstream_has_applied_and_new_outputs_rerun_dependents() {
    let flow = chain().await;
    let cycle = json!({ "depends_on": [flow.workspaces["app"]] });
    assert_says(flow.refused("PATCH", &format!("{}/git", flow.workspace("net")), cycle).await, "itself");

    flow.push("both", "app/web.tf", 1).await;
    let number = flow.open("both", "net/vpc.tf").await;
    flow.settle().await;
    assert_says(flow.comment(number).await.body, ") | planned (provisional)");

    flow.merge(number).await;
    assert_eq!(flow.last("app").await, "push apply pending");
    assert_says(&flow.latest("app").await["waiting"], "upstream workspace net");
    for name in ["net", "app"] {
        flow.approve(name).await;
        flow.settle().await;
    }
    assert_eq!(flow.applied(), ["net/vpc.tf=1", "app/web.tf=1"]);
    assert!(flow.runs("db").await.is_empty(), "no output has changed");

    flow.push(MAIN, "net/outputs.tf", 1).await;
    flow.settle().await;
    flow.approve("net").await;
    flow.settle().await;
    assert_eq!(flow.history("db").await, ["dependency apply no_changes"]);
    assert_eq!(flow.last("app").await, "push apply applied");
}

#[tokio::test]
async fn after_an_upstream_failure_a_run_waits_until_it_is_released() {
    let flow = chain().await;
    for path in ["net/vpc.tf", "db/users.tf", "app/web.tf"] {
        flow.push(MAIN, path, 1).await;
    }
    flow.settle().await;
    flow.approve("net").await;
    flow.fail_apply(false).await;
    flow.settle().await;
    flow.poll().await;
    let held = flow.latest("db").await;
    assert_says(&held["waiting"], "net did not apply");

    assert_eq!(flow.get(&run_path(&held)).await["actions"]["release"]["allowed"], true);
    let release = format!("{}/release", run_path(&held));
    flow.ok("POST", &release, json!({})).await;
    flow.settle().await;

    assert_eq!(flow.history("db").await, ["push apply awaiting_approval"]);
    assert_eq!(flow.history("app").await, ["push apply pending"]);
    let entries = flow.audited("run.release").await;
    assert_eq!((entries.len(), &entries[0]["run_id"]), (1, &held["id"]));
    assert_says(flow.refused("POST", &release, json!({})).await, "not waiting");
}

#[tokio::test]
async fn after_an_upstream_failure_only_an_apply_that_includes_its_change_releases_a_run() {
    let flow = chain().await;
    let apply = async || {
        flow.settle().await;
        flow.approve("net").await;
        flow.settle().await;
        assert_eq!(flow.latest("net").await["status"], "applied");
    };
    flow.push(MAIN, "net/vpc.tf", 1).await;
    apply().await;
    let repeat = format!("{}/repeat", run_path(&flow.latest("net").await));
    for path in ["net/vpc.tf", "db/users.tf"] {
        flow.push(MAIN, path, 2).await;
    }
    flow.settle().await;
    flow.approve("net").await;
    flow.fail_apply(false).await;
    flow.push("hotfix", "net/vpc.tf", 3).await;
    flow.settle().await;

    let net = &flow.workspaces["net"];
    for (path, request) in [
        ("runs", json!({ "workspace_id": net, "command": "destroy" })),
        (repeat.as_str(), json!({ "at_same_commit": true })),
        ("runs", json!({ "workspace_id": net, "command": "apply", "branch": "hotfix" })),
    ] {
        flow.ok("POST", path, request.clone()).await;
        apply().await;
        assert_eq!(flow.history("db").await, ["push apply pending"], "after {request}");
    }

    flow.trigger("net", "apply").await;
    apply().await;
    assert_eq!(flow.history("db").await, ["push apply awaiting_approval"]);
}

#[tokio::test]
async fn a_dependent_run_inherits_the_authors_of_its_cause_even_from_another_repository() {
    const UNLINK: &str = "
        WITH db AS (UPDATE workspaces SET repository_id = NULL WHERE name = 'db' RETURNING id) SELECT count(*) FROM db";
    let flow = chain().await;
    let alice = flow.plane.login(&flow.link(ALICE, Role::Operator).await).await;
    let (starter, reviewer) = (flow.plane.user(Role::Operator).await, flow.plane.user(Role::Operator).await);
    flow.add_rule("db", json!({ "not_author": true })).await;
    // A change without a run or an author, so that the plan of `db` needs approval.
    flow.cloud.lock().unwrap().resources.remove("db");
    flow.push(MAIN, "net/outputs.tf", 1).await;
    flow.settle().await;
    let pushed = run_path(&flow.latest("net").await);
    flow.ok("POST", &format!("{pushed}/cancel"), json!({})).await;
    assert!(flow.call(&starter, "POST", &format!("{pushed}/repeat"), json!({})).await.0.is_success());
    flow.settle().await;
    flow.approve("net").await;
    flow.settle().await;
    assert_eq!(flow.history("db").await, ["dependency apply awaiting_approval"]);
    assert_eq!(flow.count(UNLINK).await, 1);

    let approve = approval_path(&flow.latest("db").await);
    for author in [&alice, &starter] {
        assert_says(flow.call(author, "POST", &approve, json!({})).await.1, "your own run");
    }
    let (_, run) = flow.call(&reviewer, "POST", &approve, json!({})).await;
    assert_eq!(run["status"], "applying", "no author is unknown: {run}");
}

#[tokio::test]
async fn an_apply_of_uploaded_code_does_not_count_as_the_upstream_change() {
    const APPLY_AS_UPLOAD: &str = "
        WITH upload AS (
            INSERT INTO source_uploads (id, business_unit_id, workspace_id)
            SELECT id, business_unit_id, workspace_id FROM runs WHERE status = 'awaiting_approval' RETURNING id
        ), run AS (UPDATE runs SET status = 'applied', upload_id = id WHERE id IN (SELECT id FROM upload) RETURNING id)
        SELECT count(*) FROM run";
    const AS_COMMIT: &str = "
        WITH run AS (UPDATE runs SET upload_id = NULL WHERE upload_id IS NOT NULL RETURNING id) SELECT count(*) FROM run";
    let flow = chain().await;
    for path in ["net/vpc.tf", "db/users.tf"] {
        flow.push(MAIN, path, 1).await;
    }
    flow.settle().await;

    for (change, counts) in [(APPLY_AS_UPLOAD, false), (AS_COMMIT, true)] {
        assert_eq!(flow.count(change).await, 1);
        dependencies::sweep(&flow.plane.deps).await.unwrap();
        let held = flow.count("SELECT count(*) FROM runs WHERE waiting AND hold_reason IS NOT NULL").await;
        let caught_up = flow.count("SELECT count(*) FROM runs WHERE is_caught_up(id)").await;
        assert_eq!((held, caught_up), (i64::from(!counts), i64::from(counts)));
    }
}

#[tokio::test]
async fn a_pull_request_follows_the_runs_that_its_outputs_cause_in_dependents() {
    let flow = chain().await;
    // An unapplied change, so that every plan of `db` needs approval and changes an output.
    flow.push(MAIN, "db/outputs.tf", 1).await;
    flow.settle().await;
    let number = flow.open("subnet", "net/outputs.tf").await;
    flow.settle().await;
    assert_says(flow.comment(number).await.body, "- `db`: will be planned after the apply");

    flow.merge(number).await;
    flow.approve("net").await;
    flow.settle().await;
    assert_eq!(flow.last("db").await, "dependency apply awaiting_approval");
    let comment = flow.comment(number).await.body;
    assert_says(&comment, "; dependents: 1 awaiting approval");
    assert_says(&comment, &run_path(&flow.latest("db").await));
    assert_says(&comment, "**Next:** Review `db` (dependent). To apply");
    assert_eq!(flow.verdict(MAIN, "apply").await.0, Pending);

    flow.approve("db").await;
    flow.fail_apply(false).await;
    flow.settle().await;
    assert_says(flow.comment(number).await.body, "**Next:** The run of `db` (dependent) did not succeed");
    assert_eq!(flow.verdict(MAIN, "apply").await.0, Failure);

    flow.trigger("db", "apply").await;
    flow.settle().await;
    flow.approve("db").await;
    flow.settle().await;
    let comment = flow.comment(number).await.body;
    for phrase in ["- `db`: [applied](", "- `app`: [unchanged](", "Nothing left to do"] {
        assert_says(&comment, phrase);
    }
    assert_eq!(flow.verdict(MAIN, "apply").await.0, Success);
}

#[tokio::test]
async fn after_an_upstream_failure_an_apply_of_its_new_tracked_branch_releases_a_run() {
    const SWITCH: &str = "WITH net AS (UPDATE workspaces SET repo_ref = 'trunk' WHERE name = 'net' RETURNING id) SELECT count(*) FROM net";
    let flow = chain().await;
    for path in ["net/vpc.tf", "db/users.tf"] {
        flow.push(MAIN, path, 1).await;
    }
    flow.push("trunk", "README.md", 1).await;
    flow.settle().await;
    flow.ok("POST", &format!("{}/cancel", run_path(&flow.latest("net").await)), json!({})).await;
    assert_eq!(flow.count(SWITCH).await, 1);

    flow.trigger("net", "apply").await;
    flow.drain().await;
    flow.approve("net").await;
    flow.drain().await;
    assert_eq!(flow.history("db").await, ["push apply awaiting_approval"]);
}

#[tokio::test]
async fn the_run_of_an_excluded_unit_is_cancelled_and_holds_no_dependent() {
    let flow = chain().await;
    flow.ok("PUT", &format!("{}/backend", flow.workspace("net")), json!({ "wrapper": "terragrunt" })).await;
    for path in ["db/rds.tf", "net/vpc.tf"] {
        flow.push(MAIN, path, 1).await;
    }
    flow.receive().await;

    let executor = FakeExecutor::start(&flow.plane).await;
    executor.report_notices(&[Notice::warning(UNIT_EXCLUDED, "Skipped")]).await;
    executor.fail("permanent", "the unit is excluded").await;
    flow.settle().await;

    let skipped = flow.latest("net").await;
    assert_eq!([&skipped["status"], &skipped["error"]], ["cancelled", "the unit is excluded"]);
    assert_eq!(flow.last("db").await, "push apply awaiting_approval");
}
