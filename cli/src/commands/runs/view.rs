//! How runs, plans and steps look.

use chrono::Utc;
use plumbline_core::delivery::runs::code::RunTarget;
use plumbline_core::formats::runs::step_names;
use serde::Deserialize;
use serde_json::Value;

use super::automatic::Automatic;
use super::plans::plan;
use super::{effects, failed_gate};
use crate::api::views::{Artifact, CarryOver, PlanSummary, Run, RunCredential, Step, Unrecorded, Waiting};
use crate::api::{Document, Page};
use crate::app::App;
use crate::commands::source_uploads::branch_label;
use crate::output::{Screen, Table, Tone, ago, bytes, facts, one_line, seconds};

/// The fields of a run that can contain IDs to show as names.
pub(in crate::commands) const NAMED_FIELDS: &[&str] =
    &["id", "workspace_id", "from_run_id", "reason", "error", "summary", "detail", "remedy"];

/// The names of what a run refers to.
#[derive(Deserialize)]
pub(super) struct Names {
    workspace_name: Option<String>,
    workspace_environment: Option<String>,
    pull_request: Option<Pull>,
    executor_profile: Option<String>,
    pool: Option<String>,
    agent: Option<String>,
    triggered_by_name: Option<String>,
    approved_by_name: Option<String>,
    commit_subject: Option<String>,
    break_glass: Option<BreakGlass>,
    target: Option<RunTarget>,
    cost_change: Option<CostChange>,
    #[serde(flatten)]
    automatic: Automatic,
}

#[derive(Deserialize)]
struct CostChange {
    monthly: f64,
    currency: String,
    #[serde(default)]
    unpriced: u64,
}

impl CostChange {
    fn describe(&self) -> String {
        let amount = format!("{:+.2} {}", self.monthly, one_line(&self.currency));
        match self.unpriced {
            0 => amount,
            count if self.monthly == 0.0 => format!("unknown; resources without a price: {count}"),
            count => format!("{amount}; resources without a price: {count}"),
        }
    }
}

#[derive(Deserialize)]
struct BreakGlass {
    reason: String,
}

#[derive(Deserialize)]
struct Pull {
    number: i64,
    title: String,
}

impl Names {
    /// As commands take it. Names are not unique across environments.
    fn workspace(&self, run: &Run) -> String {
        match (&self.workspace_name, &self.workspace_environment) {
            (Some(name), Some(environment)) => format!("{name}@{environment}"),
            _ => run.workspace_id.clone(),
        }
    }

    fn pull_request(&self, run: &Run) -> Option<String> {
        let named = self.pull_request.as_ref().map(|pull| format!("#{} {}", pull.number, pull.title));
        named.or_else(|| run.pull_request_id.clone())
    }
}

#[derive(Deserialize)]
pub(in crate::commands) struct ListedRun {
    #[serde(flatten)]
    pub(in crate::commands) run: Run,
    #[serde(flatten)]
    names: Names,
    risk: Option<String>,
}

impl ListedRun {
    pub(in crate::commands) fn workspace(&self) -> String {
        self.names.workspace(&self.run)
    }

    pub(in crate::commands) fn changes(&self) -> String {
        self.run.plan_summary.as_ref().map(short).unwrap_or_default()
    }

    /// Empty unless the run waits.
    pub(in crate::commands) fn waiting(&self) -> String {
        self.run.waiting.as_ref().map(waiting).unwrap_or_default()
    }

    /// Empty until there is a plan. A plan without a risk class could not be read.
    pub(in crate::commands) fn risk(&self) -> String {
        self.run.plan_summary.as_ref().map_or("", |_| self.risk.as_deref().unwrap_or("unknown")).to_owned()
    }
}

