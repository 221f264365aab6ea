//! What short tasks about policies ask for and record. They are evaluated elsewhere: where `outbound` runs, in a process of
//! their own.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::model::{Candidate, PolicyCheck, VerifyPolicy};
use super::{CheckStatus, TestInput, service, store};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, PolicyId};
use crate::platform::access::{Ctx, Scope};
use crate::platform::db::{DbError, Tx};
use crate::platform::secrets::{Domain, Place, SealError};
use crate::platform::tasks::service::database;
use crate::platform::tasks::{self, ClaimedTask, FailedAttempt, NewTask, TaskError, TaskKind};

/// The wait before a validation is retried because the policy engine was unavailable.
const ENGINE_RETRY_DELAY: Duration = Duration::from_secs(60);

#[derive(Serialize, Deserialize)]
struct CheckPayload {
    version: i32,
}

/// What a test of policies needs.
#[derive(Debug, Serialize, Deserialize)]
pub struct TestPayload {
    /// The plan's key in the object store, if it is that of a run.
    pub plan_key: Option<String>,
    /// The submitted plan, encrypted. The queue deletes this field when the task ends, whatever its outcome.
    pub(super) plan_sealed: Option<String>,
    /// Saved policies; absent: those that runs evaluate, unless there is a candidate.
    pub(super) policy_ids: Option<Vec<PolicyId>>,
    pub(super) candidate: Option<Candidate>,
    /// Whether those that come with Plumbline are evaluated, too.
    pub bundled: bool,
    /// What policies see as `input.plumbline`.
    pub facts: Value,
}

/// Has a version looked at.
pub(super) async fn request_check(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    unit: BusinessUnitId,
    id: PolicyId,
    version: i32,
) -> Result<(), DbError> {
    let mut task = check_task(unit, id, version);
    task.traceparent = ctx.traceparent.clone();
    task.requested_by = ctx.actor.user_id();
    tasks::service::enqueue(tx, deps.ids, &task).await?;
    Ok(())
}

/// The task that validates a version.
pub(super) fn check_task(unit: BusinessUnitId, id: PolicyId, version: i32) -> NewTask {
    let kind = TaskKind::PolicyCheck;
    let mut task = NewTask::new(kind, unit, id, format!("{}:{id}:{version}", kind.as_str()));
    task.payload = json!(CheckPayload { version });
    task
}

/// The text of the version that a task is to look at.
pub async fn to_check(deps: &Deps, task: &ClaimedTask) -> Result<String, FailedAttempt> {
    let CheckPayload { version } = payload(task)?;
    let scope = Scope::One(task.business_unit_id);
    let conn = deps.db.conn().await.map_err(database)?;
    let found = store::find_version(&conn, scope, PolicyId(task.subject_id), version).await;
    let found = found.map_err(database)?.ok_or_else(|| gone("the policy"))?;
    Ok(found.source.rego)
}

/// Records what the look found. From then on runs evaluate the version, if it passed.
pub async fn record_check(deps: &Deps, task: &ClaimedTask, check: &PolicyCheck) -> Result<(), FailedAttempt> {
    let CheckPayload { version } = payload(task)?;
    let recorded = deps.db.transaction(async |tx| {
        tasks::service::lock_held(tx, task.lease).await?;
        store::record_check(tx, PolicyId(task.subject_id), version, check).await?;
        Ok::<_, TaskError>(())
    });
    recorded.await.map_err(|error| match error {
        TaskError::Db(error) => database(error),
        other => FailedAttempt::Retry(other.to_string()),
    })
}

/// Records why the policy engine could not validate the version. The returned failure retries the task without counting
/// the attempt, so the version is validated as soon as the engine works.
pub async fn postpone_check(deps: &Deps, task: &ClaimedTask, cause: &str) -> FailedAttempt {
    match record_check(deps, task, &pending(cause)).await {
        Ok(()) => FailedAttempt::Postponed(cause.to_owned(), ENGINE_RETRY_DELAY),
        Err(failure) => failure,
    }
}

