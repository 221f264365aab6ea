//! Links between users and forge accounts, which let comments act as users and `not_author` rules recognise authors.

use serde_json::json;

use super::{ForgeIdentity, ForgeLinkCode, NewForgeIdentity, directories};
use crate::Deps;
use crate::delivery::repositories::{Repository, RepositoryError};
use crate::formats::digest::Sha256Digest;
use crate::formats::fields::InvalidField;
use crate::formats::forges::{account_key, host_of_key};
use crate::formats::ids::{BusinessUnitId, ForgeIdentityId, UserId};
use crate::formats::text::is_line;
use crate::platform::access::{AccessError, Actor, Capability, Credential, Ctx, Permission, Role, Scope};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Row, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::targets::forges::Account;

const LOGIN_CHARS_MAX: usize = 100;

macro_rules! columns {
    () => {
        " id, business_unit_id, user_id, host, login, account IS NOT NULL AS is_confirmed, created_at "
    };
}

const REQUEST: &str = concat!(
    "INSERT INTO forge_identities (id, business_unit_id, user_id, host, login, code_hash, code_expires_at)
     VALUES ($1, $2, $3, $4, $5, $6, plumbline_now() + interval '1 hour')
     ON CONFLICT (business_unit_id, user_id, host) DO UPDATE SET login = excluded.login, account = NULL,
         code_hash = excluded.code_hash, code_expires_at = excluded.code_expires_at
     RETURNING",
    columns!()
);
const LIST: &str = concat!(
    "SELECT",
    columns!(),
    "FROM forge_identities
     WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND ($2::uuid IS NULL OR user_id = $2) AND ($3::uuid IS NULL OR id < $3)
     ORDER BY id DESC LIMIT $4"
);
const DELETE: &str = concat!(
    "DELETE FROM forge_identities WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND ($2::uuid IS NULL OR user_id = $2)
     AND id = $3 RETURNING",
    columns!()
);
const IS_TAKEN: &str = "SELECT 1 FROM forge_identities WHERE business_unit_id = $1 AND account = $2";
const CONFIRM: &str = concat!(
    "UPDATE forge_identities SET account = $2, code_hash = NULL, code_expires_at = NULL
     WHERE business_unit_id = $1 AND host = $3 AND lower(login) = lower($4) AND code_hash = $5
       AND code_expires_at > plumbline_now()
     RETURNING (SELECT email FROM users u WHERE u.id = user_id) AS email,",
    columns!()
);
// A posted code is public. If its user was tricked into naming another account, that account could now use it.
const VOID: &str = "
    UPDATE forge_identities SET code_hash = NULL, code_expires_at = NULL
    WHERE business_unit_id = $1 AND code_hash = $2 AND NOT (host = $3 AND lower(login) = lower($4))";
const CALLER: &str = "
    SELECT u.id, u.email, CASE WHEN u.disabled_at IS NOT NULL THEN NULL WHEN u.is_superadmin THEN 'admin' ELSE m.role END AS role,
           plumbline_now() AS now, (SELECT archived_at IS NOT NULL FROM business_units WHERE id = $1) AS is_archived
    FROM forge_identities i JOIN users u ON u.id = i.user_id
    LEFT JOIN memberships m ON m.user_id = u.id AND m.business_unit_id = $1
    WHERE i.business_unit_id = $1 AND i.account = $2";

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
    let row = tx.query_one(REQUEST, &[&id, &unit, &user, &host, &login, &hash(&code)]).await?;
    audit::service::record(&tx, &entry(&row, ctx.actor.clone(), Action::ForgeIdentityRequest)).await?;
    tx.commit().await?;
    Ok(ForgeLinkCode { identity: identity(&row), code })
}

/// The caller's links, or for an admin those of all users, newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<ForgeIdentity>, RepositoryError> {
    let (unit, user) = visible(ctx)?;
    let rows = deps.db.conn().await?.query(LIST, &[&unit, &user, &page.cursor, &(page.limit + 1)]).await?;
    Ok(Page::from_rows(rows.iter().map(identity).collect(), page.limit, |identity| identity.id.0))
}

/// Removes one of the links that [`list`] shows.
pub async fn delete(deps: &Deps, ctx: &Ctx, id: ForgeIdentityId) -> Result<(), RepositoryError> {
    let (unit, user) = visible(ctx)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let row = tx
        .query_opt(DELETE, &[&unit, &user, &id])
        .await?
        .ok_or(RepositoryError::NotFound("forge identity"))?;
    require_in_use(&tx, ctx, row.get("business_unit_id")).await?;
    audit::service::record(&tx, &entry(&row, ctx.actor.clone(), Action::ForgeIdentityUnlink)).await?;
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
    if tx.execute(VOID, &[&unit, &hash(code), &host_of_key(&repository.key), &author.login]).await? > 0 {
        return Ok(Err(
            "That code was not issued for your account, and is now void. Request one with your own login.",
        ));
    }
    // Deleted and imported accounts share such IDs.
    if author.id <= 0 {
        return Ok(Err("This account cannot be linked."));
    }
    if tx.query_opt(IS_TAKEN, &[&unit, &account]).await?.is_some() {
        return Ok(Err("Your account is already linked to a user."));
    }
    let found = tx
        .query_opt(CONFIRM, &[&unit, &account, &host_of_key(&repository.key), &author.login, &hash(code)])
        .await?;
    let linked = found.map(|row| {
        entry(
            &row,
            Actor::User { id: row.get("user_id"), email: row.get("email") },
            Action::ForgeIdentityLink,
        )
    });
    Ok(linked.ok_or("That code has expired, or was not issued for your account in this business unit."))
}

/// The user that an account's comments act as, with their current role, or the reply.
pub(super) async fn caller(
    query: &impl Query,
    repository: &Repository,
    author: &Account,
) -> Result<Result<Ctx, String>, DbError> {
    let unit = repository.business_unit_id;
    let Some(row) = query.query_opt(CALLER, &[&unit, &account_key(&repository.key, author.id)]).await? else {
        let slug = business_units::service::find_slug(query, unit).await?.unwrap_or_default();
        return Ok(Err(format!(
            "Your account is not linked to a Plumbline user. Run `plumb forge link {} {} --business-unit {slug}`, or \
             choose Link account on your account page in the console, and post the comment that you get here.",
            directories::argument(host_of_key(&repository.key), "HOST"),
            directories::argument(&author.login, "LOGIN"),
        )));
    };
    let Some(role) = row.get::<_, Option<&str>>("role").and_then(Role::parse) else {
        return Ok(Err("Your Plumbline user is not an active member of this business unit.".into()));
    };
    Ok(Ok(Ctx {
        actor: Actor::User { id: row.get("id"), email: row.get("email") },
        // A comment can do no more than a key with this capability: no administration and no break-glass.
        credential: Credential::Key { capability: Capability::Apply, workspaces: None },
        scope: Scope::One(unit),
        unit_archived: row.get("is_archived"),
        role,
        is_superadmin: false,
        traceparent: None,
        now: row.get("now"),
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

fn identity(row: &Row) -> ForgeIdentity {
    ForgeIdentity {
        id: row.get("id"),
        user_id: row.get("user_id"),
        host: row.get("host"),
        login: row.get("login"),
        is_confirmed: row.get("is_confirmed"),
        created_at: row.get("created_at"),
    }
}

fn entry(row: &Row, actor: Actor, action: Action) -> Entry {
    let identity = identity(row);
    let details = json!({ "user_id": identity.user_id, "host": identity.host, "login": identity.login });
    Entry::new(Some(row.get("business_unit_id")), actor, action, "forge_identity", identity.id, details)
}
