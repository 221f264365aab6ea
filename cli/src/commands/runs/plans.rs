//! How a run's plan looks: a line for each resource, or every attribute that changes.

use std::collections::BTreeSet;

use clap::Args;
use plumbline_core::formats::plans::REASON_REFRESH;
use serde_json::{Value, json};
use uuid::Uuid;

use super::notices::Review;
use super::view::summary;
use super::{effects, expiry, releases};
use crate::api::views::{AttributeChange, Plan, PlanChange, Run};
use crate::api::{ApiError, Document, Page, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Tone, one_line};

/// Classes of risk that are named wherever a change is.
const NAMED: [&str; 2] = ["stateful_destroy", "iam_widening"];

/// How much of each change a list shows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::commands) enum Depth {
    Addresses,
    Values,
}

/// Which changes.
#[derive(Debug, Args)]
pub(crate) struct ChangesArgs {
    /// Run ID or short ID.
    run: Uuid,
    /// Filter by a change's highest risk class, such as `destroy`, `iam_widening` or `stateful_destroy`.
    #[arg(long, value_name = "CLASS")]
    risk: Option<String>,
    /// Filter by action: create, update, delete, replace or forget.
    #[arg(long)]
    action: Option<String>,
    /// Filter by resource address.
    #[arg(long)]
    address: Option<String>,
    /// Show all changes instead of one page.
    #[arg(long, conflicts_with = "cursor")]
    all: bool,
    #[command(flatten)]
    page: PageArgs,
}

/// Shows what a plan changes, attribute by attribute.
pub(super) async fn changes(app: &App, args: ChangesArgs) -> anyhow::Result<Outcome> {
    let id = args.run.to_string();
    let call = app.client.call(routes::LIST_PLAN_CHANGES, [&id]).query("risk", args.risk);
    let call = call.query("action", args.action).query("address", args.address);
    let call = call.page(&args.page);
    let changes = if args.all {
        call.all::<Value>().await.map(|items| Document::of(&json!({ "items": items })))
    } else {
        call.send().await
    };
    let changes = match changes {
        Err(error) if expiry::is_cause(&error) && !app.screen.json => {
            let run: Run = app.client.call(routes::GET_RUN, [&id]).send().await?.read()?;
            if run.plan_summary.is_some() {
                app.screen.print(&verdict(app, &run).await?)?;
            }
            return Err(error);
        }
        Err(error) if matches!(error.downcast_ref(), Some(ApiError::Problem(it)) if it.status == 404) => {
            let run: Run = app.client.call(routes::GET_RUN, [&id]).send().await?.read()?;
            anyhow::ensure!(run.plan_summary.is_some(), "run {id} has no plan: it is {}", words(&run.status));
            return Err(error);
        }
        other => other?,
    };
    let (mut outside_change, mut is_helm) = ("", false);
    if !app.screen.json {
        let run: Run = app.client.call(routes::GET_RUN, [&id]).send().await?.read()?;
        (outside_change, is_helm) = (run.outside_change(), run.is_helm());
        let plan: Plan = app.client.call(routes::GET_PLAN, [&id]).send().await?.read()?;
        let totals = format!("{}\n{}", heading(&run), risk(&plan));
        app.screen.print(&effects::above(app, &run, totals).await?)?;
    }
    app.show(&changes, |screen, page: Page<PlanChange>| {
        for change in page.items {
            let change = if is_helm { releases::without_output_prefix(change) } else { change };
            screen.print(&format!("\n{}", described(screen, &change, outside_change)))?;
        }
        if let Some(next) = page.next_cursor {
            screen.note(&format!("Next page: --cursor {next}. All pages: --all"));
        }
        Ok(())
    })
}

/// The plan's summary and what it does to each resource, the most dangerous first.
pub(in crate::commands) async fn plan(app: &App, run: &Run) -> anyhow::Result<String> {
    listed(app, run, Depth::Addresses).await
}

/// [`plan`], optionally with the changed values. Only the summary if the changes have expired.
pub(in crate::commands) async fn listed(app: &App, run: &Run, depth: Depth) -> anyhow::Result<String> {
    match list_changes(app, run, depth).await {
        Err(error) if expiry::is_cause(&error) => verdict(app, run).await,
        other => other,
    }
}

