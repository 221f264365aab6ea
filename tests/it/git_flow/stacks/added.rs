//! New directories, environments and Atlantis projects.

use plumbline_core::delivery::runs::service::find_branch;
use plumbline_core::targets::forges::StatusState::{Failure, Pending, Success};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull};
use serde_json::json;

use super::{ADMIN, MODES};
use crate::git_flow::forge::next_in;
use crate::git_flow::harness::{Flow, assert_says};

const QUEUE: [(&str, Option<&str>); 1] =
    [("queue/main.tf", Some("resource \"terraform_data\" \"queue\" {}\n"))];
pub(super) const KEYED: Option<&str> =
    Some("terraform {\n backend \"s3\" {\n bucket = \"b\"\n key = \"queue\"\n }\n}\n");
const PARTIAL: &str = "terraform {\n  backend \"http\" {}\n}\nvariable \"cidr\" {}\n";

impl Flow {
    /// Imports `api`, whose environments `qa` and `prod` keep their backends.
    pub(super) async fn import_api(&mut self, mode: &str) {
        let files = [
            ("api/main.tf", PARTIAL),
            ("api/env/common.tfvars", "cidr = 1"),
            ("api/env/qa.tfvars", "cidr = 2"),
            ("api/env/prod.tfvars", "cidr = 3"),
            ("api/backends/qa.tfbackend", "address = \"https://states.test/qa\""),
            ("api/backends/prod.tfbackend", "address = \"https://states.test/prod\""),
        ];
        self.forge.commit(ALICE, MAIN, &files.map(|(path, text)| (path, Some(text)))).await;
        self.ok(
            "POST",
            "workspaces/import",
            json!({ "repo_url": self.forge.url(), "ref": MAIN, "keep_backend": true }),
        )
        .await;
        self.settle().await;
        for name in ["api-qa", "api-prod"] {
            self.find(name).await;
            self.configure(name, json!({ "webhook_enabled": true, "apply_mode": mode })).await;
            self.ok(
                "POST",
                &format!("{}/backend/accept", self.workspace(name)),
                json!({ "start_empty": true }),
            )
            .await;
            self.trigger(name, "apply").await;
            self.settle().await;
            self.approve(name).await;
        }
        self.settle().await;
    }

    /// Lets the test use a listed workspace by its name.
    async fn find(&mut self, name: &'static str) {
        let found = self.list("workspaces").await.into_iter().find(|one| one["name"] == name);
        self.workspaces.insert(name, found.unwrap()["id"].as_str().unwrap().to_owned());
    }
}

#[tokio::test]
async fn a_new_environment_gets_the_settings_of_an_import_and_its_approval_accepts_its_empty_state() {
    for mode in MODES {
        let mut flow = Flow::in_mode("plan_only").await;
        flow.import_api(mode).await;
        let files = [
            ("api/env/staging.tfvars", Some("cidr = 4")),
            ("api/backends/staging.tfbackend", Some("address = \"https://states.test/staging\"")),
        ];
        let number = flow.propose("staging", &files).await;
        let comment = flow.comment(number).await.body;
        assert_says(
            &comment,
            "`env/common.tfvars`, `env/staging.tfvars`; backend configuration `backends/staging.tfbackend`",
        );
        assert_says(&comment, "Approving this plan accepts the stack as new");
        flow.accept(number, mode).await;

        let other = flow.propose("other", &[("api/more.tf", Some("locals {}"))]).await;
        assert!(!flow.comment(other).await.body.contains("staging"));
        let commit = flow.merge(number).await;
        assert_eq!(flow.status(&commit, "apply").await, Some(Success), "{}", flow.comment(number).await.body);
        assert_eq!(flow.applied().len(), 3);
        assert!(!flow.comment(number).await.body.contains("has no state yet"));
        flow.find("api-staging").await;
        assert_eq!(flow.get(&format!("{}/git", flow.workspace("api-staging"))).await["apply_mode"], mode);
    }
}

