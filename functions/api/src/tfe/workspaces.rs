//! Reading and listing Terraform workspaces.

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::formats::ids::{BusinessUnitId, WorkspaceId};
use plumbline_core::formats::uploads::UploadMode;
use plumbline_core::platform::access::{Ctx, Permission};
use plumbline_core::platform::grants::{self, Operation};
use plumbline_core::platform::page::PageRequest;
use plumbline_core::targets::workspaces::execution_modes::ExecutionMode;
use plumbline_core::targets::workspaces::lookups::{self, Criteria, Details};
use plumbline_core::targets::workspaces::{
    Workspace, WorkspaceKind, WorkspaceOrder, WorkspaceSearch, search, service,
};
use serde_json::{Value, json};

use super::documents::{Document, Resource};
use super::requests::Params;
use super::{Access, Located, Route, Subject, handler, ids, not_supported, outputs, projects, tags};
use crate::body::Path;
use crate::caller::Caller;
use crate::problem::Problem;

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let read = Access::May(Permission::Read);
    vec![
        Route::new("GET", "/organizations/{org}/workspaces",        read, Subject::Listed,    handler!(list)),
        Route::new("GET", "/organizations/{org}/workspaces/{name}", read, Subject::Listed,    handler!(get_by_name)),
        Route::new("GET", "/workspaces/{id}",                       read, Subject::Workspace, handler!(get)),
    ]
}

