//! Authenticates a key again without its token, for a task that acts on an earlier request of that key.

use super::{service, store};
use crate::formats::ids::ApiKeyId;
use crate::identity::sessions::SessionError;
use crate::platform::access::Ctx;
use crate::platform::db::{DbError, Query};

/// The caller that the key would be now. The inner error is why its token with this prefix would be refused.
pub(crate) async fn authenticate(
    query: &impl Query,
    id: ApiKeyId,
    token_prefix: &str,
) -> Result<Result<Ctx, SessionError>, DbError> {
    Ok(match store::standing_of(query, id, token_prefix).await? {
        Some(standing) => service::caller(standing),
        None => Err(SessionError::Unauthenticated("the API key was regenerated or deleted")),
    })
}