#[tokio::test]
async fn only_an_admin_gives_a_new_stack_secrets() {
    let flow = Flow::in_mode("after_merge").await;
    flow.ok("POST", "variables", json!({ "key": "token", "value": "planted-secret", "is_secret": true }))
        .await;
    flow.ok("POST", "variables", json!({ "key": "size", "value": "1" })).await;
    let set = flow.ok("POST", "variable-sets", json!({ "name": "db" })).await;
    let path = format!("variable-sets/{}/variables", set["id"].as_str().unwrap());
    flow.ok("POST", &path, json!({ "key": "password", "value": "planted-password", "is_secret": true }))
        .await;
    flow.ok("PUT", &path.replace("/variables", &format!("/{}", flow.workspace("db"))), json!({})).await;
    flow.configure("net", json!({ "webhook_enabled": false })).await;
    let given = "SELECT jsonb_array_length(pinned_variables)::bigint FROM runs ORDER BY id DESC LIMIT 1";

    let number = flow.propose("queue", &[("prod/queue/main.tf", QUEUE[0].1)]).await;
    assert_says(flow.comment(number).await.body, "environment `prod` (a guess)");
    for (login, options, reply) in [
        (BOB, "", "Only an admin"),
        (ADMIN, "--like net", "exactly one workspace that runs from"),
        (ADMIN, "--like db", "Add `--environment ENVIRONMENT`"),
    ] {
        assert_says(flow.say(login, number, &format!("plumb confirm -w queue {options}")).await, reply);
        assert_eq!(flow.count(given).await, 1);
    }
    let comment = flow.say(ADMIN, number, "plumb confirm -w queue --like db --environment dev").await;
    assert!(comment.contains("environment `dev`") && !comment.contains("no credentials"), "{comment}");
    assert_eq!(flow.count(given).await, 3);

    flow.push("queue", "prod/queue/more.tf", 1).await;
    flow.settle().await;
    assert_eq!(flow.count(given).await, 3);
    flow.push("queue", "prod/second/main.tf", 1).await;
    flow.merge(number).await;
    let second =
        "SELECT count(*) FROM workspaces WHERE name = 'second' AND is_unconfirmed AND selector_name = '*'";
    assert_eq!(flow.count(second).await, 1);
    assert_says(flow.say(ADMIN, number, "plumb confirm -w second").await, "2 awaiting approval");
    assert_eq!(flow.count(given).await, 2);
}

#[tokio::test]
async fn an_edit_of_atlantis_yaml_adds_a_project_and_changes_another_at_the_merge() {
    let flow = Flow::in_mode("after_merge").await;
    let before =
        "version: 3\nprojects:\n- {name: app, dir: app}\n- {name: net, dir: net}\n- {name: db, dir: db}\n";
    flow.forge.commit(ALICE, MAIN, &[("atlantis.yaml", Some(before))]).await;
    let after = before.replace("dir: app", "dir: app, terraform_version: v1.11.4")
        + "- {name: db-eu, dir: db, workspace: eu}\n";
    let number = flow.propose("projects", &[("atlantis.yaml", Some(&after))]).await;
    let comment = flow.comment(number).await.body;
    assert_says(&comment, "`app` gets **new settings** from the merge: tool version `1.11.4`");
    assert_says(&comment, "Terraform workspace `eu`");
    assert!(!comment.contains("moved"), "{comment}");
    assert!(flow.get(&flow.workspace("app")).await["tool_version"].is_null());

    flow.accept(number, "after_merge").await;
    flow.merge(number).await;
    assert_eq!(flow.get(&flow.workspace("app")).await["tool_version"], "1.11.4");
    assert_eq!(flow.last("app").await, "push apply no_changes");
    assert_eq!(flow.workspace_names().await, ["app", "db", "net", "db-eu"]);
    assert_eq!(flow.applied(), ["db/main.tf=1"]);
}

#[tokio::test]
async fn a_workspace_follows_the_values_of_its_workflow_and_outlives_its_project() {
    let flow = Flow::in_mode("after_merge").await;
    let config = |app: &str, tier: &str| {
        format!(
            "version: 3\nprojects: [{{name: net, dir: net}}, {app}]\n\
             workflows: {{gold: {{plan: {{steps: [init, {{plan: {{extra_args: [-var, tier={tier}]}}}}]}}}}}}\n"
        )
    };
    let app = "{name: app, dir: app, workflow: gold}";
    flow.forge.commit(ALICE, MAIN, &[("atlantis.yaml", Some(&config(app, "gold")))]).await;
    let number = flow.propose("silver", &[("atlantis.yaml", Some(&config(app, "silver")))]).await;
    assert_says(flow.comment(number).await.body, "the values of its Atlantis workflow");
    flow.merge(number).await;
    let linked = "SELECT count(*) FROM workspaces
                  WHERE atlantis_project ->> 'workflow' = 'gold' AND trigger_paths = '{atlantis.yaml}' AND webhook_enabled";
    assert_eq!(flow.count(linked).await, 1);

    let number = flow.propose("leave", &[("atlantis.yaml", Some(&config("", "silver")))]).await;

    let comment = flow.comment(number).await.body;
    assert_says(&comment, "`app`: it is no longer a project, but its workspace stays managed");
    assert!(!comment.contains("**removed**"), "{comment}");
    flow.merge(number).await;
    assert_eq!(flow.count(linked).await, 1);
}

