//! The functions' Postgres roles. Roles belong to a whole server, so each installation on it needs its own prefix.
//!
//! The prefix is a setting and not derived from the database's name, because a restore under another name would then change
//! the roles.

use anyhow::{Context as _, ensure};
use plumbline_core::platform::db::{Db, DbError, Query as _, Tx};
use plumbline_runtime::{Environment, Function, ROLE_PREFIX, RolePrefix, database_from};

use crate::scram;

/// The password of every role, for an installation in which one process runs all functions.
pub const ROLES_PASSWORD: &str = "PLUMBLINE_ROLES_PASSWORD";
const PASSWORD_CHARS_MIN: usize = 16;

/// The value of [`ROLES_PASSWORD`], if it is set.
pub(crate) fn shared_password(environment: &Environment) -> anyhow::Result<Option<&str>> {
    let password = environment.find(ROLES_PASSWORD);
    ensure!(
        password.is_none_or(|password| password.is_ascii() && password.len() >= PASSWORD_CHARS_MIN),
        "{ROLES_PASSWORD} is invalid: must be at least {PASSWORD_CHARS_MIN} ASCII characters"
    );
    Ok(password)
}

const DATABASES_GRANTING: &str = "
    SELECT DISTINCT d.datname::text, d.datname = current_database()
    FROM pg_shdepend s JOIN pg_roles r ON r.oid = s.refobjid JOIN pg_database d ON d.oid = s.dbid
    WHERE s.refclassid = 'pg_authid'::regclass AND s.deptype = 'a' AND r.rolname = $1::text ORDER BY 1";

/// Refuses to go on if setting the passwords would lock another database's installation out. Without a shared password,
/// new ones are generated only for a database that is new to the roles.
pub(crate) async fn require_own(
    db: &Db,
    environment: &Environment,
    prefix: RolePrefix<'_>,
    shared_password: Option<&str>,
) -> anyhow::Result<()> {
    let role = prefix.role(Function::Api);
    let rows = db.conn().await?.query(DATABASES_GRANTING, &[&role]).await?;
    let (own, others): (Vec<_>, Vec<_>) = rows.iter().partition(|row| row.get::<_, bool>(1));
    let Some(other) = others.first().map(|row| row.get::<_, &str>(0)) else { return Ok(()) };
    // A backup can be restored beside its original, with the same password.
    let keeps_password = match shared_password {
        Some(password) => can_log_in(environment, &role, password).await,
        None => !own.is_empty(),
    };
    ensure!(
        keeps_password,
        "the role {role} belongs to the installation in the database {other}, which a new password would lock out; set \
         {ROLE_PREFIX} for this installation, or drop that database"
    );
    Ok(())
}

async fn can_log_in(environment: &Environment, role: &str, password: &str) -> bool {
    let login = environment.with("DATABASE_URL", "").with("PGUSER", role).with("PGPASSWORD", password);
    let Ok(db) = database_from(&login) else { return false };
    db.conn().await.is_ok()
}

const PREFIXES_IN_USE: &str = "
    WITH granted AS (
        SELECT pg_get_userbyid(acl.grantee)::text AS name
        FROM pg_class c, aclexplode(c.relacl) AS acl WHERE c.oid = 'installation'::regclass)
    SELECT substring(name FROM '^(.+)_webhooks$') FROM granted WHERE name ~ '.+_webhooks$'
    INTERSECT SELECT substring(name FROM '^(.+)_reconciler$') FROM granted";
const REVOKE: &str = "
    REVOKE ALL ON ALL TABLES IN SCHEMA public FROM ROLE_NAME;
    REVOKE ALL ON ALL SEQUENCES IN SCHEMA public FROM ROLE_NAME;
    REVOKE ALL ON ALL FUNCTIONS IN SCHEMA public FROM ROLE_NAME;
    REVOKE ALL ON SCHEMA public FROM ROLE_NAME";

/// Closes the database to the roles of an earlier prefix, or of the installation that it was copied from.
pub(crate) async fn revoke_others(tx: &Tx<'_>, own: RolePrefix<'_>) -> Result<(), DbError> {
    for row in tx.query(PREFIXES_IN_USE, &[]).await? {
        if let Some(other) = RolePrefix::parse(row.get(0)).filter(|prefix| *prefix != own) {
            let roles = Function::ALL.map(|function| other.role(function)).join(", ");
            tx.batch(&REVOKE.replace("ROLE_NAME", &roles)).await?;
        }
    }
    Ok(())
}

pub(crate) async fn set_shared_password(
    db: &Db,
    prefix: RolePrefix<'_>,
    password: &str,
) -> anyhow::Result<()> {
    let mut conn = db.conn().await?;
    let tx = conn.begin().await?;
    for function in Function::ALL {
        let role = prefix.role(function);
        set_password(&tx, &role, password, &role).await?;
    }
    Ok(tx.commit().await?)
}

/// `scope` determines the salt; see [`scram::verifier`].
pub(crate) async fn set_password(tx: &Tx<'_>, role: &str, password: &str, scope: &str) -> anyhow::Result<()> {
    // ALTER ROLE takes no parameters.
    tx.batch(&["ALTER ROLE ", role, " PASSWORD '", &scram::verifier(password, scope), "'"].concat())
        .await
        .with_context(|| format!("cannot set the password of the role {role}"))
}
