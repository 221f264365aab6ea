//! Writes the options and the backend of a workspace, and has the rules that [`TABLE`] names.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use super::audiences::Audiences;
use super::aws_profiles::AwsProfiles;
use super::backends::{Backend, BackendChange, StateMode};
use super::execution_modes::ExecutionMode;
use super::option_table::{Flag, TABLE};
use super::{
    InvalidField, Workspace, WorkspaceChange, WorkspaceError, WorkspaceKind, audiences, aws_profiles,
    descriptions, drift, options_store, placement, profiles, upload_modes,
};
use crate::Deps;
use crate::formats::ids::PoolId;
use crate::formats::notices::{self, Notice};
use crate::formats::programs::{self, Programs};
use crate::formats::uploads::UploadMode;
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::db::{DbError, Tx};
use crate::platform::profiles::DEFAULT;
use crate::targets::pools::{NONE, admission};

const UPLOADS: &str = "Uploaded code can read the workspace's secrets, state and plan credentials without leaving a \
    commit. Every user who may apply can upload code.";
const LOCAL_EXECUTION: &str =
    "With a cloud block, terraform apply now runs on the user's machine, without gates or approvals.";
const BUILD_COMMAND: &str = "The build command, and the repository code that it starts, get the workspace's secret \
    environment variables.";
const BUILD_CREDENTIALS: &str = "The build command, and the repository code that it starts, get the plan's cloud \
    credentials before the scan has run, also in pull requests.";

/// What writing the options did.
#[derive(Default)]
pub(super) struct Applied {
    pub(super) is_stored: bool,
    /// The names of the fields whose values changed.
    pub(super) changed: Vec<&'static str>,
    /// For the audit entry.
    pub(super) details: Map<String, Value>,
    pub(super) warnings: Vec<Notice>,
    pub(super) new_state_mode: Option<StateMode>,
}

/// A write that is being validated. A rule sees the results of earlier rows in `after`.
pub(super) struct Write<'a> {
    tx: &'a Tx<'a>,
    deps: &'a Deps,
    before: &'a Workspace,
    pub(super) after: Workspace,
    /// The name of the current row.
    pub(super) field: &'static str,
    applied: Applied,
}

impl WorkspaceChange {
    /// What the caller needs beyond the permission to administer the workspace.
    pub(super) fn authorize(&self, ctx: &Ctx) -> Result<(), AccessError> {
        if self.backend().is_some() {
            ctx.require(Permission::AdministerState)?;
        }
        if ctx.workspaces().is_some() && self.reach_other_workspaces() {
            return Err(AccessError::KeyConfined);
        }
        Ok(())
    }

    /// Validates and stores the options and the backend, without raising the version. `workspace` is locked and has its
    /// other new settings.
    pub(super) async fn apply_options(
        mut self,
        tx: &Tx<'_>,
        deps: &Deps,
        workspace: &mut Workspace,
    ) -> Result<Applied, WorkspaceError> {
        let affects_runs = self.reach_other_workspaces();
        if !affects_runs && self.specified().next().is_none() {
            return Ok(Applied::default());
        }
        let before = &*workspace;
        // The installation may lack a profile that the pool's agents have.
        if before.options.pool_id.is_some() && self.pool.as_deref() == Some(NONE) {
            self.executor_profile = self.executor_profile.or(before.options.executor_profile.clone());
        }
        let (after, applied) = (before.clone(), Applied::default());
        let mut write = Write { tx, deps, before, after, field: "backend", applied };
        if let Some(change) = self.backend() {
            write.after.backend = write.backend(change).await?;
        }
        self.run_rules(&mut write).await?;
        let Write { mut after, mut applied, .. } = write;
        // A later command must not get the credentials unasked.
        after.options.build_credentials &= after.backend.build_command.is_some();
        applied.warnings.extend(new_risks(before, &after));
        let (old, new) = (&before.options, &after.options);
        // A run under way pinned these.
        let moves = after.backend != before.backend
            || new.aws_profiles != old.aws_profiles
            || (&new.programs, new.build_credentials) != (&old.programs, old.build_credentials)
            || new.identity_tokens != old.identity_tokens;
        if let Some(run_id) = workspace.active_run_id.filter(|_| moves) {
            return Err(WorkspaceError::RunActive { run_id });
        }
        if moves {
            super::store::mark_retargeted(tx, workspace.id).await?;
        }
        // Other tools, or another network, can find other differences.
        if moves || new.executor_profile != old.executor_profile || new.pool_id != old.pool_id {
            drift::doubt(tx, workspace.id).await?;
        }
        applied.is_stored = after != *before;
        if applied.is_stored {
            options_store::set(tx, &after).await?;
        }
        if affects_runs {
            applied.warnings.extend(placement::warnings(tx, before, &after).await?);
        }
        applied.changed = changed_fields(before, &after);
        applied.new_state_mode =
            Some(after.backend.state_mode).filter(|mode| *mode != before.backend.state_mode);
        *workspace = after;
        Ok(applied)
    }

