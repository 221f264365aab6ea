//! Remembers when the comment first showed each plan, on the forge's clock, so that reviews can be compared with it.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde_json::json;

use super::model::Report;
use crate::Deps;
use crate::delivery::repositories::access::interrupted;
use crate::delivery::runs::{Run, RunStatus};
use crate::formats::ids::PullRequestId;
use crate::formats::links;
use crate::platform::db::{DbError, Query};
use crate::targets::forges::{Forge, ForgeError};

const GET: &str = "SELECT shown_plans FROM pull_requests WHERE id = $1";
const SET: &str = "UPDATE pull_requests SET shown_plans = $2 WHERE id = $1";

/// Times by [`key`].
pub(super) async fn of(
    query: &impl Query,
    id: PullRequestId,
) -> Result<BTreeMap<String, DateTime<Utc>>, DbError> {
    serde_json::from_value(query.query_one(GET, &[&id]).await?.get(0))
        .map_err(|error| DbError::Row(format!("shown_plans: {error}")))
}

/// Names a finished plan under one opt-in, so that what was shown before that opt-in does not count.
pub(super) fn key(plan: &Run, opted_in_at: DateTime<Utc>) -> Option<String> {
    let digest = plan.approval_digest.filter(|_| plan.status == RunStatus::Planned)?;
    Some(format!("{} {digest} {}", plan.id, opted_in_at.timestamp_micros()))
}

/// Call this once the forge has `body`, the comment of `report`, unless that leaves something out for lack of room.
pub(super) async fn record(
    deps: &Deps,
    forge: &dyn Forge,
    report: &Report,
    comment_id: i64,
    body: &str,
) -> Result<(), ForgeError> {
    let (Some(since), id) = (report.automation.reviews_since, report.pull.id) else { return Ok(()) };
    let mut shown = async { of(&deps.db.conn().await?, id).await }.await.map_err(interrupted)?;
    let (mut current, mut new) = (Vec::new(), Vec::new());
    for row in &report.rows {
        let Some((plan, key)) = row.plan.as_ref().and_then(|plan| Some((plan, key(plan, since)?))) else {
            continue;
        };
        let is_whole = row.changes_left_out == 0 && body.contains(&links::run(&report.public_url, plan.id));
        if is_whole && !shown.contains_key(&key) {
            new.push(key.clone());
        }
        current.push(key);
    }
    if new.is_empty() {
        return Ok(());
    }
    let at = forge.comment_time(report.pull.number, comment_id).await?;
    shown.retain(|key, _| current.contains(key));
    shown.extend(new.into_iter().map(|key| (key, at)));
    let stored = async { deps.db.conn().await?.execute(SET, &[&id, &json!(shown)]).await };
    stored.await.map(drop).map_err(interrupted)
}
