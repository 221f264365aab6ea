//! Gives each function its database login and its derived keys, in its own secret.
//!
//! A password is generated once and then read back from the secret. It does not depend on the root key, so a rotation
//! locks no running function out. The secret is written before the role, so the next invocation completes a failed one.

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use plumbline_core::platform::db::{Db, Query as _};
use plumbline_core::platform::secrets::{Domain, Keyring, SecretText};
use plumbline_runtime::{Environment, Function, RolePrefix};
use plumbline_secrets_manager::{Entries, SecretsManager};

use crate::{roles, scram};

pub(crate) const FUNCTION_SECRETS: &str = "PLUMBLINE_FUNCTION_SECRETS";
const USER: &str = "PGUSER";
const PASSWORD: &str = "PGPASSWORD";

// Concurrent invocations would generate different passwords. Only another invocation ever waits for this lock.
const LOCK: &str = "SELECT pg_advisory_xact_lock(hashtext('plumbline function secrets'))";

/// The secrets to write, and the keys to distribute.
pub(crate) struct FunctionSecrets {
    arns: BTreeMap<Function, String>,
    keys: Keyring,
    has_directory_store: bool,
}

impl FunctionSecrets {
    /// `None` if the deployment distributes logins and keys itself.
    pub(crate) fn from_environment(environment: &Environment) -> anyhow::Result<Option<Self>> {
        let Some(text) = environment.find(FUNCTION_SECRETS) else { return Ok(None) };
        let names = Function::ALL.map(Function::as_str).join(", ");
        let arns = parse(text).with_context(|| {
            format!("{FUNCTION_SECRETS} is invalid: must be a JSON object from function names ({names}) to secret ARNs")
        })?;
        let keys = plumbline_runtime::root_keyring(environment)?;
        let has_directory_store =
            environment.find("PLUMBLINE_BLOBS").is_some_and(|url| url.starts_with("file://"));
        Ok(Some(Self { arns, keys, has_directory_store }))
    }

    /// Updates the secrets and the roles' passwords. Returns the functions whose secret changed.
    pub(crate) async fn write(
        &self,
        db: &Db,
        prefix: RolePrefix<'_>,
        client: &SecretsManager,
    ) -> anyhow::Result<Vec<&'static str>> {
        let mut conn = db.conn().await?;
        let tx = conn.begin().await?;
        tx.execute(LOCK, &[]).await?;
        let mut updated = Vec::new();
        for (&function, arn) in &self.arns {
            let (name, role) = (function.as_str(), prefix.role(function));
            let failure = || format!("cannot update the secret of {name} in {FUNCTION_SECRETS}");
            let current = client.find(arn).await.with_context(failure)?.unwrap_or_default();
            let password = password_of(function, &current).with_context(failure)?;
            let wanted = self.entries(function, &role, &current, &password);
            if wanted != current {
                client.put(arn, &wanted).await.with_context(failure)?;
                updated.push(name);
            }
            // Also for an unchanged secret: the database may be new or restored.
            roles::set_password(&tx, &role, &password, arn).await?;
        }
        tx.commit().await?;
        Ok(updated)
    }

    /// The current entries with the function's login, and with exactly its keys.
    fn entries(&self, function: Function, role: &str, current: &Entries, password: &SecretText) -> Entries {
        let mut entries = current.clone();
        entries.retain(|name, _| {
            !matches!(name.split_once("_KEY_"), Some(("PLUMBLINE" | "PLUMBLINE_PREVIOUS", _)))
        });
        let mut keys = function.keys(&self.keys).export();
        if self.has_directory_store {
            keys.extend(self.keys.only(&[Domain::Blobs]).export());
        }
        entries.extend(keys.into_iter().map(|(name, key)| (name, SecretText::new(key))));
        entries.insert(USER.into(), SecretText::new(role));
        entries.insert(PASSWORD.into(), password.clone());
        entries
    }
}

fn parse(text: &str) -> Option<BTreeMap<Function, String>> {
    let arns: BTreeMap<String, String> = serde_json::from_str(text).ok()?;
    let function = |name: &str| Function::ALL.into_iter().find(|function| function.as_str() == name);
    arns.into_iter().map(|(name, arn)| Some((function(&name)?, arn))).collect()
}

/// The password in the secret, or a new one. Rejects the secret of another function, or of `migrate` itself.
fn password_of(function: Function, current: &Entries) -> anyhow::Result<SecretText> {
    let is_own = |user: &str| user.rsplit_once('_').is_some_and(|(_, name)| name == function.as_str());
    ensure!(
        current.get(USER).is_none_or(|user| is_own(user.expose()))
            && !current.contains_key("DATABASE_URL")
            && !current.contains_key("CREDENTIAL_ENCRYPTION_KEY"),
        "it contains another database login or the root key; give each function its own secret"
    );
    let stored = current.get(PASSWORD).filter(|password| !password.is_empty());
    let password = stored.cloned().unwrap_or_else(scram::random_password);
    ensure!(password.is_ascii(), "its {PASSWORD} must contain only ASCII characters");
    Ok(password)
}