pub(super) fn table(screen: &Screen, page: Page<ListedRun>) -> anyhow::Result<()> {
    let columns = ["ID", "WORKSPACE", "COMMAND", "STATUS", "CHANGES", "CREATED", "BRANCH", "MESSAGE"];
    let mut table = Table::new(&columns).shrinking("MESSAGE");
    let now = Utc::now();
    for listed in page.items {
        let (workspace, changes, run) = (listed.workspace(), listed.changes(), listed.run);
        let status = screen.status(run.status_label());
        table.row([
            run.id,
            workspace,
            run.command,
            status,
            changes,
            ago(run.created_at, now),
            run.branch.map(branch_label).unwrap_or_default(),
            run.message.unwrap_or_default(),
        ]);
    }
    table.print(screen, "No runs.", page.next_cursor.as_deref())
}

pub(super) fn steps(screen: &Screen, steps: Vec<Step>) -> anyhow::Result<()> {
    let mut table = Table::new(&["STEP", "PHASE", "NAME", "STATUS", "ATTEMPT", "DURATION", "LOG"]);
    for step in steps {
        table.row([
            step.position.to_string(),
            step.phase.clone(),
            step_label(&step).to_owned(),
            screen.status(&step.status),
            step.attempt.to_string(),
            took(&step).unwrap_or_default(),
            bytes(step.log_bytes),
        ]);
    }
    table.print(screen, "No steps to show.", None)
}

pub(super) fn artifacts(screen: &Screen, artifacts: Vec<Artifact>) -> anyhow::Result<()> {
    let mut table = Table::new(&["KIND", "SIZE", "CREATED", "SHA256"]).shrinking("SHA256");
    let now = Utc::now();
    for artifact in artifacts {
        let created = ago(artifact.created_at, now);
        table.row([artifact.kind, bytes(artifact.size_bytes), created, artifact.sha256]);
    }
    table.print(screen, "No artifacts.", None)
}

pub(super) fn unrecorded(screen: &Screen, found: Unrecorded) -> anyhow::Result<()> {
    let mut table = Table::new(&["ADDRESS", "ID"]);
    for resource in &found.items {
        let id = resource.resource_id.clone().unwrap_or_else(|| "unknown; it may exist".into());
        table.row([resource.address.clone(), id]);
    }
    let none = "All resources that this run may have created are in the state.";
    table.print(screen, none, None)?;
    if !found.is_state_readable {
        screen.tell("The current state cannot be read, so all resources that the run created are listed.");
    }
    if found.truncated {
        screen.tell("Only the first 1,000 resources are shown.");
    }
    let commands: Vec<String> =
        found.items.into_iter().filter_map(|resource| resource.import_command).collect();
    if !commands.is_empty() {
        screen.print(&format!("\nTo import the resources that exist:\n{}", commands.join("\n")))?;
    }
    Ok(())
}

pub(super) fn describe(app: &App, run: &Run, names: &Names) -> String {
    let screen = &app.screen;
    let now = Utc::now();
    let at = |at| Some(ago(Some(at), now));
    let tool =
        run.tool.as_ref().map(|tool| format!("{tool} {}", run.tool_version.as_deref().unwrap_or_default()));
    let credentials: Vec<String> = run.credentials.iter().map(credential).collect();
    let error = run.error.as_ref().map(|error| screen.paint(Tone::Bad, &screen.named(error)));
    facts(&[
        ("run", Some(run.id.clone())),
        ("workspace", Some(names.workspace(run))),
        ("command", Some(run.command.clone())),
        ("status", Some(screen.status(run.status_label()))),
        ("reason", run.status_reason.clone()),
        ("error", error),
        ("waiting", run.waiting.as_ref().map(|one| screen.named(&waiting(one)))),
        ("branch", run.branch.clone().map(branch_label)),
        ("commit", run.commit_sha.clone()),
        ("pull request", names.pull_request(run)),
        ("base commit", run.base_sha.clone()),
        ("started by", names.triggered_by_name.as_deref().map(one_line)),
        ("approved by", names.approved_by_name.as_deref().map(one_line)),
        ("approval", run.carry_over.as_ref().map(|one| screen.named(&carry_over(one)))),
        ("automatic approval", names.automatic.describe()),
        ("break-glass", names.break_glass.as_ref().map(|one| one_line(&one.reason))),
        ("monthly cost", names.cost_change.as_ref().map(CostChange::describe)),
        ("tool", tool),
        ("agent pool", names.pool.clone()),
        ("agent", names.agent.clone()),
        ("executor profile", names.executor_profile.clone()),
        ("credentials", (!credentials.is_empty()).then(|| credentials.join("; "))),
        ("message", run.message.clone()),
        ("comment", run.approval_comment.clone()),
        ("created", run.created_at.and_then(at)),
        ("started", run.started_at.and_then(at)),
        ("ended", run.completed_at.and_then(at)),
        ("plan expires", run.plan_expires_at.filter(|_| run.status == "awaiting_approval").and_then(at)),
        ("approval expires", run.plan_expires_at.filter(|_| run.waits_to_apply()).and_then(at)),
        ("url", Some(app.server().run_link(&run.id))),
    ])
}

