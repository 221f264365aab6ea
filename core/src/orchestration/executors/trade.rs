//! The trade: a one-time ticket for the bundle.

use std::time::Duration;

use serde_json::json;
use subtle::ConstantTimeEq;

use super::service::{derive, hash};
use super::store::{self, Ticket};
use super::{ExecutorError, identity, readers, run_settings};
use crate::Deps;
use crate::delivery::runs::{self, RunError};
use crate::delivery::source_uploads::service::MODE_FIELD;
use crate::formats::ids::RunId;
use crate::formats::protocol::warm::TICKET_PREFIX;
use crate::formats::protocol::{Assignment, Bundle, LeaseTerms, RunPhase, TradeRequest, VERSION};
use crate::orchestration::dispatch;
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::Tx;
use crate::platform::secrets::SealError;
use crate::platform::tasks::{
    self, ClaimedTask, FailedAttempt, FinishedOutcome, Lease, TaskError, TaskKind, background,
};
use crate::provisioning::instances::{self, InstanceError};
use crate::targets::cloud_accounts::CredentialsError;
use crate::targets::cloud_accounts::credentials::{self, Asked};
use crate::targets::git_credentials::allowances::{self, Allowance};
use crate::targets::git_credentials::app_tokens::AppTokenError;
use crate::targets::git_credentials::{self, uses::UsedBy};
use crate::targets::pools::admission::POOL_FIELD;

/// Shortest nonce in characters.
const NONCE_CHARS_MIN: usize = 32;

/// Redeems a ticket for its bundle. An executor of another protocol version fails its attempt instead. A caller that cannot
/// prove its identity learns nothing about the task. The same ticket and nonce return the same token again.
#[plumbline_macros::boxed]
pub async fn redeem(deps: &Deps, request: &TradeRequest) -> Result<Assignment, ExecutorError> {
    if request.nonce.len() < NONCE_CHARS_MIN {
        return Err(ExecutorError::TicketVoid);
    }
    identity::require(deps, request).await?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let ticket = store::lock_ticket(&tx, &hash(&request.ticket)).await?.ok_or(ExecutorError::TicketVoid)?;
    if ticket.voided {
        return Err(ExecutorError::TicketVoid);
    }
    let nonce_hash = hash(&request.nonce);
    let repeated = ticket.nonce_hash.as_ref().is_some_and(|known| bool::from(known.ct_eq(&nonce_hash)));
    if ticket.traded && !repeated {
        refuse_reuse(&tx, deps, &ticket).await?;
        tx.commit().await?;
        return Err(ExecutorError::TicketReused);
    }
    let lease = Lease { task_id: ticket.task_id, token: ticket.lease_token };
    let task = tasks::service::find_held(&tx, lease).await?.ok_or(ExecutorError::TicketVoid)?;
    if request.protocol != VERSION {
        refuse_protocol(&tx, deps, &ticket, request).await?;
        tx.commit().await?;
        return Err(ExecutorError::Protocol(request.protocol));
    }
    if task.kind == TaskKind::SelfTest {
        let bundle = super::self_tests::issue(tx, deps, (&ticket, &request.nonce), &task).await?;
        return Ok(Assignment::SelfTest(Box::new(bundle)));
    }
    let unissued = match issue(&tx, deps, &ticket, task, request).await {
        Ok(mut assignment) => {
            tx.commit().await?;
            drop(conn);
            Box::pin(complete(deps, &ticket, &mut assignment)).await?;
            return Ok(assignment);
        }
        Err(error) => Unissued::of(&error).ok_or(error)?,
    };
    // Undone first: what cannot be begun must not look as if it had.
    drop(tx);
    drop(conn);
    let is_late = matches!(unissued, Unissued::Late);
    deps.db.transaction(async |tx| end_unissued(tx, deps, &ticket, unissued).await).await?;
    if is_late {
        // A replacement or the workspace's next run may be due.
        deps.waker.wake(Duration::ZERO).await;
    }
    Err(ExecutorError::TicketVoid)
}

/// Adds what the trade's transaction must not wait for.
async fn complete(deps: &Deps, ticket: &Ticket, assignment: &mut Assignment) -> Result<(), ExecutorError> {
    match assignment {
        Assignment::Run(bundle) => {
            // Its foreign key locks the workspace, which comes before the run in the lock order.
            runs::service::secrets::complete_bundle(deps, bundle).await?;
            run_settings::add_upload(deps, bundle).await?;
            withhold_app_keys(deps, ticket, bundle).await
        }
        Assignment::Instance(bundle) => match instances::tasks::add_outputs(deps, &mut bundle.order).await {
            Ok(()) => Ok(()),
            Err(error) => {
                let why = format!("cannot read the instance's outputs: {error}");
                fail_issued(deps, ticket, &FailedAttempt::Retry(why)).await
            }
        },
        Assignment::Inventory(_) | Assignment::SelfTest(_) => Ok(()),
    }
}

