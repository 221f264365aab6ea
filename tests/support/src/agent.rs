//! Connects an agent to the real `callback` function, in process.

use async_trait::async_trait;
use axum::body::Body;
use plumbline_agent::Transport;
use serde_json::Value;
use tower::ServiceExt as _;

/// Sends an agent's requests to a router.
pub struct InProcess(pub axum::Router);

#[async_trait]
impl Transport for InProcess {
    async fn post(&self, path: &str, bearer: &str, body: Value) -> Result<(u16, Value), String> {
        let request = http::Request::post(path)
            .header("authorization", format!("Bearer {bearer}"))
            .header("content-type", "application/json")
            .body(Body::from(body.to_string()))
            .unwrap();
        let (status, _, body) = crate::plane::read(self.0.clone().oneshot(request).await.unwrap()).await;
        Ok((status.as_u16(), body))
    }
}
