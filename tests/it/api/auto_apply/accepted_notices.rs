//! Notices that an admin has accepted for a workspace.

use http::{Method, StatusCode};
use plumbline_core::formats::notices::{Notice, Notices};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::{covered, decision, send, start};

const NOTICES: &str = "accepted-notices";
const CODE: &str = "ignored_setting";
const REFUSED: &str = "the plan has a notice to review (ignored setting)";

/// Plans a run with warnings of [`CODE`]. Returns the request that accepts them, and the rule's decision.
async fn plan_with(world: &WorkspaceFixture, workspace: &str, summaries: &[&str]) -> (Value, String) {
    let executor = start(world, json!({ "workspace_id": workspace })).await;
    let notices = Vec::from_iter(summaries.iter().map(|summary| Notice::warning(CODE, *summary)));
    executor.report_notices(&notices).await;
    (json!({ "run_id": executor.bundle.run_id, "code": CODE }), decision(world, &executor).await)
}

#[tokio::test]
async fn an_acceptance_covers_one_summary_in_one_workspace_until_it_is_revoked() {
    let (world, _) = covered(json!({})).await;
    let (own, other) = (&world.workspace, &world.add_workspace(json!({})).await);
    let (request, decided) = plan_with(&world, own, &["The run ignores a"]).await;
    assert_eq!(decided, REFUSED);

    let accepted = send(&world, "POST", NOTICES, request).await["items"][0].clone();
    assert_eq!(plan_with(&world, own, &["The run ignores a"]).await.1, "applying");
    assert_eq!(plan_with(&world, own, &["The run ignores a", "The run ignores b"]).await.1, REFUSED);
    assert_eq!(plan_with(&world, other, &["The run ignores a"]).await.1, REFUSED);

    send(&world, "DELETE", &format!("{NOTICES}/{}", accepted["id"].as_str().unwrap()), None).await;
    assert_eq!(plan_with(&world, own, &["The run ignores a"]).await.1, REFUSED);
    for action in ["notice.accept", "notice.revoke"] {
        let (_, log) = world.get(&format!("audit?action={action}&workspace_id={own}")).await;
        assert_eq!(
            log["items"][0]["details"],
            json!({ "code": CODE, "summary": "The run ignores a" }),
            "{log}"
        );
    }
}

#[tokio::test]
async fn accepting_again_stores_and_audits_only_new_summaries() {
    let (world, _) = covered(json!({})).await;
    let (first, _) = plan_with(&world, &world.workspace, &["a"]).await;
    let earlier = send(&world, "POST", NOTICES, first).await;
    let (second, _) = plan_with(&world, &world.workspace, &["a", "b"]).await;
    for _ in 0..2 {
        let both = send(&world, "POST", NOTICES, second.clone()).await;
        let both = both["items"].as_array().unwrap();
        assert!(both.len() == 2 && both.contains(&earlier["items"][0]), "{both:?}");
    }

    let other = world.add_workspace(json!({})).await;
    for (path, expected) in [
        (format!("{NOTICES}?workspace_id={}", world.workspace), 2),
        (format!("{NOTICES}?workspace_id={other}"), 0),
        ("audit?action=notice.accept".to_owned(), 2),
    ] {
        assert_eq!(world.get(&path).await.1["items"].as_array().unwrap().len(), expected, "{path}");
    }
}

#[tokio::test]
async fn only_a_caveat_whose_notices_are_all_listed_can_be_accepted() {
    let world = WorkspaceFixture::new().await;
    let executor = start(&world, json!({})).await;
    let warnings = ["unadopted_state", "terraform_warning", "check_failed"]
        .map(|code| Notice::warning(code, "Something"));
    let many = (0..11).map(|number| Notice::warning(CODE, format!("Setting {number}")));
    let list: Notices = warnings.into_iter().chain(many).chain([Notice::error("tool", "Failed")]).collect();
    let path = format!("steps/{}/notices", executor.bundle.steps[0].position);
    assert_eq!(executor.call(Method::PUT, &path, json!(list)).await.0, StatusCode::NO_CONTENT);

    for (code, cause) in [
        ("unadopted_state", "puts the plan in doubt"),
        ("terraform_warning", "advisory"),
        ("check_failed", "every failed check"),
        ("tool", "an error"),
        (CODE, "omitted notices"),
        ("too_many_notices", "its codes: check_failed, ignored_setting"),
    ] {
        let (status, problem) =
            world.post(NOTICES, json!({ "run_id": executor.bundle.run_id, "code": code })).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{code}: {problem}");
        assert!(problem["detail"].as_str().unwrap().contains(cause), "{problem}");
    }
    assert_eq!(world.get(NOTICES).await.1["items"], json!([]));
}
