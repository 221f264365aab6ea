//! Use cases of workspaces. The functions that take a transaction and a scope are what runs call.

use serde_json::{Value, json};

use super::selections::{self, Selection, Shift};
use super::store;
use super::{
    NewWorkspace, Settings, Workspace, WorkspaceChange, WorkspaceError, WorkspaceFilter, WorkspaceSearch,
};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, RunId, TaskId, WorkspaceId};
use crate::platform::access::{AccessError, Ctx, Permission, Scope};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::platform::tasks::{self, NewTask, TaskKind};

/// Longest note with which a person unblocks a workspace, in characters.
const NOTE_CHARS_MAX: usize = 1000;

/// Makes a workspace in the caller's transaction, so that an idempotency key can commit with it.
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: NewWorkspace,
) -> Result<Workspace, WorkspaceError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let made = insert(tx, deps, ctx, ctx.unit()?, new).await?;
    record_creation(tx, ctx, &made).await?;
    Ok(made)
}

/// Makes a workspace for a transaction that goes on to lock other rows: its audit entry comes after all of them, by
/// [`record_creation`].
pub async fn insert(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    unit: BusinessUnitId,
    new: NewWorkspace,
) -> Result<Workspace, WorkspaceError> {
    let settings = Settings::validate_with(new, deps.local_repos(), false)?;
    let id: WorkspaceId = deps.ids.mint();
    store::insert(tx, id, unit, ctx.actor.user_id(), None, &settings).await?;
    store::find(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)
}

/// Records that a workspace was made.
pub async fn record_creation(tx: &Tx<'_>, ctx: &Ctx, made: &Workspace) -> Result<(), DbError> {
    audit::service::record(tx, &entry(ctx, Action::WorkspaceCreate, made, place(made))).await
}

/// One workspace.
pub async fn get(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<Workspace, WorkspaceError> {
    ctx.require(Permission::Read)?;
    store::find(&deps.db.conn().await?, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)
}

/// The workspaces of the scope, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    filter: &WorkspaceFilter,
    page: PageRequest,
) -> Result<Page<Workspace>, WorkspaceError> {
    let search = WorkspaceSearch { filter: filter.clone(), ..WorkspaceSearch::default() };
    super::search::list(deps, ctx, search, page).await
}

/// Edits a workspace. `version` is the one that the caller saw; `None` edits whatever is there.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    version: Option<i32>,
    change: WorkspaceChange,
) -> Result<Workspace, WorkspaceError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let local = deps.local_repos();
    deps.db
        .transaction(async |tx| {
            let before = lock_version(tx, ctx.scope, id, version).await?;
            business_units::service::require_in_use::<WorkspaceError>(tx, ctx, before.business_unit_id)
                .await?;
            let mut selections = Vec::new();
            if selections::concern(ctx, &change) {
                selections = selections::of_unit(tx, before.business_unit_id).await?;
            }
            let (after, entry) = update_locked(tx, ctx, before, change, local, &selections).await?;
            audit::service::record(tx, &entry).await?;
            Ok(after)
        })
        .await
}

