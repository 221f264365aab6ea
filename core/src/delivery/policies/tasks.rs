//! What short tasks about policies ask for and record. They are evaluated elsewhere: where `outbound` runs, in a process of
//! their own.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::model::{Candidate, PolicyCheck, VerifyPolicy};
use super::{CheckStatus, service, store};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, PolicyId};
use crate::platform::access::{Ctx, Scope};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::service::database;
use crate::platform::tasks::{self, ClaimedTask, FailedAttempt, NewTask, TaskError, TaskKind};

#[derive(Serialize, Deserialize)]
struct CheckPayload {
    version: i32,
}

/// What a test of policies needs.
#[derive(Debug, Serialize, Deserialize)]
pub struct TestPayload {
    /// The plan's key in the object store, if it is that of a run.
    pub plan_key: Option<String>,
    /// The plan itself, without what it marks as sensitive.
    pub plan_json: Option<Value>,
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
    let kind = TaskKind::PolicyCheck;
    let mut task = NewTask::new(kind, unit, id, format!("{}:{id}:{version}", kind.as_str()));
    task.payload = json!(CheckPayload { version });
    task.traceparent = ctx.traceparent.clone();
    task.requested_by = ctx.actor.user_id();
    tasks::service::enqueue(tx, deps.ids, &task).await?;
    Ok(())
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

/// Nobody could look at the version: it stays out of use, and says so.
pub(crate) async fn dead_lettered(tx: &Tx<'_>, task: &ClaimedTask, error: &str) -> Result<(), DbError> {
    let Ok(CheckPayload { version }) = payload(task) else { return Ok(()) };
    let reason = Some(format!("validation could not run ({error}); save the policy again"));
    let check = PolicyCheck { status: CheckStatus::Refused, reason, warnings: Vec::new() };
    store::record_check(tx, PolicyId(task.subject_id), version, &check).await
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
            let in_use = service::for_run(&conn, unit).await.map_err(database)?;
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
