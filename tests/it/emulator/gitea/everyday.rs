//! Pull requests that leave the normal flow, on a branch that requires the `plan` status.

use http::Method;
use plumbline_core::targets::forges::StatusState;
use plumbline_test_support::forges::gitea::Gitea;
use plumbline_test_support::forges::{
    ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull, SeenComment, Verdict,
};
use serde_json::{Value, json};

use super::{Flow, plan_code};

const CONTEXT: &str = "plumbline/default/plan";
const OUTPUT: &str = "output \"subnet\" {\n  value = \"s-1\"\n}\n";

#[tokio::test]
async fn on_a_real_gitea_branch_protection_admits_only_what_was_planned_or_deferred() {
    let Some(gitea) = Gitea::start().await else { return };
    let mut flow = Flow::connect(&gitea).await;
    let protection =
        json!({ "rule_name": MAIN, "enable_status_check": true, "status_check_contexts": [CONTEXT] });
    assert_eq!(flow.post(&gitea, "branch_protections", &protection).await, 201);

    Box::pin(share_a_failing_head(&mut flow, &gitea)).await;
    let merge = Box::pin(queue_behind_a_hold(&mut flow)).await;
    Box::pin(close_after_applying(&flow, &merge)).await;
    Box::pin(add_a_reader_of_a_new_output(&mut flow)).await;
    Box::pin(move_a_directory(&mut flow)).await;

    assert_eq!(flow.list("plumb task list --status dead").await, Vec::<Value>::new());
    flow.terminal.emulator.stop().await.unwrap();
}

#[tokio::test]
async fn on_a_real_gitea_a_rule_turns_a_new_directory_into_a_workspace_that_follows_the_files_it_reads() {
    let Some(gitea) = Gitea::start().await else { return };
    let mut flow = Flow::connect(&gitea).await;
    let protection =
        json!({ "rule_name": MAIN, "enable_status_check": true, "status_check_contexts": [CONTEXT] });
    assert_eq!(flow.post(&gitea, "branch_protections", &protection).await, 201);

    Box::pin(add_a_directory_under_a_rule(&mut flow, &gitea)).await;
    Box::pin(change_a_file_that_is_read_by_path(&mut flow)).await;

    assert_eq!(flow.list("plumb task list --status dead").await, Vec::<Value>::new());
    flow.terminal.emulator.stop().await.unwrap();
}

async fn add_a_directory_under_a_rule(flow: &mut Flow<'_>, gitea: &Gitea) {
    let code = "resource \"terraform_data\" \"policy\" {\n  input = file(\"${path.module}/../../policies/read.json\")\n}\n";
    let files = [("prod/iam/main.tf", Some(code)), ("policies/read.json", Some("{}"))];
    let head = flow.repository.commit(ALICE, "iam", &files).await;
    flow.number = flow.repository.open(NewPull::of("iam")).await;
    flow.comment_with(&["| planned", "**new stack** in `prod/iam`", "has no credentials"]).await;

    flow.terminal.ok("plumb variable-set create defaults").await;
    flow.terminal
        .ok("plumb repo rule set prod --environment dev --variable-set defaults --tag team=iam")
        .await;
    let rules = flow.terminal.ok("plumb repo rule list").await.stdout;
    assert!(rules.contains("defaults") && rules.contains("team=iam"), "{rules}");
    flow.comment_with(&["| planned", "environment `dev`", "terraform_data.policy"]).await;

    flow.repository.close(flow.number).await;
    flow.comment_with(&["Closed without merging"]).await;
    assert_eq!(flow.list("plumb run list").await, Vec::<Value>::new());

    let path = format!("pulls/{}", flow.number);
    assert_eq!(flow.call(gitea, Method::PATCH, &path, &json!({ "state": "open" })).await, 201);
    let comment = flow.comment_with(&["| planned", "terraform_data.policy"]).await;
    let link = flow.terminal.ok(&format!("plumb git-host link 127.0.0.1 {BOB}")).await.stdout;
    flow.repository.comment(BOB, flow.number, link.trim()).await;
    flow.comment_with(&["Your account is linked."]).await;
    flow.approve(&comment).await;
    flow.comment_with(&["Merge to apply the approved plans."]).await;
    flow.wait_for_success(&head, "plan", "1 planned").await;
    assert_eq!(flow.list("plumb workspace list").await.len(), 1);

    flow.repository.merge(ALICE, flow.number, MergeStyle::Commit).await;
    flow.comment_with(&["1 applied", "`bob`"]).await;
    assert_eq!(flow.terminal.json("plumb workspace show prod-iam").await["tags"], json!({ "team": "iam" }));
}

