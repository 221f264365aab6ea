//! Policies of a business unit.

mod listing;

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use chrono::Utc;
use clap::{Args, Subcommand};
use plumbline_core::formats::text_files;
use serde::Deserialize;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{read_text, tasks, watch};
use crate::api::views::{Policy, PolicyTest, PolicyVerification};
use crate::api::{Document, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Table, ago};

const REDACTED_PLAN: &str = "Note: this test used the run's redacted plan. Rules that read sensitive values or provider \
    settings can give a different result in a run. To test with the real values, use --plan FILE.";
const SAMPLE_RUN: &str =
    "Rules about the run or workspace read sample values. To test with real ones, use --run RUN.";

/// `plumb policy …`
#[derive(Debug, Subcommand)]
pub(crate) enum PolicyCommand {
    /// List policies, including the bundled ones, and whether runs evaluate them.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Print a policy's Rego source, its input format and the kind of run that it applies to.
    Show {
        /// Policy name or ID.
        policy: String,
        /// Version number (default: the latest).
        #[arg(long = "version", value_name = "N")]
        number: Option<u32>,
    },
    /// Create a policy from a file, or save a new version of an existing policy (admin only).
    Save {
        /// Policy name.
        name: String,
        /// Path of the Rego policy file.
        file: PathBuf,
        #[command(flatten)]
        fields: Fields,
    },
    /// List the versions of a policy.
    Versions {
        /// Policy name or ID. A deleted policy requires the ID.
        policy: String,
    },
    /// Restore an earlier version of a policy, or a deleted policy (admin only).
    Restore {
        /// Policy name or ID. A deleted policy requires the ID.
        policy: String,
        /// Version number to restore.
        version: u32,
    },
    /// Delete a policy (admin only). Its versions are kept and can be restored.
    Delete {
        /// Policy name or ID.
        policy: String,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Evaluate policies against a plan as a dry run.
    Test(TestArgs),
    /// Run the unit tests of a policy.
    Verify {
        /// Path of the Rego policy file.
        file: PathBuf,
        /// Path of the Rego file with the policy's unit tests.
        tests: PathBuf,
    },
}

/// What can be said about a policy beside its text.
#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// Path of the Rego file with the policy's unit tests.
    #[arg(long, value_name = "FILE")]
    tests: Option<PathBuf>,
    /// Severity of the policy's findings (default for a new policy: block).
    #[arg(long, value_parser = ["block", "warn", "info"])]
    severity: Option<String>,
    /// Description of the policy.
    #[arg(long)]
    description: Option<String>,
    /// Whether runs evaluate the policy (default for a new policy: true).
    #[arg(long, value_name = "BOOL")]
    enabled: Option<bool>,
}

/// What to evaluate over what.
#[derive(Debug, Args)]
pub(crate) struct TestArgs {
    /// ID or short ID of the run whose plan to evaluate. Its sensitive values are redacted.
    #[arg(long, value_name = "RUN", required_unless_present = "plan", conflicts_with = "plan")]
    run: Option<Uuid>,
    /// Plan file to evaluate: the output of `terraform show -json`, or JSON with a `manifests` list; at most 1 MB.
    #[arg(long, value_name = "FILE")]
    plan: Option<PathBuf>,
    /// Rego file to evaluate (default: the policies that runs currently use).
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Also evaluate Plumbline's built-in policies.
    #[arg(long)]
    bundled: bool,
}

/// A policy, and whether and where runs evaluate it.
#[derive(Deserialize)]
struct Shown {
    #[serde(flatten)]
    policy: Policy,
    applicability: Option<Applicability>,
    #[serde(default)]
    enforcement: Enforcement,
}

/// Whether runs evaluate a policy.
#[derive(Default, Deserialize)]
struct Enforcement {
    code: String,
    warning: Option<String>,
    remedy: Option<String>,
}

impl Enforcement {
    fn describe(&self) -> Option<String> {
        Some(format!("Warning: {}\n{}", self.warning.as_ref()?, self.remedy.as_deref().unwrap_or_default()))
    }
}

#[derive(Default, Deserialize)]
struct Applicability {
    input: String,
    applies_to: String,
    is_overridden: bool,
}

impl Applicability {
    fn describe(&self) -> String {
        let runs = match self.applies_to.as_str() {
            "terraform" => "Terraform",
            "helm" => "Helm",
            other => other,
        };
        let origin = if self.is_overridden { "overridden in METADATA" } else { "detected" };
        format!("Input: {}. Applies to {runs} runs ({origin}).", self.input)
    }
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: PolicyCommand) -> anyhow::Result<Outcome> {
    match command {
        PolicyCommand::List { page } => listing::list(app, page).await,
        PolicyCommand::Show { policy, number } => show(app, &policy, number).await,
        PolicyCommand::Save { name, file, fields } => save(app, &name, &file, &fields).await,
        PolicyCommand::Versions { policy } => versions(app, &policy).await,
        PolicyCommand::Restore { policy, version } => {
            let id = find_id(app, &policy).await?;
            let call = app.client.call(routes::RESTORE_POLICY, [&id, &version.to_string()]).creates(None);
            let restored = call.send().await?;
            tell_check(app, restored).await
        }
        PolicyCommand::Delete { policy, yes } => delete(app, &policy, yes).await,
        PolicyCommand::Test(args) => test(app, &args).await,
        PolicyCommand::Verify { file, tests } => verify(app, &file, &tests).await,
    }
}

