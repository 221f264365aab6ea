//! Finds the connections that lead to a standby, or to a server that has stopped responding.

use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, SimpleQueryMessage};

use super::DbError;

/// How much longer than its `statement_timeout` Postgres gets to respond.
const GRACE: Duration = Duration::from_secs(5);
const SESSION: &str = "
    SELECT current_setting('transaction_read_only'),
           (extract(epoch FROM current_setting('statement_timeout')::interval) * 1000)::bigint";

/// What the connections of one pool have found out.
#[derive(Default)]
pub(super) struct PoolHealth {
    /// The role's `statement_timeout`, which is 0 if it has none.
    timeout_millis: AtomicU64,
    /// When a connection was last dropped. The others probably lead to the same server.
    doubted_at: Mutex<Option<Instant>>,
}

impl PoolHealth {
    /// Whether a connection responds in time, and can write.
    pub(super) async fn check(&self, client: &Client, limit: Duration) -> bool {
        let Ok(Ok(messages)) = tokio::time::timeout(limit, client.simple_query(SESSION)).await else {
            return false;
        };
        messages.iter().any(|message| {
            let SimpleQueryMessage::Row(row) = message else { return false };
            self.timeout_millis.store(row.get(1).and_then(|text| text.parse().ok()).unwrap_or(0), Relaxed);
            row.get(0) == Some("off")
        })
    }

    /// Whether another connection was dropped within this time.
    pub(super) fn is_doubted_within(&self, time: Duration) -> bool {
        self.doubted_at.lock().unwrap_or_else(PoisonError::into_inner).is_some_and(|at| at.elapsed() <= time)
    }
}

/// Watches the statements of one use of a connection.
pub(super) struct Watch {
    pool: Arc<PoolHealth>,
    timeout_millis: AtomicU64,
    /// Statements without a response. One that timed out or was abandoned stays counted.
    unanswered: AtomicU32,
    is_read_only: AtomicBool,
}

impl Watch {
    pub(super) fn new(pool: Arc<PoolHealth>) -> Self {
        let timeout_millis = AtomicU64::new(pool.timeout_millis.load(Relaxed));
        Self { pool, timeout_millis, unanswered: AtomicU32::new(0), is_read_only: AtomicBool::new(false) }
    }

    /// Follows a change of the session's `statement_timeout`.
    pub(super) fn set_timeout(&self, millis: u64) {
        self.timeout_millis.store(millis, Relaxed);
    }

    /// Awaits a statement until its deadline.
    pub(super) async fn run<T>(
        &self,
        statement: impl Future<Output = Result<T, tokio_postgres::Error>>,
    ) -> Result<T, DbError> {
        let limit = match self.timeout_millis.load(Relaxed) {
            0 => Duration::MAX,
            millis => Duration::from_millis(millis) + GRACE,
        };
        self.unanswered.fetch_add(1, Relaxed);
        let result = tokio::time::timeout(limit, statement).await.map_err(|elapsed| {
            tracing::warn!(?limit, "the database did not respond; dropping the connection");
            DbError::Unavailable(elapsed.into())
        })?;
        self.unanswered.fetch_sub(1, Relaxed);
        if result.as_ref().is_err_and(|error| error.code() == Some(&SqlState::READ_ONLY_SQL_TRANSACTION)) {
            tracing::warn!("the database is read-only; dropping the connection");
            self.is_read_only.store(true, Relaxed);
        }
        Ok(result?)
    }

    /// Ends the use. Returns whether the connection may be used again.
    pub(super) fn finish(&self) -> bool {
        let is_usable = self.unanswered.load(Relaxed) == 0 && !self.is_read_only.load(Relaxed);
        if !is_usable {
            *self.pool.doubted_at.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
        }
        is_usable
    }
}
