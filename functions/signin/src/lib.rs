//! Sign-in through the identity provider that the installation named.
//!
//! It is the one function that speaks with the provider, because `api` reaches nothing outside. It decides nothing about
//! anybody (`core/src/identity/oidc_logins` does), holds no secret that tokens are signed with, reads no password and opens no
//! session: what it hands out is a one-time code, in the fragment of an address of ours or to a port of this very
//! machine, and in no place where a server would log it.
//!
//! A compromised `signin` can grant superadmin status, because it writes users and roles, but cannot read a business unit's
//! secrets.

mod answers;
mod check;
mod claims;
mod cookie;
mod provider;
mod routes;
mod web;

use std::sync::Arc;

use axum::Router;
use axum::routing::{get, post};
use plumbline_core::Deps;
use plumbline_core::identity::oidc_logins::settings::CALLBACK;

use provider::Providers;

const LOGIN: &str = "/api/v1/auth/oidc/login";
const CHECK: &str = "/api/v1/auth/oidc/check";
/// The console page that ends a sign-in. The code or the error is in the fragment, which no server sees.
const FINISH: &str = "/auth/oidc-finish";

/// What the routes share.
#[derive(Clone)]
struct Signin {
    deps: Deps,
    providers: Arc<Providers>,
}

/// Whether this function answers the path.
pub fn serves(path: &str) -> bool {
    [LOGIN, CALLBACK, CHECK].contains(&path)
}

/// Every route of this function.
pub fn router(deps: Deps) -> Router {
    let checks: Router = Router::new().route(CHECK, post(check::check)).with_state(deps.clone());
    let signin = Signin { deps, providers: Arc::default() };
    let router = Router::new().route(LOGIN, get(routes::login)).route(CALLBACK, get(routes::callback));
    plumbline_api::layers::wrap(router.with_state(signin).merge(checks))
}
