//! What the queued tasks of runs do: an attempt begins when its executor trades its ticket, and ends by a report or
//! as a dead letter.

use serde_json::json;

use super::origin::Source;
use super::service::creation::revisions::applied_module;
use super::service::decision::windows;
pub(crate) use super::service::ending::failures::block_unless_begun;
pub use super::service::ending::failures::dead_lettered;
use super::service::planning::{comparisons, gates};
pub(crate) use super::service::records::leases::lock_subject;
use super::service::records::leases::step_phase;
use super::service::records::uploads;
use super::store::{self, StoredRun};
use super::{RunError, RunOptions, RunStatus, variables};
use crate::Deps;
use crate::formats::ids::RunId;
use crate::formats::protocol;
use crate::formats::protocol::{GateSettings, PinnedState, PlanReference, RunPhase, StepSpec, Variable};
use crate::formats::releases::ReleaseName;
use crate::platform::access::{Actor, Scope};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::Tx;
use crate::platform::tasks::TaskKind;
use crate::state_backend::tfstates;
use crate::targets::cloud_accounts::UsedCredential;
use crate::targets::cloud_accounts::credentials::{self, Asked, Granted};
use crate::targets::git_credentials;
use crate::targets::git_credentials::uses::Opened;
use crate::targets::workspaces::{self, Workspace, WorkspaceKind};

/// What an attempt works with: everything of the bundle that belongs to the run.
pub struct Attempt {
    /// The run's workspace.
    pub workspace: Workspace,
    /// What the run is for.
    pub command: protocol::RunCommand,
    /// What terraform is asked for beside it.
    pub options: RunOptions,
    /// What to clone.
    pub source: protocol::Source,
    /// The base that a pull request is merged into.
    pub merge: Option<protocol::Merge>,
    /// Asks for the plan's effect.
    pub effect: Option<protocol::EffectSettings>,
    /// What lets git in there, to be recorded as handed out.
    pub git_credentials: Vec<Opened>,
    /// The same for the policies' repository.
    pub policy_credentials: Vec<Opened>,
    /// The tool.
    pub tool: protocol::Tool,
    /// Settings of a Terraform workspace.
    pub terraform: protocol::TerraformSettings,
    /// The release that a Helm workspace has installed.
    pub release: Option<ReleaseName>,
    /// Variables in the clear.
    pub variables: Vec<Variable>,
    /// Environment variables in the clear.
    pub environment_variables: Vec<Variable>,
    /// The phase's steps.
    pub steps: Vec<StepSpec>,
    /// The state that a plan reads.
    pub state: Option<PinnedState>,
    /// What an apply applies.
    pub plan: Option<PlanReference>,
    /// What a plan must pass.
    pub gates: GateSettings,
    /// Cloud credentials of the phase.
    pub granted: Granted,
}

/// The phase that a kind of task does.
pub fn phase_of(kind: TaskKind) -> Option<RunPhase> {
    match kind {
        TaskKind::RunPlan => Some(RunPhase::Plan),
        TaskKind::RunApply => Some(RunPhase::Apply),
        _ => None,
    }
}

/// The run that a task is about, if it is about one.
pub fn run_of(kind: TaskKind, subject: uuid::Uuid) -> Option<RunId> {
    phase_of(kind).map(|_| RunId(subject))
}