/// Where a run deploys which code, and at what risk.
pub(in crate::commands) fn subject(document: &Document) -> anyhow::Result<String> {
    let ListedRun { run, names, risk } = document.read()?;
    let target = names.target.as_ref();
    let commit = run.commit_sha.as_ref().map(|sha| match &names.commit_subject {
        Some(subject) => format!("{sha} {subject}"),
        None => sha.clone(),
    });
    let pairs = [
        ("workspace", Some(names.workspace_name.clone().unwrap_or_else(|| run.workspace_id.clone()))),
        ("environment", names.workspace_environment.clone()),
        ("account", target.and_then(accounts)),
        ("region", target.and_then(|target| target.region.clone())),
        ("cluster", target.and_then(|target| target.cluster_name.clone())),
        ("command", Some(run.command.clone())),
        ("branch", run.branch.clone().map(branch_label)),
        ("commit", commit),
        ("pull request", names.pull_request(&run)),
        ("started by", names.triggered_by_name.clone()),
        ("risk", Some(risk.map_or_else(|| "unknown".to_owned(), |risk| risk.replace('_', " ")))),
    ];
    Ok(facts(&pairs.map(|(name, value)| (name, value.as_deref().map(one_line)))))
}

fn accounts(target: &RunTarget) -> Option<String> {
    let own = target.aws_account_id.iter().map(|id| match &target.aws_account_name {
        Some(name) => format!("{name} ({id})"),
        None => id.clone(),
    });
    let aws = own.chain(target.other_aws_account_ids.iter().cloned()).map(|account| format!("AWS {account}"));
    let azure = target.azure_subscription_id.iter().map(|id| format!("Azure {id}"));
    let gcp = target.gcp_project_id.iter().map(|id| format!("GCP {id}"));
    aws.chain(azure).chain(gcp).reduce(|list, account| format!("{list}, {account}"))
}

/// What a phase got of a cloud, or did not. Many runs need nothing, so that is not highlighted.
fn credential(one: &RunCredential) -> String {
    let RunCredential { phase, cloud, account, role_arn, missing } = one;
    match (missing, role_arn) {
        (Some(missing), _) => format!("{phase}: none for {cloud} {account}: {missing}"),
        (None, Some(role)) => format!("{phase}: {cloud} {account} as {role}"),
        (None, None) => format!("{phase}: {cloud} {account}"),
    }
}

/// Whether the approval of a pull request's plan was used for this run, or why not.
pub(super) fn carry_over(result: &CarryOver) -> String {
    let CarryOver { from_run_id, is_approved, differences, reason } = result;
    if *is_approved {
        return format!("carried over from run {from_run_id}");
    }
    let why = match reason {
        Some(reason) => reason.clone(),
        None => format!("the plans differ in {}", differences.join(", ")),
    };
    format!("not carried over from run {from_run_id}: {why}")
}

/// [`ending`] for a plan from mock outputs, which has no next step.
pub(super) async fn mocked_ending(app: &App, run: &Run) -> anyhow::Result<String> {
    let label = app.screen.paint(Tone::Attention, "Uses mock outputs.");
    Ok(format!("{}\n\n{label} Apply the upstream units, then plan again.", plan(app, run).await?))
}