    /// Whether they choose credentials, a network, a state or unreviewed code, which other workspaces may share.
    fn reach_other_workspaces(&self) -> bool {
        self.backend().is_some() || self.specified().any(|row| row.flags.contains(&Flag::Shared))
    }
}

type Checked<T> = Result<T, WorkspaceError>;

impl Write<'_> {
    pub(super) async fn terraform_only(&self, is_on: bool) -> Checked<bool> {
        if is_on && self.before.kind != WorkspaceKind::Terraform {
            return Err(InvalidField::new(self.field, "requires a Terraform workspace").into());
        }
        Ok(is_on)
    }

    pub(super) async fn aws_profiles(
        &mut self,
        changes: BTreeMap<String, Option<String>>,
    ) -> Checked<AwsProfiles> {
        let from = &self.before.options.aws_profiles;
        let to = aws_profiles::over(self.tx, self.before, from, changes).await?;
        self.audit(json!({ "from": from, "to": to }));
        Ok(to)
    }

    pub(super) async fn identity_tokens(&mut self, wanted: Audiences) -> Checked<Audiences> {
        audiences::check(self.deps, self.before, &wanted)?;
        self.audit(json!({ "from": self.before.options.identity_tokens, "to": wanted }));
        Ok(wanted)
    }

    pub(super) async fn programs(&mut self, wanted: Programs) -> Checked<Programs> {
        self.terraform_only(!wanted.is_empty()).await?;
        programs::check(&wanted).map_err(|reason| InvalidField::new(self.field, reason))?;
        self.audit(json!({ "from": self.before.options.programs, "to": wanted }));
        Ok(wanted)
    }

    pub(super) async fn build_credentials(&mut self, is_on: bool) -> Checked<bool> {
        if is_on && self.after.backend.build_command.is_none() {
            return Err(InvalidField::new(self.field, "requires a build command").into());
        }
        self.audit(json!(is_on));
        Ok(is_on)
    }

    pub(super) async fn description(&self, text: String) -> Checked<Option<String>> {
        Ok(descriptions::check(&text)?)
    }

    pub(super) async fn execution_mode(&mut self, mode: ExecutionMode) -> Checked<ExecutionMode> {
        mode.check(self.before)?;
        self.audit(json!(mode));
        Ok(mode)
    }

    pub(super) async fn pool(&mut self, name: String) -> Checked<Option<PoolId>> {
        let id = placement::check(self.tx, self.before.business_unit_id, &name).await?;
        let from = pool_name(self.tx, self.before).await?;
        self.audit(json!({ "from": from.as_deref().unwrap_or(NONE), "to": name }));
        Ok(id)
    }

    pub(super) async fn executor_profile(&mut self, name: String) -> Checked<Option<String>> {
        let from = self.before.options.executor_profile.as_deref().unwrap_or(DEFAULT);
        self.audit(json!({ "from": from, "to": name }));
        profiles::check(self.tx, self.deps, self.before.business_unit_id, self.after.options.pool_id, &name)
            .await
    }

    pub(super) async fn uploads(&mut self, mode: UploadMode) -> Checked<UploadMode> {
        let (from, profiles) = (self.before.options.uploads, &self.after.options.aws_profiles);
        self.applied.warnings.extend(upload_modes::warnings(self.tx, self.before.id, mode, profiles).await?);
        let is_allowed = from == UploadMode::Off && mode != from;
        self.applied.warnings.extend(is_allowed.then(|| Notice::warning(notices::UPLOADS_ALLOWED, UPLOADS)));
        self.after.is_upload_mode_set = true;
        self.audit(json!({ "from": from, "to": mode }));
        Ok(mode)
    }

    async fn backend(&mut self, change: BackendChange) -> Checked<Backend> {
        let from = &self.before.backend;
        let mut to = change.over(from, self.before)?;
        if to.is_external() && !from.is_external() && to.backend_config.is_empty() {
            let variant = self.before.variant.clone().unwrap_or_default();
            to.backend_config =
                variant.backend_file.iter().cloned().chain(variant.backend_settings()).collect();
        }
        self.audit(json!({ "from": from, "to": to }));
        Ok(to)
    }

    fn audit(&mut self, details: Value) {
        self.applied.details.insert(self.field.to_owned(), details);
    }
}

