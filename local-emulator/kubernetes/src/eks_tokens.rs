//! How old a token is that somebody made for an EKS cluster. Who signed it only AWS could say.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chrono::{DateTime, NaiveDateTime, Utc};

const PREFIX: &str = "k8s-aws-v1.";
const DATE: &str = "X-Amz-Date=";

/// `None` for anything else, and for what comes from the future.
pub(crate) fn age(token: &str, now: DateTime<Utc>) -> Option<Duration> {
    let url = String::from_utf8(URL_SAFE_NO_PAD.decode(token.strip_prefix(PREFIX)?).ok()?).ok()?;
    let made = url.split(['?', '&']).find_map(|part| part.strip_prefix(DATE))?;
    let made = NaiveDateTime::parse_from_str(made, "%Y%m%dT%H%M%SZ").ok()?.and_utc();
    (now - made).to_std().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_date_in_the_signed_address_counts() {
        let token = |url: &str| format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(url));
        let now = DateTime::from_timestamp(1_767_225_600, 0).unwrap();
        let signed = token("https://sts.example/?Action=A&X-Amz-Date=20251231T235930Z&X-Amz-Expires=60");
        assert_eq!(age(&signed, now), Some(Duration::from_secs(30)));
        for bad in [token("https://sts.example/?X-Amz-Date=20260101T000001Z"), token("x"), "x".into()] {
            assert_eq!(age(&bad, now), None, "{bad}");
        }
    }
}
