//! Repeats a request that AWS Lambda has throttled.
//!
//! AWS does not document whether an HTTP API then responds with 503 or with 500. After a prompt 503 the server has not
//! seen the request, so every request is repeated. A 500 also follows a function that crashed after it acted, so only
//! requests that are safe to repeat are.

use std::time::Duration;

use plumbline_state_proxy::Pauses;
use reqwest::header::{CONTENT_TYPE, HeaderMap};
use reqwest::{RequestBuilder, Response, StatusCode};
use tokio::time::Instant;

use super::client::Client;

const WAIT_MAX: Duration = Duration::from_secs(60);
const PAUSE_MAX: Duration = Duration::from_secs(5);
/// API Gateway sends the same response when its 30 seconds are over, and the server may then have acted.
const REJECTION_TIME_MAX: Duration = Duration::from_secs(10);

/// The time that one call, with all its attempts, may wait for a free Lambda execution.
pub(super) struct Throttling {
    deadline: Instant,
    pauses: Pauses,
    is_repeatable: bool,
    is_reported: bool,
}

impl Throttling {
    /// `is_repeatable`: whether the request has the same effect if the server gets it twice.
    pub(super) fn new(client: &Client, is_repeatable: bool) -> Self {
        Self {
            deadline: Instant::now() + WAIT_MAX,
            pauses: Pauses::up_to(PAUSE_MAX),
            is_repeatable,
            is_reported: client.quiet,
        }
    }

    /// Sends the request until it is not throttled, or the time is over.
    pub(super) async fn send(&mut self, request: RequestBuilder) -> Result<Response, reqwest::Error> {
        while let Some(copy) = request.try_clone() {
            let sent_at = Instant::now();
            let response = copy.send().await?;
            if !is_throttled(response.status(), response.headers(), sent_at.elapsed(), self.is_repeatable)
                || self.pauses.would_pass(self.deadline)
            {
                return Ok(response);
            }
            if !std::mem::replace(&mut self.is_reported, true) {
                eprintln!("The server appears to be at its AWS Lambda concurrency limit; retrying");
            }
            self.pauses.pause().await;
        }
        request.send().await
    }
}

/// Whether API Gateway has created this error response itself. The server's own errors are problem documents.
pub(super) fn is_from_gateway(headers: &HeaderMap) -> bool {
    headers.contains_key("apigw-requestid")
        && headers.get(CONTENT_TYPE).is_none_or(|kind| kind != "application/problem+json")
}

fn is_throttled(status: StatusCode, headers: &HeaderMap, elapsed: Duration, is_repeatable: bool) -> bool {
    (status == StatusCode::SERVICE_UNAVAILABLE
        || (status == StatusCode::INTERNAL_SERVER_ERROR && is_repeatable))
        && is_from_gateway(headers)
        && elapsed < REJECTION_TIME_MAX
}

#[cfg(test)]
mod tests {
    use reqwest::header::HeaderValue;

    use super::*;

    #[test]
    fn a_prompt_503_of_api_gateway_is_repeated_and_its_500_only_if_that_is_safe() {
        for (status, request_id, kind, seconds, expected) in [
            (503, "apigw-requestid", "application/json", 0, [true, true]),
            (503, "apigw-requestid", "application/json", 30, [false, false]),
            (503, "apigw-requestid", "application/problem+json", 0, [false, false]),
            (503, "x-request-id", "application/json", 0, [false, false]),
            (500, "apigw-requestid", "application/json", 0, [false, true]),
            (500, "apigw-requestid", "application/problem+json", 0, [false, false]),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(request_id, HeaderValue::from_static("1"));
            headers.insert(CONTENT_TYPE, HeaderValue::from_static(kind));
            let status = StatusCode::from_u16(status).expect("a status");
            let found = [false, true].map(|is_repeatable| {
                is_throttled(status, &headers, Duration::from_secs(seconds), is_repeatable)
            });
            assert_eq!(found, expected, "{status} with {request_id} and {kind} after {seconds} seconds");
        }
    }
}
