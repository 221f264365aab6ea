//! Workspaces: names, tables, documents, short tasks.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::{Value, json};

const ID: &str = "0190f3c2-0000-7000-8000-0000000000b1";
const OTHER: &str = "0190f3c2-0000-7000-8000-0000000000b2";
const TASK: &str = "0190f3c2-0000-7000-8000-0000000000c1";

fn workspace(id: &str, name: &str, environment: &str) -> Value {
    json!({ "id": id, "name": name, "environment": environment, "region": "eu-west-1", "aws_account_id": "global",
            "repo_url": "https://git.example.com/infra.git", "repo_ref": "main", "tf_working_dir": "stacks/web",
            "kind": "terraform", "tags": { "team": "web" }, "state_writes": "runs_only", "version": 7,
            "blocked": null, "updated_at": "2020-01-01T00:00:00Z" })
}

#[tokio::test]
async fn a_list_is_an_aligned_table_for_people_and_the_servers_document_for_scripts() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let page = json!({ "items": [workspace(ID, "web", "prod"), workspace(OTHER, "search-index", "dev")],
                       "next_cursor": OTHER });
    server.on("GET", "/workspaces", [Reply::json(&page)]);

    let table = plumb.run(&["workspace", "list", "--environment", "prod", "--tag", "team=web"]).await;
    let document = plumb.run(&["workspace", "list", "--json"]).await;

    let lines: Vec<&str> = table.stdout.lines().collect();
    assert_eq!(lines.len(), 3, "{table:?}");
    let column = lines[0].find("ENVIRONMENT").expect("a header");
    assert_eq!((&lines[1][column..column + 4], &lines[2][column..column + 3]), ("prod", "dev"));
    assert!(!table.stdout.contains('\u{1b}'), "no colours into a pipe");
    assert!(table.stderr.contains(&format!("--cursor {OTHER}")), "{table:?}");
    assert_eq!(server.asked("GET", "/workspaces")[0].query, "environment=prod&tag=team%3Aweb");
    assert_eq!(document.stdout, format!("{page}\n"), "byte for byte");
}

#[tokio::test]
async fn an_ambiguous_name_lists_the_candidates_and_starts_nothing() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let near = workspace("0190f3c2-0000-7000-8000-0000000000b3", "web-cache", "dev");
    let items = [workspace(ID, "web", "prod"), workspace(OTHER, "web", "dev"), near];
    server.on("GET", "/workspaces", [Reply::json(&json!({ "items": items }))]);

    let ran = plumb.run(&["run", "apply", "web"]).await;

    assert_eq!(ran.code, 1);
    assert!(ran.stderr.contains("2 workspaces are named `web`"), "{ran:?}");
    assert!(ran.stderr.contains(ID) && ran.stderr.contains(OTHER), "{ran:?}");
    assert!(!ran.stderr.contains("web-cache"), "{ran:?}");
    assert!(server.asked("POST", "/runs").is_empty());
}

#[tokio::test]
async fn an_unknown_name_suggests_similar_ones() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/workspaces", [Reply::json(&json!({ "items": [workspace(ID, "web-prod", "prod")] }))]);

    let ran = plumb.run(&["workspace", "show", "web"]).await;

    assert_eq!(ran.code, 1);
    assert!(ran.stderr.contains("did you mean") && ran.stderr.contains("web-prod"), "{ran:?}");
}

#[tokio::test]
async fn a_helm_workspace_is_shown_with_its_cluster_and_without_terraform_settings() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let mut shop = workspace(ID, "shop", "prod");
    shop["kind"] = json!("helm");
    shop["tool"] = json!("terraform");
    shop["cluster_id"] = json!(OTHER);
    server.on("GET", &format!("/workspaces/{ID}"), [Reply::json(&shop)]);
    let replies = [Reply::json(&json!({ "name": "eu-main" })), Reply::problem(403, "forbidden", "Denied.")];
    server.on("GET", &format!("/clusters/{OTHER}"), replies);

    for cluster in ["eu-main", OTHER] {
        let ran = plumb.run(&["workspace", "show", ID]).await;

        assert!(
            ran.stdout.lines().any(|line| line.starts_with("cluster") && line.ends_with(cluster)),
            "{ran:?}"
        );
        assert!(!ran.stdout.contains("terraform") && !ran.stdout.contains("state writes"), "{ran:?}");
    }
}

