//! The protocol's routes, relative to `/executor/v1`. Messages: `plumbline_core::formats::protocol`.

mod additions;
mod agents;
mod artifacts;
mod chart_logins;
mod dependencies;
mod downloads;
mod early_diffs;
mod ends;
mod external;
mod identity_tokens;
mod instances;
mod inventory;
mod module_credentials;
mod module_usage;
mod prices;
mod rehearsals;
mod releases;
mod restorations;
mod scan_results;
mod secrets;
mod self_tests;
mod state_checks;
mod steps;
mod tfstate;
mod trade;
mod warm;

use axum::Router;
use axum::handler::Handler;
use axum::routing::{MethodRouter, any, get, post, put};
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::formats::protocol::VERSION;

use crate::problem::unsupported_protocol;

/// One path, the methods that mean something there, and what answers them.
pub(crate) struct Route {
    path: &'static str,
    methods: Vec<&'static str>,
    answer: MethodRouter<Deps>,
}

fn get_at<H: Handler<T, Deps>, T: 'static>(path: &'static str, handler: H) -> Route {
    Route { path, methods: vec!["GET"], answer: get(handler) }
}

fn post_at<H: Handler<T, Deps>, T: 'static>(path: &'static str, handler: H) -> Route {
    Route { path, methods: vec!["POST"], answer: post(handler) }
}

fn put_at<H: Handler<T, Deps>, T: 'static>(path: &'static str, handler: H) -> Route {
    Route { path, methods: vec!["PUT"], answer: put(handler) }
}

/// The handler itself says what it thinks of other methods.
fn any_at<H: Handler<T, Deps>, T: 'static>(
    path: &'static str,
    methods: Vec<&'static str>,
    handler: H,
) -> Route {
    Route { path, methods, answer: any(handler) }
}

fn table() -> Vec<Route> {
    let mut all = vec![
        post_at("/trade", trade::trade),
        post_at("/warm/poll", warm::poll),
        post_at("/heartbeat", trade::heartbeat),
        post_at("/identity-token", identity_tokens::issue),
        post_at("/chart-logins", chart_logins::find),
        post_at("/module-credential", module_credentials::find),
        post_at("/release", releases::check),
        post_at("/plan-keys", releases::plan_keys),
        post_at("/secrets/shared", secrets::shared),
        post_at("/secrets/deployed", secrets::deployed),
        post_at("/secrets/outputs", secrets::outputs),
        post_at("/adopted-outputs", tfstate::adopted_outputs),
        post_at("/adopted-upstreams", tfstate::adopted_upstreams),
        post_at("/upstream-unit", tfstate::upstream_unit),
        post_at("/state-check", state_checks::report),
        post_at("/rehearsal", rehearsals::report),
        post_at("/external-state", external::report),
        post_at("/external-state/copies/{id}/commit", external::commit_copy),
        post_at("/reports", steps::report_batch),
        put_at("/code", steps::report_code),
        put_at("/steps/{position}", steps::report),
        put_at("/steps/{position}/log", steps::append_log),
        put_at("/steps/{position}/notices", steps::report_notices),
        post_at("/artifacts", artifacts::begin),
        get_at("/artifacts/{kind}", artifacts::read),
        post_at("/artifacts/{kind}/commit", artifacts::commit),
        post_at("/downloads", downloads::read),
        post_at("/downloads/uploads", downloads::upload),
        put_at("/scan-result", scan_results::save),
        put_at("/plan/additions", additions::report),
        post_at("/plan/dependencies", dependencies::report),
        post_at("/plan/prices", prices::quote),
        put_at("/plan/early-diff", early_diffs::report),
        put_at("/plan/restoration", restorations::report),
        put_at("/plan/usage", module_usage::report),
        post_at("/plan/blocked", ends::plan_blocked),
        post_at("/plan/result", ends::plan_result),
        post_at("/apply/begin", ends::apply_begin),
        post_at("/apply/unsaved", ends::apply_unsaved),
        post_at("/apply/touched", ends::apply_touched),
        post_at("/apply/progress", ends::apply_progress),
        post_at("/apply/complete", ends::apply_complete),
        post_at("/fail", ends::fail),
        post_at("/instance/identity-token", identity_tokens::issue_for_instance),
        post_at("/instance/heartbeat", instances::heartbeat),
        post_at("/instance/gates", instances::gates),
        post_at("/instance/findings", instances::findings),
        post_at("/instance/health", instances::health),
        post_at("/instance/result", instances::result),
        post_at("/instance/fail", instances::fail),
        post_at("/inventory/heartbeat", inventory::heartbeat),
        post_at("/inventory/identity-token", inventory::identity_token),
        post_at("/inventory/report", inventory::report),
        post_at("/inventory/fail", inventory::fail),
        post_at("/agents", agents::register),
        post_at("/agents/sync", agents::sync),
        post_at("/agents/unsaved-state", agents::deliver),
        post_at("/self-test/report", self_tests::report),
    ];
    all.extend(tfstate::table());
    all
}

/// Every route. Each reads its body by itself, within a limit of its own.
pub(crate) fn all() -> Router<Deps> {
    table()
        .into_iter()
        .fold(Router::new(), |router, route| router.route(route.path, route.answer))
        .fallback(unknown)
}

/// Not 404, after which an executor of protocol 1 skips the check that it asked for.
async fn unknown() -> Problem {
    unsupported_protocol(format!(
        "Version {VERSION} of the executor protocol has no such route. Use the executor of the server's release."
    ))
}

/// Method and path of every route.
pub(crate) fn list() -> Vec<(&'static str, &'static str)> {
    let each = |route: Route| route.methods.into_iter().map(move |method| (method, route.path));
    table().into_iter().flat_map(each).collect()
}
