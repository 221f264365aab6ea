//! Lets arguments of the type `Uuid` take a name or a short ID.
//!
//! The first parse records such references. If there are any, they are resolved, and the command line is parsed again.

use std::any::TypeId;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::Context as _;
use clap::{Arg, ArgMatches, Command};
use plumbline_core::orchestration::names::is_short_id;
use uuid::Uuid;

use crate::api::views::{Run, StateVersion};
use crate::api::{ApiError, Page, routes};
use crate::app::App;
use crate::commands::lookups::{self, Lookup};
use crate::commands::workspaces;
use crate::failure::Usage;
use crate::short_ids;

const UNFINISHED: &[&str] = &["pending", "running", "planning", "awaiting_approval", "applying"];
/// The runs of each status that an error lists.
const CANDIDATES_MAX: u32 = 10;

/// What an argument refers to.
#[derive(Clone, Copy)]
enum Target {
    /// In a command that only reads, a workspace stands for its latest run.
    LatestRun,
    /// In one that acts, it stands for its only run with one of these statuses. Empty for any status.
    Run(&'static [&'static str]),
    RunOrInstance,
    StateVersion {
        has_default: bool,
    },
    Listed(&'static Lookup),
}

impl Target {
    /// `command` has the words below `plumb`.
    fn of(command: &[&str], argument: &str) -> Option<Self> {
        Some(match (command, argument) {
            ([.., "approve"], "run") => Self::Run(&["awaiting_approval"]),
            ([.., "reject"], "run") => Self::Run(&["awaiting_approval", "applying"]),
            (["run", "cancel"], "run") => Self::Run(UNFINISHED),
            (["run", "release"], "run") => Self::Run(&["pending"]),
            (["run", "promote"], "run") => Self::Run(&["planned"]),
            (
                [
                    "run",
                    "show" | "changes" | "findings" | "approvals" | "comments" | "variables" | "steps"
                    | "logs" | "unrecorded" | "artifacts" | "download",
                ]
                | ["logs"]
                | ["audit", "list"]
                | ["policy", "test"],
                "run",
            ) => Self::LatestRun,
            (_, "run") => Self::Run(&[]),
            (_, "subject") => Self::RunOrInstance,
            (["state" | "resource", verb], "version" | "against") => {
                Self::StateVersion { has_default: *verb != "rollback" }
            }
            (["output"], "version") => Self::StateVersion { has_default: true },
            (["api-key", _], "id") => Self::Listed(&lookups::API_KEYS),
            (["changelog", _], "id") => Self::Listed(&lookups::CHANGELOG),
            (["ci-trust", _], "id") => Self::Listed(&lookups::TRUST_RULES),
            (["exception", _], "id") => Self::Listed(&lookups::EXCEPTIONS),
            (["access", "grant", _], "id") => Self::Listed(&lookups::GRANTS),
            (["inventory", "ignore", _], "rule") => Self::Listed(&lookups::IGNORE_RULES),
            (["schedule", _], "id") => Self::Listed(&lookups::SCHEDULES),
            (["session", _], "session") => Self::Listed(&lookups::SESSIONS),
            (["upgrade", _], "id") => Self::Listed(&lookups::REHEARSALS),
            _ => return None,
        })
    }

    /// Continues the argument's help.
    fn hint(self) -> &'static str {
        match self {
            Self::LatestRun => "A workspace's name stands for its latest run",
            Self::Run([]) | Self::RunOrInstance => "Its last 6 or more characters are enough",
            Self::Run(_) => "A workspace's name stands for its only such run",
            Self::StateVersion { has_default: true } => {
                "Also WORKSPACE:SERIAL, or WORKSPACE for its current version"
            }
            Self::StateVersion { has_default: false } => "Also WORKSPACE:SERIAL",
            Self::Listed(lookup) => lookup.hint,
        }
    }
}

/// The target and the ID of each reference, by argument and text. The ID is nil until it is resolved.
type Recorded = BTreeMap<(String, String), (Target, Uuid)>;

#[derive(Clone, Default)]
pub(crate) struct References(Arc<Mutex<Recorded>>);

