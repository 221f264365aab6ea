//! Lists what an import would warn about in the Atlantis projects that a pull request adds or edits.

use std::collections::BTreeMap;

use super::markdown::{code, counted, prose};
use crate::delivery::pull_requests::model::Report;
use crate::formats::forges::PullRequestStatus;
use crate::formats::text::abridge;

const BYTES_MAX: usize = 6_000;
const NAMES_MAX: usize = 5;
const NAME_CHARS_MAX: usize = 100;
const WARNING_CHARS_MAX: usize = 400;

pub(super) fn render(report: &Report) -> String {
    if report.import_warnings.is_empty()
        || report.is_unplanned
        || report.pull.status == PullRequestStatus::Closed
    {
        return String::new();
    }
    let mut subjects: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for one in &report.import_warnings {
        subjects.entry(&one.text).or_default().push(code(&one.subject, NAME_CHARS_MAX));
    }
    let mut text = "**Check these Atlantis settings:**\n\n".to_owned();
    for (at, (warning, names)) in subjects.iter().enumerate() {
        let item = format!("- {}: {}.\n", abridge(names, NAMES_MAX), prose(warning, WARNING_CHARS_MAX));
        if text.len() + item.len() > BYTES_MAX {
            text += &format!("- {} did not fit.\n", counted(subjects.len() - at, "more warning"));
            break;
        }
        text += &item;
    }
    text + "\n"
}