/// Begins an attempt: adds or resets the phase's steps, moves a pending run to running, pins the state of a plan. Refuses a
/// run that has ended or was cancelled. [`RunError::PlanExpired`] also stands for an apply that has missed its time window,
/// or whose approval no longer holds.
pub(crate) async fn begin_attempt(
    tx: &Tx<'_>,
    deps: &Deps,
    id: RunId,
    phase: RunPhase,
    attempt: i32,
) -> Result<Attempt, RunError> {
    let run = store::lock(tx, None, id).await?.ok_or(RunError::NotFound("run"))?;
    let fits = match phase {
        RunPhase::Plan => {
            matches!(run.run.status, RunStatus::Pending | RunStatus::Running | RunStatus::Planning)
        }
        RunPhase::Apply => run.run.status == RunStatus::Applying && run.apply_begun_at.is_none(),
    };
    // One that waits again has lost its task to a lock of its workspace.
    if !fits || run.run.cancel_requested || (phase == RunPhase::Plan && run.run.waiting.is_some()) {
        return Err(RunError::LeaseLost);
    }
    let (workspace, is_of_instance) = workspace_for(tx, &run).await?;
    uploads::check_allowed(tx, &run, &workspace, phase).await?;
    // `apply/begin` decides, but an apply's first hooks run before that.
    if phase == RunPhase::Apply
        && (run.plan_expired || windows::is_stopped(tx, deps, &run, &workspace).await?)
    {
        return Err(RunError::PlanExpired);
    }
    let state = match phase {
        RunPhase::Plan => pin_state(tx, &run).await?,
        RunPhase::Apply => None,
    };
    let is_pending = run.run.status == RunStatus::Pending;
    if !(is_pending && store::steps::insert(tx, &run.run, workspace.kind, attempt).await?) {
        store::steps::reset(tx, id, step_phase(phase), attempt).await?;
    }
    if is_pending {
        store::advance(tx, id, RunStatus::Running).await?;
    }
    let git_credentials = find_git_credentials(tx, deps, &workspace, &run).await?;
    let asked = Asked { workspace: &workspace, run_id: id, phase };
    let mut granted = credentials::for_attempt(tx, deps, asked).await?;
    let earlier = run.run.credentials.iter().filter(|one| one.phase != phase);
    let used: Vec<UsedCredential> = earlier.chain(&granted.used).cloned().collect();
    if used != run.run.credentials {
        store::set_credentials(tx, id, &used).await?;
    }
    // Before the gates: policies read the names of the pinned variables.
    let (variables, mut environment_variables) =
        variables::for_attempt(tx, deps, &run, workspace.kind).await?;
    variables::add_hcp_environment(tx, &workspace, &mut environment_variables).await?;
    granted.apply_overrides(phase, &mut environment_variables);
    let (gates, policy_credentials) = match phase {
        RunPhase::Plan => gates::for_attempt(tx, deps, &run, &workspace).await?,
        RunPhase::Apply => (GateSettings::off(), Vec::new()),
    };
    let effect = match phase {
        RunPhase::Apply if run.run.base_sha.is_none() => None,
        // The apply of a pull request compares the inputs of its base with those of the branch.
        RunPhase::Plan | RunPhase::Apply => comparisons::settings(tx, deps, &run, &workspace).await?,
    };
    let release = match workspace.kind {
        WorkspaceKind::Helm => workspaces::releases::find(tx, workspace.id).await?,
        WorkspaceKind::Terraform => None,
    };
    Ok(Attempt {
        release,
        merge: comparisons::merge(&run),
        effect,
        granted,
        command: run.planned_command(),
        options: run.run.options.clone(),
        source: source(deps, &workspace, &run, &git_credentials),
        git_credentials,
        tool: tool(&workspace, &run),
        terraform: terraform_settings(&workspace, &run, is_of_instance),
        variables,
        environment_variables,
        steps: store::steps::specs(tx, id, step_phase(phase)).await?,
        gates,
        policy_credentials,
        state,
        plan: (phase == RunPhase::Apply).then(|| approved_plan(&run)).transpose()?,
        workspace,
    })
}

/// Records which secrets an attempt was handed, if any: last in its transaction, for it locks the audit chain.
pub(crate) async fn record_secrets(
    tx: &Tx<'_>,
    id: RunId,
    phase: RunPhase,
    number: i32,
    attempt: &Attempt,
) -> Result<(), RunError> {
    let all = attempt.variables.iter().chain(&attempt.environment_variables);
    let secrets: Vec<&str> = all.filter(|one| one.is_secret).map(|one| one.key.as_str()).collect();
    if secrets.is_empty() {
        return Ok(());
    }
    let details = json!({"phase": phase, "attempt": number, "variables": secrets});
    let unit = Some(attempt.workspace.business_unit_id);
    let entry = Entry::new(unit, Actor::System, Action::RunSecretsUse, "run", id, details)
        .in_workspace(attempt.workspace.id)
        .in_run(id);
    audit::service::record(tx, &entry).await?;
    Ok(())
}

