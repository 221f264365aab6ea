//! Use cases that create, list and delete drift repair rules.

use serde_json::json;
use uuid::Uuid;

use super::store::repair_rules as store;
use super::{DriftRepairRule, NewDriftRepairRule, rules};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::formats::ids::BusinessUnitId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::platform::page::{Page, PageRequest};

/// Rules of one business unit. Every check that finds drift reads them all.
const RULES_MAX: usize = 100;

/// Creates a rule in the caller's transaction. It applies from each workspace's next drift check.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewDriftRepairRule,
) -> Result<DriftRepairRule, RunError> {
    ctx.require(Permission::AdministerGates)?;
    let unit = ctx.unit()?;
    rules::check(new).map_err(|(field, reason)| invalid(field, reason))?;
    new.selector.check().map_err(|why| invalid(why.field, why.reason))?;
    if !business_units::service::lock(tx, unit).await? {
        return Err(RunError::NotFound("business unit"));
    }
    let others = store::of_unit(tx, unit).await?;
    if others.iter().any(|rule| rule.name == new.name) {
        return Err(invalid("name", "is used by another drift repair rule".to_owned()));
    }
    if others.len() >= RULES_MAX {
        return Err(invalid(
            "name",
            format!("the limit of {RULES_MAX} drift repair rules is reached; delete one first"),
        ));
    }
    let rule = store::insert(tx, deps.ids.mint(), unit, new, ctx.actor.user_id()).await?;
    record(tx, ctx, unit, &rule, Action::DriftRepairRuleCreate).await?;
    Ok(rule)
}

/// Rules, newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<DriftRepairRule>, RunError> {
    ctx.require(Permission::Read)?;
    let rows = store::list(&deps.db.conn().await?, ctx.scope.unit(), page).await?;
    Ok(Page::from_rows(rows, page.limit, |rule| rule.id))
}

/// Deletes a rule. A repair that it started and that is still planning then needs a user's approval.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<(), RunError> {
    ctx.require(Permission::AdministerGates)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let deleted = store::delete(&tx, ctx.scope.unit(), id).await?;
    let (unit, rule) = deleted.ok_or(RunError::NotFound("drift repair rule"))?;
    business_units::service::require_in_use::<RunError>(&tx, ctx, unit).await?;
    record(&tx, ctx, unit, &rule, Action::DriftRepairRuleDelete).await?;
    Ok(tx.commit().await?)
}

fn invalid(field: &str, reason: String) -> RunError {
    RunError::Invalid { field: field.to_owned(), reason }
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    unit: BusinessUnitId,
    rule: &DriftRepairRule,
    action: Action,
) -> Result<(), RunError> {
    let DriftRepairRule { id, name, selector, resource_types, attributes, .. } = rule;
    let details = json!({ "name": name, "selector": selector, "resource_types": resource_types, "attributes": attributes });
    let entry = Entry::new(Some(unit), ctx.actor.clone(), action, "drift_repair_rule", id, details);
    Ok(audit::service::record(tx, &entry).await?)
}
