//! Use cases of approval rules. Votes are in `votes`.

use std::collections::HashMap;
use std::collections::hash_map::Entry as Slot;

use serde_json::{Value, json};

use super::approvers::Approvers;
pub(crate) use super::store::copy_votes;
pub(crate) use super::votes::standing;
pub use super::votes::{Approved, vote};
pub(crate) use super::votes::{
    Tally, find_objection, past_tally, start_if_still_met, tally, valid_votes, vote_in_advance,
};
pub(crate) use super::waiting::{WaitingPlan, waiting_for};
use super::windows::Matching;
use super::{ApprovalRuleChange, ApprovalRuleView, NewApprovalRule, TimedRule, store};
use crate::Deps;
use crate::delivery::gates::GateError;
use crate::delivery::runs::service::followers;
use crate::formats::ids::{ApprovalRuleId, BusinessUnitId, TeamId, WorkspaceId};
use crate::formats::plans::RiskClass;
use crate::platform::access::{Ctx, Permission, Scope};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::platform::selectors;
use crate::platform::teams::TeamError;
use crate::platform::{business_units, teams};
use crate::targets::workspaces;
use crate::targets::workspaces::Workspace;

/// Rules of one business unit.
const RULES_MAX: i64 = 100;
/// Teams that one rule may name.
const TEAMS_MAX: usize = 20;
const NOT_FOUND: GateError = GateError::NotFound("approval rule");

/// An edit was made against an older version.
#[derive(Debug)]
pub struct VersionMismatch {
    /// The current version.
    pub actual: i32,
}

/// Creates a rule in the caller's transaction. It applies to every approval from now on. `confirm_windows` saves it
/// even if its window never overlaps with that of another rule.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewApprovalRule,
    teams: &[String],
    confirm_windows: bool,
) -> Result<ApprovalRuleView, GateError> {
    ctx.require(Permission::AdministerGates)?;
    let unit = ctx.unit()?;
    if !business_units::service::lock(tx, unit).await? {
        return Err(GateError::NotFound("business unit"));
    }
    let teams = validate(tx, unit, new, teams).await?;
    if store::count(tx, unit).await? >= RULES_MAX {
        let reason = format!("the limit of {RULES_MAX} approval rules is reached; delete one first");
        return Err(GateError::Invalid { field: "name", reason });
    }
    let id = deps.ids.mint();
    store::insert(tx, id, unit, ctx.actor.user_id(), new, &teams).await.map_err(duplicate)?;
    let (_, made) = read(tx, Some(unit), id).await?;
    if !confirm_windows {
        require_overlap(tx, ctx, unit, &made).await?;
    }
    record(tx, deps, ctx, unit, &made, Action::ApprovalRuleCreate, settings(&made)).await?;
    Ok(made)
}

/// Edits a rule, also for waiting runs. It starts no apply: a run that now meets its rules needs another approval. `version`
/// is the one that the caller saw; `None` edits any.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: ApprovalRuleId,
    version: Option<i32>,
    change: &ApprovalRuleChange,
) -> Result<Result<ApprovalRuleView, VersionMismatch>, GateError> {
    ctx.require(Permission::AdministerGates)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (unit, before) = lock(&tx, ctx, id).await?;
    if version.is_some_and(|seen| seen != before.version) {
        return Ok(Err(VersionMismatch { actual: before.version }));
    }
    let edited = change.over(before.settings());
    let teams = validate(&tx, unit, &edited, change.teams.as_ref().unwrap_or(&before.teams)).await?;
    store::update(&tx, id, unit, &edited, &teams).await.map_err(duplicate)?;
    let (_, after) = read(&tx, Some(unit), id).await?;
    if !change.confirm_windows && (after.hours() != before.hours() || after.restriction != before.restriction)
    {
        require_overlap(&tx, ctx, unit, &after).await?;
    }
    let details = json!({ "name": edited.name, "before": settings(&before), "after": settings(&after) });
    record(&tx, deps, ctx, unit, &after, Action::ApprovalRuleUpdate, details).await?;
    tx.commit().await?;
    Ok(Ok(after))
}

/// Deletes a rule. Like an edit, it starts no apply.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: ApprovalRuleId) -> Result<(), GateError> {
    ctx.require(Permission::AdministerGates)?;
    deps.db
        .transaction(async |tx| {
            let (unit, view) = lock(tx, ctx, id).await?;
            store::delete(tx, id).await?;
            record(tx, deps, ctx, unit, &view, Action::ApprovalRuleDelete, settings(&view)).await
        })
        .await
}

