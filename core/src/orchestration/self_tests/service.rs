//! Starting, reading and deleting the self-test.

use std::time::Duration;

use serde_json::json;

use super::rules::{Facts, evaluate};
use super::{CurrentSelfTest, NewSelfTest, SelfTest, SelfTestError, store};
use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Tx};
use crate::platform::profiles;
use crate::platform::tasks::urgency::Work;
use crate::platform::tasks::{self, NewTask, TaskKind};

/// Queues a self-test in the caller's business unit, or else in the oldest one. It replaces a finished test.
#[plumbline_macros::boxed]
pub async fn start(deps: &Deps, ctx: &Ctx, new: &NewSelfTest) -> Result<SelfTest, SelfTestError> {
    ctx.require(Permission::AdministerPlatform)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let unit = match ctx.scope.unit() {
        Some(unit) => unit,
        None => store::find_oldest_unit(&tx).await?.ok_or(AccessError::UnitRequired)?,
    };
    business_units::service::require_in_use::<SelfTestError>(&tx, ctx, unit).await?;
    let slug = business_units::service::find_slug(&tx, unit).await?.unwrap_or_default();
    let profile = new.profile.as_deref().filter(|name| *name != profiles::DEFAULT);
    if profile.is_some_and(|name| !deps.overrides.profiles.allows(&slug, name)) {
        return Err(SelfTestError::Profile(format!(
            "is not an executor profile of the business unit `{slug}`"
        )));
    }
    if let Some((earlier, facts)) = store::find(&tx).await?
        && evaluate(earlier, &facts).is_finished
    {
        remove(&tx, earlier).await?;
    }
    let id: WorkspaceId = deps.ids.mint();
    if !store::insert(&tx, id, unit).await? {
        return Err(SelfTestError::Running);
    }
    let mut task = NewTask::for_subject(TaskKind::SelfTest, unit, id.0);
    task.payload["profile"] = json!(profile);
    task.priority = Work::SelfTest.priority();
    task.requested_by = ctx.actor.user_id();
    tasks::service::enqueue(&tx, deps.ids, &task).await?;
    let details = json!({ "profile": profile });
    let entry =
        Entry::new(Some(unit), ctx.actor.clone(), Action::InstallationSelfTest, "self_test", id, details);
    audit::service::record(&tx, &entry).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(evaluate(id, &Facts::default()))
}

/// The self-test and its results so far.
pub async fn current(deps: &Deps, ctx: &Ctx) -> Result<CurrentSelfTest, SelfTestError> {
    ctx.require(Permission::AdministerPlatform)?;
    let found = store::find(&deps.db.conn().await?).await?;
    Ok(CurrentSelfTest { current: found.map(|(id, facts)| evaluate(id, &facts)) })
}

/// Cancels the self-test, if there is one, and deletes its workspace.
pub async fn delete(deps: &Deps, ctx: &Ctx) -> Result<(), SelfTestError> {
    ctx.require(Permission::AdministerPlatform)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    if let Some((id, _)) = store::find(&tx).await? {
        remove(&tx, id).await?;
    }
    Ok(tx.commit().await?)
}

async fn remove(tx: &Tx<'_>, id: WorkspaceId) -> Result<(), DbError> {
    store::delete(tx, id).await?;
    tasks::service::cancel_subject(tx, id.into()).await.map(drop)
}
