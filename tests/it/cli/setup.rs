//! Secret references, confirmation, batches and exit codes of `plumb setup`.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply, ran};
use serde_json::{Value, json};

fn diff(ids: &[&str]) -> Reply {
    let changes = Value::from_iter(
        ids.iter().map(|id| json!({ "id": id, "action": "create", "object": format!("team {id}") })),
    );
    Reply::json(&json!({ "business_unit": "default", "changes": changes, "warnings": ["kept"],
            "access": ["team a gains plan on app@dev"] }))
}

#[tokio::test]
async fn an_apply_sends_the_confirmed_changes_until_none_is_left() {
    let server = FakeServer::start().await;
    server.on("POST", "/setup/diff", [diff(&["a", "b"]), diff(&["a", "b"]), diff(&["a", "b"]), diff(&[])]);
    server.on("POST", "/setup/apply", ["a", "b"].map(|id| Reply::json(&json!({ "applied": [id] }))));
    let plumb = Plumb::signed_in(&server).await;
    let path = plumb.config().join("setup.yaml");
    std::fs::write(
        &path,
        "variables: [{ secret: { from_env: SETUP_SET } }, { secret: { from_env: SETUP_UNSET } }]",
    )
    .unwrap();
    let file = path.to_str().unwrap();

    let compared = plumb.run(&["setup", "diff", file, "--exit-code", "--quiet"]).await;
    assert!(compared.stderr.contains("Warning: kept"), "{compared:?}");
    assert!(compared.stderr.contains("environment variables: SETUP_SET, SETUP_UNSET"), "{compared:?}");
    assert!(compared.code == 4 && compared.stdout.contains("+ team b\nAccess: team a gains"), "{compared:?}");
    let unconfirmed = plumb.run(&["setup", "apply", file]).await;
    assert_eq!(unconfirmed.code, 2, "{unconfirmed:?}");
    let applied = ran(plumb
        .command(&["setup", "apply", file, "--yes"])
        .env("SETUP_SET", "hunter2")
        .output()
        .await
        .unwrap());

    assert_eq!(applied.code, 0, "{applied:?}");
    let sent = server.asked("POST", "/setup/apply");
    assert_eq!(
        Value::from_iter(sent.iter().map(|one| one.body["changes"].clone())),
        json!([["a", "b"], ["b"]])
    );
    assert_eq!(sent[0].body["secrets"], json!({ "SETUP_SET": "hunter2" }));
}

#[tokio::test]
async fn an_incomplete_apply_recommends_a_diff_with_the_same_options() {
    let server = FakeServer::start().await;
    server.on("POST", "/setup/diff", [diff(&["a"]), diff(&["a"])]);
    server.on("POST", "/setup/apply", [Reply::json(&json!({ "applied": ["a"] }))]);
    let plumb = Plumb::signed_in(&server).await;
    let path = plumb.config().join("setup.yaml");
    std::fs::write(&path, "version: 1").unwrap();

    let applied = plumb.run(&["setup", "apply", path.to_str().unwrap(), "--yes", "--prune"]).await;

    assert!(applied.code == 1 && applied.stderr.contains("setup.yaml --prune`"), "{applied:?}");
}

#[tokio::test]
async fn a_diff_waits_for_the_validation_of_a_saved_policy() {
    let server = FakeServer::start().await;
    server.on(
        "POST",
        "/setup/diff",
        [Reply::json(&json!({ "changes": [], "is_validating": true })), diff(&["a"])],
    );
    let plumb = Plumb::signed_in(&server).await;
    let path = plumb.config().join("setup.yaml");
    std::fs::write(&path, "version: 1").unwrap();

    let compared = plumb.run(&["setup", "diff", path.to_str().unwrap(), "--exit-code"]).await;

    assert_eq!(compared.code, 4, "{compared:?}");
}

#[tokio::test]
async fn access_beyond_the_file_is_a_difference_and_an_apply_without_changes_is_recorded() {
    let server = FakeServer::start().await;
    let shown = json!({ "changes": [], "unresolved": ["grant to web is not in the file"], "is_record_outdated": true });
    server.on("POST", "/setup/diff", [Reply::json(&shown), Reply::json(&shown)]);
    server.on("POST", "/setup/apply", [Reply::json(&json!({ "applied": [] }))]);
    let plumb = Plumb::signed_in(&server).await;
    let path = plumb.config().join("setup.yaml");
    std::fs::write(&path, "version: 2").unwrap();

    let compared = plumb.run(&["setup", "diff", path.to_str().unwrap(), "--exit-code"]).await;
    let applied = plumb.run(&["setup", "apply", "--overwrite", path.to_str().unwrap(), "--yes"]).await;

    assert!(compared.code == 4 && !compared.stdout.contains("no changes"), "{compared:?}");
    assert_eq!(server.asked("POST", "/setup/diff")[0].body.get("overwrite"), None);
    assert_eq!(server.asked("POST", "/setup/apply")[0].body["overwrite"], true, "{applied:?}");
}

#[tokio::test]
async fn a_kept_edit_fails_the_apply_after_its_changes_and_a_stopped_change_fails_the_diff() {
    let server = FakeServer::start().await;
    let reply = |fields: Value| {
        let mut shown =
            json!({ "changes": [], "obstacles": ["paused"], "conflicts": ["paused"], "kept": ["paused"] });
        shown.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        Reply::json(&shown)
    };
    let diffs = [
        (json!({}), 0),
        (json!({ "obstacles": ["paused", "SECRET is not set"] }), 0),
        (json!({ "withheld": ["a grant"] }), 1),
        (json!({ "kept": [] }), 1),
    ];
    let applies = [json!({ "changes": [{ "id": "a" }] }), json!({})];
    server.on(
        "POST",
        "/setup/diff",
        diffs.iter().map(|(fields, _)| fields.clone()).chain(applies).map(reply),
    );
    server.on("POST", "/setup/apply", [Reply::json(&json!({ "applied": ["a"] }))]);
    let plumb = Plumb::signed_in(&server).await;
    let path = plumb.config().join("setup.yaml");
    std::fs::write(&path, "version: 2").unwrap();
    let file = path.to_str().unwrap();

    for (fields, code) in &diffs {
        assert_eq!(plumb.run(&["setup", "diff", file]).await.code, *code, "{fields}");
    }
    let applied = plumb.run(&["setup", "apply", "--overwrite=team web", file, "--yes"]).await;

    assert!(applied.code == 1 && applied.stderr.contains("Kept: paused"), "{applied:?}");
    let sent = server.asked("POST", "/setup/apply").remove(0).body;
    assert_eq!(
        json!([sent["changes"], sent["overwrite_objects"], sent["overwrite"]]),
        json!([["a"], ["team web"], null])
    );
}
