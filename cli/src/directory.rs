//! Offers the workspaces of the current directory to a command that names none.
//!
//! This is always a question, and only at a terminal: in a script, an unset variable must not select a workspace.

use std::ffi::OsString;

use clap::Command;
use uuid::Uuid;

use crate::api::routes;
use crate::api::views::{Run, Workspace};
use crate::app::App;
use crate::checkout::Checkout;
use crate::commands::workspaces;
use crate::failure::Usage;
use crate::flags::GlobalArgs;
use crate::output::{choose, is_interactive};
use crate::tree::parse;

/// The only required argument that a command line lacks.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Omitted {
    Workspace,
    /// The run to approve or reject.
    Run,
}

impl Omitted {
    /// Finds the argument that would make an incomplete command line valid. Also returns the line's global options.
    pub(crate) fn find(definition: impl Fn() -> Command, words: &[OsString]) -> Option<(Self, GlobalArgs)> {
        [Self::Workspace, Self::Run].into_iter().find_map(|omitted| {
            let words = omitted.insert(words, &Uuid::nil().to_string());
            let matches = parse(&definition, &words).ok()?;
            let is_subject = match omitted {
                // A command that declares `--workspace` uses it as a filter or a setting.
                Self::Workspace => definition().try_get_matches_from(&words).is_err(),
                Self::Run => {
                    let group =
                        matches.subcommand().filter(|(name, _)| *name == "run").map_or(&matches, |run| run.1);
                    matches!(group.subcommand_name(), Some("approve" | "reject"))
                }
            };
            is_subject.then_some((omitted, clap::FromArgMatches::from_arg_matches(&matches).ok()?))
        })
    }

    /// The command line with the user's choice. `None` if the directory has no workspace.
    pub(crate) async fn ask(self, app: &App, words: &[OsString]) -> anyhow::Result<Option<Vec<OsString>>> {
        let id = match self {
            Self::Workspace => choose_workspace(app, None).await?,
            Self::Run => choose_run(app).await?,
        };
        Ok(id.map(|id| self.insert(words, &id)))
    }

    fn insert(self, words: &[OsString], id: &str) -> Vec<OsString> {
        let word = match self {
            Self::Workspace => format!("--workspace={id}"),
            Self::Run => id.to_owned(),
        };
        let (before, after) =
            words.split_at(words.iter().position(|word| word == "--").unwrap_or(words.len()));
        [before, &[word.into()], after].concat()
    }
}

/// The ID of the chosen workspace. `None` if there is none to offer, or the user chooses the alternative.
pub(crate) async fn choose_workspace(app: &App, alternative: Option<&str>) -> anyhow::Result<Option<String>> {
    let offered = offered(app).await?;
    if offered.is_empty() {
        return Ok(None);
    }
    let labels = Vec::from_iter(offered.iter().map(label).chain(alternative.map(str::to_owned)));
    let index = choose("Which workspace of this directory?", &labels)?;
    Ok(offered.into_iter().nth(index).map(|workspace| workspace.id))
}

async fn choose_run(app: &App) -> anyhow::Result<Option<String>> {
    let offered = offered(app).await?;
    if offered.is_empty() {
        return Ok(None);
    }
    let (mut ids, mut labels) = (Vec::new(), Vec::new());
    for workspace in &offered {
        let call = app.client.call(routes::LIST_RUNS, []).query("workspace_id", Some(&workspace.id));
        let runs: Vec<Run> = call.query("status", Some("awaiting_approval")).all().await?;
        for run in runs {
            labels.push(format!("{} of {}, run {}", run.command, label(workspace), run.id));
            ids.push(run.id);
        }
    }
    if ids.is_empty() {
        let names = Vec::from_iter(offered.iter().map(label)).join(", ");
        return Err(Usage::error(format!(
            "no run of {names} awaits approval; specify a run, or see plumb status"
        )));
    }
    Ok(ids.into_iter().nth(choose("Which run of this directory?", &labels)?))
}

async fn offered(app: &App) -> anyhow::Result<Vec<Workspace>> {
    if is_interactive()
        && let Some(checkout) = Checkout::current().await
    {
        return Ok(workspaces::here_and_below(app, &checkout).await?.0);
    }
    Ok(Vec::new())
}

fn label(workspace: &Workspace) -> String {
    format!("{}@{}", workspace.name, workspace.environment)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_subject_of_a_command_is_asked_for() {
        for (line, expected) in [
            ("state versions", Some(Omitted::Workspace)),
            ("state push -- saved.tfstate", Some(Omitted::Workspace)),
            ("run destroy --no-wait", Some(Omitted::Workspace)),
            ("reject --comment no", Some(Omitted::Run)),
            ("run approve", Some(Omitted::Run)),
            ("lock --reason x", Some(Omitted::Workspace)),
            ("state push", None),
            ("var set", None),
            ("run cancel", None),
        ] {
            let words = Vec::from_iter(format!("plumb {line}").split(' ').map(OsString::from));
            assert_eq!(Omitted::find(crate::command, &words).map(|found| found.0), expected, "{line}");
        }
    }
}
