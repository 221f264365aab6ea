//! The gate before every route: who calls, whether they may, and whether their API key reaches what they ask for.
//!
//! Every route has its row in [`rules`]; a router with a route that has none is not built. Handlers get the caller from
//! here ([`crate::caller::Caller`]) and check nothing of this again; use cases name the permission that they need once
//! more, because what a route needs can depend on what is asked.

mod confinement;
mod grants;
mod rules;

use axum::extract::{MatchedPath, Request, State};
use axum::http::{Method, StatusCode};
use axum::middleware::Next;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::orchestration::setups;
use plumbline_core::platform::access::{AccessError, Ctx, Permission};
use plumbline_core::platform::grants::ROLE_REFUSAL;
use plumbline_core::platform::{rate_limits, teams};
use utoipa::openapi::OpenApi;
use uuid::Uuid;

use crate::caller;
use crate::problem::Problem;

pub use rules::{Need, RULES, Reach, Rule};

/// Refuses what the route's rule does not allow; puts the caller where the handler finds them.
pub(crate) async fn guard(
    State(deps): State<Deps>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let Some(rule) = rule_of(&request)? else { return Ok(next.run(request).await) };
    let ctx = match rule.need {
        Need::Open => return Ok(next.run(request).await),
        Need::Own => {
            let mut request = request;
            let bearer = caller::identify(&deps, request.headers()).await?;
            limit_rate(&deps, bearer.id.0).await?;
            request.extensions_mut().insert(bearer);
            return Ok(next.run(request).await);
        }
        Need::Newcomer => caller::authenticate_newcomer(&deps, request.headers()).await?,
        Need::SignedIn | Need::Person | Need::May(_) => {
            caller::authenticate(&deps, request.headers()).await?
        }
    };
    // A key has a limit of its own: a job that runs wild must not keep out the person who comes to stop it.
    let principal = ctx.actor.api_key_id().map(Uuid::from).or(ctx.actor.user_id().map(Uuid::from));
    limit_rate(&deps, principal.unwrap_or_default()).await?;
    authorize(deps, ctx, rule, request, next).await
}

/// The guard of requests that a handler makes for its own caller, who is already authenticated and rate-limited.
pub(crate) async fn in_process(
    State(deps): State<Deps>,
    mut request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let ctx = request.extensions_mut().remove::<Ctx>().ok_or_else(Problem::closed)?;
    let rule = rule_of(&request)?.ok_or_else(Problem::closed)?;
    authorize(deps, ctx, rule, request, next).await
}

async fn authorize(
    deps: Deps,
    ctx: Ctx,
    rule: &'static Rule,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let request = match check(&ctx, rule.need) {
        Ok(()) => request,
        Err(ROLE_REFUSAL) => grants::check(&deps, &ctx, rule, request).await?,
        Err(AccessError::KeysForbidden)
            if matches!(rule.below.split('/').nth(1), Some("teams" | "grants")) =>
        {
            require_access_manager(&deps, &ctx).await?;
            request
        }
        Err(AccessError::KeyForbidden { .. })
            if rule.below == "/setup/diff" && setups::is_reader(&deps, &ctx).await? =>
        {
            request
        }
        Err(AccessError::KeyForbidden { .. })
            if matches!(rule.need, Need::May(Permission::ViewAudit | Permission::ReadAudit))
                && teams::managers::rights_of_caller(&deps, &ctx).await?.reads_audit =>
        {
            request
        }
        Err(refusal) => return Err(refusal.into()),
    };
    let mut request = confinement::check(&deps, &ctx, rule, request).await?;
    request.extensions_mut().insert(ctx);
    Ok(next.run(request).await)
}

async fn require_access_manager(deps: &Deps, ctx: &Ctx) -> Result<(), Problem> {
    let conn = deps.db.conn().await?;
    match teams::managers::require::<teams::TeamError>(&conn, ctx).await {
        Err(teams::TeamError::Access(refusal)) => {
            let mut problem = Problem::from(refusal);
            problem.detail =
                "This API key cannot manage teams and grants. Sign in as an admin, or use an admin's key \
                that was created with --manage-access."
                    .into();
            Err(problem)
        }
        result => result.map_err(Problem::from),
    }
}

pub(crate) async fn limit_rate(deps: &Deps, principal: Uuid) -> Result<(), Problem> {
    if rate_limits::service::admit(deps, principal).await {
        return Ok(());
    }
    let detail = format!(
        "The limit of {} requests per second was exceeded. The request was not processed; retry it shortly.",
        deps.limits.requests_per_second
    );
    Err(Problem::new(StatusCode::TOO_MANY_REQUESTS, "rate-limited", "Too many requests", detail)
        .retry_after(1))
}

/// `None` if the path is there but not with this method, which the router itself refuses.
fn rule_of(request: &Request) -> Result<Option<&'static Rule>, Problem> {
    let Some(path) = request.extensions().get::<MatchedPath>() else { return Ok(None) };
    let method = if request.method() == Method::HEAD { &Method::GET } else { request.method() };
    let of_path: Vec<_> = RULES.iter().filter(|rule| rule.is_of(path.as_str())).collect();
    if of_path.is_empty() {
        tracing::error!(http.route = path.as_str(), "route has no authorization rule");
        return Err(Problem::closed());
    }
    Ok(of_path.into_iter().find(|rule| rule.method == method.as_str()))
}

fn check(ctx: &Ctx, need: Need) -> Result<(), AccessError> {
    match need {
        Need::Open | Need::Own | Need::Newcomer | Need::SignedIn => Ok(()),
        Need::Person => ctx.require_session(),
        Need::May(permission) => ctx.require(permission),
    }
}

/// The routes of the document that have no rule, and the rules that no route has, as `METHOD /path`.
pub fn mismatches(document: &OpenApi) -> Vec<String> {
    let mut routes: Vec<String> = document
        .paths
        .paths
        .iter()
        .flat_map(|(path, item)| {
            let verbs = [
                ("GET", &item.get),
                ("PUT", &item.put),
                ("POST", &item.post),
                ("DELETE", &item.delete),
                ("PATCH", &item.patch),
            ];
            let known = verbs.into_iter().filter(|(_, operation)| operation.is_some());
            known.map(|(verb, _)| format!("{verb} {path}")).collect::<Vec<_>>()
        })
        .collect();
    routes.push(format!("GET {}", rules::DOCUMENT));
    let ruled: Vec<String> = RULES.iter().map(|rule| format!("{} {}", rule.method, rule.path())).collect();
    let without_rule = routes.iter().filter(|route| !ruled.contains(route));
    let without_route = ruled.iter().filter(|rule| !routes.contains(rule));
    without_rule.chain(without_route).cloned().collect()
}
