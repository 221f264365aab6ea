//! Turns an unsuccessful response into a [`ForgeError`] that says what to fix.

use std::time::Duration;

use chrono::{DateTime, Utc};
use reqwest::header::HeaderMap;
use serde_json::Value;

use super::http::{Response, header};
use super::{ForgeError, Quota};
use crate::targets::git_credentials::app_tokens::is_rate_limit;

const MESSAGE_CHARS_MAX: usize = 200;
/// GitHub recommends a minute when a response names no time.
const WAIT_SECONDS_DEFAULT: i64 = 60;
const WAIT_SECONDS_MAX: i64 = 3600;

/// The error for a response to `request`, such as `GET host/path`. `secrets` are removed from the forge's message.
pub(super) fn error_of(request: &str, response: &Response, secrets: &[&str]) -> ForgeError {
    let status = response.status.as_u16();
    let message = message(&response.body, secrets);
    if let Some(wait) = rate_limit(status, &response.headers, &message) {
        return ForgeError::RateLimited(wait);
    }
    let quoted = if message.is_empty() { message } else { format!(" ({message})") };
    let text = format!("{request} returned {status}{quoted}");
    match status {
        300..=399 => ForgeError::Refused(format!(
            "{text}; redirects are not followed, so update the URL if the repository has moved"
        )),
        401 => ForgeError::Refused(format!("{text}; check that the credential is valid and has not expired")),
        403 => ForgeError::Refused(format!("{text}; check the credential's scopes and permissions")),
        404 | 410 => {
            ForgeError::NotFound(format!("{text}; check that it exists and that the credential has access"))
        }
        // GitLab returns 409 while another request updates the same commit's statuses.
        408 | 409 | 500.. => ForgeError::Unavailable(text),
        _ => ForgeError::Refused(text),
    }
}

/// The error for the `errors` of a GraphQL response, whose HTTP status is 200.
pub(super) fn graphql_error(request: &str, response: &Response, secret: &str) -> ForgeError {
    let message = message(&response.body, &[secret]);
    rate_limit(403, &response.headers, &message)
        .map_or_else(|| ForgeError::Refused(format!("{request} failed ({message})")), ForgeError::RateLimited)
}

/// The primary rate limit that GitHub reports with every response.
pub(super) fn quota(headers: &HeaderMap) -> Option<Quota> {
    let count = |name: &str| u32::try_from(number(headers, name)?).ok();
    let seconds = number(headers, "x-ratelimit-reset")?.saturating_sub(now(headers));
    Some(Quota {
        limit: count("x-ratelimit-limit")?,
        remaining: count("x-ratelimit-remaining")?,
        resets_in: bounded(seconds),
    })
}

/// How long to wait, if the response reports a rate limit.
fn rate_limit(status: u16, headers: &HeaderMap, message: &str) -> Option<Duration> {
    let until = |time: i64| time.saturating_sub(now(headers));
    let retry_after = number(headers, "retry-after").or_else(|| date(headers, "retry-after").map(until));
    // GitHub sends the primary limit's reset time with every response, including those of a secondary limit.
    let reset =
        number(headers, "x-ratelimit-reset").filter(|_| number(headers, "x-ratelimit-remaining") == Some(0));
    let seconds = retry_after.max(reset.map(until)).or_else(|| number(headers, "ratelimit-reset").map(until));
    is_rate_limit(status, headers, message).then(|| bounded(seconds.unwrap_or(WAIT_SECONDS_DEFAULT)))
}

fn bounded(seconds: i64) -> Duration {
    Duration::from_secs(seconds.clamp(1, WAIT_SECONDS_MAX).unsigned_abs())
}

/// Reset times are on the forge's clock.
fn now(headers: &HeaderMap) -> i64 {
    date(headers, "date").unwrap_or_else(|| Utc::now().timestamp())
}

fn number(headers: &HeaderMap, name: &str) -> Option<i64> {
    header(headers, name)?.parse().ok()
}

