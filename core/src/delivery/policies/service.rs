//! Use cases of people: save, look, restore, delete. What runs evaluate is asked for with [`for_run`].

use serde_json::{Value, json};

use super::model::{
    NewPolicy, Policy, PolicyChange, PolicySource, PolicyVersion, PolicyVersionSource, PolicyWithSource,
};
use super::store::{self, NewVersion};
use super::{CheckStatus, PolicyError, rules, tasks};
use crate::Deps;
use crate::delivery::gates::Severity;
use crate::formats::ids::{BusinessUnitId, PolicyId};
use crate::formats::protocol::PolicyText;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};

/// Versions in one answer; older ones can be had by their number.
const VERSIONS_MAX: i64 = 200;

/// What the runs of a unit evaluate, by name.
pub async fn for_run(query: &impl Query, unit: BusinessUnitId) -> Result<Vec<PolicyText>, DbError> {
    store::in_use(query, unit).await
}

/// [`for_run`], and a placeholder that fails the evaluation for each blocking policy without a valid version.
pub(crate) async fn to_evaluate(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<Vec<PolicyText>, DbError> {
    let mut policies = for_run(query, unit).await?;
    let invalid = without_valid_version(query, unit).await?;
    policies.extend(invalid.into_iter().filter(|policy| policy.severity == Severity::Block));
    Ok(policies)
}

/// The enabled policies whose every version was refused.
pub(crate) async fn without_valid_version(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<Vec<PolicyText>, DbError> {
    store::without_valid_version(query, unit).await
}

/// Makes a policy in the caller's transaction, so that an idempotency key can commit with it.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: NewPolicy,
) -> Result<PolicyWithSource, PolicyError> {
    ctx.require(Permission::AdministerGates)?;
    let unit = ctx.unit()?;
    rules::check(&new)?;
    let id = deps.ids.mint();
    // Makers of policies go one after the other: the limits are exact.
    lock_unit(tx, unit).await?;
    store::insert(tx, id, unit, &new.name).await?;
    let saving = Saving { id, unit, version: 1, restored_from: None };
    let made = save(tx, deps, ctx, saving, new).await?;
    record(tx, ctx, &made.policy, Action::PolicyCreate, json!({})).await?;
    Ok(made)
}

/// One policy, as it was saved last.
pub async fn get(deps: &Deps, ctx: &Ctx, id: PolicyId) -> Result<PolicyWithSource, PolicyError> {
    ctx.require(Permission::Read)?;
    store::find(&deps.db.conn().await?, ctx.scope, id).await?.ok_or(PolicyError::NotFound("policy"))
}

/// The policies of the scope, newest first, each with the source of its latest version.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<PolicyWithSource>, PolicyError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let rows = store::list(&conn, ctx.scope, page.cursor, page.limit + 1).await?;
    Ok(Page::from_rows(rows, page.limit, |found| found.policy.id.into()))
}

/// Saves a new version if anything changed. `version` is the one that the caller saw; `None` edits whatever is there.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: PolicyId,
    version: Option<i32>,
    change: PolicyChange,
) -> Result<PolicyWithSource, PolicyError> {
    ctx.require(Permission::AdministerGates)?;
    deps.db
        .transaction(async |tx| {
            let before = lock(tx, ctx, id, false).await?;
            let actual = before.policy.newest.version;
            if version.is_some_and(|seen| seen != actual) {
                return Err(PolicyError::VersionMismatch { actual });
            }
            let unit = before.policy.business_unit_id;
            let stored = as_new(before.policy.clone(), before.source.clone());
            let new = rules::changed(stored.clone(), change);
            // Saving a refused version again repeats its validation, which a newer release may pass.
            if new == stored && before.policy.newest.check.status != CheckStatus::Refused {
                return Ok(before);
            }
            rules::check(&new)?;
            let saving = Saving { id, unit, version: actual + 1, restored_from: None };
            let after = save(tx, deps, ctx, saving, new).await?;
            record(tx, ctx, &after.policy, Action::PolicyUpdate, json!({})).await?;
            Ok(after)
        })
        .await
}

/// Makes an older version the newest, under the policy's present name; brings back a policy that was deleted.
#[plumbline_macros::boxed]
pub async fn restore(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: PolicyId,
    version: i32,
) -> Result<PolicyWithSource, PolicyError> {
    ctx.require(Permission::AdministerGates)?;
    let Policy { business_unit_id: unit, name, newest, .. } = lock(tx, ctx, id, true).await?.policy;
    let old = store::find_version(tx, ctx.scope, id, version).await?;
    let PolicyVersionSource { version: old, source } = old.ok_or(PolicyError::NotFound("version"))?;
    let new = NewPolicy {
        name,
        description: old.description,
        severity: old.severity,
        enabled: newest.enabled,
        rego: source.rego,
        tests_rego: source.tests_rego,
    };
    let saving = Saving { id, unit, version: newest.version + 1, restored_from: Some(version) };
    let after = save(tx, deps, ctx, saving, new).await?;
    record(tx, ctx, &after.policy, Action::PolicyRestore, json!({ "restored_from": version })).await?;
    Ok(after)
}

