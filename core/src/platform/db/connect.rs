//! The pool. One connection per Lambda environment by default; more for the emulator.

use std::sync::Arc;
use std::time::Duration;

use deadpool_postgres::{
    Hook, HookError, Manager, ManagerConfig, Pool, PoolError, QueueMode, RecyclingMethod,
};
use futures::future::BoxFuture;
use tokio_postgres::config::TargetSessionAttrs;
use tokio_postgres::{Config, NoTls};

use super::health::{PoolHealth, Watch};
use super::holders::Holders;
use super::{Conn, DbError, Tx};

/// How statements are sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PgMode {
    /// Prepared statements, cached per connection.
    Direct,
    /// Unnamed statements only: a transaction pooler may hand each transaction another server connection.
    Pooled,
}

/// How to reach the database.
#[derive(Clone)]
pub struct Connect {
    /// A libpq URL, with `connect_timeout` in seconds if the default is too short. It may hold a password.
    pub url: String,
    /// Connections at most.
    pub pool_size: usize,
    /// How statements are sent.
    pub mode: PgMode,
}

impl std::fmt::Debug for Connect {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Connect")
            .field("pool_size", &self.pool_size)
            .field("mode", &self.mode)
            .finish_non_exhaustive()
    }
}

/// How long a connection may have been idle before it is asked whether it lives: a frozen function cannot notice
/// that its peer closed the connection.
const IDLE_BEFORE_CHECK: Duration = Duration::from_secs(20);
const CHECK_TIMEOUT: Duration = Duration::from_millis(250);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
pub(super) const WAIT_TIMEOUT: Duration = Duration::from_secs(10);

/// A pool of connections to one database. Cheap to clone.
#[derive(Clone)]
pub struct Db {
    pool: Pool,
    mode: PgMode,
    health: Arc<PoolHealth>,
    /// Set only in tests.
    pub(super) holders: Option<Arc<Holders>>,
}

impl std::fmt::Debug for Db {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Db").field("mode", &self.mode).finish_non_exhaustive()
    }
}

impl Db {
    /// A pool that connects when first used, without TLS: for loopback and unix sockets.
    pub fn new(connect: &Connect) -> Result<Self, DbError> {
        Self::with_tls(connect, NoTls)
    }

    /// A pool whose connections use the given TLS connector.
    pub fn with_tls<T>(connect: &Connect, tls: T) -> Result<Self, DbError>
    where
        T: tokio_postgres::tls::MakeTlsConnect<tokio_postgres::Socket> + Clone + Sync + Send + 'static,
        T::Stream: Sync + Send,
        T::TlsConnect: Sync + Send,
        <T::TlsConnect as tokio_postgres::tls::TlsConnect<tokio_postgres::Socket>>::Future: Send,
    {
        Self::build(connect, tls, IDLE_BEFORE_CHECK)
    }

    pub(super) fn build<T>(connect: &Connect, tls: T, idle_before_check: Duration) -> Result<Self, DbError>
    where
        T: tokio_postgres::tls::MakeTlsConnect<tokio_postgres::Socket> + Clone + Sync + Send + 'static,
        T::Stream: Sync + Send,
        T::TlsConnect: Sync + Send,
        <T::TlsConnect as tokio_postgres::tls::TlsConnect<tokio_postgres::Socket>>::Future: Send,
    {
        let mut config: Config = connect.url.parse()?;
        let connect_timeout = config.get_connect_timeout().copied().unwrap_or(CONNECT_TIMEOUT);
        config
            .connect_timeout(connect_timeout)
            .target_session_attrs(TargetSessionAttrs::ReadWrite)
            .keepalives(true)
            .tcp_user_timeout(Duration::from_secs(5))
            .application_name("plumbline");
        let manager_config = ManagerConfig { recycling_method: RecyclingMethod::Fast };
        let health = Arc::new(PoolHealth::default());
        let pool = Pool::builder(Manager::from_config(config, tls, manager_config))
            .max_size(connect.pool_size)
            // Each connection prepares and plans every statement for itself, so the last one used is the fastest.
            .queue_mode(QueueMode::Lifo)
            .runtime(deadpool_postgres::Runtime::Tokio1)
            .wait_timeout(Some(WAIT_TIMEOUT))
            .create_timeout(Some(connect_timeout * 2))
            .post_create(checking(&health, Duration::ZERO, connect_timeout))
            .pre_recycle(checking(&health, idle_before_check, CHECK_TIMEOUT))
            .build()
            .map_err(|error| DbError::Unavailable(error.into()))?;
        Ok(Self { pool, mode: connect.mode, health, holders: Holders::if_checked() })
    }

    /// How statements are sent.
    pub fn mode(&self) -> PgMode {
        self.mode
    }

    /// A connection; it goes back to the pool when dropped.
    pub async fn conn(&self) -> Result<Conn, DbError> {
        self.conn_boxed().await
    }

    fn conn_boxed(&self) -> BoxFuture<'_, Result<Conn, DbError>> {
        // The error's own message is for API clients, and omits causes such as a wrong password or an unknown CA.
        let log_cause = |error: &PoolError| {
            if let PoolError::Backend(error) = error {
                let cause = plumbline_http::root_cause(error);
                let remedy = cause.contains("UnknownIssuer").then_some("set the CA file in PGSSLROOTCERT");
                tracing::warn!(cause, remedy, "cannot connect to the database");
            }
        };
        Box::pin(async move {
            let _permit = match &self.holders {
                Some(holders) => Some(Box::pin(holders.admit(&self.pool)).await?),
                None => None,
            };
            let client = Some(self.pool.get().await.inspect_err(log_cause)?);
            Ok(Conn { client, mode: self.mode, watch: Watch::new(Arc::clone(&self.health)), _permit })
        })
    }

    /// Runs `work` in one transaction and commits if it returns `Ok`. Anything else rolls back.
    pub async fn transaction<T, E, F>(&self, work: F) -> Result<T, E>
    where
        E: From<DbError>,
        F: AsyncFnOnce(&Tx<'_>) -> Result<T, E>,
    {
        let mut conn = self.conn().await?;
        let tx = conn.begin().await?;
        let value = work(&tx).await?;
        tx.commit().await?;
        Ok(value)
    }

    /// Closes idle connections and refuses new ones: used when a process ends.
    pub fn close(&self) {
        self.pool.close();
    }
}

/// Checks a connection that has been idle for this long, or since another one failed.
fn checking(health: &Arc<PoolHealth>, idle: Duration, limit: Duration) -> Hook {
    let health = Arc::clone(health);
    Hook::async_fn(move |client, metrics| {
        let health = Arc::clone(&health);
        Box::pin(async move {
            let is_due = metrics.last_used() >= idle || health.is_doubted_within(metrics.last_used());
            if is_due && !health.check(client, limit).await {
                return Err(HookError::message("the database is read-only, or does not respond"));
            }
            Ok(())
        })
    })
}
