//! The progress of a scan. `outbound` and executors call the cloud and report each page here, under their task's lease.

use std::time::Duration;

use serde_json::{Value, json};

use super::classification;
use super::store::scans::{self as store, OpenScan};
use crate::Deps;
use crate::formats::assets::{ListedAsset, ListingPage, ListingTarget, ScanEvent, ScanPosition, ScanReport};
use crate::formats::ids::{BusinessUnitId, IdSource, InventoryScopeId};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::{
    self, ClaimedTask, FinishedOutcome, Lease, NewTask, TaskClass, TaskError, TaskKind, background,
};

/// Assets in the listing of one scope.
const ASSETS_MAX: usize = 500_000;
/// Pages of one scan. It ends a listing whose tokens never do.
const STEPS_MAX: i32 = 20_000;
/// Longest asset ID, type or region. ARNs have at most 2,048 characters.
const IDENTIFIER_BYTES_MAX: usize = 4_096;
/// Longest failure reason that is stored.
const REASON_CHARS_MAX: usize = 500;

/// Starts at most `room` due scans whose tasks are of this class. Returns how many.
pub async fn start_due(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
    class: TaskClass,
    room: i64,
) -> Result<usize, DbError> {
    let is_keyless = class == TaskClass::Executor;
    let kind = if is_keyless { TaskKind::InventoryKeylessScan } else { TaskKind::InventoryScan };
    let opened = store::open_due(tx, unit, is_keyless, room).await?;
    for scope_id in &opened {
        tasks::service::enqueue(tx, ids, &task_for(kind, unit, *scope_id)).await?;
    }
    Ok(opened.len())
}

fn task_for(kind: TaskKind, unit: BusinessUnitId, scope_id: InventoryScopeId) -> NewTask {
    let task = NewTask::new(kind, unit, scope_id, format!("{}:{scope_id}", kind.as_str()));
    NewTask { priority: background::PRIORITY, ..task }
}

/// What a scan task lists, and where it resumes. `None` if its scope was removed.
pub async fn find_open(
    query: &impl Query,
    task: &ClaimedTask,
) -> Result<Option<(ListingTarget, ScanPosition)>, DbError> {
    Ok(store::find_open(query, task).await?.map(|scan| (scan.target, scan.position)))
}

/// Stores a report and returns the next position. `None`: the scan has ended, and its task is finished.
#[plumbline_macros::boxed]
pub async fn record(
    deps: &Deps,
    lease: Lease,
    report: &ScanReport,
) -> Result<Option<ScanPosition>, TaskError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (task, scan) = lock(&tx, lease).await?;
    let next = match scan {
        Some(scan) if scan.position.step != report.step => return Ok(Some(scan.position)),
        Some(scan) => advance(&tx, &scan, &report.event).await?,
        None => Next::End(json!({ "published": false, "reason": "the scope was removed" })),
    };
    match next {
        Next::Page(position) => {
            tx.commit().await?;
            Ok(Some(position))
        }
        Next::End(result) => {
            // Like the end of a run, it locks the queue's counters before the queued tasks that it merges with.
            finish(&tx, &task, &result).await?;
            if result["published"] == true {
                classification::request(&tx, deps.ids, task.business_unit_id).await?;
            }
            background::request_dispatch(&tx, deps.ids, task.business_unit_id).await?;
            tx.commit().await?;
            drop(conn);
            deps.waker.wake(Duration::ZERO).await;
            Ok(None)
        }
    }
}

/// Finishes the task and, unless its scope was removed, queues another that resumes the scan after `delay`.
#[plumbline_macros::boxed]
pub async fn continue_later(deps: &Deps, lease: Lease, delay: Duration) -> Result<(), TaskError> {
    deps.db
        .transaction(async |tx| {
            let (task, scan) = lock(tx, lease).await?;
            if let Some(scan) = &scan {
                let next = NewTask { delay, ..task_for(task.kind, task.business_unit_id, scan.scope_id) };
                tasks::service::enqueue(tx, deps.ids, &next).await?;
            }
            finish(tx, &task, &json!({ "published": false, "continued": scan.is_some() })).await
        })
        .await?;
    deps.waker.wake(delay).await;
    Ok(())
}

/// Locks the scope of a scan task. The scope is locked before the task.
pub async fn lock_subject(tx: &Tx<'_>, scope_id: InventoryScopeId) -> Result<(), DbError> {
    store::lock(tx, scope_id).await
}