/// Deletes a policy; its versions stay.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: PolicyId) -> Result<(), PolicyError> {
    ctx.require(Permission::AdministerGates)?;
    deps.db
        .transaction(async |tx| {
            let policy = lock(tx, ctx, id, false).await?.policy;
            store::delete(tx, id).await?;
            record(tx, ctx, &policy, Action::PolicyDelete, json!({})).await
        })
        .await
}

/// The newest versions of a policy, also of one that was deleted.
pub async fn versions(deps: &Deps, ctx: &Ctx, id: PolicyId) -> Result<Vec<PolicyVersion>, PolicyError> {
    ctx.require(Permission::Read)?;
    let versions = store::versions(&deps.db.conn().await?, ctx.scope, id, VERSIONS_MAX).await?;
    if versions.is_empty() { Err(PolicyError::NotFound("policy")) } else { Ok(versions) }
}

/// One version with its text.
pub async fn version(
    deps: &Deps,
    ctx: &Ctx,
    id: PolicyId,
    version: i32,
) -> Result<PolicyVersionSource, PolicyError> {
    ctx.require(Permission::Read)?;
    let found = store::find_version(&deps.db.conn().await?, ctx.scope, id, version).await?;
    found.ok_or(PolicyError::NotFound("version"))
}

/// Which version of which policy is to be written.
struct Saving {
    id: PolicyId,
    unit: BusinessUnitId,
    version: i32,
    restored_from: Option<i32>,
}

/// Adds a checked version of a policy whose unit is locked, and has its text looked at.
async fn save(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    saving: Saving,
    new: NewPolicy,
) -> Result<PolicyWithSource, PolicyError> {
    let Saving { id, unit, version, restored_from } = saving;
    let source = PolicySource { rego: new.rego, tests_rego: new.tests_rego };
    let needs_check = store::add_version(
        tx,
        &NewVersion {
            policy: id,
            unit,
            version,
            name: &new.name,
            description: new.description.as_deref(),
            severity: new.severity,
            enabled: new.enabled,
            source: &source,
            restored_from,
            changed_by: ctx.actor.user_id(),
        },
    )
    .await?;
    let (policies, bytes) = store::room(tx, unit).await?;
    rules::check_room(policies, bytes)?;
    if needs_check {
        tasks::request_check(tx, deps, ctx, unit, id, version).await?;
    }
    store::find(tx, ctx.scope, id).await?.ok_or(PolicyError::NotFound("policy"))
}

fn as_new(policy: Policy, source: PolicySource) -> NewPolicy {
    NewPolicy {
        name: policy.name,
        description: policy.newest.description,
        severity: policy.newest.severity,
        enabled: policy.newest.enabled,
        rego: source.rego,
        tests_rego: source.tests_rego,
    }
}

async fn lock_unit(tx: &Tx<'_>, unit: BusinessUnitId) -> Result<(), PolicyError> {
    if business_units::service::lock(tx, unit).await? {
        Ok(())
    } else {
        Err(PolicyError::NotFound("business unit"))
    }
}

/// The policy, locked after its unit.
async fn lock(
    tx: &Tx<'_>,
    ctx: &Ctx,
    id: PolicyId,
    or_deleted: bool,
) -> Result<PolicyWithSource, PolicyError> {
    let missing = PolicyError::NotFound("policy");
    let Some(unit) = store::find_unit(tx, ctx.scope, id).await? else { return Err(missing) };
    business_units::service::require_in_use::<PolicyError>(tx, ctx, unit).await?;
    lock_unit(tx, unit).await?;
    store::lock(tx, ctx.scope, id, or_deleted).await?.ok_or(missing)
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    policy: &Policy,
    action: Action,
    more: Value,
) -> Result<(), PolicyError> {
    let Policy { name, newest, .. } = policy;
    let mut details = json!({
        "name": name,
        "version": newest.version,
        "severity": newest.severity,
        "enabled": newest.enabled,
    });
    if let (Some(details), Value::Object(more)) = (details.as_object_mut(), more) {
        details.extend(more);
    }
    let entry =
        Entry::new(Some(policy.business_unit_id), ctx.actor.clone(), action, "policy", policy.id, details);
    audit::service::record(tx, &entry).await?;
    Ok(())
}
