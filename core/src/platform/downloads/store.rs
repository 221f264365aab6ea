//! SQL of the download cache.

use std::time::Duration;

use crate::formats::digest::Sha256Digest;
use crate::formats::ids::BusinessUnitId;
use crate::platform::db::{DbError, Query};

const TOUCH: &str = "
    INSERT INTO cached_downloads (business_unit_id, sha256) VALUES ($1, $2)
    ON CONFLICT (business_unit_id, sha256) DO UPDATE SET used_at = plumbline_now()";

/// Records a use of the object.
pub(super) async fn touch(
    query: &impl Query,
    unit: BusinessUnitId,
    sha256: Sha256Digest,
) -> Result<(), DbError> {
    query.execute(TOUCH, &[&unit, &sha256.0.as_slice()]).await?;
    Ok(())
}

// The age is checked twice: a run that uses the row concurrently may be uploading the object again.
const DELETE_UNUSED: &str = "
    DELETE FROM cached_downloads
    WHERE used_at < (SELECT plumbline_now()) - make_interval(secs => $1) AND (business_unit_id, sha256) IN (
        SELECT business_unit_id, sha256 FROM cached_downloads
        WHERE used_at < (SELECT plumbline_now()) - make_interval(secs => $1) ORDER BY used_at LIMIT $2)";

/// Deletes the rows of all business units that were not used for `age`, oldest first, and returns their number.
pub(super) async fn delete_unused(query: &impl Query, age: Duration, limit: i64) -> Result<u64, DbError> {
    query.execute(DELETE_UNUSED, &[&age.as_secs_f64(), &limit]).await
}
