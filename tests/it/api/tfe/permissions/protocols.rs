//! The routes outside `/api/v1` and `/api/v2`. They are taken from the router, so a new one fails until it is covered.

use std::collections::BTreeSet;

use plumbline_api::tfe::{PREFIX, ROUTES};
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::platform::access::Role;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::world::WorkspaceFixture;

use crate::api::terraform_logins::log_in;
use crate::api::tfe::Tfe;
use crate::api::{module_rows, shell};

const REGISTRY: &str = "/api/registry/v1/modules/{namespace}/{name}/{provider}/";
/// They accept no API key, session or run password. Those that take another proof have their own tests.
const WITHOUT_CALLER: [&str; 9] = [
    "/.well-known/jwks.json",
    "/.well-known/openid-configuration",
    "/.well-known/terraform.json",
    "/api/oauth/token",
    "/api/v1/openapi.json",
    "/api/v2",
    "/api/v2/",
    "/api/v2/{*unsupported}",
    "/metrics",
];

/// Every path of the API function. axum lists them only in its `Debug` output.
fn served(plane: &TestPlane) -> BTreeSet<String> {
    let router = format!("{:?}", plumbline_api::router(plane.deps.clone()));
    let (routes, _) = router.split_once("fallback_router").unwrap();
    routes.split('"').filter(|text| text.starts_with('/')).map(str::to_owned).collect()
}

#[tokio::test]
async fn every_path_of_the_router_is_in_a_sweep() {
    let mut rest = served(&TestPlane::start().await);
    let v1 = shell::routes().into_iter().map(|route| route.pattern);
    for swept in v1.chain(ROUTES.iter().map(|route| format!("{PREFIX}{}", route.path))) {
        rest.remove(&swept);
    }
    // The same routes, behind the same guard.
    rest.retain(|path| ROUTES.iter().all(|route| *path != format!("{PREFIX}{}/", route.path)));
    rest.retain(|path| !path.starts_with(REGISTRY));
    assert_eq!(rest, BTreeSet::from(WITHOUT_CALLER.map(str::to_owned)));
}

#[tokio::test]
async fn every_registry_route_serves_only_the_callers_own_and_shared_modules() {
    let world = WorkspaceFixture::new().await;
    let plane = &world.plane;
    let mut paths = served(plane);
    paths.retain(|path| path.starts_with(REGISTRY));
    assert!(paths.len() >= 2, "{paths:?}");
    world.trigger("plan").await;
    let (executor, viewer) = (FakeExecutor::start(plane).await, plane.user(Role::Viewer).await);
    let scope = [WorkspaceId(world.workspace.parse().unwrap())];
    let callers = [
        ("session", Tfe::new(plane, &viewer)),
        ("login key", Tfe::new(plane, &log_in(plane, &viewer).await.1)),
        ("scoped key", Tfe::with_key(plane, &world.token, "read", &scope).await),
        ("run", Tfe::new(plane, &executor.bundle.run_password)),
    ];
    module_rows::ensure(plane, plane.unit("other").await).await;

    for (owner, is_shared, is_visible) in
        [("other", false, false), ("other", true, true), ("default", false, true)]
    {
        let unit = plane.unit(owner).await;
        world.run_sql(&format!("UPDATE modules SET business_unit_id = '{unit}', shared = {is_shared}")).await;
        for pattern in &paths {
            let path = pattern.replace("{namespace}/{name}/{provider}", &format!("{owner}/theirs/aws"));
            let path = path.replace("{version}", "1.0.0");
            for token in ["", "unknown", "plb_unknown", "plw_unknown"] {
                assert_eq!(plane.call("GET", &path, token, None).await.0, 401, "{token}: {path}");
            }
            for (who, caller) in &callers {
                let token = caller.token.as_str();
                let real = plane.call("GET", &path, token, None).await;
                let missing = plane.call("GET", &path.replace("theirs", "nothing"), token, None).await;
                assert_eq!((real.0.is_success(), missing.0.as_u16()), (is_visible, 404), "{who}: {path}");
                assert!(is_visible || real.2["detail"] == missing.2["detail"], "{who}: {path}: {}", real.2);
                assert_eq!(plane.call("POST", &path, token, None).await.0, 405, "{who}: {path}");
            }
        }
    }
}
