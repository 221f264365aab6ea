//! The commands of `plumb team`.

use plumbline_test_support::cli::server::Reply;
use serde_json::{Value, json};

use super::Scripts::{Get, Nothing};
use super::world::{id, path, server};
use super::{Row, run};

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let team = json!({ "id": id('L'), "name": "dba", "description": "Databases", "member_count": 1 });
    let mut detail = team.clone();
    detail["members"] = json!([{ "user_id": id('P'), "email": "ada@example.com", "is_direct": true,
        "groups": ["db-admins"], "confirmed_at": null, "is_disabled": false }]);
    detail["members_omitted"] = json!(0);
    detail["groups"] =
        json!([{ "name": "db-admins", "member_count": 1 }, { "name": "typo", "member_count": 0 }]);
    detail["warnings"] =
        json!([{ "message": "No groups claim.", "user_count": 3, "users": ["bob@example.com"] }]);
    vec![
        ("GET /teams", 200, json!({ "items": [team] })),
        ("POST /teams", 201, detail.clone()),
        ("GET /teams/L", 200, detail.clone()),
        ("PATCH /teams/L", 200, detail),
        ("DELETE /teams/L", 204, Value::Null),
        ("DELETE /teams/L/members/P", 204, Value::Null),
    ]
}

const DBA: &str = "team dba\nid L\ndescription Databases\ngroups db-admins (1 user)\n\
    typo (no user has signed in with this group)\n\nMEMBER SOURCE GROUPS CONFIRMED\n\
    ada@example.com direct, group db-admins -\n\nPossibly missing: bob@example.com and 2 more. No groups claim.";

pub(super) fn rows() -> Vec<Row> {
    let update = |line, call| (line, call, Get("PATCH /teams/L"), DBA);
    vec![
        (
            "team list --limit 7",
            "GET /teams?limit=7",
            Get("GET /teams"),
            "ID NAME MEMBERS DESCRIPTION\nL dba 1 Databases",
        ),
        ("team show DBA", "GET /teams/L", Get("GET /teams/L"), DBA),
        (
            "team create dba --member ada@example.com --group db-admins",
            r#"POST /teams {"groups":["db-admins"],"members":["ada@example.com"],"name":"dba"}"#,
            Get("POST /teams"),
            DBA,
        ),
        update("team update L --name data", r#"PATCH /teams/L {"name":"data"}"#),
        update("team add-member dba a@b.c d@e.f", r#"PATCH /teams/L {"add_members":["a@b.c","d@e.f"]}"#),
        update("team add-group dba sre", r#"PATCH /teams/L {"add_groups":["sre"]}"#),
        update("team remove-group dba sre", r#"PATCH /teams/L {"remove_groups":["sre"]}"#),
        (
            "team remove-member dba Ada@example.com",
            "DELETE /teams/L/members/P",
            Nothing,
            "Removed ada@example.com from team dba.",
        ),
        ("team delete dba --yes", "DELETE /teams/L", Nothing, "Deleted team dba."),
    ]
}

#[tokio::test]
async fn an_unknown_team_or_member_and_a_member_who_remains_are_failures() {
    let server = server("team").await;
    let remains = Reply::problem(409, "team-member-remains", "still a member through db-admins");
    server.on("DELETE", &path("/teams/L/members/P"), [remains]);
    for (line, error) in [
        ("team show dbas", "existing teams: dba"),
        ("team remove-member dba bob@example.com", "bob@example.com is not a direct member of team dba"),
        ("team remove-member dba ada@example.com", "still a member through db-admins"),
    ] {
        let ran = run(&server, line, &[]).await;
        assert_eq!((ran.code, ran.stdout.as_str()), (1, ""), "{line}: {ran:?}");
        assert!(ran.stderr.contains(error), "{line}: {ran:?}");
    }
}
