//! Creating, updating and deleting workspaces. A setting that Plumbline lacks is refused, not ignored.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use plumbline_core::Deps;
use plumbline_core::formats::workspaces::tags::environment_of;
use plumbline_core::orchestration::workspace_edits;
use plumbline_core::platform::access::{Ctx, Permission};
use plumbline_core::platform::business_units;
use plumbline_core::targets::workspaces::execution_modes::ExecutionMode;
use plumbline_core::targets::workspaces::writes::{self, Consent, Edit};
use plumbline_core::targets::workspaces::{
    NewWorkspace, StateWrites, Tool, Workspace, WorkspaceChange, lookups, service,
};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::documents::Document;
use super::requests::{Input, is_client, is_set};
use super::workspaces::{find_named, resource};
use super::{Access, Located, Route, Subject, handler, not_supported, projects, tags};
use crate::body::{Path, invalid_field};
use crate::caller::Caller;
use crate::problem::Problem;

const ALL: &str = "/organizations/{org}/workspaces";
const NAMED: &str = "/organizations/{org}/workspaces/{name}";
const NAMED_SAFE_DELETE: &str = "/organizations/{org}/workspaces/{name}/actions/safe-delete";
const ONE: &str = "/workspaces/{id}";
const SAFE_DELETE: &str = "/workspaces/{id}/actions/safe-delete";

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let administer = Access::May(Permission::AdministerWorkspaces);
    vec![
        Route::new("POST",   ALL,               administer, Subject::Unit,      handler!(create)),
        Route::new("PATCH",  NAMED,             administer, Subject::Listed,    handler!(update_named)),
        Route::new("DELETE", NAMED,             administer, Subject::Listed,    handler!(delete_named::<true>)),
        Route::new("POST",   NAMED_SAFE_DELETE, administer, Subject::Listed,    handler!(delete_named::<false>)),
        Route::new("PATCH",  ONE,               administer, Subject::Workspace, handler!(update)),
        Route::new("DELETE", ONE,               administer, Subject::Workspace, handler!(delete::<true>)),
        Route::new("POST",   SAFE_DELETE,       administer, Subject::Workspace, handler!(delete::<false>)),
    ]
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Attributes {
    name: Option<String>,
    description: Option<String>,
    working_directory: Option<String>,
    execution_mode: Option<ExecutionMode>,
    terraform_version: Option<String>,
    #[serde(flatten)]
    others: Map<String, Value>,
}

impl Attributes {
    /// Every workspace is reported with `latest`, so a client that sends it back must not remove a version.
    fn tool_version(&self) -> Option<String> {
        self.terraform_version.clone().filter(|version| !matches!(version.as_str(), "" | "latest"))
    }
}

/// `backend "remote"` sends its version with this request, and the `cloud` block in an update that follows.
async fn create(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    headers: HeaderMap,
    input: Input<Attributes>,
) -> Result<Document, Problem> {
    let tool = if is_client(&headers, "OpenTofu/") { Tool::Tofu } else { Tool::Terraform };
    let (unit, new) = (ctx.unit()?, new_workspace(&input, tool)?);
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    // Names are not unique in the database. This keeps two requests from creating an ambiguous one.
    business_units::service::lock(&tx, unit).await?;
    if let Some(existing) = lookups::named(&tx, unit, &new.name).await?.first() {
        let detail = format!("A {} workspace is already named {}.", existing.kind, existing.name);
        return Err(duplicate(detail));
    }
    let renamed = lookups::renamed(&tx, unit, &new.name).await?;
    if !renamed.is_empty() {
        return Err(duplicate(format!(
            "The workspace {} is now named {}. Use that name in the configuration. To reuse the old name for a new \
             workspace, create it with `plumb workspace create`.",
            new.name,
            renamed.join(" or ")
        )));
    }
    let id = writes::create(&tx, &deps, &ctx, new).await?.workspace.id;
    tx.commit().await?;
    drop(conn);
    Ok(Document::one(resource(&deps, &ctx, id).await?).created())
}

fn duplicate(detail: String) -> Problem {
    Problem::new(StatusCode::CONFLICT, "workspace-exists", "Duplicate workspace", detail)
}

async fn update(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
    input: Input<Attributes>,
) -> Result<Document, Problem> {
    let workspace = service::get(&deps, &ctx, id).await?;
    edit(&deps, &ctx, workspace, input).await
}

async fn update_named(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((_, name)): Path<(String, String)>,
    input: Input<Attributes>,
) -> Result<Document, Problem> {
    let workspace = find_named(&deps, ctx.unit()?, ctx.workspaces(), &name).await?;
    edit(&deps, &ctx, workspace, input).await
}

