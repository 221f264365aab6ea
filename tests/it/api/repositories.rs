//! Discovery, import and branches against real repositories.

mod assignments;
mod connections;
mod declarations;
mod imports;
mod reach;
mod settings;
mod state_checks;

use std::sync::{Arc, Mutex};

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::tasks::FailedAttempt;
use plumbline_runtime::Function;
use plumbline_test_support::api::cloud_accounts;
use plumbline_test_support::plane::{TestPlane, slug};
use serde_json::{Value, json};

use super::smart_http::{GitServer, Repository};

const FILES: [&str; 8] = [
    "account-123456789012/eu-west-1/prod/network/main.tf",
    "account-123456789012/eu-west-1/prod/web_app/main.tf",
    "account-12345/eu-west-1/network/main.tf",
    "charts/web/Chart.yaml",
    "charts/web/templates/web.yaml",
    "modules/vpc/main.tf",
    "main.tf.json",
    "README.md",
];
const LOGIN: &str = "reader:s3cr3t-t0ken+/=";
const TOKEN: &str = "s3cr3t-t0ken+/=";

/// A plane that may reach this machine.
pub(super) async fn plane() -> TestPlane {
    let mut plane = TestPlane::start().await;
    plane.deps.allow_private_addresses = true;
    plane
}

fn by_path(list: &Value) -> Vec<(&str, &str, &str, &str)> {
    fn text<'a>(item: &'a Value, field: &str) -> &'a str {
        item[field].as_str().unwrap_or_default()
    }
    let items = list.as_array().expect("a list").iter();
    items
        .map(|item| (text(item, "path"), text(item, "name"), text(item, "environment"), text(item, "kind")))
        .collect()
}

#[tokio::test]
async fn discovery_over_http_finds_candidates_and_reports_what_is_odd() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&FILES);
    let server = GitServer::serve(&repository, None).await;
    let found = plane.short("/api/v1/workspaces/discover", &admin, json!({ "repo_url": server.url })).await;
    assert_eq!(found["ref"], "main", "the default branch");
    assert_eq!(found["commit_sha"].as_str().map(str::len), Some(40));
    assert_eq!(
        by_path(&found["candidates"]),
        [
            (".", "infra", "dev", "terraform"),
            ("account-123456789012/eu-west-1/prod/network", "network", "prod", "terraform"),
            ("account-123456789012/eu-west-1/prod/web_app", "web-app", "prod", "terraform"),
            ("charts/web", "web", "dev", "helm"),
        ]
    );
    assert_eq!(found["errors"][0]["path"], "account-12345/eu-west-1/network");
}

#[tokio::test]
async fn a_login_reaches_the_repository_and_nothing_else() {
    let logs = Arc::new(Mutex::new(Vec::new()));
    let writer = Arc::clone(&logs);
    let subscriber = tracing_subscriber::fmt()
        .with_max_level(tracing::Level::TRACE)
        .with_ansi(false)
        .with_writer(move || Sink(Arc::clone(&writer)))
        .finish();
    let _guard = tracing::subscriber::set_default(subscriber);
    tracing::info!("logs are kept");
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&FILES);
    let server = GitServer::serve(&repository, Some(LOGIN)).await;
    let request = json!({ "repo_url": server.url, "username": "reader", "token": TOKEN });

    let headers = [("Idempotency-Key", "once")];
    let path = "/api/v1/workspaces/discover";
    let (status, _, _) = plane.call_with("POST", path, &*admin, request.clone(), &headers).await;
    assert_eq!(status, StatusCode::ACCEPTED);
    let queued = plane.stored_text().await;
    assert!(queued.contains("login_sealed") && !queued.contains("s3cr3t"), "sealed while it waits");
    let answer = plane.do_short_and_settle().await.unwrap();
    assert_eq!(answer["candidates"].as_array().map(Vec::len), Some(4));
    plane.short("/api/v1/workspaces/import", &admin, request).await;

    assert_eq!(*server.logins.lock().unwrap(), [LOGIN.to_owned()].into());
    let stored = plane.stored_text().await;
    assert!(!stored.contains("s3cr3t") && !stored.contains("login_sealed"), "nobody needs it any more");
    let lines = server.command_lines.lock().unwrap().clone();
    assert!(lines.contains("clone") && !lines.contains("s3cr3t"), "no process shows it");
    let logs = String::from_utf8(logs.lock().unwrap().clone()).unwrap();
    assert!(logs.contains("logs are kept"), "the log is looked at");
    let telling: Vec<&str> = logs.lines().filter(|line| line.contains("s3cr3t")).collect();
    assert_eq!(telling, [""; 0], "no log line has it");
}