/// The workspace as the run sees it, and whether it is that of an instance.
async fn workspace_for(tx: &Tx<'_>, run: &StoredRun) -> Result<(Workspace, bool), RunError> {
    let workspace = workspaces::service::find(tx, Scope::All, run.run.workspace_id).await?;
    let (workspace, source) = (workspace.ok_or(RunError::NotFound("workspace"))?, run.run.source());
    Ok(match applied_module(tx, &workspace, source).await? {
        Some(applied) => (applied, true),
        None => (relocated(workspace, run), source == Source::Instance),
    })
}

/// The workspace with the settings that the run has pinned for a move.
fn relocated(workspace: Workspace, run: &StoredRun) -> Workspace {
    let Some(to) = run.relocation.clone() else { return workspace };
    Workspace {
        tf_working_dir: to.tf_working_dir.unwrap_or(workspace.tf_working_dir),
        var_files: to.var_files.unwrap_or(workspace.var_files),
        tool: to.tool.unwrap_or(workspace.tool),
        tool_version: to.tool_version.unwrap_or(workspace.tool_version),
        ..workspace
    }
}

async fn pin_state(tx: &Tx<'_>, run: &StoredRun) -> Result<Option<PinnedState>, RunError> {
    let head = tfstates::service::find_head(tx, run.run.workspace_id).await?;
    let lineage = head.as_ref().map(|head| head.lineage.as_str());
    let serial = head.as_ref().map(|head| head.serial);
    store::set_base(tx, run.run.id, head.as_ref().map(|head| head.version_id), lineage, serial).await?;
    // Of an external state, only the scan reads this copy. The executor reports what the plan finds in the backend.
    Ok(head.map(|head| PinnedState {
        version_id: head.version_id,
        serial: head.serial,
        lineage: head.lineage,
        size_bytes: head.size_bytes,
        sha256: head.sha256,
    }))
}

/// An apply that restores its working directory needs none, unless it checks the base of a pull request.
async fn find_git_credentials(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    run: &StoredRun,
) -> Result<Vec<Opened>, RunError> {
    if run.working_directory_sha256.is_some() && run.run.base_sha.is_none() {
        return Ok(Vec::new());
    }
    let unit = run.run.business_unit_id;
    git_credentials::uses::find_for_run(tx, deps, unit, &workspace.repo_url)
        .await
        .map_err(RunError::of_git_credential)
}

fn source(
    deps: &Deps,
    workspace: &Workspace,
    run: &StoredRun,
    git_credentials: &[Opened],
) -> protocol::Source {
    protocol::Source {
        repo_url: workspace.repo_url.clone(),
        branch: run.run.branch.clone(),
        commit: run.run.commit_sha.clone(),
        working_dir: workspace.tf_working_dir.clone(),
        credentials: git_credentials.iter().cloned().map(Into::into).collect(),
        allow_private_addresses: deps.allow_private_addresses,
        private_networks: deps.private_networks.clone(),
    }
}

fn tool(workspace: &Workspace, run: &StoredRun) -> protocol::Tool {
    let pinned = run.run.tool_version.is_some();
    protocol::Tool {
        name: run.run.tool.clone().unwrap_or_else(|| workspace.tool.to_string()),
        version: run.run.tool_version.clone().or_else(|| workspace.tool_version.clone()),
        pinned,
    }
}

fn terraform_settings(
    workspace: &Workspace,
    run: &StoredRun,
    is_of_instance: bool,
) -> protocol::TerraformSettings {
    protocol::TerraformSettings {
        var_files: workspace.var_files.clone(),
        workspace_name: workspace.terraform_workspace.clone(),
        // The `cloud` block that Terraform uploads names this installation, possibly through the client's environment.
        may_have_state_elsewhere: !is_of_instance && (run.remote.is_none() || run.upload_id.is_none()),
    }
}

fn approved_plan(run: &StoredRun) -> Result<PlanReference, RunError> {
    Ok(PlanReference {
        sha256: run.plan_sha256.ok_or(RunError::NotFound("plan"))?,
        lock_file_sha256: run.lock_file_sha256,
        working_directory_sha256: run.working_directory_sha256,
    })
}
