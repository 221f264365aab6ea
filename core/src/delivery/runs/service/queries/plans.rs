//! A plan as people read it. Its views were made once, by the executor: here they are read in pieces.

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::Deps;
use crate::delivery::runs::service::records::plan_views::{SEARCHED, Views, parse, unreadable};
use crate::delivery::runs::service::records::{artifacts, expiry, reading};
use crate::delivery::runs::{Run, RunError, store};
use crate::formats::ids::RunId;
use crate::formats::plans::{
    ChangeKind, PlanAction, PlanChange, PlanGraph, PlanIndex, PlanRisk, PlanSummary, RiskClass, RiskCount,
};
use crate::formats::protocol::ArtifactKind;
use crate::platform::access::{Ctx, Permission};
use crate::platform::grants::{self, Operation};

/// Changes on a page, by default and at most.
const PAGE_CHANGES: usize = 50;
const PAGE_CHANGES_MAX: usize = 500;
/// A Lambda response holds 6 MB, and escaping can double the size of a JSON body.
const PAGE_BYTES_MAX: usize = 2_500_000;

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

/// Which changes of a plan. A change must meet every condition.
#[derive(Clone, Debug, Default)]
pub struct ChangeFilter {
    /// Those of which this is the heaviest class.
    pub risk: Option<RiskClass>,
    /// Those that do this.
    pub action: Option<PlanAction>,
    /// Those of the resource with this address.
    pub address: Option<String>,
    /// Those of this kind.
    pub kind: Option<ChangeKind>,
    /// Those whose address contains this text, in any letter case.
    pub text: Option<String>,
}

impl ChangeFilter {
    /// Whether every change must be read to count the matches. The index locates and counts those of one risk class.
    fn scans(&self) -> bool {
        self.action.is_some() || self.address.is_some() || self.kind.is_some() || self.text.is_some()
    }

    fn takes(&self, change: &Heading) -> bool {
        self.action.is_none_or(|action| change.action == action)
            && self.address.as_ref().is_none_or(|address| change.address == *address)
            && self.kind.is_none_or(|kind| change.kind == kind)
            && self
                .text
                .as_ref()
                .is_none_or(|text| change.address.to_lowercase().contains(&text.to_lowercase()))
    }
}

/// The part of a [`PlanChange`] that a search needs. Skipping the attributes makes it cheap to parse.
#[derive(Deserialize)]
struct Heading {
    address: String,
    kind: ChangeKind,
    action: PlanAction,
}

/// A page of a plan's changes.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PlanChanges {
    /// The changes, highest risk first. A page of large changes can be short even if more pages follow.
    pub items: Vec<PlanChange>,
    /// Pass as `cursor` to get the next page. Omitted on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<String>,
    /// Number of changes that match the filters, on all pages. Only the first page has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<usize>,
}

/// The plan of a run.
#[plumbline_macros::boxed]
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

/// A page of the plan's matching changes. Values are omitted unless the caller can read logs.
pub async fn search(
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    wanted: &ChangeFilter,
    (cursor, limit): (Option<usize>, Option<usize>),
) -> Result<PlanChanges, RunError> {
    let (run, views) = find(deps, ctx, id).await?;
    let limit = limit.unwrap_or(PAGE_CHANGES).clamp(1, PAGE_CHANGES_MAX);
    let mut found = views.search(deps, wanted, cursor.unwrap_or(0), limit).await?;
    let conn = deps.db.conn().await?;
    if grants::service::allows(&conn, ctx, run.workspace_id, Operation::ReadLogs).await? {
        let what = json!({ "artifact": ArtifactKind::PlanViews });
        reading::record(&conn, &run, ctx, what).await?;
    } else {
        found.items.iter_mut().for_each(PlanChange::leave_out_values);
    }
    Ok(found)
}

/// The first changes of a plan, highest risk first, and how many more there are. None if the plan has no views.
pub(crate) async fn first_changes(deps: &Deps, id: RunId) -> Result<(Vec<PlanChange>, usize), RunError> {
    let found = artifacts::find(&deps.db.conn().await?, id, ArtifactKind::PlanViews).await?;
    let Some(found) = found else { return Ok((Vec::new(), 0)) };
    let views = Views::open(deps, found.key).await?;
    let page = views.index.page(None, None, PAGE_CHANGES);
    let changes = page.read(&views.read(deps, &page.range).await?).map_err(unreadable)?;
    let left_out = views.count(None).saturating_sub(changes.len());
    Ok((changes, left_out))
}

