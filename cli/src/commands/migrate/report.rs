//! The result of `plumb migrate hcp`, as text or JSON. It names variables, but has none of their values.

use std::collections::BTreeMap;

use serde::Serialize;

use super::secrets::Values;
use crate::api::{ApiError, Document};
use crate::commands::workspaces::adopt::report::{self as adoption, Status};
use crate::failure::sentence;
use crate::outcome::Outcome;
use crate::output::{Screen, Tone};

#[derive(Default, Serialize)]
pub(super) struct Report {
    pub dry_run: bool,
    /// In the order of the source's workspaces.
    pub items: Vec<Item>,
    pub variable_sets: BTreeMap<String, Notes>,
    /// Modules, the alias, and what belongs to no workspace.
    pub organization: Notes,
    pub rewritten: Vec<String>,
    /// The references to the source that `--rewrite` leaves, each with its file.
    pub not_rewritten: Vec<String>,
    pub missing_secrets: Values,
}

/// What happened to the parts of one object.
#[derive(Default, Serialize)]
pub(super) struct Notes {
    /// Written by this invocation, or to be written after a dry run.
    pub copied: Vec<String>,
    /// Differences that were left as they are in Plumbline.
    pub kept: Vec<String>,
    pub not_copied: Vec<String>,
    /// Each prevents a workspace's plan and its cutover.
    pub problems: Vec<String>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stage {
    #[default]
    NotCopied,
    /// Copied, and waiting for the cutover.
    Pending,
    CutOver,
}

/// The result for one workspace.
#[derive(Default, Serialize)]
pub(super) struct Item {
    #[serde(flatten)]
    pub adoption: adoption::Item,
    pub stage: Stage,
    pub environment: Option<String>,
    #[serde(flatten)]
    pub notes: Notes,
    pub warnings: Vec<String>,
    /// Set from the adoption until its plan is started.
    #[serde(skip)]
    pub adopted: Option<Adopted>,
    /// Whether one of its variable sets was written.
    #[serde(skip)]
    pub has_new_inputs: bool,
    /// Whether a cutover has locked the source.
    #[serde(skip)]
    pub has_source_lock: bool,
}

pub(super) struct Adopted {
    /// The serial and lineage, or that the state is empty.
    pub description: String,
    /// The run of HCP Terraform that wrote the state.
    pub run_id: Option<String>,
}

impl Notes {
    /// Records a failure, so that the rest of the migration can continue.
    pub(super) fn attempted(&mut self, result: anyhow::Result<()>) {
        self.problems.extend(result.err().map(|error| sentence(&error)));
    }

    /// Lists a value that Plumbline rejects as not copied: repeating the request would not help.
    pub(super) fn unless_invalid(&mut self, result: anyhow::Result<Option<Document>>) -> anyhow::Result<()> {
        let Err(error) = result else { return Ok(()) };
        if !matches!(error.downcast_ref::<ApiError>(), Some(ApiError::Problem(problem)) if problem.status == 422)
        {
            return Err(error);
        }
        self.not_copied.push(sentence(&error));
        Ok(())
    }

    fn describe(&self, screen: &Screen, is_dry_run: bool) -> String {
        let verb = if is_dry_run { "Would copy" } else { "Copied" };
        let copied = (!self.copied.is_empty()).then(|| format!("{verb}: {}", self.copied.join(", ")));
        let mut lines = Vec::from_iter(copied);
        lines.extend(self.kept.iter().map(|text| format!("Kept: {text}")));
        lines.extend(self.not_copied.iter().map(|text| format!("Not copied: {text}")));
        lines.extend(
            self.problems.iter().map(|text| format!("{} {text}", screen.paint(Tone::Bad, "Problem:"))),
        );
        lines.iter().flat_map(|text| text.lines()).flat_map(|line| ["\n  ", line]).collect()
    }
}

impl Item {
    pub(super) fn new(name: &str) -> Self {
        let adoption =
            adoption::Item { name: name.to_owned(), status: Status::Skipped, ..Default::default() };
        Self { adoption, ..Self::default() }
    }

    /// The ID of a copy that exists and is not cut over.
    pub(super) fn pending_id(&self) -> Option<String> {
        let id = &self.adoption.workspace_id;
        (self.stage == Stage::Pending && !id.is_empty()).then(|| id.clone())
    }

    pub(super) fn has_failed(&self) -> bool {
        !self.notes.problems.is_empty() || matches!(self.adoption.status, Status::Failed | Status::PlanFailed)
    }
}

impl Report {
    pub(super) fn print(&self, screen: &Screen) -> anyhow::Result<()> {
        if screen.json {
            return screen.print_exact(&format!("{}\n", serde_json::to_string(self)?));
        }
        for item in &self.items {
            let head = if self.dry_run {
                format!("{}:", item.adoption.name)
            } else {
                item.adoption.describe(screen)
            };
            let warnings: String =
                item.warnings.iter().flat_map(|text| ["\n  Warning: ", text.as_str()]).collect();
            let environment: String =
                item.environment.iter().flat_map(|name| ["\n  Environment: ", name.as_str()]).collect();
            screen.print(&format!(
                "{head}{environment}{}{warnings}",
                item.notes.describe(screen, self.dry_run)
            ))?;
        }
        for (name, notes) in &self.variable_sets {
            let details = notes.describe(screen, self.dry_run);
            if !details.is_empty() {
                screen.print(&format!("Variable set {name}:{details}"))?;
            }
        }
        screen.print(&format!("Organization:{}", self.organization.describe(screen, self.dry_run)))?;
        for name in &self.rewritten {
            screen.print(&format!("{} {name}", if self.dry_run { "Would rewrite" } else { "Rewrote" }))?;
        }
        if !self.not_rewritten.is_empty() {
            let list = self.not_rewritten.join("\n  ");
            screen.print(&format!(
                "Outside of runs, these still read from HCP Terraform; edit them:\n  {list}"
            ))?;
        }
        let count = |stage| self.items.iter().filter(|item| item.stage == stage).count();
        screen.print(&format!(
            "Workspaces: {} cut over, {} waiting for --cutover, {} not copied.{}",
            count(Stage::CutOver),
            count(Stage::Pending),
            count(Stage::NotCopied),
            if self.dry_run { " This was a dry run: nothing was changed." } else { "" }
        ))?;
        // Without a detail, it was cut over earlier or its problem is listed above.
        let adoptions = self.items.iter().map(|item| &item.adoption);
        let unverified = adoptions.filter(|it| it.status == Status::NotPlanned && it.detail.is_some());
        let unverified = Vec::from_iter(unverified.map(|it| it.name.as_str()));
        if !unverified.is_empty() {
            screen.print(&format!("Not planned, so not verified: {}", unverified.join(", ")))?;
        }
        if !self.missing_secrets.is_empty() {
            screen.note(
                "For a file to fill in and pass to --secrets, add: --dry-run --json | jq .missing_secrets",
            );
        }
        Ok(())
    }

    pub(super) fn outcome(&self) -> Outcome {
        let mut others = self.variable_sets.values().chain([&self.organization]);
        if self.items.iter().any(Item::has_failed) || others.any(|notes| !notes.problems.is_empty()) {
            Outcome::Failed
        } else if self.items.iter().any(|item| item.adoption.status == Status::Changes) {
            Outcome::HasChanges
        } else {
            Outcome::Done
        }
    }
}
