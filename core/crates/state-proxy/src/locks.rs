//! The lock, taken and given back.

use bytes::Bytes;
use reqwest::{Method, StatusCode};

use crate::upstream::{Away, Call, Refusal, Upstream};

/// Takes the lock that a LockInfo names.
pub async fn take_lock(upstream: &dyn Upstream, info: Bytes) -> Result<Result<(), Refusal>, Away> {
    let call = Call::new(Method::POST, "/lock").body(info);
    Ok(upstream.send(&call).await?.map(drop))
}

/// Gives the lock back that a LockInfo names.
pub async fn give_lock_back(upstream: &dyn Upstream, info: Bytes) -> Result<Result<(), Refusal>, Away> {
    // POST, because a gateway that drops the body of a DELETE request would turn it into a force-unlock.
    match upstream.send(&Call::new(Method::POST, "/unlock").body(info.clone())).await? {
        // Servers up to 0.2.0 have only the DELETE route.
        Err(refusal) if refusal.status == StatusCode::NOT_FOUND => {
            Ok(upstream.send(&Call::new(Method::DELETE, "/lock").body(info)).await?.map(drop))
        }
        response => Ok(response.map(drop)),
    }
}

/// Whether the server is known to have `POST /unlock`. The probe is a GET request, so it releases nothing.
pub async fn has_unlock_route(upstream: &dyn Upstream) -> Result<bool, Away> {
    let response = upstream.send(&Call::new(Method::GET, "/unlock")).await?;
    Ok(response.is_err_and(|refusal| refusal.status == StatusCode::METHOD_NOT_ALLOWED))
}

/// Takes the lock away from whoever holds it: without a body it is terraform's force-unlock.
pub(crate) async fn force_lock_open(upstream: &dyn Upstream) -> Result<Result<(), Refusal>, Away> {
    Ok(upstream.send(&Call::new(Method::DELETE, "/lock")).await?.map(drop))
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use super::*;

    /// Responds to `POST /unlock` with a status, and accepts every other request.
    struct Server {
        status: StatusCode,
        requests: Mutex<Vec<String>>,
    }

    #[async_trait::async_trait]
    impl Upstream for Server {
        async fn send(&self, call: &Call) -> Result<Result<reqwest::Response, Refusal>, Away> {
            self.requests.lock().unwrap().push(format!(
                "{} {} {}",
                call.method,
                call.path,
                call.body.is_some()
            ));
            if call.path == "/unlock" && !self.status.is_success() {
                return Ok(Err(Refusal { status: self.status, body: Bytes::new() }));
            }
            Ok(Ok(axum::http::Response::new("").into()))
        }

        fn http(&self) -> &reqwest::Client {
            unreachable!("an unlock transfers no object")
        }

        fn trusts(&self, _: &str) -> bool {
            false
        }
    }

    #[tokio::test]
    async fn an_unlock_falls_back_to_delete_only_if_the_server_lacks_the_post_route() {
        for (status, is_released, expected) in [
            (StatusCode::OK, true, &["POST /unlock true"][..]),
            (StatusCode::CONFLICT, false, &["POST /unlock true"][..]),
            (StatusCode::NOT_FOUND, true, &["POST /unlock true", "DELETE /lock true"][..]),
        ] {
            let server = Server { status, requests: Mutex::default() };
            let outcome = give_lock_back(&server, Bytes::from_static(b"{}")).await.unwrap();
            assert_eq!(outcome.is_ok(), is_released, "{status}");
            assert_eq!(*server.requests.lock().unwrap(), expected, "method, path, has a body");
        }
    }
}
