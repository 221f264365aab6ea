//! The settings that [`Workspace`] lacks, as one part of a write. Each setting's module has its rules.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use super::backends::{BackendChange, StateMode};
use super::execution_modes::ExecutionMode;
use super::options_store::{self, Stored};
use super::{
    InvalidField, Workspace, WorkspaceError, WorkspaceKind, audiences, aws_profiles, backends, descriptions,
    drift, placement, profiles, upload_modes,
};
use crate::Deps;
use crate::formats::uploads::UploadMode;
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::db::Tx;
use crate::platform::profiles::DEFAULT;
use crate::targets::pools::{NONE, admission};

const UPLOADS: &str = "Uploaded code can read the workspace's secrets, state and plan credentials without leaving a \
    commit. Every user who may apply can upload code.";
const LOCAL_EXECUTION: &str =
    "With a cloud block, terraform apply now runs on the user's machine, without gates or approvals.";
const BUILD_COMMAND: &str = "The build command, and the repository code that it starts, get the workspace's secret \
    environment variables.";

/// `None` leaves a setting as it is, or at its default in a new workspace.
#[derive(Clone, Debug, Default)]
pub struct Options {
    pub backend: Option<BackendChange>,
    /// Account IDs by profile name. `None` removes a profile, and other profiles stay.
    pub aws_profiles: Option<BTreeMap<String, Option<String>>>,
    /// Replaces all audiences, which are keyed by variable name.
    pub identity_tokens: Option<BTreeMap<String, String>>,
    /// Blank text removes the description.
    pub description: Option<String>,
    pub early_diff: Option<bool>,
    pub execution_mode: Option<ExecutionMode>,
    /// A profile's name, which may be that of the default.
    pub executor_profile: Option<String>,
    /// An agent pool's name, or `none`.
    pub pool: Option<String>,
    pub uploads: Option<UploadMode>,
}

/// What writing the options did.
#[derive(Default)]
pub(super) struct Applied {
    pub(super) is_stored: bool,
    /// The names of the fields whose values changed.
    pub(super) changed: Vec<&'static str>,
    /// For the audit entry.
    pub(super) details: Map<String, Value>,
    pub(super) warnings: Vec<String>,
    pub(super) new_state_mode: Option<StateMode>,
}

impl Options {
    /// What the caller needs beyond the permission to administer the workspace.
    pub(super) fn authorize(&self, ctx: &Ctx) -> Result<(), AccessError> {
        if self.backend.is_some() {
            ctx.require(Permission::AdministerState)?;
        }
        if ctx.workspaces().is_some() && self.reach_other_workspaces() {
            return Err(AccessError::KeyConfined);
        }
        Ok(())
    }

    /// Validates and stores them, without raising the version. `workspace` is locked and has its other new settings.
    pub(super) async fn apply(
        self,
        tx: &Tx<'_>,
        deps: &Deps,
        workspace: &Workspace,
    ) -> Result<Applied, WorkspaceError> {
        let affects_runs = self.reach_other_workspaces();
        if !affects_runs
            && self.description.is_none()
            && self.early_diff.is_none()
            && self.execution_mode.is_none()
        {
            return Ok(Applied::default());
        }
        let before = options_store::get(tx, workspace.id).await?;
        let (after, mut applied) = self.over(tx, deps, workspace, &before).await?;
        // A run under way pinned these.
        let moves = after.backend != before.backend
            || after.aws_profiles != before.aws_profiles
            || after.identity_tokens != before.identity_tokens;
        if let Some(run_id) = workspace.active_run_id.filter(|_| moves) {
            return Err(WorkspaceError::RunActive { run_id });
        }
        if moves {
            super::store::mark_retargeted(tx, workspace.id).await?;
        }
        // Other tools, or another network, can find other differences.
        if moves || after.executor_profile != before.executor_profile || after.pool_id != before.pool_id {
            drift::doubt(tx, workspace.id).await?;
        }
        applied.is_stored = after != before;
        if applied.is_stored {
            options_store::set(tx, workspace.id, &after).await?;
        }
        if affects_runs {
            applied.warnings.extend(placement::warnings(tx, workspace, &before, &after).await?);
        }
        applied.changed = changed_fields(&before, &after);
        applied.new_state_mode =
            Some(after.backend.state_mode).filter(|mode| *mode != before.backend.state_mode);
        Ok(applied)
    }

    /// Whether they choose credentials, a network, a state or unreviewed code, which other workspaces may share.
    fn reach_other_workspaces(&self) -> bool {
        let Self {
            backend,
            aws_profiles,
            identity_tokens,
            executor_profile,
            pool,
            uploads,
            description: _,
            early_diff: _,
            execution_mode: _,
        } = self;
        backend.is_some()
            || aws_profiles.is_some()
            || identity_tokens.is_some()
            || executor_profile.is_some()
            || pool.is_some()
            || uploads.is_some()
    }