struct Sink(Arc<Mutex<Vec<u8>>>);

impl std::io::Write for Sink {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().expect("the test is set up right").extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[tokio::test]
async fn an_import_takes_everything_and_a_second_one_nothing() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&FILES);
    let server = GitServer::serve(&repository, None).await;
    let request = json!({ "repo_url": server.url });
    let first = plane.short("/api/v1/workspaces/import", &admin, request.clone()).await;
    assert_eq!(first["created"].as_array().map(Vec::len), Some(4), "{first}");
    assert_eq!(first["skipped"][0]["path"], "account-12345/eu-west-1/network");
    let (_, _, list) = plane.call("GET", "/api/v1/workspaces?environment=prod", &*admin, None).await;
    assert_eq!(list["items"].as_array().map(Vec::len), Some(2));
    assert_eq!(list["items"][0]["repo_ref"], "main");
    assert_eq!(list["items"][0]["state_writes"], "runs_only");
    assert_eq!(list["items"][0]["path_status"], "ok");

    let second = plane.short("/api/v1/workspaces/import", &admin, request.clone()).await;
    assert_eq!(second["created"], json!([]));
    // The four workspaces, the malformed account, the module and the file that is not JSON.
    assert_eq!(second["skipped"].as_array().map(Vec::len), Some(7), "{second}");
    let found = plane.short("/api/v1/workspaces/discover", &admin, request).await;
    let all = found["candidates"].as_array().unwrap();
    assert!(all.iter().all(|candidate| candidate["already_imported"] == true));

    let (_, _, log) = plane.call("GET", "/api/v1/audit?action=workspace.import", &*admin, None).await;
    let kinds = |kind: &str| {
        log["items"].as_array().unwrap().iter().filter(|entry| entry["resource_type"] == kind).count()
    };
    assert_eq!((kinds("workspace"), kinds("task")), (4, 2), "one per workspace, one per request");
}

#[tokio::test]
async fn an_entry_without_code_is_a_failure_and_one_that_was_imported_before_is_not() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&["dns/main.tf"]);
    let server = GitServer::serve(&repository, None).await;
    for (path, failed) in [("dns", 0), ("dns", 0), ("dsn", 1)] {
        let request = json!({ "repo_url": server.url, "entries": [{ "path": path }] });
        let imported = plane.short("/api/v1/workspaces/import", &admin, request).await;
        assert_eq!(imported["failed"], failed, "{imported}");
    }
}

#[tokio::test]
async fn an_import_links_what_a_path_names_if_the_unit_has_registered_it() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    for kind in cloud_accounts::KINDS.iter().filter(|kind| kind.path != "clusters") {
        let made = plane.call("POST", &format!("/api/v1/{}", kind.path), &*admin, (kind.new)()).await;
        assert_eq!(made.0, StatusCode::CREATED, "{}", made.2);
    }
    let subscription = cloud_accounts::SUBSCRIPTION;
    let files = [
        format!("azure/subscription-{}/net/main.tf", subscription.to_uppercase()),
        "azure/subscription-00000000-0000-0000-0000-000000000000/net/main.tf".to_owned(),
        format!("gcp/project-{}/net/main.tf", cloud_accounts::PROJECT),
        "gcp/project-of-somebody-else/net/main.tf".to_owned(),
    ];
    let repository = Repository::with(&files.each_ref().map(String::as_str));
    let server = GitServer::serve(&repository, None).await;
    let imported = plane.short("/api/v1/workspaces/import", &admin, json!({ "repo_url": server.url })).await;
    assert_eq!(imported["created"].as_array().map(Vec::len), Some(4), "{imported}");
    let (_, _, list) = plane.call("GET", "/api/v1/workspaces", &*admin, None).await;
    for workspace in list["items"].as_array().unwrap() {
        let path = workspace["tf_working_dir"].as_str().unwrap();
        let (azure, gcp) = (&workspace["azure_subscription_id"], &workspace["gcp_project_id"]);
        let expected =
            if path.starts_with("azure") && path.ends_with(&format!("{}/net", subscription.to_uppercase())) {
                (json!(subscription), Value::Null)
            } else if path.contains(cloud_accounts::PROJECT) {
                (Value::Null, json!(cloud_accounts::PROJECT))
            } else {
                (Value::Null, Value::Null)
            };
        assert_eq!((azure, gcp), (&expected.0, &expected.1), "{path}");
    }
}

