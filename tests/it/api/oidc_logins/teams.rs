//! Team members who come from identity provider groups.

use std::time::Duration;

use http::StatusCode;
use plumbline_test_support::plane::slug;
use serde_json::{Value, json};

use super::{Browser, OidcFixture, ada};
use crate::api::teams::Admin;

const ADA: &str = "ada@plumbline.test";

/// Signs Ada in with these groups, or without a groups claim. Returns her ID.
async fn sign_in(world: &OidcFixture, groups: Option<Value>) -> String {
    let mut ada = ada();
    ada.as_object_mut().unwrap().remove("groups");
    if let Some(groups) = groups {
        ada["groups"] = groups;
    }
    world.idp.person(ada);
    world.who_signs_in().await["id"].as_str().unwrap().to_owned()
}

/// The only warning of a team, as its reason and users.
async fn warning(admin: &Admin<'_>, team: &str) -> Value {
    let shown = admin.ok("GET", team, None).await;
    let [warning] = shown["warnings"].as_array().unwrap().as_slice() else { panic!("{shown}") };
    json!([warning["reason"], warning["users"]])
}

#[tokio::test]
async fn group_membership_follows_the_last_sign_in_and_the_current_mapping() {
    let world = OidcFixture::start().await;
    let (admin, other) = (Admin::of(&world.plane, "default").await, Admin::of(&world.plane, "other").await);
    let id = sign_in(&world, Some(json!(["DB-Admins"]))).await;

    // No new sign-in is needed, and the group opens no other business unit.
    let new = json!({ "name": "dba", "groups": ["db-admins"] });
    let (team, foreign) = (admin.create(new.clone()).await, other.create(new).await);
    assert_eq!(admin.effective(&team).await, [ADA]);
    let elsewhere = other.ok("GET", &foreign, None).await;
    assert_eq!((&elsewhere["members"], &elsewhere["groups"][0]["member_count"]), (&json!([]), &json!(0)));
    let first = admin.ok("GET", &team, None).await["members"][0].clone();
    assert_eq!((&first["is_direct"], &first["groups"]), (&json!(false), &json!(["db-admins"])));

    world.plane.advance(Duration::from_secs(2)).await;
    sign_in(&world, Some(json!(["db-admins", "other"]))).await;
    let again = admin.ok("GET", &team, None).await;
    assert!(again["members"][0]["confirmed_at"].as_str().unwrap() > first["confirmed_at"].as_str().unwrap());

    let member = format!("{team}/members/{id}");
    admin.ok("PUT", &member, None).await;
    assert_eq!(admin.effective(&team).await, [ADA], "two sources are one member");
    for was_direct in [true, false] {
        let (status, problem) = admin.call("DELETE", &member, None).await;
        assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "team-member-remains"));
        assert_eq!(problem["direct_membership_removed"], was_direct);
        assert_eq!(problem["groups"], json!(["db-admins"]));
    }

    sign_in(&world, Some(json!([]))).await;
    assert!(admin.effective(&team).await.is_empty());
    assert_eq!(admin.ok("GET", &team, None).await["warnings"], json!([]), "an empty list is a full answer");
    sign_in(&world, Some(json!(["db-admins"]))).await;
    admin.ok("PATCH", &team, json!({ "remove_groups": ["DB-ADMINS"] })).await;
    assert!(admin.effective(&team).await.is_empty());

    let expected = [
        "team.create",
        "team.group_add",
        "team.member_add direct",
        "team.member_remove direct",
        "team.member_remove oidc",
        "team.member_add oidc",
        "team.group_remove",
    ];
    assert_eq!(admin.history(&team).await, expected);
    assert_eq!(other.history(&foreign).await, ["team.create", "team.group_add"]);
}

#[tokio::test]
async fn groups_that_a_sign_in_does_not_list_are_removed_and_the_team_says_why() {
    let world = OidcFixture::start().await;
    let admin = Admin::of(&world.plane, "default").await;
    let team = admin.create(json!({ "name": "dba", "groups": ["z-admins"] })).await;
    let groups = Some(json!(["z-admins"]));

    sign_in(&world, groups.clone()).await;
    sign_in(&world, None).await;
    assert!(admin.effective(&team).await.is_empty());
    assert_eq!(warning(&admin, &team).await, json!(["missing", [ADA]]));

    // An overage signs in without a role mapping, and is rejected with one.
    let mut overage = ada();
    overage.as_object_mut().unwrap().remove("groups");
    overage["_claim_names"] = json!({ "groups": "src1" });
    for is_rejected in [false, true] {
        sign_in(&world, groups.clone()).await;
        assert_eq!(admin.effective(&team).await, [ADA]);
        world.idp.person(overage.clone());
        if is_rejected {
            world.map(json!({ "readers": { "default": "viewer" } })).await;
            assert_eq!(Browser::default().sign_in(&world).await.error(), "oidc-refused");
        } else {
            world.sign_in().await;
        }
        assert!(admin.effective(&team).await.is_empty());
        assert_eq!(warning(&admin, &team).await, json!(["omitted", [ADA]]));
        assert_eq!(admin.history(&team).await.last().unwrap(), "team.member_remove oidc");
    }

    // Beyond the limit, a group that a team uses is still stored, and another only at the next sign-in.
    let many = (0..1000).map(|n| n.to_string()).chain(["z-admins".into(), "z-sre".into()]);
    let many = Some(json!(Vec::from_iter(many)));
    sign_in(&world, many.clone()).await;
    assert_eq!(admin.effective(&team).await, [ADA]);
    let later = admin.create(json!({ "name": "sre", "groups": ["z-sre"] })).await;
    assert_eq!(warning(&admin, &later).await, json!(["truncated", [ADA]]));
    sign_in(&world, many).await;
    assert_eq!(admin.effective(&later).await, [ADA]);
}
