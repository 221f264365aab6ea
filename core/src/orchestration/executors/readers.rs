//! The run password: what a run's terraform reads the shared outputs of other workspaces with, and nothing else.
//!
//! It is not the run's token: untrusted code holds it. It works while the attempt's lease is live, for reading, through
//! `tfstate`, and only its SHA-256 is stored.

use super::service::hash;
use super::{ExecutorError, service, store};
use crate::Deps;
use crate::formats::ids::ExecutorId;
pub use crate::platform::attempts::RunReader;
use crate::platform::db::{DbError, Query};

/// What every run password begins with.
pub const RUN_PASSWORD_PREFIX: &str = "plw_";

/// The password that a trade hands out; the same for the same nonce.
pub(super) fn password(
    deps: &Deps,
    executor: ExecutorId,
    nonce: &str,
    epoch: i32,
) -> Result<String, ExecutorError> {
    let derived = service::derive(deps, &["run password", &executor.to_string(), nonce, &epoch.to_string()])?;
    Ok([RUN_PASSWORD_PREFIX, &derived].concat())
}

/// The attempt behind a run password; `None` once its lease is lost, has run out or is to end.
pub async fn find(query: &impl Query, password: &str) -> Result<Option<RunReader>, DbError> {
    store::find_reader(query, &hash(password)).await
}
