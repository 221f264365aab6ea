//! Executors that run a self-test: their bundle, authentication and report.

use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

use super::service::hash;
use super::store::{self, Ticket};
use super::{ExecutorCaller, ExecutorError, trade};
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BlobId, RunId};
use crate::formats::protocol::self_tests::{OBJECT, SelfTestBundle, SelfTestReport};
use crate::formats::protocol::{Presigned, RunPhase};
use crate::orchestration::self_tests::{MARKER, TIME_LIMIT};
use crate::platform::db::{Query as _, Tx};
use crate::platform::ports::{BlobError, UploadTerms};
use crate::platform::tasks::{self, ClaimedTask, FinishedOutcome, Lease, TaskError};

/// Enough for each of the executor's checks to reach its own time limit.
const WALL_CLOCK: Duration = Duration::from_secs(300);

const BY_TOKEN: &str = "
    SELECT e.id, e.business_unit_id, e.task_id, e.lease_token, e.subject_id, t.id IS NOT NULL AS held
    FROM executors e
    JOIN workspaces w ON w.id = e.subject_id AND w.instance_id = $2
    LEFT JOIN tasks t ON t.id = e.task_id AND t.lease_token = e.lease_token AND t.status = 'running'
    WHERE e.token_hash = $1";

/// The self-test's executor behind a bearer token. It locks the test's workspace as an apply would, without a run.
pub async fn authenticate(deps: &Deps, token: &str) -> Result<ExecutorCaller, ExecutorError> {
    let found = deps.db.conn().await?.query_opt(BY_TOKEN, &[&hash(token), &MARKER]).await?;
    let row = found.ok_or(ExecutorError::Token)?;
    Ok(ExecutorCaller {
        executor_id: row.get("id"),
        business_unit_id: row.get("business_unit_id"),
        lease: Lease { task_id: row.get("task_id"), token: row.get("lease_token") },
        run_id: RunId(Uuid::nil()),
        workspace_id: row.get("subject_id"),
        phase: RunPhase::Apply,
        lease_held: row.get("held"),
    })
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

const IS_OPEN: &str =
    "SELECT 1 FROM workspaces WHERE id = $1 AND created_at > plumbline_now() - make_interval(secs => $2)";

// Never committed, so the retention sweep of runs deletes the object after a day.
const INSERT_BLOB: &str = "
    INSERT INTO blobs (id, business_unit_id, key, size_bytes, sha256, content_type)
    VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (key) DO NOTHING";

/// Starts the attempt and commits. The object store is contacted only after that.
pub(super) async fn issue(
    tx: Tx<'_>,
    deps: &Deps,
    (ticket, nonce): (&Ticket, &str),
    task: &ClaimedTask,
) -> Result<SelfTestBundle, ExecutorError> {
    if tx.query_opt(IS_OPEN, &[&task.subject_id, &TIME_LIMIT.as_secs_f64()]).await?.is_none() {
        let why = "the self-test was deleted or reached its time limit";
        tasks::service::finish(&tx, task.lease, FinishedOutcome::Superseded, Some(why), None).await?;
        tx.commit().await?;
        return Err(ExecutorError::TicketVoid);
    }
    let (token, lease) = trade::redeem_without_run(&tx, deps, ticket, nonce, WALL_CLOCK).await?;
    // Below `runs/`, so that the permissions of artifacts are the ones checked.
    let key = format!("runs/{}/{}/{}/self_test", task.business_unit_id, task.subject_id, task.lease.token);
    let terms = UploadTerms {
        size_bytes: OBJECT.len() as u64,
        sha256: Sha256Digest::of(OBJECT),
        content_type: "text/plain".into(),
    };
    let (id, sha256): (BlobId, &[u8]) = (deps.ids.mint(), &terms.sha256.0);
    let size = terms.size_bytes.cast_signed();
    tx.execute(INSERT_BLOB, &[&id, &task.business_unit_id, &key, &size, &sha256, &terms.content_type])
        .await?;
    tx.commit().await?;
    let object = presign(deps, &key, &terms).await.map_err(|error| error.to_string());
    Ok(SelfTestBundle { token, lease, object })
}

async fn presign(deps: &Deps, key: &str, terms: &UploadTerms) -> Result<(Presigned, Presigned), BlobError> {
    Ok((
        deps.blobs.presign_put(key, terms, WALL_CLOCK).await?,
        deps.blobs.presign_get(key, WALL_CLOCK).await?,
    ))
}