/// Records why the validation task failed. The version stays pending, and a sweep queues a new task.
pub(crate) async fn dead_lettered(tx: &Tx<'_>, task: &ClaimedTask, error: &str) -> Result<(), DbError> {
    let Ok(CheckPayload { version }) = payload(task) else { return Ok(()) };
    store::record_check(tx, PolicyId(task.subject_id), version, &pending(error)).await
}

fn pending(cause: &str) -> PolicyCheck {
    PolicyCheck { status: CheckStatus::Waiting, reason: Some(cause.to_owned()), warnings: Vec::new() }
}

/// Encrypts a plan for the task with this subject, with a key that both `api` and `outbound` have.
pub(super) fn seal_plan(deps: &Deps, subject: Uuid, plan: &Value) -> Result<String, SealError> {
    deps.keys.seal(Domain::Config, place(subject), &plan.to_string())
}

fn place(subject: Uuid) -> Place {
    Place { table: "tasks", column: "payload", row: subject }
}

/// Loads the plan of a policy test.
pub async fn load_input(
    deps: &Deps,
    task: &ClaimedTask,
    asked: &TestPayload,
) -> Result<TestInput, FailedAttempt> {
    let unreadable = |cause: String| format!("the plan could not be read: {cause}");
    if let Some(sealed) = &asked.plan_sealed {
        let plan = deps.keys.open(Domain::Config, place(task.subject_id), sealed);
        let plan = plan.map_err(|error| FailedAttempt::Retry(unreadable(error.to_string())))?;
        TestInput::supplied(plan.as_bytes().to_vec()).map_err(unreadable).map_err(FailedAttempt::Permanent)
    } else if let Some(key) = &asked.plan_key {
        let plan = crate::delivery::runs::compression::read(deps, key, None).await;
        let plan = plan.map_err(|error| FailedAttempt::Retry(unreadable(error.to_string())))?;
        Ok(TestInput::redacted(plan.into()))
    } else {
        Err(FailedAttempt::Permanent(
            "the submitted plan was deleted when the original task ended; run the policy test again".into(),
        ))
    }
}

/// What a test of policies is to evaluate.
pub async fn to_test(
    deps: &Deps,
    task: &ClaimedTask,
) -> Result<(TestPayload, Vec<Candidate>), FailedAttempt> {
    let asked: TestPayload = payload(task)?;
    let mut candidates: Vec<Candidate> = asked.candidate.iter().cloned().collect();
    let (unit, conn) = (task.business_unit_id, deps.db.conn().await.map_err(database)?);
    match &asked.policy_ids {
        None if asked.candidate.is_some() || asked.bundled => {}
        None => {
            let in_use = service::to_evaluate(&conn, unit).await.map_err(database)?;
            candidates.extend(in_use.into_iter().map(|policy| Candidate {
                name: policy.name,
                severity: policy.severity,
                rego: policy.rego,
            }));
        }
        Some(ids) => {
            for id in ids {
                let found = store::find(&conn, Scope::One(unit), *id).await.map_err(database)?;
                let found = found.ok_or_else(|| gone("one of the policies"))?;
                candidates.push(Candidate {
                    name: found.policy.name,
                    severity: found.policy.newest.severity,
                    rego: found.source.rego,
                });
            }
        }
    }
    Ok((asked, candidates))
}

/// What unit tests are to be run.
pub fn to_verify(task: &ClaimedTask) -> Result<VerifyPolicy, FailedAttempt> {
    payload(task)
}

fn payload<T: serde::de::DeserializeOwned>(task: &ClaimedTask) -> Result<T, FailedAttempt> {
    serde_json::from_value(task.payload.clone())
        .map_err(|_| FailedAttempt::Permanent("the task's payload cannot be read".into()))
}

fn gone(what: &str) -> FailedAttempt {
    FailedAttempt::Permanent(format!("{what} no longer exists"))
}