#[tokio::test]
async fn import_waits_for_its_task_and_prints_what_came_of_it() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("POST", "/workspaces/import", [Reply::status(202, &json!({ "task_id": TASK }))]);
    let task = |status: &str, result: Value| {
        Reply::json(&json!({ "id": TASK, "kind": "workspace_import", "status": status, "result": result }))
    };
    let result = json!({ "created": [{ "id": ID, "path": "stacks/web", "name": "web" }],
                         "skipped": [{ "path": "stacks/old", "reason": "exists already" }] });
    let path = format!("/tasks/{TASK}");
    server.on(
        "GET",
        &path,
        [task("queued", json!(null)), task("running", json!(null)), task("done", result)],
    );

    let mut command =
        plumb.command(&["workspace", "import", "https://git.example.com/infra.git", "--ref", "main"]);
    let ran = plumbline_test_support::cli::server::ran(
        command.env("PLUMB_GIT_TOKEN", "hush").output().await.expect("plumb ends"),
    );

    assert_eq!(ran.code, 0, "{ran:?}");
    assert!(ran.stdout.contains(ID) && ran.stdout.contains("stacks/web"), "{ran:?}");
    assert!(ran.stderr.contains("skipped stacks/old: exists already"), "{ran:?}");
    let asked = &server.asked("POST", "/workspaces/import")[0];
    let body = json!({ "repo_url": "https://git.example.com/infra.git", "ref": "main", "token": "hush" });
    assert_eq!(asked.body, body);
    assert!(!ran.stdout.contains("hush") && !ran.stderr.contains("hush"));
}

#[tokio::test]
async fn an_import_into_a_connected_repository_offers_the_opt_in_and_lists_what_is_not_translated() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("POST", "/workspaces/import", [Reply::status(202, &json!({ "task_id": TASK }))]);
    let created = json!([{ "id": ID, "name": "web", "tool_version": "1.5.7", "depends_on": ["db"] },
                         { "id": OTHER, "name": "db", "autoplan_disabled": true }]);
    let atlantis = json!({ "path": "atlantis.yaml", "warnings": ["`automerge` is not translated"] });
    let result = json!({ "created": created, "is_connected": true, "atlantis": atlantis });
    let task = json!({ "id": TASK, "kind": "workspace_import", "status": "done", "result": result });
    server.on("GET", &format!("/tasks/{TASK}"), [Reply::json(&task)]);
    let settings = format!("/workspaces/{ID}/git");
    server.on("PATCH", &settings, [Reply::json(&json!({ "warnings": ["no separate plan role"] }))]);
    let url = "https://git.example.com/infra.git";

    let offered = plumb.run(&["workspace", "import", url]).await;
    let accepted = plumb.run(&["workspace", "import", url, "--runs-from-git"]).await;

    assert!(offered.stdout.contains("1.5.7"), "{offered:?}");
    assert_eq!(offered.stderr.matches("--atlantis-commands true").count(), 1, "{offered:?}");
    for text in ["plumb workspace git web --enable", "atlantis.yaml: `automerge`", "web depends on db"] {
        assert!(offered.stderr.contains(text), "{offered:?}");
    }
    assert_eq!(accepted.code, 0, "{accepted:?}");
    assert!(
        accepted.stderr.contains("disabled: db") && accepted.stderr.contains("plan role"),
        "{accepted:?}"
    );
    let bodies = Vec::from_iter(server.asked("PATCH", &settings).into_iter().map(|asked| asked.body));
    assert_eq!(bodies, [json!({ "webhook_enabled": true })]);
}

