//! What a plan does beyond its changes, and what must be resolved before its apply. The server decides both.

use plumbline_core::formats::effects::{ApplyCommand, Caution};
use serde::Deserialize;

use crate::api::routes;
use crate::api::views::{Run, Workspace};
use crate::app::App;
use crate::output::{Screen, Tone, one_line};

/// The response of `GET /runs/{id}/review`.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(in crate::commands) struct RunReview {
    is_examined: bool,
    cautions: Vec<Caution>,
    commands: Vec<ApplyCommand>,
    omitted: u32,
    dependents: Vec<Workspace>,
    undoes: Vec<Undoing>,
    objections: Vec<Objection>,
}

#[derive(Deserialize)]
struct Undoing {
    message: String,
}

#[derive(Deserialize)]
struct Objection {
    code: String,
    message: String,
    overruled_by: String,
    remedy: Option<String>,
}

/// The effects of the run's plan, followed by `plan`.
pub(in crate::commands) async fn above(app: &App, run: &Run, plan: String) -> anyhow::Result<String> {
    Ok(review(app, run).await?.above(&app.screen, plan))
}

pub(in crate::commands) async fn review(app: &App, run: &Run) -> anyhow::Result<RunReview> {
    let mut review: RunReview = app.client.call(routes::GET_RUN_REVIEW, [&run.id]).send().await?.read()?;
    for undoing in &mut review.undoes {
        undoing.message = app.named(&undoing.message).await;
    }
    Ok(review)
}

/// The IDs of the deployed workspaces that would lose the outputs of the run's workspace.
pub(super) async fn dependents(app: &App, run: &str) -> anyhow::Result<Vec<String>> {
    let review: RunReview = app.client.call(routes::GET_RUN_REVIEW, [run]).send().await?.read()?;
    Ok(review.dependents.into_iter().map(|dependent| dependent.id).collect())
}

impl RunReview {
    /// Drops the approval rules if the caller's approval would meet them.
    pub(in crate::commands) async fn count_own_vote(&mut self, app: &App, run: &Run) {
        let is_rule = |one: &Objection| one.code == "approval_rule";
        if self.objections.iter().any(is_rule) && super::standing::is_met_by_caller(app, &run.id).await {
            self.objections.retain(|one| !is_rule(one));
        }
    }

    /// How the run's code differs from the head of the tracked branch.
    pub(in crate::commands) fn code(&self) -> Option<String> {
        self.objections.iter().find(|one| one.code == "code").map(|one| one_line(&one.message))
    }

    /// Which time window would hold the apply, and until when.
    pub(in crate::commands) fn window(&self) -> Option<String> {
        self.objections.iter().find(|one| one.code == "window").map(|one| one_line(&one.message))
    }

    pub(in crate::commands) fn above(&self, screen: &Screen, plan: String) -> String {
        let cautions = self.cautions.iter().map(|Caution { address, summary, attribute, .. }| {
            let attribute = attribute.as_ref().map(|path| format!(" ({path})")).unwrap_or_default();
            format!("{address} {summary}{attribute}")
        });
        // The bar keeps a command's lines from passing for other output.
        let commands = self.commands.iter().flat_map(|command| {
            let text = command.text.iter().flat_map(|text| text.lines()).map(|line| format!("  │ {line}"));
            std::iter::once(command.source.clone()).chain(text)
        });
        let dependents = self.dependents.iter().map(|one| format!("{}@{}", one.name, one.environment));
        let undoes = self.undoes.iter().map(|one| one.message.clone());
        let is_obstacle = |one: &&Objection| one.overruled_by != "user" && one.code != "window";
        let obstacles = self.objections.iter().filter(is_obstacle).map(|one| {
            one.remedy
                .as_ref()
                .map_or_else(|| one.message.clone(), |remedy| format!("{}. {remedy}", one.message))
        });
        let sections: [(&str, Vec<String>); 7] = [
            ("Cautions:", cautions.collect()),
            ("Commands that the apply runs:", commands.collect()),
            ("Effects that are not shown:", Vec::from_iter(self.gap())),
            ("Deployed workspaces that depend on this one:", dependents.collect()),
            ("Earlier decisions:", undoes.collect()),
            ("To resolve before the apply:", obstacles.collect()),
            ("Time window:", Vec::from_iter(self.window())),
        ];
        let section = |(heading, lines): (&str, Vec<String>)| {
            lines
                .iter()
                .fold(screen.paint(Tone::Attention, heading), |text, line| text + "\n  " + &one_line(line))
        };
        let shown = sections.into_iter().filter(|(_, lines)| !lines.is_empty()).map(section);
        Vec::from_iter(shown.chain([plan])).join("\n\n")
    }

    /// Why the lists may be incomplete. Only a plan that can be approved has objections.
    fn gap(&self) -> Option<String> {
        if self.omitted > 0 {
            return Some(format!("{} more commands, cautions or resource types were left out", self.omitted));
        }
        (!self.is_examined && !self.objections.is_empty())
            .then(|| "the plan was not examined for commands and cautions".to_owned())
    }
}
