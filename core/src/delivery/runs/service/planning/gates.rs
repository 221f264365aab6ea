//! What gates do to a run: its attempt is told how to ask them, their results are kept, and a closed one ends it.

use std::time::Duration;

use serde_json::json;

use super::{caveats, policy_facts, scan_results};
use crate::Deps;
use crate::delivery::gates::{self, GateKind, GateMode, GateModes, GateResult, Refused, Verdict};
use crate::delivery::runs::service::decision::gate_settings;
use crate::delivery::runs::service::ending::{self, Ending};
use crate::delivery::runs::service::records::artifacts;
use crate::delivery::runs::service::records::leases::lock;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{EndReason, RunError, RunStatus, StepPhase};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::RunId;
use crate::formats::protocol::{ArtifactKind, GateSettings, PlanBlocked, RunCommand, RunPhase};
use crate::formats::scans::ScanOptions;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::Tx;
use crate::platform::tasks::{self, FinishedOutcome};
use crate::targets::git_credentials::uses::Opened;
use crate::targets::workspaces::Workspace;

/// What the attempt of a plan is told; it will be judged by these modes.
pub(crate) async fn for_attempt(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<(GateSettings, Vec<Opened>), RunError> {
    let facts = policy_facts::of_run(run);
    let (mut settings, opened) = match run.run.command {
        // It proposes nothing that a gate could keep out.
        RunCommand::Drift => (GateSettings::off(), Vec::new()),
        RunCommand::Plan | RunCommand::Apply | RunCommand::Destroy => {
            gates::service::for_attempt(tx, deps, workspace, &facts).await?
        }
    };
    let modes = gate_settings::applicable(settings.modes, run.planned_command());
    settings.modes =
        gates::charts::modes_of_workspace(tx, workspace.business_unit_id, workspace.id, modes).await?;
    let terms = store::ordered::gate_terms(tx, &run.run).await?;
    settings.modes = terms.modes(settings.modes);
    settings.baseline.extend(terms.baseline());
    if settings.modes.scan == GateMode::Enforce
        && run.run.command == RunCommand::Plan
        && store::gates::is_for_baseline(tx, run.run.id).await?
    {
        settings.modes.scan = GateMode::Warn;
    }
    let mut scan = ScanOptions::default();
    if settings.modes.scan != GateMode::Off {
        scan = scan_options(tx, run).await?;
        settings.scan_results = Some(scan_results::reusable(tx, run, workspace).await?);
    }
    if settings.modes.policy != GateMode::Off {
        settings.policies.facts["context"] = policy_facts::context(tx, run, workspace).await?;
        // The context is built from the stored command, which is `plan` for a plan-only destroy.
        let is_destroy = run.planned_command() == RunCommand::Destroy;
        settings.policies.facts["context"]["run"]["is_destroy"] = json!(is_destroy);
    }
    store::gates::pin_modes(tx, run.run.id, &gate_settings::with_modes(&settings, scan)).await?;
    Ok((settings, opened))
}

/// A plan runs providers with credentials, so the code of uploads and forks is always scanned first.
async fn scan_options(tx: &Tx<'_>, run: &StoredRun) -> Result<ScanOptions, RunError> {
    let mut options = gates::service::scan_options(tx, run.run.business_unit_id).await?;
    options.plans_when_blocked &= run.upload_id.is_none();
    if let Some(pull_request) = run.run.pull_request_id.filter(|_| options.plans_when_blocked) {
        options.plans_when_blocked = !store::gates::is_fork(tx, pull_request).await?;
    }
    Ok(options)
}

/// Stores results whose findings were uploaded under `digest`.
async fn store_results(
    tx: &Tx<'_>,
    caller: &ExecutorCaller,
    run: RunId,
    results: &[GateResult],
    digest: Sha256Digest,
) -> Result<(), RunError> {
    artifacts::require_committed(tx, caller, &[(ArtifactKind::GateResults, Some(digest))]).await?;
    Ok(store::gates::set_results(tx, run, results, digest).await?)
}

/// Keeps what the gates say of a plan. Returns the one that keeps the run out, if any does.
pub(super) async fn keep(
    tx: &Tx<'_>,
    caller: &ExecutorCaller,
    run: &StoredRun,
    results: &[GateResult],
    digest: Option<Sha256Digest>,
) -> Result<Option<Refused>, RunError> {
    let modes = run.gate_modes.unwrap_or(GateModes::OFF);
    let results: &[GateResult] = &Vec::from_iter(results.iter().cloned().map(GateResult::corrected));
    if let Some(gate) = gates::missing(modes, results) {
        // Fails closed: an executor that forgot to ask has not been let through.
        return Ok(Some(Refused {
            gate,
            why: "the executor did not report its result. Start a new run".into(),
        }));
    }
    match digest {
        Some(digest) => store_results(tx, caller, run.run.id, results, digest).await?,
        None if results.iter().all(|result| result.verdict == Verdict::Off) => {}
        None => {
            return Err(RunError::Artifact { kind: "gate_results", reason: "has not been uploaded" });
        }
    }
    Ok(gates::refused(modes, results, run.run.break_glass.is_some()))
}

/// An executor stopped at a closed gate: the run is over.
#[plumbline_macros::boxed]
pub async fn blocked(deps: &Deps, caller: &ExecutorCaller, blocked: &PlanBlocked) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let run = lock(&tx, caller).await?;
    if caller.phase != RunPhase::Plan {
        return Err(RunError::IllegalMove { from: run.run.status, to: RunStatus::Failed });
    }
    store_results(&tx, caller, run.run.id, &blocked.gates, blocked.gates_sha256).await?;
    caveats::add_invalid_policies(&tx, &run.run, &blocked.gates).await?;
    let modes = run.gate_modes.unwrap_or(GateModes::OFF);
    // Those that were not asked any more come after the one that is closed.
    let refused = gates::refused(modes, &blocked.gates, run.run.break_glass.is_some());
    let refused = refused.unwrap_or(Refused {
        gate: GateKind::Scan,
        why: "the executor stopped before the plan. Start a new run".into(),
    });
    close(&tx, deps, caller, &run, &refused).await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

/// Ends a run whose plan did not pass, with its task.
pub(super) async fn close(
    tx: &Tx<'_>,
    deps: &Deps,
    caller: &ExecutorCaller,
    run: &StoredRun,
    refused: &Refused,
) -> Result<(), RunError> {
    let sentence = refused.to_string();
    store::steps::close_phase(tx, caller.run_id, StepPhase::Plan).await?;
    tasks::service::finish(tx, caller.lease, FinishedOutcome::Done, Some(&sentence), None).await?;
    ending::end(tx, deps.ids, run, &Ending::failed(EndReason::GateClosed, &sentence)).await
}