/// The warnings of the settings that a write turns on.
fn new_risks(before: &Workspace, after: &Workspace) -> Vec<Notice> {
    let is_local = |workspace: &Workspace| workspace.options.execution_mode == ExecutionMode::Local;
    let builds = |workspace: &Workspace| workspace.backend.build_command.is_some();
    let risks = [
        (is_local(after) && !is_local(before), notices::LOCAL_EXECUTION, LOCAL_EXECUTION),
        (builds(after) && !builds(before), notices::BUILD_GETS_SECRETS, BUILD_COMMAND),
        (
            after.options.build_credentials && !before.options.build_credentials,
            notices::BUILD_GETS_CREDENTIALS,
            BUILD_CREDENTIALS,
        ),
    ];
    risks
        .into_iter()
        .filter(|(is_new, ..)| *is_new)
        .map(|(_, code, text)| Notice::warning(code, text))
        .collect()
}

/// What the copy of a workspace inherits. `backend_config` selects the source's state, and AWS profiles its accounts.
pub(super) async fn inherited(tx: &Tx<'_>, source: &Workspace) -> Result<WorkspaceChange, DbError> {
    let mut values = json!(source.options);
    values["pool"] = json!(pool_name(tx, source).await?);
    let rows = TABLE.iter().filter(|row| row.flags.contains(&Flag::Inherited));
    let request = serde_json::from_value(rows.map(|row| (row.name, values[row.name].clone())).collect());
    let mut change: WorkspaceChange = request.expect("an inherited option has the same form in requests");
    if source.backend != Backend::default() {
        let Backend { state_mode, wrapper, build_command, terragrunt_version, .. } = source.backend.clone();
        (change.state_mode, change.wrapper) = (Some(state_mode), Some(wrapper));
        (change.build_command, change.terragrunt_version) = (build_command, terragrunt_version);
    }
    Ok(change)
}

async fn pool_name(tx: &Tx<'_>, workspace: &Workspace) -> Result<Option<String>, DbError> {
    if workspace.options.pool_id.is_none() {
        return Ok(None);
    }
    Ok(admission::of_workspace(tx, workspace.id).await?.map(|pool| pool.name))
}

fn changed_fields(before: &Workspace, after: &Workspace) -> Vec<&'static str> {
    let [old, new] = [before, after].map(options_store::record);
    let backend = BackendChange::FIELDS.into_iter().map(|name| (name, name));
    let fields = backend.chain(TABLE.iter().map(|row| (row.name, row.column)));
    fields.filter(|(_, column)| old[*column] != new[*column]).map(|(name, _)| name).collect()
}
