//! SQL of the state: the head and the lock here, the other tables in the modules below.

mod adoptions;
mod consumers;
mod exports;
pub(crate) mod external;
mod history;
mod quarantine;
mod redacted_outputs;
mod retention;
mod staged;
mod units;
mod uploads;
mod versions;
mod waiters;

use chrono::{DateTime, Utc};
use serde_json::Value;

use super::{HeldBy, Lock, LockInfo, LockView, StateHead, StateWrites};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, ExecutorId, RunId, StateVersionId, UserId, WorkspaceId};
use crate::platform::audit::Draft;
use crate::platform::db::{DbError, Query, Row, Tx, from_row};
use crate::targets::workspaces::Locked;

pub(super) use adoptions::{
    Adopted, get_adoption_history, list_adopted, list_holders, lock_holders, set_head_adopted,
};
pub(super) use consumers::{
    Pinned, add_backend_read, add_shared_read, find_pinned, is_shared, list_consumers, list_shared_heads,
    may_have_readers, replace_consumers, set_outputs_digest, set_pinned, share_with_unit, shares_with_unit,
};
pub(super) use exports::{list_current, list_unnamed, set_named};
pub(super) use history::{WriteRow, find_applied_action, list_writes};
pub(super) use quarantine::{
    QuarantinedRow, discard_all, find_kept, find_quarantined, insert_quarantined, list_quarantined,
    resolve_pushed, resolve_quarantined,
};
pub(super) use redacted_outputs::put_redacted_outputs;
pub(super) use retention::{
    claim_unchecked, delete_expired, expire_quarantined, expire_versions, set_checked,
};
pub(super) use staged::{
    NewStaged, StagedRow, delete_staged, find_staged, insert_staged, list_expired_staged,
    list_unsettled_staged, set_staged_verified,
};
pub(super) use units::list_units;
pub(super) use uploads::{
    NewUpload, UploadRow, UploadStatus, begin_upload, close_upload, find_upload, has_pending_upload,
    list_expired, lock_upload, set_copying,
};
pub(crate) use versions::Noted;
pub(super) use versions::{
    NewVersion, VersionRow, accept, find_version, find_version_before, find_version_with_md5,
    list_version_ids, list_versions, note,
};
pub(super) use waiters::{list_waiters, record_waiter};

/// The head and the lock of one workspace, with what of the workspace decides about them.
#[derive(Clone, Debug)]
pub(super) struct StateRow {
    pub workspace_id: WorkspaceId,
    pub business_unit_id: BusinessUnitId,
    pub state_writes: StateWrites,
    pub lacks_repository: bool,
    /// Whether the versions are copies of a state in the workspace's own backend.
    pub is_external: bool,
    pub generation: i64,
    pub accept_next_lineage: bool,
    pub head: Option<StateHead>,
    /// `None`: there is no head, or its resources were not counted.
    pub head_resource_count: Option<i64>,
    pub lock: Option<LockRow>,
    pub last_lock_id: Option<String>,
    /// The person who keeps runs and other people away from the workspace.
    pub workspace_lock: Option<Locked>,
    /// Whether new bodies may go elsewhere than to the platform's own store; unknown, and so `true`, while the row is locked.
    pub has_home: bool,
    /// What a guarded write must find unchanged: 0 if there was no row; `None` while the row is locked.
    pub version: Option<i64>,
}

/// A lock that is held.
#[derive(Clone, Debug)]
pub(super) struct LockRow {
    pub id: String,
    pub info: String,
    pub run_id: Option<RunId>,
    pub executor_id: Option<ExecutorId>,
    pub user_id: Option<UserId>,
    pub locked_at: Option<DateTime<Utc>>,
    pub age_seconds: Option<i64>,
}

impl LockRow {
    pub(super) fn held_by(&self) -> Option<HeldBy> {
        self.executor_id.map(HeldBy::Executor).or(self.user_id.map(HeldBy::Person))
    }
}

impl StateRow {
    /// The lock as the rules see it.
    pub(super) fn lock_facts(&self) -> Option<Lock> {
        self.lock.as_ref().map(|lock| Lock {
            id: lock.id.clone(),
            generation: self.generation,
            by: lock.held_by(),
        })
    }

    /// Whether a version leaves nothing of what the head manages.
    pub(super) fn is_emptied_by(&self, new: &NewVersion<'_>) -> bool {
        new.resource_count == Some(0) && self.head_resource_count.is_some_and(|count| count > 0)
    }

