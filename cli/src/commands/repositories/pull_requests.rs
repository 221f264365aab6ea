//! Pull requests and the runs of the workspaces that they affect.

use anyhow::Context as _;
use clap::Args;
use serde::Deserialize;

use super::{find_id, find_optional_id};
use crate::api::routes;
use crate::api::views::PullRequest;
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, facts};

/// `plumb repo pulls`
#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// Repository ID, URL or OWNER/NAME (default: all repositories).
    repo: Option<String>,
    /// Filter by status.
    #[arg(long, value_parser = ["open", "merged", "closed"])]
    status: Option<String>,
    #[command(flatten)]
    page: PageArgs,
}

/// The response of `GET /pull-requests/{id}`.
#[derive(Deserialize)]
struct Described {
    #[serde(flatten)]
    pull: PullRequest,
    #[serde(default)]
    unplanned_directories: Vec<Unplanned>,
    #[serde(default)]
    proposals: Vec<Proposal>,
    #[serde(default)]
    runs: Vec<ListedRun>,
    #[serde(default)]
    not_applied_workspace_ids: Vec<String>,
    #[serde(default)]
    uncertain_workspace_ids: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Proposal {
    workspace_name: String,
    kind: String,
    directory: String,
    moved_from: Option<String>,
    choice: Option<String>,
    is_unconfirmed: bool,
}

#[derive(Deserialize)]
struct ListedRun {
    run_id: String,
    workspace_name: String,
    role: String,
    status: String,
    status_reason: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Unplanned {
    directory: String,
    kind: String,
    is_new: bool,
    moved_from: Option<String>,
    workspace_name: Option<String>,
    commands: Vec<String>,
    ignored_by: Option<String>,
    rule_obstacle: Option<String>,
}

pub(super) async fn list(app: &App, args: &ListArgs) -> anyhow::Result<Outcome> {
    let repository = find_optional_id(app, args.repo.as_deref()).await?;
    let call = app.client.call(routes::LIST_PULL_REQUESTS, []).query("repository_id", repository);
    let found = call.query("status", args.status.as_ref()).page(&args.page).send().await?;
    let table = Table::new(&["NUMBER", "STATUS", "AUTHOR", "WORKSPACES", "TITLE", "URL"]).shrinking("TITLE");
    app.table(&found, table, "No pull requests.", |pull: PullRequest| {
        let (status, workspaces) = (status(&pull), pull.workspaces.len().to_string());
        [pull.number.to_string(), status, pull.author, workspaces, pull.title, pull.url]
    })
}

pub(super) async fn show(app: &App, repo: &str, number: i64) -> anyhow::Result<Outcome> {
    let repository = find_id(app, repo).await?;
    let call = app.client.call(routes::LIST_PULL_REQUESTS, []).query("repository_id", Some(repository));
    let found = call.find(|pull: &PullRequest| pull.number == number).await?;
    let found =
        found.with_context(|| format!("pull request {number} not found; see plumb repo pulls {repo}"))?;
    let pull = app.client.call(routes::GET_PULL_REQUEST, [&found.id]).send().await?;
    app.look_up(&pull, &["plan_run_id", "apply_run_id", "run_id"]).await;
    app.show(&pull, describe)
}

fn describe(screen: &Screen, described: Described) -> anyhow::Result<()> {
    let Described { pull, unplanned_directories, proposals, runs, .. } = described;
    let status = status(&pull);
    screen.print(&facts(&[
        ("pull request", Some(format!("#{} {}", pull.number, pull.title))),
        ("url", Some(pull.url)),
        ("status", Some(status)),
        ("author", Some(pull.author)),
        ("branch", Some(format!("{} into {}", pull.head_branch, pull.base_branch))),
        ("commit", Some(pull.head_sha)),
        ("merge commit", pull.merge_commit_sha),
        ("warning", pull.notice),
        ("report error", pull.report_error),
    ]))?;
    screen.print("")?;
    let mut table =
        Table::new(&["WORKSPACE", "ENVIRONMENT", "PLAN RUN", "APPLY RUN", "NOTES"]).shrinking("NOTES");
    for workspace in pull.workspaces {
        let is_in = |ids: &[String]| ids.contains(&workspace.workspace_id);
        let notes = words(&[
            (is_in(&described.not_applied_workspace_ids), "not applied"),
            (is_in(&described.uncertain_workspace_ids), "possibly not applied"),
            (workspace.is_removed, "stack removed"),
            (workspace.is_outdated, "outdated"),
            (workspace.is_provisional, "provisional"),
            (workspace.is_held, "held"),
        ]);
        let [plan, apply] =
            [workspace.plan_run_id, workspace.apply_run_id].map(|id| id.unwrap_or_else(|| "-".into()));
        table.row([workspace.name, workspace.environment, plan, apply, notes]);
    }
    table.print(screen, "It affects no workspace with runs from Git.", None)?;
    if !proposals.is_empty() {
        screen.print("\nStack changes:")?;
    }
    proposals.iter().try_for_each(|one| screen.print(&proposal(one)))?;
    if !runs.is_empty() {
        print_runs(screen, runs)?;
    }
    if !unplanned_directories.is_empty() {
        screen.print("\nDirectories without a plan:")?;
    }
    unplanned_directories.iter().try_for_each(|one| screen.print(&unplanned(one)))
}

fn print_runs(screen: &Screen, runs: Vec<ListedRun>) -> anyhow::Result<()> {
    screen.print("\nRuns, oldest first:")?;
    let mut table = Table::new(&["RUN", "WORKSPACE", "ROLE", "STATUS", "REASON"]);
    for run in runs {
        let reason = run.status_reason.unwrap_or_else(|| "-".into());
        table.row([run.run_id, run.workspace_name, run.role, screen.status(&run.status), reason]);
    }
    table.print(screen, "No runs.", None)
}

fn proposal(one: &Proposal) -> String {
    let what = match (one.kind.as_str(), one.choice.as_deref(), &one.moved_from) {
        ("added", ..) if one.is_unconfirmed => "added; no credentials until an admin confirms it".to_owned(),
        ("moved", _, Some(from)) if *from != one.directory => format!("moved from {from}"),
        ("moved", ..) => "settings changed".to_owned(),
        ("removed", Some(choice), _) => format!("removed; a user chose to {choice} its resources"),
        ("removed", None, _) => "removed; choose by comment to destroy or keep its resources".to_owned(),
        (kind, ..) => kind.to_owned(),
    };
    format!("  {} ({}): {what}", one.workspace_name, one.directory).replace(char::is_control, "?")
}

fn unplanned(one: &Unplanned) -> String {
    let why = match (&one.ignored_by, &one.rule_obstacle, &one.moved_from, &one.workspace_name) {
        (Some(parent), ..) => format!("ignored with {parent}"),
        (_, Some(obstacle), ..) => format!("not proposed: {obstacle}"),
        (.., Some(from), _) => format!("moved from {from}"),
        (.., Some(name)) => format!("runs from Git are off in workspace {name}"),
        _ if one.is_new => "new, no workspace".to_owned(),
        _ => "no workspace".to_owned(),
    };
    // The author of a pull request chooses its paths.
    let heading = format!("  {} ({}): {why}", one.directory, one.kind).replace(char::is_control, "?");
    let commands = one.commands.iter().filter(|_| one.ignored_by.is_none());
    commands.fold(heading, |text, command| format!("{text}\n    {command}"))
}

fn status(pull: &PullRequest) -> String {
    words(&[(true, pull.status.as_str()), (pull.is_draft, "draft"), (pull.is_fork, "fork")])
}

fn words(flags: &[(bool, &str)]) -> String {
    Vec::from_iter(flags.iter().filter(|(is_set, _)| *is_set).map(|(_, word)| *word)).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proposal_says_what_happens_to_its_stack() {
        for (fields, end) in [
            (r#"{"kind": "added", "is_unconfirmed": true}"#, "until an admin confirms it"),
            (r#"{"kind": "moved", "directory": "b", "moved_from": "a\n"}"#, "(b): moved from a?"),
            (r#"{"kind": "moved", "directory": "a", "moved_from": "a"}"#, "settings changed"),
            (r#"{"kind": "removed"}"#, "destroy or keep its resources"),
            (r#"{"kind": "removed", "choice": "keep"}"#, "chose to keep its resources"),
        ] {
            let shown = proposal(&serde_json::from_str(fields).unwrap());
            assert!(shown.ends_with(end), "{shown}");
        }
    }

    #[test]
    fn an_unplanned_directory_has_its_commands_unless_it_is_ignored() {
        let mut one = Unplanned {
            directory: "dns\n".into(),
            kind: "terraform".into(),
            is_new: true,
            commands: vec!["plumb workspace create dns".into()],
            ..Unplanned::default()
        };
        assert_eq!(unplanned(&one), "  dns? (terraform): new, no workspace\n    plumb workspace create dns");
        (one.commands, one.rule_obstacle) = (Vec::new(), Some("its name is taken".into()));
        assert_eq!(unplanned(&one), "  dns? (terraform): not proposed: its name is taken");
        one.commands.push("plumb workspace git dns --enable".into());
        one.ignored_by = Some(".".into());
        assert_eq!(unplanned(&one), "  dns? (terraform): ignored with .");
    }
}
