//! Use cases that read the estate.

use chrono::{NaiveTime, TimeDelta};

use super::model::Measurement;
use super::{
    DAYS_MAX, DailyCoverage, DailyDrift, EstateDay, EstateGraph, EstateNode, EstateTrends, GraphFilter,
    rules, store,
};
use crate::Deps;
use crate::delivery::drift::{DriftOutcome, assessments};
use crate::delivery::evidence::Selection;
use crate::formats::fields::InvalidField;
use crate::formats::ids::BusinessUnitId;
use crate::orchestration::overviews::{Assessment, health};
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::state_backend::inventory::{self, AssetFilter};
use crate::targets::workspaces::WorkspaceError;

/// The dependencies between the workspaces that the caller can access.
#[plumbline_macros::boxed]
pub async fn graph(deps: &Deps, ctx: &Ctx, filter: &GraphFilter) -> Result<EstateGraph, WorkspaceError> {
    let mut assessed = health::reached(deps, ctx).await?;
    let conn = deps.db.conn().await?;
    let names = store::names(&conn, ctx.scope.unit()).await?;
    let all = Vec::from_iter(names.into_iter().filter_map(|(id, name, environment)| {
        let Assessment { status, health, .. } = assessed.remove(&id)?;
        Some(EstateNode { id, name, environment, status, health, omitted_edges: 0 })
    }));
    let edges = store::edges(&conn, ctx.scope.unit()).await?;
    rules::select(&all, edges, filter).ok_or(WorkspaceError::NotFound)
}

/// The figures of the last `days` days, including today. They cover the whole business unit.
#[plumbline_macros::boxed]
pub async fn trends(deps: &Deps, ctx: &Ctx, days: i32) -> Result<EstateTrends, WorkspaceError> {
    ctx.require(Permission::Read)?;
    if ctx.workspaces().is_some() {
        return Err(AccessError::KeyConfined.into());
    }
    if !(1..=DAYS_MAX).contains(&days) {
        return Err(InvalidField::new("days", format!("must be between 1 and {DAYS_MAX}")).into());
    }
    let today = ctx.now.date_naive();
    let first = today - TimeDelta::days(i64::from(days - 1));
    let (unit, since) = (ctx.scope.unit(), first.and_time(NaiveTime::MIN).and_utc());
    let conn = deps.db.conn().await?;
    let runs = store::runs(&conn, unit, since).await?;
    let approvals = store::approvals(&conn, unit, since).await?;
    let mut samples = store::samples(&conn, unit, since).await?;
    // Today's sample can be an hour old, and would then disagree with the Drift and Inventory pages.
    samples.insert(today, measure(&conn, unit).await?);
    let days = first.iter_days().take_while(|date| *date <= today).map(|date| EstateDay {
        date,
        runs: runs.get(&date).copied(),
        approvals: approvals.get(&Some(date)).copied(),
        drift: samples.get(&date).map(|sample| sample.drift).filter(|drift| *drift != DailyDrift::default()),
        coverage: samples.get(&date).and_then(|sample| sample.coverage),
    });
    Ok(EstateTrends { days: days.collect(), approvals: approvals.get(&None).copied() })
}

/// The current drift and coverage of one unit, or of all.
pub(super) async fn measure(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
) -> Result<Measurement, DbError> {
    let mut drift = DailyDrift::default();
    for verdict in assessments::verdicts(query, &Selection::of_unit(unit)).await?.values() {
        match verdict.outcome {
            DriftOutcome::Problem => drift.drifted += 1,
            DriftOutcome::Confirmed => drift.no_drift += 1,
            DriftOutcome::NotChecked => drift.not_checked += 1,
        }
    }
    let summary = inventory::service::summarize(query, unit, &AssetFilter::default()).await?;
    let coverage = summary.codification_pct.map(|_| DailyCoverage {
        assets_in_state: summary.counts.in_state(),
        assets: summary.counts.codifiable(),
        is_stale: summary.is_stale || summary.unscanned_scopes > 0,
    });
    Ok(Measurement { drift, coverage })
}
