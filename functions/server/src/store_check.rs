//! Keeps a server from starting with an object store or a root key that does not belong to its database.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use plumbline_core::Deps;
use plumbline_core::orchestration::stored_objects;
use plumbline_core::platform::db;
use plumbline_migrate::{has_other_root_keys, needed_root_keys};
use plumbline_runtime::Environment;

use crate::{copy, directory};

const ALLOW_EMPTY: &str = "PLUMBLINE_ALLOW_EMPTY_STORE";
const TIMEOUT: Duration = Duration::from_secs(20);

pub(crate) struct StoreCheck {
    deps: Deps,
    /// With the role that can read every encrypted column.
    rekey_db: db::Db,
    /// `None` for a bucket.
    root: Option<PathBuf>,
    is_empty_allowed: bool,
}

impl StoreCheck {
    pub(crate) fn new(environment: &Environment, deps: Deps, rekey_db: db::Db) -> anyhow::Result<Self> {
        let is_empty_allowed = environment.find(ALLOW_EMPTY).map_or(Ok(false), str::parse);
        let is_empty_allowed = is_empty_allowed
            .ok()
            .with_context(|| format!("{ALLOW_EMPTY} is invalid: must be true or false"))?;
        Ok(Self { deps, rekey_db, root: directory::root(environment), is_empty_allowed })
    }

    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        ensure!(
            !self.root.as_ref().is_some_and(|root| root.join(copy::UNFINISHED).exists()),
            "the copy into PLUMBLINE_BLOBS has not finished: run copy-objects again"
        );
        db::invocation(async { tokio::try_join!(self.check_root_key(), self.check_objects()).map(drop) })
            .await
    }

    /// Fails if a database that was down at startup turns out to have another root key.
    pub(crate) async fn confirm_root_key(&self) -> anyhow::Result<()> {
        while !self.check_root_key().await? {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        Ok(())
    }

    /// Returns whether the database answered.
    async fn check_root_key(&self) -> anyhow::Result<bool> {
        let key_ids = Vec::from_iter(self.deps.keys.key_ids());
        let answer = tokio::time::timeout(TIMEOUT, has_other_root_keys(&self.deps.db, &key_ids)).await;
        let Ok(Ok(has_others)) = answer else { return Ok(false) };
        ensure!(
            !has_others,
            "CREDENTIAL_ENCRYPTION_KEY is not the root key of this database. Set the key that `migrate` was given, \
             or run `migrate` after a rotation"
        );
        let answer = tokio::time::timeout(TIMEOUT, needed_root_keys(&self.rekey_db, &key_ids)).await;
        let Ok(Ok(needed)) = answer else { return Ok(false) };
        ensure!(
            needed.is_empty(),
            "stored values are encrypted with the root key {}. Keep it in CREDENTIAL_ENCRYPTION_KEY_PREVIOUS until `plumb \
             admin rekey` is done",
            needed.join(", ")
        );
        Ok(true)
    }

    async fn check_objects(&self) -> anyhow::Result<()> {
        if self.is_empty_allowed {
            return Ok(());
        }
        let sampled = tokio::time::timeout(TIMEOUT, stored_objects::are_missing(&self.deps)).await;
        let reason = match sampled {
            Ok(Ok(false)) => return Ok(()),
            Ok(Ok(true)) => bail!(
                "the database refers to states or other objects that are not in PLUMBLINE_BLOBS. Set it to the previous \
                 store, copy that store with copy-objects, or restore a backup. If the objects are lost for good, set \
                 {ALLOW_EMPTY}=true"
            ),
            Ok(Err(error)) => error.to_string(),
            Err(_) => "the check timed out".to_owned(),
        };
        // Otherwise the server starts, so that it recovers automatically from an outage of the database.
        ensure!(
            !self.root.as_deref().is_some_and(is_empty),
            "PLUMBLINE_BLOBS is empty, and the database cannot confirm that it should be: {reason}"
        );
        tracing::warn!(%reason, "could not check that the object store belongs to the database");
        Ok(())
    }
}

fn is_empty(root: &Path) -> bool {
    let mut entries = std::fs::read_dir(root).into_iter().flatten().flatten();
    entries.all(|entry| entry.file_name().to_string_lossy().starts_with('~'))
}