async fn change_a_file_that_is_read_by_path(flow: &mut Flow<'_>) {
    let head = flow.repository.commit(ALICE, "policy", &[("policies/read.json", Some("[]"))]).await;
    flow.number = flow.repository.open(NewPull::of("policy")).await;
    flow.comment_with(&["| planned", "prod-iam", "terraform_data.policy"]).await;
    flow.wait_for_success(&head, "plan", "1 planned").await;
    let merge = flow.repository.merge(ALICE, flow.number, MergeStyle::Squash).await;
    flow.run_of(&merge, "awaiting_approval").await;
}

async fn share_a_failing_head(flow: &mut Flow<'_>, gitea: &Gitea) {
    flow.repository.commit(ALICE, "release", &[("docs/release.md", Some("Notes"))]).await;
    let code = "resource \"terraform_data\" \"x\" { input = var.sizee }\n";
    let head = flow.repository.commit(ALICE, "x", &[("app/x.tf", Some(code))]).await;
    let failing = flow.repository.open(NewPull::of("x")).await;
    flow.number = failing;
    flow.comment_with(&["1 failed", "Reference to undeclared input variable", "app/x.tf:1"]).await;

    flow.number = flow.repository.open(NewPull { base: "release", ..NewPull::of("x") }).await;
    let link = flow.terminal.ok(&format!("plumb git-host link 127.0.0.1 {BOB}")).await.stdout;
    let command = flow.repository.comment(BOB, flow.number, link.trim()).await;
    // A report reacts after it has written the statuses.
    flow.wait("a reaction", async || flow.repository.reactions(command).await.pop()).await;

    flow.number = failing;
    flow.expect_blocked(gitea, &head, StatusState::Failure).await;
    flow.repository.close(failing).await;
}

/// Returns the merge commit of the first pull request, and leaves the second one open.
async fn queue_behind_a_hold(flow: &mut Flow<'_>) -> String {
    flow.terminal.ok("plumb workspace git app --apply-mode before-merge").await;
    flow.add_resource("a", "a").await;
    let first = flow.repository.open(NewPull::of("a")).await;
    flow.number = first;
    flow.apply(&flow.comment_with(&["| planned"]).await).await;
    flow.comment_with(&["applied (held)"]).await;

    flow.add_resource("b", "b").await;
    flow.number = flow.repository.open(NewPull::of("b")).await;
    let warning = format!("would undo #{first}");
    flow.apply(&flow.comment_with(&["| planned", "1 to destroy", &warning]).await).await;
    flow.comment_with(&["1 waiting"]).await;

    let merge = flow.repository.merge(ALICE, first, MergeStyle::Commit).await;
    flow.wait_for_success(&merge, "apply", "1 unchanged").await;
    merge
}

async fn close_after_applying(flow: &Flow<'_>, tip: &str) {
    flow.apply(&flow.comment_with(&["| planned", ": 1 to add\n"]).await).await;
    flow.comment_with(&["applied (held)"]).await;

    flow.repository.close(flow.number).await;
    let revert = flow.run_of(tip, "awaiting_approval").await;
    flow.comment_with(&["the change is still deployed", &revert]).await;
    flow.terminal.ok(&format!("plumb approve {revert} --yes")).await;
    flow.comment_with(&["1 reverted"]).await;
    flow.terminal.ok("plumb workspace git app --apply-mode after-merge").await;
}

