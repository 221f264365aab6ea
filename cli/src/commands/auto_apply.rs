//! Auto-apply rules: which plans are applied without a user's approval.

use chrono::{DateTime, Utc};
use clap::builder::PossibleValuesParser;
use clap::{Args, Parser};
use plumbline_core::formats::plans::RiskClass;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::approval_rules::windows::{Hours, WindowArgs};
use super::held_applies::Change;
use super::lookups::AUTO_APPLY_RULES;
use super::require_changes;
use super::selector::{Selector, SelectorArgs};
use crate::api::{Page, given, routes};
use crate::app::App;
use crate::failure::Usage;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago, facts};

/// Manage the rules that apply plans without a user's approval.
#[derive(Debug, Parser)]
#[command(name = "auto-apply")]
pub(crate) enum AutoApplyCommand {
    /// List the business unit's auto-apply rules.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show an auto-apply rule, and the workspaces that it covers.
    Show {
        /// Rule name or ID.
        rule: String,
    },
    /// Create an auto-apply rule (admin only). Runs that already await approval keep waiting.
    #[command(after_help = "Examples:
  plumb auto-apply create dev --environment dev --max-risk additive --dry-run
  plumb auto-apply create web --workspace 'web-*' --max-risk in_place --max-changes 10 --max-cost-increase 50
  plumb auto-apply create office --environment staging --max-risk in_place --days mon,tue,wed,thu \\
    --from 09:00 --to 16:00 --zone Europe/Vienna --other-hours fri=09:00-12:00
  plumb auto-apply create deploys --tag kind=service --max-risk replace \\
    --only aws_ecs_task_definition --only aws_ecs_service:task_definition")]
    Create {
        /// Name of the rule.
        name: String,
        /// Highest risk class to apply. Each class includes those listed before it. Wider access is recognized only for
        /// known resource types: cover others with a policy or an approval rule.
        #[arg(long, value_name = "CLASS", value_parser = risks())]
        max_risk: String,
        #[command(flatten)]
        settings: Settings,
    },
    /// Update an auto-apply rule (admin only). Any selector option replaces the whole selector.
    Update {
        /// Rule name or ID.
        rule: String,
        /// New name of the rule.
        #[arg(long)]
        name: Option<String>,
        /// Highest risk class to apply. Each class includes those listed before it. Wider access is recognized only for
        /// known resource types: cover others with a policy or an approval rule.
        #[arg(long, value_name = "CLASS", value_parser = risks())]
        max_risk: Option<String>,
        #[command(flatten)]
        settings: Settings,
        /// Remove the time window. The applies that it holds begin now.
        #[arg(long, conflicts_with_all = ["days", "other_hours"])]
        any_time: bool,
        /// Skip the confirmation prompt, which appears only at a terminal and if applies are held.
        #[arg(long, short)]
        yes: bool,
    },
    /// Delete an auto-apply rule (admin only). Runs that it has approved end, unless their apply has begun.
    Delete {
        /// Rule name or ID.
        rule: String,
        /// Skip the confirmation prompt, which appears only at a terminal.
        #[arg(long, short)]
        yes: bool,
    },
}

// Not a doc comment: it would replace the help of the commands that flatten it.
#[derive(Debug, Args)]
pub(crate) struct Settings {
    #[command(flatten)]
    selector: SelectorArgs,
    /// Most resource changes in a plan, including imports, moves and Helm hooks; `none` for no limit (the default).
    #[arg(long, value_name = "NUMBER", value_parser = limit)]
    max_changes: Option<Value>,
    /// Largest increase of the estimated monthly cost, as a whole amount; `none` for no limit (the default).
    #[arg(long, value_name = "AMOUNT", value_parser = limit)]
    max_cost_increase: Option<Value>,
    /// Currency of --max-cost-increase (default: USD).
    #[arg(long, value_name = "CODE")]
    currency: Option<String>,
    /// Limit the rule to this resource type, or to updates of one of its attributes; * in the type matches any characters.
    /// Repeat it for more. An update replaces the whole list, and `none` empties it (the default).
    #[arg(long, value_name = "TYPE[:ATTRIBUTE]")]
    only: Vec<String>,
    /// Approve this exact command or caution, or these types of an unknown provider, which otherwise need a user.
    /// Repeat it for more. An update replaces the whole list, and `none` empties it (the default).
    #[arg(long, value_name = "TYPE[:ATTRIBUTE]")]
    waive: Vec<String>,
    #[command(flatten)]
    window: WindowArgs,
    /// Show which of the last 100 runs the rule would have applied, and save nothing.
    #[arg(long)]
    dry_run: bool,
}

