//! Executors that run a self-test: their bundle, authentication and report.

use std::time::Duration;

use serde_json::json;

use super::service::hash;
use super::store::{self, Ticket};
use super::{ExecutorCaller, ExecutorError, self_tests_store, trade};
use crate::Deps;
use crate::delivery::gates;
use crate::formats::digest::Sha256Hasher;
use crate::formats::protocol::Presigned;
use crate::formats::protocol::self_tests::{OBJECT, OBJECT_REPEATS, SelfTestBundle, SelfTestReport};
use crate::platform::db::Tx;
use crate::platform::ports::{BlobError, UploadTerms};
use crate::platform::tasks::{self, ClaimedTask, FinishedOutcome, TaskError};

/// Enough for each of the executor's checks to reach its own time limit.
const WALL_CLOCK: Duration = Duration::from_secs(300);

/// The self-test's executor behind a bearer token. It locks the test's workspace as an apply would, without a run.
pub async fn authenticate(deps: &Deps, token: &str) -> Result<ExecutorCaller, ExecutorError> {
    self_tests_store::find_caller(&deps.db.conn().await?, &hash(token)).await?.ok_or(ExecutorError::Token)
}

/// Finishes the task with the report. Repeating it has no effect.
#[plumbline_macros::boxed]
pub async fn report(deps: &Deps, caller: &ExecutorCaller, report: &SelfTestReport) -> Result<(), TaskError> {
    let conn = deps.db.conn().await?;
    let result = json!({ "report": report });
    match tasks::service::finish(&conn, caller.lease, FinishedOutcome::Done, None, Some(&result)).await {
        Err(TaskError::LeaseLost) if store::has_completed(&conn, caller.lease).await? => {}
        finished => finished?,
    }
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    // On Lambda, this is the first time that the function with the issuer's key runs.
    crate::targets::issuer_keys::publish_first_keys(deps).await;
    Ok(())
}

/// Starts the attempt and commits. The object store is contacted only after that.
pub(super) async fn issue(
    tx: Tx<'_>,
    deps: &Deps,
    (ticket, nonce): (&Ticket, &str),
    task: &ClaimedTask,
) -> Result<SelfTestBundle, ExecutorError> {
    if !self_tests_store::is_open(&tx, task.subject_id).await? {
        let why = "the self-test was deleted or reached its time limit";
        tasks::service::finish(&tx, task.lease, FinishedOutcome::Superseded, Some(why), None).await?;
        tx.commit().await?;
        return Err(ExecutorError::TicketVoid);
    }
    let (token, lease) = trade::redeem_without_run(&tx, deps, ticket, nonce, WALL_CLOCK).await?;
    // Below `runs/`, so that the permissions of artifacts are the ones checked.
    let key = format!("runs/{}/{}/{}/self_test", task.business_unit_id, task.subject_id, task.lease.token);
    let mut hasher = Sha256Hasher::default();
    (0..OBJECT_REPEATS).for_each(|_| hasher.update(OBJECT));
    let terms = UploadTerms {
        size_bytes: (OBJECT.len() * OBJECT_REPEATS) as u64,
        sha256: hasher.finish(),
        content_type: "text/plain".into(),
    };
    self_tests_store::insert_blob(&tx, deps.ids.mint(), task.business_unit_id, &key, &terms).await?;
    let gate_programs = gates::service::programs(&tx, &deps.limits).await?;
    tx.commit().await?;
    let object = presign(deps, &key, &terms).await.map_err(|error| error.to_string());
    Ok(SelfTestBundle { token, lease, object, gate_programs })
}

async fn presign(deps: &Deps, key: &str, terms: &UploadTerms) -> Result<(Presigned, Presigned), BlobError> {
    Ok((
        deps.blobs.presign_put(key, terms, WALL_CLOCK).await?,
        deps.blobs.presign_get(key, WALL_CLOCK).await?,
    ))
}
