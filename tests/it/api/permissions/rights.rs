//! Every route as a viewer with each right: a grant opens what the document lists, and nothing else.

use std::collections::BTreeMap;

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::store::state_client::insert_workspace;
use serde_json::json;
use uuid::Uuid;

use super::{ALLOWED, Everybody, Matrix, key, walk};

/// The name of the workspace that every route is called for.
const INSIDE: &str = "net";
/// The name of another workspace.
const OUTSIDE: &str = "neighbour";

#[derive(Clone, Copy, Debug)]
enum Via {
    Session,
    /// An `admin` key that its owner created before becoming a viewer.
    Key,
}

/// The token of a new viewer who has one right on the workspaces of that name.
async fn grantee(everybody: &Everybody, via: Via, right: &str, workspace: &str) -> String {
    let plane = everybody.unit.plane();
    let session = plane.member(everybody.unit.backend.unit, Role::Admin).await;
    let me = plane.call("GET", "/api/v1/me", session.as_str(), None).await.2;
    let token = match via {
        Via::Session => session,
        Via::Key => key(plane, &session, json!({ "name": "k", "capability": "admin" })).await,
    };
    let user: Uuid = me["id"].as_str().unwrap().parse().unwrap();
    let conn = plane.db().conn().await.unwrap();
    conn.execute("UPDATE memberships SET role = 'viewer' WHERE user_id = $1", &[&user]).await.unwrap();
    drop(conn);
    let grant = json!({ "user": user, "rights": [right], "selector": { "names": [workspace] } });
    let admin = everybody.tokens["admin"].as_deref();
    let (status, _, created) = plane.call("POST", "/api/v1/grants", admin, grant).await;
    assert_eq!(status, StatusCode::CREATED, "{created}");
    token
}

async fn sweep(via: Via) {
    let (roles, opened) = (Matrix::read(), Matrix::of("| opened route |"));
    assert_eq!(opened.columns, ["plan", "apply", "approve", "edit_variables", "read_state"]);
    assert!(opened.rows.keys().all(|route| roles.rows.contains_key(route)), "{:?}", opened.rows.keys());
    // Without a grant, a viewer's key of any capability can do what a `read` key can.
    let ungranted = match via {
        Via::Session => "viewer",
        Via::Key => "key read",
    };
    let ungranted = roles.columns.iter().position(|column| column == ungranted).unwrap();

    let mut everybody = Everybody::gather().await;
    let plane = everybody.unit.plane();
    let other = insert_workspace(plane, everybody.unit.backend.unit, "runs_and_people").await;
    let conn = plane.db().conn().await.unwrap();
    conn.execute("UPDATE workspaces SET name = $2 WHERE id = $1", &[&other, &OUTSIDE]).await.unwrap();
    drop(conn);

    let (mut columns, mut rows) = (Vec::new(), BTreeMap::<String, Vec<String>>::new());
    for (at, right) in opened.columns.iter().enumerate() {
        for workspace in [INSIDE, OUTSIDE] {
            let column: &'static str = format!("{via:?} with {right} on {workspace}").leak();
            let token = grantee(&everybody, via, right, workspace).await;
            everybody.tokens.insert(column, Some(token));
            columns.push(column);
            for (route, cells) in &roles.rows {
                let is_listed = opened.rows.get(route).is_some_and(|rights| rights[at] == ALLOWED);
                let expected = if is_listed && workspace == INSIDE { ALLOWED } else { &cells[ungranted] };
                rows.entry(route.clone()).or_default().push(expected.to_owned());
            }
        }
    }
    let expected = Matrix { columns: columns.iter().map(ToString::to_string).collect(), rows };

    let (asked, wrong) = walk(&expected, &everybody, &columns).await;
    assert!(wrong.is_empty(), "{}", wrong.into_values().collect::<String>());
    assert_eq!(asked, roles.rows.len() * 10);
}

#[tokio::test]
async fn each_right_opens_its_routes_inside_its_selector_and_nothing_else() {
    sweep(Via::Session).await;
}

#[tokio::test]
async fn a_key_gets_the_routes_of_its_owners_grant_and_nothing_else() {
    sweep(Via::Key).await;
}
