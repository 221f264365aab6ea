//! How the end of a run changes its workspace's report. The caller has locked the workspace.

use std::collections::HashMap;

use chrono::{DateTime, Utc};

use super::DriftFinding;
use super::store::reports as store;
use crate::delivery::notifications::{self, DriftFacts};
use crate::delivery::runs::Run;
use crate::formats::ids::IdSource;
use crate::formats::notices::Notice;
use crate::formats::plans::{DriftType, PlanDrift};
use crate::platform::db::{DbError, Tx};
use crate::state_backend::inventory::classification;
use crate::targets::workspaces::{self, DriftStatus, Workspace};

/// Why a report may be outdated. Viewers read the reason, so it never quotes an error or a log.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Stale {
    Failed,
    NotStarted,
    Incomplete,
    Disturbed,
    Applied,
    AdditionsUnchecked,
    TooManyAdditions,
    Reindexing,
}

impl Stale {
    fn reason(self) -> &'static str {
        match self {
            Self::Failed => "the latest drift check failed; see the workspace's runs",
            Self::NotStarted => "the latest drift check could not start; run one manually to see why",
            Self::Incomplete => "the plan of the latest drift check was incomplete or unreadable",
            Self::Disturbed => "an apply or a state change overlapped the latest drift check",
            Self::AdditionsUnchecked => "the executor is too old to check for access added outside Terraform",
            Self::TooManyAdditions => "there are too many rules and policies to check them all for additions",
            Self::Reindexing => "the resource index was being rebuilt, so additions could not be checked",
            Self::Applied => "a run was applied after the last successful drift check",
        }
    }
}

/// Replaces the report with the result of a successful check, and notifies about drift that is new.
pub(crate) async fn record(
    tx: &Tx<'_>,
    ids: IdSource,
    workspace: &Workspace,
    run: &Run,
    found: &PlanDrift,
) -> Result<(), DbError> {
    let previous = Previous::load(tx, workspace).await?;
    store::replace(tx, workspace, run.id, found).await?;
    store::set_attempted(tx, workspace, Some(run.created_at)).await?;
    let status = if found.has_drift() { DriftStatus::Drifted } else { DriftStatus::Clean };
    workspaces::drift::record(tx, workspace.id, status).await?;
    if found.has_drift() || !previous.counted.is_empty() {
        classification::request(tx, ids, workspace.business_unit_id).await?;
    }
    match previous.new_drift(found) {
        Some(facts) => notifications::service::announce_drift(tx, ids, run, facts).await,
        None => Ok(()),
    }
}

/// Clears the report after a full apply, unless drift was first found after the run began to plan. The index task
/// that follows every apply requests the classification.
pub(crate) async fn clear(
    tx: &Tx<'_>,
    workspace: &Workspace,
    run: &Run,
    status: DriftStatus,
) -> Result<(), DbError> {
    let previous = Previous::load(tx, workspace).await?;
    let is_later = |at: DateTime<Utc>| at > run.started_at.unwrap_or(run.created_at);
    let has_later_drift = previous.counted.iter().any(|finding| is_later(finding.detected_at))
        || (!previous.is_complete() && workspace.drift_checked_at.is_some_and(is_later));
    if has_later_drift {
        return mark_stale(tx, workspace, Stale::Applied).await.map(drop);
    }
    store::replace(tx, workspace, run.id, &PlanDrift::default()).await?;
    workspaces::drift::record_at(tx, workspace.id, status, run.planned_at).await
}

/// Keeps the last good report and records why it may be outdated. Returns whether it was stale for this reason already.
pub(crate) async fn mark_stale(tx: &Tx<'_>, workspace: &Workspace, why: Stale) -> Result<bool, DbError> {
    let was_stale = store::get(tx, workspace.id).await?.stale_reason.as_deref() == Some(why.reason());
    store::set_stale(tx, workspace, why.reason()).await?;
    workspaces::drift::doubt(tx, workspace.id).await?;
    Ok(was_stale)
}

/// Like [`mark_stale`], for a run whose plan a notice puts in doubt. Viewers can read the summaries of notices.
pub(crate) async fn mark_doubted(tx: &Tx<'_>, workspace: &Workspace, notice: &Notice) -> Result<(), DbError> {
    store::set_stale(tx, workspace, &notice.summary).await?;
    workspaces::drift::doubt(tx, workspace.id).await
}

/// The report that is about to be replaced.
struct Previous {
    /// `None` for drift that was found before reports existed.
    counts: Option<[u32; 3]>,
    counted: Vec<DriftFinding>,
}

impl Previous {
    async fn load(tx: &Tx<'_>, workspace: &Workspace) -> Result<Self, DbError> {
        // Additions alone can make a workspace drifted before its first check.
        if workspace.drift_status != DriftStatus::Drifted || workspace.drift_checked_at.is_none() {
            return Ok(Self { counts: Some([0; 3]), counted: Vec::new() });
        }
        let counts = store::get(tx, workspace.id).await?.counts;
        let mut counted = store::findings(tx, workspace.id).await?;
        counted.retain(|finding| finding.drift_type.is_counted());
        Ok(Self { counts, counted })
    }

    /// Whether it lists every resource that it counts.
    fn is_complete(&self) -> bool {
        let total = self.counts.map(|counts| counts.into_iter().fold(0_u32, u32::saturating_add));
        total.is_some() && total == u32::try_from(self.counted.len()).ok()
    }

    /// `None` if nothing is new. Where either list is incomplete, only a count that grew proves new drift.
    fn new_drift(&self, found: &PlanDrift) -> Option<DriftFacts> {
        let known: HashMap<&str, DriftType> =
            self.counted.iter().map(|finding| (finding.address.as_str(), finding.drift_type)).collect();
        let mut unseen: Vec<_> = found.findings.iter().filter(|now| now.drift_type.is_counted()).collect();
        unseen.retain(|now| known.get(now.address.as_str()) != Some(&now.drift_type));
        let growth = found.counts().into_iter().zip(self.counts?).map(|(now, then)| now.saturating_sub(then));
        let mut count = growth.fold(0_u32, u32::saturating_add);
        if self.is_complete() {
            count = count.max(u32::try_from(unseen.len()).unwrap_or(u32::MAX));
        }
        (count > 0).then(|| DriftFacts::new(found, count, &unseen))
    }
}
