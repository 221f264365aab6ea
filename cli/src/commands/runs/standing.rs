//! A run's approvals, and what its approval rules still require.

use serde::Deserialize;

use super::automatic::Automatic;
use super::view::refusal;
use crate::api::views::Run;
use crate::api::{Document, routes};
use crate::app::App;
use crate::commands::approval_rules::approvers;
use crate::outcome::Outcome;
use crate::output::Table;

#[derive(Deserialize)]
struct Standing {
    approvals: Vec<Vote>,
    #[serde(default)]
    uncounted: Vec<Vote>,
    rules: Vec<Rule>,
    are_rules_known: Option<bool>,
    missing_after_caller: Option<i16>,
}

#[derive(Deserialize)]
struct Vote {
    user_name: Option<String>,
    reason: Option<String>,
}

#[derive(Deserialize)]
struct Rule {
    name: String,
    counted: i16,
    needed: i16,
    missing: Option<String>,
    #[serde(default)]
    teams: Vec<String>,
    #[serde(default)]
    users: Vec<String>,
    obstacle: Option<String>,
}

impl Standing {
    /// One line for each unmet rule that names users, each rule that cannot be met and each vote that does not count.
    async fn remarks(&self, app: &App) -> Vec<String> {
        let mut lines = Vec::new();
        for rule in self.rules.iter().filter(|rule| rule.missing.is_some() && !rule.users.is_empty()) {
            app.look_up_text(&rule.users.join("\n")).await;
            let from = approvers(app, &rule.teams, &rule.users);
            lines.push(format!("Approval rule {} accepts approvals from {from}.", rule.name));
        }
        for rule in &self.rules {
            lines.extend(
                rule.obstacle.iter().map(|why| format!("Approval rule {} cannot be met: {why}.", rule.name)),
            );
        }
        for vote in &self.uncounted {
            let user = vote.user_name.as_deref().unwrap_or("a user");
            lines.extend(
                vote.reason.iter().map(|why| format!("The approval by {user} no longer counts: {why}.")),
            );
        }
        lines
    }
}

/// `plumb run approvals`
pub(super) async fn show(app: &App, run: &str) -> anyhow::Result<Outcome> {
    let document = app.client.call(routes::GET_APPROVALS, [run]).send().await?;
    if app.screen.json {
        app.screen.document(&document)?;
        return Ok(Outcome::Done);
    }
    let found: Standing = document.read()?;
    let mut remarks = found.remarks(app).await;
    let names = Vec::from_iter(found.approvals.iter().filter_map(|vote| vote.user_name.as_deref()));
    if !names.is_empty() {
        remarks.insert(0, format!("Approved by {}.", names.join(", ")));
    }
    let mut table = Table::new(&["RULE", "APPROVED", "MISSING"]);
    for rule in &found.rules {
        let missing = rule.missing.clone().unwrap_or_else(|| "-".into());
        table.row([rule.name.clone(), format!("{} of {}", rule.counted, rule.needed), missing]);
    }
    if found.are_rules_known == Some(false) {
        let count = found.approvals.len();
        app.screen
            .print(&format!("Approvals: {count}. There is no record of which approval rules applied."))?;
        if !found.rules.is_empty() {
            app.screen.print("These rules are unchanged since the approval:")?;
            table.print(&app.screen, "", None)?;
        }
    } else if found.rules.is_empty() {
        let count = found.approvals.len();
        let given = if count == 0 { given_without_votes(app, run).await } else { None };
        app.screen.print(&given.unwrap_or_else(|| format!("Approvals: {count} (1 required).")))?;
    } else {
        table.print(&app.screen, "", None)?;
        remarks.extend(as_of_approval(app, run).await?);
    }
    for remark in remarks {
        app.screen.print(&remark)?;
    }
    Ok(Outcome::Done)
}

/// How a run without votes was approved. `None` if it was not, or if the request fails.
async fn given_without_votes(app: &App, run: &str) -> Option<String> {
    let document = app.client.call(routes::GET_RUN, [run]).send().await.ok()?;
    document.read::<serde_json::Value>().ok()?["approved_at"].as_str()?;
    Some(match document.read::<Automatic>().ok()?.approver() {
        Some(approver) => format!("Approved by {approver}."),
        None => "Approved without a user's vote.".into(),
    })
}

/// Whether the caller's approval would meet every rule. `false` if the server does not report it.
pub(in crate::commands) async fn is_met_by_caller(app: &App, run: &str) -> bool {
    let found =
        app.client.call(routes::GET_APPROVALS, [run]).send().await.and_then(|one| one.read::<Standing>());
    found.is_ok_and(|found| found.missing_after_caller == Some(0))
}

/// Explains that the table of an approved run is history, and why a rule in it can be unmet.
async fn as_of_approval(app: &App, run: &str) -> anyhow::Result<Option<String>> {
    let run: serde_json::Value = app.client.call(routes::GET_RUN, [run]).send().await?.read()?;
    let remark = match (run["approved_at"].is_string(), run["break_glass"].is_null()) {
        (true, true) => "These were the rules at the approval.",
        (true, false) => "These were the rules at the approval. An admin overrode them with break-glass.",
        (false, false) => "An admin overrode these rules with break-glass, so one approval is enough.",
        (false, true) => return Ok(None),
    };
    Ok(Some(remark.to_owned()))
}

/// From whom a waiting run needs approval, and what prevents it. `None` if any approver will do, or if the request fails.
pub(in crate::commands) async fn waiting_for(app: &App, document: &Document) -> Option<String> {
    let run: Run = document.read().ok()?;
    let found: Standing = app.client.call(routes::GET_APPROVALS, [&run.id]).send().await.ok()?.read().ok()?;
    let of_teams = found.rules.iter().filter(|rule| !rule.teams.is_empty());
    let mut lines = Vec::from_iter(
        of_teams.filter_map(|rule| Some(format!("Approval rule {}: {}.", rule.name, rule.missing.as_ref()?))),
    );
    lines.extend(found.remarks(app).await);
    let is_met = !found.approvals.is_empty() && found.rules.iter().all(|rule| rule.missing.is_none());
    if is_met && run.status == "awaiting_approval" {
        let next = match refusal(&document.read::<serde_json::Value>().ok()?, "approve") {
            None => format!("To start the apply, approve again: plumb approve {}", app.screen.named(&run.id)),
            Some(_) => "The apply starts when an approver approves again.".to_owned(),
        };
        lines.push(format!("The approval rules are met. {next}"));
    }
    (!lines.is_empty()).then(|| lines.join("\n"))
}
