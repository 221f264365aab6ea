//! Asking for an ended run once more.

use plumbline_test_support::plane::slug;

use super::*;

#[tokio::test]
async fn a_run_is_repeated_with_what_it_was_asked_for_at_its_commit_or_at_the_newest() {
    let world = WorkspaceFixture::new().await;
    let body = json!({
        "workspace_id": world.workspace, "command": "plan", "branch": "feature/x", "message": "look",
        "variables": [{ "key": "size", "value": "3", "is_secret": true }],
        "options": { "targets": ["terraform_data.a"], "parallelism": 3 },
    });
    let (status, run) = world.post("runs", body).await;
    assert_eq!(status, StatusCode::CREATED, "{run}");
    let path = format!("runs/{}/repeat", run["id"].as_str().unwrap());
    let (status, problem) = world.post(&path, json!({})).await;
    assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "illegal-transition"), "it has not ended");
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);

    for at_same_commit in [true, false] {
        let (status, again) = world.post(&path, json!({ "at_same_commit": at_same_commit })).await;
        assert_eq!(status, StatusCode::CREATED, "{again}");
        for field in ["command", "branch", "message", "options"] {
            assert_eq!(again[field], run[field], "{field}");
        }
        let executor = FakeExecutor::start(&world.plane).await;
        assert_eq!(executor.bundle.source.commit.is_some(), at_same_commit);
        assert_eq!(executor.bundle.options.targets, ["terraform_data.a"]);
        let size = executor.bundle.variables.iter().find(|variable| variable.key == "size").unwrap();
        assert_eq!((size.value.as_str(), size.is_secret), ("3", true));
        assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    }
}

#[tokio::test]
async fn options_that_cannot_be_are_refused_by_the_field() {
    let world = WorkspaceFixture::new().await;
    for (command, options, field) in [
        ("plan", json!({ "targets": [""] }), "options.targets"),
        ("plan", json!({ "targets": vec!["a"; 101] }), "options.targets"),
        ("plan", json!({ "replace": ["a\nb"] }), "options.replace"),
        ("plan", json!({ "parallelism": 0 }), "options.parallelism"),
        ("plan", json!({ "lock_timeout_seconds": 3601 }), "options.lock_timeout_seconds"),
        ("destroy", json!({ "refresh_only": true }), "options.refresh_only"),
        ("apply", json!({ "refresh_only": true, "replace": ["a"] }), "options.refresh_only"),
    ] {
        let body = json!({ "workspace_id": world.workspace, "command": command, "options": options });
        let (status, problem) = world.post("runs", body).await;
        assert_eq!(
            (status, &problem["field"]),
            (StatusCode::UNPROCESSABLE_ENTITY, &json!(field)),
            "{problem}"
        );
    }
}

#[tokio::test]
async fn a_repetition_and_a_promotion_keep_the_selection() {
    let world = WorkspaceFixture::new().await;
    let selection = json!({ "exclude": ["a.b"] });
    let (_, run) = world
        .post("runs", json!({ "workspace_id": world.workspace, "command": "plan", "selection": selection }))
        .await;
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    for verb in ["repeat", "promote"] {
        let (_, copy) = world.post(&format!("runs/{}/{verb}", run["id"].as_str().unwrap()), json!({})).await;
        assert_eq!(
            world.get(&format!("runs/{}", copy["id"].as_str().unwrap())).await.1["selection"],
            selection,
            "{verb}"
        );
    }
}

#[tokio::test]
async fn a_selection_that_the_tools_would_reject_is_refused() {
    let world = WorkspaceFixture::new().await;
    for (command, options, selection, field) in [
        ("plan", json!({}), json!({ "exclude": [""] }), "selection.exclude"),
        ("plan", json!({ "targets": ["a"] }), json!({ "exclude": ["b"] }), "selection"),
        ("drift", json!({}), json!({ "exclude": ["b"] }), "selection"),
        ("destroy", json!({}), json!({ "invoke": "b" }), "selection.invoke"),
    ] {
        let body = json!({ "workspace_id": world.workspace, "command": command, "options": options, "selection": selection });
        assert_eq!(world.post("runs", body).await.1["field"], field);
    }
}
