//! How long access lasts without another single sign-on.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::orchestration::sweeps;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::limits::Limits;
use plumbline_runtime::Function;
use plumbline_test_support::idp::{Fault, Idp};
use plumbline_test_support::plane::{ADMIN_EMAIL, PASSWORD};
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use serde_json::{Value, json};

use super::{Browser, OidcFixture, ada};

/// Access tokens and ID tokens outlive the time that a test skips.
async fn start() -> OidcFixture {
    let age = Duration::from_secs(100 * 24 * 3600);
    let limits = Limits {
        bcrypt_cost: 4,
        logins_per_minute: 1000,
        access_token_age: age,
        refresh_token_age: age,
        ..Limits::default()
    };
    let idp = Idp::start().await;
    idp.set_fault(Fault::Claim("exp", json!(u32::MAX)));
    OidcFixture::start_with(idp, limits).await
}

async fn pass(world: &OidcFixture, minutes: u64) {
    world.plane.advance(Duration::from_secs(minutes * 60)).await;
}

async fn refresh(world: &OidcFixture, tokens: &mut Value) -> bool {
    let body = json!({ "refresh_token": tokens["refresh_token"] });
    let (status, _, next) = world.plane.call("POST", "/api/v1/auth/refresh", None, body).await;
    if status == StatusCode::OK {
        *tokens = next;
    }
    status == StatusCode::OK
}

async fn works(world: &OidcFixture, token: &Value) -> bool {
    world.plane.call("GET", "/api/v1/workspaces", token.as_str(), None).await.0 == StatusCode::OK
}

async fn sweep_after_days(world: &OidcFixture, days: u64) {
    pass(world, days * 24 * 60).await;
    let (deps, launcher) = (world.plane.as_function(Function::Reconciler), FakeLauncher::default());
    let (_, sweep) =
        sweeps::each(&deps, &launcher).into_iter().find(|(name, _)| *name == "users.suspensions").unwrap();
    sweep.await.unwrap();
}

#[tokio::test]
async fn a_sign_on_ends_after_a_day_however_often_it_is_refreshed_and_a_password_session_does_not() {
    let world = start().await;
    world.idp.person(ada());
    let mut tokens = world.sign_in().await;
    let login = json!({ "email": ADMIN_EMAIL, "password": PASSWORD });
    let mut local = world.plane.call("POST", "/api/v1/auth/token", None, login).await.2;

    for minutes in [20 * 60, 4 * 60 - 2] {
        pass(&world, minutes).await;
        assert!(refresh(&world, &mut tokens).await && refresh(&world, &mut local).await);
    }
    assert!(works(&world, &tokens["access_token"]).await);
    pass(&world, 3).await;
    assert!(!works(&world, &tokens["access_token"]).await, "the last access token ends with the sign-on");
    assert!(!refresh(&world, &mut tokens).await);
    assert!(refresh(&world, &mut local).await);
}

#[tokio::test]
async fn an_upgraded_installation_has_no_limit_until_one_is_set_for_its_sessions() {
    let world = start().await;
    let migration = include_str!("../../../../migrations/1202_sign_on_limits.sql");
    let conn = world.plane.db().conn().await.unwrap();
    conn.execute(&migration[migration.find("INSERT").unwrap()..], &[]).await.unwrap();
    let is_suggested = async || {
        world.as_admin("GET", "admin/checks").await.to_string().contains("auth.sign_on_max_hours 24")
    };
    assert!(is_suggested().await);
    world.idp.person(ada());
    let mut tokens = world.sign_in().await;
    for _ in 0..2 {
        pass(&world, 20 * 60).await;
        assert!(refresh(&world, &mut tokens).await);
    }

    world.set("auth.sign_on_max_hours", json!(24)).await;
    assert!(!refresh(&world, &mut tokens).await);
    assert!(!is_suggested().await);
}

#[tokio::test]
async fn the_keys_of_an_absent_user_stop_until_the_next_sign_on_unless_an_admin_disables_the_user() {
    let world = start().await;
    world.set("auth.oidc.default_role", json!("admin")).await;
    world.idp.person(json!({ "sub": "root", "email": ADMIN_EMAIL, "email_verified": true }));
    world.sign_in().await;
    world.idp.person(ada());
    let user = format!("users/{}", world.who_signs_in().await["id"].as_str().unwrap());
    let (tokens, new) = (world.sign_in().await, json!({ "name": "laptop", "capability": "read" }));
    let key =
        world.plane.call("POST", "/api/v1/api-keys", tokens["access_token"].as_str(), new).await.2["token"]
            .take();
    let is_suspended = async || world.as_admin("GET", &user).await["is_suspended"] == true;

    sweep_after_days(&world, 6).await;
    world.set("auth.suspend_after_days", json!(7)).await;
    sweep_after_days(&world, 0).await;
    assert!(works(&world, &key).await);
    sweep_after_days(&world, 2).await;
    assert!(is_suspended().await && !works(&world, &key).await);
    assert_eq!(world.entries("user.disable").await.len(), 1, "a superadmin with a password is exempt");
    let (root, unit) = (world.plane.login(ADMIN_EMAIL).await, [("x-business-unit", "default")]);
    let keys = world.plane.call_with("GET", "/api/v1/api-keys", root.as_str(), None, &unit).await.2;
    assert_eq!(keys["items"][0]["is_owner_disabled"], true, "{keys}");

    world.sign_in().await;
    assert!(!is_suspended().await && works(&world, &key).await);
    assert_eq!(world.entries("user.enable").await.len(), 1);

    sweep_after_days(&world, 8).await;
    world.as_admin("POST", &format!("{user}/enable")).await;
    sweep_after_days(&world, 6).await;
    assert!(works(&world, &key).await, "enabling starts the period again");

    sweep_after_days(&world, 2).await;
    world.as_admin("POST", &format!("{user}/disable")).await;
    assert!(!is_suspended().await);
    assert_eq!(Browser::default().sign_in(&world).await.error(), "oidc-account-disabled");
}

#[tokio::test]
async fn a_user_who_never_signs_on_is_suspended_once_passwords_are_off() {
    let world = start().await;
    let (id, email) = world.plane.insert_user().await;
    let is_suspended = async || world.as_admin("GET", &format!("users/{id}")).await["is_suspended"] == true;
    world.set("auth.provider", json!("both")).await;
    world.set("auth.suspend_after_days", json!(14)).await;
    sweep_after_days(&world, 30).await;
    assert!(!is_suspended().await);
    assert!(world.as_admin("GET", "admin/checks").await.to_string().contains(&email));

    world.set("auth.provider", json!("oidc")).await;
    sweep_after_days(&world, 13).await;
    assert!(!is_suspended().await, "the period starts when the user is first covered");
    sweep_after_days(&world, 2).await;
    assert!(is_suspended().await);
    assert_eq!(world.entries("user.disable").await.len(), 1, "a superadmin with a password is exempt");

    world.as_admin("POST", &format!("users/{id}/enable")).await;
    sweep_after_days(&world, 13).await;
    assert!(!is_suspended().await, "enabling starts the period again");
}

#[tokio::test]
async fn nobody_is_suspended_after_single_sign_on_was_turned_off() {
    let world = start().await;
    world.idp.person(ada());
    world.sign_in().await;
    world.set("auth.suspend_after_days", json!(1)).await;
    world.set("auth.provider", json!("local")).await;
    sweep_after_days(&world, 2).await;
    assert_eq!(world.entries("user.disable").await.len(), 0);
}