/// One rule.
#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, id: ApprovalRuleId) -> Result<ApprovalRuleView, GateError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    Ok(shown_to(ctx, read(&conn, ctx.scope.unit(), id).await?.1))
}

/// Rules, newest first, each with its teams and whether it can be met.
#[plumbline_macros::boxed]
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<ApprovalRuleView>, GateError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let (mut units, mut views) = (HashMap::new(), Vec::new());
    for (unit, mut view) in store::list(&conn, ctx.scope.unit(), ctx.workspaces_param(), page).await? {
        let approvers = match units.entry(unit) {
            Slot::Occupied(loaded) => loaded.into_mut(),
            Slot::Vacant(slot) => slot.insert(Approvers::load(&conn, unit).await?),
        };
        approvers.assess(&conn, &mut view).await?;
        views.push(shown_to(ctx, view));
    }
    let mut page = Page::from_rows(views, page.limit, |view| view.rule.id.0);
    if let Some(own) = ctx.workspaces() {
        // A selector can name other workspaces, so a workspace-scoped API key sees only those that concern it.
        let own = selectors::store::candidates(&conn, own).await?;
        page.items.retain(|view| {
            view.rule.asked.selector.is_none() || own.iter().any(|one| view.restriction.covers(one))
        });
    }
    Ok(page)
}

