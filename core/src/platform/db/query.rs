//! Running statements. Stores take `&impl Query`, so the same function serves a connection and a transaction.

use std::future::Future;

use futures::future::BoxFuture;
use tokio_postgres::Row;
use tokio_postgres::types::{ToSql, Type};

use super::health::Watch;
use super::{DbError, Param, PgMode};

/// Hides the driver's deeply nested futures. Otherwise the compiler analyzes them again for every statement of every
/// use case. Only a function that is not `async` hides them from its callers.
type Boxed<'f, T> = BoxFuture<'f, Result<T, DbError>>;

/// Something that statements can be sent to.
pub trait Query: Sync {
    /// All rows.
    fn query(
        &self,
        sql: &str,
        params: &[&dyn Param],
    ) -> impl Future<Output = Result<Vec<Row>, DbError>> + Send;

    /// How many rows were touched.
    fn execute(&self, sql: &str, params: &[&dyn Param]) -> impl Future<Output = Result<u64, DbError>> + Send;

    /// The first row, if there is one.
    fn query_opt(
        &self,
        sql: &str,
        params: &[&dyn Param],
    ) -> impl Future<Output = Result<Option<Row>, DbError>> + Send {
        async move { Ok(self.query(sql, params).await?.into_iter().next()) }
    }

    /// The only row of a statement that always gives one.
    fn query_one(
        &self,
        sql: &str,
        params: &[&dyn Param],
    ) -> impl Future<Output = Result<Row, DbError>> + Send {
        async move { self.query_opt(sql, params).await?.ok_or_else(no_rows) }
    }
}

/// A connection outside a transaction: each statement commits by itself.
pub struct Conn {
    /// `None` only while it is dropped.
    pub(super) client: Option<deadpool_postgres::Object>,
    pub(super) mode: PgMode,
    pub(super) watch: Watch,
    pub(super) _permit: Option<tokio::sync::OwnedSemaphorePermit>,
}

/// A transaction. Rolled back when dropped without `commit`.
pub struct Tx<'a> {
    tx: deadpool_postgres::Transaction<'a>,
    mode: PgMode,
    watch: &'a Watch,
}

impl Drop for Conn {
    fn drop(&mut self) {
        if let Some(unusable) = self.client.take_if(|_| !self.watch.finish()) {
            drop(deadpool_postgres::Object::take(unusable));
        }
    }
}

impl Conn {
    fn client(&self) -> &deadpool_postgres::Object {
        self.client.as_ref().expect("it is not dropped")
    }

    /// Begins a transaction.
    pub async fn begin(&mut self) -> Result<Tx<'_>, DbError> {
        self.begin_boxed().await
    }

    fn begin_boxed(&mut self) -> Boxed<'_, Tx<'_>> {
        let (client, watch) = (self.client.as_mut().expect("it is not dropped"), &self.watch);
        let mode = self.mode;
        Box::pin(async move { Ok(Tx { tx: watch.run(client.transaction()).await?, mode, watch }) })
    }

    /// All rows of a statement that is planned for its values each time. A prepared statement soon gets a generic plan,
    /// which cannot use an index for `$1 IS NULL OR column = $1`.
    pub(crate) fn query_unprepared<'f>(
        &'f self,
        sql: &'f str,
        params: &'f [&'f dyn Param],
    ) -> Boxed<'f, Vec<Row>> {
        Box::pin(async move { self.watch.run(self.client().query_typed(sql, &typed(params))).await })
    }

    /// Several statements without parameters: migrations and tests only.
    pub async fn batch(&self, sql: &str) -> Result<(), DbError> {
        Ok(self.client().batch_execute(sql).await?)
    }
}

impl<'a> Tx<'a> {
    fn client(&self) -> &deadpool_postgres::Transaction<'a> {
        &self.tx
    }

    /// Replaces the role's time limit for the remaining statements.
    pub(crate) async fn set_timeout(&self, seconds: u64) -> Result<(), DbError> {
        self.watch.set_timeout(seconds * 1000);
        self.execute("SELECT set_config('statement_timeout', $1, true)", &[&format!("{seconds}s")])
            .await
            .map(drop)
    }

    /// Makes everything since `begin` durable.
    pub async fn commit(self) -> Result<(), DbError> {
        commit_boxed(self).await
    }

    /// Several statements without parameters: migrations and tests only.
    pub async fn batch(&self, sql: &str) -> Result<(), DbError> {
        Ok(self.tx.batch_execute(sql).await?)
    }
}

fn commit_boxed(tx: Tx<'_>) -> Boxed<'_, ()> {
    Box::pin(async move {
        super::commit_hooks::run(&tx).await?;
        tx.watch.run(tx.tx.commit()).await
    })
}

fn no_rows() -> DbError {
    DbError::Row("the query unexpectedly returned no rows".into())
}

fn types(params: &[&dyn Param]) -> Vec<Type> {
    params.iter().map(|param| param.pg_type()).collect()
}

fn typed<'p>(params: &[&'p dyn Param]) -> Vec<(&'p (dyn ToSql + Sync), Type)> {
    params.iter().map(|param| (*param as &(dyn ToSql + Sync), param.pg_type())).collect()
}

fn untyped<'p>(params: &[&'p dyn Param]) -> Vec<&'p (dyn ToSql + Sync)> {
    params.iter().map(|param| *param as &(dyn ToSql + Sync)).collect()
}

macro_rules! implement_query {
    ($target:ty) => {
        impl Query for $target {
            async fn query(&self, sql: &str, params: &[&dyn Param]) -> Result<Vec<Row>, DbError> {
                self.query_boxed(sql, params).await
            }

            async fn execute(&self, sql: &str, params: &[&dyn Param]) -> Result<u64, DbError> {
                self.execute_boxed(sql, params).await
            }

            async fn query_opt(&self, sql: &str, params: &[&dyn Param]) -> Result<Option<Row>, DbError> {
                Ok(self.query_boxed(sql, params).await?.into_iter().next())
            }

            async fn query_one(&self, sql: &str, params: &[&dyn Param]) -> Result<Row, DbError> {
                self.query_boxed(sql, params).await?.into_iter().next().ok_or_else(no_rows)
            }
        }

        impl $target {
            fn query_boxed<'f>(&'f self, sql: &'f str, params: &'f [&'f dyn Param]) -> Boxed<'f, Vec<Row>> {
                Box::pin(self.watch.run(async move {
                    match self.mode {
                        PgMode::Direct => {
                            let statement = self.client().prepare_typed_cached(sql, &types(params)).await?;
                            self.client().query(&statement, &untyped(params)).await
                        }
                        PgMode::Pooled => self.client().query_typed(sql, &typed(params)).await,
                    }
                }))
            }

            fn execute_boxed<'f>(&'f self, sql: &'f str, params: &'f [&'f dyn Param]) -> Boxed<'f, u64> {
                Box::pin(self.watch.run(async move {
                    match self.mode {
                        PgMode::Direct => {
                            let statement = self.client().prepare_typed_cached(sql, &types(params)).await?;
                            self.client().execute(&statement, &untyped(params)).await
                        }
                        PgMode::Pooled => self.client().execute_typed(sql, &typed(params)).await,
                    }
                }))
            }
        }
    };
}

implement_query!(Conn);
implement_query!(Tx<'_>);

/// Reads a text column that holds one word of an enum.
pub(crate) fn word<T>(row: &Row, column: &str, parse: impl Fn(&str) -> Option<T>) -> Result<T, DbError> {
    let text: &str = row.get(column);
    parse(text).ok_or_else(|| DbError::Row(format!("{column} has the unknown value {text:?}")))
}