    async fn over(
        self,
        tx: &Tx<'_>,
        deps: &Deps,
        workspace: &Workspace,
        before: &Stored,
    ) -> Result<(Stored, Applied), WorkspaceError> {
        let (mut after, mut applied) = (before.clone(), Applied::default());
        let mut audit = |name: &str, value| applied.details.insert(name.to_owned(), value);
        if let Some(change) = self.backend {
            after.backend = change.over(&before.backend, workspace)?;
            if after.backend.is_external()
                && !before.backend.is_external()
                && after.backend.backend_config.is_empty()
            {
                let variant = super::imports::variants(tx, &[workspace.id]).await?.remove(&workspace.id);
                let variant = variant.unwrap_or_default();
                after.backend.backend_config =
                    variant.backend_file.iter().cloned().chain(variant.backend_settings()).collect();
            }
            audit("backend", json!({ "from": before.backend, "to": after.backend }));
        }
        if let Some(changes) = self.aws_profiles {
            after.aws_profiles = aws_profiles::over(tx, workspace, &before.aws_profiles, changes).await?;
            audit("aws_profiles", json!({ "from": before.aws_profiles, "to": after.aws_profiles }));
        }
        if let Some(wanted) = self.identity_tokens {
            audiences::check(deps, workspace, &wanted)?;
            audit("identity_tokens", json!({ "from": before.identity_tokens, "to": wanted }));
            after.identity_tokens = wanted;
        }
        if let Some(text) = self.description {
            after.description = descriptions::check(&text)?;
        }
        after.early_diff = self.early_diff.unwrap_or(before.early_diff);
        if after.early_diff && workspace.kind != WorkspaceKind::Terraform {
            return Err(InvalidField::new("early_diff", "requires a Terraform workspace").into());
        }
        if let Some(mode) = self.execution_mode {
            mode.check(workspace)?;
            after.execution_mode = mode;
            audit("execution_mode", json!(mode));
        }
        let unit = workspace.business_unit_id;
        if let Some(name) = self.pool {
            after.pool_id = placement::check(tx, unit, &name).await?;
            let from = admission::of_workspace(tx, workspace.id).await?.map(|pool| pool.name);
            audit("pool", json!({ "from": from.as_deref().unwrap_or(NONE), "to": name }));
        }
        // The installation may lack a profile that the pool's agents have.
        let leaves_pool = before.pool_id.is_some() && after.pool_id.is_none();
        if let Some(name) = self.executor_profile.or(before.executor_profile.clone().filter(|_| leaves_pool))
        {
            after.executor_profile = profiles::check(tx, deps, unit, after.pool_id, &name).await?;
            let from = before.executor_profile.as_deref().unwrap_or(DEFAULT);
            audit("executor_profile", json!({ "from": from, "to": name }));
        }
        if let Some(mode) = self.uploads {
            after.uploads = Some(mode);
            let from = upload_modes::get(tx, workspace.id).await?;
            audit("uploads", json!({ "from": from, "to": mode }));
            applied.warnings = upload_modes::warnings(tx, workspace.id, mode, &after.aws_profiles).await?;
            applied.warnings.extend((from == UploadMode::Off && mode != from).then(|| UPLOADS.to_owned()));
        }
        applied.warnings.extend(new_risks(before, &after));
        Ok((after, applied))
    }
}

/// The warnings of the settings that a write turns on.
fn new_risks(before: &Stored, after: &Stored) -> Vec<String> {
    let is_local = |stored: &Stored| stored.execution_mode == ExecutionMode::Local;
    let builds = |stored: &Stored| stored.backend.build_command.is_some();
    let risks = [
        (is_local(after) && !is_local(before), LOCAL_EXECUTION),
        (builds(after) && !builds(before), BUILD_COMMAND),
    ];
    risks.into_iter().filter(|(is_new, _)| *is_new).map(|(_, text)| text.to_owned()).collect()
}

/// What the copy of a workspace inherits. `backend_config` selects the source's state, and AWS profiles its accounts.
pub(super) async fn inherited(tx: &Tx<'_>, source: &Workspace) -> Result<Options, WorkspaceError> {
    let Stored { backend, executor_profile, early_diff, .. } = options_store::get(tx, source.id).await?;
    let backend = (backend != backends::Backend::default()).then_some(BackendChange {
        state_mode: Some(backend.state_mode),
        backend_config: None,
        wrapper: Some(backend.wrapper),
        build_command: backend.build_command,
        terragrunt_version: backend.terragrunt_version,
    });
    let pool = admission::of_workspace(tx, source.id).await?.map(|pool| pool.name);
    Ok(Options {
        backend,
        executor_profile,
        pool,
        early_diff: early_diff.then_some(true),
        ..Options::default()
    })
}

fn changed_fields(before: &Stored, after: &Stored) -> Vec<&'static str> {
    let fields = [
        ("state_mode", before.backend.state_mode != after.backend.state_mode),
        ("backend_config", before.backend.backend_config != after.backend.backend_config),
        ("wrapper", before.backend.wrapper != after.backend.wrapper),
        ("build_command", before.backend.build_command != after.backend.build_command),
        ("terragrunt_version", before.backend.terragrunt_version != after.backend.terragrunt_version),
        ("aws_profiles", before.aws_profiles != after.aws_profiles),
        ("identity_tokens", before.identity_tokens != after.identity_tokens),
        ("description", before.description != after.description),
        ("early_diff", before.early_diff != after.early_diff),
        ("execution_mode", before.execution_mode != after.execution_mode),
        ("executor_profile", before.executor_profile != after.executor_profile),
        ("pool", before.pool_id != after.pool_id),
        ("uploads", before.uploads != after.uploads),
    ];
    fields.into_iter().filter(|(_, is_changed)| *is_changed).map(|(name, _)| name).collect()
}
