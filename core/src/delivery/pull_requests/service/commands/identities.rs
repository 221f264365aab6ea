//! Links between users and forge accounts, which let comments act as users and `not_author` rules recognise authors.

use serde_json::json;

use crate::Deps;
use crate::delivery::pull_requests::model::{ForgeIdentity, ForgeLinkCode, NewForgeIdentity};
use crate::delivery::pull_requests::{directories, store};
use crate::delivery::repositories::{Repository, RepositoryError};
use crate::formats::digest::Sha256Digest;
use crate::formats::fields::InvalidField;
use crate::formats::forges::{account_key, host_of_key};
use crate::formats::ids::{BusinessUnitId, ForgeIdentityId, UserId};
use crate::formats::text::is_line;
use crate::platform::access::{AccessError, Actor, Capability, Credential, Ctx, Permission, Scope};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::targets::forges::Account;

const LOGIN_CHARS_MAX: usize = 100;

/// Starts linking the caller to an account, in place of their link on that host. The code is not stored.
#[plumbline_macros::boxed]
pub async fn request(
    deps: &Deps,
    ctx: &Ctx,
    new: &NewForgeIdentity,
) -> Result<ForgeLinkCode, RepositoryError> {
    ctx.require(Permission::Read)?;
    ctx.require_session()?;
    let (unit, user) = (ctx.unit()?, ctx.person()?);
    // Repository keys have no port.
    let url = url::Url::parse(&format!("https://{}", new.host)).ok().filter(|url| url.path() == "/");
    let host = url
        .as_ref()
        .and_then(url::Url::host_str)
        .filter(|host| host.len() <= 253)
        .map(|host| host.trim_matches(['[', ']']));
    let host = host.ok_or_else(|| InvalidField::new("host", "must be a host name such as github.com"))?;
    let login = new.login.trim_start_matches('@');
    if !is_line(login, LOGIN_CHARS_MAX) {
        return Err(InvalidField::new("login", "must be 1 to 100 characters").into());
    }
    let code = hex::encode(rand::random::<[u8; 12]>());
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    require_in_use(&tx, ctx, unit).await?;
    let id: ForgeIdentityId = deps.ids.mint();
    let identity = store::identities::request(&tx, id, unit, user, (host, login), hash(&code)).await?;
    audit::service::record(&tx, &entry(unit, &identity, ctx.actor.clone(), Action::ForgeIdentityRequest))
        .await?;
    tx.commit().await?;
    Ok(ForgeLinkCode { identity, code })
}

/// The caller's links, or for an admin those of all users, newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<ForgeIdentity>, RepositoryError> {
    let (unit, user) = visible(ctx)?;
    let rows = store::identities::list(&deps.db.conn().await?, unit, user, page).await?;
    Ok(Page::from_rows(rows, page.limit, |identity| identity.id.0))
}

/// Removes one of the links that [`list`] shows.
pub async fn delete(deps: &Deps, ctx: &Ctx, id: ForgeIdentityId) -> Result<(), RepositoryError> {
    let (unit, user) = visible(ctx)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (unit, identity) = store::identities::delete(&tx, unit, user, id)
        .await?
        .ok_or(RepositoryError::NotFound("forge identity"))?;
    require_in_use(&tx, ctx, unit).await?;
    audit::service::record(&tx, &entry(unit, &identity, ctx.actor.clone(), Action::ForgeIdentityUnlink))
        .await?;
    Ok(tx.commit().await?)
}

/// Completes a link with the code that an account posted. Returns the audit entry to write, or the reply.
pub(super) async fn confirm(
    tx: &Tx<'_>,
    repository: &Repository,
    author: &Account,
    code: &str,
) -> Result<Result<Entry, &'static str>, DbError> {
    let (unit, account) = (repository.business_unit_id, account_key(&repository.key, author.id));
    let host = host_of_key(&repository.key);
    if store::identities::void_foreign_code(tx, unit, hash(code), host, &author.login).await? {
        return Ok(Err(
            "That code was not issued for your account, and is now void. Request one with your own login.",
        ));
    }
    // Deleted and imported accounts share such IDs.
    if author.id <= 0 {
        return Ok(Err("This account cannot be linked."));
    }
    if store::identities::is_taken(tx, unit, &account).await? {
        return Ok(Err("Your account is already linked to a user."));
    }
    let found = store::identities::confirm(tx, unit, &account, host, &author.login, hash(code)).await?;
    let linked = found.map(|(actor, identity)| entry(unit, &identity, actor, Action::ForgeIdentityLink));
    Ok(linked.ok_or("That code has expired, or was not issued for your account in this business unit."))
}

/// The user that an account's comments act as, with their current role, or the reply.
pub(super) async fn caller(
    query: &impl Query,
    repository: &Repository,
    author: &Account,
) -> Result<Result<Ctx, String>, DbError> {
    let unit = repository.business_unit_id;
    let account = account_key(&repository.key, author.id);
    let Some(user) = store::identities::find_user(query, unit, &account).await? else {
        let slug = business_units::service::find_slug(query, unit).await?.unwrap_or_default();
        return Ok(Err(format!(
            "Your account is not linked to a Plumbline user. Run `plumb git-host link {} {} --business-unit {slug}`, or \
             choose Link account on your account page in the console, and post the comment that you get here.",
            directories::argument(host_of_key(&repository.key), "HOST"),
            directories::argument(&author.login, "LOGIN"),
        )));
    };
    let Some(role) = user.role else {
        return Ok(Err("Your Plumbline user is not an active member of this business unit.".into()));
    };
    Ok(Ok(Ctx {
        actor: user.actor,
        // A comment can do no more than a key with this capability: no administration and no break-glass.
        credential: Credential::Key { capability: Capability::Apply, workspaces: None },
        scope: Scope::One(unit),
        unit_archived: user.is_unit_archived,
        role,
        is_superadmin: false,
        traceparent: None,
        now: user.now,
    }))
}

// `Permission::Read`, which is enough to edit links, is also granted in an archived business unit.
async fn require_in_use(tx: &Tx<'_>, ctx: &Ctx, unit: BusinessUnitId) -> Result<(), RepositoryError> {
    if ctx.unit_archived {
        return Err(AccessError::UnitArchived.into());
    }
    business_units::service::require_in_use(tx, ctx, unit).await
}

fn visible(ctx: &Ctx) -> Result<(Option<BusinessUnitId>, Option<UserId>), RepositoryError> {
    ctx.require(Permission::Read)?;
    ctx.require_session()?;
    let is_admin = ctx.require(Permission::AdministerUsers).is_ok();
    Ok((ctx.scope.unit(), if is_admin { None } else { Some(ctx.person()?) }))
}

fn hash(code: &str) -> Vec<u8> {
    Sha256Digest::of(code.as_bytes()).0.to_vec()
}

fn entry(unit: BusinessUnitId, identity: &ForgeIdentity, actor: Actor, action: Action) -> Entry {
    let details = json!({ "user_id": identity.user_id, "host": identity.host, "login": identity.login });
    Entry::new(Some(unit), actor, action, "forge_identity", identity.id, details)
}