/// Why the caller cannot perform an action on the run, as a sentence.
pub(in crate::commands) fn refusal<'a>(run: &'a Value, action: &str) -> Option<&'a str> {
    run["actions"][action]["reason"].as_str()
}

/// How a run ended, and what the caller can do next.
pub(in crate::commands) async fn ending(app: &App, document: &Document) -> anyhow::Result<String> {
    let (run, whole) = (&document.read::<Run>()?, document.read::<Value>()?);
    let id = &app.screen.named(&run.id);
    let next = |action: &str, label: &str, command: &str| match refusal(&whole, action) {
        None => format!("{label} plumb {command} {id}"),
        Some(reason) => format!("You cannot {action} it now. {}", app.screen.named(reason)),
    };
    let reject = match refusal(&whole, "reject") {
        None => format!("\nReject it:  plumb reject {id}"),
        Some(_) => String::new(),
    };
    if let Some(explanation) = failed_gate::fetch(app, document).await {
        return Ok(app.screen.named(&explanation));
    }
    let waiting_for = match run.status.as_str() {
        "awaiting_approval" => super::standing::waiting_for(app, document).await,
        _ => None,
    };
    let reviewed = async || effects::above(app, run, plan(app, run).await?).await;
    Ok(match run.status.as_str() {
        "awaiting_approval" => format!(
            "{}\n\nRun {id} is awaiting approval.\n{}Review it:  {}\n{}{reject}",
            reviewed().await?,
            waiting_for.map(|text| text + "\n").unwrap_or_default(),
            app.server().run_link(&run.id),
            next("approve", "Approve it:", "approve")
        ),
        "planned" if run.command == "drift" => plan(app, run).await?,
        "planned" if run.is_pull_request_plan() => {
            let approve = next("approve", "To approve this plan before the merge:", "approve");
            format!("{}\n\n{approve}", reviewed().await?)
        }
        "planned" if run.is_saved_plan() => {
            let approve = next("approve", "To apply this saved plan:", "approve");
            format!("{}\n\n{approve}", reviewed().await?)
        }
        "planned" if run.has_changes == Some(false) => reviewed().await?,
        "planned" => {
            let command =
                if whole["allow_destroy"] == true { "run promote --allow-destroy" } else { "run promote" };
            let promote = next("promote", "Start an apply, which plans this commit again:", command);
            format!("{}\n\n{promote}", reviewed().await?)
        }
        "applied" => {
            let warning = apply_differences(&app.screen, run).map(|text| format!("\n\n{text}"));
            format!(
                "{} {}{}",
                app.screen.paint(Tone::Good, "Applied."),
                summary(run),
                warning.unwrap_or_default()
            )
        }
        "cancelled" => match run.status_reason.as_deref() {
            Some("superseded") => {
                format!(
                    "Run {id} was superseded: {}",
                    app.screen.named(run.error.as_deref().unwrap_or("a newer change replaced it"))
                )
            }
            Some(reason) => format!("Run {id} was cancelled ({}).", reason.replace('_', " ")),
            None => format!("Run {id} was cancelled."),
        },
        status => {
            let why =
                run.error.as_deref().or(run.status_reason.as_deref()).unwrap_or("no reason was recorded");
            let word = app.screen.paint(Tone::Bad, status);
            format!("Run {id} {word}: {}\nLogs: plumb run logs {id}", app.screen.named(why))
        }
    })
}

/// A warning that lists how the cluster differs from the applied plan; `None` if it matches.
pub(super) fn apply_differences(screen: &Screen, run: &Run) -> Option<String> {
    (!run.apply_differences.is_empty()).then(|| {
        let heading =
            screen.paint(Tone::Attention, "Warning: after the apply, the cluster differs from the plan:");
        format!("{heading}\n  {}", run.apply_differences.join("\n  "))
    })
}