async fn list_changes(app: &App, run: &Run, depth: Depth) -> anyhow::Result<String> {
    if run.is_helm() {
        return releases::plan(app, run, depth).await;
    }
    // A check that found drift lists the outside changes, which have no risk. Its report has the mismatches too.
    let found_drift = run.command == "drift" && !run.is_clean_drift_check();
    let call =
        app.client.call(routes::LIST_PLAN_CHANGES, [&run.id]).query("risk", found_drift.then_some("no_op"));
    let document = call.send().await?;
    let changes: Page<PlanChange> = document.read()?;
    let mut listed: Vec<&PlanChange> = changes.items.iter().collect();
    let tolerated = if found_drift {
        listed.retain(|change| change.kind == "drift");
        let counted = run.plan_summary.as_ref().and_then(|plan| usize::try_from(plan.drift).ok());
        listed.len().saturating_sub(counted.unwrap_or_default())
    } else if run.is_clean_drift_check() {
        // An object can be both an outside change and a planned one.
        let mut seen = BTreeSet::new();
        listed.retain(|change| {
            change.kind != "output" && change.action != "read" && seen.insert(change.address.clone())
        });
        listed.len()
    } else if depth == Depth::Values {
        listed.retain(|change| change.action != "read" && change.kind != "drift");
        0
    } else {
        // What is only read or has changed outside comes last, and is nothing to approve.
        listed.retain(|change| change.risk.first().is_none_or(|risk| risk != "no_op"));
        0
    };
    let verdict = verdict(app, run).await?;
    let mut lines = vec![match tolerated {
        0 => verdict,
        1 => format!("{verdict} 1 difference below is tolerated."),
        count => format!("{verdict} {count} differences below are tolerated."),
    }];
    lines.extend(listed.into_iter().map(|change| match depth {
        Depth::Addresses => {
            let refresh = change.reason.as_deref().filter(|reason| *reason == REASON_REFRESH).map(words);
            let notes = dangers(change).into_iter().chain(origins(change)).chain(refresh);
            headline(&app.screen, change, &Vec::from_iter(notes))
        }
        Depth::Values => described(&app.screen, change, run.outside_change()),
    }));
    lines.extend(rest(app, run, &document).await?);
    Ok(lines.join("\n"))
}

/// The line that ends the first page of changes, if more follow.
pub(super) async fn rest(app: &App, run: &Run, page: &Document) -> anyhow::Result<Option<String>> {
    let page: Value = page.read()?;
    if page["next_cursor"].is_null() {
        return Ok(None);
    }
    let shown = page["items"].as_array().map_or(0, Vec::len) as u64;
    let left =
        page["total"].as_u64().map(|total| format!("{} ", total.saturating_sub(shown))).unwrap_or_default();
    Ok(Some(format!("  and {left}more: plumb run changes {} --all", app.named(&run.id).await)))
}

/// Where an imported or moved resource comes from.
fn origins(change: &PlanChange) -> impl Iterator<Item = String> {
    let imported = change.import_id.as_ref().map(|id| format!("imported from {id}"));
    imported
        .into_iter()
        .chain(change.previous_address.as_ref().map(|address| format!("moved from {address}")))
}

/// The plan's summary. A drift check whose plan is in doubt cannot rule drift out.
async fn verdict(app: &App, run: &Run) -> anyhow::Result<String> {
    if run.is_clean_drift_check() {
        let review: Review = app.client.call(routes::GET_RUN, [&run.id]).send().await?.read()?;
        if let Some(doubt) = review.notices.iter().find(|notice| notice.doubts_plan()) {
            return Ok(format!("Not checked: {}.", doubt.summary.trim_end_matches('.')));
        }
    }
    Ok(summary(run))
}

/// The full plan below its summary.
pub(super) async fn plan_text(app: &App, run: &Run) -> anyhow::Result<String> {
    let text = download_text(app, run).await?;
    Ok(format!("{}\n\n{text}", heading(run)))
}

pub(super) async fn download_text(app: &App, run: &Run) -> anyhow::Result<String> {
    let response = app.client.call(routes::GET_PLAN_TEXT, [&run.id]).download().await?;
    // The URL is presigned, so it must not appear in an error.
    Ok(response.text().await.map_err(reqwest::Error::without_url)?)
}

