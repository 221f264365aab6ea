//! What people find of a run and take with them: its artifacts, and the logs of its steps.
//!
//! Bytes come from the object store by a signed URL. A log is moved there when its run has ended; until then a short one
//! is answered as it is.

use serde_json::json;

use crate::Deps;
use crate::delivery::runs::service::records::{self, access, artifacts};
use crate::delivery::runs::{ArtifactName, ArtifactView, RunError, store};
use crate::formats::ids::{BusinessUnitId, RunId};
use crate::formats::protocol::{ArtifactKind, Presigned};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::db::{DbError, Query};
use crate::platform::grants::Operation;

/// Longest log that is answered as it is, in bytes. The answer of a function has room for six megabytes, and a byte of
/// a log may take six in it.
pub(crate) const LIVE_LOG_BYTES_MAX: i64 = 768 << 10;

/// Where the bytes are.
#[derive(Debug)]
pub enum Download {
    /// In the object store.
    Elsewhere(Presigned),
    /// Here: a log that still grows.
    Log(Vec<u8>),
}

/// The operation of downloading an artifact or a log. `None` if nobody may.
pub fn needed_to_read(name: ArtifactName) -> Option<Operation> {
    let ArtifactName::Kind(kind) = name else { return Some(Operation::ReadLogs) };
    match kind {
        // They can hold every secret of the plan; only the apply phase reads them.
        ArtifactKind::PlanFile | ArtifactKind::WorkingDirectory => None,
        ArtifactKind::PlanText
        | ArtifactKind::PlanJsonRedacted
        | ArtifactKind::PlanViews
        | ArtifactKind::LockFile
        | ArtifactKind::GateResults
        | ArtifactKind::Costs => Some(Operation::ReadLogs),
        ArtifactKind::PlanJson | ArtifactKind::Outputs | ArtifactKind::ErroredState => {
            Some(Operation::ReadState)
        }
    }
}

/// What a run has produced: artifacts by kind, then the steps' logs in order.
pub async fn list(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Vec<ArtifactView>, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    Ok(store::artifacts::list(&conn, id).await?)
}

/// The bytes of an artifact or a log, for a person.
#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, id: RunId, name: ArtifactName) -> Result<Download, RunError> {
    match name {
        ArtifactName::Kind(kind) => artifact(deps, ctx, id, kind).await.map(Download::Elsewhere),
        ArtifactName::Log(position) => log(deps, ctx, id, position).await,
    }
}

/// Where the bytes of an artifact are, for a person.
pub async fn artifact(deps: &Deps, ctx: &Ctx, id: RunId, kind: ArtifactKind) -> Result<Presigned, RunError> {
    let key = artifact_key(deps, ctx, id, kind).await?;
    Ok(deps.blobs.presign_get(&key, deps.limits.download_url_age).await?)
}

/// Authorizes and audits the download of an artifact, and returns its object key.
pub async fn artifact_key(deps: &Deps, ctx: &Ctx, id: RunId, kind: ArtifactKind) -> Result<String, RunError> {
    let operation =
        needed_to_read(ArtifactName::Kind(kind)).ok_or(RunError::NotFound("downloadable artifact"))?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let run = access::get(&tx, ctx, id, operation).await?;
    let found =
        records::expiry::find_artifact(&tx, &run.run, kind).await?.ok_or(RunError::NotFound("artifact"))?;
    let details = json!({ "artifact": kind });
    audit::service::record(&tx, &records::entry(&run.run, ctx.actor.clone(), Action::RunRead, details))
        .await?;
    tx.commit().await?;
    drop(conn);
    Box::pin(records::compression::downloadable_key(deps, run.run.business_unit_id, kind, found.key)).await
}

/// Where the plan of a unit's run lies without its secrets; `None` if there is none.
pub(crate) async fn find_redacted_plan(
    query: &impl Query,
    unit: BusinessUnitId,
    id: RunId,
) -> Result<Option<String>, DbError> {
    if store::find(query, Some(unit), id).await?.is_none() {
        return Ok(None);
    }
    Ok(artifacts::find(query, id, ArtifactKind::PlanJsonRedacted).await?.map(|plan| plan.key))
}

async fn log(deps: &Deps, ctx: &Ctx, id: RunId, position: i16) -> Result<Download, RunError> {
    let conn = deps.db.conn().await?;
    let run = access::get(&conn, ctx, id, Operation::ReadLogs).await?;
    let step = store::logs::find_whole(&conn, id, position, LIVE_LOG_BYTES_MAX).await?;
    records::logs::begin_read(&conn, ctx, &run.run, position, step.as_ref().map(|step| step.length)).await?;
    drop(conn);
    let Some(step) = step else { return Ok(Download::Log(Vec::new())) };
    if let Some(key) = step.key {
        return Ok(Download::Elsewhere(deps.blobs.presign_get(&key, deps.limits.download_url_age).await?));
    }
    if step.length > LIVE_LOG_BYTES_MAX {
        return Err(RunError::LogNotStored { bytes: step.length });
    }
    Ok(Download::Log(step.bytes))
}
