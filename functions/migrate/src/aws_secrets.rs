//! The owner's login and the root key from Secrets Manager, so that no deployment tool has to see them.

use anyhow::{Context as _, ensure};
use plumbline_core::platform::db::{Db, Query as _};
use plumbline_core::platform::secrets::SecretText;
use plumbline_runtime::{Environment, secrets_manager};
use plumbline_secrets_manager::{Entries, SecretsManager};

use crate::{ROOT_KEY_IDS, scram};

const DATABASE_SECRET: &str = "PLUMBLINE_DATABASE_SECRET_ARN";
const ROOT_KEY_SECRET: &str = "PLUMBLINE_ROOT_KEY_SECRET_ARN";
pub(crate) const ROOT_KEY: &str = "CREDENTIAL_ENCRYPTION_KEY";
const ROOT_KEY_ENTRIES: [&str; 3] = [ROOT_KEY, "CREDENTIAL_ENCRYPTION_KEY_PREVIOUS", ROOT_KEY_IDS];

// Concurrent invocations would generate different keys.
const LOCK: &str = "SELECT pg_advisory_xact_lock(hashtext('plumbline root key'))";
const IS_EMPTY: &str = "SELECT to_regclass('users') IS NULL";

/// Adds the login from a secret that RDS manages and rotates.
pub(crate) async fn with_database_login(environment: &Environment) -> anyhow::Result<Environment> {
    let Some(arn) = environment.find(DATABASE_SECRET) else { return Ok(environment.clone()) };
    ensure!(
        environment.find("DATABASE_URL").is_none(),
        "DATABASE_URL must not be set together with {DATABASE_SECRET}; set PGHOST and PGDATABASE instead"
    );
    let entries = secrets_manager(environment).await?.find(arn).await;
    let entries = entries.with_context(|| format!("cannot read the secret in {DATABASE_SECRET}"))?;
    let entry = |name: &str| {
        let found = entries.as_ref().and_then(|entries| entries.get(name));
        found
            .map(SecretText::expose)
            .with_context(|| format!("the secret in {DATABASE_SECRET} has no {name}"))
    };
    Ok(environment.with("PGUSER", entry("username")?).with("PGPASSWORD", entry("password")?))
}

/// Adds the root keys from their secret.
pub(crate) async fn with_root_key(db: &Db, environment: &Environment) -> anyhow::Result<Environment> {
    let Some(arn) = environment.find(ROOT_KEY_SECRET) else { return Ok(environment.clone()) };
    let entries = ensure_root_key(db, &secrets_manager(environment).await?, arn)
        .await
        .with_context(|| format!("cannot use the secret in {ROOT_KEY_SECRET}"))?;
    Ok(entries.iter().fold(environment.clone(), |environment, (name, value)| environment.with(name, value)))
}

/// Generates a key only for an empty database: any other one already depends on a key.
async fn ensure_root_key(db: &Db, client: &SecretsManager, arn: &str) -> anyhow::Result<Entries> {
    let mut conn = db.conn().await?;
    let tx = conn.begin().await?;
    tx.execute(LOCK, &[]).await?;
    if let Some(entries) = client.find(arn).await? {
        ensure!(
            entries.keys().all(|name| ROOT_KEY_ENTRIES.contains(&name.as_str())),
            "it must contain no entries other than {}",
            ROOT_KEY_ENTRIES.join(", ")
        );
        return Ok(entries);
    }
    let is_empty: bool = tx.query_one(IS_EMPTY, &[]).await?.get(0);
    ensure!(
        is_empty,
        "it has no value, but the database is not empty; store that database's {ROOT_KEY} in it"
    );
    let key = [scram::random_password().expose(), scram::random_password().expose()].concat();
    let entries = Entries::from([(ROOT_KEY.to_owned(), SecretText::new(key))]);
    client.put(arn, &entries).await?;
    tx.commit().await?;
    Ok(entries)
}
