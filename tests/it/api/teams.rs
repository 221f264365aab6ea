//! Teams and their direct members. `oidc_logins/teams.rs` covers members from identity provider groups.

use http::StatusCode;
use plumbline_core::formats::ids::{BusinessUnitId, UserId};
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::teams::service::resolve;
use plumbline_test_support::plane::{TestPlane, slug};
use serde_json::{Value, json};

/// The admin of a business unit.
pub(super) struct Admin<'a> {
    plane: &'a TestPlane,
    unit: BusinessUnitId,
    pub(super) token: String,
}

impl<'a> Admin<'a> {
    pub(super) async fn of(plane: &'a TestPlane, slug: &str) -> Self {
        plane.admin_token().await;
        let unit = plane.unit(slug).await;
        Self { plane, unit, token: plane.member(unit, Role::Admin).await }
    }

    pub(super) async fn call(
        &self,
        method: &str,
        path: &str,
        body: impl Into<Option<Value>>,
    ) -> (StatusCode, Value) {
        let (status, _, answer) =
            self.plane.call(method, &format!("/api/v1/{path}"), self.token.as_str(), body).await;
        (status, answer)
    }

    pub(super) async fn ok(&self, method: &str, path: &str, body: impl Into<Option<Value>>) -> Value {
        let (status, answer) = self.call(method, path, body).await;
        assert!(status.is_success(), "{method} {path}: {status} {answer}");
        answer
    }

    /// Edits whichever version is stored. Returns the response headers.
    pub(super) async fn edit(&self, method: &str, path: &str, body: Value) -> http::HeaderMap {
        let (status, headers, answer) = self
            .plane
            .call_with(method, &format!("/api/v1/{path}"), self.token.as_str(), body, &[("if-match", "*")])
            .await;

        assert!(status.is_success(), "{method} {path}: {status} {answer}");
        headers
    }

    /// The path of a new team.
    pub(super) async fn create(&self, team: Value) -> String {
        format!("teams/{}", self.ok("POST", "teams", team).await["id"].as_str().unwrap())
    }

    /// The addresses in the relation that grants and approval rules read.
    pub(super) async fn effective(&self, team: &str) -> Vec<String> {
        const MEMBERS: &str =
            "SELECT email FROM team_members JOIN users ON users.id = user_id WHERE team_id = $1 ORDER BY 1";
        let id: uuid::Uuid = team.trim_start_matches("teams/").parse().unwrap();
        let conn = self.plane.db().conn().await.unwrap();
        conn.query(MEMBERS, &[&id]).await.unwrap().iter().map(|row| row.get(0)).collect()
    }

    /// The team's audit entries as `ACTION` or `ACTION SOURCE`, oldest first.
    pub(super) async fn history(&self, team: &str) -> Vec<String> {
        let path = format!("audit?resource_type=team&resource_id={}", team.trim_start_matches("teams/"));
        let log = self.ok("GET", &path, None).await;
        let line = |entry: &Value| {
            let words = [&entry["action"], &entry["details"]["source"]];
            Vec::from_iter(words.into_iter().filter_map(Value::as_str)).join(" ")
        };
        log["items"].as_array().unwrap().iter().rev().map(line).collect()
    }

    async fn viewer(&self, email: &str) -> UserId {
        let memberships = json!([{ "business_unit_id": self.unit, "role": "viewer" }]);
        let user = self.ok("POST", "users", json!({ "email": email, "memberships": memberships })).await;
        user["id"].as_str().unwrap().parse().unwrap()
    }

    async fn sql(&self, statements: &str) {
        self.plane.db().conn().await.unwrap().batch(statements).await.unwrap();
    }
}

const ADA: &str = "ada@plumbline.test";
const BOB: &str = "bob@plumbline.test";