impl References {
    /// Makes the subcommands of `plumb` accept references.
    pub(crate) fn accept(&self, root: Command) -> Command {
        root.mut_subcommands(|command| self.accept_below(&[], command))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.lock().is_empty()
    }

    /// Fails unless each reference has exactly one match.
    pub(crate) async fn resolve(&self, app: &App, mut matches: &ArgMatches) -> anyhow::Result<()> {
        while let Some((_, below)) = matches.subcommand() {
            matches = below;
        }
        let recorded = self.lock().clone();
        for (key, (target, _)) in recorded {
            let id = find(app, target, &key.1, matches).await?;
            self.lock().insert(key, (target, id));
        }
        Ok(())
    }

    fn accept_below(&self, parents: &[&str], command: Command) -> Command {
        let name = command.get_name().to_owned();
        let path = [parents, &[&name]].concat();
        command
            .mut_args(|arg| self.accept_in(&path, arg))
            .mut_subcommands(|below| self.accept_below(&path, below))
    }

    fn accept_in(&self, command: &[&str], arg: Arg) -> Arg {
        let is_id = arg.get_value_parser().type_id() == TypeId::of::<Uuid>();
        let Some(target) = Target::of(command, arg.get_id().as_str()).filter(|_| is_id) else { return arg };
        let (all, name) = (self.clone(), arg.get_id().to_string());
        let help =
            format!("{}. {}", arg.get_help().map(ToString::to_string).unwrap_or_default(), target.hint());
        arg.help(help).value_parser(move |text: &str| match text.parse::<Uuid>() {
            Ok(id) => Ok(id),
            Err(_) if text.is_empty() || (matches!(target, Target::RunOrInstance) && !is_short_id(text)) => {
                Err("expected an ID, or its last 6 or more characters")
            }
            Err(_) => {
                Ok(all.lock().entry((name.clone(), text.to_owned())).or_insert((target, Uuid::nil())).1)
            }
        })
    }

    fn lock(&self) -> MutexGuard<'_, Recorded> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn find(app: &App, target: Target, text: &str, matches: &ArgMatches) -> anyhow::Result<Uuid> {
    let found = match target {
        Target::RunOrInstance => return by_short_id(app, text, &["run", "instance"]).await,
        Target::LatestRun | Target::Run(_) => {
            let workspace = if is_short_id(text) {
                // A workspace's name can consist of hexadecimal digits too.
                match by_short_id(app, text, &["run"]).await {
                    Err(error) if !error.is::<Usage>() => {
                        workspaces::find_id(app, text).await.or(Err(error))?
                    }
                    found => return found,
                }
            } else {
                workspaces::find_id(app, text).await.map_err(as_usage)?
            };
            run_of(app, target, (text, &workspace), matches).await
        }
        Target::StateVersion { has_default } => state_version(app, text, has_default, matches).await,
        Target::Listed(lookup) => lookup.id(app, text).await,
    };
    Ok(found.map_err(as_usage)?.parse()?)
}

/// A reference without exactly one match is a usage error.
fn as_usage(error: anyhow::Error) -> anyhow::Error {
    if error.is::<ApiError>() { error } else { Usage::error(format!("{error:#}")) }
}

async fn by_short_id(app: &App, text: &str, kinds: &[&str]) -> anyhow::Result<Uuid> {
    let found = short_ids::find(app, text, kinds).await?;
    short_ids::only(text, &found)?.with_context(|| {
        format!(
            "no {} has an ID that ends with {text}; check the ID, or pass --business-unit SLUG",
            kinds.join(" or ")
        )
    })
}

