//! The part of the HCP Terraform API that Terraform's `cloud` block and API-driven runs use, under `/api/v2`.
//!
//! Handlers translate between JSON:API and the use cases that `/api/v1` calls. They return [`Problem`]s, which are
//! converted here. Each file lists its own routes, and a [`Route`] cannot be declared without its access rule.
//!
//! The clients cannot be changed, so responses follow their behavior. For example, a rejected run is `errored`, because
//! Terraform exits with 0 for `discarded`.

pub mod documents;
mod guard;
pub mod ids;
pub mod requests;
mod table;

mod configuration_versions;
mod discovery;
mod lists;
mod locks;
mod organizations;
mod outputs;
mod phases;
mod projects;
mod relays;
mod run_reads;
mod run_requests;
mod runs;
mod state_versions;
mod tags;
mod variables;
mod workspace_edits;
mod workspaces;

use std::collections::BTreeSet;
use std::sync::LazyLock;

use axum::Router;
use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{any, get};
use plumbline_core::Deps;

use crate::lambda_payloads;
use crate::problem::Problem;

pub(crate) use guard::Located;
pub(crate) use table::handler;
pub use table::{Access, Call, Locator, Route, Subject};

/// What every route's path starts with.
pub const PREFIX: &str = "/api/v2";

/// Every route.
#[rustfmt::skip]
pub static ROUTES: LazyLock<Vec<Route>> = LazyLock::new(|| {
    [
        configuration_versions::routes(),
        discovery::routes(),
        lists::routes(),
        locks::routes(),
        organizations::routes(),
        outputs::routes(),
        phases::routes(),
        projects::routes(),
        relays::routes(),
        run_reads::routes(),
        runs::routes(),
        state_versions::routes(),
        tags::routes(),
        variables::routes(),
        workspace_edits::routes(),
        workspaces::routes(),
    ]
    .concat()
});

/// The routes, the answer for unsupported ones, and the discovery document.
pub(crate) fn router() -> Router<Deps> {
    let paths = ROUTES.iter().map(|route| route.path).chain([""]);
    // Some libraries end a path with a slash.
    let paths =
        paths.flat_map(|path| [path.to_owned(), format!("{path}/")]).chain(["/{*unsupported}".to_owned()]);
    let router = Router::new().route("/.well-known/terraform.json", get(discovery::services));
    let paths: BTreeSet<String> = paths.collect();
    paths.into_iter().fold(router, |router, path| router.route(&format!("{PREFIX}{path}"), any(serve)))
}

/// The answer for a feature of HCP Terraform that Plumbline lacks. Clients hide the text of a 404 and retry a 501 for
/// minutes, so it is a 400.
pub(crate) fn not_supported(detail: impl Into<String>) -> Problem {
    Problem::new(StatusCode::BAD_REQUEST, "not-supported", "Not supported by Plumbline", detail)
}

async fn serve(State(deps): State<Deps>, request: Request) -> Response {
    let response = dispatch(deps, request).await.unwrap_or_else(Problem::into_response);
    let mut response = documents::convert_problem(response).await;
    let is_limited = response.status() == StatusCode::TOO_MANY_REQUESTS;
    let headers = response.headers_mut();
    // Without a version of at least 2.5, clients refuse the `cloud` block. This name selects plain-text logs.
    headers.insert("tfp-api-version", HeaderValue::from_static("2.6"));
    headers.insert("tfp-appname", HeaderValue::from_static("Terraform Enterprise"));
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    if is_limited {
        let seconds = headers.get(header::RETRY_AFTER).cloned().unwrap_or(HeaderValue::from_static("1"));
        headers.insert("x-ratelimit-reset", seconds);
    }
    response
}

async fn dispatch(deps: Deps, request: Request) -> Result<Response, Problem> {
    let route = find_route(&request).ok_or_else(|| {
        not_supported(format!(
            "Plumbline does not support {} on this path of the HCP Terraform API. Use the plumb CLI or /api/v1.",
            request.method()
        ))
    })?;
    let request = guard::admit(&deps, route, request).await?;
    let is_on_lambda = lambda_payloads::is_event(&request);
    let response = (route.handler)(request, deps).await;
    // The shared layer checks this too, but its problem would not be converted, and clients would hide the reason.
    if is_on_lambda { lambda_payloads::require_fit(response).await } else { Ok(response) }
}

/// A path can have a route for runs and another for users. The token selects between them.
fn find_route(request: &Request) -> Option<&'static Route> {
    let path =
        request.extensions().get::<MatchedPath>()?.as_str().strip_prefix(PREFIX)?.trim_end_matches('/');
    let method = if request.method() == Method::HEAD { "GET" } else { request.method().as_str() };
    let is_run = guard::has_run_password(request.headers());
    let candidates = ROUTES.iter().filter(|route| (route.method, route.path) == (method, path));
    candidates.max_by_key(|route| (route.access == Access::Run) == is_run)
}