    pub(super) fn lock_view(&self) -> LockView {
        let lock = self.lock.as_ref();
        let info: Option<Value> = lock.and_then(|lock| serde_json::from_str(&lock.info).ok());
        LockView {
            held: lock.is_some(),
            lock_id: lock.map(|lock| lock.id.clone()),
            generation: self.generation,
            who: said(info.as_ref(), "Who"),
            operation: said(info.as_ref(), "Operation"),
            info,
            run_url: None,
            workspace_lock: self.workspace_lock.clone(),
            waiters: Vec::new(),
            run_id: lock.and_then(|lock| lock.run_id),
            locked_at: lock.and_then(|lock| lock.locked_at),
            age_seconds: lock.and_then(|lock| lock.age_seconds),
        }
    }

    fn read(row: &Row) -> Result<Self, DbError> {
        let word: &str = row.get("state_writes");
        let state_writes =
            StateWrites::parse(word).ok_or_else(|| DbError::Row(["unknown state_writes ", word].concat()))?;
        let lock = row.get::<_, Option<String>>("lock_id").map(|id| LockRow {
            id,
            info: row.get("lock_info"),
            run_id: row.get("lock_run_id"),
            executor_id: row.get("lock_executor_id"),
            user_id: row.get("lock_user_id"),
            locked_at: row.get("locked_at"),
            age_seconds: row.get("lock_age_seconds"),
        });
        Ok(from_row!(Self {
            workspace_id,
            business_unit_id,
            state_writes: state_writes,
            lacks_repository,
            is_external,
            generation,
            accept_next_lineage,
            head: read_head(row)?,
            head_resource_count,
            lock: lock,
            last_lock_id,
            workspace_lock: row.get::<_, Option<DateTime<Utc>>>("workspace_locked_at").map(|at| Locked {
                at,
                by: row.get("locked_by"),
                who: row.get("locked_who"),
                reason: row.get("locked_reason"),
            }),
            has_home,
            version: row.get("row_version"),
            ..row
        }))
    }
}

/// What a LockInfo says in one of its fields.
fn said(info: Option<&Value>, field: &str) -> Option<String> {
    info?.get(field)?.as_str().filter(|words| !words.is_empty()).map(str::to_owned)
}

fn read_head(row: &Row) -> Result<Option<StateHead>, DbError> {
    let Some(version_id) = row.get("head_version_id") else { return Ok(None) };
    Ok(Some(StateHead {
        version_id,
        serial: row.get("head_serial"),
        lineage: row.get("head_lineage"),
        size_bytes: row.get("head_size_bytes"),
        sha256: sha256(row.get("head_sha256"))?,
        md5: md5(row.get("head_md5"))?,
        key: row.get("head_key"),
        store_id: row.get("head_store_id"),
    }))
}

fn sha256(bytes: &[u8]) -> Result<Sha256Digest, DbError> {
    Sha256Digest::from_slice(bytes).ok_or_else(|| DbError::Row("a SHA-256 digest must be 32 bytes".into()))
}

fn md5(bytes: &[u8]) -> Result<[u8; 16], DbError> {
    bytes.try_into().map_err(|_| DbError::Row("an MD5 digest must be 16 bytes".into()))
}

const FIND: &str = include_str!("../sql/find.sql");

/// The row as it is now, without a lock. `None`: no such workspace in this unit.
pub(super) async fn find(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    workspace_id: WorkspaceId,
) -> Result<Option<StateRow>, DbError> {
    query.query_opt(FIND, &[&unit, &workspace_id]).await?.as_ref().map(StateRow::read).transpose()
}

const FIND_HEAD: &str = "
    SELECT head_version_id, head_serial, head_lineage, head_key, head_store_id, head_size_bytes, head_md5, head_sha256
    FROM tfstates WHERE workspace_id = $1";

pub(super) async fn find_head(
    query: &impl Query,
    workspace_id: WorkspaceId,
) -> Result<Option<StateHead>, DbError> {
    match query.query_opt(FIND_HEAD, &[&workspace_id]).await? {
        Some(row) => read_head(&row),
        None => Ok(None),
    }
}

const LOCK_ROW: &str = include_str!("../sql/lock_row.sql");

/// The row, locked until the transaction ends; made if it is missing. `None`: no such workspace in this unit.
pub(super) async fn lock_row(
    tx: &Tx<'_>,
    unit: Option<BusinessUnitId>,
    workspace_id: WorkspaceId,
) -> Result<Option<StateRow>, DbError> {
    tx.query_opt(LOCK_ROW, &[&unit, &workspace_id]).await?.as_ref().map(StateRow::read).transpose()
}

