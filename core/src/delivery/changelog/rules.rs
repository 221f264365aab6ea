//! Validates manual entries, and fits pull requests to the same limits.

use chrono::{DateTime, Datelike as _, NaiveDate, NaiveTime, Utc};

use super::model::{Content, NewChangelogEntry};
use crate::formats::fields::InvalidField;
use crate::formats::text::{is_line, truncate};
use crate::targets::forges::ForgePullRequest;

const TITLE_CHARS_MAX: usize = 500;
const BODY_CHARS_MAX: usize = 10_000;
const URL_CHARS_MAX: usize = 2_000;

pub(super) fn manual(new: &NewChangelogEntry, author: String) -> Result<Content, InvalidField> {
    if !is_line(&new.title, TITLE_CHARS_MAX) {
        return Err(InvalidField::new("title", "must be one line of 1 to 500 characters"));
    }
    if new.body.as_ref().is_some_and(|body| body.chars().count() > BODY_CHARS_MAX) {
        return Err(InvalidField::new("body", "must be at most 10,000 characters"));
    }
    if new.url.as_deref().is_some_and(|url| !is_link(url)) {
        let reason = "must be an http:// or https:// URL of at most 2,000 characters, without credentials";
        return Err(InvalidField::new("url", reason));
    }
    let invalid_date =
        || InvalidField::new("date", "must be YYYY-MM-DD or an RFC 3339 time, from 1970 to 9999");
    Ok(Content {
        title: new.title.trim().to_owned(),
        body: new.body.clone().filter(|body| !body.trim().is_empty()),
        author,
        url: new.url.clone(),
        date: new.date.as_deref().map(|date| parse_date(date).ok_or_else(invalid_date)).transpose()?,
    })
}

/// Never fails: the text of a pull request must not stop its sync.
pub(super) fn merged(pull: &ForgePullRequest) -> Content {
    Content {
        title: truncate(&pull.title, TITLE_CHARS_MAX),
        body: Some(truncated_body(&pull.body)).filter(|body| !body.trim().is_empty()),
        author: pull.author.login.clone(),
        url: Some(pull.url.clone()).filter(|url| is_link(url)),
        date: Some(pull.merged_at.unwrap_or(pull.updated_at)),
    }
}

/// The part of a pull request's description that the changelog stores.
pub(crate) fn truncated_body(body: &str) -> String {
    truncate(body, BODY_CHARS_MAX)
}

fn is_link(text: &str) -> bool {
    (text.starts_with("https://") || text.starts_with("http://"))
        && is_line(text, URL_CHARS_MAX)
        && url::Url::parse(text).is_ok_and(|url| url.username().is_empty() && url.password().is_none())
}

fn parse_date(text: &str) -> Option<DateTime<Utc>> {
    let date = match DateTime::parse_from_rfc3339(text) {
        Ok(time) => time.with_timezone(&Utc),
        Err(_) => NaiveDate::parse_from_str(text, "%Y-%m-%d").ok()?.and_time(NaiveTime::MIN).and_utc(),
    };
    // Also rejects `26-01-02`, which would be read as the year 26.
    (1970..=9999).contains(&date.year()).then_some(date)
}
