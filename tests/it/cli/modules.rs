//! Registry commands that must not report success.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::json;

const ID: &str = "0190f3c2-0000-7000-8000-0000000000b1";
const URL: &str = "https://git.example.com/infra.git";

#[tokio::test]
async fn a_sync_fails_if_no_tag_has_the_prefix_or_the_new_repository_cannot_be_read() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let path = format!("/modules/{ID}");
    let mut module = json!({ "id": ID, "namespace": "default", "name": "dns", "provider": "aws", "path": ".",
        "repo_url": URL, "tag_prefix": "dsn/", "shared": false, "version_count": 0, "problem_count": 0, "syncing": false });
    server.on("POST", "/modules", [Reply::status(201, &module)]);
    server.on("GET", "/modules", [Reply::json(&json!({ "items": [module.clone()] }))]);
    server.on("GET", &format!("{path}/versions"), [Reply::json(&json!({ "versions": [], "problems": [] }))]);
    module["sync_error"] = json!("repository not found");
    server.on("PATCH", &path, [Reply::json(&module)]);

    let added = plumb.run(&["module", "add", "dns/aws", URL, "--tag-prefix", "dsn/"]).await;
    let updated = plumb.run(&["module", "update", "dns/aws", "--repo-url", URL]).await;

    assert_eq!((added.code, updated.code), (1, 1), "{added:?} {updated:?}");
    assert!(added.stderr.contains("no tag like dsn/v1.0.0"), "{added:?}");
    assert!(updated.stdout.contains("repository not found"), "{updated:?}");
}