pub(super) fn cancelled(run: &Run) -> String {
    match run.status.as_str() {
        "cancelled" => format!("Run {} was cancelled.", run.id),
        "failed" if run.status_reason.as_deref() == Some("cancelled") => {
            format!("Run {} was cancelled after its approval, so its status is failed.", run.id)
        }
        "applying" => format!(
            "Requested cancellation of run {}. The apply is being interrupted, and changes that it has made are not rolled back.",
            run.id
        ),
        status => format!("Requested cancellation of run {}; its status is {status}.", run.id),
    }
}

/// The code of a run's `waiting`.
#[derive(Deserialize)]
pub(super) struct WaitingCode {
    pub(super) waiting_code: Option<String>,
}

/// Why a run waits, and how many runs are ahead of it.
pub(super) fn waiting(waiting: &Waiting) -> String {
    let before = match waiting.position {
        ..=0 => String::new(),
        1 => " (1 run ahead)".into(),
        count => format!(" ({count} runs ahead)"),
    };
    let blocker = waiting.blocking_run_id.map(|id| format!("; see run {id}")).unwrap_or_default();
    format!("{}{before}{blocker}", waiting.reason)
}

/// The label that the console shows, which for most steps is the name in the API.
pub(super) fn step_label(step: &Step) -> &str {
    match step.name.as_str() {
        step_names::VERSION => "Select tool version",
        step_names::DERIVE => "Analyze plan",
        name => name,
    }
}

pub(super) fn step_began(step: &Step) -> String {
    let attempt = if step.attempt > 1 { format!(", attempt {}", step.attempt) } else { String::new() };
    format!("• {} {}{attempt}", step.phase, step_label(step))
}

pub(super) fn step_ended(screen: &Screen, step: &Step) -> String {
    let mark = match step.status.as_str() {
        "succeeded" => screen.paint(Tone::Good, "✓"),
        "failed" => screen.paint(Tone::Bad, "✗"),
        _ => screen.paint(Tone::Faint, "–"),
    };
    let took = took(step).map(|took| format!(" ({took})")).unwrap_or_default();
    let word = if step.status == "succeeded" { "" } else { step.status.as_str() };
    format!("{mark} {} {}{took} {word}", step.phase, step_label(step))
}

fn took(step: &Step) -> Option<String> {
    #[expect(clippy::cast_possible_truncation, reason = "shown in whole seconds")]
    step.duration_seconds.map(|duration| seconds(duration.round() as i64))
}

pub(super) fn summary(run: &Run) -> String {
    let Some(plan) = &run.plan_summary else { return "There is no plan.".into() };
    if plan.errored {
        return "The plan is incomplete: planning ended with an error.".into();
    }
    if run.is_clean_drift_check() {
        return "No drift.".into();
    }
    if run.has_changes == Some(false) {
        // A Terraform plan can be targeted or skip the refresh, so an empty one does not show that everything matches.
        let matches = if run.is_helm() { " The release matches the configuration." } else { "" };
        return format!("No changes.{matches}");
    }
    let [add, destroy, import, forget, outputs] = if run.is_helm() {
        let release = if plan.outputs == 1 { "release-level change" } else { "release-level changes" };
        ["to create", "to delete", "to adopt", "to orphan", release]
    } else {
        ["to add", "to destroy", "to import", "to forget", "outputs to change"]
    };
    let mut text = format!("{} {add}, {} to change, {} {destroy}", plan.add, plan.change, plan.destroy);
    let more = [
        (plan.replace, "of these replaced"),
        (plan.import, import),
        (plan.moved, "to move"),
        (plan.forget, forget),
        (plan.read, "to read"),
        (plan.outputs, outputs),
        (plan.drift, run.outside_change()),
        (plan.deferred, "deferred"),
    ];
    for (count, words) in more.into_iter().filter(|(count, _)| *count > 0) {
        text.push_str(&format!(", {count} {words}"));
    }
    // Any planned change is drift, even if nothing was changed outside of Terraform.
    let verdict = if run.command == "drift" { "Drift found. " } else { "" };
    format!("{verdict}Plan: {text}.")
}

fn short(plan: &PlanSummary) -> String {
    format!("+{} ~{} -{}", plan.add, plan.change, plan.destroy)
}