async fn run_of(
    app: &App,
    target: Target,
    (name, workspace): (&str, &str),
    matches: &ArgMatches,
) -> anyhow::Result<String> {
    let (statuses, limit) =
        if let Target::Run(statuses) = target { (statuses, CANDIDATES_MAX) } else { (&[][..], 1) };
    let mut runs = Vec::<Run>::new();
    for status in statuses.iter().map(Some).chain(statuses.is_empty().then_some(None)) {
        let call = app.client.call(routes::LIST_RUNS, []).query("workspace_id", Some(workspace));
        let page: Page<Run> =
            call.query("status", status).query("limit", Some(limit)).send().await?.read()?;
        runs.extend(page.items);
    }
    // Nobody would see which run it is before the command acts on it.
    let is_unattended = matches!(matches.try_get_one::<bool>("yes"), Ok(Some(true)));
    let problem = match runs.len() {
        0 if statuses.is_empty() => anyhow::bail!("{name} has no runs"),
        0 => anyhow::bail!(
            "no run of {name} is {}; see plumb run list {name}",
            statuses.join(" or ").replace('_', " ")
        ),
        1 if !is_unattended => {
            let run = runs.remove(0);
            app.screen
                .note(&app.named(&format!("Run {} ({}, {})", run.id, run.command, run.status_label())).await);
            return Ok(run.id);
        }
        1 => "--yes needs the ID of the run".to_owned(),
        _ => format!("{name} has several such runs; specify an ID"),
    };
    let line = |run: &Run| format!("\n  {}  {}, {}", run.id, run.command, run.status_label());
    anyhow::bail!(app.named(&format!("{problem}:{}", String::from_iter(runs.iter().map(line)))).await)
}

/// `text` is `WORKSPACE`, `WORKSPACE:SERIAL`, or a serial of the workspace that another argument names.
async fn state_version(
    app: &App,
    text: &str,
    has_default: bool,
    matches: &ArgMatches,
) -> anyhow::Result<String> {
    fn split(text: &str) -> (&str, Option<i64>) {
        let parts = text.rsplit_once(':').and_then(|(name, serial)| Some((name, Some(serial.parse().ok()?))));
        parts.unwrap_or((text, None))
    }
    let typed = |argument| matches.try_get_raw(argument).ok()??.next()?.to_str();
    let compared = typed("version").filter(|other| *other != text && other.parse::<Uuid>().is_err());
    let (name, serial) = match (text.parse(), typed("workspace").or(compared.map(|other| split(other).0))) {
        (Ok(serial), Some(name)) => (name, Some(serial)),
        _ => split(text),
    };
    anyhow::ensure!(
        serial.is_some() || has_default,
        "specify {name}:SERIAL; see plumb state versions {name}"
    );
    let workspace = workspaces::find_id(app, name).await?;
    let call =
        app.client.call(routes::LIST_STATE_VERSIONS, [&workspace]).query("limit", Some(lookups::PAGE_ITEMS));
    // A serial can recur after a change of the lineage, so all pages are read for one.
    let mut all: Vec<StateVersion> =
        if serial.is_some() { call.all().await? } else { call.send().await?.read::<Page<_>>()?.items };
    all.retain(|one| serial.map_or(one.is_current, |serial| one.serial == serial));
    anyhow::ensure!(
        all.len() < 2,
        "several state versions have that serial; take the ID from plumb state versions {name}"
    );
    Ok(all
        .pop()
        .with_context(|| format!("{name} has no such state version; see plumb state versions {name}"))?
        .id)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An object without a name whose list is long, or that belongs to another one.
    const ONLY_IDS: [&str; 7] =
        ["audit", "drift", "pool", "run uncomment", "state quarantine", "state pull-deleted", "tasks"];

    #[test]
    fn every_id_argument_takes_a_reference() {
        let root = crate::command();
        let mut commands = Vec::from_iter(root.get_subcommands().map(|one| (vec![one.get_name()], one)));
        while let Some((path, command)) = commands.pop() {
            let ids = command
                .get_arguments()
                .filter(|arg| arg.get_value_parser().type_id() == TypeId::of::<Uuid>());
            for argument in ids.map(|arg| arg.get_id().as_str()) {
                let is_exempt = ONLY_IDS.iter().any(|words| path.join(" ").starts_with(words));
                assert!(is_exempt || Target::of(&path, argument).is_some(), "{path:?} {argument}");
            }
            commands
                .extend(command.get_subcommands().map(|one| ([&path[..], &[one.get_name()]].concat(), one)));
        }
    }
}
