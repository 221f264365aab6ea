//! A run's plan as people read it: numbers, pages of changes, graph, text.

use super::*;

/// Of each kind: created, changed, and a database destroyed.
const EACH: usize = 70;

/// More changes than a page of the default size has.
fn long_plan() -> String {
    plan_of(3 * EACH)
}

fn plan_of(changes: usize) -> String {
    let resource = |at: usize| {
        let (action, kind) =
            [("create", "terraform_data"), ("update", "terraform_data"), ("delete", "aws_db_instance")]
                [at % 3];
        let side = |is_there: bool, size: usize| is_there.then(|| json!({ "size": size }));
        json!({ "address": format!("{kind}.r{at:03}"), "mode": "managed", "type": kind, "name": format!("r{at:03}"),
                "change": { "actions": [action], "before": side(action != "create", 1),
                            "after": side(action != "delete", 2), "before_sensitive": {}, "after_sensitive": {} } })
    };
    let resources: Vec<Value> = (0..changes).map(resource).collect();
    json!({ "format_version": "1.2", "terraform_version": "1.11.4", "resource_changes": resources })
        .to_string()
}

async fn planned(world: &WorkspaceFixture) -> String {
    let id = world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.plan(&long_plan()).await.0, StatusCode::NO_CONTENT);
    format!("runs/{id}/plan")
}

/// Every page of a list of changes.
async fn all_changes(world: &WorkspaceFixture, path: &str, query: &str) -> Vec<Value> {
    let (mut found, mut cursor) = (Vec::new(), String::new());
    loop {
        let (status, page) = world.get(&format!("{path}/changes?{query}{cursor}")).await;
        assert_eq!(status, StatusCode::OK, "{page}");
        found.extend(page["items"].as_array().unwrap().iter().cloned());
        match page["next_cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return found,
        }
    }
}

#[tokio::test]
async fn a_plan_is_numbers_first_and_its_changes_come_by_the_page_the_most_dangerous_first() {
    let world = WorkspaceFixture::new().await;
    let path = planned(&world).await;
    let (status, plan) = world.get(&path).await;
    assert_eq!(status, StatusCode::OK, "{plan}");
    assert_eq!((&plan["summary"]["add"], &plan["summary"]["destroy"]), (&json!(EACH), &json!(EACH)));
    assert_eq!(
        (&plan["risk"]["highest"], &plan["hidden_by_name"]),
        (&json!("stateful_destroy"), &json!(false))
    );
    let of = |risk: &str| json!({ "risk": risk, "changes": EACH });
    assert_eq!(plan["changes"], json!([of("stateful_destroy"), of("in_place"), of("additive")]));

    let changes = all_changes(&world, &path, "limit=33").await;
    let mut addresses: Vec<&str> = changes.iter().map(|change| change["address"].as_str().unwrap()).collect();
    assert!(addresses[..EACH].iter().all(|address| address.starts_with("aws_db_instance.")), "{addresses:?}");
    addresses.sort_unstable();
    addresses.dedup();
    assert_eq!((changes.len(), addresses.len()), (3 * EACH, 3 * EACH));
    let size = json!([{ "path": "size", "before": 1, "after": 2 }]);
    assert_eq!(changes[EACH]["attributes"], size, "{}", changes[EACH]);
}

#[tokio::test]
async fn changes_are_found_and_counted_by_each_filter() {
    let world = WorkspaceFixture::new().await;
    let path = planned(&world).await;
    for (query, expected) in [
        ("action=update", EACH),
        ("action=delete&limit=7", EACH),
        ("risk=additive", EACH),
        ("risk=additive&action=update", 0),
        ("address=terraform_data.r209", 0),
        ("address=terraform_data.r207", 1),
        ("kind=resource", 3 * EACH),
        ("kind=output", 0),
        ("q=DB_Instance", EACH),
        ("q=.r20&action=create&limit=2", 3),
    ] {
        assert_eq!(all_changes(&world, &path, query).await.len(), expected, "{query}");
        assert_eq!(world.get(&format!("{path}/changes?{query}")).await.1["total"], expected, "{query}");
    }
    let (status, _) = world.get(&format!("{path}/changes?action=levitate")).await;
    assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY);
}

#[tokio::test]
async fn a_plan_of_five_thousand_changes_is_paged_and_searched_to_its_end() {
    let world = WorkspaceFixture::new().await;
    let id = world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.plan(&plan_of(5_000)).await.0, StatusCode::NO_CONTENT);
    let path = format!("runs/{id}/plan");

    let (_, page) = world.get(&format!("{path}/changes?limit=500")).await;
    assert_eq!((page["items"].as_array().unwrap().len(), &page["total"]), (500, &json!(5_000)));
    // Creations come last, so the first page is full only if the search reads the whole plan.
    let (_, page) = world.get(&format!("{path}/changes?action=create&limit=500")).await;
    assert_eq!((page["items"].as_array().unwrap().len(), &page["total"]), (500, &json!(1_667)));
    let created = all_changes(&world, &path, "action=create&limit=500").await;
    assert_eq!(created, all_changes(&world, &path, "risk=additive&limit=500").await);
    assert_eq!(created.len(), 1_667);
}

#[tokio::test]
async fn who_may_not_read_logs_sees_what_changes_and_no_values() {
    let world = WorkspaceFixture::new().await;
    let path = planned(&world).await;
    let viewer = world.plane.user(Role::Viewer).await;
    let get = async |below: &str| {
        world.plane.call("GET", &format!("/api/v1/{path}{below}"), viewer.as_str(), None).await
    };
    let (_, _, page) = get("/changes?risk=in_place&limit=1").await;
    let change = &page["items"][0];
    assert_eq!((&change["attributes"], &change["attributes_left_out"]), (&Value::Null, &json!(1)), "{page}");
    assert_eq!(get("/text").await.0, StatusCode::FORBIDDEN);
    let (status, _, graph) = get("/graph").await;
    assert_eq!((status, graph["nodes"].as_array().unwrap().len()), (StatusCode::OK, 3 * EACH));
    assert_eq!(world.get(&format!("{path}/text")).await.0, StatusCode::TEMPORARY_REDIRECT);
}

#[tokio::test]
async fn a_plan_without_views_is_not_there() {
    let world = WorkspaceFixture::new().await;
    let id = world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    executor.pin().await;
    assert_eq!(world.get(&format!("runs/{id}/plan")).await.0, StatusCode::NOT_FOUND);
    let summary = plumbline_core::delivery::runs::summarise(ADDS_ONE.as_bytes()).ok();
    let conn = world.plane.db().conn().await.unwrap();
    executor.upload_plan(ADDS_ONE).await;
    conn.execute("DELETE FROM artifacts WHERE kind = 'plan_views'", &[]).await.unwrap();
    let (status, problem) = executor.plan_done(ADDS_ONE, summary).await;
    assert_eq!(status, StatusCode::CONFLICT, "counts without the views that they are from: {problem}");
}