async fn delete<const FORCE: bool>(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
) -> Result<StatusCode, Problem> {
    crate::routes::workspaces::delete(&deps, &ctx, id, FORCE).await
}

async fn delete_named<const FORCE: bool>(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((_, name)): Path<(String, String)>,
) -> Result<StatusCode, Problem> {
    let workspace = find_named(&deps, ctx.unit()?, ctx.workspaces(), &name).await?;
    crate::routes::workspaces::delete(&deps, &ctx, workspace.id, FORCE).await
}

async fn edit(
    deps: &Deps,
    ctx: &Ctx,
    workspace: Workspace,
    input: Input<Attributes>,
) -> Result<Document, Problem> {
    refuse_unsupported(&input.attributes)?;
    let tool_version = input.attributes.tool_version().map(Some);
    let tags = Some(with_tags(workspace.tags.clone(), &input)?).filter(|tags| *tags != workspace.tags);
    let Attributes { name, working_directory, execution_mode, description, .. } = input.attributes;
    let tf_working_dir = working_directory.as_deref().map(directory);
    let has_change = name.is_some() || tf_working_dir.is_some() || tags.is_some() || tool_version.is_some();
    if has_change || execution_mode.is_some() || description.is_some() {
        let change = WorkspaceChange {
            name,
            tf_working_dir,
            tags,
            tool_version,
            execution_mode,
            description,
            ..WorkspaceChange::default()
        };
        write(deps, ctx, &workspace, change, !has_change).await?;
    }
    Ok(Document::one(resource(deps, ctx, workspace.id).await?))
}

/// Edits the workspace as it was read. `terraform init` sends the tags that any author of the configuration chose, and
/// shows no response, so the edit must neither give access nor lift an approval rule.
pub(super) async fn write(
    deps: &Deps,
    ctx: &Ctx,
    workspace: &Workspace,
    change: WorkspaceChange,
    is_options_only: bool,
) -> Result<Workspace, Problem> {
    let edit = Edit { version: Some(workspace.version), change, is_options_only, consent: Consent::Unseen };
    Ok(workspace_edits::edit(deps, ctx, workspace.id, edit).await?.workspace)
}

fn new_workspace(input: &Input<Attributes>, tool: Tool) -> Result<NewWorkspace, Problem> {
    let attributes = &input.attributes;
    refuse_unsupported(attributes)?;
    let name = attributes.name.clone().ok_or_else(|| invalid_field("name", "is required"))?;
    if name.contains('/') {
        return Err(invalid_field("name", "must not contain /, which Terraform rejects"));
    }
    let tags = with_tags(BTreeMap::new(), input)?;
    let is_local = attributes.execution_mode == Some(ExecutionMode::Local);
    Ok(NewWorkspace {
        environment: environment_of(&tags).map_err(|reason| invalid_field("environment", reason))?.to_owned(),
        tf_working_dir: directory(attributes.working_directory.as_deref().unwrap_or_default()),
        // As on HCP Terraform. It also tells apart workspaces that have no repository.
        terraform_workspace: Some(name.clone()),
        tool,
        tool_version: attributes.tool_version(),
        state_writes: if is_local { StateWrites::RunsAndPeople } else { StateWrites::RunsOnly },
        execution_mode: attributes.execution_mode,
        description: attributes.description.clone(),
        name,
        tags,
        ..NewWorkspace::default()
    })
}

/// Adds the request's tags and project.
fn with_tags(
    mut all: BTreeMap<String, String>,
    input: &Input<Attributes>,
) -> Result<BTreeMap<String, String>, Problem> {
    for name in ["tags", "tag-bindings"] {
        let added = Option::<Vec<Input<tags::Tag>>>::deserialize(&input.relationships[name]["data"]);
        let added = added.map_err(|_| invalid_field(name, "must be a list of tags with a name or key"))?;
        tags::merge(&mut all, added.unwrap_or_default());
    }
    if let Some(id) = input.related("project") {
        all.insert(lookups::PROJECT_TAG.to_owned(), projects::name_of(id)?);
    }
    Ok(all)
}

fn directory(given: &str) -> String {
    if given.is_empty() { ".".to_owned() } else { given.to_owned() }
}

fn refuse_unsupported(attributes: &Attributes) -> Result<(), Problem> {
    match attributes.others.iter().find(|(name, value)| name.as_str() != "type" && is_set(value)) {
        Some((name, _)) => Err(not_supported(format!(
            "The workspace attribute `{name}` cannot be set through this API. See `plumb workspace update --help`."
        ))),
        None => Ok(()),
    }
}
