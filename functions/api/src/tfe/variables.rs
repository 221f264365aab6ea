//! A workspace's variables, read-only. Commands that evaluate locally, such as `terraform console`, load them.

use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::platform::access::Permission;
use plumbline_core::platform::page::PageRequest;
use plumbline_core::targets::variables::{Owner, VariableCategory, VariableValue, effective, service};
use serde_json::{Value, json};

use super::documents::{Document, Resource};
use super::{Access, Located, Route, Subject, handler, ids};
use crate::caller::Caller;
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    let read = Access::May(Permission::Read);
    vec![
        Route::new("GET", "/workspaces/{id}/vars", read, Subject::Workspace, handler!(list_own)),
        Route::new("GET", "/workspaces/{id}/all-vars", read, Subject::Workspace, handler!(list_effective)),
    ]
}

/// Clients read only the first page, so it has all of them.
async fn list_own(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
) -> Result<Document, Problem> {
    let (mut resources, mut cursor) = (Vec::new(), None);
    loop {
        let request = PageRequest::new(Some(i64::MAX), cursor, &deps.limits);
        let page = service::list(&deps, &ctx, Owner::Workspace(id), request).await?;
        for one in page.items {
            let mut attributes = attributes(&one.key, one.category, one.value.as_ref(), one.is_hcl);
            attributes["description"] = one.description.unwrap_or_default().into();
            resources.push(Resource::new("vars", ids::format(ids::VARIABLE, one.id), attributes));
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(Document::all(resources));
        }
    }
}

/// With the variables of the business unit and of variable sets.
async fn list_effective(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
) -> Result<Document, Problem> {
    let variables = effective::of_workspace(&deps, &ctx, id).await?;
    let resources = variables.items.iter().map(|one| {
        let id = ids::encode(ids::VARIABLE, &format!("{}/{}", one.category.as_str(), one.key));
        Resource::new("vars", id, attributes(&one.key, one.category, one.value.as_ref(), one.is_hcl))
    });
    Ok(Document::all(resources.collect()))
}

/// Any missing value is `sensitive`, which clients treat as unknown instead of as an empty string.
fn attributes(key: &str, category: VariableCategory, value: Option<&VariableValue>, is_hcl: bool) -> Value {
    json!({
        "key": key,
        "category": category.as_str(),
        "value": value.map(VariableValue::as_str),
        "sensitive": value.is_none(),
        "hcl": is_hcl,
    })
}