/// Gives a pool's executor tokens instead of the keys of GitHub Apps. Without a token, the attempt fails.
async fn withhold_app_keys(deps: &Deps, ticket: &Ticket, bundle: &mut Bundle) -> Result<(), ExecutorError> {
    let mut sources = vec![&mut bundle.source];
    sources.extend(bundle.gates.policies.repository.as_mut().map(|policies| &mut policies.source));
    sources.retain(|source| allowances::has_app_key(source));
    if sources.is_empty() || Allowance::of_run(&deps.db.conn().await?, bundle.run_id).await?.is_none() {
        return Ok(());
    }
    for source in sources {
        let Err(error) = allowances::replace_app_keys(deps, source).await else { continue };
        let why = format!("the server cannot create a Git token for the agent pool: {error}");
        let failure = match error {
            AppTokenError::Refused(_) => FailedAttempt::Permanent(why),
            AppTokenError::Unavailable(_) => FailedAttempt::Retry(why),
        };
        return fail_issued(deps, ticket, &failure).await;
    }
    Ok(())
}

/// Fails an attempt whose trade has committed, and returns the error for its executor.
async fn fail_issued(deps: &Deps, ticket: &Ticket, failure: &FailedAttempt) -> Result<(), ExecutorError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    fail_unless_begun(&tx, deps, ticket, failure, "the task is no longer runnable").await?;
    tx.commit().await?;
    Err(ExecutorError::TicketVoid)
}

async fn issue(
    tx: &Tx<'_>,
    deps: &Deps,
    ticket: &Ticket,
    task: ClaimedTask,
    request: &TradeRequest,
) -> Result<Assignment, ExecutorError> {
    if task.kind == TaskKind::InventoryKeylessScan {
        let bundle = super::inventory::issue(tx, deps, (ticket, &request.nonce), &task).await?;
        return Ok(Assignment::Inventory(Box::new(bundle)));
    }
    match instances::tasks::operation_of(task.kind) {
        None => {
            let bundle = issue_run(tx, deps, ticket, task, request).await?;
            Ok(Assignment::Run(Box::new(run_settings::add(tx, deps, bundle).await?)))
        }
        Some(operation) => super::instances::issue(tx, deps, (ticket, &request.nonce), &task, operation)
            .await
            .map(|bundle| Assignment::Instance(Box::new(bundle))),
    }
}

async fn issue_run(
    tx: &Tx<'_>,
    deps: &Deps,
    ticket: &Ticket,
    task: ClaimedTask,
    request: &TradeRequest,
) -> Result<Bundle, ExecutorError> {
    let lease = task.lease;
    let phase = runs::tasks::phase_of(task.kind).ok_or(ExecutorError::TicketVoid)?;
    let run_id = RunId(task.subject_id);
    let wall_clock = wall_clock(deps, phase);
    let mut attempt = runs::tasks::begin_attempt(tx, deps, run_id, phase, task.attempts).await?;
    restrict_git_credentials(tx, deps, run_id, &mut attempt).await?;
    tasks::service::go_live(tx, lease, wall_clock, &deps.limits).await.map_err(void_if_lost)?;
    let executor = ticket.executor_id.to_string();
    let token = derive(deps, &["token", &executor, &request.nonce, &ticket.epoch.to_string()])?;
    let run_password = readers::password(deps, ticket.executor_id, &request.nonce, ticket.epoch)?;
    let hashes = (hash(&request.nonce), hash(&token), hash(&run_password));
    if !store::trade(tx, ticket.executor_id, &hashes.0, &hashes.1, &hashes.2).await? {
        return Err(ExecutorError::TicketVoid);
    }
    let used_by = UsedBy::Run { workspace_id: attempt.workspace.id, run_id, phase };
    let code = attempt.git_credentials.iter().map(|opened| (opened, attempt.workspace.repo_url.as_str()));
    let policies = attempt.gates.policies.repository.iter().flat_map(|policies| {
        attempt.policy_credentials.iter().map(|opened| (opened, policies.source.repo_url.as_str()))
    });
    let handed_out: Vec<_> = code.chain(policies).collect();
    git_credentials::uses::record_each(tx, handed_out.iter().copied(), used_by).await?;
    // A repeated trade hands out what was handed out already.
    if !ticket.traded {
        let asked = Asked { workspace: &attempt.workspace, run_id, phase };
        credentials::record_use(tx, asked, ticket.executor_id, &attempt.granted.used).await?;
        runs::tasks::record_secrets(tx, run_id, phase, task.attempts, &attempt).await?;
    }
    Ok(Bundle {
        token,
        run_password,
        executor_id: ticket.executor_id,
        task_id: lease.task_id,
        run_id,
        workspace_id: attempt.workspace.id,
        kind: attempt.workspace.kind,
        phase,
        command: attempt.command,
        options: attempt.options,
        attempt: task.attempts,
        lease: lease_terms(deps, wall_clock),
        source: attempt.source,
        merge: attempt.merge,
        effect: attempt.effect,
        tool: attempt.tool,
        terraform: attempt.terraform,
        release: attempt.release,
        variables: attempt.variables,
        environment_variables: attempt.environment_variables,
        environment: attempt.granted.environment,
        aws: attempt.granted.aws,
        cluster: attempt.granted.cluster,
        token_files: attempt.granted.token_files,
        secrets: attempt.granted.secrets,
        steps: attempt.steps,
        state: attempt.state,
        plan: attempt.plan,
        gates: attempt.gates,
        log_bytes_max: deps.limits.step_log_bytes_max,
        traceparent: task.traceparent.map(|trace| trace.as_str().to_owned()),
        ..Bundle::default()
    })
}