#[tokio::test]
async fn a_team_is_created_renamed_staffed_and_deleted_with_an_audit_entry_for_each_change() {
    let plane = TestPlane::start().await;
    let admin = Admin::of(&plane, "default").await;
    let (ada, _) = (admin.viewer(ADA).await, admin.viewer(BOB).await);
    let team = admin.create(json!({ "name": "dba", "members": ["Ada@Plumbline.test"] })).await;

    let change = json!({ "name": "Databases", "add_members": [ADA, BOB] });
    let updated = admin.ok("PATCH", &team, change.clone()).await;
    assert_eq!((&updated["name"], &updated["member_count"]), (&json!("Databases"), &json!(2)));
    let expected = json!({ "user_id": ada, "email": ADA, "is_direct": true, "groups": [], "confirmed_at": null,
        "is_disabled": false });
    assert_eq!(updated["members"][0], expected);
    assert_eq!(admin.ok("PATCH", &team, change).await, updated, "a repeated change does nothing");

    let conn = plane.db().conn().await.unwrap();
    let ids = resolve(&conn, admin.unit, &["databases".into(), "DATABASES".into()]).await.unwrap();
    assert_eq!(json!(ids), json!([updated["id"]]));
    let unknown = resolve(&conn, admin.unit, &["dba".into()]).await.unwrap_err();
    assert_eq!(unknown.to_string(), "unknown team \"dba\"; existing teams: Databases");
    drop(conn);

    let member = format!("{team}/members/{ada}");
    admin.ok("DELETE", &member, None).await;
    assert_eq!(admin.effective(&team).await, [BOB]);
    assert_eq!(admin.call("DELETE", &member, None).await.0, StatusCode::NOT_FOUND);
    admin.ok("DELETE", &team, None).await;
    assert!(admin.effective(&team).await.is_empty());
    let expected = [
        "team.create",
        "team.member_add direct",
        "team.update",
        "team.member_add direct",
        "team.member_remove direct",
        "team.delete",
    ];
    assert_eq!(admin.history(&team).await, expected);
}

#[tokio::test]
async fn only_enabled_members_of_the_business_unit_are_in_its_teams() {
    let plane = TestPlane::start().await;
    let (admin, other) = (Admin::of(&plane, "default").await, Admin::of(&plane, "other").await);
    let (ada, bob) = (admin.viewer(ADA).await, other.viewer(BOB).await);
    let team = admin.create(json!({ "name": "dba" })).await;

    let change = json!({ "name": "renamed", "add_members": [ADA, BOB] });
    let (status, problem) = admin.call("PATCH", &team, change).await;
    assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("add_members")));
    assert_eq!(admin.call("PUT", &format!("{team}/members/{bob}"), None).await.0, StatusCode::NOT_FOUND);
    let unchanged = admin.ok("GET", &team, None).await;
    assert_eq!((&unchanged["name"], &unchanged["members"]), (&json!("dba"), &json!([])));

    admin.ok("PUT", &format!("{team}/members/{ada}"), None).await;
    admin.ok("POST", &format!("users/{ada}/disable"), None).await;
    assert!(admin.effective(&team).await.is_empty());
    let shown = admin.ok("GET", &team, None).await;
    assert_eq!((&shown["member_count"], &shown["members"][0]["is_disabled"]), (&json!(0), &json!(true)));
    admin.ok("POST", &format!("users/{ada}/enable"), None).await;
    assert_eq!(admin.effective(&team).await, [ADA]);

    // A superadmin, because the unit's admin cannot see a user who has left it.
    let root = Admin { token: plane.admin_token().await, ..other };
    let user = format!("users/{ada}");
    let join = |role| json!({ "add_memberships": [{ "business_unit_id": admin.unit, "role": role }] });
    root.ok("PATCH", &user, join("operator")).await;
    assert_eq!(admin.effective(&team).await, [ADA], "a new role keeps the teams");
    root.ok("PATCH", &user, json!({ "remove_memberships": [admin.unit] })).await;
    root.ok("PATCH", &user, join("viewer")).await;
    assert!(admin.effective(&team).await.is_empty(), "rejoining revives nothing");

    admin.ok("PUT", &format!("{team}/members/{ada}"), None).await;
    admin.ok("DELETE", &user, None).await;
    let expected = [
        "team.create",
        "team.member_add direct",
        "team.member_remove business_unit",
        "team.member_add direct",
        "team.member_remove business_unit",
    ];
    assert_eq!(admin.history(&team).await, expected);
}