impl Settings {
    /// The options that were passed, as request fields.
    fn fields(
        &self,
        name: Option<String>,
        max_risk: Option<String>,
        selector: Option<Value>,
    ) -> anyhow::Result<Map<String, Value>> {
        let currency = self.currency.as_deref().map(str::to_ascii_uppercase);
        let mut fields = given(json!({
            "name": name, "max_risk": max_risk, "selector": selector, "currency": currency,
            "limits": entries("--only", &self.only)?,
            "waivers": entries("--waive", &self.waive)?,
        }));
        for (field, limit) in
            [("max_changes", &self.max_changes), ("max_cost_increase", &self.max_cost_increase)]
        {
            fields.extend(limit.clone().map(|limit| (field.to_owned(), limit)));
        }
        fields.extend(self.window.fields()?);
        Ok(fields)
    }
}

/// `None` if the option was not passed.
fn entries<'a>(option: &str, values: &'a [String]) -> anyhow::Result<Option<&'a [String]>> {
    match values {
        [] => Ok(None),
        [only] if only == "none" => Ok(Some(&[])),
        _ if values.iter().any(|entry| entry == "none") => {
            Err(Usage::error(format!("{option} none cannot be combined with other entries")))
        }
        _ => Ok(Some(values)),
    }
}

/// From lowest to highest.
fn risks() -> PossibleValuesParser {
    PossibleValuesParser::new(RiskClass::ALL.into_iter().rev().map(RiskClass::as_str))
}

fn limit(text: &str) -> Result<Value, &'static str> {
    match text.parse::<i32>() {
        Ok(number @ 0..) => Ok(number.into()),
        _ if text == "none" => Ok(Value::Null),
        _ => Err("expected a whole number, or none"),
    }
}

#[derive(Deserialize, Serialize)]
struct Rule {
    #[serde(skip_serializing)]
    id: String,
    name: String,
    selector: Selector,
    max_risk: String,
    max_changes: Option<i32>,
    max_cost_increase: Option<i32>,
    currency: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    allow: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    limits: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    waivers: Vec<String>,
    #[serde(flatten)]
    window: Hours,
    #[serde(default, skip_serializing)]
    warnings: Vec<String>,
    /// The warnings of a write, which the client has printed.
    #[serde(default, skip_serializing)]
    notices: Vec<serde::de::IgnoredAny>,
}

impl Rule {
    /// The limits on changes and cost.
    fn maximums(&self) -> [String; 2] {
        let cost = self.max_cost_increase.map(|amount| format!("{amount} {}/month", self.currency));
        [self.max_changes.map(|count| count.to_string()), cost]
            .map(|limit| limit.unwrap_or_else(|| "none".into()))
    }

    fn lists(&self) -> [Option<String>; 3] {
        [&self.allow, &self.limits, &self.waivers].map(|list| (!list.is_empty()).then(|| list.join(", ")))
    }

    fn warn(&self, screen: &Screen) {
        screen.warn_all(
            self.warnings
                .iter()
                .skip(self.notices.len())
                .map(|text| format!("auto-apply rule {}: {text}.", self.name)),
        );
    }
}

#[derive(Deserialize)]
struct DryRun {
    warnings: Vec<String>,
    runs: Vec<Verdict>,
}

#[derive(Deserialize)]
struct Verdict {
    run_id: String,
    workspace_name: String,
    status: String,
    created_at: Option<DateTime<Utc>>,
    outcome: String,
    reasons: Vec<String>,
}