/// Removes the Git credentials that the run's pool may not have.
async fn restrict_git_credentials(
    tx: &Tx<'_>,
    deps: &Deps,
    run: RunId,
    attempt: &mut runs::tasks::Attempt,
) -> Result<(), ExecutorError> {
    let has_any = !attempt.git_credentials.is_empty() || !attempt.policy_credentials.is_empty();
    if has_any && let Some(allowance) = Allowance::of_run(tx, run).await? {
        allowance.restrict(deps, &mut attempt.source, &mut attempt.git_credentials);
        if let Some(policies) = &mut attempt.gates.policies.repository {
            allowance.restrict(deps, &mut policies.source, &mut attempt.policy_credentials);
        }
    }
    Ok(())
}

/// Redeems the ticket of a task that has no run, and starts its live lease. Returns the attempt's token.
pub(super) async fn redeem_without_run(
    tx: &Tx<'_>,
    deps: &Deps,
    ticket: &Ticket,
    nonce: &str,
    wall_clock: Duration,
) -> Result<(String, LeaseTerms), ExecutorError> {
    let lease = Lease { task_id: ticket.task_id, token: ticket.lease_token };
    tasks::service::go_live(tx, lease, wall_clock, &deps.limits).await.map_err(void_if_lost)?;
    let token = derive(deps, &["token", &ticket.executor_id.to_string(), nonce, &ticket.epoch.to_string()])?;
    // It opens nothing: there is no run whose outputs it could read.
    let unused = readers::password(deps, ticket.executor_id, nonce, ticket.epoch)?;
    if !store::trade(tx, ticket.executor_id, &hash(nonce), &hash(&token), &hash(&unused)).await? {
        return Err(ExecutorError::TicketVoid);
    }
    Ok((token, lease_terms(deps, wall_clock)))
}

fn lease_terms(deps: &Deps, wall_clock: Duration) -> LeaseTerms {
    LeaseTerms {
        lease_seconds: deps.limits.lease.as_secs(),
        heartbeat_seconds: deps.limits.heartbeat.as_secs(),
        wall_clock_seconds: wall_clock.as_secs(),
    }
}

fn wall_clock(deps: &Deps, phase: RunPhase) -> Duration {
    match phase {
        RunPhase::Plan => deps.limits.plan_wall_clock,
        RunPhase::Apply => deps.limits.apply_wall_clock,
    }
}

fn void_if_lost(error: TaskError) -> ExecutorError {
    match error {
        TaskError::LeaseLost => ExecutorError::TicketVoid,
        other => other.into(),
    }
}

/// Fails the attempt of an executor of another protocol version.
async fn refuse_protocol(
    tx: &Tx<'_>,
    deps: &Deps,
    ticket: &Ticket,
    request: &TradeRequest,
) -> Result<(), ExecutorError> {
    let error = ExecutorError::Protocol(request.protocol);
    tracing::error!(executor.id = %ticket.executor_id, task.id = %ticket.task_id, %error, "failed to assign a task to its executor");
    let why = match store::find_agent_names(tx, ticket.executor_id).await? {
        Some((agent, pool)) => format!("upgrade agent {agent} in pool {pool}: {error}"),
        None => error.to_string(),
    };
    // A warm executor may have been launched before an upgrade, so the next one can match.
    let is_warm = request.ticket.starts_with(TICKET_PREFIX);
    let failure = if is_warm { FailedAttempt::Retry(why) } else { FailedAttempt::Permanent(why) };
    fail_unless_begun(tx, deps, ticket, &failure, "the executor has another protocol version").await
}

