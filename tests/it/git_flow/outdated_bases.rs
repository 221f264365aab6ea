//! The apply of a pull request never undoes a change that reached the target branch after its base.

use http::Method;
use plumbline_core::formats::notices::{Notice, OUTDATED_BASE_CODE};
use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::Pending;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::forges::{BOB, Host as _, MAIN, Verdict};
use serde_json::{Value, json};

use super::harness::{Flow, assert_says, run_path};

impl Flow {
    /// `net` is applied before merging, and Bob is an operator.
    async fn applying_first() -> Self {
        let flow = Self::github().await;
        flow.link(BOB, Role::Operator).await;
        flow.configure("net", json!({ "apply_mode": "before_merge" })).await;
        flow
    }

    /// Opens a planned and reviewed pull request that adds `net/NAME.tf`.
    async fn reviewed(&self, name: &str) -> i64 {
        let number = self.open(name, &format!("net/{name}.tf")).await;
        self.forge.review(BOB, number, Verdict::Approve).await;
        self.settle().await;
        number
    }

    /// Posts `plumb apply`, and starts no executor. Returns the API path of the apply run.
    async fn queue_apply(&self, number: i64) -> String {
        self.forge.comment(BOB, number, &format!("plumb apply {}", self.code(number).await)).await;
        self.receive().await;
        assert_eq!(self.last("net").await, "pull_request apply pending");
        run_path(&self.latest("net").await)
    }

    /// Plans the queued apply run, and lets its approval carry over.
    async fn plan_and_carry_over(&self, run: &str) {
        assert!(self.execute().await);
        self.work().await;
        assert_eq!(self.get(run).await["status"], "applying");
    }
}

#[tokio::test]
async fn an_apply_that_waits_for_a_hold_is_superseded_by_the_holders_merge() {
    let flow = Flow::applying_first().await;
    let first = flow.reviewed("a").await;
    flow.command(BOB, first, "apply").await;
    let second = flow.reviewed("b").await;
    let comment = flow.comment(second).await.body;
    assert_says(&comment, "1 to add, 1 to destroy");
    assert_eq!(comment.matches(&format!("would undo #{first}")).count(), 1, "{comment}");
    assert!(!comment.contains("plumb apply"), "{comment}");
    let plan = run_path(&flow.latest("net").await);
    assert_eq!(flow.get(&plan).await["notices"][0]["code"], "outdated_base");
    let queued = flow.queue_apply(second).await;

    flow.merge(first).await;

    assert_eq!(flow.get(&queued).await["status_reason"], "superseded");
    assert_eq!((flow.applied(), flow.holder("net").await), (vec!["net/a.tf=1".to_owned()], Value::Null));
    assert_eq!(flow.status(&flow.forge.tip("b").await, "apply").await, Some(Pending));
    assert_says(flow.comment(second).await.body, "its inputs have changed on the target branch");
    for path in [format!("{queued}/repeat"), format!("{plan}/promote")] {
        assert_says(flow.refused("POST", &path, json!({})).await, "belongs to a pull request");
    }

    flow.poll().await;
    flow.follow(second, "apply").await;
    assert_eq!(flow.applied(), ["net/a.tf=1", "net/b.tf=1"]);
}

#[tokio::test]
async fn a_changed_input_supersedes_an_apply_at_every_stage_before_it_begins() {
    for stage in ["pending", "awaiting_approval", "applying"] {
        let flow = Flow::applying_first().await;
        let run = flow.queue_apply(flow.reviewed("b").await).await;
        match stage {
            "awaiting_approval" => {
                flow.add_rule("net", json!({ "approvers_min": 2 })).await;
                flow.drain().await;
            }
            "applying" => flow.plan_and_carry_over(&run).await,
            _ => {}
        }
        flow.push(MAIN, "README.md", 1).await;
        flow.receive().await;
        assert_eq!(flow.get(&run).await["status"], stage);

        flow.push(MAIN, "modules/tags/main.tf", 2).await;
        flow.settle().await;

        assert_eq!(flow.get(&run).await["status_reason"], "superseded", "{stage}");
        assert_eq!(flow.last("net").await, "push apply awaiting_approval", "{stage}");
        assert_eq!((flow.applied().len(), flow.holder("net").await), (0, Value::Null), "{stage}");
    }
}

#[tokio::test]
async fn an_apply_whose_executor_finds_the_base_outdated_is_superseded_and_ends_its_hold() {
    let flow = Flow::applying_first().await;
    let number = flow.reviewed("b").await;
    let run = flow.queue_apply(number).await;
    flow.plan_and_carry_over(&run).await;

    let executor = Box::pin(FakeExecutor::start(&flow.plane)).await;
    let bundle = &executor.bundle;
    assert!(bundle.merge.is_some() && bundle.effect.is_some() && !bundle.source.credentials.is_empty());
    executor.report_notices(&[Notice::error(OUTDATED_BASE_CODE, "Any words")]).await;
    let failure = json!({ "kind": "permanent", "error": "Any words", "is_state_whole": false });
    assert!(executor.call(Method::POST, "fail", failure).await.0.is_success());
    flow.settle().await;

    assert_eq!(flow.get(&run).await["status_reason"], "superseded");
    assert_eq!(flow.holder("net").await, Value::Null);
    assert_says(flow.comment(number).await.body, "\nplumb plan\n");
    let overview = flow.get("overview").await;
    assert_eq!([&overview["failed"]["total"], &overview["attention"]["total"]], [0, 0], "{overview}");
}

#[tokio::test]
async fn an_apply_command_is_refused_if_a_push_is_handled_while_its_base_is_read() {
    let flow = Flow::applying_first().await;
    let number = flow.reviewed("b").await;
    flow.forge.comment(BOB, number, &format!("plumb apply {}", flow.code(number).await)).await;
    flow.deliver(&flow.outbox()).await;
    let sync = flow.claim().await.unwrap();
    let observed = flow.observe(&sync).await.unwrap();
    flow.push(MAIN, "net/a.tf", 1).await;
    flow.deliver(&flow.outbox()).await;
    let push = flow.claim().await.unwrap();
    flow.complete(&push, flow.observe(&push).await.unwrap()).await.unwrap();

    flow.complete(&sync, observed).await.unwrap();
    flow.settle().await;

    assert_says(flow.comment(number).await.body, "the target branch has just changed");
    assert_eq!(flow.history("net").await, ["pull_request plan planned", "push apply awaiting_approval"]);
}

#[tokio::test]
async fn a_push_run_that_waited_for_a_hold_never_starts_at_a_commit_without_the_pull_request() {
    for is_merge_seen in [true, false] {
        let flow = Flow::applying_first().await;
        let number = flow.reviewed("a").await;
        flow.command(BOB, number, "apply").await;
        flow.push(MAIN, "net/other.tf", 1).await;
        flow.settle().await;
        assert_eq!(flow.last("net").await, "push apply pending");
        let older = run_path(&flow.latest("net").await);

        if is_merge_seen {
            flow.merge(number).await;
        } else {
            flow.configure("net", json!({ "webhook_enabled": false })).await;
            flow.settle().await;
        }

        assert_eq!(flow.get(&older).await["status_reason"], "superseded");
        assert_eq!(flow.holder("net").await, Value::Null);
    }
}
