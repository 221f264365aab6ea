//! Read-only lists for API clients: state versions, state consumers, variable sets and registry modules.

use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::delivery::modules;
use plumbline_core::platform::access::Permission;
use plumbline_core::platform::page::{Page, PageRequest};
use plumbline_core::state_backend::tfstates;
use plumbline_core::targets::variables::sets;
use serde_json::json;

use super::documents::{Document, Resource};
use super::requests::{Paging, Params};
use super::{Access, Located, Route, Subject, handler, ids, state_versions, workspaces};
use crate::body::invalid_field;
use crate::caller::Caller;
use crate::problem::Problem;

const LISTED_MAX: usize = 10_000;
const CONSUMERS: &str = "/workspaces/{id}/relationships/remote-state-consumers";
const WORKSPACE_FILTER: &str = "filter[workspace][name]";

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let read = Access::May(Permission::Read);
    vec![
        Route::new("GET", "/state-versions",                       read, Subject::Listed,    handler!(list_versions)),
        Route::new("GET", CONSUMERS,                               read, Subject::Workspace, handler!(list_consumers)),
        Route::new("GET", "/organizations/{org}/varsets",          read, Subject::Unit,      handler!(list_sets)),
        Route::new("GET", "/organizations/{org}/registry-modules", read, Subject::Unit,      handler!(list_modules)),
    ]
}

/// Follows the cursor of a list. Clients need page numbers and a total.
pub(super) async fn collect<T, E, F>(deps: &Deps, list: impl Fn(PageRequest) -> F) -> Result<Vec<T>, E>
where
    F: Future<Output = Result<Page<T>, E>>,
{
    let (mut all, mut cursor) = (Vec::new(), None);
    loop {
        let page = list(PageRequest::new(Some(i64::MAX), cursor, &deps.limits)).await?;
        all.extend(page.items);
        cursor = page.next_cursor;
        if cursor.is_none() || all.len() >= LISTED_MAX {
            return Ok(all);
        }
    }
}

async fn list_versions(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    params: Params,
) -> Result<Document, Problem> {
    let name = params.get(WORKSPACE_FILTER).ok_or_else(|| invalid_field(WORKSPACE_FILTER, "is required"))?;
    let id = workspaces::find_named(&deps, ctx.unit()?, ctx.workspaces(), name).await?.id;
    let paging = unsearched(&params)?;
    let all = tfstates::service::list_version_ids(&deps, &ctx, id).await?;
    if paging.offset() >= all.len() {
        return Ok(Document::page(Vec::new(), paging, all.len()));
    }
    let cursor = all[..paging.offset()].last().map(|previous| previous.0);
    let page = PageRequest { limit: i64::try_from(paging.size).unwrap_or(1), cursor };
    let versions = tfstates::service::list_versions(&deps, &ctx, id, page).await?.items;
    let resources = versions.iter().map(|one| state_versions::resource(one, &state_versions::base(&deps)));
    Ok(Document::page(resources.collect(), paging, all.len()))
}

async fn list_consumers(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
    params: Params,
) -> Result<Document, Problem> {
    let mut all = tfstates::service::list_consumers(&deps, &ctx, id).await?;
    all.retain(|one| ctx.reaches(one.workspace_id));
    paged(&params, all, |one| {
        Resource::new(
            "workspaces",
            ids::format(ids::WORKSPACE, one.workspace_id),
            json!({ "name": one.name }),
        )
    })
}

async fn list_sets(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    params: Params,
) -> Result<Document, Problem> {
    paged(&params, collect(&deps, |page| sets::list(&deps, &ctx, page)).await?, |one| {
        let attributes = json!({
            "name": one.name, "description": one.description, "global": one.all_workspaces, "priority": false,
        });
        Resource::new("varsets", ids::format("varset-", one.id), attributes)
    })
}

async fn list_modules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    params: Params,
) -> Result<Document, Problem> {
    let all = collect(&deps, |page| {
        modules::service::list(&deps, &ctx, None, params.get("filter[provider]"), page)
    })
    .await?;
    paged(&params, all, |one| {
        let attributes = json!({
            "name": one.name, "namespace": one.namespace, "provider": one.provider, "registry-name": "private",
        });
        Resource::new("registry-modules", ids::format("mod-", one.id), attributes)
    })
}

fn paged<T>(params: &Params, all: Vec<T>, describe: impl Fn(&T) -> Resource) -> Result<Document, Problem> {
    let (paging, total) = (unsearched(params)?, all.len());
    Ok(Document::page(paging.slice(all).iter().map(describe).collect(), paging, total))
}

/// The requested page of a list that has no search.
fn unsearched(params: &Params) -> Result<Paging, Problem> {
    // A client would take every item for a match.
    if params.get("q").is_some() {
        return Err(super::not_supported("This list cannot be searched. Request it without q."));
    }
    params.paging()
}
