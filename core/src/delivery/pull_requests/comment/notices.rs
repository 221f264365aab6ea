//! Lists the errors and warnings of each workspace's run.
//!
//! Every line of a detail starts with a bar of ours, so user text can neither close its code block nor become a GitLab
//! quick action.

use super::entries::Entry;
use super::markdown::{code, counted, line, prose};
use crate::delivery::pull_requests::model::Detail;
use crate::formats::notices::{GUESSED_ENVIRONMENT, Notice};

/// Notices of one workspace.
const NOTICES_MAX: usize = 5;
const TEXT_CHARS_MAX: usize = 400;
const DETAIL_LINES_MAX: usize = 15;

/// The list items in the order of the entries, each ending in a line break.
pub(super) fn items(detail: Detail, entries: &[Entry<'_>]) -> Vec<String> {
    entries.iter().filter(|entry| entry.is_current()).flat_map(|entry| of_entry(detail, entry)).collect()
}

fn of_entry(detail: Detail, entry: &Entry<'_>) -> Vec<String> {
    let (name, list) = (entry.name(code), &entry.row.notices);
    // Reviewers always see a guessed environment, which reveals nothing about the plan.
    let (guess, others): (Vec<&Notice>, Vec<&Notice>) =
        list.notices.iter().partition(|notice| notice.code == GUESSED_ENVIRONMENT);
    // A summary can name resources, files and variables, which a public repository does not show.
    let shown = if detail == Detail::Counts { 0 } else { NOTICES_MAX.min(others.len()) };
    let (shown, hidden) = others.split_at(shown);
    let mut items: Vec<String> =
        guess.iter().chain(shown).map(|notice| item(detail, &name, notice)).collect();
    let rest = hidden.iter().fold(list.notices_omitted, |sum, notice| sum.saturating_add(notice.count));
    if rest > 0 {
        let noun = if shown.is_empty() { "notice" } else { "more notice" };
        let doubt =
            if hidden.iter().any(|notice| notice.doubts_plan()) { " **The plan is in doubt.**" } else { "" };
        items.push(format!("- {name} has {} in its run.{doubt}\n", counted(rest as usize, noun)));
    }
    items
}

fn item(detail: Detail, name: &str, notice: &Notice) -> String {
    let mut text = format!("- {name} **{}:** {}", notice.label(), prose(&notice.summary, TEXT_CHARS_MAX));
    if let Some(location) = notice.location() {
        text += &format!(" ({})", code(&location, TEXT_CHARS_MAX));
    }
    if let Some(remedy) = &notice.remedy {
        text = format!("{}. {}", text.trim_end_matches('.'), prose(remedy, TEXT_CHARS_MAX));
    }
    text.push('\n');
    if let Some(message) = notice.detail.as_deref().filter(|_| detail == Detail::Diffs) {
        text += "  ```text\n";
        let mut lines = message.lines();
        for shown in lines.by_ref().take(DETAIL_LINES_MAX) {
            text += &format!("  | {}\n", line(shown, TEXT_CHARS_MAX));
        }
        text += if lines.next().is_some() { "  | …\n  ```\n" } else { "  ```\n" };
    }
    text
}
