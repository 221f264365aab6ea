//! Filters, order, facets and run details of the workspace list.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

async fn names(world: &WorkspaceFixture, query: &str) -> Vec<String> {
    let page = world.read_as(&world.token, &format!("workspaces?order=name&{query}")).await;
    page["items"].as_array().unwrap().iter().map(|item| item["name"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test]
async fn name_order_pages_through_duplicate_names_without_gaps_or_repeats() {
    let world = WorkspaceFixture::new().await;
    let mut ids = Vec::new();
    for name in ["Zone", "app", "App", "app"] {
        ids.push(world.add_workspace(json!({"name": name})).await);
    }
    ids[1..].sort();

    let (mut seen, mut cursor) = (Vec::new(), String::new());
    for _ in 0..3 {
        let page = world.read_as(&world.token, &format!("workspaces?order=name&limit=2{cursor}")).await;
        seen.extend(page["items"].as_array().unwrap().iter().map(|item| item["id"].clone()));
        cursor = page["next_cursor"].as_str().map(|next| format!("&cursor={next}")).unwrap_or_default();
    }

    assert_eq!(json!(seen), json!([ids[1], ids[2], ids[3], world.workspace, ids[0]]));
    assert_eq!(cursor, "");
}

#[tokio::test]
async fn a_name_cursor_that_the_caller_cannot_see_is_refused() {
    let world = WorkspaceFixture::new().await;
    let key = world.scoped_key(&world.add_workspace(json!({})).await).await;
    for (token, cursor) in [(&world.token, uuid::Uuid::now_v7().to_string()), (&key, world.workspace.clone())]
    {
        let path = format!("/api/v1/workspaces?order=name&cursor={cursor}");
        let (status, _, problem) = world.plane.call("GET", &path, token.as_str(), None).await;
        assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("cursor")));
    }
}

#[tokio::test]
async fn workspaces_are_filtered_by_folder_kind_drift_and_block() {
    let world = WorkspaceFixture::new().await;
    world.add_workspace(json!({"name": "a", "tf_working_dir": "live"})).await;
    let b = world.add_workspace(json!({"name": "b", "tf_working_dir": "live/db"})).await;
    world.add_workspace(json!({"name": "c", "tf_working_dir": "live-old"})).await;
    world
        .run_sql(
            "UPDATE workspaces SET drift_status = 'drifted' WHERE name = 'a';
             UPDATE workspaces SET blocked_at = now(), blocked_reason = 'lost' WHERE name = 'b';
             UPDATE workspaces SET kind = 'helm' WHERE name = 'c'",
        )
        .await;

    for (query, expected) in [
        ("folder=live", vec!["a", "b"]),
        ("folder=./live/db/", vec!["b"]),
        ("folder=l_ve", vec![]),
        ("folder=.", vec!["a", "b", "c", "net"]),
        ("drift=drifted", vec!["a"]),
        ("blocked=true", vec!["b"]),
        ("blocked=false&folder=live", vec!["a"]),
        ("kind=helm", vec!["c"]),
    ] {
        assert_eq!(names(&world, query).await, expected, "{query}");
    }
    let both = format!("ids={b},{}", world.workspace);
    assert_eq!(names(&world, &both).await, ["b", "net"]);
    let scoped = world.read_as(&world.scoped_key(&b).await, &format!("workspaces?{both}")).await;
    assert_eq!(scoped["items"].as_array().map(Vec::len), Some(1), "{scoped}");
    for query in ["ids=b", "folder=../live", "drift=maybe", "order=oldest"] {
        assert_eq!(
            world.get(&format!("workspaces?{query}")).await.0,
            StatusCode::UNPROCESSABLE_ENTITY,
            "{query}"
        );
    }
}

#[tokio::test]
async fn a_workspace_shows_its_latest_run_and_resource_count() {
    let world = WorkspaceFixture::new().await;
    world.trigger("plan").await;
    let latest = world.trigger("apply").await;
    world.post(&format!("runs/{latest}/cancel"), json!({})).await;
    world.move_state(1).await;
    world.run_sql("UPDATE tfstates SET head_resource_count = 7").await;
    world.add_workspace(json!({"name": "unused"})).await;

    let page = world.read_as(&world.token, "workspaces?order=name").await;
    let one = world.read_as(&world.token, &format!("workspaces/{}", world.workspace)).await;

    assert_eq!(page["items"][0], one);
    let expected = json!({
        "id": latest, "status": "cancelled", "status_reason": "cancelled", "command": "apply", "has_changes": null,
        "created_at": world.run(&latest).await["created_at"],
    });
    assert_eq!((&one["last_run"], &one["resource_count"]), (&expected, &json!(7)));
    let unused = &page["items"][1];
    assert_eq!((&unused["last_run"], &unused["resource_count"]), (&Value::Null, &Value::Null));
}

#[tokio::test]
async fn facets_count_only_what_the_caller_can_access() {
    let world = WorkspaceFixture::new().await;
    let fields = json!({"environment": "prod", "tf_working_dir": "live/eu/db", "tags": {"team": "data"}});
    let prod = world.add_workspace(fields).await;
    world.add_workspace(json!({"tf_working_dir": "dns"})).await;
    let location = |folder: &str, count: i64| json!({"aws_account_id": "global", "region": "global", "folder": folder, "count": count});
    let tags = json!([{"key": "team", "value": "data", "count": 1}]);

    let all = json!({
        "total": 3, "environments": [{"value": "dev", "count": 2}, {"value": "prod", "count": 1}], "tags": tags,
        "locations": [location(".", 2), location("live/eu", 1)], "truncated": false,
    });
    assert_eq!(world.read_as(&world.token, "workspaces/facets").await, all);

    let scoped = json!({
        "total": 1, "environments": [{"value": "prod", "count": 1}], "tags": tags,
        "locations": [location("live/eu", 1)], "truncated": false,
    });
    assert_eq!(world.read_as(&world.scoped_key(&prod).await, "workspaces/facets").await, scoped);

    let stranger = world.plane.member(world.plane.unit("other").await, Role::Admin).await;
    let none = json!({"total": 0, "environments": [], "tags": [], "locations": [], "truncated": false});
    assert_eq!(world.read_as(&stranger, "workspaces/facets").await, none);
}

#[tokio::test]
async fn a_truncated_facet_says_so_and_keeps_the_total() {
    let world = WorkspaceFixture::new().await;
    world
        .run_sql(
            "INSERT INTO workspaces (id, business_unit_id, name, environment, aws_account_id, region, repo_url)
             SELECT gen_random_uuid(), business_unit_id, name, 'env-' || n, aws_account_id, region, repo_url
             FROM workspaces, generate_series(1, 2100) n",
        )
        .await;

    let facets = world.read_as(&world.token, "workspaces/facets").await;

    assert_eq!((&facets["total"], &facets["truncated"]), (&json!(2101), &json!(true)));
    assert_eq!(facets["environments"].as_array().unwrap().len(), 2000);
}
