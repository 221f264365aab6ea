//! A workspace's tags. Tag bindings are all of them; plain tags are those with an empty value.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::platform::access::{Ctx, Permission};
use plumbline_core::targets::workspaces::{Workspace, WorkspaceChange, service};
use serde::Deserialize;
use serde_json::json;

use super::documents::{Document, Resource};
use super::requests::{Data, Input, Lenient};
use super::{Access, Located, Route, Subject, handler, ids};
use crate::caller::Caller;
use crate::problem::Problem;

const BINDINGS: &str = "/workspaces/{id}/tag-bindings";
const EFFECTIVE: &str = "/workspaces/{id}/effective-tag-bindings";
const PLAIN: &str = "/workspaces/{id}/relationships/tags";

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let (read, administer) = (Access::May(Permission::Read), Access::May(Permission::AdministerWorkspaces));
    vec![
        Route::new("GET",    BINDINGS,  read,       Subject::Workspace, handler!(list_bindings)),
        Route::new("GET",    EFFECTIVE, read,       Subject::Workspace, handler!(list_effective)),
        Route::new("GET",    PLAIN,     read,       Subject::Workspace, handler!(list_plain)),
        Route::new("DELETE", PLAIN,     administer, Subject::Workspace, handler!(remove_plain)),
        // Every command adds the tags of its `cloud` block again if their case differs from the stored keys. That
        // changes nothing, and must not require an admin. A change does, which the use case checks.
        Route::new("PATCH",  BINDINGS,  read,       Subject::Workspace, handler!(add_bindings)),
        Route::new("POST",   PLAIN,     read,       Subject::Workspace, handler!(add_plain)),
    ]
}

/// A plain tag or a tag binding in a request.
#[derive(Default, Deserialize)]
pub(super) struct Tag {
    #[serde(alias = "name")]
    key: String,
    value: Option<String>,
}

type Tags = Lenient<Data<Vec<Input<Tag>>>>;

/// Adds tags. A plain tag never erases a value, on which grants and approval rules may depend.
pub(super) fn merge(tags: &mut BTreeMap<String, String>, added: Vec<Input<Tag>>) {
    for Input { attributes: Tag { key, value }, .. } in added {
        let stored = tags.entry(key.to_ascii_lowercase()).or_default();
        if let Some(value) = value.filter(|value| !value.is_empty()) {
            *stored = value;
        }
    }
}

pub(super) fn plain_names(workspace: &Workspace) -> Vec<&str> {
    workspace.tags.iter().filter(|(_, value)| value.is_empty()).map(|(key, _)| key.as_str()).collect()
}

async fn list_bindings(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
) -> Result<Document, Problem> {
    Ok(bindings("tag-bindings", &service::get(&deps, &ctx, id).await?))
}

/// Projects have no tags to inherit.
async fn list_effective(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
) -> Result<Document, Problem> {
    Ok(bindings("effective-tag-bindings", &service::get(&deps, &ctx, id).await?))
}

async fn list_plain(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
) -> Result<Document, Problem> {
    let workspace = service::get(&deps, &ctx, id).await?;
    let resource = |name: &str| Resource::new("tags", ids::encode(ids::TAG, name), json!({ "name": name }));
    Ok(Document::all(plain_names(&workspace).into_iter().map(resource).collect()))
}

async fn add_bindings(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
    Lenient(added): Tags,
) -> Result<Document, Problem> {
    Ok(bindings("tag-bindings", &add(&deps, &ctx, id, added.data).await?))
}

async fn add_plain(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
    Lenient(added): Tags,
) -> Result<StatusCode, Problem> {
    add(&deps, &ctx, id, added.data).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn remove_plain(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
    Lenient(removed): Tags,
) -> Result<StatusCode, Problem> {
    let workspace = service::get(&deps, &ctx, id).await?;
    let mut tags = workspace.tags.clone();
    for Input { attributes: Tag { key, .. }, .. } in removed.data {
        if key.is_empty() {
            return Err(super::not_supported("Specify the tags to remove by name, not by ID."));
        }
        tags.retain(|stored, value| !(value.is_empty() && stored.eq_ignore_ascii_case(&key)));
    }
    replace(&deps, &ctx, workspace, tags).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn add(deps: &Deps, ctx: &Ctx, id: WorkspaceId, added: Vec<Input<Tag>>) -> Result<Workspace, Problem> {
    let workspace = service::get(deps, ctx, id).await?;
    let mut tags = workspace.tags.clone();
    merge(&mut tags, added);
    replace(deps, ctx, workspace, tags).await
}

async fn replace(
    deps: &Deps,
    ctx: &Ctx,
    workspace: Workspace,
    tags: BTreeMap<String, String>,
) -> Result<Workspace, Problem> {
    if tags == workspace.tags {
        return Ok(workspace);
    }
    let change = WorkspaceChange { tags: Some(tags), ..WorkspaceChange::default() };
    super::workspace_edits::write(deps, ctx, &workspace, change, false).await
}

fn bindings(kind: &'static str, workspace: &Workspace) -> Document {
    let resources = workspace.tags.iter().map(|(key, value)| {
        Resource::new(kind, ids::encode(ids::TAG, key), json!({ "key": key, "value": value }))
    });
    Document::all(resources.collect())
}