#[tokio::test]
async fn an_import_links_helm_workspaces_to_a_registered_cluster() {
    const IMPORT: &str = "/api/v1/workspaces/import";
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let (_, _, cluster) = plane.call("POST", "/api/v1/clusters", &*admin, cloud_accounts::cluster()).await;
    let repository =
        Repository::with(&["api/Chart.yaml", "dns/main.tf", "ingress/main.tf", "web/Chart.yaml"]);
    let server = GitServer::serve(&repository, None).await;
    let (url, id, unknown) = (&server.url, &cluster["id"], uuid::Uuid::now_v7());
    for (body, field) in [
        (json!({ "repo_url": url, "cluster_id": unknown }), "cluster_id"),
        (json!({ "repo_url": url, "entries": [{ "path": "web", "cluster_id": unknown }] }), "entries"),
    ] {
        let (status, _, problem) = plane.call("POST", IMPORT, &*admin, body).await;
        assert_eq!(
            (status, &problem["field"]),
            (StatusCode::UNPROCESSABLE_ENTITY, &json!(field)),
            "{problem}"
        );
    }

    let entries = json!([{ "path": "api" }, { "path": "ingress", "cluster_id": id }]);
    let chosen = plane.short(IMPORT, &admin, json!({ "repo_url": url, "entries": entries })).await;
    plane.short(IMPORT, &admin, json!({ "repo_url": url, "cluster_id": id })).await;

    assert!(chosen["created"][0]["warnings"].to_string().contains("--cluster"), "{chosen}");
    let (_, _, list) = plane.call("GET", "/api/v1/workspaces?order=name", &*admin, None).await;
    let linked: Vec<&Value> =
        list["items"].as_array().unwrap().iter().map(|one| &one["cluster_id"]).collect();
    assert_eq!(linked, [&Value::Null, &Value::Null, id, id], "{list}");
}

#[tokio::test]
async fn an_import_delivered_twice_gives_the_same_result_once() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&FILES);
    let server = GitServer::serve(&repository, None).await;
    plane.call("POST", "/api/v1/workspaces/import", &*admin, json!({ "repo_url": server.url })).await;
    let (task, first) = plane.do_short().await;
    let again = plumbline_outbound::handle(&plane.as_function(Function::Outbound), &task).await;
    assert_eq!(first, again);
    let (_, _, list) = plane.call("GET", "/api/v1/workspaces", &*admin, None).await;
    assert_eq!(list["items"].as_array().map(Vec::len), Some(4));
    let (_, _, log) = plane.call("GET", "/api/v1/audit?action=workspace.import", &*admin, None).await;
    assert_eq!(log["items"].as_array().map(Vec::len), Some(5), "nothing is recorded twice");
}

#[tokio::test]
async fn an_attempt_that_lost_its_lease_imports_nothing() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&FILES);
    let server = GitServer::serve(&repository, None).await;
    plane.call("POST", "/api/v1/workspaces/import", &*admin, json!({ "repo_url": server.url })).await;
    let mut task = plane.claim_short().await;
    task.lease.token -= 1;
    assert!(plumbline_outbound::handle(&plane.as_function(Function::Outbound), &task).await.is_err());
    let (_, _, list) = plane.call("GET", "/api/v1/workspaces", &*admin, None).await;
    assert_eq!(list["items"], json!([]));
}

#[tokio::test]
async fn chosen_entries_override_what_discovery_suggests() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&FILES);
    let server = GitServer::serve(&repository, None).await;
    let entries = json!([
        { "path": "./modules/vpc/", "name": "vpc", "environment": "qa" },
        { "path": "account-123456789012/eu-west-1/prod/network" },
        { "path": "account-123456789012/eu-west-1/prod/network" },
        { "path": "docs" },
    ]);
    let result = plane
        .short("/api/v1/workspaces/import", &admin, json!({ "repo_url": server.url, "entries": entries }))
        .await;
    let names: Vec<_> = result["created"].as_array().unwrap().iter().map(|made| &made["path"]).collect();
    assert_eq!(names, ["modules/vpc", "account-123456789012/eu-west-1/prod/network"]);
    let reasons: Vec<_> = result["skipped"].as_array().unwrap().iter().map(|odd| &odd["reason"]).collect();
    assert_eq!(reasons[0], "there is no Terraform code and no Helm chart in this directory");
    assert_eq!(reasons[1], "listed more than once");
    let (_, _, list) = plane.call("GET", "/api/v1/workspaces?q=VPC&environment=qa", &*admin, None).await;
    assert_eq!(list["items"][0]["tf_working_dir"], "modules/vpc");
}

