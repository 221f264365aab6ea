//! Use cases of auto-apply rules.

use serde_json::{Value, json};
use uuid::Uuid;

pub(crate) use super::store::of_unit;
use super::{
    AutoApplyDryRun, AutoApplyError, AutoApplyRule, AutoApplyRuleChange, NewAutoApplyRule, rules, store,
};
use crate::Deps;
use crate::delivery::approval_rules::Hours;
use crate::delivery::approval_rules::windows::ClosedWindow;
use crate::delivery::runs::automatic;
use crate::formats::fields::InvalidField;
use crate::formats::ids::BusinessUnitId;
use crate::formats::notices::{KEPT_STATE_GAP, Notice};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::platform::selectors::{self, Subject};

/// Rules of one business unit.
const RULES_MAX: usize = 100;
/// Runs that a dry run evaluates.
const DRY_RUN_RUNS_MAX: i64 = 100;
const NOT_FOUND: AutoApplyError = AutoApplyError::NotFound("auto-apply rule");

/// Creates a rule in the caller's transaction. Runs that already await approval keep waiting.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewAutoApplyRule,
) -> Result<AutoApplyRule, AutoApplyError> {
    ctx.require(Permission::AdministerGates)?;
    let unit = ctx.unit()?;
    rules::check(new)?;
    if !business_units::service::lock(tx, unit).await? {
        return Err(AutoApplyError::NotFound("business unit"));
    }
    if store::of_unit(tx, unit).await?.len() >= RULES_MAX {
        let reason = format!("the limit of {RULES_MAX} auto-apply rules is reached; delete one first");
        return Err(InvalidField::new("name", reason).into());
    }
    let mut rule = store::save(tx, deps.ids.mint(), unit, new).await?;
    rule.warnings.extend(rules::command_warning(new));
    rule.warnings.extend(kept_state_warning(tx, unit, new).await?);
    record(tx, ctx, &rule, Action::AutoApplyRuleCreate, json!(new)).await?;
    Ok(rule)
}

/// Rules, newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<AutoApplyRule>, AutoApplyError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    Ok(Page::from_rows(store::list(&conn, ctx.scope.unit(), page).await?, page.limit, |rule| rule.id))
}

/// One rule.
pub async fn get(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<AutoApplyRule, AutoApplyError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    store::find(&conn, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)
}

/// Updates a rule. `version` is the one that the caller saw; `None` updates any version.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: Uuid,
    version: Option<i32>,
    change: AutoApplyRuleChange,
) -> Result<AutoApplyRule, AutoApplyError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let stored = lock(&tx, ctx, id).await?;
    if version.is_some_and(|seen| seen != stored.version) {
        return Err(AutoApplyError::VersionMismatch { actual: stored.version });
    }
    let unit = stored.business_unit_id;
    let previous = NewAutoApplyRule::from(stored);
    let new = change.over(previous.clone());
    rules::check(&new)?;
    let mut rule = store::save(&tx, id, unit, &new).await?;
    rule.warnings.extend(rules::command_warning(&new));
    rule.warnings.extend(kept_state_warning(&tx, unit, &new).await?);
    let mut details = json!(new);
    details["previous"] = json!(previous);
    record(&tx, ctx, &rule, Action::AutoApplyRuleUpdate, details).await?;
    tx.commit().await?;
    Ok(rule)
}

/// Deletes a rule. Runs that it has approved end, unless their apply has begun.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<(), AutoApplyError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let rule = lock(&tx, ctx, id).await?;
    store::delete(&tx, id).await?;
    record(&tx, ctx, &rule, Action::AutoApplyRuleDelete, json!(NewAutoApplyRule::from(rule.clone()))).await?;
    Ok(tx.commit().await?)
}

/// Evaluates recent runs under a rule that need not exist, with today's workspace settings and approval rules.
#[plumbline_macros::boxed]
pub async fn dry_run(
    deps: &Deps,
    ctx: &Ctx,
    rule: &NewAutoApplyRule,
) -> Result<AutoApplyDryRun, AutoApplyError> {
    ctx.require(Permission::AdministerGates)?;
    let unit = ctx.unit()?;
    rules::check(rule)?;
    let conn = deps.db.conn().await?;
    let mut subjects = selectors::store::subjects(&conn, &store::workspaces(&conn, unit).await?).await?;
    subjects.retain(|_, subject| rules::concerns(&rule.selector, subject));

    let covered = subjects.into_keys().collect();
    let runs = automatic::dry_run(&conn, deps, unit, rule, covered, DRY_RUN_RUNS_MAX).await?;
    let mut warnings = selectors::service::coverage(&conn, unit, &rule.selector).await?.warnings;
    warnings.extend(rules::warnings(&rule.allow));
    warnings.extend(rules::command_warning(rule));
    warnings.extend(kept_state_warning(&conn, unit, rule).await?);
    Ok(AutoApplyDryRun { warnings, runs })
}

/// Terraform unlocks a kept state before the executor can read what the apply left.
async fn kept_state_warning(
    query: &impl Query,
    unit: BusinessUnitId,
    rule: &NewAutoApplyRule,
) -> Result<Option<Notice>, DbError> {
    let kept = selectors::store::subjects(query, &store::with_kept_state(query, unit).await?).await?;
    let warning = "in a kept backend, another user's write just after an apply can be mistaken for part of that apply, and \
                   this rule could revert it; a managed state has no such gap";
    Ok(kept
        .values()
        .any(|subject| rules::concerns(&rule.selector, subject))
        .then(|| Notice::warning(KEPT_STATE_GAP, warning)))
}

/// The rules that are meant for a workspace, with their IDs, ordered by name.
pub(crate) async fn concerning(
    query: &impl Query,
    unit: BusinessUnitId,
    subject: &Subject,
) -> Result<Vec<(Uuid, NewAutoApplyRule)>, DbError> {
    let all =
        store::of_unit(query, unit).await?.into_iter().map(|rule| (rule.id, NewAutoApplyRule::from(rule)));
    Ok(all.filter(|(_, rule)| rules::concerns(&rule.selector, subject)).collect())
}

/// The rule's time window, if it is closed by the database's clock.
pub(crate) async fn closed_window(
    query: &impl Query,
    rule: &NewAutoApplyRule,
) -> Result<Option<ClosedWindow>, DbError> {
    let Some(window) = &rule.window else { return Ok(None) };
    let hours = Hours::new(Some(window), &rule.other_hours);
    Ok(ClosedWindow::of_auto_apply(&rule.name, &hours, store::now(query).await?))
}

/// The rule, locked, if the caller may change it.
async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: Uuid) -> Result<AutoApplyRule, AutoApplyError> {
    ctx.require(Permission::AdministerGates)?;
    let rule = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?;
    business_units::service::require_in_use::<AutoApplyError>(tx, ctx, rule.business_unit_id).await?;
    Ok(rule)
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    rule: &AutoApplyRule,
    action: Action,
    details: Value,
) -> Result<(), DbError> {
    let unit = Some(rule.business_unit_id);
    let entry = Entry::new(unit, ctx.actor.clone(), action, "auto_apply_rule", rule.id, details);
    audit::service::record(tx, &entry).await
}
