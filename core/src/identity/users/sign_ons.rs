//! A user's link to the identity provider, and the suspension of users who no longer sign on.
//!
//! A suspended user is disabled, so every check of a session, key, grant or approval refuses them. Nothing is revoked, and
//! their next single sign-on enables them again.
//!
//! Plumbline hears from the provider only at a sign-on, and API keys need no session, so access outlives a removal at the
//! provider by up to `auth.suspend_after_days`. Asking the provider in the background would need refresh tokens, which many
//! do not issue.

use chrono::{DateTime, Utc};
use serde::Serialize;
use serde_json::json;

use super::service::{entry, reach};
use super::{UserError, UserView, sign_ons_store as store};
use crate::Deps;
use crate::formats::ids::UserId;
use crate::identity::oidc_logins::settings::Mode;
use crate::identity::sessions;
use crate::platform::access::{Actor, Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::config::{registry, service as config};
use crate::platform::db::DbError;

const SUSPENSIONS_PER_SWEEP: i64 = 200;

/// What the identity provider last reported about a user.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = UserSignOn)]
pub struct SignOn {
    /// The provider that the user is linked to, if any.
    pub issuer: Option<String>,
    /// The user's ID at that provider.
    pub subject: Option<String>,
    /// The time of the last single sign-on, if it is known.
    pub signed_on_at: Option<DateTime<Utc>>,
    /// The groups of that sign-on, in lower case.
    pub groups: Vec<String>,
}

/// A user, as shown to admins.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = UserView)]
pub struct ListedUser {
    /// The user's other fields.
    #[serde(flatten)]
    pub user: UserView,
    /// Whether the user is disabled only until their next single sign-on.
    pub is_suspended: bool,
}

impl ListedUser {
    /// A user who has just been created, enabled or disabled, and so is not suspended.
    pub fn unsuspended(user: UserView) -> Self {
        Self { user, is_suspended: false }
    }
}

/// Marks the suspended ones among users that the caller has read.
pub async fn with_suspensions(deps: &Deps, users: Vec<UserView>) -> Result<Vec<ListedUser>, DbError> {
    let disabled = Vec::from_iter(users.iter().filter(|user| user.disabled_at.is_some()).map(|user| user.id));
    let suspended = if disabled.is_empty() {
        disabled
    } else {
        store::suspended(&deps.db.conn().await?, disabled).await?
    };
    Ok(users
        .into_iter()
        .map(|user| ListedUser { is_suspended: suspended.contains(&user.id), user })
        .collect())
}

/// Superadmins only, because groups also describe a user's work outside a business unit.
pub async fn get(deps: &Deps, ctx: &Ctx, id: UserId) -> Result<SignOn, UserError> {
    ctx.require(Permission::AdministerPlatform)?;
    store::find(&deps.db.conn().await?, id).await?.ok_or(UserError::NotFound)
}

/// Lets the next single sign-on with the user's address take over the account, with its roles, grants and keys.
#[plumbline_macros::boxed]
pub async fn unlink(deps: &Deps, ctx: &Ctx, id: UserId) -> Result<(), UserError> {
    ctx.require(Permission::AdministerPlatform)?;
    deps.db
        .transaction(async |tx| {
            let email = reach(tx, ctx, id).await?.user.email;
            let Some(SignOn { issuer, subject: Some(subject), .. }) = store::find(tx, id).await? else {
                return Ok(());
            };
            store::unlink(tx, id).await?;
            let ended = sessions::own::end_all_of(tx, id, "the identity was unlinked").await?;
            let details = json!({ "email": email, "issuer": issuer, "subject": subject, "sessions": ended });
            let entry = Entry::new(None, ctx.actor.clone(), Action::UserUnlink, "user", id, details);
            Ok(audit::service::record(tx, &entry).await?)
        })
        .await
}

/// Those of the users who are disabled or suspended.
pub async fn list_disabled(deps: &Deps, among: Vec<UserId>) -> Result<Vec<UserId>, DbError> {
    store::disabled(&deps.db.conn().await?, among).await
}

/// The email addresses of the users who sign in only with a password, other than superadmins.
pub(crate) async fn list_uncontrolled(
    query: &impl crate::platform::db::Query,
) -> Result<Vec<String>, DbError> {
    store::list_uncontrolled(query).await
}

/// Suspends the users whose last single sign-on is older than `auth.suspend_after_days`.
pub(crate) async fn suspend_absent(deps: &Deps) -> Result<usize, DbError> {
    let settings = [&registry::SUSPEND_AFTER_DAYS, &registry::AUTH_PROVIDER];
    let values = config::platform(&deps.db.conn().await?, &settings).await?;
    let days = values.integer(&registry::SUSPEND_AFTER_DAYS, &deps.limits);
    // The default says nothing: the environment of another function can enable single sign-on.
    let is_chosen = values.is_set(&registry::AUTH_PROVIDER) || deps.overrides.has(&registry::AUTH_PROVIDER);
    if days == 0 || (is_chosen && Mode::of(&values, deps) == Mode::Local) {
        return Ok(0);
    }
    deps.db
        .transaction(async |tx| {
            let suspended =
                store::suspend(tx, days, Mode::of(&values, deps) == Mode::Oidc, SUSPENSIONS_PER_SWEEP)
                    .await?;
            let entries = Vec::from_iter(suspended.iter().map(|(id, email)| {
                let details = json!({ "email": email, "source": "oidc", "suspended_after_days": days });
                entry(Actor::System, Action::UserDisable, *id, details)
            }));
            audit::service::record_all(tx, entries).await?;
            Ok(suspended.len())
        })
        .await
}