#[tokio::test]
async fn requests_that_cannot_work_are_refused_before_a_task_is_made() {
    let plane = TestPlane::start().await;
    let admin = plane.user(Role::Admin).await;
    let url = "https://git.example.com/a/b";
    let cases = [
        (json!({ "repo_url": "ext::sh -c x" }), "repo_url"),
        (json!({ "repo_url": "/srv/git/a" }), "repo_url"),
        (json!({ "repo_url": "https://u:p@host/a" }), "repo_url"),
        (json!({ "repo_url": url, "ref": "--upload-pack=x" }), "ref"),
        (json!({ "repo_url": url, "username": "u" }), "username"),
        (json!({ "repo_url": url, "username": "u\nhost=evil", "token": "t" }), "username"),
        (json!({ "repo_url": url, "token": "t\nx" }), "token"),
        (json!({ "repo_url": url, "token": "" }), "token"),
        (json!({ "repo_url": "http://git.example.com/a", "token": "t" }), "token"),
        (json!({ "repo_url": "git@host:a/b", "token": "t" }), "token"),
        (json!({ "repo_url": url, "nonsense": 1 }), "nonsense"),
    ];
    for path in ["/api/v1/workspaces/discover", "/api/v1/workspaces/import"] {
        for (body, field) in &cases {
            let (status, _, problem) = plane.call("POST", path, &*admin, body.clone()).await;
            assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{body} {problem}");
            assert_eq!(&problem["field"], field, "{body} {problem}");
        }
    }
    for entries in [
        json!([]),
        json!([{ "path": "../a" }]),
        json!([{ "path": "a", "aws_account_id": "1" }]),
        json!([{ "path": "a", "name": "-" }]),
        json!([{ "path": "a", "region": "EU" }]),
        json!([{ "path": "a", "environment": "a/b" }]),
    ] {
        let body = json!({ "repo_url": url, "entries": entries });
        let (status, _, problem) = plane.call("POST", "/api/v1/workspaces/import", &*admin, body).await;
        let answer = (status, problem["field"].as_str());
        assert_eq!(answer, (StatusCode::UNPROCESSABLE_ENTITY, Some("entries")), "{problem}");
    }
    let operator = plane.user(Role::Operator).await;
    let body = json!({ "repo_url": url });
    let (status, _, problem) = plane.call("POST", "/api/v1/workspaces/import", &*operator, body).await;
    assert_eq!((status, slug(&problem)), (StatusCode::FORBIDDEN, "forbidden"));
    let count = "SELECT count(*) AS n FROM tasks";
    let tasks: i64 = plane.db().conn().await.unwrap().query_one(count, &[]).await.unwrap().get("n");
    assert_eq!(tasks, 0);
}

#[tokio::test]
async fn branches_with_slashes_are_listed_and_only_for_who_asked() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let viewer = plane.user(Role::Viewer).await;
    let repository = Repository::with(&FILES);
    let server = GitServer::serve(&repository, None).await;
    let new = json!({ "name": "w", "environment": "dev", "repo_url": server.url });
    let (_, _, made) = plane.call("POST", "/api/v1/workspaces", &*admin, new).await;
    let path = format!("/api/v1/workspaces/{}/branches", made["id"].as_str().unwrap());
    let found = plane.short(&path, &viewer, None).await;
    assert_eq!(
        found,
        json!({ "default_branch": "main", "branches": ["feature/a", "main"], "truncated": false })
    );
    let (_, headers, _) = plane.call("POST", &path, &*viewer, None).await;
    let place = headers["location"].to_str().unwrap().to_owned();
    let other = plane.user(Role::Viewer).await;
    let (status, ..) = plane.call("GET", &place, &*other, None).await;
    assert!(status.is_client_error(), "{status}");
}
