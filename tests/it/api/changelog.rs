//! The changelog: manual entries, and those of merged pull requests.

use http::StatusCode;
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MergeStyle};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::connected::Connected;
use super::git_rows::connection;

fn titles(page: &Value) -> Vec<&str> {
    page["items"].as_array().unwrap().iter().map(|entry| entry["title"].as_str().unwrap()).collect()
}

async fn delete(world: &WorkspaceFixture, entry: &Value) -> StatusCode {
    let path = format!("/api/v1/changelog/{}", entry["id"].as_str().unwrap());
    world.plane.call("DELETE", &path, world.token.as_str(), None).await.0
}

#[tokio::test]
async fn entries_are_paged_by_date_even_if_the_last_one_seen_is_deleted() {
    let world = WorkspaceFixture::new().await;
    for new in [
        json!({ "title": "tie, older", "date": "2024-03-01" }),
        json!({ "title": "today", "body": "Why\nand how", "url": "https://wiki.example.com/1" }),
        json!({ "title": "oldest", "date": "2020-01-01T12:00:00+02:00" }),
        json!({ "title": "tie, newer", "date": "2024-03-01T00:00:00Z" }),
    ] {
        let (status, entry) = world.post("changelog", new).await;
        assert_eq!(status, StatusCode::CREATED, "{entry}");
    }

    let (_, first) = world.get("changelog?limit=2").await;
    assert_eq!(titles(&first), ["today", "tie, newer"]);
    let (today, me) = (&first["items"][0], world.get("me").await.1);
    assert_eq!((&today["source"], &today["author"]), (&json!("manual"), &me["email"]));
    assert_eq!([&today["body"], &today["url"]], ["Why\nand how", "https://wiki.example.com/1"]);

    assert_eq!(delete(&world, &first["items"][1]).await, StatusCode::NO_CONTENT);
    assert_eq!(delete(&world, &first["items"][1]).await, StatusCode::NOT_FOUND);
    let (_, second) =
        world.get(&format!("changelog?cursor={}", first["next_cursor"].as_str().unwrap())).await;
    assert_eq!(titles(&second), ["tie, older", "oldest"]);
    assert_eq!(second["items"][1]["date"], "2020-01-01T10:00:00Z");
}

#[tokio::test]
async fn an_invalid_request_names_its_field_and_adds_nothing() {
    let world = WorkspaceFixture::new().await;
    for (field, value) in [
        ("title", " ".to_owned()),
        ("title", "two\nlines".into()),
        ("title", "x".repeat(501)),
        ("body", "x".repeat(10_001)),
        ("url", "javascript:alert(1)".into()),
        ("url", "https://".into()),
        ("url", "https://ada:secret@wiki.example.com".into()),
        ("url", format!("https://wiki.example.com/{}", "x".repeat(2_000))),
        ("date", "2024-02-30".into()),
        ("date", "24-02-01".into()),
        ("date", "2024-02-01T12:00:00".into()),
    ] {
        let mut new = json!({ "title": "valid" });
        new[field] = json!(value);
        let (status, problem) = world.post("changelog", new).await;
        assert_eq!((status.as_u16(), &problem["field"]), (422, &json!(field)), "{value}: {problem}");
    }
    assert_eq!(world.get("changelog").await.1["items"], json!([]));

    let mut plain = connection("infra");
    plain["forge"] = json!("none");
    let (_, made) = world.post("repositories", plain).await;
    let (status, problem) =
        world.post("changelog/sync", json!({ "repository_id": made["repository"]["id"] })).await;
    assert_eq!((status.as_u16(), &problem["field"]), (422, &json!("repository_id")), "{problem}");
}

#[tokio::test]
async fn a_merge_adds_one_entry_with_a_truncated_description() {
    let connected = Connected::start().await;
    let number = connected.open("bucket", &"é".repeat(10_001)).await;
    connected.sync(number).await;
    assert_eq!(connected.world.get("changelog").await.1["items"], json!([]), "it is still open");

    connected.forge.merge(BOB, number, MergeStyle::Squash).await;
    connected.sync(number).await;

    assert_eq!(connected.backfill().await, json!({ "added": 0 }));
    let (_, page) = connected.world.get("changelog").await;
    assert_eq!(titles(&page), ["bucket"]);
    let entry = &page["items"][0];
    assert_eq!([&entry["source"], &entry["author"]], ["pull_request", ALICE]);
    assert_eq!(
        (&entry["repository_id"], &entry["pull_request_number"]),
        (&json!(connected.repository), &json!(number))
    );
    assert_eq!(entry["body"], "é".repeat(10_000));
    assert!(entry["url"].is_string(), "{entry}");
}

#[tokio::test]
async fn a_backfill_adds_only_merged_pull_requests_and_a_deleted_entry_does_not_come_back() {
    let connected = Connected::start().await;
    let world = &connected.world;
    connected.open("open", "").await;
    connected.forge.close(connected.open("closed", "").await).await;
    let merged = connected.open("merged", "").await;
    connected.forge.merge(BOB, merged, MergeStyle::Commit).await;

    assert_eq!(connected.backfill().await, json!({ "added": 1 }));
    let (_, page) = world.get("changelog").await;
    assert_eq!(titles(&page), ["merged"]);

    assert_eq!(delete(world, &page["items"][0]).await, StatusCode::NO_CONTENT);
    assert_eq!(connected.backfill().await, json!({ "added": 0 }));
    connected.sync(merged).await;
    assert_eq!(world.get("changelog").await.1["items"], json!([]));
}
