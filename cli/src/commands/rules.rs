//! `plumb rule`: all rules as sentences. Each kind of rule has its own command for changes.

use anyhow::bail;
use clap::{Args, Parser};
use plumbline_core::orchestration::names::is_short_id;
use serde::Deserialize;
use serde_json::Value;

use super::lookups::first_of;
use super::workspaces;
use crate::api::views::Workspace;
use crate::api::{Document, Page, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, facts};

/// The workspaces that a row of the list names.
const NAMES_MAX: usize = 3;

/// Show who can change a workspace, who must approve, when, and what applies automatically.
#[derive(Parser)]
#[command(
    name = "rule",
    after_help = "To change rules:
  plumb gate           Whether scan, policy and budget findings block a run
  plumb policy         Rego policies that check plans
  plumb approval-rule  Who must approve, and in which time window
  plumb auto-apply     Which plans are applied without approval
  plumb drift rule     Which drift is repaired without approval
  plumb exception      What is exempt from a rule"
)]
pub(crate) enum RuleCommand {
    /// List all rules, or explain those of one workspace.
    List {
        /// Workspace name or ID (default: list the rules of all workspaces).
        workspace: Option<String>,
    },
    /// Show what a rule does, and the workspaces that it covers.
    Show(ShowArgs),
}

#[derive(Debug, Args)]
pub(crate) struct ShowArgs {
    /// Rule name or ID.
    rule: String,
}

#[derive(Deserialize)]
pub(super) struct Rule {
    kind: String,
    id: Option<String>,
    name: String,
    summary: String,
    workspace_count: usize,
    workspaces: Vec<String>,
    #[serde(skip)]
    json: Value,
}

#[derive(Deserialize)]
struct Answers {
    answers: Vec<Answer>,
}

#[derive(Deserialize)]
struct Answer {
    question: String,
    statements: Vec<Statement>,
}

#[derive(Deserialize)]
struct Statement {
    text: String,
    kind: Option<String>,
    rule: Option<String>,
}

impl Rule {
    /// The `rule` filter of the list of workspaces. `None` for a gate or a policy, which covers all.
    pub(super) fn filter(&self) -> Option<String> {
        self.id.clone().filter(|_| self.kind != "policy")
    }

    /// Names at most `max` workspaces.
    pub(super) fn covered(&self, max: usize) -> String {
        match self.workspace_count {
            _ if self.filter().is_none() => "all".into(),
            0 => "none".into(),
            count => first_of(&self.workspaces[..self.workspaces.len().min(max)], count),
        }
    }
}

pub(crate) async fn run(app: &App, command: RuleCommand) -> anyhow::Result<Outcome> {
    match command {
        RuleCommand::List { workspace: None } => {
            let table = Table::new(&["KIND", "NAME", "WORKSPACES", "RULE"]);
            app.table(&list(app).await?, table, "No rules.", |rule: Rule| {
                let covered = rule.covered(NAMES_MAX);
                [label(&rule.kind), rule.name, covered, rule.summary]
            })
        }
        RuleCommand::List { workspace: Some(workspace) } => {
            let id = workspaces::get(app, &workspace).await?.read::<Workspace>()?.id;
            let answers = app.client.call(routes::GET_WORKSPACE_RULES, [&id]).send().await;
            app.show(&answers?, print_answers)
        }
        RuleCommand::Show(args) => show(app, &args, None).await,
    }
}

pub(super) async fn show(app: &App, args: &ShowArgs, kind: Option<&str>) -> anyhow::Result<Outcome> {
    let rule = find(app, &args.rule, kind).await?;
    app.report(
        &Document::of(&rule.json),
        &facts(&[
            ("name", Some(rule.name.clone())),
            ("kind", Some(label(&rule.kind))),
            ("id", rule.id.clone()),
            ("rule", Some(rule.summary.clone())),
            ("workspaces", Some(rule.covered(usize::MAX))),
        ]),
    )?;
    if rule.filter().is_some() && rule.workspace_count > rule.workspaces.len() {
        app.screen.note("List all: plumb workspace list --rule NAME");
    }
    Ok(Outcome::Done)
}

/// The only rule with this name, ID or short ID, among those of the kind.
pub(super) async fn find(app: &App, text: &str, kind: Option<&str>) -> anyhow::Result<Rule> {
    let is_id = |id: &str| id == text || (is_short_id(text) && id.ends_with(&text.to_ascii_lowercase()));
    let mut found = Vec::new();
    for json in list(app).await?.read::<Page<Value>>()?.items {
        let rule = Rule::deserialize(&json)?;
        if kind.is_none_or(|kind| kind == rule.kind)
            && (rule.name == text || rule.id.as_deref().is_some_and(is_id))
        {
            found.push(Rule { json, ..rule });
        }
    }
    match found.len() {
        0 => bail!("rule `{text}` not found; see plumb rule list"),
        1 => Ok(found.remove(0)),
        _ => {
            let line =
                |rule: &Rule| format!("\n  {}  {}", rule.id.as_deref().unwrap_or("-"), label(&rule.kind));
            bail!(
                "several rules are named `{text}`; specify an ID:{}",
                String::from_iter(found.iter().map(line))
            )
        }
    }
}

/// Continues the text of `plumb workspace show`, which succeeds without the answers too.
pub(super) async fn append_answers(app: &App, workspace_id: &str) -> anyhow::Result<Outcome> {
    if !app.screen.json {
        match app.client.call(routes::GET_WORKSPACE_RULES, [workspace_id]).send().await {
            Ok(answers) => {
                app.screen.print("")?;
                print_answers(&app.screen, answers.read()?)?;
            }
            Err(error) => app.screen.tell(&format!("The workspace's rules are not shown: {error}")),
        }
    }
    Ok(Outcome::Done)
}

async fn list(app: &App) -> anyhow::Result<Document> {
    app.client.call(routes::LIST_RULES, []).send().await
}

fn print_answers(screen: &Screen, Answers { answers }: Answers) -> anyhow::Result<()> {
    for Answer { question, statements } in answers {
        screen.print(&question)?;
        for Statement { text, kind, rule } in statements {
            let source = kind.zip(rule).map(|(kind, name)| format!(" ({} {name})", label(&kind)));
            screen.print(&format!("  {text}{}", source.unwrap_or_default()))?;
        }
    }
    Ok(())
}

/// A kind of rule, as the command that changes it.
fn label(kind: &str) -> String {
    if kind == "drift_repair" { "drift rule".into() } else { kind.replace('_', "-") }
}