#[tokio::test]
async fn discovery_prints_the_command_for_a_moved_workspace() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("POST", "/workspaces/discover", [Reply::status(202, &json!({ "task_id": TASK }))]);
    let command = "plumb workspace update cache --dir prod/redis";
    let moved = json!({ "name": "cache", "path": "prod/cache", "command": command });
    let result = json!({ "candidates": [{ "path": "prod/redis", "name": "redis", "moved_from": moved }] });
    let task = json!({ "id": TASK, "kind": "repository_discover", "status": "done", "result": result });
    server.on("GET", &format!("/tasks/{TASK}"), [Reply::json(&task)]);

    let ran =
        plumb.run(&["workspace", "discover", "https://git.example.com/infra.git", "--ignore-atlantis"]).await;

    assert!(ran.stderr.contains(command), "{ran:?}");
    assert_eq!(server.asked("POST", "/workspaces/discover")[0].body["ignore_atlantis"], true);
}

#[tokio::test]
async fn a_cluster_without_a_kind_takes_the_kind_from_the_repository_or_warns() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let cluster = json!({ "id": OTHER, "name": "prod" });
    server.on("GET", "/clusters", [Reply::json(&json!({ "items": [cluster] }))]);
    server.on("GET", &format!("/clusters/{OTHER}"), [Reply::json(&cluster)]);
    server.on("POST", "/workspaces", [Reply::status(201, &workspace(ID, "web", "prod"))]);
    for path in ["/workspaces/discover", "/workspaces/import"] {
        server.on("POST", path, [Reply::status(202, &json!({ "task_id": TASK }))]);
    }
    let result =
        json!({ "candidates": [{ "path": ".", "kind": "helm" }, { "path": "dns", "kind": "terraform" }] });
    let task = json!({ "id": TASK, "kind": "repository_discover", "status": "done", "result": result });
    server.on("GET", &format!("/tasks/{TASK}"), [Reply::json(&task)]);
    let url = "https://git.example.com/infra.git";

    for (options, kind) in [
        (format!("--cluster-id {OTHER}"), Some("helm")),
        ("--cluster prod --dir ./dns/".to_owned(), Some("terraform")),
        ("--cluster prod --dir new --kind helm".to_owned(), Some("helm")),
        ("--cluster prod --dir new".to_owned(), None),
    ] {
        let line =
            format!("workspace create web --environment prod --repo-url {url} --repo-ref main {options}");
        let ran = plumb.run(&Vec::from_iter(line.split(' '))).await;

        assert_eq!((ran.code, ran.stderr.contains("--kind helm")), (0, kind.is_none()), "{ran:?}");
        let body = server.asked("POST", "/workspaces").pop().expect("a request").body;
        assert_eq!((body["kind"].as_str(), body["cluster_id"].as_str()), (kind, Some(OTHER)), "{options}");
    }
    plumb.run(&["workspace", "import", url, "--cluster", "prod"]).await;
    assert_eq!(server.asked("POST", "/workspaces/import")[0].body["cluster_id"], OTHER);
}

#[tokio::test]
async fn a_short_task_that_did_not_work_is_a_failure_with_its_reason() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("POST", "/workspaces/discover", [Reply::status(202, &json!({ "task_id": TASK }))]);
    let dead =
        json!({ "id": TASK, "kind": "repository_discover", "status": "dead", "last_error": "no such host" });
    server.on("GET", &format!("/tasks/{TASK}"), [Reply::json(&dead)]);

    let ran = plumb.run(&["workspace", "discover", "https://nowhere.example.com/x.git"]).await;

    assert_eq!(ran.code, 1);
    assert!(ran.stderr.contains("no such host"), "{ran:?}");
}