/// Edits a locked workspace. The caller records the audit entry after its last lock, and rolls back on an error.
pub(super) async fn update_locked(
    tx: &Tx<'_>,
    ctx: &Ctx,
    before: Workspace,
    change: WorkspaceChange,
    local: super::LocalRepos,
    all: &[Selection],
) -> Result<(Workspace, Entry), WorkspaceError> {
    let id = before.id;
    let confirms = change.environment.is_some() && super::guesses::is_guess(tx, id).await?;
    let sets_name = change.name.is_some();
    let covered = selections::covering(tx, all, id).await?;
    // A workspace can get a repository, but not lose it.
    let settings = Settings::validate_with(change.over(before.clone()), local, !before.repo_url.is_empty())?;
    // A key of some workspaces could reach the clouds of all others by it.
    if ctx.workspaces().is_some() && changes_credentials(&before, &settings) {
        return Err(AccessError::KeyConfined.into());
    }
    // A run under way pinned these; under its feet they would name another state or another code.
    if let Some(run_id) = before.active_run_id.filter(|_| moves(&before, &settings)) {
        return Err(WorkspaceError::RunActive { run_id });
    }
    if !store::update(tx, id, before.version, &settings).await? {
        return Err(WorkspaceError::VersionMismatch { actual: before.version });
    }
    if moves(&before, &settings) || before.repo_ref != settings.repo_ref() {
        super::drift::doubt(tx, id).await?;
    }
    let after = store::find(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    let changed = changed_fields(&before, &after);
    let mut details = json!({ "changed": changed });
    if confirms {
        super::guesses::confirm(tx, id).await?;
        details["environment_confirmed"] =
            json!({ "guess": before.environment, "environment": after.environment });
    }
    let confirms_name = sets_name && selections::confirm_name(tx, id).await?;
    if confirms_name {
        details["name_confirmed"] = true.into();
    }
    let shift = Shift { before: covered, after: selections::covering(tx, all, id).await? };
    if ctx.workspaces().is_some() {
        let confirmed = [confirms.then_some("environment"), confirms_name.then_some("name")];
        let edited = changed.iter().map(String::as_str).chain(confirmed.into_iter().flatten());
        shift.check_confined(&Vec::from_iter(edited))?;
    }
    if let Some(shifted) = shift.details() {
        details["selectors"] = shifted;
    }
    let entry = entry(ctx, Action::WorkspaceUpdate, &after, details);
    Ok((after, entry))
}

/// A person has looked at what a lost apply left behind, and lets the workspace go on. In the caller's transaction,
/// which also starts the next waiting run.
#[plumbline_macros::boxed]
pub async fn unblock(
    tx: &Tx<'_>,
    ctx: &Ctx,
    id: WorkspaceId,
    note: &str,
) -> Result<Workspace, WorkspaceError> {
    ctx.require(Permission::AdministerState)?;
    let length = note.trim().chars().count();
    if length == 0 || length > NOTE_CHARS_MAX {
        return Err(super::InvalidField::new("note", "must be 1 to 1,000 characters").into());
    }
    let before = store::lock(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    business_units::service::require_in_use::<WorkspaceError>(tx, ctx, before.business_unit_id).await?;
    let blocked = before.blocked.ok_or(WorkspaceError::NotBlocked)?;
    if store::has_quarantined_state(tx, id).await? {
        return Err(WorkspaceError::StateQuarantined);
    }
    store::unblock(tx, id).await?;
    let after = store::find(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    let details = json!({ "note": note, "reason": blocked.reason });
    let mut entry = entry(ctx, Action::WorkspaceUnblock, &after, details);
    entry.run_id = blocked.run_id;
    audit::service::record(tx, &entry).await?;
    Ok(after)
}

/// Asks for the branches of a workspace's repository. They are the result of the task.
pub async fn request_branches(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
) -> Result<TaskId, WorkspaceError> {
    request_read(tx, deps, ctx, id, "branches").await
}

/// The `read` in the payload of a task of [`request_declarations`].
pub(crate) const DECLARATIONS: &str = "declarations";

/// Asks for what the code of a workspace declares. It is the result of the task.
#[doc(hidden)]
pub async fn request_declarations(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
) -> Result<TaskId, WorkspaceError> {
    request_read(tx, deps, ctx, id, DECLARATIONS).await
}

async fn request_read(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    read: &str,
) -> Result<TaskId, WorkspaceError> {
    ctx.require(Permission::Read)?;
    let workspace = store::find(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    business_units::service::require_in_use::<WorkspaceError>(tx, ctx, workspace.business_unit_id).await?;
    if workspace.repo_url.is_empty() {
        return Err(super::InvalidField::new("id", "the workspace has no repository").into());
    }
    // Only who asked may read the result, so two people's requests are two tasks.
    let asked_by = ctx.person()?;
    let kind = TaskKind::WorkspaceBranches;
    let key = format!("workspace_{read}:{id}:{asked_by}");
    let mut task = NewTask::new(kind, workspace.business_unit_id, id, key);
    task.payload = json!({ "read": read });
    task.traceparent = ctx.traceparent.clone();
    task.requested_by = Some(asked_by);
    Ok(tasks::service::enqueue(tx, deps.ids, &task).await?.task_id())
}

/// The workspace, if the scope has it.
pub async fn find(query: &impl Query, scope: Scope, id: WorkspaceId) -> Result<Option<Workspace>, DbError> {
    store::find(query, scope, id).await
}

/// The workspace, locked against other changes until the transaction ends.
pub async fn lock(tx: &Tx<'_>, scope: Scope, id: WorkspaceId) -> Result<Option<Workspace>, DbError> {
    store::lock(tx, scope, id).await
}

/// Says which run may change the workspace now. The caller holds its lock.
pub async fn set_active_run(tx: &Tx<'_>, id: WorkspaceId, run_id: Option<RunId>) -> Result<(), DbError> {
    store::set_active_run(tx, id, run_id).await
}

/// Lets no run change the workspace until a person has resolved it. A workspace that is blocked already keeps its
/// first reason. The caller records it.
pub async fn block(tx: &Tx<'_>, id: WorkspaceId, run_id: RunId, reason: &str) -> Result<(), DbError> {
    store::block(tx, id, Some(run_id), reason).await.map(drop)
}

/// [`block`] for a cause other than a run. Returns `false` if the workspace was blocked already.
pub(crate) async fn block_without_run(tx: &Tx<'_>, id: WorkspaceId, reason: &str) -> Result<bool, DbError> {
    store::block(tx, id, None, reason).await
}

/// Id, name and repository of a unit's workspaces whose repository may be at the host, newest first.
pub async fn at_host(
    query: &impl Query,
    unit: BusinessUnitId,
    host_name: &str,
    limit: i64,
) -> Result<Vec<(WorkspaceId, String, String)>, DbError> {
    store::naming(query, unit, host_name, limit).await
}

/// The workspaces of another environment with the code of this one: repository, directory and kind.
pub async fn counterparts(
    query: &impl Query,
    of: &Workspace,
    environment: &str,
) -> Result<Vec<Workspace>, DbError> {
    store::counterparts(query, of, environment).await
}

/// What identifies a workspace to people, for the audit log.
pub(super) fn place(workspace: &Workspace) -> Value {
    json!({
        "name": workspace.name,
        "aws_account_id": workspace.aws_account_id,
        "region": workspace.region,
        "environment": workspace.environment,
        "repo_url": workspace.repo_url,
        "tf_working_dir": workspace.tf_working_dir,
        "var_files": workspace.var_files,
        "terraform_workspace": workspace.terraform_workspace,
    })
}

async fn lock_version(
    tx: &Tx<'_>,
    scope: Scope,
    id: WorkspaceId,
    version: Option<i32>,
) -> Result<Workspace, WorkspaceError> {
    let workspace = store::lock(tx, scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    match version {
        Some(seen) if seen != workspace.version => {
            Err(WorkspaceError::VersionMismatch { actual: workspace.version })
        }
        _ => Ok(workspace),
    }
}

fn moves(before: &Workspace, after: &Settings) -> bool {
    before.repo_url != after.repo_url()
        || before.tf_working_dir != after.tf_working_dir()
        || before.var_files != after.var_files()
        || before.terraform_workspace.as_deref() != after.terraform_workspace()
        || before.region != after.region()
        || before.tool != after.tool()
        || changes_credentials(before, after)
}

/// Whether runs would get other credentials after an edit.
fn changes_credentials(before: &Workspace, after: &Settings) -> bool {
    let links = after.links();
    before.aws_account_id != after.aws_account_id()
        || before.state_aws_account_id != links.state_aws_account_id
        || before.azure_subscription_id != links.azure_subscription_id
        || before.gcp_project_id != links.gcp_project_id
        || before.cluster_id != links.cluster_id
}

/// The names of the fields that an edit changed; their values may be long.
fn changed_fields(before: &Workspace, after: &Workspace) -> Vec<String> {
    let (before, after) = (json!(before), json!(after));
    let fields = before.as_object().into_iter().flatten();
    fields
        .filter(|(name, value)| {
            !["version", "updated_at"].contains(&name.as_str()) && after[*name] != **value
        })
        .map(|(name, _)| name.clone())
        .collect()
}

pub(crate) fn entry(ctx: &Ctx, action: Action, workspace: &Workspace, details: Value) -> Entry {
    let unit = Some(workspace.business_unit_id);
    Entry::new(unit, ctx.actor.clone(), action, "workspace", workspace.id, details).in_workspace(workspace.id)
}