/// The task has no attempts left: the published listing stays, marked stale.
pub async fn dead_lettered(
    tx: &Tx<'_>,
    ids: IdSource,
    task: &ClaimedTask,
    error: &str,
) -> Result<(), DbError> {
    if let Some(scan) = store::find_open(tx, task).await? {
        fail(tx, &scan, error).await?;
    }
    background::request_dispatch(tx, ids, task.business_unit_id).await
}

async fn lock(tx: &Tx<'_>, lease: Lease) -> Result<(ClaimedTask, Option<OpenScan>), TaskError> {
    let task = tasks::service::find_held(tx, lease).await?.ok_or(TaskError::LeaseLost)?;
    store::lock(tx, InventoryScopeId(task.subject_id)).await?;
    let task = tasks::service::lock_held(tx, lease).await?;
    let scan = store::find_open(tx, &task).await?;
    Ok((task, scan))
}

enum Next {
    Page(ScanPosition),
    /// With the task's result.
    End(Value),
}

async fn advance(tx: &Tx<'_>, scan: &OpenScan, event: &ScanEvent) -> Result<Next, DbError> {
    let page = match event {
        ScanEvent::Page(page) => page,
        ScanEvent::CursorExpired if !scan.was_restarted => {
            return Ok(Next::Page(store::restart(tx, scan.scope_id).await?));
        }
        ScanEvent::CursorExpired => return fail(tx, scan, "the cloud's page token expired twice").await,
        ScanEvent::Failed(reason) => return fail(tx, scan, reason).await,
    };
    if let Err(reason) = check(scan, page) {
        return fail(tx, scan, reason).await;
    }
    let assets: Vec<ListedAsset> = page.assets.iter().map(without_nul).collect();
    let cursor = page.next_cursor.as_deref().filter(|cursor| !cursor.is_empty());
    let position = store::add_page(tx, scan, &assets, cursor, page.project_number.as_deref()).await?;
    if cursor.is_some() {
        return Ok(Next::Page(position));
    }
    store::publish(tx, scan.scope_id).await?;
    Ok(Next::End(json!({ "published": true, "assets": scan.listed_count + assets.len() })))
}

fn check(scan: &OpenScan, page: &ListingPage) -> Result<(), &'static str> {
    let identifiers = page.assets.iter().flat_map(|asset| {
        [Some(&asset.id), asset.asset_type.as_ref(), asset.region.as_ref()].into_iter().flatten()
    });
    let mut identifiers = identifiers.chain(&page.project_number);
    let cursor = page.next_cursor.as_deref().unwrap_or_default();
    if scan.listed_count + page.assets.len() > ASSETS_MAX {
        Err("the scope has more than 500,000 assets")
    } else if scan.position.step >= STEPS_MAX || scan.position.cursor.as_deref() == Some(cursor) {
        Err("the cloud's listing does not end")
    } else if cursor.contains('\0')
        || page.assets.iter().any(|asset| asset.id.is_empty())
        || identifiers.any(|text| text.len() > IDENTIFIER_BYTES_MAX || text.contains('\0'))
    {
        Err("the cloud returned an invalid identifier")
    } else {
        Ok(())
    }
}

/// Postgres cannot store NUL characters.
fn without_nul(asset: &ListedAsset) -> ListedAsset {
    let clean = |text: &String| text.replace('\0', "\u{fffd}");
    let tags = asset.tags.iter().map(|(key, value)| (clean(key), clean(value))).collect();
    ListedAsset { tags, ..asset.clone() }
}

async fn fail(tx: &Tx<'_>, scan: &OpenScan, reason: &str) -> Result<Next, DbError> {
    let reason: String =
        reason.chars().filter(|character| *character != '\0').take(REASON_CHARS_MAX).collect();
    store::fail(tx, scan.scope_id, &reason).await?;
    Ok(Next::End(json!({ "published": false, "reason": reason })))
}

async fn finish(tx: &Tx<'_>, task: &ClaimedTask, result: &Value) -> Result<(), TaskError> {
    match task.kind.class() {
        // The general statement also updates the launch budget, which `outbound` may not.
        TaskClass::Short => {
            Ok(tasks::service::finish_together(tx, &[(task, Some(result))]).await.map(drop)?)
        }
        TaskClass::Executor => {
            tasks::service::finish(tx, task.lease, FinishedOutcome::Done, None, Some(result)).await
        }
    }
}