#[tokio::test]
async fn a_push_that_gives_a_project_its_first_values_starts_only_that_projects_run() {
    let flow = Flow::in_mode("after_merge").await;
    let config = |workflow: &str| {
        format!(
            "version: 3\nprojects: [{{name: net, dir: net}}, {{name: app, dir: app, {workflow}}}]\n\
             workflows: {{gold: {{plan: {{steps: [init, {{plan: {{extra_args: [-var, tier=gold]}}}}]}}}}}}\n"
        )
    };
    let link = "UPDATE workspaces SET atlantis_project =
                    jsonb_build_object('name', name, 'workspace', 'default', 'branch', repo_ref)";
    flow.plane.db().conn().await.unwrap().batch(link).await.unwrap();
    let runs = "SELECT count(*) FROM runs";
    flow.forge.commit(ALICE, MAIN, &[("atlantis.yaml", Some(&config("")))]).await;
    flow.poll().await;
    assert_eq!(flow.count(runs).await, 0);

    flow.forge.commit(ALICE, MAIN, &[("atlantis.yaml", Some(&config("workflow: gold")))]).await;
    flow.poll().await;
    flow.poll().await;

    let linked = "SELECT count(*) FROM runs r JOIN workspaces w ON w.id = r.workspace_id
                  WHERE w.name = 'app' AND atlantis_project ->> 'workflow' = 'gold' AND trigger_paths = '{atlantis.yaml}'";
    assert_eq!((flow.count(runs).await, flow.count(linked).await), (1, 1));
    let audited = "SELECT count(*) FROM audit_entries WHERE details::text LIKE '%atlantis_workflow%'";
    assert_eq!(flow.count(audited).await, 1);
}

#[tokio::test]
async fn the_comment_has_the_import_warnings_of_new_and_edited_atlantis_projects_only() {
    let flow = Flow::in_mode("after_merge").await;
    let before = "version: 3\nautomerge: true\ncolor: red\nprojects:\n- {name: app, dir: app, workflow: gold}\n\
                  - {name: net, dir: net, apply_requirements: [approved], owner: ada}\n\
                  - {name: db, dir: db, workflow: gold}\n\
                  workflows:\n  gold: {plan: {steps: [init, {plan: {extra_args: [-target, module.gold]}}]}}\n";
    flow.forge.commit(ALICE, MAIN, &[("atlantis.yaml", Some(before))]).await;
    flow.configure("db", json!({ "webhook_enabled": false })).await;
    let listed = async |number| {
        let comment = flow.comment(number).await.body;
        let list = comment.split_once("**Check these Atlantis settings:**\n\n").map(|(_, rest)| rest);
        list.map(|rest| rest.split("\n\n").next().unwrap().to_owned())
    };
    let warning = "workflow `gold` passes `-target`, which is not translated.";

    let added = before.replace("projects:\n", "projects:\n- {name: invoices, dir: queue, workflow: gold}\n");
    let added = format!("# Every line moves.\n{added}");
    let number = flow.propose("invoices", &[("atlantis.yaml", Some(&added)), QUEUE[0]]).await;
    assert_eq!(listed(number).await, Some(format!("- `invoices`: {warning}")));

    let edited = before.replace("module.gold", "module.silver") + "parallel_plan: false\n";
    let number = flow.propose("silver", &[("atlantis.yaml", Some(&edited))]).await;
    let of_file = "- `atlantis.yaml`: `parallel_plan` is not translated: workspaces plan in parallel.";
    assert_eq!(listed(number).await, Some(format!("{of_file}\n- `app`: {warning}")));
    let comment = flow.comment(number).await.body;
    assert!(!comment.contains("silver"), "{comment}");

    flow.forge.commit(ALICE, "silver", &[("atlantis.yaml", Some(&format!("# Reverted.\n{before}")))]).await;
    flow.poll().await;
    assert_eq!(listed(number).await, None);

    let moved = before.replace("dir: app, workflow: gold", "dir: app, workflow: gold, branch: /release/");
    let number = flow.propose("release", &[("atlantis.yaml", Some(&moved))]).await;
    assert_says(listed(number).await.unwrap(), "- `app`: `branch` no longer matches this branch");
}