/// A workspace as the caller sees it. The caller has been allowed to read it.
pub(super) async fn resource(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<Resource, Problem> {
    let workspace = service::get(deps, ctx, id).await?;
    resources(deps, ctx, &[workspace]).await?.pop().ok_or_else(ids::not_found)
}

/// The one Terraform workspace with this name, among `only` if that is set. Case matters only to tell several apart.
pub(super) async fn find_named(
    deps: &Deps,
    unit: BusinessUnitId,
    only: Option<&[WorkspaceId]>,
    name: &str,
) -> Result<Workspace, Problem> {
    let mut found = lookups::named(&deps.db.conn().await?, unit, name).await?;
    found.retain(|one| one.kind == WorkspaceKind::Terraform && only.is_none_or(|ids| ids.contains(&one.id)));
    if found.iter().any(|one| one.name == name) {
        found.retain(|one| one.name == name);
    }
    if found.len() > 1 {
        let detail = format!(
            "{} workspaces are named {name}. Give each a unique name with `plumb workspace update ID --name NAME`.",
            found.len()
        );
        return Err(Problem::new(
            StatusCode::CONFLICT,
            "workspace-name-ambiguous",
            "Ambiguous workspace name",
            detail,
        ));
    }
    found.pop().ok_or_else(ids::not_found)
}

async fn get(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
    params: Params,
) -> Result<Document, Problem> {
    show(&deps, &ctx, id, &params).await
}

async fn get_by_name(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((_, name)): Path<(String, String)>,
    params: Params,
) -> Result<Document, Problem> {
    let workspace = find_named(&deps, ctx.unit()?, ctx.workspaces(), &name).await?;
    show(&deps, &ctx, workspace.id, &params).await
}

async fn show(deps: &Deps, ctx: &Ctx, id: WorkspaceId, params: &Params) -> Result<Document, Problem> {
    let resource = resource(deps, ctx, id).await?;
    if !params.includes("outputs") {
        return Ok(Document::one(resource));
    }
    let outputs = outputs::of_workspace(deps, ctx, id, outputs::KIND_IN_WORKSPACE).await?;
    Ok(Document::one(resource.related_to_all("outputs", &outputs)).including(outputs))
}

async fn list(State(deps): State<Deps>, Caller(ctx): Caller, params: Params) -> Result<Document, Problem> {
    let (paging, criteria) = (params.paging()?, criteria(&params)?);
    let all =
        lookups::matching(&deps.db.conn().await?, ctx.unit()?, ctx.workspaces_param(), &criteria).await?;
    let total = all.len();
    let ids = Some(paging.slice(all));
    let wanted = WorkspaceSearch { ids, order: WorkspaceOrder::Name, ..WorkspaceSearch::default() };
    let limit = i64::try_from(paging.size).unwrap_or(1);
    let page = search::list(&deps, &ctx, wanted, PageRequest { limit, cursor: None }).await?;
    Ok(Document::page(resources(&deps, &ctx, &page.items).await?, paging, total))
}

fn criteria(params: &Params) -> Result<Criteria, Problem> {
    // Ignoring it would list workspaces that the client takes for matches.
    if params.get("filter[current-run][status]").is_some() {
        return Err(not_supported("Workspaces cannot be filtered by the status of their current run."));
    }
    let keys = |name: &str| Vec::from_iter(params.list(name).into_iter().map(str::to_ascii_lowercase));
    let containing = params.get("search[name]").map(|part| format!("*{part}*"));
    let mut criteria = Criteria {
        name: params.get("search[wildcard-name]").map(str::to_owned).or(containing),
        keys: keys("search[tags]"),
        excluded_keys: keys("search[exclude-tags]"),
        project: params.get("filter[project][id]").map(projects::name_of).transpose()?,
        ..Criteria::default()
    };
    for (parameter, key) in &params.0 {
        let binding = parameter.strip_suffix("[key]").filter(|start| start.starts_with("filter[tagged]["));
        let Some(binding) = binding else { continue };
        let key = key.to_ascii_lowercase();
        if let Some(value) = params.get(&format!("{binding}[value]")) {
            criteria.values.insert(key, value.to_owned());
        } else {
            criteria.keys.push(key);
        }
    }
    Ok(criteria)
}

/// Omits the workspaces that were deleted since they were read.
async fn resources(deps: &Deps, ctx: &Ctx, workspaces: &[Workspace]) -> Result<Vec<Resource>, Problem> {
    let ids = Vec::from_iter(workspaces.iter().map(|workspace| workspace.id));
    let conn = deps.db.conn().await?;
    let details = lookups::details(&conn, &ids).await?;
    let operations = grants::service::operations(&conn, ctx, &ids).await?;
    let described = workspaces.iter().filter_map(|workspace| {
        let id = &workspace.id;
        let permissions = permissions(ctx, operations.get(id)?);
        Some(describe(workspace, details.get(id)?, permissions))
    });
    Ok(described.collect())
}

fn describe(workspace: &Workspace, details: &Details, permissions: Value) -> Resource {
    let (mode, uploads) = (workspace.options.execution_mode, workspace.options.uploads);
    // With a repository, clients refuse to apply before they upload anything.
    let is_applied_from_git = uploads != UploadMode::Apply && !workspace.repo_url.is_empty();
    let repository = json!({ "identifier": workspace.repo_url, "branch": workspace.repo_ref });
    let directory = if workspace.tf_working_dir == "." { "" } else { workspace.tf_working_dir.as_str() };
    let attributes = json!({
        "name": workspace.name,
        "description": workspace.options.description.as_deref().unwrap_or_default(),
        "environment": workspace.environment,
        "execution-mode": mode,
        "operations": mode == ExecutionMode::Remote,
        // Clients refuse state commands unless their own version is close to any other value.
        "terraform-version": "latest",
        "working-directory": directory,
        "locked": details.is_state_locked || workspace.locked.is_some(),
        "auto-apply": false,
        "allow-destroy-plan": true,
        "speculative-enabled": true,
        "structured-run-output-enabled": false,
        "tag-names": tags::plain_names(workspace),
        "vcs-repo": is_applied_from_git.then_some(repository),
        "resource-count": details.resource_count.unwrap_or_default(),
        "permissions": permissions,
        "created-at": workspace.created_at,
        "updated-at": workspace.updated_at,
    });
    let resource = Resource::new("workspaces", ids::format(ids::WORKSPACE, workspace.id), attributes)
        .related("organization", "organizations", details.unit_slug.as_str())
        .related("project", "projects", projects::id_of(lookups::project_of(workspace)));
    match workspace.active_run_id {
        Some(run) => resource.related("current-run", "runs", ids::format(ids::RUN, run)),
        None => resource,
    }
}

fn permissions(ctx: &Ctx, operations: &[Operation]) -> Value {
    let may = |permission: Permission| ctx.require(permission).is_ok();
    // Uploaded code can read the workspace's secrets, so even a plan needs the right to apply.
    let can_queue = operations.contains(&Operation::Apply);
    json!({
        "can-queue-run": can_queue,
        "can-queue-apply": can_queue,
        "can-queue-destroy": can_queue,
        "can-read-settings": true,
        "can-read-variable": true,
        "can-read-state-versions": operations.contains(&Operation::ReadState),
        "can-lock": may(Permission::WriteState),
        "can-unlock": may(Permission::WriteState),
        "can-force-unlock": may(Permission::AdministerState),
        "can-update": may(Permission::AdministerWorkspaces),
        "can-destroy": may(Permission::AdministerWorkspaces),
        // Without this key, `terraform workspace delete` always forces the deletion.
        "can-force-delete": may(Permission::AdministerWorkspaces),
    })
}
