//! What an executor reports about the members that its own workspace does not manage.

use std::collections::HashSet;

use serde::{Deserialize, Serialize};

use crate::digest::Sha256Digest;

/// Members with their values in one report.
const FOUND_MAX: usize = 1_000;
/// Their size as JSON. With the other limits, a report fits in a request to `callback`.
const FOUND_BYTES_MAX: usize = 512 << 10;
const UNDECIDED_MAX: usize = 4_000;
const PARTLY_CHECKED_MAX: usize = 50;
/// Longest address or value; a longer one is cut.
const TEXT_BYTES_MAX: usize = 2_000;

/// A member that neither the configuration nor a resource of the same state explains.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Unexplained {
    /// Identifies the member and its value across runs. A short sensitive value can be guessed from it.
    pub fingerprint: Sha256Digest,
    /// A resource in another state explains it if it manages one of these.
    pub keys: [Sha256Digest; 2],
    /// Address of the parent.
    pub address: String,
    /// Resource type of the parent.
    pub resource_type: String,
    /// The parent's attribute that lists it.
    pub attribute: String,
    /// The member as text, redacted.
    pub value: String,
    /// Whether this plan's refresh found it, so that the state does not have it yet.
    pub is_new: bool,
}

/// What one plan found.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlanAdditions {
    /// At most one entry per fingerprint, new members first.
    pub found: Vec<Unexplained>,
    /// Fingerprints of members that may come from the configuration. They count only if an earlier plan found them.
    pub undecided: Vec<Sha256Digest>,
    /// The first attributes with such members, and policies whose changes are ignored, as `ADDRESS.ATTRIBUTE`.
    pub partly_checked: Vec<String>,
    /// Whether `found` or `undecided` is incomplete.
    pub is_truncated: bool,
}

impl PlanAdditions {
    /// Applies the limits, and removes control characters. The server does the same to what it receives.
    pub fn bounded(mut self) -> Self {
        let mut seen = HashSet::new();
        self.found.retain(|member| seen.insert(member.fingerprint));
        self.found.sort_by_key(|member| !member.is_new);
        let (total, mut bytes) = (self.found.len(), 0);
        self.found.truncate(FOUND_MAX);
        self.found.retain_mut(|member| {
            let Unexplained { address, resource_type, attribute, value, .. } = member;
            [address, resource_type, attribute, value].into_iter().for_each(shorten);
            bytes += serde_json::json!(member).to_string().len();
            bytes <= FOUND_BYTES_MAX
        });
        self.is_truncated |= self.found.len() < total || self.undecided.len() > UNDECIDED_MAX;
        self.undecided.truncate(UNDECIDED_MAX);
        self.partly_checked.truncate(PARTLY_CHECKED_MAX);
        self.partly_checked.iter_mut().for_each(shorten);
        self
    }
}

fn shorten(text: &mut String) {
    *text = text.replace(char::is_control, " ");
    if text.len() > TEXT_BYTES_MAX {
        let fits = |end: &usize| text.is_char_boundary(*end);
        text.truncate((0..=TEXT_BYTES_MAX - '…'.len_utf8()).rfind(fits).unwrap_or_default());
        text.push('…');
    }
}
