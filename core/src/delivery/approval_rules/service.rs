//! Use cases of approval rules, and how a run stands with them.

use serde_json::json;

use super::{ApprovalRule, NewApprovalRule, RuleState, Vote, rules, store};
use crate::Deps;
use crate::delivery::gates::GateError;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{ApprovalRuleId, BusinessUnitId, RunId, UserId};
use crate::formats::plans::RiskClass;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::targets::workspaces;
use crate::targets::workspaces::Workspace;

/// Rules of one business unit.
const RULES_MAX: i64 = 100;

/// Makes a rule in the caller's transaction. It holds for every approval from now on.
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewApprovalRule,
) -> Result<ApprovalRule, GateError> {
    ctx.require(Permission::AdministerGates)?;
    let unit = ctx.unit()?;
    new.check().map_err(|(field, reason)| GateError::Invalid { field, reason })?;
    if !business_units::service::lock(tx, unit).await? {
        return Err(GateError::NotFound("business unit"));
    }
    if let Some(workspace_id) = new.workspace_id {
        let found = workspaces::service::find(tx, ctx.scope, workspace_id).await?;
        found.ok_or(GateError::NotFound("workspace"))?;
    }
    if let Some(window) = &new.window
        && !store::knows_zone(tx, &window.zone).await?
    {
        let reason = "must be an IANA time zone such as Europe/Vienna".into();
        return Err(GateError::Invalid { field: "window.zone", reason });
    }
    if store::count(tx, unit).await? >= RULES_MAX {
        let reason = format!("the limit of {RULES_MAX} approval rules is reached; delete one first");
        return Err(GateError::Invalid { field: "name", reason });
    }
    let made = match store::insert(tx, deps.ids.mint(), unit, ctx.actor.user_id(), new).await {
        Err(error) if error.is_duplicate_of("approval_rules_name") => {
            return Err(GateError::Invalid { field: "name", reason: "is used by another rule".into() });
        }
        made => made?,
    };
    record(tx, ctx, unit, &made, Action::ApprovalRuleCreate).await?;
    Ok(made)
}

/// Whether the database, whose clock decides, knows a zone.
pub(crate) async fn knows_zone(query: &impl Query, zone: &str) -> Result<bool, DbError> {
    store::knows_zone(query, zone).await
}

/// Rules, newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<ApprovalRule>, GateError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let rows = store::list(&conn, ctx.scope.unit(), ctx.workspaces_param(), page).await?;
    Ok(Page::from_rows(rows, page.limit, |rule| rule.id.0))
}

/// Takes a rule away.
pub async fn delete(deps: &Deps, ctx: &Ctx, id: ApprovalRuleId) -> Result<(), GateError> {
    ctx.require(Permission::AdministerGates)?;
    deps.db
        .transaction(async |tx| {
            let gone = store::delete(tx, ctx.scope.unit(), id).await?;
            let (unit, rule) = gone.ok_or(GateError::NotFound("approval rule"))?;
            business_units::service::require_in_use::<GateError>(tx, ctx, unit).await?;
            record(tx, ctx, unit, &rule, Action::ApprovalRuleDelete).await
        })
        .await
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    unit: BusinessUnitId,
    rule: &ApprovalRule,
    action: Action,
) -> Result<(), GateError> {
    let entry = Entry {
        business_unit_id: Some(unit),
        actor: ctx.actor.clone(),
        action,
        resource_type: "approval_rule",
        resource_id: rule.id.to_string(),
        workspace_id: rule.asked.workspace_id,
        run_id: None,
        details: json!(rule.asked),
    };
    audit::service::record(tx, &entry).await?;
    Ok(())
}

/// What is to be approved.
pub struct Approved<'a> {
    /// Where it would be applied.
    pub workspace: &'a Workspace,
    /// The run.
    pub run_id: RunId,
    /// Who asked for it.
    pub author: Option<UserId>,
    /// The heaviest change of its plan.
    pub risk: RiskClass,
    /// What its approval binds to.
    pub digest: Sha256Digest,
}

/// Keeps somebody's approval and says where the run stands with each rule about it, or why the approval cannot count.
pub async fn vote(
    tx: &Tx<'_>,
    approved: &Approved<'_>,
    who: Option<UserId>,
    comment: Option<&str>,
) -> Result<Result<Vec<RuleState>, String>, DbError> {
    let found = store::of_workspace(tx, approved.workspace).await?;
    let about: Vec<_> = found.into_iter().filter(|(rule, _)| rules::applies(rule, approved.risk)).collect();
    if let Some(why) =
        about.iter().find_map(|(rule, now)| rules::turned_away(rule, who, approved.author, *now))
    {
        return Ok(Err(why));
    }
    if let Some(user) = who {
        let unit = approved.workspace.business_unit_id;
        store::vote(tx, unit, approved.run_id, user, approved.digest, comment).await?;
    }
    let votes = store::votes(tx, approved.run_id, approved.digest).await?;
    Ok(Ok(about.iter().map(|(rule, _)| rules::standing(rule, &votes, approved.author)).collect()))
}

/// Who has approved, and where the run stands with each rule about it.
pub async fn standing(
    query: &impl Query,
    approved: &Approved<'_>,
) -> Result<(Vec<Vote>, Vec<RuleState>), DbError> {
    let votes = store::votes(query, approved.run_id, approved.digest).await?;
    let found = store::of_workspace(query, approved.workspace).await?;
    let about = found.iter().filter(|(rule, _)| rules::applies(rule, approved.risk));
    let states = about.map(|(rule, _)| rules::standing(rule, &votes, approved.author)).collect();
    Ok((votes, states))
}

/// Whether any rule is about a plan of this risk in the workspace.
pub(crate) async fn any_applies(
    query: &impl Query,
    workspace: &Workspace,
    risk: RiskClass,
) -> Result<bool, DbError> {
    Ok(store::of_workspace(query, workspace).await?.iter().any(|(rule, _)| rules::applies(rule, risk)))
}
