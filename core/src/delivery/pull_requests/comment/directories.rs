//! Names the changed directories that have no plan, each with the commands that give it one.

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
    sorted.sort_by_key(|one| (one.moved_from.is_none(), one.ignored_by.is_some(), &one.directory));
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
    let commands =
        Vec::from_iter(one.commands.iter().map(|command| code(command, COMMAND_CHARS_MAX))).join(" and ");
    let workspace = one.workspace_name.as_deref().map(|name| code(name, PATH_CHARS_MAX));
    if let (Some(from), Some(workspace)) = (&one.moved_from, &workspace) {
        let from = code(from, PATH_CHARS_MAX);
        return format!("is moved from {from}. To keep the state of {workspace}, run {commands}.");
    }
    if let Some(ignored) = &one.ignored_by {
        return format!("is ignored by the rule {}.", code(ignored, PATH_CHARS_MAX));
    }
    let noun = match one.kind {
        DirectoryKind::Terraform if one.is_file => "new environment",
        DirectoryKind::Terraform => "root module",
        DirectoryKind::Helm => "Helm chart",
        DirectoryKind::Terragrunt => "Terragrunt unit",
    };
    let mut advice = match workspace {
        Some(workspace) => format!("belongs to {workspace}, which is not opted in. Run {commands}"),
        None => {
            format!("is a {}{noun} without a workspace. Run {commands}", if one.is_new { "new " } else { "" })
        }
    };
    if one.kind == DirectoryKind::Terragrunt {
        advice += ". After the merge, `plumb workspace import` sets its dependencies";
    }
    if let Some(obstacle) = &one.rule_obstacle {
        return format!("{advice}. A rule matches it, but {}.", prose(obstacle, PATH_CHARS_MAX));
    }
    let rule = |options: &str| {
        let pattern = argument(&one.directory, "DIRECTORY");
        code(&format!("plumb repo rule set {pattern} {options}"), COMMAND_CHARS_MAX)
    };
    let mut rules = format!("ignore it with {}", rule("--ignore"));
    if one.is_new && one.kind == DirectoryKind::Terraform {
        rules = format!("plan it with {}, or {rules}", rule("--environment ENVIRONMENT"));
    }
    format!("{advice}. An admin can instead {rules}.")
}
