//! The use case that creates or edits a workspace: all of its settings or none, with one audit entry.
//!
//! Invariants: every write returns and audits the grants and rules that the workspace gains or loses. Unless an admin
//! confirms it, no edit takes a workspace out of an approval rule, and no grant, automation rule or self-approving schedule
//! follows a workspace into an environment that it does not name.
//! Imports and proposals have no caller to ask, and take only the audit from here ([`Selections`]).

use serde_json::{Value, json};

use super::backends::StateMode;
use super::options::{self, Applied};
use super::selections::{Selection, Selections, Shift};
use super::{
    InvalidField, NewWorkspace, Settings, Workspace, WorkspaceChange, WorkspaceError, drift, guesses_store,
    selections_store, service, store,
};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, InstanceId, WorkspaceId};
use crate::formats::notices::{Notice, OUTDATED_BRANCH_TRUST, UNREGISTERED_ACCOUNT};
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::{DbError, Tx};
use crate::targets::cloud_accounts::trusting::has_branch_trust;
use crate::targets::pools::admission;

pub use super::consent::Consent;

/// Changes to an existing workspace.
#[derive(Debug, Default)]
pub struct Edit {
    /// The version that the caller saw. `None` edits whatever is there.
    pub version: Option<i32>,
    pub change: WorkspaceChange,
    /// Reads only the options and the backend of `change`, and raises the version only if they differ.
    pub is_options_only: bool,
    pub consent: Consent,
}

impl Edit {
    /// The edit of an update request, which raises the version even if it changes nothing.
    pub fn new(change: WorkspaceChange, version: Option<i32>) -> Self {
        Self { version, consent: Consent::of(change.confirm_access), change, is_options_only: false }
    }
}

/// A workspace after a write.
#[derive(Debug)]
pub struct Written {
    pub workspace: Workspace,
    pub selectors: Shift,
    /// Risks of the new settings.
    pub warnings: Vec<Notice>,
    /// The state backend must agree to it before the commit.
    pub(crate) new_state_mode: Option<StateMode>,
    pub(super) details: Value,
    action: Action,
}

impl Written {
    /// Audits the write. The log's head is the last lock of a transaction, so the caller chooses the moment.
    pub(crate) async fn record(&self, tx: &Tx<'_>, ctx: &Ctx) -> Result<(), DbError> {
        let mut details = self.details.clone();
        self.selectors.add_to(&mut details);
        audit::service::record(tx, &service::entry(ctx, self.action, &self.workspace, details)).await
    }

    fn new(
        action: Action,
        workspace: Workspace,
        selectors: Shift,
        mut details: Value,
        applied: Applied,
    ) -> Self {
        for (name, value) in applied.details {
            details[name] = value;
        }
        let Applied { warnings, new_state_mode, .. } = applied;
        Self { workspace, selectors, warnings, new_state_mode, details, action }
    }
}

/// Creates and audits a workspace in the caller's transaction, so that an idempotency key can commit with it.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: NewWorkspace,
) -> Result<Written, WorkspaceError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let options = new.options();
    options.authorize(ctx)?;
    let written = insert(tx, deps, ctx, ctx.unit()?, new, options).await?;
    written.record(tx, ctx).await?;
    Ok(written)
}

/// Creates the copy of a workspace in another environment. The caller authorizes, records it, and rolls back on an error.
pub(crate) async fn copy(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    source: &Workspace,
    new: NewWorkspace,
    consent: Consent,
) -> Result<Written, WorkspaceError> {
    let options = options::inherited(tx, source).await?;
    // The copy is planned at once, so the holders of the pool's tokens would get another environment's credentials.
    if let Some(pool) = &options.pool
        && changes_credentials(source, &Settings::validate_with(new.clone(), deps.local_repos(), false)?)
    {
        let reason = format!(
            "a copy would give other cloud credentials to the source's agent pool {pool}; create the target workspace \
             with its pool first"
        );
        return Err(InvalidField::new("pool", reason).into());
    }
    let mut written = insert(tx, deps, ctx, source.business_unit_id, new, options).await?;
    let selections = Selections::of_unit(tx, source.business_unit_id).await?;
    let original = selections.locate(tx, source.id).await?;
    let Shift { lost, carried, .. } = selections.since(tx, written.workspace.id, original.as_ref()).await?;
    written.selectors.carried = carried;
    consent.check(&written.workspace, &written.selectors)?;
    // These need no consent: they still cover the source and its resources.
    written.selectors.lost = lost.into_iter().filter(Selection::restricts_in_any_environment).collect();
    Ok(written)
}

/// Edits a workspace. The caller records the result after its last lock, and rolls back on an error.
#[plumbline_macros::boxed]
pub(crate) async fn update(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    edit: Edit,
) -> Result<Written, WorkspaceError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    edit.change.authorize(ctx)?;
    let before = store::lock(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    if edit.version.is_some_and(|seen| seen != before.version) {
        return Err(WorkspaceError::VersionMismatch { actual: before.version });
    }
    business_units::service::require_in_use::<WorkspaceError>(tx, ctx, before.business_unit_id).await?;
    let selections = match edit.is_options_only {
        false => Selections::of_unit(tx, before.business_unit_id).await?,
        true => Selections::default(),
    };
    update_locked(tx, deps, ctx, before, edit, &selections).await
}

