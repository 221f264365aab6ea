//! A plan as people read it. Its views were made once, by the executor: here they are read in pieces.

use std::ops::Range;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{artifacts, reading};
use crate::Deps;
use crate::delivery::runs::{Run, RunError, store};
use crate::formats::ids::RunId;
use crate::formats::plans::{
    BookUnreadable, INDEX_BYTES_MAX, PlanAction, PlanChange, PlanGraph, PlanIndex, PlanRisk, PlanSummary,
    RiskClass, RiskCount,
};
use crate::formats::protocol::ArtifactKind;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::DbError;

/// Changes in one answer. One has 48 KiB of attributes at most, and an answer of a function has room for six megabytes.
const CHANGES_MAX: usize = 50;

/// Changes that are read at a time to find some of them, and how often that is done for one answer.
const SEARCHED: usize = 250;
const SEARCHES_MAX: usize = 8;

/// Summary of a run's plan.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PlanView {
    /// Number of planned changes by action.
    pub summary: PlanSummary,
    /// Risk assessment of the plan.
    pub risk: PlanRisk,
    /// Number of changes in each risk class, highest risk first.
    pub changes: Vec<RiskCount>,
    /// Whether values were redacted by attribute name because the plan has no sensitivity markers. If so, some sensitive
    /// values may still be visible.
    pub hidden_by_name: bool,
    /// Terraform version that created the plan.
    pub terraform_version: Option<String>,
}

/// Which changes of a plan.
#[derive(Clone, Debug, Default)]
pub struct ChangeFilter {
    /// Those of which this is the heaviest class.
    pub risk: Option<RiskClass>,
    /// Those that do this.
    pub action: Option<PlanAction>,
    /// Those of the resource with this address.
    pub address: Option<String>,
}

impl ChangeFilter {
    /// Whether changes must be read to know which ones are wanted: those of one class stand together.
    fn searches(&self) -> bool {
        self.action.is_some() || self.address.is_some()
    }

    fn takes(&self, change: &PlanChange) -> bool {
        self.action.is_none_or(|action| change.action == action)
            && self.address.as_ref().is_none_or(|address| change.address == *address)
    }
}

/// A page of a plan's changes.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PlanChanges {
    /// The changes, highest risk first. A page can be short or empty even if more pages follow.
    pub items: Vec<PlanChange>,
    /// Pass as `cursor` to get the next page. Omitted on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<String>,
}

/// The plan of a run.
pub async fn get(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<PlanView, RunError> {
    let Views { index, .. } = find(deps, ctx, id).await?.1;
    Ok(PlanView {
        summary: index.summary,
        risk: index.risk,
        changes: index.counts,
        hidden_by_name: index.hidden_by_name,
        terraform_version: index.terraform_version,
    })
}

/// What changes. Who may not read logs gets no values.
pub async fn changes(
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    filter: &ChangeFilter,
    (mut cursor, limit): (Option<usize>, Option<usize>),
) -> Result<PlanChanges, RunError> {
    let (run, views) = find(deps, ctx, id).await?;
    let limit = limit.unwrap_or(CHANGES_MAX).clamp(1, CHANGES_MAX);
    let (at_a_time, times) = if filter.searches() { (SEARCHED, SEARCHES_MAX) } else { (limit, 1) };
    let mut items = Vec::new();
    for _ in 0..times {
        let page = views.index.page(filter.risk, cursor, at_a_time);
        let changes = page.read(&views.read(deps, &page.range).await?).map_err(unreadable)?;
        cursor = page.next_cursor;
        for (at, change) in (page.from..).zip(changes) {
            if items.len() == limit {
                cursor = Some(at);
                break;
            }
            if filter.takes(&change) {
                items.push(change);
            }
        }
        if cursor.is_none() || items.len() == limit {
            break;
        }
    }
    if ctx.require(Permission::ReadLogs).is_ok() {
        let what = json!({ "artifact": ArtifactKind::PlanViews });
        reading::record(&deps.db.conn().await?, &run, ctx, what).await?;
    } else {
        items.iter_mut().for_each(PlanChange::leave_out_values);
    }
    Ok(PlanChanges { items, next_cursor: cursor.map(|at| at.to_string()) })
}

/// The first changes of a plan, highest risk first, and how many more there are. None if the plan has no views.
pub(crate) async fn first_changes(deps: &Deps, id: RunId) -> Result<(Vec<PlanChange>, usize), RunError> {
    let found = artifacts::find(&deps.db.conn().await?, id, ArtifactKind::PlanViews).await?;
    let Some(found) = found else { return Ok((Vec::new(), 0)) };
    let views = Views::open(deps, found.key).await?;
    let page = views.index.page(None, None, CHANGES_MAX);
    let changes = page.read(&views.read(deps, &page.range).await?).map_err(unreadable)?;
    let total: usize = views.index.counts.iter().map(|count| count.changes).sum();
    let left_out = total.saturating_sub(changes.len());
    Ok((changes, left_out))
}

/// What needs what.
pub async fn graph(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<PlanGraph, RunError> {
    let views = find(deps, ctx, id).await?.1;
    PlanIndex::read_graph(&views.read(deps, &views.index.graph_range()).await?).map_err(unreadable)
}

/// The views of one plan in the object store.
struct Views {
    key: String,
    index: PlanIndex,
    /// The first bytes: of a small plan, all of them.
    start: Bytes,
}

impl Views {
    async fn open(deps: &Deps, key: String) -> Result<Self, RunError> {
        let start = deps.blobs.get_part(&key, 0..INDEX_BYTES_MAX).await?;
        Ok(Self { key, index: PlanIndex::read(&start).map_err(unreadable)?, start })
    }

    async fn read(&self, deps: &Deps, range: &Range<u64>) -> Result<Bytes, RunError> {
        let known = usize::try_from(range.start).ok().zip(usize::try_from(range.end).ok());
        match known {
            Some((start, end)) if end <= self.start.len() => Ok(self.start.slice(start..end)),
            _ => Ok(deps.blobs.get_part(&self.key, range.clone()).await?),
        }
    }
}

/// A plan that nobody could read has no views.
async fn find(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<(Run, Views), RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let run = store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    let views = artifacts::find(&conn, id, ArtifactKind::PlanViews).await?;
    drop(conn);
    let views = views.filter(|_| run.plan_sha256.is_some()).ok_or(RunError::NotFound("plan"))?;
    Ok((run.run, Views::open(deps, views.key).await?))
}

/// An executor wrote it and its digest was checked: whoever reads it finds a fault of ours.
fn unreadable(error: BookUnreadable) -> RunError {
    DbError::Row(error.to_string()).into()
}