/// Somebody else has the ticket: the attempt ends, unless it is changing things already, and the audit log says so.
async fn refuse_reuse(tx: &Tx<'_>, deps: &Deps, ticket: &Ticket) -> Result<(), ExecutorError> {
    tracing::error!(executor.id = %ticket.executor_id, task.id = %ticket.task_id, "an executor ticket was presented twice");
    let failure = FailedAttempt::Retry("the executor's ticket was presented twice".into());
    fail_unless_begun(tx, deps, ticket, &failure, "the ticket was presented twice").await?;
    let workspace_id =
        runs::service::find_workspace_of_task(tx, ticket.business_unit_id, ticket.run_id).await?;
    let details = json!({"task_id": ticket.task_id});
    let unit = Some(ticket.business_unit_id);
    let entry = Entry::new(
        unit,
        Actor::System,
        Action::ExecutorTicketReused,
        "executor",
        ticket.executor_id,
        details,
    )
    .in_workspace(workspace_id)
    .in_run(ticket.run_id);
    audit::service::record(tx, &entry).await?;
    Ok(())
}

async fn fail_unless_begun(
    tx: &Tx<'_>,
    deps: &Deps,
    ticket: &Ticket,
    failure: &FailedAttempt,
    stop_reason: &'static str,
) -> Result<(), ExecutorError> {
    if let Some(task) = lock_attempt(tx, ticket).await?
        && !runs::reports::has_begun_apply(tx, RunId(task.subject_id)).await?
    {
        dispatch::fail_attempt(tx, deps, &task, failure).await?;
        super::service::request_stop(tx, ticket.executor_id, stop_reason).await?;
    }
    Ok(())
}

/// Why an executor does not get its task.
enum Unissued {
    /// Something is wrong.
    Impossible(String),
    /// It is not to be done any more.
    Outdated(String),
    /// An apply has missed its time window, or its approval has expired or no longer holds.
    Late,
}

impl Unissued {
    /// `None` if a later attempt may get it.
    fn of(error: &ExecutorError) -> Option<Self> {
        match error {
            ExecutorError::Run(RunError::PlanExpired) => Some(Self::Late),
            ExecutorError::Run(error) if is_permanent(error) => Some(Self::Impossible(error.to_string())),
            ExecutorError::Instance(
                InstanceError::Outdated { .. } | InstanceError::RolloutStopped | InstanceError::NotFound(_),
            )
            | ExecutorError::ScopeRemoved => Some(Self::Outdated(error.to_string())),
            ExecutorError::Instance(
                InstanceError::Credentials(CredentialsError::Unusable { .. }) | InstanceError::Invalid(_),
            )
            | ExecutorError::Credentials(CredentialsError::Unusable { .. }) => {
                Some(Self::Impossible(error.to_string()))
            }
            _ => None,
        }
    }
}

fn is_permanent(error: &RunError) -> bool {
    match error {
        RunError::NotFound(_)
        | RunError::Seal(SealError::Unreadable(_))
        | RunError::Credentials(CredentialsError::Unusable { .. }) => true,
        RunError::Variables(error) => error.is_permanent(),
        RunError::Invalid { field, .. } => field == MODE_FIELD || field == POOL_FIELD,
        _ => false,
    }
}

/// Ends an attempt that cannot be handed out. Only a late apply can get another.
async fn end_unissued(
    tx: &Tx<'_>,
    deps: &Deps,
    ticket: &Ticket,
    unissued: Unissued,
) -> Result<(), ExecutorError> {
    let Some(task) = lock_attempt(tx, ticket).await? else { return Ok(()) };
    match unissued {
        Unissued::Late => {
            runs::service::windows::turn_away(tx, deps, RunId(task.subject_id), task.lease, false).await?
        }
        Unissued::Impossible(error) => {
            tracing::error!(executor.id = %ticket.executor_id, task.id = %ticket.task_id, error, "failed to assign a task to its executor");
            let why = format!("cannot assign the task to an executor: {error}");
            dispatch::fail_attempt(tx, deps, &task, &FailedAttempt::Permanent(why)).await?;
        }
        Unissued::Outdated(why) => {
            tasks::service::finish(tx, task.lease, FinishedOutcome::Superseded, Some(&why), None).await?;
            if task.kind == TaskKind::InventoryKeylessScan {
                background::request_dispatch(tx, deps.ids, task.business_unit_id).await?;
            }
        }
    }
    super::service::request_stop(tx, ticket.executor_id, "the task is no longer runnable").await?;
    Ok(())
}

/// The ticket's attempt, if it still holds its task. Its run is locked before the task, as by everybody.
async fn lock_attempt(tx: &Tx<'_>, ticket: &Ticket) -> Result<Option<ClaimedTask>, ExecutorError> {
    let lease = Lease { task_id: ticket.task_id, token: ticket.lease_token };
    let Some(task) = tasks::service::find_held(tx, lease).await? else { return Ok(None) };
    dispatch::lock_subject(tx, task.kind, task.subject_id).await?;
    Ok(tasks::service::find_held(tx, lease).await?)
}