/// [`update`] for a caller that has authorized it and locked the workspace.
pub(super) async fn update_locked(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    before: Workspace,
    edit: Edit,
    selections: &Selections,
) -> Result<Written, WorkspaceError> {
    let (id, Edit { change, is_options_only, consent, .. }) = (before.id, edit);
    let selected = selections.locate(tx, id).await?;
    let (mut details, mut confirmed) = (json!({}), Vec::new());
    if !is_options_only {
        store_change(tx, deps, ctx, &before, change.clone()).await?;
        if change.environment.is_some() && before.environment_guessed {
            guesses_store::confirm(tx, id).await?;
            details["environment_confirmed"] =
                json!({ "guess": before.environment, "environment": change.environment });
            confirmed.push("environment");
        }
        if change.name.is_some() && store::confirm_name(tx, id).await? {
            details["name_confirmed"] = true.into();
            confirmed.push("name");
        }
    }
    let mut after = get(tx, ctx, id).await?;
    let applied = change.apply_options(tx, deps, &mut after).await?;
    if applied.is_stored {
        if is_options_only {
            store::touch(tx, id).await?;
        }
        after = get(tx, ctx, id).await?;
    }
    let fields = changed_fields(&before, &after);
    let changed = Vec::from_iter(fields.iter().map(String::as_str).chain(applied.changed.iter().copied()));
    details["changed"] = json!(changed);
    let now_selected = selections.locate(tx, id).await?;
    let mut shift = selections.shift(selected.as_ref(), now_selected.as_ref());
    if after.environment != before.environment {
        shift.carried.extend(selections_store::approving_schedules(tx, id).await?);
    }
    if ctx.workspaces().is_some() {
        let is_automated = now_selected.is_some_and(|workspace| selections.automate(&workspace));
        shift.check_confined(&[changed, confirmed].concat(), is_automated)?;
    }
    let mut written = Written::new(Action::WorkspaceUpdate, after, shift, details, applied);
    let account = &written.workspace.aws_account_id;
    if *account != before.aws_account_id && store::lacks_aws_account(tx, id).await? {
        written.warnings.push(Notice::warning(UNREGISTERED_ACCOUNT, format!(
            "the AWS account {account} is not registered, so runs get no credentials from it; register it with \
             `plumb account aws create {account}`"
        )));
    }
    if written.workspace.repo_ref != before.repo_ref && has_branch_trust(tx, &written.workspace).await? {
        written.warnings.push(Notice::warning(OUTDATED_BRANCH_TRUST, format!(
            "AWS, GCP or Vault may still trust only the branch {}; update them with the output of `plumb account aws trust`, \
             `plumb account gcp trust` or `plumb workspace identity-tokens --trust`",
            before.repo_ref
        )));
    }
    consent.check(&written.workspace, &written.selectors)?;
    Ok(written)
}

/// Stores a new workspace, with `options` in place of its own. The caller authorizes and records it.
async fn insert(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    unit: BusinessUnitId,
    new: NewWorkspace,
    options: WorkspaceChange,
) -> Result<Written, WorkspaceError> {
    let settings = Settings::validate_with(new, deps.local_repos(), false)?;
    let id: WorkspaceId = deps.ids.mint();
    store::insert(tx, id, unit, ctx.actor.user_id(), None, &settings).await?;
    let mut workspace = get(tx, ctx, id).await?;
    let applied = options.apply_options(tx, deps, &mut workspace).await?;
    let shift = Selections::of_unit(tx, unit).await?.since(tx, id, None).await?;
    let details = service::place(&workspace);
    Ok(Written::new(Action::WorkspaceCreate, workspace, shift, details, applied))
}

/// Stores a temporary workspace. Lists omit it like that of a catalog instance, because it is its own `instance_id`.
pub(crate) async fn insert_hidden(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: NewWorkspace,
) -> Result<Workspace, WorkspaceError> {
    let options = new.options();
    options.authorize(ctx)?;
    let (id, settings): (WorkspaceId, _) = (deps.ids.mint(), Settings::validate(new, deps.local_repos())?);
    store::insert(tx, id, ctx.unit()?, ctx.actor.user_id(), Some(InstanceId(id.0)), &settings).await?;
    let mut workspace = get(tx, ctx, id).await?;
    options.apply_options(tx, deps, &mut workspace).await?;
    Ok(workspace)
}

async fn get(tx: &Tx<'_>, ctx: &Ctx, id: WorkspaceId) -> Result<Workspace, WorkspaceError> {
    store::find(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)
}

async fn store_change(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    before: &Workspace,
    change: WorkspaceChange,
) -> Result<(), WorkspaceError> {
    // A workspace can get a repository, but not lose it.
    let needs_repository = !before.repo_url.is_empty();
    let settings =
        Settings::validate_with(change.over(before.clone()), deps.local_repos(), needs_repository)?;
    // A key of some workspaces could reach the clouds of all others by it.
    if ctx.workspaces().is_some() && changes_credentials(before, &settings) {
        return Err(AccessError::KeyConfined.into());
    }
    // Such a key could run the code of any repository in the pool's network.
    if ctx.workspaces().is_some()
        && before.repo_url != settings.repo_url()
        && admission::of_workspace(tx, before.id).await?.is_some()
    {
        return Err(AccessError::KeyConfined.into());
    }
    // A run under way pinned these; under its feet they would name another state or another code.
    if let Some(run_id) = before.active_run_id.filter(|_| moves(before, &settings)) {
        return Err(WorkspaceError::RunActive { run_id });
    }
    if !store::update(tx, before.id, before.version, &settings).await? {
        return Err(WorkspaceError::VersionMismatch { actual: before.version });
    }
    if moves(before, &settings) {
        store::mark_retargeted(tx, before.id).await?;
    }
    if moves(before, &settings) || before.repo_ref != settings.repo_ref() {
        drift::doubt(tx, before.id).await?;
    }
    Ok(())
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
            !["version", "updated_at", "is_drift_stale"].contains(&name.as_str()) && after[*name] != **value
        })
        .map(|(name, _)| name.clone())
        .collect()
}