/// The summary above a full plan, which may list differences that a drift check tolerates.
pub(super) fn heading(run: &Run) -> String {
    let note = if run.is_clean_drift_check() { " Any differences below are tolerated." } else { "" };
    format!("{}{note}", summary(run))
}

fn risk(plan: &Plan) -> String {
    let counts = plan.changes.iter().map(|count| format!("{} {}", count.changes, words(&count.risk)));
    let counts = counts.collect::<Vec<_>>().join(", ");
    let by_name = "\nThis plan does not mark sensitive values, so they were hidden based on attribute names.";
    let counts = if counts.is_empty() { "none" } else { &counts };
    format!("Risk: {counts}{}", if plan.hidden_by_name { by_name } else { "" })
}

fn words(name: &str) -> String {
    name.replace('_', " ")
}

pub(super) fn dangers(change: &PlanChange) -> Vec<String> {
    change.risk.iter().filter(|risk| NAMED.contains(&risk.as_str())).map(|risk| words(risk)).collect()
}

pub(super) fn headline(screen: &Screen, change: &PlanChange, notes: &[String]) -> String {
    let notes = if notes.is_empty() { String::new() } else { format!("  ({})", notes.join(", ")) };
    let (mark, tone) =
        if change.kind == "invocation" { ("!", Tone::Attention) } else { mark(&change.action) };
    let text = one_line(&format!("{}{notes}", change.address));
    format!("  {} {text}", screen.paint(tone, &format!("{mark:>3}")))
}

/// What happens to a resource in one or more characters, as Terraform writes it.
fn mark(action: &str) -> (&'static str, Tone) {
    match action {
        "create" => ("+", Tone::Good),
        "update" => ("~", Tone::Attention),
        "delete" => ("-", Tone::Bad),
        "replace" => ("-/+", Tone::Bad),
        "read" => ("<=", Tone::Faint),
        "forget" => (".", Tone::Faint),
        "create_and_forget" => ("+/.", Tone::Attention),
        "no_op" => ("", Tone::Faint),
        _ => ("?", Tone::Bad),
    }
}

pub(super) fn described(screen: &Screen, change: &PlanChange, outside_change: &str) -> String {
    let mut notes = dangers(change);
    notes.extend(match change.kind.as_str() {
        "drift" => Some(outside_change.to_owned()),
        "deferred" => Some("deferred".to_owned()),
        "invocation" => Some("invoked".to_owned()),
        _ => None,
    });
    notes.extend(origins(change));
    notes.extend(change.deposed.as_ref().map(|key| format!("deposed object {key}")));
    notes.extend(change.reason.as_deref().map(words));
    [vec![headline(screen, change, &notes)], values(screen, change)].concat().join("\n")
}

/// The changed attributes, indented below a [`headline`].
pub(super) fn values(screen: &Screen, change: &PlanChange) -> Vec<String> {
    let mut lines = Vec::from_iter(
        change.attributes.iter().map(|attribute| attribute_line(screen, &attribute.for_display())),
    );
    if change.attributes_left_out > 0 {
        lines.push(format!("        {} more attributes", change.attributes_left_out));
    }
    lines
}

fn attribute_line(screen: &Screen, change: &AttributeChange) -> String {
    let forces = if change.forces_replacement { "  # forces replacement" } else { "" };
    let (path, forces) = (AttributeChange::reveal(&change.path), screen.paint(Tone::Bad, forces));
    if !change.lines.is_empty() {
        let lines = Vec::from_iter(change.lines.iter().map(|line| {
            // The blank after the sign of an empty line is not trailing whitespace.
            let line = if line.len() == "+ ".len() { line.trim_end() } else { line };
            format!("            {}", AttributeChange::reveal(line))
        }));
        return format!("        {path}:{forces}\n{}", lines.join("\n"));
    }
    let shown = |value: &Option<Value>| match value {
        None => "(not set)".to_owned(),
        Some(Value::String(text)) if change.sensitive => AttributeChange::reveal(text),
        Some(value) => AttributeChange::reveal(&value.to_string()),
    };
    let after =
        if change.known_after_apply { "(known after apply)".to_owned() } else { shown(&change.after) };
    // The whole value of an output has no path.
    let separator = if path.is_empty() { "" } else { ": " };
    format!("        {path}{separator}{} → {after}{forces}", shown(&change.before))
}
