//! Names the changed directories that have no plan, each with the reason.

use super::markdown::{code, prose};
use super::pull_request_url;
use crate::delivery::pull_requests::directories::argument;
use crate::delivery::pull_requests::model::{DirectoryKind, Report, UnplannedDirectory};
use crate::formats::forges::PullRequestStatus;

const BYTES_MAX: usize = 8_000;
const PATH_CHARS_MAX: usize = 200;
const COMMAND_CHARS_MAX: usize = 1_000;

pub(super) fn render(report: &Report) -> String {
    if report.unplanned.is_empty() || report.pull.status == PullRequestStatus::Closed {
        return String::new();
    }
    let mut sorted = Vec::from_iter(&report.unplanned);
    sorted.sort_by_key(|one| (one.ignored_by.is_some(), &one.directory));
    let mut text = "**Not planned:**\n\n".to_owned();
    for (at, one) in sorted.iter().enumerate() {
        let item = format!("- {} {}\n", code(&one.directory, PATH_CHARS_MAX), explanation(one));
        if text.len() + item.len() > BYTES_MAX {
            text +=
                &format!("- {} more in the [full list]({})\n", sorted.len() - at, pull_request_url(report));
            break;
        }
        text += &item;
    }
    text + "\n"
}

fn explanation(one: &UnplannedDirectory) -> String {
    if let Some(ignored) = &one.ignored_by {
        return format!("is ignored by the rule {}.", code(ignored, PATH_CHARS_MAX));
    }
    if let Some(obstacle) = &one.rule_obstacle {
        let result = if one.is_atlantis_file() { "is invalid" } else { "is not proposed" };
        return format!("{result}: {}.", prose(obstacle.trim_end_matches('.'), COMMAND_CHARS_MAX));
    }
    let noun = match one.kind {
        DirectoryKind::Terraform => "root module",
        DirectoryKind::Helm => "Helm chart",
        DirectoryKind::Terragrunt => "Terragrunt unit",
    };
    let advice = match (&one.workspace_name, one.commands.first()) {
        // Its proposed workspace was deleted, or it was stored with commands instead of a proposal.
        _ if one.is_file || (one.is_new && (one.workspace_id.is_some() || !one.commands.is_empty())) => {
            return "has not been proposed yet.".to_owned();
        }
        (Some(name), Some(command)) => {
            format!(
                "belongs to {}, which does not run from Git. Run {}",
                code(name, PATH_CHARS_MAX),
                code(command, COMMAND_CHARS_MAX)
            )
        }
        _ if one.is_new => format!("is a new {noun} that an import would skip"),
        _ => format!("is a {noun} without a workspace. An admin can import it from the target branch"),
    };
    let rule = format!("plumb repo rule set {} --ignore", argument(&one.directory, "DIRECTORY"));
    format!("{advice}. To leave it unplanned, an admin runs {}.", code(&rule, COMMAND_CHARS_MAX))
}
