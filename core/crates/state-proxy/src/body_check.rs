//! Checks that a state of realistic size reaches the server.

use reqwest::Method;
use serde_json::Value;

use crate::upstream::{Call, Upstream};

/// Below the limit of the server and of Lambda, and above the default of nginx.
const BODY_MIB: usize = 4;

/// Writes a body that is no state. It has arrived if the refusal is the server's own.
pub async fn check_body_size(upstream: &dyn Upstream) -> Result<(), String> {
    let call = Call::new(Method::PUT, "").body(vec![b' '; BODY_MIB << 20].into()).closing_connection();
    let cause = match upstream.send(&call).await {
        Ok(Err(refusal)) => match serde_json::from_slice::<Value>(&refusal.body) {
            Ok(problem) if problem["type"].is_string() => return Ok(()),
            _ => format!("a proxy returned {}", refusal.status),
        },
        Ok(Ok(response)) => format!("a proxy returned {}", response.status()),
        Err(away) => away.to_string(),
    };
    Err(format!("a request of {BODY_MIB} MiB did not reach the server: {cause}"))
}
