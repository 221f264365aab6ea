//! Renders the comment that tells the author of a failure after the merge.

use super::entries::{Entry, Stage};
use super::markdown::{code, command_block};
use super::{COMMENT_BYTES_MAX, NAME_CHARS_MAX, all_notes, fit, groups, marker, table};
use crate::delivery::pull_requests::model::{PullRequestRunRole as Role, Report};
use crate::formats::ids::RunId;

const NAMES_MAX: usize = 20;

pub(crate) struct Failure {
    /// The first line of `text`.
    pub(crate) marker: String,
    pub(crate) text: String,
    pub(crate) runs: Vec<RunId>,
}

/// `None` if every failed run that the pull request caused is `announced`.
pub(crate) fn render(report: &Report, announced: &[RunId]) -> Option<Failure> {
    let mut entries = Entry::list(report);
    entries.retain(|entry| {
        entry.stage == Stage::Failed
            && !matches!(entry.role(), Some(Role::Blocker | Role::Later))
            && entry.run.is_some_and(|run| {
                run.pull_request_id.is_none() && !run.cancel_requested && !announced.contains(&run.id)
            })
    });
    let runs = Vec::from_iter(entries.iter().filter_map(|entry| Some(entry.run?.id)));
    let marker = marker(&format!("failure-{}", runs.iter().min()?));
    let names = groups::join(entries.iter().map(|entry| table::linked_name(report, entry)), NAMES_MAX);
    let (notes, _) = fit(&all_notes(report, &entries), "errors and warnings", COMMENT_BYTES_MAX / 2);
    let advice = match entries.iter().any(|entry| entry.row.is_retryable) {
        true => format!("Merge a fix, or comment{}", command_block("plumb retry")),
        false => String::new(),
    };
    let text = format!(
        "{marker}\n{}, the run of {names} **failed**.\n\n{notes}{advice}",
        mention(&report.pull.author)
    );
    Some(Failure { marker, text, runs })
}

fn mention(login: &str) -> String {
    let is_plain =
        !login.is_empty() && login.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
    if is_plain { format!("@{login}") } else { code(login, NAME_CHARS_MAX) }
}