const TAKE_LOCK: &str = include_str!("../sql/take_lock.sql");

/// Gives the free lock to a holder, with the audit entry. `false`: the row has changed since it was read,
/// the executor that asks has stopped, or another person has locked the workspace.
pub(super) async fn take_lock(
    query: &impl Query,
    row: &StateRow,
    info: &LockInfo,
    (run_id, by): (Option<RunId>, HeldBy),
    entry: &Draft,
) -> Result<bool, DbError> {
    let (executor_id, user_id) = match by {
        HeldBy::Executor(id) => (Some(id), None),
        HeldBy::Person(id) => (None, Some(id)),
    };
    let taken = query
        .query_opt(
            TAKE_LOCK,
            &[
                &row.business_unit_id,
                &row.workspace_id,
                &info.id(),
                &info.as_str(),
                &run_id,
                &executor_id,
                &user_id,
                &row.version,
                &entry.chain,
                &entry.before,
                &entry.middle,
                &entry.after,
            ],
        )
        .await?;
    Ok(taken.is_some())
}

const RELEASE_LOCK: &str = include_str!("../sql/release_lock.sql");

/// The holder gives the lock back, with the audit entry. `false`: the row has changed since it was read, or an upload
/// of the lock is unresolved.
pub(super) async fn release_lock(query: &impl Query, row: &StateRow, entry: &Draft) -> Result<bool, DbError> {
    let released = query
        .query_opt(
            RELEASE_LOCK,
            &[
                &row.business_unit_id,
                &row.workspace_id,
                &row.version,
                &entry.chain,
                &entry.before,
                &entry.middle,
                &entry.after,
            ],
        )
        .await?;
    Ok(released.is_some())
}

// The generation rises, so that not even the same id taken again lets an old upload in; and a lock that was taken
// away is not remembered: its holder's UNLOCK must fail, not look like a repeated one.
const TAKE_AWAY_LOCK: &str = "
    UPDATE tfstates SET generation = generation + 1, last_lock_id = NULL, last_lock_generation = NULL, lock_id = NULL,
        lock_info = NULL, lock_run_id = NULL, lock_executor_id = NULL, lock_user_id = NULL, locked_at = NULL,
        lost_lock_id = lock_id, lost_lock_version_id = head_version_id
    WHERE workspace_id = $2 AND business_unit_id = $1";

/// Somebody else ends the holder's lock.
pub(super) async fn take_away_lock(tx: &Tx<'_>, row: &StateRow) -> Result<(), DbError> {
    tx.execute(TAKE_AWAY_LOCK, &[&row.business_unit_id, &row.workspace_id]).await?;
    Ok(())
}

const FREE_LOCK_OF: &str = "
    UPDATE tfstates SET generation = generation + 1, last_lock_id = NULL, last_lock_generation = NULL, lock_id = NULL,
        lock_info = NULL, lock_run_id = NULL, lock_executor_id = NULL, lock_user_id = NULL, locked_at = NULL,
        lost_lock_id = lock_id, lost_lock_version_id = head_version_id
    WHERE lock_executor_id = $1";

/// Ends the lock of an executor. Returns whether it held one.
pub(super) async fn free_lock_of(query: &impl Query, executor_id: ExecutorId) -> Result<bool, DbError> {
    Ok(query.execute(FREE_LOCK_OF, &[&executor_id]).await? > 0)
}

const MAY_LIVE: &str = "SELECT 1 FROM executors WHERE id = $1 AND status <> 'stopped'";

/// Whether an executor may still act: only 'stopped' is proof that it cannot.
pub(super) async fn may_live(query: &impl Query, executor_id: ExecutorId) -> Result<bool, DbError> {
    Ok(query.query_opt(MAY_LIVE, &[&executor_id]).await?.is_some())
}

const COUNT_LOCKS_OF_PEOPLE: &str = "
    SELECT count(*) FROM tfstates WHERE business_unit_id = $1 AND lock_user_id IS NOT NULL";

/// How many states of a unit are locked by people.
pub(super) async fn count_locks_of_people(query: &impl Query, unit: BusinessUnitId) -> Result<i64, DbError> {
    Ok(query.query_one(COUNT_LOCKS_OF_PEOPLE, &[&unit]).await?.get(0))
}

