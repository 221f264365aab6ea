//! Which requests came, in order: what tests ask to see that a client did what it should.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};

use chrono::{DateTime, Utc};
use serde::Serialize;

/// Requests that are kept; the oldest go first.
pub(crate) const REQUESTS_MAX: usize = 10_000;
/// Of a path with its query, and of a user agent: longer ones are cut.
const TEXT_CHARS_MAX: usize = 1000;

/// One request, without its headers and bodies: these hold secrets.
#[derive(Clone, Debug, Serialize)]
pub struct RequestRecord {
    /// Counts from 1 since the start.
    pub number: u64,
    /// `GET`.
    pub method: String,
    /// With its query.
    pub path: String,
    /// What the client calls itself.
    pub user_agent: String,
    /// Whom it says it acts as (`--as`); empty if nobody. It changes nothing here, and tells clients apart.
    pub impersonates: String,
    /// When it came.
    pub started_at: DateTime<Utc>,
    /// `None` while it is not answered, and for good if the client went away before.
    pub status: Option<u16>,
    /// Until the head of the answer; a watch goes on after it.
    pub duration_milliseconds: Option<i64>,
}

/// The shared list.
#[derive(Clone, Debug, Default)]
pub(crate) struct Requests(Arc<Mutex<VecDeque<RequestRecord>>>);

impl Requests {
    pub(crate) fn begin(&self, method: &str, path: &str, user_agent: &str, impersonates: &str) -> u64 {
        let cut = |text: &str| text.chars().take(TEXT_CHARS_MAX).collect();
        let mut records = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let number = records.back().map_or(1, |last| last.number + 1);
        if records.len() == REQUESTS_MAX {
            records.pop_front();
        }
        records.push_back(RequestRecord {
            number,
            method: method.to_owned(),
            path: cut(path),
            user_agent: cut(user_agent),
            impersonates: cut(impersonates),
            started_at: Utc::now(),
            status: None,
            duration_milliseconds: None,
        });
        number
    }

    pub(crate) fn end(&self, number: u64, status: u16) {
        let mut records = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Ok(at) = records.binary_search_by_key(&number, |record| record.number) {
            let record = &mut records[at];
            record.status = Some(status);
            record.duration_milliseconds = Some((Utc::now() - record.started_at).num_milliseconds());
        }
    }

    pub(crate) fn all(&self) -> Vec<RequestRecord> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).iter().cloned().collect()
    }
}