#[tokio::test]
async fn a_stack_that_was_applied_and_then_abandoned_is_destroyed_by_comment() {
    let flow = Flow::in_mode("before_merge").await;
    let (number, rival) = (
        flow.propose("queue", &QUEUE).await,
        flow.propose("rival", &[("queue/a.tf", Some("locals {}"))]).await,
    );
    flow.accept(number, "before_merge").await;
    assert_says(flow.command(BOB, rival, "apply").await, "the workspace queue already has this directory");

    flow.forge.close(number).await;
    flow.settle().await;
    assert_eq!(flow.verdict("queue", "apply").await.0, Failure);
    flow.forge.reopen(number);
    flow.settle().await;
    assert_says(flow.comment(number).await.body, "`queue` is a **new stack**");
    flow.forge.close(number).await;
    flow.poll().await;
    assert_eq!(flow.applied().len(), 1);

    flow.follow(number, "destroy").await;
    assert_says(flow.follow(number, "approve").await, "Its resources are destroyed");
    flow.poll().await;
    assert_eq!((flow.applied().len(), flow.workspace_names().await.len()), (2, 3));
    assert_says(next_in(&flow.say(BOB, rival, "plumb plan").await), "plumb apply");
}

#[tokio::test]
async fn the_destroy_of_unmerged_code_does_not_claim_the_target_branch() {
    for (is_merged, is_by_comment) in [(false, false), (false, true), (true, false)] {
        let mut flow = Flow::in_mode("before_merge").await;
        let number = flow.propose("queue", &QUEUE).await;
        flow.accept(number, "before_merge").await;
        flow.find("queue").await;
        if is_merged {
            flow.merge(number).await;
        } else {
            flow.forge.close(number).await;
            flow.settle().await;
        }
        if is_by_comment {
            flow.follow(number, "destroy").await;
        } else {
            flow.trigger("queue", "destroy").await;
        }

        let (run, unit) = (flow.latest("queue").await, flow.plane.unit("default").await);
        assert_eq!([&run["command"], &run["branch"]], ["destroy", MAIN]);
        let (conn, id) =
            (flow.plane.db().conn().await.unwrap(), serde_json::from_value(run["id"].clone()).unwrap());
        let claim = find_branch(&conn, unit, id).await.unwrap().unwrap();
        assert_eq!(claim, if is_merged { MAIN.to_owned() } else { format!("refs/pull/{number}/head") });
    }
}

#[tokio::test]
async fn an_accepted_stack_whose_apply_never_began_is_deleted_with_its_pull_request() {
    let flow = Flow::in_mode("before_merge").await;
    let number = flow.propose("queue", &QUEUE).await;
    flow.forge.comment(BOB, number, &format!("plumb apply {}", flow.code(number).await)).await;
    flow.receive().await;
    assert_eq!(flow.workspace_names().await.len(), 4);

    flow.forge.close(number).await;
    flow.settle().await;
    assert_eq!(flow.count("SELECT count(*) FROM workspaces").await, 3);
}

#[tokio::test]
async fn an_applied_stack_keeps_its_workspace_when_its_directory_and_its_repository_are_renamed() {
    let mut flow = Flow::in_mode("before_merge").await;
    flow.import_api("before_merge").await;
    let number = flow.propose("queue", &[("queue/main.tf", KEYED)]).await;
    flow.accept(number, "before_merge").await;
    flow.find("queue").await;

    let url = flow.forge.rename("platform/cloud").await;
    flow.forge.commit(ALICE, "queue", &[("queue/main.tf", None), ("jobs/main.tf", KEYED)]).await;
    flow.settle().await;
    let commit = flow.merge(number).await;

    assert_eq!(flow.status(&commit, "apply").await, Some(Success), "{}", flow.comment(number).await.body);
    let queue = flow.get(&flow.workspace("queue")).await;
    assert_eq!((&queue["tf_working_dir"], &queue["repo_url"]), (&json!("jobs"), &json!(url)));
    assert_eq!(flow.count("SELECT count(*) FROM workspaces").await, 6);
}

