//! Lists the errors and warnings of each workspace's run.
//!
//! Every line of a detail starts with a bar of ours, so user text can neither close its code block nor become a GitLab
//! quick action.

use super::entries::{Entry, Stage};
use super::markdown::{code, counted, line, prose};
use crate::delivery::pull_requests::model::Detail;
use crate::formats::notices::{GUESSED_ENVIRONMENT, Notice};

/// Notices of one workspace.
const NOTICES_MAX: usize = 5;
const TEXT_CHARS_MAX: usize = 400;
const DETAIL_LINES_MAX: usize = 15;

pub(super) fn notes(entry: &Entry<'_>) -> Vec<String> {
    // The note about a new stack has the first error. No remedy applies before the confirmation.
    if !entry.is_current() || entry.stage == Stage::AwaitingConfirmation {
        return Vec::new();
    }
    let (detail, list) = (entry.detail, &entry.row.notices);
    // Reviewers always see a guessed environment, which reveals nothing about the plan.
    let (mut guess, others): (Vec<&Notice>, Vec<&Notice>) =
        list.notices.iter().partition(|notice| notice.code == GUESSED_ENVIRONMENT);
    // The note about a new stack says the same.
    guess.retain(|_| !entry.row.needs_confirmation());
    // A summary can name resources, files and variables, which a public repository does not show.
    let shown = if detail == Detail::Counts { 0 } else { NOTICES_MAX.min(others.len()) };
    let (shown, hidden) = others.split_at(shown);
    let mut items: Vec<String> = guess.iter().chain(shown).map(|notice| item(detail, notice)).collect();
    let rest = hidden.iter().fold(list.notices_omitted, |sum, notice| sum.saturating_add(notice.count));
    if rest > 0 {
        let noun = if shown.is_empty() { "notice" } else { "more notice" };
        let doubt =
            if hidden.iter().any(|notice| notice.doubts_plan()) { " **The plan is in doubt.**" } else { "" };
        items.push(format!("has {} in its run.{doubt}", counted(rest as usize, noun)));
    }
    items
}

fn item(detail: Detail, notice: &Notice) -> String {
    let mut text = format!("**{}:** {}", notice.label(), prose(&notice.summary, TEXT_CHARS_MAX));
    if let Some(location) = notice.location() {
        text += &format!(" ({})", code(&location, TEXT_CHARS_MAX));
    }
    if let Some(remedy) = &notice.remedy {
        text = format!("{}. {}", text.trim_end_matches('.'), prose(remedy, TEXT_CHARS_MAX));
    }
    if let Some(message) = notice.detail.as_deref().filter(|_| detail == Detail::Diffs) {
        text += "\n  ```text\n";
        let mut lines = message.lines();
        for shown in lines.by_ref().take(DETAIL_LINES_MAX) {
            text += &format!("  | {}\n", line(shown, TEXT_CHARS_MAX));
        }
        text += if lines.next().is_some() { "  | …\n  ```" } else { "  ```" };
    }
    text
}