const ACCEPT_NEXT_LINEAGE: &str =
    "UPDATE tfstates SET accept_next_lineage = true WHERE workspace_id = $2 AND business_unit_id = $1";

pub(super) async fn set_accept_next_lineage(tx: &Tx<'_>, row: &StateRow) -> Result<(), DbError> {
    tx.execute(ACCEPT_NEXT_LINEAGE, &[&row.business_unit_id, &row.workspace_id]).await?;
    Ok(())
}

const DIGESTS_OF_SIZE: &str = "
    SELECT sha256, id FROM state_versions WHERE workspace_id = $1 AND size_bytes = $2
    UNION ALL SELECT sha256, id FROM quarantined_states WHERE workspace_id = $1 AND size_bytes = $2 AND resolved_at IS NOT NULL
    ORDER BY id DESC LIMIT 20";

/// The digests of the workspace's newest versions and resolved quarantined states of this size.
pub(super) async fn list_digests_of_size(
    query: &impl Query,
    workspace_id: WorkspaceId,
    size_bytes: i64,
) -> Result<Vec<Sha256Digest>, DbError> {
    let rows = query.query(DIGESTS_OF_SIZE, &[&workspace_id, &size_bytes]).await?;
    Ok(rows.iter().filter_map(|row| Sha256Digest::from_slice(row.get(0))).collect())
}

const IS_WRITTEN_BY: &str = "SELECT 1 FROM state_versions WHERE id = $1 AND (run_id = $2 OR lock_id = $3)";

/// Whether this run, or the holder of this lock, wrote the version.
pub(super) async fn is_written_by(
    query: &impl Query,
    version: StateVersionId,
    run: Option<RunId>,
    lock_id: Option<&str>,
) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_WRITTEN_BY, &[&version, &run, &lock_id]).await?.is_some())
}

// An apply compares before it begins, so nothing is lost behind its versions.
const FIND_BASE: &str = "
    SELECT key, lineage, serial FROM state_versions
    WHERE workspace_id = $1 AND (NOT $2 OR run_id IS NOT NULL OR server_started_at <> pg_postmaster_start_time())
    ORDER BY id DESC LIMIT 1";

/// The key, lineage and serial of the newest version, or of the newest one that cannot hide a lost state.
pub(super) async fn find_base(
    query: &impl Query,
    workspace_id: WorkspaceId,
    is_server_new: bool,
) -> Result<Option<(String, String, i64)>, DbError> {
    let row = query.query_opt(FIND_BASE, &[&workspace_id, &is_server_new]).await?;
    Ok(row.map(|row| (row.get(0), row.get(1), row.get(2))))
}

const UNACCOUNTED: &str = "
    SELECT key FROM unnest($2::text[]) AS listed (key)
    WHERE key NOT IN (SELECT key FROM state_versions WHERE workspace_id = $1
                      UNION ALL SELECT key FROM quarantined_states WHERE workspace_id = $1
                      UNION ALL SELECT key FROM state_uploads WHERE workspace_id = $1 AND status = 'pending')
      AND NOT EXISTS (SELECT FROM object_removals r WHERE r.key = listed.key)
    ORDER BY key COLLATE \"C\"";

/// Those of the keys that are neither stored, nor being uploaded or removed.
pub(super) async fn list_unaccounted(
    query: &impl Query,
    workspace_id: WorkspaceId,
    keys: &[String],
) -> Result<Vec<String>, DbError> {
    Ok(query.query(UNACCOUNTED, &[&workspace_id, &keys]).await?.iter().map(|row| row.get(0)).collect())
}

// Uploads do not count as known: one that was pending at the time of a backup may have become the current state.
const LAST_UNKNOWN_KEY: &str = "
    SELECT key FROM unnest($2::text[]) WITH ORDINALITY AS listed (key, place)
    WHERE key NOT IN (SELECT key FROM state_versions WHERE workspace_id = $1
                      UNION ALL SELECT key FROM quarantined_states WHERE workspace_id = $1)
    ORDER BY place DESC LIMIT 1";

/// The last of the keys that belongs to no version and no quarantined state of the workspace.
pub(super) async fn find_last_unknown_key(
    query: &impl Query,
    workspace_id: WorkspaceId,
    keys: &[String],
) -> Result<Option<String>, DbError> {
    Ok(query.query_opt(LAST_UNKNOWN_KEY, &[&workspace_id, &keys]).await?.map(|row| row.get("key")))
}
