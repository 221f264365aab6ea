//! Whether this server can do what a run needs.

use std::time::Duration;

use super::{readiness_store as store, stored_objects};
use crate::Deps;
use crate::platform::db::{DbError, pending_migrations};

/// Of each check. A connection that does not respond in this time is dropped.
const TIMEOUT: Duration = Duration::from_secs(3);
/// No object has this key. Its prefix is one that the API may read.
const ABSENT_KEY: &str = "states/readiness";

/// Why the server is not ready. The text is for unauthenticated callers.
#[derive(Debug, thiserror::Error)]
pub enum NotReady {
    /// It is unreachable, read-only or too slow.
    #[error("The database does not accept writes.")]
    Database(#[from] DbError),
    /// `migrate` has not run.
    #[error("Database migrations are pending. Retry after they have been applied.")]
    Migrations,
    /// It is unreachable, or refuses the server.
    #[error("The object store cannot be read.")]
    ObjectStore,
    /// It is another store, such as an empty volume.
    #[error("The object store lacks the states.")]
    States,
}

/// Writes to the database.
#[plumbline_macros::boxed]
pub async fn check_database(deps: &Deps) -> Result<(), NotReady> {
    let check = async {
        let conn = deps.db.conn().await?;
        if !pending_migrations(&conn).await?.is_empty() {
            return Err(NotReady::Migrations);
        }
        Ok(store::touch(&conn).await?)
    };
    tokio::time::timeout(TIMEOUT, check).await.map_err(|elapsed| DbError::Unavailable(elapsed.into()))?
}

/// Reads a state, or looks up an absent object if there is none.
#[plumbline_macros::boxed]
pub async fn check_object_store(deps: &Deps) -> Result<(), NotReady> {
    let keys = super::store::sample_states(&deps.db.conn().await?).await?;
    let has_none = async {
        if keys.is_empty() {
            deps.blobs.size(ABSENT_KEY).await?;
        }
        stored_objects::has_none(deps, &keys).await
    };
    let cause = match tokio::time::timeout(TIMEOUT, has_none).await {
        Ok(Ok(has_none)) => return if has_none { Err(NotReady::States) } else { Ok(()) },
        Ok(Err(error)) => error.to_string(),
        Err(elapsed) => elapsed.to_string(),
    };
    tracing::warn!(cause, "the object store failed the readiness check");
    Err(NotReady::ObjectStore)
}
