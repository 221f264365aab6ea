//! A workspace's variables. Commands that evaluate locally, such as `terraform console`, load them.

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::platform::access::Permission;
use plumbline_core::platform::grants::Operation;
use plumbline_core::targets::variables::{
    NewVariable, Owner, Variable, VariableCategory, VariableChange, VariableValue, effective, hcl, service,
};
use serde::Deserialize;
use serde_json::{Value, json};

use super::documents::{Document, Resource};
use super::requests::Input;
use super::{Access, Located, Route, Subject, handler, ids, lists, not_supported};
use crate::body::{Path, invalid_field};
use crate::caller::Caller;
use crate::problem::Problem;

const ONE: &str = "/workspaces/{id}/vars/{variable}";

pub(super) fn routes() -> Vec<Route> {
    let read = Access::May(Permission::Read);
    let edit = Access::Granted(Operation::EditVariables);
    vec![
        Route::new("POST", "/vars", edit, Subject::Body, handler!(create)),
        Route::new("POST", "/workspaces/{id}/vars", edit, Subject::Workspace, handler!(create)),
        Route::new("PATCH", ONE, edit, Subject::Workspace, handler!(update)),
        Route::new("DELETE", ONE, edit, Subject::Workspace, handler!(delete)),
        Route::new("GET", "/workspaces/{id}/vars", read, Subject::Workspace, handler!(list_own)),
        Route::new("GET", "/workspaces/{id}/all-vars", read, Subject::Workspace, handler!(list_effective)),
    ]
}

#[derive(Default, Deserialize)]
struct Attributes {
    key: Option<String>,
    category: Option<VariableCategory>,
    value: Option<VariableValue>,
    description: Option<String>,
    hcl: Option<bool>,
    sensitive: Option<bool>,
}

async fn create(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
    input: Input<Attributes>,
) -> Result<Document, Problem> {
    let Attributes { key, category, value, description, hcl, sensitive } = input.attributes;
    let is_hcl = hcl == Some(true);
    let new = NewVariable {
        key: key.ok_or_else(|| invalid_field("key", "is required"))?,
        category: category.unwrap_or_default(),
        value: stored_value(value.unwrap_or_default(), is_hcl),
        is_secret: sensitive == Some(true),
        is_hcl,
        description,
    };
    let created =
        deps.db.transaction(async |tx| service::create(tx, &deps, &ctx, Owner::Workspace(id), &new).await);
    Ok(Document::one(resource(&created.await?)).created())
}

async fn update(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(workspace): Located,
    Path((_, id)): Path<(String, String)>,
    input: Input<Attributes>,
) -> Result<Document, Problem> {
    let (owner, id) = (Owner::Workspace(workspace), ids::parse(ids::VARIABLE, &id)?);
    let Attributes { key, category, value, description, hcl, sensitive } = input.attributes;
    let before = service::get(&deps, &ctx, owner, id).await?;
    if key.is_some_and(|key| key != before.key) || category.is_some_and(|it| it != before.category) {
        return Err(not_supported(
            "A variable's key and category cannot change. Delete it and create another.",
        ));
    }
    let value = value.map(|value| stored_value(value, hcl.unwrap_or(before.is_hcl)));
    let change = VariableChange { value, is_secret: sensitive, is_hcl: hcl, description };
    Ok(Document::one(resource(&service::update(&deps, &ctx, owner, id, None, &change).await?)))
}

async fn delete(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(workspace): Located,
    Path((_, id)): Path<(String, String)>,
) -> Result<StatusCode, Problem> {
    service::delete(&deps, &ctx, Owner::Workspace(workspace), ids::parse(ids::VARIABLE, &id)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Clients read only the first page, so it has all of them.
async fn list_own(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
) -> Result<Document, Problem> {
    let all = lists::collect(&deps, |page| service::list(&deps, &ctx, Owner::Workspace(id), page)).await?;
    Ok(Document::all(all.iter().map(resource).collect()))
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

fn stored_value(value: VariableValue, is_hcl: bool) -> VariableValue {
    if is_hcl { hcl::terminated(value.as_str()).into() } else { value }
}

fn resource(one: &Variable) -> Resource {
    let mut attributes = attributes(&one.key, one.category, one.value.as_ref(), one.is_hcl);
    attributes["description"] = one.description.as_deref().unwrap_or_default().into();
    Resource::new("vars", ids::format(ids::VARIABLE, one.id), attributes)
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