/// All rules of a business unit by name, each with whether it can be met.
pub(crate) async fn of_unit(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<Vec<ApprovalRuleView>, DbError> {
    let all = PageRequest { limit: i32::MAX.into(), cursor: None };
    let mut views =
        Vec::from_iter(store::list(query, Some(unit), None, all).await?.into_iter().map(|(_, view)| view));
    views.sort_by(|one, other| one.rule.asked.name.cmp(&other.rule.asked.name));
    let mut approvers = Approvers::load(query, unit).await?;
    for view in &mut views {
        approvers.assess(query, view).await?;
    }
    Ok(views)
}

/// Whether the database, whose clock decides, knows a zone.
pub(crate) async fn knows_zone(query: &impl Query, zone: &str) -> Result<bool, DbError> {
    store::knows_zone(query, zone).await
}

/// The rules that apply to a plan of this risk in the workspace. It is one statement, which reads only
/// `approval_rules` and `workspaces`.
pub(crate) async fn matching(
    query: &impl Query,
    workspace: &Workspace,
    risk: RiskClass,
) -> Result<Vec<Matching>, DbError> {
    let found = store::thresholds(query, workspace).await?;
    Ok(found.into_iter().filter(|(_, risk_min)| risk >= *risk_min).map(|(rule, _)| rule).collect())
}

/// Those of the plans to which the rule's time window applies. Empty if there is no such rule or window.
pub(crate) async fn under_window(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: ApprovalRuleId,
    plans: &[(WorkspaceId, RiskClass)],
) -> Result<Vec<(WorkspaceId, RiskClass)>, DbError> {
    let found = store::find(query, unit, id).await?.filter(|(_, view)| view.rule.asked.window.is_some());
    let Some((unit, view)) = found else { return Ok(Vec::new()) };
    let ids = Vec::from_iter(plans.iter().map(|(workspace, _)| *workspace));
    let mut covered = selectors::store::candidates(query, &ids).await?;
    covered.retain(|one| one.business_unit_id == unit && view.restriction.covers(one));
    let is_under = |(workspace, risk): &(WorkspaceId, RiskClass)| {
        super::rules::applies(&view.rule, *risk) && covered.iter().any(|one| one.id == *workspace)
    };
    Ok(plans.iter().copied().filter(is_under).collect())
}

/// A workspace-scoped API key must not learn the environments of other workspaces.
fn shown_to(ctx: &Ctx, mut view: ApprovalRuleView) -> ApprovalRuleView {
    if ctx.workspaces().is_some() {
        view.mismatch = None;
    }
    view
}

/// A rule with its obstacle and mismatch.
async fn read(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: ApprovalRuleId,
) -> Result<(BusinessUnitId, ApprovalRuleView), GateError> {
    let (unit, mut view) = store::find(query, unit, id).await?.ok_or(NOT_FOUND)?;
    Approvers::load(query, unit).await?.assess(query, &mut view).await?;
    Ok((unit, view))
}

/// Locks the rule's business unit, and reads the rule as it is then.
async fn lock(
    tx: &Tx<'_>,
    ctx: &Ctx,
    id: ApprovalRuleId,
) -> Result<(BusinessUnitId, ApprovalRuleView), GateError> {
    let (unit, _) = store::find(tx, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?;
    business_units::service::require_in_use::<GateError>(tx, ctx, unit).await?;
    business_units::service::lock(tx, unit).await?;
    store::find(tx, Some(unit), id).await?.ok_or(NOT_FOUND)
}

/// Returns the IDs of the teams.
async fn validate(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    rule: &NewApprovalRule,
    teams: &[String],
) -> Result<Vec<TeamId>, GateError> {
    rule.check(!teams.is_empty()).map_err(|(field, reason)| GateError::Invalid { field, reason })?;
    if let Some(workspace_id) = rule.workspace_id {
        let found = workspaces::service::find(tx, Scope::One(unit), workspace_id).await?;
        found.ok_or(GateError::NotFound("workspace"))?;
    }
    if let Some(window) = &rule.window
        && !store::knows_zone(tx, &window.zone).await?
    {
        let reason = "must be an IANA time zone such as Europe/Vienna".into();
        return Err(GateError::Invalid { field: "window.zone", reason });
    }
    if teams.len() > TEAMS_MAX {
        return Err(GateError::Invalid {
            field: "teams",
            reason: format!("must list at most {TEAMS_MAX} teams"),
        });
    }
    teams::service::resolve(tx, unit, teams).await.map_err(|error| match error {
        TeamError::Db(error) => error.into(),
        unknown => GateError::Invalid { field: "teams", reason: unknown.to_string() },
    })
}

/// Refuses a saved rule that leaves some workspace without a time to apply.
async fn require_overlap(
    tx: &Tx<'_>,
    ctx: &Ctx,
    unit: BusinessUnitId,
    saved: &ApprovalRuleView,
) -> Result<(), GateError> {
    if saved.rule.asked.window.is_none() {
        return Ok(());
    }
    let workspaces = selectors::store::of_unit(tx, unit).await?;
    let timed = |view: &ApprovalRuleView| {
        let covered = workspaces.iter().filter(|one| view.restriction.covers(one));
        let workspaces = covered.map(|one| format!("{}@{}", one.name, one.subject.environment)).collect();
        TimedRule { name: view.rule.asked.name.clone(), hours: view.hours(), workspaces }
    };
    let rules = store::of_units(tx, vec![unit]).await?.remove(&unit).unwrap_or_default();
    let rules = rules.iter().map(|(view, _)| view).filter(|view| view.rule.asked.window.is_some());
    let Some(why) = timed(saved).find_disjoint(&Vec::from_iter(rules.map(timed)), ctx.now) else {
        return Ok(());
    };
    let reason = format!(
        "the rule needs a confirmation, because {why}; for other hours on other days, add them to one rule instead"
    );
    Err(GateError::Invalid { field: "confirm_windows", reason })
}

fn duplicate(error: DbError) -> GateError {
    match error.is_duplicate_of("approval_rules_name") {
        true => GateError::Invalid { field: "name", reason: "is used by another rule".into() },
        false => error.into(),
    }
}

fn settings(view: &ApprovalRuleView) -> Value {
    let mut settings = json!(view.settings());
    settings["teams"] = json!(view.teams);
    if let Some(fields) = settings.as_object_mut().filter(|_| view.rule.asked.other_hours.is_empty()) {
        fields.remove("other_hours");
    }
    settings
}

/// Audits a change, and updates the comments of pull requests whose approvals it may affect.
async fn record(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    unit: BusinessUnitId,
    view: &ApprovalRuleView,
    action: Action,
    details: Value,
) -> Result<(), GateError> {
    followers::enqueue_reports(tx, deps.ids, unit, &store::pull_requests_with_votes(tx, unit).await?).await?;
    let entry = Entry::new(Some(unit), ctx.actor.clone(), action, "approval_rule", view.rule.id, details)
        .in_workspace(view.rule.asked.workspace_id);
    audit::service::record(tx, &entry).await?;
    Ok(())
}