#[tokio::test]
async fn an_update_sends_what_was_named_for_the_version_that_it_read() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let path = format!("/workspaces/{ID}");
    server.on("GET", &path, [Reply::json(&workspace(ID, "web", "prod")).header("etag", "\"v7\"")]);
    server.on("PUT", &path, [Reply::json(&workspace(ID, "web", "prod"))]);

    let ran = plumb.run(&["workspace", "update", ID, "--repo-ref", "v2"]).await;

    assert_eq!(ran.code, 0, "{ran:?}");
    let asked = &server.asked("PUT", &path)[0];
    assert_eq!(asked.header("if-match"), Some("\"v7\""));
    assert_eq!(asked.body, json!({ "repo_ref": "v2" }));

    let inputs = ["--var-file", "b.tfvars", "--var-file", "a.tfvars", "--terraform-workspace", "prod"];
    plumb.run(&[["workspace", "update", ID].as_slice(), &inputs].concat()).await;
    plumb.run(&["workspace", "update", ID, "--var-file", "none"]).await;

    let asked = server.asked("PUT", &path);
    assert_eq!(
        asked[1].body,
        json!({ "var_files": ["b.tfvars", "a.tfvars"], "terraform_workspace": "prod" })
    );
    assert_eq!(asked[2].body, json!({ "var_files": [] }));
}

#[tokio::test]
async fn nothing_is_deleted_without_a_yes() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let path = format!("/workspaces/{ID}");
    server.on("GET", &path, [Reply::json(&workspace(ID, "web", "prod"))]);
    server.on("DELETE", &path, [Reply::empty(204)]);

    let rule = json!({ "id": OTHER, "name": "two", "risk_min": "no_op", "approvers_min": 2, "not_author": false,
        "workspace_id": ID });
    server.on("GET", "/approval-rules", [Reply::json(&json!({ "items": [rule] }))]);

    let asked = plumb.run(&["workspace", "delete", ID]).await;
    assert_eq!(asked.code, 2, "{asked:?}");
    assert!(server.asked("DELETE", &path).is_empty());

    for (is_enabled, period) in [(true, "for 7 days"), (false, "until a superadmin")] {
        let settings =
            json!({ "retention.enabled": { "value": is_enabled }, "retention.deleted_days": { "value": 7 } });
        server.on("GET", "/runtime-config", [Reply::json(&settings)]);
        let asked = plumb.run(&["workspace", "delete", ID]).await;
        assert!(asked.stderr.contains(period), "{asked:?}");
    }

    let meant = plumb.run(&["workspace", "delete", ID, "--yes", "--force"]).await;
    assert_eq!(meant.code, 0, "{meant:?}");
    assert!(meant.stdout.contains("Deleted workspace web and its approval rule two."), "{meant:?}");
    assert_eq!(server.asked("DELETE", &path)[0].query, "force=true");
}

#[tokio::test]
async fn a_promotion_says_what_is_planned_where_and_what_is_still_to_be_set() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/workspaces", [Reply::json(&json!({ "items": [workspace(ID, "web", "dev")] }))]);
    let answer = json!({ "promoted_from": "dev", "promoted_to": "staging", "workspace_id": OTHER, "created": true,
                         "run_id": TASK, "commit_sha": "c0ffee", "shared_with_source": ["region"],
                         "variables_not_copied": ["password"], "variable_sets_not_attached": [] });
    server.on("POST", &format!("/environments/{ID}/promote"), [Reply::status(201, &answer)]);

    let ran = plumb.run(&["workspace", "promote", "web@dev", "--aws-account-id", "222222222222"]).await;

    assert_eq!(ran.code, 0, "{ran:?}");
    for part in ["dev", "staging", "c0ffee", "new workspace", OTHER, TASK] {
        assert!(ran.stdout.contains(part), "{part}: {ran:?}");
    }
    assert!(ran.stderr.contains("password") && ran.stderr.contains("region"), "{ran:?}");
    assert!(!ran.stderr.contains("sets"), "{ran:?}");
    assert_eq!(server.asked("GET", "/workspaces")[0].query, "q=web&environment=dev");
    let asked = &server.asked("POST", &format!("/environments/{ID}/promote"))[0];
    assert_eq!(asked.body, json!({ "aws_account_id": "222222222222" }));
}