/// The names of the outputs that a plan creates or updates.
pub(crate) async fn written_outputs(deps: &Deps, id: RunId) -> Result<Vec<String>, RunError> {
    output_names(deps, id, |action| action != crate::formats::plans::PlanAction::Delete).await
}

/// The names of the outputs that a plan deletes.
pub(crate) async fn deleted_outputs(deps: &Deps, id: RunId) -> Result<Vec<String>, RunError> {
    output_names(deps, id, |action| action == crate::formats::plans::PlanAction::Delete).await
}

async fn output_names(
    deps: &Deps,
    id: RunId,
    is_wanted: fn(crate::formats::plans::PlanAction) -> bool,
) -> Result<Vec<String>, RunError> {
    let found = artifacts::find(&deps.db.conn().await?, id, ArtifactKind::PlanViews).await?;
    let Some(found) = found else { return Ok(Vec::new()) };
    let views = Views::open(deps, found.key).await?;
    let (mut names, mut cursor) = (Vec::new(), Some(0));
    while cursor.is_some() {
        let page = views.index.page(None, cursor, SEARCHED);
        let changes = page.read(&views.read(deps, &page.range).await?).map_err(unreadable)?;
        let wanted = changes.iter().filter(|change| is_wanted(change.action));
        names.extend(wanted.filter_map(|change| change.address.strip_prefix("output.")).map(str::to_owned));
        cursor = page.next_cursor;
    }
    Ok(names)
}

/// What needs what.
#[plumbline_macros::boxed]
pub async fn graph(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<PlanGraph, RunError> {
    let views = find(deps, ctx, id).await?.1;
    PlanIndex::read_graph(&views.read(deps, &views.index.graph_range()).await?).map_err(unreadable)
}

impl Views {
    fn count(&self, risk: Option<RiskClass>) -> usize {
        let counts = self.index.counts.iter().filter(|count| risk.is_none_or(|risk| count.risk == risk));
        counts.map(|count| count.changes).sum()
    }

    async fn search(
        &self,
        deps: &Deps,
        wanted: &ChangeFilter,
        cursor: usize,
        limit: usize,
    ) -> Result<PlanChanges, RunError> {
        let (risk, scans) = (wanted.risk, wanted.scans());
        // The one change beyond the limit is where the next page starts.
        let (mut from, at_a_time) = (cursor, if scans { SEARCHED } else { limit + 1 });
        let (mut items, mut next, mut matches, mut page_bytes) = (Vec::<PlanChange>::new(), None, 0, 0);
        loop {
            let part = self.index.page(risk, Some(from), at_a_time);
            let bytes = self.read(deps, &part.range).await?;
            for (at, line) in (part.from..).zip(part.lines(&bytes)) {
                if scans && !wanted.takes(&parse::<Heading>(line)?) {
                    continue;
                }
                matches += 1;
                if next.is_some() {
                    continue;
                }
                page_bytes += line.len();
                if items.len() == limit || (page_bytes > PAGE_BYTES_MAX && !items.is_empty()) {
                    next = Some(at);
                } else {
                    items.push(parse(line)?);
                }
            }
            match part.next_cursor {
                // Only the first page reads on to count the matches.
                Some(rest) if scans && (cursor == 0 || next.is_none()) => from = rest,
                _ => break,
            }
        }
        let total = (cursor == 0).then(|| if scans { matches } else { self.count(risk) });
        Ok(PlanChanges { items, next_cursor: next.map(|at| at.to_string()), total })
    }
}

/// A plan that nobody could read has no views.
async fn find(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<(Run, Views), RunError> {
    let (run, key) = locate(deps, ctx, id).await?;
    Ok((run, Views::open(deps, key).await?))
}

/// A run and the object key of its plan's views.
pub(in crate::delivery::runs) async fn locate(
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
) -> Result<(Run, String), RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let run = store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    let views = expiry::find_artifact(&conn, &run.run, ArtifactKind::PlanViews).await?;
    drop(conn);
    let views = views.filter(|_| run.plan_sha256.is_some()).ok_or(RunError::NotFound("plan"))?;
    Ok((run.run, views.key))
}
