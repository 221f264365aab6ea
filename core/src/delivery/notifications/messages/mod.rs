//! What a message says, and what it looks like on each channel. Pure: the same notice gives the same message.
//!
//! Names, branches and errors are other people's words: each channel shows them as text, never as markup, a mention or a
//! link of theirs.

pub mod mail;
mod outages;
mod services;
pub mod slack;
pub mod teams;
pub mod webhook;

use super::model::{RuleDecision, UploadFacts};
use super::{DriftFacts, DriftedResource, Event, Notice};
use crate::delivery::runs::EndReason;
use crate::formats::actions::{Action, Subject};
use crate::formats::links;
use crate::formats::notices::{DRIFT_REPAIR_STOPPED, Notices};
use crate::formats::plans::DriftType;
use crate::formats::protocol::RunCommand;
use crate::formats::text::is_displayable;
use crate::formats::uploads;

/// Longest line about a drifted resource, in characters.
const RESOURCE_CHARS_MAX: usize = 250;

/// The name of the fact that takes the place of the branch for uncommitted code.
const SOURCE: &str = "Source";

/// A message for people.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// One sign that says how it went.
    icon: &'static str,
    title: String,
    /// Name and value, in order; nothing is empty.
    facts: Vec<(&'static str, String)>,
    note: Option<String>,
    /// An error, a comment or the list of drifted resources.
    quote: Option<String>,
    /// The link's label and URL.
    link: (&'static str, String),
}

impl Message {
    /// What happened, for people. `triggered_by` is what the person is called who asked for the run.
    pub fn of(notice: &Notice, triggered_by: Option<&str>, public_url: &str) -> Self {
        let (run, workspace) = (&notice.run, &notice.workspace);
        let (icon, title) = headline(notice);
        let place = format!("{} ({})", workspace.name, workspace.environment);
        let drift = notice.drift.as_ref();
        let drifted = match drift {
            Some(drift) if is_about_additions(drift) => None,
            Some(DriftFacts { modified, deleted, mismatch, .. }) => {
                Some(format!("{modified} modified, {deleted} deleted, {mismatch} mismatched"))
            }
            None => run.plan.filter(|plan| plan.drift > 0).map(|plan| plan.drift.to_string()),
        };
        let skipped =
            run.apply_skipped.then(|| "The plan had no changes, so the apply was skipped.".to_owned());
        let quote = drift.map(new_drift).or_else(|| run.error.clone());
        let facts = [
            ("Workspace", Some(place)),
            ("Path", workspace.path.clone()),
            ("Region", workspace.region.clone()),
            if run.branch == uploads::BRANCH {
                (SOURCE, Some("Uncommitted code".to_owned()))
            } else {
                ("Branch", Some(run.branch.clone()))
            },
            ("Command", Some(run.command.as_str().to_owned())),
            ("Plan", run.plan.filter(|_| run.command != RunCommand::Drift).map(|plan| plan.to_string())),
            ("Drifted resources", drifted),
            ("Triggered by", Some(triggered_by.unwrap_or("Plumbline").to_owned())),
            ("Reason", run.reason.and_then(because).map(str::to_owned)),
            ("Failed step", run.failed_step.clone()),
        ];
        let label = if notice.event == Event::AwaitingApproval { "Review run" } else { "View run" };
        Self {
            icon,
            title: displayable(&title),
            facts: facts.into_iter().filter_map(|(name, value)| Some((name, displayable(&value?)))).collect(),
            note: drift
                .map(|drift| displayable(&remedy(drift, &workspace.name, &workspace.environment)))
                .or(skipped),
            quote: quote.as_deref().map(displayable).filter(|quote| !quote.trim().is_empty()),
            link: (label, links::run(public_url, run.id)),
        }
    }

    /// Lists a run's notices below its error, without the one that the error repeats.
    pub(crate) fn add_notices(&mut self, list: &Notices) {
        // The events are fixed, so a stop of automatic drift repair is a `drifted` event with a notice.
        if let Some(stop) = list.notices.iter().find(|notice| notice.code == DRIFT_REPAIR_STOPPED) {
            self.title = self.title.replacen(heading(Event::Drifted).1, "Drift repair stopped", 1);
            self.note = stop.remedy.as_deref().map(displayable);
        }
        let mut lines = Vec::from_iter(self.quote.take());
        for (at, notice) in list.notices.iter().enumerate() {
            if at > 0 || !lines.iter().any(|error| error.contains(&notice.summary)) {
                lines.push(displayable(&format!("{}: {}", notice.label(), notice.headline())));
            }
        }
        if list.notices_omitted > 0 {
            lines.push(format!("{} more in the run", list.notices_omitted));
        }
        self.quote = (!lines.is_empty()).then(|| lines.join("\n"));
    }

    /// Names the rule that approved the run, or says why a user decides.
    pub(crate) fn add_decision(&mut self, notice: &Notice, decision: &RuleDecision) {
        if let Some(approval) = &decision.automatic_approval {
            self.facts.push(("Approved by", displayable(&approval.to_string())));
            if notice.event == Event::AutoApproved {
                self.title = displayable(&format!("Approved automatically: {}", notice.workspace.name));
            }
        }
        if let Some(refusal) = &decision.automatic_refusal {
            let kind = if refusal.is_schedule { "Schedule" } else { "Rule" };
            let text =
                format!("{kind} \"{}\" did not approve it: {}.", refusal.rule, refusal.reasons.join("; "));
            self.note = Some(displayable(&super::rules::excerpt(&text)));
        }
    }

    /// Adds the uploader and the digest of uncommitted code.
    pub(crate) fn add_upload(&mut self, upload: &UploadFacts) {
        if let Some((_, text)) = self.facts.iter_mut().find(|(name, _)| *name == SOURCE) {
            let by = upload.uploaded_by_name.as_ref().map(|name| format!(", uploaded by {name}"));
            *text = displayable(&format!("{text}, sha256 {:.12}{}", upload.sha256, by.unwrap_or_default()));
        }
    }

    /// What somebody sends who tries a channel.
    pub fn test(business_unit: &str, public_url: &str) -> Self {
        Self {
            icon: "👋",
            title: "Test notification from Plumbline".to_owned(),
            facts: vec![("Business unit", business_unit.to_owned())],
            note: Some("This channel is configured correctly. No action is required.".to_owned()),
            quote: None,
            link: ("Open Plumbline", links::home(public_url)),
        }
    }
}

fn displayable(text: &str) -> String {
    text.chars().filter(|c| is_displayable(*c)).collect()
}

fn new_drift(drift: &DriftFacts) -> String {
    let line = |DriftedResource { address, drift_type, attributes }: &DriftedResource| {
        let kind =
            if *drift_type == DriftType::Tolerated { "unmanaged addition in" } else { drift_type.as_str() };
        let mut line = format!("{kind} {address}");
        if !attributes.is_empty() {
            line = format!("{line}: {}", attributes.join(", "));
        }
        match line.char_indices().nth(RESOURCE_CHARS_MAX) {
            Some((end, _)) => [&line[..end], "…"].concat(),
            None => line,
        }
    };
    let mut lines = vec!["New drift:".to_owned()];
    lines.extend(drift.new_resources.iter().map(line));
    let named = u32::try_from(drift.new_resources.len()).unwrap_or(u32::MAX);
    if drift.new_count > named {
        lines.push(format!("{} not listed here; see the run's plan", drift.new_count - named));
    }
    lines.join("\n")
}

/// Unmanaged additions have a notification of their own, and no other lists tolerated resources.
fn is_about_additions(drift: &DriftFacts) -> bool {
    drift.new_resources.iter().any(|resource| resource.drift_type == DriftType::Tolerated)
}

fn remedy(drift: &DriftFacts, name: &str, environment: &str) -> String {
    // A stored notification does not know whether the name is ambiguous.
    let subject = Subject::workspace(format!("{name}@{environment}"));
    if is_about_additions(drift) {
        let advice = "Access was added outside Terraform, and no apply removes it. See the drift report.";
        return Action::ShowDrift.remedy(advice, &subject);
    }
    let has_deleted = drift.new_resources.iter().any(|resource| resource.drift_type == DriftType::Deleted);
    let removal = if has_deleted { " and remove deleted resources from it" } else { "" };
    let apply = Action::StartRun { command: "apply".into(), workspace: None };
    let action = if drift.modified > 0 || drift.deleted > 0 { Action::RepairDrift } else { apply };
    let command = action.command(&subject);
    format!("To revert the drift, run `{command}`. To accept it, change the code to match{removal}.")
}

fn headline(notice: &Notice) -> (&'static str, String) {
    let (icon, heading) = heading(notice.event);
    let is_destroyed = notice.event == Event::Applied && notice.run.command == RunCommand::Destroy;
    let heading = if is_destroyed { "Destroyed" } else { heading };
    (icon, format!("{heading}: {}", notice.workspace.name))
}

/// The icon and the start of the title.
fn heading(event: Event) -> (&'static str, &'static str) {
    match event {
        Event::AwaitingApproval => ("⏸️", "Plan ready, waiting for approval"),
        Event::AutoApproved => ("✅", "No changes, approved automatically"),
        Event::Failed => ("❌", "Run failed"),
        Event::Applied => ("✅", "Applied"),
        Event::Cancelled => ("🚫", "Run cancelled"),
        Event::Drifted => ("🔀", "Drift detected"),
        Event::InstanceReady => ("✅", "Instance ready"),
        Event::InstanceFailed => ("❌", "Instance failed"),
        Event::InstanceExpiring => ("⏳", "Instance about to expire"),
        Event::RolloutHalted => ("🛑", "Rollout halted"),
    }
}

/// What the headline does not say yet.
fn because(reason: EndReason) -> Option<&'static str> {
    match reason {
        EndReason::Cancelled | EndReason::Error | EndReason::NoChanges => None,
        EndReason::Rejected => Some("the plan was rejected"),
        EndReason::Expired => Some("the plan expired before it was applied"),
        EndReason::StalePlan => Some("the plan became outdated before its apply"),
        EndReason::WorkspaceLocked => Some("the workspace was locked before the apply started"),
        EndReason::Lost => Some("the executor stopped responding"),
        EndReason::TimedOut => Some("the run timed out"),
        EndReason::UnitArchived => Some("the business unit was archived"),
        EndReason::Superseded => Some("a newer run replaced it"),
        EndReason::GateClosed => Some("a scan, policy or budget gate failed"),
    }
}
