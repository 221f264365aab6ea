//! Projects. A project is a value of the workspaces' `project` tag and is not stored, so its ID encodes its name.

use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::platform::access::Permission;
use plumbline_core::targets::workspaces::lookups;
use serde::Deserialize;
use serde_json::json;

use super::documents::{Document, Resource};
use super::requests::{Input, Params};
use super::{Access, Route, Subject, handler, ids};
use crate::body::invalid_field;
use crate::caller::Caller;
use crate::problem::Problem;

const NAME_CHARS_MAX: usize = 255;

pub(super) fn routes() -> Vec<Route> {
    let path = "/organizations/{org}/projects";
    vec![
        Route::new("GET", path, Access::May(Permission::Read), Subject::Listed, handler!(list)),
        Route::new(
            "POST",
            path,
            Access::May(Permission::AdministerWorkspaces),
            Subject::Unit,
            handler!(create),
        ),
    ]
}

pub(super) fn id_of(name: &str) -> String {
    ids::encode(ids::PROJECT, name)
}

pub(super) fn name_of(id: &str) -> Result<String, Problem> {
    ids::decode(ids::PROJECT, id).filter(|name| is_name(name)).ok_or_else(|| Problem::not_found("project"))
}

async fn list(State(deps): State<Deps>, Caller(ctx): Caller, params: Params) -> Result<Document, Problem> {
    let paging = params.paging()?;
    let mut names = lookups::projects(&deps.db.conn().await?, ctx.unit()?, ctx.workspaces_param()).await?;
    if let Some(wanted) = params.get("filter[names]") {
        names.retain(|name| name == wanted || wanted.split(',').any(|one| one == name));
    }
    if let Some(part) = params.get("q") {
        names.retain(|name| name.to_lowercase().contains(&part.to_lowercase()));
    }
    let total = names.len();
    Ok(Document::page(paging.slice(names).iter().map(|name| resource(name)).collect(), paging, total))
}

#[derive(Debug, Default, Deserialize)]
struct NewProject {
    name: String,
}

/// Returns the ID with which the client then creates the project's first workspace.
async fn create(input: Input<NewProject>) -> Result<Document, Problem> {
    if !is_name(&input.attributes.name) {
        return Err(invalid_field("name", "must be 1 to 255 characters, without control characters"));
    }
    Ok(Document::one(resource(&input.attributes.name)).created())
}

fn resource(name: &str) -> Resource {
    Resource::new("projects", id_of(name), json!({ "name": name }))
}

fn is_name(name: &str) -> bool {
    (1..=NAME_CHARS_MAX).contains(&name.chars().count()) && !name.contains(char::is_control)
}