#[tokio::test]
async fn create_and_update_send_all_settings_at_once_and_print_the_grants_that_they_gain() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let (mut web, path) = (workspace(ID, "web", "prod"), format!("/workspaces/{ID}"));
    let profiles = json!({ "items": [{ "name": "large", "description": "" }] });
    server.on("GET", "/executor-profiles", [Reply::json(&profiles)]);
    server.on("GET", &path, [Reply::json(&web)]);
    web["selectors"] = json!({ "gained": [{ "id": OTHER, "summary": "grant of apply to shop (name web)" }] });
    server.on("POST", "/workspaces", [Reply::status(201, &web)]);
    server.on(
        "PUT",
        &path,
        [Reply::problem(409, "access-unconfirmed", "It would cover web."), Reply::json(&web)],
    );
    let run = async |line: String| plumb.run(&Vec::from_iter(line.split(' '))).await;
    let create = "workspace create web --environment prod --uploads plan --keep-backend --profile";
    let update = format!("workspace update {ID} --environment prod --execution-mode local");

    let unknown = run(format!("{create} lrage")).await;
    assert!(unknown.code == 1 && unknown.stderr.contains("available: default, large"), "{unknown:?}");
    let refused = run(update.clone()).await;
    assert!(refused.code == 1 && refused.stderr.contains("--confirm-access"), "{refused:?}");
    for line in [format!("{create} large"), format!("{update} --confirm-access")] {
        let ran = run(line).await;
        assert!(ran.code == 0 && ran.stderr.contains("covered by:\n  grant of apply to shop"), "{ran:?}");
    }

    let created = json!({ "name": "web", "environment": "prod", "repo_url": "", "uploads": "plan",
                          "state_mode": "external", "executor_profile": "large" });
    assert_eq!(
        Vec::from_iter(server.asked("POST", "/workspaces").into_iter().map(|asked| asked.body)),
        [created]
    );
    let updated = json!({ "environment": "prod", "execution_mode": "local", "confirm_access": true });
    assert_eq!(server.asked("PUT", &path)[1].body, updated);
}

#[tokio::test]
async fn update_sets_and_removes_single_tags() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let (web, path) = (workspace(ID, "web", "prod"), format!("/workspaces/{ID}"));
    server.on("GET", &path, [Reply::json(&web)]);
    server.on("PUT", &path, [Reply::json(&web)]);

    let ran = plumb.run(&["workspace", "update", ID, "--set-tag", "owner=ada", "--remove-tag", "team"]).await;

    assert_eq!(ran.code, 0, "{ran:?}");
    let edit = json!({ "set_tags": { "owner": "ada" }, "remove_tags": ["team"] });
    assert_eq!(server.asked("PUT", &path)[0].body, edit);
}

#[tokio::test]
async fn schedules_grants_and_auto_apply_rules_are_deleted_with_or_without_yes() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    for (noun, collection) in
        [("schedule", "schedules"), ("access grant", "grants"), ("auto-apply", "auto-apply-rules")]
    {
        let path = format!("/{collection}/{ID}");
        server.on("DELETE", &path, [Reply::json(&json!({}))]);
        for flags in [&[][..], &["--yes"]] {
            let ran = plumb
                .run(&Vec::from_iter(noun.split(' ').chain(["delete", ID]).chain(flags.iter().copied())))
                .await;
            assert_eq!(ran.code, 0, "{ran:?}");
        }
        assert_eq!(server.asked("DELETE", &path).len(), 2);
    }
}

#[tokio::test]
async fn a_warning_that_is_also_a_notice_is_printed_once() {
    let server = FakeServer::start().await;
    let (mut web, path) = (workspace(ID, "web", "prod"), format!("/workspaces/{ID}"));
    server.on("GET", &path, [Reply::json(&web)]);
    web["warnings"] = json!(["no plan role"]);
    web["notices"] =
        json!([{ "code": "no_plan_role", "severity": "warning", "summary": "no plan role", "count": 1 }]);
    server.on("PUT", &path, [Reply::json(&web)]);

    let ran = Plumb::signed_in(&server).await.run(&["workspace", "update", ID, "--uploads", "apply"]).await;

    assert!(ran.code == 0 && ran.stderr.matches("Warning: no plan role").count() == 1, "{ran:?}");
}
