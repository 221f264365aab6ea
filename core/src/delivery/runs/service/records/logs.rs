//! Logs of steps: appended with offsets while they grow, in the object store once the run has ended.

use serde_json::json;

use super::{access, leases, reading};
use crate::Deps;
use crate::delivery::runs::store::logs::{NewChunk, StoredLog};
use crate::delivery::runs::{LogPage, Run, RunError, store};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BlobId, RunId};
use crate::formats::protocol::batches::LogChunk;
use crate::platform::access::Ctx;
use crate::platform::attempts::{self, ExecutorCaller};
use crate::platform::db::{DbError, Query};
use crate::platform::grants::Operation;
use crate::platform::sweep_failures;

/// Longest text of one answer, in bytes.
const PAGE_BYTES_MAX: i64 = 256 << 10;
/// What a log may have beyond its limit: the note about what was cut, and the last chunk.
const SLACK_BYTES: i64 = 1 << 20;

/// Appends a chunk and returns where the next one begins. A repeated chunk is accepted once; a gap is refused.
pub async fn append(
    deps: &Deps,
    caller: &ExecutorCaller,
    position: i16,
    offset: i64,
    bytes: &[u8],
) -> Result<i64, RunError> {
    let chunk = NewChunk { position, offset, bytes };
    let end = check(deps, caller, chunk)?;
    let phase = leases::step_phase(caller.phase);
    let conn = deps.db.conn().await?;
    if bytes.is_empty() {
        return Ok(offset);
    }
    if !store::logs::append(&conn, caller, phase, &[chunk]).await?.is_empty() {
        return Ok(end);
    }
    let length = store::logs::find_length(&conn, caller.run_id, phase, position).await?;
    let length = length.ok_or(RunError::NotFound("step in this run phase"))?;
    if !attempts::still_holds(&conn, caller).await? {
        return Err(RunError::LeaseLost);
    }
    if end <= length { Ok(length) } else { Err(RunError::LogGap { expected: length }) }
}

/// [`append`] for several chunks, oldest first. The next chunks of all steps take one statement.
pub(crate) async fn append_all(
    deps: &Deps,
    caller: &ExecutorCaller,
    reported: &[LogChunk],
) -> Result<(), RunError> {
    let mut chunks = Vec::new();
    for one in reported {
        let offset = i64::try_from(one.offset).unwrap_or(i64::MAX);
        let chunk = NewChunk { position: one.position, offset, bytes: &one.bytes };
        if check(deps, caller, chunk)? > offset {
            chunks.push(chunk);
        }
    }
    if chunks.is_empty() {
        return Ok(());
    }
    let phase = leases::step_phase(caller.phase);
    let stored = store::logs::append(&deps.db.conn().await?, caller, phase, &chunks).await?;
    for (index, chunk) in (0_i64..).zip(chunks) {
        if !stored.contains(&index) {
            append(deps, caller, chunk.position, chunk.offset, chunk.bytes).await?;
        }
    }
    Ok(())
}

/// Returns the offset at which the chunk ends.
fn check(deps: &Deps, caller: &ExecutorCaller, chunk: NewChunk<'_>) -> Result<i64, RunError> {
    let NewChunk { position, offset, bytes } = chunk;
    if bytes.len() > deps.limits.log_chunk_bytes_max {
        return Err(RunError::Step { position, reason: "the log chunk exceeds the size limit" });
    }
    if !caller.lease_held {
        return Err(RunError::LeaseLost);
    }
    let end = offset.saturating_add(i64::try_from(bytes.len()).unwrap_or(i64::MAX));
    let limit = i64::try_from(deps.limits.step_log_bytes_max).unwrap_or(i64::MAX - SLACK_BYTES) + SLACK_BYTES;
    if end > limit {
        return Err(RunError::Step { position, reason: "the log exceeds the size limit" });
    }
    Ok(end)
}

/// Audits the read of a log, unless it has expired or the run has no such step. `length` is `None` before the step starts.
pub(crate) async fn begin_read(
    query: &impl Query,
    ctx: &Ctx,
    run: &Run,
    position: i16,
    length: Option<i64>,
) -> Result<(), RunError> {
    if length.is_none_or(|length| length == 0) {
        super::expiry::check_logs(query, run).await?;
    }
    if length.is_none() {
        store::steps::find_unstarted(query, run, position).await?.ok_or(RunError::NotFound("step"))?;
    }
    Ok(reading::record(query, run, ctx, json!({ "log": position })).await?)
}

