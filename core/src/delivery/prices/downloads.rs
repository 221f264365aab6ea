//! The weekly download of each price table.

use std::time::Duration;

use serde_json::{Value, json};
use url::Url;

use super::service::source;
use super::store::{self, Stored};
use crate::Deps;
use crate::formats::costs::aws::{self, PriceTable, TableReader};
use crate::platform::adapters::web::{self, Question, Reach};
use crate::platform::business_units;
use crate::platform::db::DbError;
use crate::platform::tasks::service::{database, enqueue};
use crate::platform::tasks::urgency::Work;
use crate::platform::tasks::{ClaimedTask, FailedAttempt, NewTask, TaskKind};

/// Downloads that one sweep queues: those of a region.
const BATCH: i64 = 16;
const INDEX_TIMEOUT: Duration = Duration::from_secs(30);
const INDEX_BYTES_MAX: usize = 1 << 20;
/// Below the limit of a task, so that the cause is recorded.
const FILE_TIMEOUT: Duration = Duration::from_mins(13);

/// Requests the regions of AWS accounts, and queues the downloads that are due.
pub async fn enqueue_due(deps: &Deps) -> Result<usize, DbError> {
    let mut conn = deps.db.conn().await?;
    let Some(url) = source(&conn, deps).await? else { return Ok(0) };
    let regions = store::list_new_regions(&conn).await?;
    if !regions.is_empty() {
        store::request(&conn, regions.iter().map(String::as_str)).await?;
    }
    let tx = conn.begin().await?;
    let due = store::claim_due(&tx, BATCH).await?;
    // Every task needs a business unit, although prices belong to the installation.
    let units = if due.is_empty() { Vec::new() } else { business_units::service::list_active(&tx).await? };
    if let Some(unit) = units.first() {
        for id in &due {
            let mut task = NewTask {
                priority: Work::Background.priority(),
                ..NewTask::for_subject(TaskKind::AwsPrices, *unit, *id)
            };
            task.payload["url"] = json!(url);
            enqueue(&tx, deps.ids, &task).await?;
        }
    }
    tx.commit().await.map(|()| due.len())
}

/// A failed download is no failed task: `plumb doctor` reports it, and the sweep repeats it.
pub async fn run(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let id = task.subject_id;
    let stored = store::find(&deps.db.conn().await.map_err(database)?, id).await.map_err(database)?;
    let Some(stored) = stored else { return Ok(json!({})) };
    let result = Box::pin(fetch(deps, task.payload["url"].as_str().unwrap_or_default(), &stored)).await;
    let conn = deps.db.conn().await.map_err(database)?;
    let saved = match &result {
        Ok(Some(table)) => store::set_prices(&conn, table).await,
        Ok(None) => store::set_unlisted(&conn, id).await,
        Err(error) => store::set_error(&conn, id, error).await,
    };
    saved.map_err(database)?;
    Ok(json!({ "region": stored.region, "offer": stored.offer, "error": result.err() }))
}

/// `None` if AWS does not list the offer in the region.
async fn fetch(
    deps: &Deps,
    base: &str,
    Stored { region, offer, table: old, .. }: &Stored,
) -> Result<Option<PriceTable>, String> {
    let url = |path: String| Url::parse(&format!("{base}/{path}")).map_err(|error| error.to_string());
    let index =
        web::get(&url(aws::index_path(offer))?, Reach::of(deps, INDEX_TIMEOUT, INDEX_BYTES_MAX)).await;
    if !aws::lists_region(&index.map_err(|error| error.to_string())?, region)? {
        return if old.is_none() { Ok(None) } else { Err("AWS no longer lists the region".into()) };
    }
    let url = url(aws::file_path(region, offer))?;
    let opened = web::open(Question::get(&url), Reach::of(deps, FILE_TIMEOUT, 0)).await;
    let mut response = opened.map_err(|error| error.to_string())?;
    if !response.status().is_success() {
        return Err(format!("{} returned {}", url.host_str().unwrap_or_default(), response.status()));
    }
    let refused = |why| format!("the file was refused, because {why}");
    let mut reader = TableReader::new(region, offer, response.content_length()).map_err(refused)?;
    let broken = |error| format!("the download was interrupted: {}", plumbline_http::root_cause(&error));
    while let Some(piece) = response.chunk().await.map_err(broken)? {
        reader.feed(&piece).map_err(refused)?;
    }
    let table = reader.finish().map_err(refused)?;
    table.check(old.as_ref()).map_err(refused)?;
    Ok(Some(table))
}