async fn add_a_reader_of_a_new_output(flow: &mut Flow<'_>) {
    let backend = flow.terminal.ok("plumb backend-config app").await.stdout;
    let address = backend.split('"').find(|text| text.contains("/api/v1/state/")).expect(&backend);
    let reader = format!(
        "data \"terraform_remote_state\" \"app\" {{\n  backend = \"http\"\n  config = {{ address = \"{address}\" }}\n}}\n\
         resource \"terraform_data\" \"db\" {{\n  input = data.terraform_remote_state.app.outputs.subnet\n}}\n"
    );
    let files = [("app/outputs.tf", Some(OUTPUT)), ("db/main.tf", Some(reader.as_str()))];
    let head = flow.repository.commit(ALICE, "db", &files).await;
    let url = flow.repository.url();
    flow.terminal
        .ok(&format!(
            "plumb workspace create db --environment dev --repo-url {url} --repo-ref {MAIN} --dir db"
        ))
        .await;
    flow.terminal.ok("plumb workspace git db --enable --depends-on app").await;
    flow.terminal.ok("plumb workspace share-state app --with db").await;
    flow.number = flow.repository.open(NewPull::of("db")).await;
    flow.wait_for_success(&head, "plan", "1 deferred, 1 planned").await;

    flow.repository.merge(ALICE, flow.number, MergeStyle::Commit).await;
    flow.approve(&flow.comment_with(&["1 awaiting approval, 1 waiting"]).await).await;
    flow.approve(&flow.comment_with(&["1 awaiting approval, 1 applied"]).await).await;
    flow.comment_with(&["2 applied"]).await;
}

async fn move_a_directory(flow: &mut Flow<'_>) {
    let files = [
        ("app/size.tf", None),
        ("app/a.tf", None),
        ("app/outputs.tf", None),
        ("web/main.tf", Some("resource \"terraform_data\" \"a\" {\n  input = \"small\"\n}\n")),
        ("web/outputs.tf", Some(OUTPUT)),
    ];
    let head = flow.repository.commit(ALICE, "move", &files).await;
    flow.number = flow.repository.open(NewPull::of("move")).await;
    flow.comment_with(&["1 moved", "from `app` to `web`"]).await;
    flow.wait_for_success(&head, "plan", "1 moved").await;
    flow.repository.merge(ALICE, flow.number, MergeStyle::Commit).await;
}

impl Flow<'_> {
    /// Reviews the pull request and applies the plan in a comment.
    async fn apply(&self, comment: &SeenComment) {
        self.repository.review(BOB, self.number, Verdict::Approve).await;
        self.repository.comment(BOB, self.number, &format!("plumb apply {}", plan_code(comment))).await;
    }

    /// Waits for a state of the required status, with which Gitea must refuse the merge.
    async fn expect_blocked(&self, gitea: &Gitea, head: &str, state: StatusState) {
        let probe = async || {
            let statuses = self.repository.statuses(head).await;
            statuses.into_iter().find(|one| one.context == CONTEXT && one.state == state)
        };
        self.wait(&format!("{CONTEXT} to be {state:?} on {head}"), probe).await;
        let path = format!("pulls/{}/merge", self.number);
        assert_eq!(self.post(gitea, &path, &json!({ "Do": "merge" })).await, 405);
    }

    async fn post(&self, gitea: &Gitea, path: &str, body: &Value) -> u16 {
        self.call(gitea, Method::POST, path, body).await
    }

    /// Calls the repository's API as Alice, and returns the HTTP status.
    async fn call(&self, gitea: &Gitea, method: Method, path: &str, body: &Value) -> u16 {
        let url =
            self.repository.url().replace("/acme/infra.git", &format!("/api/v1/repos/acme/infra/{path}"));
        let client = reqwest::Client::builder().no_proxy().tls_certs_only([]).build().unwrap();
        client
            .request(method, url)
            .bearer_auth(gitea.token(ALICE).await)
            .json(body)
            .send()
            .await
            .unwrap()
            .status()
            .as_u16()
    }
}