/// A piece of a step's log from an offset on: only what is new.
#[plumbline_macros::boxed]
pub async fn read(
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    position: i16,
    offset: i64,
    limit: Option<i64>,
) -> Result<LogPage, RunError> {
    let conn = deps.db.conn().await?;
    let run = access::get(&conn, ctx, id, Operation::ReadLogs).await?;
    let step = store::logs::find(&conn, id, position).await?;
    begin_read(&conn, ctx, &run.run, position, step.as_ref().map(|step| step.length)).await?;
    let step = step.unwrap_or(StoredLog {
        attempt: 0,
        length: 0,
        is_closed: run.run.completed_at.is_some(),
        key: None,
    });
    let (length, closed) = (step.length, step.is_closed);
    let from = offset.clamp(0, length);
    let to = length.min(from + limit.unwrap_or(PAGE_BYTES_MAX).clamp(1, PAGE_BYTES_MAX));
    let (mut bytes, mut key) = (Vec::new(), step.key);
    if key.is_none() && from < to {
        bytes = live(&conn, id, position, step.attempt, from, to).await?;
        if bytes.is_empty() {
            // A sweep has moved the chunks since the step was read.
            let moved = store::logs::find(&conn, id, position).await?;
            key = moved.filter(|moved| moved.attempt == step.attempt).and_then(|moved| moved.key);
        }
    }
    drop(conn);
    if let Some(key) = key {
        bytes = deps.blobs.get_part(&key, from.unsigned_abs()..to.unsigned_abs()).await?.into();
    }
    let at_end = from + i64::try_from(bytes.len()).unwrap_or(0) >= length && closed;
    let whole = if at_end { bytes.len() } else { end_of_last_character(&bytes) };
    let next_offset = from + i64::try_from(whole).unwrap_or(0);
    Ok(LogPage {
        position,
        offset: from,
        next_offset,
        text: String::from_utf8_lossy(&bytes[..whole]).into_owned(),
        complete: closed && next_offset >= length,
    })
}

pub(crate) async fn live(
    query: &impl Query,
    id: RunId,
    position: i16,
    attempt: i32,
    from: i64,
    to: i64,
) -> Result<Vec<u8>, DbError> {
    let mut out = Vec::new();
    for (start, bytes) in store::logs::chunks(query, id, position, attempt, from, to).await? {
        out.extend_from_slice(slice(&bytes, start, from, to));
    }
    Ok(out)
}

/// The part of `bytes`, which begin at `start` of the log, that lies in `from..to`.
fn slice(bytes: &[u8], start: i64, from: i64, to: i64) -> &[u8] {
    let index = |at: i64| usize::try_from(at - start).unwrap_or(0).min(bytes.len());
    let (from, to) = (index(from), index(to));
    &bytes[from.min(to)..to]
}

/// Where a page must end so that no character is cut in two: a character has at most four bytes.
fn end_of_last_character(bytes: &[u8]) -> usize {
    for back in 1..=bytes.len().min(3) {
        let byte = bytes[bytes.len() - back];
        let width = match byte {
            0xc0..=0xdf => 2,
            0xe0..=0xef => 3,
            0xf0..=0xf7 => 4,
            0x80..=0xbf => continue,
            _ => 1,
        };
        return if width > back { bytes.len() - back } else { bytes.len() };
    }
    bytes.len()
}

/// Moves logs of ended runs into the object store and drops their chunks. Returns how many were moved.
pub(crate) async fn compact(deps: &Deps, batch: i64) -> Result<usize, RunError> {
    let ended = store::logs::ended(&deps.db.conn().await?, sweep_failures::limit(batch)).await?;
    let mut moved = 0;
    for log in &ended {
        let item = format!("log {} of run {}", log.position, log.run);
        moved += usize::from(sweep_failures::attempt(item, archive(deps, log)).await == Some(true));
    }
    Ok(moved)
}

/// `false` if the log was moved or deleted concurrently.
async fn archive(deps: &Deps, log: &store::logs::EndedLog) -> Result<bool, RunError> {
    let mut conn = deps.db.conn().await?;
    let bytes = store::logs::read_all(&conn, log).await?;
    if i64::try_from(bytes.len()) != Ok(log.length) {
        let step = store::logs::find(&conn, log.run, log.position).await?;
        if step.is_some_and(|step| step.key.is_none() && step.length == log.length) {
            return Err(DbError::Row("the log's chunks do not add up to its length".into()).into());
        }
        return Ok(false);
    }
    // A restored database repeats positions and attempts, so they cannot name the object.
    let blob: BlobId = deps.ids.mint();
    let key = format!("runs/{}/{}/logs/{blob}", log.unit, log.run);
    let sha256 = Sha256Digest::of(&bytes);
    // Before the write, so that a crash after it leaves no unknown object.
    let tx = conn.begin().await?;
    store::logs::schedule_removal(&tx, log, blob, &key, sha256).await?;
    tx.commit().await?;
    deps.blobs.put(&key, bytes.into(), "text/plain; charset=utf-8").await?;
    Ok(store::logs::set_moved(&conn, log, blob, &key, sha256).await?)
}