pub(crate) async fn run(app: &App, command: AutoApplyCommand) -> anyhow::Result<Outcome> {
    match command {
        AutoApplyCommand::List { page } => {
            let rules = app.client.call(routes::LIST_AUTO_APPLY_RULES, []).page(&page).send().await?;
            let table = Table::new(&[
                "NAME",
                "WORKSPACES",
                "MAX RISK",
                "MAX CHANGES",
                "MAX COST INCREASE",
                "ALLOW",
                "ONLY",
                "WAIVE",
                "WINDOW",
            ]);
            let outcome = app.table(&rules, table, "No auto-apply rules.", |rule: Rule| {
                let [changes, cost] = rule.maximums();
                let [allow, only, waive] = rule.lists().map(|list| list.unwrap_or_else(|| "-".into()));
                let window = rule.window.describe().unwrap_or_else(|| "always".into());
                [
                    rule.name,
                    rule.selector.to_string(),
                    rule.max_risk,
                    changes,
                    cost,
                    allow,
                    only,
                    waive,
                    window,
                ]
            })?;
            for rule in rules.read::<Page<Rule>>()?.items {
                rule.warn(&app.screen);
            }
            Ok(outcome)
        }
        AutoApplyCommand::Show { rule } => {
            let id = AUTO_APPLY_RULES.id(app, &rule).await?;
            app.show(&app.client.call(routes::GET_AUTO_APPLY_RULE, [&id]).send().await?, print_rule)?;
            if !app.screen.json
                && let Ok(found) = super::rules::find(app, &id, None).await
            {
                app.screen.print(&format!("\nCovers now: {}", found.covered(usize::MAX)))?;
            }
            Ok(Outcome::Done)
        }
        AutoApplyCommand::Create { name, max_risk, settings } => {
            let fields = settings.fields(Some(name), Some(max_risk), Some(settings.selector.required()?))?;
            if settings.dry_run {
                return dry_run(app, fields).await;
            }
            let call = app.client.call(routes::CREATE_AUTO_APPLY_RULE, []).body(fields.into());
            app.show(&call.creates(None).send().await?, print_rule)
        }
        AutoApplyCommand::Update { rule, name, max_risk, settings, any_time, yes } => {
            let mut changes = settings.fields(name, max_risk, settings.selector.optional()?)?;
            if any_time {
                changes.extend([("window".into(), Value::Null), ("other_hours".into(), json!([]))]);
            }
            let body = if settings.dry_run { None } else { Some(require_changes(changes.clone())?) };
            let id = AUTO_APPLY_RULES.id(app, &rule).await?;
            let seen = app.client.call(routes::GET_AUTO_APPLY_RULE, [&id]).send().await?;
            let Some(body) = body else {
                let mut fields = given(json!(seen.read::<Rule>()?));
                fields.extend(changes);
                return dry_run(app, fields).await;
            };
            let edits_window = changes.contains_key("window") || changes.contains_key("other_hours");
            if edits_window && Change::AutoApplyWindow(&id).is_declined(app, yes).await? {
                return Ok(Outcome::Failed);
            }
            let call = app.client.call(routes::UPDATE_AUTO_APPLY_RULE, [&id]).if_match(&seen).body(body);
            app.show(&call.send().await?, print_rule)
        }
        AutoApplyCommand::Delete { rule, yes } => {
            let id = AUTO_APPLY_RULES.id(app, &rule).await?;
            Change::DeleteAutoApplyRule(&id).name_runs(app).await;
            if app.declines_at_terminal(yes, &format!("Delete auto-apply rule {rule}?")).await? {
                return Ok(Outcome::Failed);
            }
            app.client.call(routes::DELETE_AUTO_APPLY_RULE, [&id]).send().await?;
            app.say("Deleted the auto-apply rule.")
        }
    }
}

fn print_rule(screen: &Screen, rule: Rule) -> anyhow::Result<()> {
    let ([changes, cost], [allow, only, waive]) = (rule.maximums(), rule.lists());
    rule.warn(screen);
    screen.print(&facts(&[
        ("rule", Some(rule.name)),
        ("id", Some(rule.id)),
        ("workspaces", Some(rule.selector.to_string())),
        ("max risk", Some(rule.max_risk)),
        ("max changes", Some(changes)),
        ("max cost increase", Some(cost)),
        ("allow", allow),
        ("only", only),
        ("waive", waive),
        ("window", rule.window.describe()),
    ]))
}

async fn dry_run(app: &App, fields: Map<String, Value>) -> anyhow::Result<Outcome> {
    let result = app.client.call(routes::DRY_RUN_AUTO_APPLY_RULE, []).body(fields.into()).send().await?;
    app.look_up(&result, &["run_id"]).await;
    app.show(&result, |screen, DryRun { warnings, runs }: DryRun| {
        let count = |outcome: &str| runs.iter().filter(|run| run.outcome == outcome).count();
        let (applied, unknown, total) = (count("applied"), count("unknown"), runs.len());
        let mut table = Table::new(&["RUN", "WORKSPACE", "CREATED", "STATUS", "DECISION"]);
        for run in runs {
            let decision = match run.outcome.as_str() {
                "applied" => "would apply".to_owned(),
                other => format!("{}: {}", other.replace('_', " "), run.reasons.join("; ")),
            };
            table.row([
                run.run_id,
                run.workspace_name,
                ago(run.created_at, Utc::now()),
                run.status,
                decision,
            ]);
        }
        table.print(screen, "The selected workspaces have no planned apply runs.", None)?;
        if total > 0 {
            let unknown = if unknown > 0 { format!(" Not known: {unknown}.") } else { String::new() };
            screen
                .print(&format!("Runs that the rule would have applied: {applied} of {total}.{unknown}"))?;
        }
        screen.warn_all(warnings);
        screen.note("Nothing was saved.");
        Ok(())
    })
}
