//! What people say about a run.

use easy_ext::ext;
use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_test_support::plane::slug;
use plumbline_test_support::world::{WorkspaceFixture, post};
use serde_json::{Value, json};

#[ext(RunCommentsExt)]
impl WorkspaceFixture {
    async fn said(&self, run: &str) -> Vec<Value> {
        let (status, page) = self.get(&format!("runs/{run}/comments")).await;
        assert_eq!(status, StatusCode::OK, "{page}");
        page["items"].as_array().unwrap().clone()
    }

    async fn take_back(&self, token: &str, run: &str, comment: &Value) -> (StatusCode, Value) {
        let path = format!("/api/v1/runs/{run}/comments/{}", comment["id"].as_str().unwrap());
        let answer = self.plane.call("DELETE", &path, token, None).await;
        (answer.0, answer.2)
    }
}

#[tokio::test]
async fn operators_say_something_viewers_read_it_and_its_author_or_an_admin_takes_it_back() {
    let world = WorkspaceFixture::new().await;
    let run = world.planned().await;
    let (ada, bob) = (world.plane.user(Role::Operator).await, world.plane.user(Role::Operator).await);
    let viewer = world.plane.user(Role::Viewer).await;
    let path = format!("/api/v1/runs/{run}/comments");
    let text = json!({ "text": "Why is the <b>database</b> replaced?\nIt has a backup." });
    let (status, first) = post(&world.plane, &ada, &path, text.clone()).await;
    assert_eq!(status, StatusCode::CREATED, "{first}");
    let me = world.plane.call("GET", "/api/v1/me", ada.as_str(), None).await.2;
    assert_eq!((&first["author"], &first["user_id"]), (&me["email"], &me["id"]));
    assert_eq!(first["text"], text["text"], "as it was said");
    let (_, second) = post(&world.plane, &bob, &path, json!({ "text": "It is a new version." })).await;
    assert_eq!(
        post(&world.plane, &viewer, &path, json!({ "text": "me too" })).await.0,
        StatusCode::FORBIDDEN
    );

    let (status, _, page) = world.plane.call("GET", &path, viewer.as_str(), None).await;
    assert_eq!((status, &page["items"]), (StatusCode::OK, &json!([second, first])), "newest first");
    let (_, page) = world.get(&format!("runs/{run}/comments?limit=1")).await;
    let next = page["next_cursor"].as_str().expect("there is another");
    let (_, page) = world.get(&format!("runs/{run}/comments?limit=1&cursor={next}")).await;
    assert_eq!((&page["items"], &page["next_cursor"]), (&json!([first]), &json!(null)));

    assert_eq!(world.take_back(&bob, &run, &first).await.0, StatusCode::FORBIDDEN);
    assert_eq!(world.take_back(&ada, &run, &first).await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.take_back(&ada, &run, &first).await.0, StatusCode::NOT_FOUND);
    assert_eq!(world.take_back(&world.token, &run, &second).await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.said(&run).await, Vec::<Value>::new());
    let actions = world.audit_actions(&run).await;
    let about: Vec<&str> =
        actions.iter().map(String::as_str).filter(|action| action.starts_with("run.comment")).collect();
    assert_eq!(about, ["run.comment", "run.comment", "run.comment_delete", "run.comment_delete"]);
}

#[tokio::test]
async fn what_is_said_with_a_decision_stands_in_the_list_and_stays() {
    let world = WorkspaceFixture::new().await;
    for (verb, decision) in [("approve", "approved"), ("reject", "rejected")] {
        let run = world.planned().await;
        let body = json!({ "comment": "as discussed" });
        let (status, answer) = world.post(&format!("approvals/{run}/{verb}"), body).await;
        assert_eq!(status, StatusCode::OK, "{answer}");
        let said = world.said(&run).await;
        let [comment] = said.as_slice() else { panic!("{said:?}") };
        assert_eq!((&comment["text"], &comment["decision"]), (&json!("as discussed"), &json!(decision)));
        let (status, problem) = world.take_back(&world.token, &run, comment).await;
        assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "comment-stays"));
        world.post(&format!("runs/{run}/cancel"), json!({})).await;
    }
}

#[tokio::test]
async fn a_comment_has_words_and_not_too_many_of_them() {
    let world = WorkspaceFixture::new().await;
    let run = world.trigger("plan").await;
    let path = format!("runs/{run}/comments");
    for wrong in ["", " \n ", &"x".repeat(5_001)] {
        let (status, problem) = world.post(&path, json!({ "text": wrong })).await;
        assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("text")));
    }
    assert_eq!(world.post(&path, json!({ "text": "ü".repeat(5_000) })).await.0, StatusCode::CREATED);
}
