//! Which root keys the installation was deployed with. A server with another key would encrypt values and sign audit
//! checkpoints that no other server accepts.

use plumbline_core::platform::db::{Db, DbError, Query as _};

const RECORD: &str = "UPDATE installation SET root_key_ids = $1 WHERE cardinality($1::text[]) > 0";

/// A `migrate` without keys keeps the earlier record.
pub(crate) async fn record(db: &Db, key_ids: &[&str]) -> Result<(), DbError> {
    db.conn().await?.execute(RECORD, &[&key_ids]).await.map(drop)
}

const HAS_OTHERS: &str = "SELECT root_key_ids <> '{}' AND NOT root_key_ids && $1 FROM installation";

/// Whether `migrate` has recorded root keys, and none of these.
#[doc(hidden)]
pub async fn has_other_root_keys(db: &Db, key_ids: &[&str]) -> Result<bool, DbError> {
    Ok(db.conn().await?.query_one(HAS_OTHERS, &[&key_ids]).await?.get(0))
}