#[tokio::test]
async fn concurrent_admins_get_one_team_for_a_name_and_keep_each_others_changes() {
    let plane = TestPlane::start().await;
    let (one, two) = (Admin::of(&plane, "default").await, Admin::of(&plane, "default").await);
    let (first, second) = tokio::join!(
        one.call("POST", "teams", json!({ "name": "dba" })),
        two.call("POST", "teams", json!({ "name": "DBA" })),
    );
    let (won, lost) = if first.0 == StatusCode::CREATED { (first, second) } else { (second, first) };
    assert_eq!((won.0, lost.0, slug(&lost.1)), (StatusCode::CREATED, StatusCode::CONFLICT, "team-exists"));
    Admin::of(&plane, "other").await.create(json!({ "name": "dba" })).await;

    let team = one.create(json!({ "name": "sre" })).await;
    assert_eq!(slug(&one.call("PATCH", &team, json!({ "name": "Dba" })).await.1), "team-exists");
    tokio::join!(
        one.ok("PATCH", &team, json!({ "name": "SRE", "add_groups": ["a"] })),
        two.ok("PATCH", &team, json!({ "description": "On call", "add_groups": ["b"] })),
    );
    let shown = one.ok("GET", &team, None).await;
    assert_eq!((&shown["name"], &shown["description"]), (&json!("SRE"), &json!("On call")));
    assert_eq!(
        shown["groups"],
        json!([{ "name": "a", "member_count": 0 }, { "name": "b", "member_count": 0 }])
    );
}

#[tokio::test]
async fn each_limit_is_reported_with_its_value() {
    let plane = TestPlane::start().await;
    let admin = Admin::of(&plane, "default").await;
    admin.viewer(ADA).await;
    let groups = Vec::from_iter((0..50).map(|n| format!("group-{n}")));
    let team = admin.create(json!({ "name": "full", "groups": groups })).await;
    admin
        .sql(
            "INSERT INTO users (id, email) SELECT md5(n::text)::uuid, n || '@many.test' FROM generate_series(1, 1000) n;
             INSERT INTO memberships (user_id, business_unit_id, role)
             SELECT users.id, teams.business_unit_id, 'viewer' FROM users, teams WHERE email LIKE '%@many.test';
             INSERT INTO team_users (business_unit_id, team_id, user_id)
             SELECT teams.business_unit_id, teams.id, users.id FROM users, teams WHERE email LIKE '%@many.test';
             INSERT INTO teams (id, business_unit_id, name)
             SELECT gen_random_uuid(), business_unit_id, 'team-' || n FROM teams, generate_series(1, 499) n;
             ANALYZE users, memberships, team_users, teams",
        )
        .await;

    for (method, path, body, detail) in [
        ("POST", "teams", json!({ "name": "more" }), "a business unit can have at most 500 teams"),
        ("PATCH", team.as_str(), json!({ "add_groups": ["more"] }), "a team can have at most 50 groups"),
        (
            "PATCH",
            team.as_str(),
            json!({ "add_members": [ADA] }),
            "a team can have at most 1000 direct members",
        ),
    ] {
        let (status, problem) = admin.call(method, path, body).await;
        assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "team-limit"), "{problem}");
        assert_eq!(problem["detail"], detail);
    }
    let swapped =
        admin.ok("PATCH", &team, json!({ "add_groups": ["more"], "remove_groups": ["group-0"] })).await;
    assert_eq!(swapped["member_count"], 1000);
    let (status, problem) = admin.call("PATCH", &team, json!({ "remove_groups": ["group-0"] })).await;
    assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("remove_groups")));
}

#[tokio::test]
async fn a_team_that_an_approval_rule_names_is_not_deleted() {
    let plane = TestPlane::start().await;
    let admin = Admin::of(&plane, "default").await;
    let team = admin.create(json!({ "name": "dba" })).await;
    let rule =
        json!({ "name": "data", "risk_min": "stateful_destroy", "approvers_min": 1, "teams": ["dba"] });
    let rule = admin.ok("POST", "approval-rules", rule).await;

    let (status, problem) = admin.call("DELETE", &team, None).await;
    assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "team-in-use"));
    assert_eq!(problem["approval_rules"], json!(["data"]));

    admin.ok("DELETE", &format!("approval-rules/{}", rule["id"].as_str().unwrap()), None).await;
    admin.ok("DELETE", &team, None).await;
}
