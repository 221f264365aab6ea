//! Keeps the derived statuses of a large plan, so that a request reads only its page and the reports that are new.
//!
//! Readers maintain the index, so it also covers runs that were stored without one. All entries are
//! derived again when the apply as a whole changes, which happens a few times in a run.

use super::rules::{self, Apply, Evidence};
use super::store::{self, Entry, Index};
use super::{ChangeProgress, ChangeStatus, PlannedChange, ProgressCounts};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::service::records::plan_views;
use crate::delivery::runs::store::progress::reports;
use crate::formats::ids::RunId;
use crate::platform::db::{DbError, Tx};

/// A plan that fits the default page is not worth its rows.
const UNINDEXED_CHANGES_MAX: usize = 100;

/// Which changes of which apply.
pub(super) struct Request<'a> {
    pub(super) run: RunId,
    /// The object key of the plan's views.
    pub(super) key: &'a str,
    pub(super) apply: Apply,
    pub(super) status: Option<ChangeStatus>,
    pub(super) from: usize,
    pub(super) limit: usize,
}

/// The counts of all changes, and the requested changes.
type Page = (ProgressCounts, Vec<ChangeProgress>);

/// Changes that need attention come first.
pub(super) async fn page(deps: &Deps, request: &Request<'_>) -> Result<Page, RunError> {
    if let Some(page) = indexed(deps, request, None).await? {
        return Ok(page);
    }
    let planned: Vec<PlannedChange> = plan_views::all_changes(deps, request.key).await?;
    if planned.len() > UNINDEXED_CHANGES_MAX {
        return indexed(deps, request, Some(planned)).await?.ok_or(RunError::NotFound("plan"));
    }
    let reported = reports(&deps.db.conn().await?, request.run).await?;
    let mut changes = rules::derive(&planned, &reported, request.apply);
    let counts = ProgressCounts::of(&changes);
    changes.retain(|change| request.status.is_none_or(|status| change.status == status));
    changes.sort_by_key(|change| change.status);
    Ok((counts, changes.into_iter().skip(request.from).take(request.limit).collect()))
}

/// `None` if the plan has no index. With `planned`, a missing index is created.
async fn indexed(
    deps: &Deps,
    request: &Request<'_>,
    planned: Option<Vec<PlannedChange>>,
) -> Result<Option<Page>, DbError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let is_new = planned.is_some() && store::create(&tx, request.key).await?;
    let mut page = None;
    if let Some(mut index) = store::lock(&tx, request.key).await? {
        refresh(&tx, request, &mut index, planned.filter(|_| is_new)).await?;
        let changes = store::page(&tx, index.id, request.status, request.from, request.limit).await?;
        page = Some((index.counts, changes));
    }
    tx.commit().await?;
    Ok(page)
}

/// `initial` fills an index that is empty.
async fn refresh(
    tx: &Tx<'_>,
    request: &Request<'_>,
    index: &mut Index,
    initial: Option<Vec<PlannedChange>>,
) -> Result<(), DbError> {
    // Another release may have other rules.
    let basis = format!("{} {:?}", env!("CARGO_PKG_VERSION"), request.apply);
    let new = store::take_reports(tx, request.run).await?;
    if index.basis == basis && new.is_empty() {
        return Ok(());
    }
    // With complete evidence, a report that matches no change affects all of them.
    let (entries, reported) = if index.basis == basis && request.apply.evidence != Evidence::Complete {
        (store::entries_at(tx, index.id, &new).await?, new)
    } else if let Some(planned) = initial {
        (initial_entries(planned), reports(tx, request.run).await?)
    } else {
        (store::entries(tx, index.id).await?, reports(tx, request.run).await?)
    };
    let planned: Vec<PlannedChange> = entries.iter().map(|entry| entry.planned.clone()).collect();
    let mut changed =
        Vec::from_iter(entries.into_iter().zip(rules::derive(&planned, &reported, request.apply)));
    changed.retain(|(entry, progress)| entry.progress.as_ref() != Some(progress));
    for (entry, progress) in &changed {
        *index.counts.count_mut(progress.status) += 1;
        if let Some(old) = &entry.progress {
            *index.counts.count_mut(old.status) -= 1;
        }
    }
    index.basis = basis;
    store::save(tx, index, &changed).await
}

fn initial_entries(planned: Vec<PlannedChange>) -> Vec<Entry> {
    let resources = planned.into_iter().filter(rules::is_tracked);
    resources.zip(0..).map(|(planned, position)| Entry { position, planned, progress: None }).collect()
}
