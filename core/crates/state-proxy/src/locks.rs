//! The lock, taken and given back.

use bytes::Bytes;
use reqwest::Method;

use crate::upstream::{Away, Call, Refusal, Upstream};

/// Takes the lock that a LockInfo names.
pub async fn take_lock(upstream: &dyn Upstream, info: Bytes) -> Result<Result<(), Refusal>, Away> {
    let call = Call::new(Method::POST, "/lock").body(info);
    Ok(upstream.send(&call).await?.map(drop))
}

/// Gives the lock back that a LockInfo names.
pub async fn give_lock_back(upstream: &dyn Upstream, info: Bytes) -> Result<Result<(), Refusal>, Away> {
    // POST, because a gateway that drops the body of a DELETE request would turn it into a force-unlock.
    Ok(upstream.send(&Call::new(Method::POST, "/unlock").body(info)).await?.map(drop))
}

/// Takes the lock away from whoever holds it: without a body it is terraform's force-unlock.
pub(crate) async fn force_lock_open(upstream: &dyn Upstream) -> Result<Result<(), Refusal>, Away> {
    Ok(upstream.send(&Call::new(Method::DELETE, "/lock")).await?.map(drop))
}
