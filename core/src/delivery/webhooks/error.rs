//! Why a delivery is rejected.

use super::MalformedPayload;
use crate::platform::db::DbError;

/// Why a delivery was not stored.
#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    /// The business unit is unknown or archived, has no secret, or the signature is wrong. One variant covers all of
    /// them, so that the response does not reveal which units exist.
    #[error("the delivery could not be verified; check the webhook's URL and secret")]
    Unverified,
    /// The signature is valid, but the request is not an event.
    #[error(transparent)]
    Malformed(#[from] MalformedPayload),
    /// The database failed.
    #[error(transparent)]
    Db(#[from] DbError),
}
