//! `plumb approval-rule update`

use anyhow::ensure;
use clap::Args;
use serde_json::{Value, json};

use super::limits::{LimitArgs, RemovalArgs};
use super::{ApprovalRule, WindowArgs, tell, user_ids};
use crate::api::{given, routes};
use crate::app::App;
use crate::commands::held_applies::Change;
use crate::commands::lookups::APPROVAL_RULES;
use crate::failure::Usage;
use crate::outcome::Outcome;

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "command-line switches")]
pub(crate) struct UpdateArgs {
    /// Approval rule name or ID.
    rule: String,
    /// New name.
    #[arg(long)]
    name: Option<String>,
    /// Lowest risk class that the rule applies to, such as `destroy`.
    #[arg(long, value_name = "CLASS")]
    risk: Option<String>,
    /// Number of different users who must approve, 1 to 10.
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..=10))]
    approvers: Option<u32>,
    /// Do not count an approval from the run's author.
    #[arg(long)]
    not_author: bool,
    /// Count an approval from the run's author.
    #[arg(long, conflicts_with = "not_author")]
    allow_author: bool,
    /// Count approvals from the members of this team; repeat for more.
    #[arg(long, value_name = "TEAM")]
    add_team: Vec<String>,
    /// Remove this team from the rule; repeat for more.
    #[arg(long, value_name = "TEAM")]
    remove_team: Vec<String>,
    /// Count approvals from this user (email address or ID); repeat for more.
    #[arg(long, value_name = "USER")]
    add_user: Vec<String>,
    /// Remove this user (email address or ID) from the rule; repeat for more.
    #[arg(long, value_name = "USER")]
    remove_user: Vec<String>,
    /// Remove all teams and users, so that any user with permission to approve counts.
    #[arg(long, conflicts_with_all = ["add_team", "remove_team", "add_user", "remove_user"])]
    any_approver: bool,
    #[command(flatten)]
    limits: LimitArgs,
    #[command(flatten)]
    removed_limits: RemovalArgs,
    #[command(flatten)]
    window: WindowArgs,
    /// Remove the time window.
    #[arg(long, conflicts_with_all = ["days", "other_hours"])]
    any_time: bool,
    /// Accept approvals outside the time window too. The apply waits for the window.
    #[arg(long, conflicts_with = "any_time")]
    early_votes: bool,
    /// Accept approvals only inside the time window.
    #[arg(long, conflicts_with = "early_votes")]
    no_early_votes: bool,
    /// Save the rule even if its time window never overlaps with that of another rule on some workspace.
    #[arg(long)]
    confirm_windows: bool,
    /// Skip the confirmation prompt, which appears only at a terminal and if applies are held.
    #[arg(long, short)]
    yes: bool,
}

pub(super) async fn run(app: &App, args: UpdateArgs) -> anyhow::Result<Outcome> {
    let id = APPROVAL_RULES.id(app, &args.rule).await?;
    let seen = app.client.call(routes::GET_APPROVAL_RULE, [&id]).send().await?;
    let rule: ApprovalRule = seen.read()?;
    let (added, removed) = (user_ids(app, &args.add_user).await?, user_ids(app, &args.remove_user).await?);
    for (user, id) in args.remove_user.iter().zip(&removed) {
        ensure!(lists(&rule.users, id), "approval rule {} does not name the user {user}", rule.name);
    }
    for team in &args.remove_team {
        let known = if rule.teams.is_empty() { "none".to_owned() } else { rule.teams.join(", ") };
        ensure!(
            lists(&rule.teams, team),
            "approval rule {} has no team {team}; its teams: {known}",
            rule.name
        );
    }
    let teams = edited(&rule.teams, &args.add_team, &args.remove_team);
    let users = edited(&rule.users, &added, &removed);
    let has_approvers = !rule.teams.is_empty() || !rule.users.is_empty();
    if has_approvers && teams.is_empty() && users.is_empty() {
        return Err(Usage::error(
            "without teams and users, the rule accepts any user who can approve; add another team or user, or use \
             --any-approver",
        ));
    }
    let mut body = given(json!({
        "name": args.name, "risk_min": args.risk, "approvers_min": args.approvers,
        "not_author": (args.not_author || args.allow_author).then_some(args.not_author),
        "teams": (args.add_team.len() + args.remove_team.len() > 0).then_some(teams),
        "users": (added.len() + removed.len() > 0).then_some(users),
        "early_votes": (args.early_votes || args.no_early_votes).then_some(args.early_votes),
    }));
    body.extend(args.window.fields()?);
    body.extend(args.limits.fields(app, &args.removed_limits, rule.selector.as_ref()).await?);
    let cleared = [
        (args.any_approver, "teams", json!([])),
        (args.any_approver, "users", json!([])),
        (args.any_time, "window", Value::Null),
    ];
    body.extend(
        cleared.into_iter().filter(|(is_set, ..)| *is_set).map(|(_, field, value)| (field.into(), value)),
    );
    if body.is_empty() {
        return Err(Usage::error("specify at least one change; see plumb approval-rule update --help"));
    }
    let edits_window = body.contains_key("window") || body.contains_key("other_hours");
    if edits_window && Change::ApprovalWindow(&id).is_declined(app, args.yes).await? {
        return Ok(Outcome::Failed);
    }
    body.extend(given(json!({ "confirm_windows": args.confirm_windows.then_some(true) })));
    let call = app.client.call(routes::UPDATE_APPROVAL_RULE, [&id]).if_match(&seen).body(body.into());
    tell(app, &call.send().await?, "Updated")
}

fn lists(list: &[String], item: &str) -> bool {
    list.iter().any(|listed| listed.eq_ignore_ascii_case(item))
}

fn edited(list: &[String], added: &[String], removed: &[String]) -> Vec<String> {
    let mut result = Vec::new();
    for item in list.iter().chain(added) {
        if !lists(&result, item) && !lists(removed, item) {
            result.push(item.clone());
        }
    }
    result
}
