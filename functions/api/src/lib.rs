//! The users' routes under `/api/v1`, and Terraform's under `/api/v2`: decode, one use case, encode.
//!
//! It may not launch anything, reach the outside, or run tenants' code.

pub mod body;
pub mod caller;
mod endpoint;
pub mod etag;
pub mod guard;
pub mod idempotency;
mod lambda_payloads;
pub mod layers;
mod notices;
pub mod openapi;
pub mod problem;
mod refresh_cookie;
pub mod routes;
mod setup;
pub mod stages;
pub mod tfe;

use std::sync::LazyLock;

use axum::Router;
use axum::middleware::{from_fn, from_fn_with_state};
use plumbline_core::Deps;

/// Every route of this function, each behind its rule.
///
/// # Panics
/// If a route has no rule, or a rule no route: neither is ever deployed.
pub fn router(deps: Deps) -> Router {
    let guarded = ROUTES
        .clone()
        .layer(from_fn_with_state(deps.clone(), setup::announce_file))
        .layer(from_fn_with_state(deps.clone(), guard::guard));
    // The guard applies only to `/api/v1`. These routes are public or do their own authentication.
    let others = routes::issuer_keys::documents()
        .merge(routes::metrics::route())
        .merge(routes::module_protocol::routes())
        .merge(routes::terraform_logins::token_route())
        .merge(tfe::router());
    layers::wrap(guarded.merge(others).with_state(deps))
}

static ROUTES: LazyLock<Router<Deps>> = LazyLock::new(|| {
    let (router, document) = openapi::mount(endpoint::undocumented(routes::endpoints()));
    let wrong = guard::mismatches(&document);
    assert!(wrong.is_empty(), "routes without a rule, or rules without a route: {wrong:?}");
    router.layer(from_fn(etag::revalidate)).merge(openapi::route())
});