async fn show(app: &App, policy: &str, version: Option<u32>) -> anyhow::Result<Outcome> {
    let id = find_id(app, policy).await?;
    let latest = app.client.call(routes::GET_POLICY, [&id]).send().await;
    // A deleted policy has only versions.
    let shown = latest.as_ref().ok().map(Document::read::<Shown>).transpose()?;
    let enforcement = shown.map(|shown| shown.enforcement).unwrap_or_default();
    let document = match version {
        None => latest?,
        Some(version) => {
            app.client.call(routes::GET_POLICY_VERSION, [&id, &version.to_string()]).send().await?
        }
    };
    app.show(&document, |screen, Shown { policy, applicability, .. }| {
        screen.print(policy.rego.unwrap_or_default().trim_end())?;
        screen.note(&format!(
            "Version {}, {}: {}",
            policy.version,
            policy.severity,
            described(&policy.check.status)
        ));
        if let Some(applicability) = applicability {
            screen.note(&applicability.describe());
        }
        if let Some(warning) = enforcement.describe() {
            screen.tell(&warning);
        }
        Ok(())
    })
}

fn described(status: &str) -> &str {
    match status {
        "waiting" => "validation pending",
        "refused" => "validation failed",
        _ => "valid",
    }
}

async fn save(app: &App, name: &str, file: &Path, fields: &Fields) -> anyhow::Result<Outcome> {
    let mut body = json!({
        "rego": read_text(file)?, "tests_rego": fields.tests.as_deref().map(read_text).transpose()?,
        "severity": fields.severity, "description": fields.description, "enabled": fields.enabled,
    });
    let known = find(app, name).await?;
    let call = match &known {
        Some(known) => {
            let seen = app.client.call(routes::GET_POLICY, [&known.id]).send().await?;
            app.client.call(routes::UPDATE_POLICY, [&known.id]).if_match(&seen)
        }
        None => {
            body["name"] = name.into();
            app.client.call(routes::CREATE_POLICY, []).creates(None)
        }
    };
    let saved = call.fields(body).send().await?;
    if known.map(|known| known.version) == Some(saved.read::<Policy>()?.version) {
        app.screen.note("The policy is unchanged, so no version was added.");
    }
    tell_check(app, saved).await
}

/// Waits until the saved version is validated, or the server reports why it cannot be, and prints the result.
async fn tell_check(app: &App, saved: Document) -> anyhow::Result<Outcome> {
    let id = saved.read::<Policy>()?.id;
    let call = app.client.call(routes::GET_POLICY, [&id]);
    let document = watch::reload(&app.screen.progress(), saved, call, |Policy { check, .. }| {
        Ok((check.status == "waiting" && check.reason.is_none()).then(|| "validating the policy".into()))
    })
    .await?;
    let is_valid = document.read::<Policy>()?.check.status == "passed";
    app.show(&document, |screen, Shown { policy, applicability, enforcement }| {
        let Policy { name, version, check, .. } = policy;
        match check.reason {
            Some(cause) if check.status == "waiting" => screen.print(&format!(
                "Saved {name} as version {version}, but validation could not run: {cause}\n\
                 The server retries automatically. For the result, run: plumb policy versions {}",
                plumbline_core::formats::text::shell_word(&name)
            ))?,
            Some(reason) => screen
                .print(&format!("Saved {name} as version {version}, but validation failed: {reason}"))?,
            None => screen.print(&format!("Saved {name} as version {version}."))?,
        }
        if let Some(applicability) = applicability.filter(|_| is_valid) {
            screen.print(&applicability.describe())?;
        }
        if let Some(warning) = enforcement.describe() {
            screen.print(&warning)?;
        }
        check.warnings.iter().try_for_each(|warning| screen.print(&format!("Warning: {warning}")))
    })?;
    Ok(Outcome::of(is_valid))
}

