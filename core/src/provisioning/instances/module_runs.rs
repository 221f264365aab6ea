//! Reads the plan or the result of a Terraform instance's run, before the transaction that acts on it.

use super::ending::Ended;
use super::module_losses::Losses;
use super::outputs::Installed;
use super::store::{self, StoredInstance};
use super::tasks::seen_shapes;
use super::wishes::Cause;
use super::{InstanceError, module_failures, module_health, module_reviews, module_states};
use crate::Deps;
use crate::delivery::gates::{self, GateMode};
use crate::delivery::runs::ordered::{self, Orderer};
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::{self, Run, RunError, RunStatus, notices};
use crate::formats::gates::Finding;
use crate::formats::ids::{InstanceId, RunId};
use crate::formats::protocol::RunCommand;
use crate::formats::protocol::instance_checks::LiveState;
use crate::platform::access::Scope;
use crate::platform::tasks::{ClaimedTask, TaskKind};
use crate::provisioning::catalog::Target;
use crate::provisioning::previews::{self, Shape};

/// What the object store says of the attempt's run: read before the transaction.
#[derive(Default)]
pub(super) struct Read {
    /// Where the run stood then.
    pub(super) status: Option<RunStatus>,
    /// Of its plan, if anybody cares.
    pub(super) shape: Option<Shape>,
    /// The only ones that it may have.
    pub(super) seen: Option<Vec<Shape>>,
    pub(super) losses: Losses,
    /// For the preview of a catalog: the findings that fail the enforced scan.
    pub(super) findings: Vec<Finding>,
    /// Of the state, if an apply may have changed it.
    pub(super) installed: Option<Installed>,
    /// Why its plan must not be applied.
    pub(super) refusal: Option<String>,
    /// What the failure or cancellation of the run means.
    pub(super) failure: Option<Ended>,
    /// For a refresh: the newest ordered run, if its task had ended.
    pub(super) settled: Option<RunId>,
    /// For a refresh: a finished drift check of the installed module, and its result.
    pub(super) check: Option<(RunId, module_health::Checked)>,
}

pub(super) async fn read(deps: &Deps, task: &ClaimedTask) -> Result<Read, InstanceError> {
    let id = InstanceId(task.subject_id);
    if Cause::of(task).is_follow_up() {
        return read_refresh(deps, id).await;
    }
    if task.kind == TaskKind::InstanceVerify {
        return Ok(Read {
            installed: Some(with_health(deps, id, Installed::default()).await?),
            ..Read::default()
        });
    }
    let conn = deps.db.conn().await?;
    let own = ordered::newest(&conn, id).await?.filter(|(run, orderer)| is_own(task, run, orderer));
    let Some((run, _)) = own else { return Ok(Read::default()) };
    let found = store::find(&conn, Scope::All, id).await?.ok_or(InstanceError::NotFound("instance"))?;
    let module = ordered::module(&conn, run.id).await?;
    let mut read =
        Read { status: Some(run.status), seen: seen_shapes(&conn, task).await?, ..Read::default() };
    if matches!(run.status, RunStatus::Failed | RunStatus::Cancelled) {
        read.failure = Some(module_failures::failure_of(&run, &module, &notices::of(&conn, run.id).await?));
    }
    // A cancelled deletion can have interrupted the task of the previous apply.
    let is_revert = Cause::of(task) == Cause::Revert {};
    let last_applied = ordered::last_applied(&conn, id).await?;
    let applied = last_applied.as_ref().filter(|(_, last)| *last == run.id || is_revert);
    // A tenant cannot read the findings of a module.
    let lists_findings = match Cause::of(task) {
        Cause::Preview(preview) if run.completed_at.is_some() => {
            previews::service::is_of_catalog(&conn, preview, id).await?
                && gates::service::modes(&conn, run.business_unit_id, &deps.limits).await?.scan
                    == GateMode::Enforce
        }
        _ => false,
    };
    drop(conn);
    if lists_findings {
        read.findings = runs::gates::scan_findings(deps, run.id).await?;
    }
    let (is_preview, exists) =
        (task.kind == TaskKind::InstancePreview, found.instance.chart_version.is_some());
    if let Some((module, _)) = applied
        && exists
        && run.command == RunCommand::Apply
        && matches!(run.status, RunStatus::AwaitingApproval | RunStatus::Failed | RunStatus::Cancelled)
    {
        read.installed = Some(module_states::installed(deps, &found, module, false).await?);
    }
    match run.status {
        _ if !is_preview && run.command != RunCommand::Apply => {}
        RunStatus::Planned | RunStatus::AwaitingApproval => {
            let plan = match ordered::read_plan(deps, run.id).await {
                // A plan that is too large to read here can still be applied, unless a preview must match it.
                Err(RunError::Artifact { .. }) if !is_preview && read.seen.is_none() => {
                    return Ok(if exists {
                        Read { losses: Losses::of_unreadable_plan(), ..read }
                    } else {
                        read
                    });
                }
                plan => plan?,
            };
            read.refusal = module_failures::undeclared(&module, &plan);
            read.shape = Some(Shape::of(&plan, &found.instance.release_name, None));
            // A catalog that is only previewed has its own `replaceable`.
            if exists && (!is_preview || module.version == found.current.target.version()) {
                let conn = deps.db.conn().await?;
                let same_version = last_applied
                    .filter(|(last, _)| (&last.repo, &last.version) == (&module.repo, &module.version))
                    .map(|(last, id)| (last.version, id));
                read.losses = module_reviews::find_losses(&conn, &found, &run, &plan, same_version).await?;
            }
        }
        RunStatus::Applied => {
            let installed = module_states::installed(deps, &found, &module, true).await?;
            // An upgrade has a separate health check.
            let is_upgrade = task.kind == TaskKind::InstanceUpgrade;
            read.installed =
                Some(if is_upgrade { installed } else { with_health(deps, id, installed).await? });
        }
        _ => {}
    }
    Ok(read)
}

