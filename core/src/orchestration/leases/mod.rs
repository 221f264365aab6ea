//! The sweep that ends or retries attempts whose lease expired or whose executor stopped. Safe at any parallelism.

mod store;

use std::time::Duration;

use serde_json::json;

use self::store::{Judged, Suspect};
use super::executors::startup_rules::DOUBTFUL_MAX;
use super::{dispatch, executors};
use crate::Deps;
use crate::delivery::runs;
use crate::formats::ids::TaskId;
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::Tx;
use crate::platform::metrics::{self, Mishap};
use crate::platform::sweep_failures;
use crate::platform::tasks::{
    AttemptExecutor, FailedAttempt, FinishedOutcome, LeasePhase, TaskError, Verdict, backoff, on_silence,
    service,
};

const BATCH: i64 = 200;
const STARTUP_REMEDY: &str = "check the executor's image, its settings and its access to the callback URL";

/// Looks at every attempt that fell silent, overran its wall clock, or lost its executor, and does what
/// [`on_silence`] says. After an outage no lease expires for a whole lease period.
pub async fn judge_silent(deps: &Deps) -> Result<usize, TaskError> {
    let limits = &deps.limits;
    let pause = limits.lease.max(limits.sweep_period.mul_f64(1.5));
    let in_grace = store::tick(&deps.db.conn().await?, pause, limits.lease).await?;
    let mut after = TaskId(uuid::Uuid::nil());
    let mut acted = 0;
    loop {
        let suspects = store::suspects(&deps.db.conn().await?, after, in_grace, BATCH).await?;
        let Some(last) = suspects.last() else { break };
        after = last.lease.task_id;
        for suspect in &suspects {
            let item = format!("task {}", suspect.lease.task_id);
            let verdict = sweep_failures::attempt(item, judge(deps, suspect, in_grace)).await;
            acted += usize::from(verdict.is_some_and(|verdict| verdict != Verdict::Leave));
        }
    }
    if acted > 0 {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(acted)
}

async fn judge(deps: &Deps, suspect: &Suspect, in_grace: bool) -> Result<Verdict, TaskError> {
    let Some(kind) = suspect.kind else { return Ok(Verdict::Leave) };
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    // The task's own rows are locked before the task, as everywhere else.
    dispatch::lock_subject(&tx, kind, suspect.subject_id).await?;
    let Some(mut judged) = store::lock_silent(&tx, suspect.lease, in_grace, deps.limits.lease).await? else {
        return Ok(Verdict::Leave);
    };
    // No platform will report this stop. Assuming it is safe only under the run's lock, before the apply has begun.
    if let Some(executor) = judged.executor.filter(|_| judged.is_host_silent && !judged.silent.apply_begun)
        && executors::service::mark_stopped(&tx, executor, executors::agents::HOST_SILENT).await?
    {
        judged.silent.executor = AttemptExecutor::Stopped;
        judged.reason = Some(executors::agents::HOST_SILENT.to_owned());
    }
    let verdict = match on_silence(&judged.silent) {
        _ if judged.cannot_start => Verdict::GiveUp,
        Verdict::GiveBack if judged.doubtful_launches >= DOUBTFUL_MAX => Verdict::GiveUp,
        verdict => verdict,
    };
    match verdict {
        Verdict::Leave => return Ok(verdict),
        Verdict::GiveBack | Verdict::GiveUp => {
            if !end_unstarted(&tx, deps, &judged, verdict == Verdict::GiveUp).await? {
                return Ok(Verdict::Leave);
            }
        }
        Verdict::StopFirst => request_stop(&tx, &judged, "stopping the executor before a retry").await?,
        Verdict::Fail => fail(&tx, deps, &judged).await?,
        Verdict::MarkUnresponsive => store::mark_unresponsive(&tx, judged.task.lease).await?,
        Verdict::Lost => lose(&tx, deps, &judged).await?,
    }
    // The other verdicts are given again at each tick, until one of these takes the lease away.
    if matches!(verdict, Verdict::GiveBack | Verdict::GiveUp | Verdict::Fail | Verdict::Lost) {
        metrics::service::count(&tx, &judged.task, Mishap::LeaseExpired).await?;
    }
    tx.commit().await?;
    tracing::warn!(
        task.id = %judged.task.lease.task_id, task.kind = kind.as_str(),
        task.attempt = judged.task.attempts, executor.reason = judged.reason.as_deref(), ?verdict,
        "a task attempt stopped responding"
    );
    Ok(verdict)
}

/// The attempt provably never began: it is given back, or was one too many. `false` if its ticket is being traded right
/// now.
async fn end_unstarted(
    tx: &Tx<'_>,
    deps: &Deps,
    judged: &Judged,
    is_hopeless: bool,
) -> Result<bool, TaskError> {
    if !void(tx, judged).await? {
        return Ok(false);
    }
    let launches = judged.silent.unstarted;
    let reason = judged.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
    let why = &format!("the executor never connected{reason}");
    if judged.cancelled {
        // Queued again it would only be refused at its trade, for ever.
        end_cancelled(tx, deps, judged, why).await?;
    } else if is_hopeless {
        let what = if judged.cannot_start {
            "the executor cannot start".to_owned()
        } else {
            format!("none of {launches} executors connected")
        };
        let why = format!("{what}{reason}; {STARTUP_REMEDY}");
        dispatch::fail_attempt(tx, deps, &judged.task, &FailedAttempt::Permanent(why)).await?;
    } else {
        let launches = i32::try_from(launches).unwrap_or(i32::MAX);
        let wait = backoff(launches, deps.limits.backoff_base, deps.limits.backoff_max, rand::random());
        service::give_back(tx, judged.task.lease, wait, why).await?;
    }
    Ok(true)
}

/// Makes sure that an attempt which has not begun cannot begin any more. `false` if it is beginning right now.
async fn void(tx: &Tx<'_>, judged: &Judged) -> Result<bool, TaskError> {
    let Some(executor) = judged.executor else { return Ok(true) };
    if !executors::liveness::void_ticket(tx, executor).await? {
        return Ok(false);
    }
    executors::service::request_stop(tx, executor, "the ticket was never redeemed").await?;
    Ok(true)
}

async fn request_stop(tx: &Tx<'_>, judged: &Judged, reason: &str) -> Result<(), TaskError> {
    if let Some(executor) = judged.executor {
        executors::service::request_stop(tx, executor, reason).await?;
    }
    Ok(())
}

async fn fail(tx: &Tx<'_>, deps: &Deps, judged: &Judged) -> Result<(), TaskError> {
    let why = &silence(judged);
    if judged.cancelled {
        return end_cancelled(tx, deps, judged, why).await;
    }
    dispatch::fail_attempt(tx, deps, &judged.task, &FailedAttempt::Retry(why.clone())).await
}

/// Somebody asked for the attempt's end, and nothing was changed under it.
async fn end_cancelled(tx: &Tx<'_>, deps: &Deps, judged: &Judged, why: &str) -> Result<(), TaskError> {
    service::finish(tx, judged.task.lease, FinishedOutcome::Cancelled, Some(why), None).await?;
    dispatch::dead_lettered(tx, deps.ids, &judged.task, why).await?;
    Ok(())
}

/// A begun apply that will not answer any more.
async fn lose(tx: &Tx<'_>, deps: &Deps, judged: &Judged) -> Result<(), TaskError> {
    // An agent that is still offline cannot report what it has kept.
    let task = judged.task.lease.task_id;
    let advice = judged.agent_name.as_ref().map(|name| {
        format!("; check the agent {name} and `plumb state quarantine list` for unsaved state of task {task}")
    });
    let why = &[silence(judged), advice.unwrap_or_default()].concat();
    service::finish(tx, judged.task.lease, FinishedOutcome::Dead, Some(why), None).await?;
    metrics::service::count(tx, &judged.task, Mishap::DeadLettered).await?;
    request_stop(tx, judged, why).await?;
    dispatch::dead_lettered(tx, deps.ids, &judged.task, why).await?;
    let (unit, run_id) =
        (judged.task.business_unit_id, runs::tasks::run_of(judged.task.kind, judged.task.subject_id));
    let details = json!({ "task_id": judged.task.lease.task_id, "reason": why });
    let resource_id = judged.executor.map(|id| id.to_string()).unwrap_or_default();
    let entry = Entry::new(Some(unit), Actor::System, Action::ExecutorLost, "executor", resource_id, details)
        .in_workspace(runs::service::find_workspace_of_task(tx, unit, run_id).await?)
        .in_run(run_id);
    audit::service::record(tx, &entry).await?;
    Ok(())
}

fn silence(judged: &Judged) -> String {
    let what = match (judged.silent.wall_clock_passed, judged.silent.phase) {
        (true, _) => "the attempt exceeded its time limit",
        (false, LeasePhase::Unresponsive) => "the executor became unresponsive and then stopped",
        (false, _) => "the attempt ended without reporting a result",
    };
    match &judged.reason {
        Some(reason) => format!("{what}; the executor stopped: {reason}"),
        None => what.to_owned(),
    }
}
