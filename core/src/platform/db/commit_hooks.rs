//! Lets the caller of a use case add statements to that use case's transactions.

use std::sync::Arc;

use futures::future::BoxFuture;

use super::{DbError, Tx};

tokio::task_local! {
    static HOOK: Arc<dyn CommitHook>;
}

pub(crate) trait CommitHook: Send + Sync {
    /// An error rolls the transaction back.
    fn before_commit<'a>(&'a self, tx: &'a Tx<'_>) -> BoxFuture<'a, Result<(), DbError>>;
}

/// Runs `hook` before each commit of `work`.
pub(crate) async fn scope<T>(hook: Arc<dyn CommitHook>, work: impl Future<Output = T>) -> T {
    HOOK.scope(hook, work).await
}

pub(super) async fn run(tx: &Tx<'_>) -> Result<(), DbError> {
    let Ok(hook) = HOOK.try_with(Arc::clone) else { return Ok(()) };
    hook.before_commit(tx).await
}