async fn with_health(deps: &Deps, id: InstanceId, installed: Installed) -> Result<Installed, InstanceError> {
    let live = LiveState { health: module_health::after_apply(deps, id).await?, ..LiveState::default() };
    Ok(Installed { live: Some(live), ..installed })
}

async fn read_refresh(deps: &Deps, id: InstanceId) -> Result<Read, InstanceError> {
    let conn = deps.db.conn().await?;
    let settled =
        ordered::newest(&conn, id).await?.filter(|(_, orderer)| !orderer.is_live).map(|(run, _)| run.id);
    let found = store::find(&conn, Scope::All, id).await?.ok_or(InstanceError::NotFound("instance"))?;
    let outside = module_health::find_outside_run(&conn, id).await?;
    drop(conn);
    // A user's own check can have other code or values.
    let check = match outside.filter(|run| run.source() == Source::DriftScan && run.completed_at.is_some()) {
        Some(run) => Some((run.id, module_health::after_check(deps, &found, &run).await?)),
        None => None,
    };
    Ok(Read { settled, check, ..read_outputs(deps, found).await? })
}

async fn read_outputs(deps: &Deps, found: StoredInstance) -> Result<Read, InstanceError> {
    let (conn, id) = (deps.db.conn().await?, found.instance.id);
    let (applied, may_lack_resources) =
        (ordered::last_applied(&conn, id).await?, ordered::may_lack_resources(&conn, id).await?);
    drop(conn);
    let definition = if found.has_current() { Some(&found.current) } else { found.proven.as_ref() };
    let Some(Target::Module(module)) =
        definition.map(|one| &one.target).filter(|_| found.is_settled && !may_lack_resources)
    else {
        let (module, _) = applied.ok_or(InstanceError::NotFound("run"))?;
        let installed = module_states::installed(deps, &found, &module, false).await?;
        return Ok(Read { installed: Some(installed), ..Read::default() });
    };
    let installed = module_states::installed(deps, &found, module, true).await?;
    // A state omits null outputs. The plan of the last apply has shown that its names are declared.
    let declared =
        applied.iter().flat_map(|(module, _)| module.outputs.iter().chain(&module.endpoint_output));
    let present = installed.module_outputs.iter().flat_map(|outputs| &outputs.names);
    let known = Vec::from_iter(declared.chain(present));
    let endpoint = module.endpoint_output.iter().filter(|_| installed.endpoint.is_none());
    let missing = module.outputs.iter().chain(endpoint).find(|name| !known.contains(name));
    let refusal = missing.map(|name| format!("the module's state has no output {name}"));
    Ok(Read { installed: Some(installed), refusal, ..Read::default() })
}

/// An attempt takes over the run of the one before, unless that is why it failed: a worker's death is not the run's fault.
pub(super) fn is_own(task: &ClaimedTask, run: &Run, orderer: &Orderer) -> bool {
    let is_healthy = run.completed_at.is_none() || run.status == RunStatus::Applied;
    orderer.task_id == task.lease.task_id && (orderer.attempt == task.attempts || is_healthy)
}
