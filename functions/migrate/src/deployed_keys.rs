//! Which root keys the installation was deployed with. A server with another key would encrypt values and sign audit
//! checkpoints that no other server accepts.

use plumbline_core::platform::db::{Db, DbError, Query as _};
use plumbline_core::platform::rekeys::{self, RekeyError};

const RECORD: &str = "UPDATE installation SET root_key_ids = $1 WHERE cardinality($1::text[]) > 0";

/// A `migrate` without keys keeps the earlier record.
pub(crate) async fn record(db: &Db, key_ids: &[&str]) -> Result<(), DbError> {
    db.conn().await?.execute(RECORD, &[&key_ids]).await.map(drop)
}

const HAS_OTHERS: &str = "SELECT root_key_ids <> '{}' AND NOT root_key_ids && $1 FROM installation";

/// Whether `migrate` has recorded root keys, and none of these.
pub async fn has_other_root_keys(db: &Db, key_ids: &[&str]) -> Result<bool, DbError> {
    Ok(db.conn().await?.query_one(HAS_OTHERS, &[&key_ids]).await?.get(0))
}

const MISSING: &str = "SELECT key FROM installation, unnest(root_key_ids) AS key WHERE key <> ALL ($1)";

/// The root keys that `migrate` was given, that are not among these, and that still encrypt values. A key that `migrate` was
/// told is lost is not one of them.
pub async fn needed_root_keys(db: &Db, key_ids: &[&str]) -> Result<Vec<String>, RekeyError> {
    let conn = db.conn().await?;
    let mut missing = Vec::from_iter(
        conn.query(MISSING, &[&key_ids.to_vec()]).await?.iter().map(|row| row.get::<_, String>(0)),
    );
    if !missing.is_empty() {
        let strangers = match rekeys::service::check_roots(&conn, key_ids).await {
            Err(RekeyError::Strangers(strangers)) => strangers,
            checked => checked.map(|()| Vec::new())?,
        };
        missing.retain(|key| strangers.iter().any(|one| one.key_id == *key));
    }
    Ok(missing)
}