#[tokio::test]
async fn an_environment_that_an_edit_defines_is_proposed() {
    let unit =
        "remote_state {\n backend = \"s3\"\n config = { bucket = \"b\", key = get_env(\"STAGE\") }\n}\n";
    let sizes = "locals {\n sizes = { qa = 1, prod = 2 }\n size = local.sizes[KEY]\n}\n";
    let cases = [
        ("api/main.tf", sizes.replace("KEY", "terraform.workspace"), "staging = 3, prod"),
        ("api/terragrunt.hcl", sizes.replace("KEY", "get_env(\"STAGE\")") + unit, "staging = 3, prod"),
        (".github/workflows/deploy.yml", "matrix:\n  STAGE: [qa, prod]\n".to_owned(), "staging, prod"),
    ];
    for (path, text, edit) in cases {
        let mut flow = Flow::in_mode("after_merge").await;
        if !path.ends_with(".tf") {
            flow.forge
                .commit(ALICE, MAIN, &[("api/terragrunt.hcl", Some(unit)), ("api/main.tf", QUEUE[0].1)])
                .await;
        }
        flow.forge.commit(ALICE, MAIN, &[(path, Some(&text))]).await;
        flow.ok("POST", "workspaces/import", json!({ "repo_url": flow.forge.url(), "ref": MAIN })).await;
        flow.settle().await;
        flow.find("api-qa").await;
        flow.configure("api-qa", json!({ "webhook_enabled": true })).await;

        flow.forge.commit(ALICE, "staging", &[(path, Some(&text.replace("prod", edit)))]).await;
        let number = flow.forge.open(NewPull { is_draft: true, ..NewPull::of("staging") }).await;
        flow.settle().await;
        assert_says(flow.comment(number).await.body, "`api-staging` is a **new stack** in `api`");
    }
}

#[tokio::test]
async fn two_pull_requests_do_not_give_one_state_two_workspaces() {
    for is_simultaneous in [false, true] {
        let mut flow = Flow::in_mode("after_merge").await;
        flow.import_api("after_merge").await;
        let first = flow.propose("queue", &[("queue/main.tf", KEYED)]).await;
        let second = flow.propose("jobs", &[("jobs/main.tf", KEYED)]).await;
        flow.forge.merge(BOB, first, MergeStyle::Commit).await;
        if !is_simultaneous {
            flow.settle().await;
            assert_eq!(flow.verdict("jobs", "plan").await.0, Pending);
        }
        let commit = flow.merge(second).await;

        assert_says(flow.comment(second).await.body, "the same state as workspace queue");
        assert_eq!(flow.status(&commit, "apply").await, Some(Failure));
        assert_eq!(flow.count("SELECT count(*) FROM workspaces").await, 6);
    }
}

#[tokio::test]
async fn a_managed_stack_that_declares_a_backend_fails_before_the_merge() {
    let flow = Flow::in_mode("after_merge").await;
    let number = flow.propose("queue", &[("queue/main.tf", KEYED)]).await;

    assert_eq!(flow.verdict("queue", "plan").await.0, Failure);
    assert_says(next_in(&flow.comment(number).await.body), "Remove that from the code");
}

#[tokio::test]
async fn an_open_pull_request_lists_a_new_stack_that_uses_its_code() {
    for is_simultaneous in [false, true] {
        let flow = Flow::in_mode("after_merge").await;
        let caller = "provider \"aws\" {}\nmodule \"db\" { source = \"../db\" }\n";
        let added = flow.propose("queue", &[("queue/main.tf", Some(caller))]).await;
        let edited = flow.propose("users", &[("db/users.tf", Some("locals {}"))]).await;
        flow.follow(added, "approve").await;
        flow.forge.merge(BOB, added, MergeStyle::Commit).await;
        if is_simultaneous {
            flow.forge.merge(BOB, edited, MergeStyle::Commit).await;
        }
        flow.settle().await;

        assert_says(flow.comment(edited).await.body, "[`queue`]");
    }
}

#[tokio::test]
async fn a_simultaneous_merge_does_not_drop_the_approval_of_a_new_stack() {
    let flow = Flow::in_mode("after_merge").await;
    let added = flow.propose("queue", &QUEUE).await;
    let other = flow.propose("notes", &[("notes.txt", Some(""))]).await;
    flow.follow(added, "approve").await;
    flow.forge.merge(BOB, added, MergeStyle::Commit).await;
    flow.merge(other).await;

    assert_eq!(flow.applied().len(), 1, "{}", flow.comment(added).await.body);
}