async fn versions(app: &App, policy: &str) -> anyhow::Result<Outcome> {
    let id = find_id(app, policy).await?;
    let document = app.client.call(routes::LIST_POLICY_VERSIONS, [&id]).send().await?;
    app.show(&document, |screen, versions: Vec<Policy>| {
        let now = Utc::now();
        let mut table = Table::new(&["VERSION", "SAVED", "SEVERITY", "CHECK", "NOTE"]);
        for version in versions {
            let restored = version.restored_from.map(|from| format!("restored from {from}"));
            let note = version.check.reason.or(restored).unwrap_or_default();
            let status = screen.status(&version.check.status);
            table.row([
                version.version.to_string(),
                ago(version.changed_at, now),
                version.severity,
                status,
                note,
            ]);
        }
        table.shrinking("NOTE").print(screen, "No versions.", None)
    })
}

async fn delete(app: &App, text: &str, yes: bool) -> anyhow::Result<Outcome> {
    let id = find_id(app, text).await?;
    if app.declines_deletion(yes, &format!("Delete the policy {text}?")).await? {
        return Ok(Outcome::Failed);
    }
    app.client.call(routes::DELETE_POLICY, [&id]).send().await?;
    app.screen.note(&format!("To restore it: plumb policy restore {id} VERSION"));
    app.say(&format!("Deleted the policy {text}."))
}

async fn test(app: &App, args: &TestArgs) -> anyhow::Result<Outcome> {
    let parse = |path: &Path| {
        let invalid = || format!("{} is not valid JSON; use `terraform show -json`", path.display());
        let bytes = std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
        // A binary plan file is the usual mistake, and needs the same advice.
        let text = text_files::decode(&bytes).with_context(invalid)?;
        serde_json::from_str::<Value>(&text).with_context(invalid)
    };
    let body = json!({
        "bundled": args.bundled, "run_id": args.run, "plan_json": args.plan.as_deref().map(parse).transpose()?,
        "rego": args.file.as_deref().map(read_text).transpose()?,
    });
    let started = app.client.call(routes::TEST_POLICIES, []).fields(body).creates(None).send().await?;
    let (document, task) = tasks::wait(app, &started, "evaluating the policies").await?;
    let tested: PolicyTest = serde_json::from_value(task.result.unwrap_or_default())?;
    if app.screen.json {
        app.screen.document(&document)?;
        return Ok(Outcome::of(tested.ok));
    }
    for error in &tested.errors {
        let policy = error.policy.as_deref().unwrap_or("all policies");
        app.screen.print(&format!("Not evaluated: {policy}: {}", error.reason))?;
    }
    if tested.findings.is_empty() && tested.ok {
        app.screen.print(&format!("{} rules evaluated, no findings.", tested.rules_evaluated))?;
    }
    let mut table = Table::new(&["SEVERITY", "POLICY", "RESOURCE", "MESSAGE"]);
    let left_out = tested.findings_total.saturating_sub(tested.findings.len());
    for finding in tested.findings {
        table.row([finding.severity, finding.policy, finding.resource.unwrap_or_default(), finding.message]);
    }
    let empty = if tested.errors.is_empty() { "No findings." } else { "The result is incomplete." };
    table.shrinking("MESSAGE").print(&app.screen, empty, None)?;
    if left_out > 0 {
        app.screen.print(&format!("And {left_out} more."))?;
    }
    for warning in &tested.warnings {
        app.screen.print(&format!("Warning: {}: {}", warning.policy, warning.text))?;
    }
    if tested.plan_redacted {
        app.screen.print(REDACTED_PLAN)?;
    } else if args.plan.is_some() {
        app.screen.note(SAMPLE_RUN);
    }
    Ok(Outcome::of(tested.ok))
}

async fn verify(app: &App, file: &Path, tests: &Path) -> anyhow::Result<Outcome> {
    let body = json!({ "rego": read_text(file)?, "tests_rego": read_text(tests)? });
    let started = app.client.call(routes::VERIFY_POLICY, []).body(body).creates(None).send().await?;
    let (document, task) = tasks::wait(app, &started, "running the unit tests").await?;
    let verified: PolicyVerification = serde_json::from_value(task.result.unwrap_or_default())?;
    if app.screen.json {
        app.screen.document(&document)?;
        return Ok(Outcome::of(verified.ok));
    }
    if let Some(reason) = &verified.reason {
        app.screen.print(&format!("Cannot run the tests: {reason}"))?;
    }
    for test in &verified.tests {
        let reason = test.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
        app.screen.print(&format!("{} {}{reason}", test.outcome, test.name))?;
    }
    Ok(Outcome::of(verified.ok))
}

async fn find_id(app: &App, text: &str) -> anyhow::Result<String> {
    if let Ok(id) = text.parse::<Uuid>() {
        return Ok(id.to_string());
    }
    let found = find(app, text).await?;
    Ok(found.with_context(|| format!("policy `{text}` not found; see plumb policy list"))?.id)
}

/// The policy with this name.
async fn find(app: &App, name: &str) -> anyhow::Result<Option<Policy>> {
    app.client.call(routes::LIST_POLICIES, []).find(|policy: &Policy| policy.name == name).await
}
