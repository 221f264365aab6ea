//! Use cases of ignore rules. Every change queues a classification.

use std::time::Duration;

use serde_json::json;

use super::store::ignore_rules as store;
use super::{IgnoreRule, IgnoreRuleDryRun, InventoryError, NewIgnoreRule, classification, rules};
use crate::Deps;
use crate::formats::fields::InvalidField;
use crate::formats::ids::{BusinessUnitId, IgnoreRuleId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Tx};
use crate::platform::page::{Page, PageRequest};

/// Rules of one business unit. Every listed asset is compared with each.
const RULES_MAX: usize = 200;
/// Assets that a dry run names.
const EXAMPLES_MAX: usize = 20;

/// Creates a rule in the caller's transaction. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewIgnoreRule,
) -> Result<IgnoreRule, InventoryError> {
    ctx.require(Permission::AdministerCloudAccounts)?;
    let unit = ctx.unit()?;
    rules::check_ignore_rule(new)?;
    // The lock keeps the limit exact.
    if !business_units::service::lock(tx, unit).await? {
        return Err(InventoryError::NotFound("business unit"));
    }
    let existing = store::of_unit(tx, unit).await?;
    if let Some(same) =
        existing.iter().find(|rule| rule.match_type == new.match_type && rule.pattern == new.pattern)
    {
        return Err(InvalidField::new("pattern", format!("ignore rule {} already has it", same.id)).into());
    }
    if existing.len() >= RULES_MAX {
        let reason = format!("the limit of {RULES_MAX} ignore rules is reached; delete one first");
        return Err(InvalidField::new("pattern", reason).into());
    }
    let rule = store::insert(tx, (deps.ids.mint(), unit), new, ctx.actor.user_id()).await?;
    changed(tx, deps, ctx, (unit, &rule), Action::InventoryIgnoreRuleCreate).await?;
    Ok(rule)
}

/// Reports the assets that a rule would reclassify, and changes nothing.
pub async fn dry_run(
    deps: &Deps,
    ctx: &Ctx,
    new: &NewIgnoreRule,
) -> Result<IgnoreRuleDryRun, InventoryError> {
    ctx.require(Permission::AdministerCloudAccounts)?;
    let unit = ctx.unit()?;
    rules::check_ignore_rule(new)?;
    let mut found = IgnoreRuleDryRun::default();
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    store::each_ignorable(&tx, unit, |asset| {
        if rules::ignores(new.match_type, &new.pattern, asset) {
            found.matched += 1;
            if found.examples.len() < EXAMPLES_MAX {
                found.examples.push(asset.asset_id.to_owned());
            }
        }
    })
    .await?;
    tx.commit().await?;
    found.examples.sort();
    Ok(found)
}

/// Newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<IgnoreRule>, InventoryError> {
    ctx.require(Permission::Read)?;
    let rows = store::list(&deps.db.conn().await?, ctx.scope.unit(), page).await?;
    Ok(Page::from_rows(rows, page.limit, |rule| rule.id.0))
}

/// Deletes a rule.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: IgnoreRuleId) -> Result<(), InventoryError> {
    ctx.require(Permission::AdministerCloudAccounts)?;
    deps.db
        .transaction(async |tx| -> Result<(), InventoryError> {
            let found = store::delete(tx, ctx.scope.unit(), id).await?;
            let (unit, rule) = found.ok_or(InventoryError::NotFound("ignore rule"))?;
            business_units::service::require_in_use::<InventoryError>(tx, ctx, unit).await?;
            Ok(changed(tx, deps, ctx, (unit, &rule), Action::InventoryIgnoreRuleDelete).await?)
        })
        .await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

async fn changed(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    (unit, rule): (BusinessUnitId, &IgnoreRule),
    action: Action,
) -> Result<(), DbError> {
    classification::request(tx, deps.ids, unit).await?;
    let details = json!({ "match_type": rule.match_type, "pattern": rule.pattern, "note": rule.note });
    let entry = Entry::new(Some(unit), ctx.actor.clone(), action, "inventory_ignore_rule", rule.id, details);
    audit::service::record(tx, &entry).await
}