pub(super) fn date(headers: &HeaderMap, name: &str) -> Option<i64> {
    Some(DateTime::parse_from_rfc2822(header(headers, name)?).ok()?.timestamp())
}

/// The `message` and `errors` of a JSON body as one short line of ASCII; empty if there is none.
fn message(body: &[u8], secrets: &[&str]) -> String {
    let body: Value = serde_json::from_slice(body).unwrap_or_default();
    let mut text = match &body["message"] {
        // GitHub's asynchronous merges nest their message.
        Value::Null => body["details"]["message"].as_str().unwrap_or_default().to_owned(),
        Value::String(text) => text.clone(),
        // GitLab reports validation errors by field.
        fields => fields.to_string(),
    };
    for error in body["errors"].as_array().into_iter().flatten() {
        let coded = || Some(format!("{} is {}", error["field"].as_str()?, error["code"].as_str()?));
        if let Some(reason) = error.as_str().or(error["message"].as_str()).map(str::to_owned).or_else(coded) {
            text = if text.is_empty() { reason } else { format!("{text}: {reason}") };
        }
    }
    for secret in secrets.iter().copied().filter(|secret| !secret.is_empty()) {
        text = text.replace(secret, "***");
    }
    line(&text)
}

/// A text from the forge as one short line of ASCII.
pub(super) fn line(text: &str) -> String {
    text.chars().map(|c| if c.is_ascii_graphic() { c } else { ' ' }).take(MESSAGE_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use reqwest::StatusCode;
    use reqwest::header::HeaderValue;
    use serde_json::json;

    use super::*;

    /// The response is dated 1,000 seconds after the epoch.
    fn error(status: u16, pairs: &[(&'static str, &'static str)], message: &str) -> ForgeError {
        let mut headers = HeaderMap::new();
        headers.insert("date", HeaderValue::from_static("Thu, 01 Jan 1970 00:16:40 GMT"));
        for &(name, value) in pairs {
            headers.insert(name, HeaderValue::from_static(value));
        }
        let body = json!({ "message": message, "detail": "not shown" }).to_string().into_bytes();
        let response = Response { status: StatusCode::from_u16(status).unwrap(), headers, body };
        error_of("GET forge/x", &response, &["hunter2"])
    }

    #[test]
    fn a_rate_limit_waits_as_long_as_the_forge_says_within_bounds() {
        let wait = |seconds| ForgeError::RateLimited(Duration::from_secs(seconds));
        let primary = |reset| [("x-ratelimit-remaining", "0"), ("x-ratelimit-reset", reset)];
        assert_eq!(error(403, &primary("1120"), ""), wait(120));
        assert_eq!(error(429, &primary("5"), ""), wait(1));
        assert_eq!(error(403, &primary("99999"), ""), wait(3600));
        assert_eq!(error(403, &[("retry-after", "7")], ""), wait(7));
        assert_eq!(error(403, &[("x-ratelimit-reset", "4000")], "A secondary rate limit"), wait(60));
        assert_eq!(error(429, &[("ratelimit-reset", "1030")], ""), wait(30));
        assert_eq!(error(429, &[("retry-after", "Thu, 01 Jan 1970 00:16:50 GMT")], ""), wait(10));
    }

    #[test]
    fn other_failures_say_whether_a_retry_can_help() {
        assert!(matches!(error(403, &[("x-ratelimit-remaining", "9")], ""), ForgeError::Refused(_)));
        assert!(matches!(error(301, &[], ""), ForgeError::Refused(_)));
        assert!(matches!(error(404, &[("x-ratelimit-remaining", "0")], ""), ForgeError::NotFound(_)));
        assert!(matches!(error(503, &[("retry-after", "7")], ""), ForgeError::Unavailable(_)));
    }

    #[test]
    fn an_error_quotes_only_a_short_message_without_secrets() {
        assert_eq!(error(422, &[], "bad\nhunter2").to_string(), "GET forge/x returned 422 (bad ***)");
        assert!(error(422, &[], &"x".repeat(5000)).to_string().len() < 250);
    }
}
