//! The result of `plumb workspace adopt`, as text or JSON.

use std::collections::BTreeSet;
use std::path::Path;

use plumbline_core::state_backend::tfstates::AdoptionEffect;
use serde::Serialize;
use serde_json::Value;

use super::old_state::{Location, normalize};
use crate::api::views::Workspace;
use crate::outcome::Outcome;
use crate::output::{Screen, Tone};

#[derive(Debug, Default, Serialize)]
pub(super) struct Report {
    pub items: Vec<Item>,
    /// Repositories that could not be fetched: readers in them are not listed.
    pub unsearched_repositories: BTreeSet<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Status {
    /// The state is stored and its plan is running. No final report has this status.
    Planning,
    NoChanges,
    Changes,
    /// The state is stored, but there is no plan to verify it.
    PlanFailed,
    /// The state has changed in Plumbline since its adoption, and the old state has not.
    AlreadyAdopted,
    /// Only in a migration: the state is stored, and no plan was started.
    NotPlanned,
    StartedEmpty,
    Skipped,
    #[default]
    Failed,
}

/// The result for one workspace.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Item {
    pub workspace_id: String,
    pub name: String,
    pub status: Status,
    /// Why the adoption or plan failed, or why the workspace was skipped.
    pub detail: Option<String>,
    pub source: Option<String>,
    pub effect: Option<AdoptionEffect>,
    pub run_id: Option<String>,
    pub plan_summary: Option<Value>,
    /// The first page of the plan's changes.
    pub changes: Vec<Change>,
    pub readers: Vec<Reader>,
    pub other_terraform_workspaces: Vec<String>,
    /// Set once Plumbline has the state.
    #[serde(skip)]
    pub location: Option<Location>,
    /// The directory of a Terragrunt unit, relative to the repository root.
    #[serde(skip)]
    pub unit: Option<String>,
    #[serde(skip)]
    pub plan_text: Option<String>,
}

#[derive(Debug, Serialize)]
pub(crate) struct Change {
    pub address: String,
    pub action: String,
}

/// A data source or Terragrunt dependency that reads the old location.
#[derive(Debug, Serialize)]
pub(crate) struct Reader {
    pub repo_url: String,
    pub repo_ref: String,
    pub directory: String,
    pub address: String,
    /// `false` if the match depends on values that are not literals.
    pub is_certain: bool,
    /// Whether its runs get the current outputs, because they are shared with its workspaces.
    pub is_served: bool,
}

impl Item {
    pub(super) fn new(workspace: &Workspace) -> Self {
        let directory = || normalize(Path::new(&workspace.tf_working_dir)).to_string_lossy().into_owned();
        let unit = workspace.wrapper.is_some().then(directory);
        Self { workspace_id: workspace.id.clone(), name: workspace.name.clone(), unit, ..Self::default() }
    }

    pub(crate) fn fail(&mut self, reason: String) {
        self.status = if self.effect.is_some() { Status::PlanFailed } else { Status::Failed };
        self.detail = Some(reason);
    }

    pub(crate) fn headline(&self) -> String {
        let adopted = match self.effect {
            _ if self.source.is_none() => "starts with an empty state",
            Some(AdoptionEffect::Updated) => "adopted again (the old state had changed)",
            Some(AdoptionEffect::Unchanged) => "already adopted",
            _ => "adopted",
        };
        match self.status {
            Status::Planning => format!("{adopted}, planning"),
            Status::NoChanges => format!("{adopted}, no changes"),
            Status::Changes => format!("{adopted}, but the plan has changes"),
            Status::PlanFailed => format!("{adopted}, but the plan failed"),
            Status::NotPlanned => format!("{adopted}, not planned"),
            Status::AlreadyAdopted => "already adopted; the state in Plumbline is newer".into(),
            Status::StartedEmpty => "starts with an empty state".into(),
            Status::Skipped => "skipped".into(),
            Status::Failed => "not adopted".into(),
        }
    }

    pub(crate) fn describe(&self, screen: &Screen) -> String {
        let mut lines: Vec<String> =
            self.source.iter().map(|source| format!("Old state: {source}")).collect();
        lines.extend(self.detail.iter().chain(&self.plan_text).cloned());
        match (self.status, self.run_id.as_deref().map(|id| screen.named(id))) {
            (Status::Changes, Some(id)) if self.source.is_none() => {
                lines.push(format!("The first apply makes these changes. Details: plumb run changes {id}"))
            }
            (Status::Changes, Some(id)) => {
                lines.push(format!("Check variables and var files. Details: plumb run changes {id}"))
            }
            (Status::PlanFailed, Some(id)) => {
                lines.push(format!("Fix the cause and adopt again. Logs: plumb run logs {id}"))
            }
            _ => {}
        }
        if !self.other_terraform_workspaces.is_empty() {
            let names = self.other_terraform_workspaces.join(", ");
            lines.push(format!(
                "The backend also has these Terraform workspaces; each needs its own workspace: {names}"
            ));
        }
        for Reader { repo_url, directory, address, is_certain, is_served, .. } in &self.readers {
            let verb = if *is_certain { "Still reads" } else { "May still read" };
            let place = if *is_served { " outside Plumbline (runs get the current outputs)" } else { "" };
            lines.push(format!("{verb} the old state{place}: {address} in {directory} ({repo_url})"));
        }
        let tone = match self.status {
            Status::Failed | Status::PlanFailed => Tone::Bad,
            Status::Changes | Status::Planning | Status::NotPlanned => Tone::Attention,
            Status::Skipped => Tone::Faint,
            Status::NoChanges | Status::AlreadyAdopted | Status::StartedEmpty => Tone::Good,
        };
        let details: String =
            lines.iter().flat_map(|text| text.lines()).flat_map(|line| ["\n  ", line]).collect();
        format!("{}: {}{details}", self.name, screen.paint(tone, &self.headline()))
    }
}

impl Report {
    pub(super) fn print(&self, screen: &Screen) -> anyhow::Result<()> {
        if screen.json {
            return screen.print_exact(&format!("{}\n", serde_json::to_string(self)?));
        }
        if self.items.is_empty() {
            screen.note("There are no Terraform workspaces. Create them with `plumb workspace import URL`.");
        }
        for item in &self.items {
            screen.print(&item.describe(screen))?;
        }
        for url in &self.unsearched_repositories {
            screen.print(&format!("Not searched for readers, because it cannot be fetched: {url}"))?;
        }
        if self.items.iter().any(|item| item.source.is_some() && item.effect.is_some()) {
            screen.tell(
                "Adoption does not lock the old state. Stop everything that applies with it, and remove the backend block.",
            );
        }
        if self.items.iter().flat_map(|item| &item.readers).any(|reader| !reader.is_served) {
            screen.tell(
                "Runs do not update the old state. Allow each reader's workspace with `plumb workspace share-state`: its runs \
                 then get the current outputs. A tfe_outputs data source also needs `plumb module alias add HOST/ORG`. A \
                 reader that runs outside Plumbline must be changed to read the address that `plumb backend-config` prints.",
            );
        }
        Ok(())
    }

    pub(super) fn outcome(&self) -> Outcome {
        let any = |status| self.items.iter().any(|item| item.status == status);
        if any(Status::Failed) || any(Status::PlanFailed) {
            Outcome::Failed
        } else if any(Status::Changes) {
            Outcome::HasChanges
        } else {
            Outcome::Done
        }
    }
}
