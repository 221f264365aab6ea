//! The caller, and their business unit as an organization.

use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::platform::access::{Actor, Ctx, Permission};
use plumbline_core::platform::business_units;
use serde_json::json;
use uuid::Uuid;

use super::documents::{Document, Resource};
use super::{Access, Route, Subject, handler, ids};
use crate::body::Path;
use crate::caller::Caller;
use crate::problem::Problem;

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let read = Access::May(Permission::Read);
    vec![
        Route::new("GET", "/account/details",                     read, Subject::Listed, handler!(get_account)),
        Route::new("GET", "/organizations",                       read, Subject::Listed, handler!(list)),
        Route::new("GET", "/organizations/{org}",                 read, Subject::Listed, handler!(get)),
        Route::new("GET", "/organizations/{org}/entitlement-set", read, Subject::Listed, handler!(get_entitlements)),
    ]
}

/// What an organization supports. Without `operations`, clients would run everything locally.
pub(super) fn entitlements(organization: &str) -> Document {
    let attributes = json!({
        "operations": true,
        "state-storage": true,
        "private-module-registry": true,
        "cost-estimation": true,
        "agents": false,
        "sentinel": false,
        "teams": false,
        "vcs-integrations": false,
    });
    Document::one(Resource::new("entitlement-sets", format!("org-{organization}"), attributes))
}

async fn get_account(Caller(ctx): Caller) -> Document {
    let id = ctx.actor.user_id().map(Uuid::from).or(ctx.actor.api_key_id().map(Uuid::from));
    let email = match &ctx.actor {
        Actor::User { email, .. } => email.as_str(),
        Actor::Key { .. } | Actor::System => "",
    };
    let attributes = json!({
        "username": ctx.actor.name(),
        "email": email,
        "is-service-account": ctx.actor.user_id().is_none(),
    });
    Document::one(Resource::new("users", ids::format(ids::USER, id.unwrap_or_default()), attributes))
}

/// A token belongs to one business unit.
async fn list(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Document, Problem> {
    Ok(Document::all(vec![resource(&deps, &ctx).await?]))
}

async fn get(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Document, Problem> {
    Ok(Document::one(resource(&deps, &ctx).await?))
}

async fn get_entitlements(Path(organization): Path<String>) -> Document {
    entitlements(&organization)
}

async fn resource(deps: &Deps, ctx: &Ctx) -> Result<Resource, Problem> {
    let unit = business_units::service::get(deps, ctx, ctx.unit()?).await?;
    let can_create = ctx.require(Permission::AdministerWorkspaces).is_ok() && ctx.workspaces().is_none();
    let attributes = json!({
        "name": unit.slug,
        "created-at": unit.created_at,
        "default-execution-mode": "remote",
        "permissions": { "can-create-workspace": can_create },
    });
    Ok(Resource::new("organizations", unit.slug, attributes))
}
