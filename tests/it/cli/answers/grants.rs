//! `plumb access`.

use serde_json::{Value, json};

use super::Row;
use super::Scripts::{Get, Nothing};
use super::world::id;

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let grant = json!({ "id": id('L'), "team": "web", "user": null, "rights": ["plan", "approve"],
        "selector": { "environments": ["dev"] }, "workspace_count": 2, "examples": ["api", "web"], "warnings": [] });
    let source = json!({ "description": "grant to team web (plan) on all workspaces" });
    let miss = json!({ "description": "grant to team dba (approve) on all workspaces, but the user is not in that team" });
    let access = json!({ "user": "bo@example.com", "role": "viewer", "workspace": "web", "permissions": [
        { "operation": "plan", "allowed": true, "sources": [source], "near_misses": [] },
        { "operation": "apply", "allowed": false, "sources": [], "near_misses": [] },
        { "operation": "approve", "allowed": false, "sources": [], "near_misses": [miss] },
    ] });
    vec![
        ("GET /grants", 200, json!({ "items": [grant.clone()] })),
        ("POST /grants", 201, grant.clone()),
        ("GET /grants/L", 200, grant.clone()),
        ("PUT /grants/L", 200, grant),
        ("DELETE /grants/L", 204, Value::Null),
        ("GET /workspaces/W/access", 200, access),
    ]
}

pub(super) fn rows() -> Vec<Row> {
    vec![
        (
            "access grant list",
            "GET /grants",
            Get("GET /grants"),
            "ID GRANTEE RIGHTS SELECTOR WORKSPACES\nL team web plan,approve environment dev 2",
        ),
        (
            "access grant create --team web --rights plan,approve --environment dev",
            r#"POST /grants {"rights":["plan","approve"],"selector":{"environments":["dev"]},"team":"web"}"#,
            Get("POST /grants"),
            "Created grant L for team web: plan, approve on environment dev.\n2 workspaces match now: api, web",
        ),
        (
            "access grant update L --all-workspaces",
            r#"PUT /grants/L {"selector":{"names":["*"]}}"#,
            Get("PUT /grants/L"),
            "Updated grant L for team web: …",
        ),
        ("access grant delete L", "DELETE /grants/L", Nothing, "Deleted the grant."),
        (
            "access explain bo W",
            "GET /workspaces/W/access?user=bo",
            Get("GET /workspaces/W/access"),
            "bo@example.com (viewer) on web\nPERMISSION ALLOWED REASON\n\
             plan yes grant to team web (plan) on all workspaces\napply no no role or grant gives it\n\
             approve no grant to team dba (approve) on all workspaces, but the user is not in that team",
        ),
    ]
}
