//! The module registry.

pub(super) mod aliases;
mod usage;
mod view;

use std::time::Instant;

use anyhow::{Context as _, ensure};
use clap::Parser;
use serde_json::json;

use self::aliases::AliasCommand;
use self::usage::UsageArgs;
use self::view::{Module, Versions};
use super::require_changes;
use super::watch::reload;
use crate::api::{Document, given, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::Progress;

const SYNC_WAIT_MINUTES_MAX: u64 = 10;

/// Publish Terraform modules from Git tags.
#[derive(Debug, Parser)]
#[command(name = "module")]
pub(crate) enum ModuleCommand {
    /// List the business unit's registry modules.
    List {
        /// List the shared modules of every business unit instead.
        #[arg(long)]
        shared: bool,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show a module's source address, versions and tag problems.
    Show {
        #[arg(value_name = "NAME/PROVIDER", value_parser = pair, help = MODULE)]
        module: Pair,
        /// Show the inputs and outputs of this version.
        #[arg(long, value_name = "VERSION", conflicts_with = "versions")]
        at: Option<String>,
        /// Show only the versions and tag problems.
        #[arg(long)]
        versions: bool,
    },
    /// Add a module and publish its version tags (admin only).
    #[command(after_help = "Examples:
  plumb module create vpc/aws https://github.com/acme/terraform-aws-vpc.git
  plumb module create dns/aws https://github.com/acme/infra.git --path modules/dns --tag-prefix dns/")]
    #[command(name = "create", visible_alias = "add")]
    Add {
        #[arg(value_name = "NAME/PROVIDER", value_parser = pair, help = MODULE)]
        module: Pair,
        /// Git URL of the repository.
        url: String,
        /// The module's directory in the repository (default: the root).
        #[arg(long, value_name = "DIR")]
        path: Option<String>,
        /// The text before the version in the module's tags, such as vpc/ (default: none).
        #[arg(long, value_name = "PREFIX")]
        tag_prefix: Option<String>,
        /// Let every business unit download the module.
        #[arg(long)]
        shared: bool,
        /// Do not wait for the tags to be published.
        #[arg(long)]
        no_wait: bool,
    },
    /// Change a module's repository URL or sharing (admin only).
    Update {
        #[arg(value_name = "NAME/PROVIDER", value_parser = pair, help = MODULE)]
        module: Pair,
        /// New Git URL of the repository. Published versions are kept.
        #[arg(long, value_name = "URL")]
        repo_url: Option<String>,
        /// Whether every business unit can download the module.
        #[arg(long, value_name = "true|false")]
        shared: Option<bool>,
        /// Do not wait for the tags of the new repository to be published.
        #[arg(long)]
        no_wait: bool,
    },
    /// Publish a module's new tags now, and retry those that failed.
    Sync {
        #[arg(value_name = "NAME/PROVIDER", value_parser = pair, help = MODULE)]
        module: Pair,
        /// Do not wait for the tags to be published.
        #[arg(long)]
        no_wait: bool,
    },
    /// Remove a module and all its versions (admin only).
    #[command(name = "delete", visible_alias = "remove")]
    Remove {
        #[arg(value_name = "NAME/PROVIDER", value_parser = pair, help = MODULE)]
        module: Pair,
        /// Do not ask for confirmation.
        #[arg(long, short)]
        yes: bool,
    },
    /// List the module and provider versions that workspaces use.
    Usage(UsageArgs),
    /// Manage host aliases, which let runs keep another registry's source addresses.
    Alias {
        #[command(subcommand)]
        command: AliasCommand,
    },
}

const MODULE: &str = "Module name and provider, such as vpc/aws";

/// An argument of two parts with a slash between them.
#[derive(Clone, Debug)]
pub(crate) struct Pair(String, String);

impl std::fmt::Display for Pair {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.0, self.1)
    }
}

fn pair(text: &str) -> Result<Pair, &'static str> {
    match text.split_once('/') {
        Some((first, second)) if !first.is_empty() && !second.is_empty() && !second.contains('/') => {
            Ok(Pair(first.to_owned(), second.to_owned()))
        }
        _ => Err("expected two names with one slash between them"),
    }
}

pub(crate) async fn run(app: &App, command: ModuleCommand) -> anyhow::Result<Outcome> {
    match command {
        ModuleCommand::List { shared: true, page } => {
            view::shared(app, &app.client.call(routes::LIST_SHARED_MODULES, []).page(&page).send().await?)
        }
        ModuleCommand::List { shared: false, page } => {
            view::list(app, &app.client.call(routes::LIST_MODULES, []).page(&page).send().await?)
        }
        ModuleCommand::Show { module, at, versions } => {
            let id = find(app, &module).await?.id;
            if let Some(version) = at {
                let call =
                    app.client.call(routes::GET_MODULE_VERSION, [&id, version.trim_start_matches('v')]);
                app.show(&call.send().await?, view::version)
            } else if versions {
                app.show(&app.client.call(routes::LIST_MODULE_VERSIONS, [&id]).send().await?, view::versions)
            } else {
                let document = app.client.call(routes::GET_MODULE, [&id]).send().await?;
                show(app, &document).await.map(|_| Outcome::Done)
            }
        }
        ModuleCommand::Add { module: Pair(name, provider), url, path, tag_prefix, shared, no_wait } => {
            let body = json!({ "name": name, "provider": provider, "repo_url": url, "path": path,
                "tag_prefix": tag_prefix, "shared": shared });
            let document =
                app.client.call(routes::CREATE_MODULE, []).fields(body).creates(None).send().await?;
            follow(app, document, no_wait).await
        }
        ModuleCommand::Update { module, repo_url, shared, no_wait } => {
            let body = require_changes(given(json!({ "repo_url": repo_url, "shared": shared })))?;
            let id = find(app, &module).await?.id;
            let document = app.client.call(routes::UPDATE_MODULE, [&id]).body(body).send().await?;
            if repo_url.is_none() {
                return app.report(&document, &format!("Updated module {module}."));
            }
            app.screen.note(&format!("Changed the repository URL of module {module}."));
            follow(app, document, no_wait).await
        }
        ModuleCommand::Sync { module, no_wait } => {
            let id = find(app, &module).await?.id;
            let document = app.client.call(routes::SYNC_MODULE, [&id]).send().await?;
            follow(app, document, no_wait).await
        }
        ModuleCommand::Remove { module, yes } => {
            let found = find(app, &module).await?;
            let used = if yes { String::new() } else { usage::describe(app, &found).await? };
            let question =
                format!("{used} Remove module {module} and all its versions? Code that uses it will fail.");
            if app.declines_deletion(yes, &question).await? {
                return Ok(Outcome::Failed);
            }
            app.client.call(routes::DELETE_MODULE, [&found.id]).send().await?;
            app.say(&format!("Removed module {module}."))
        }
        ModuleCommand::Usage(args) => usage::run(app, args).await,
        ModuleCommand::Alias { command } => aliases::run(app, command).await,
    }
}

async fn find(app: &App, module: &Pair) -> anyhow::Result<Module> {
    let call = app.client.call(routes::LIST_MODULES, []);
    let call = call.query("name", Some(module.0.as_str())).query("provider", Some(module.1.as_str()));
    let mut found: Vec<Module> = call.all().await?;
    ensure!(found.len() < 2, "several business units have a module {module}; specify --business-unit");
    found.pop().with_context(|| format!("unknown module {module}; see `plumb module list`"))
}

/// Waits for a requested sync. It fails if the repository cannot be read, a tag cannot be published or there is no version.
async fn follow(app: &App, document: Document, no_wait: bool) -> anyhow::Result<Outcome> {
    if no_wait {
        return app.report(&document, "The tags are being published. Follow them with `plumb module show`.");
    }
    let progress = app.screen.progress();
    let document = await_sync(app, &progress, document, Instant::now()).await?;
    drop(progress);
    Ok(Outcome::of(show(app, &document).await?))
}

/// Reloads a module until its sync ends. The time limit counts from `began`.
pub(super) async fn await_sync(
    app: &App,
    progress: &Progress,
    document: Document,
    began: Instant,
) -> anyhow::Result<Document> {
    let call = app.client.call(routes::GET_MODULE, [&document.read::<Module>()?.id]);
    reload(progress, document, call, |module: Module| {
        if !module.syncing {
            return Ok(None);
        }
        ensure!(
            began.elapsed().as_secs() < SYNC_WAIT_MINUTES_MAX * 60,
            "the sync has not finished after {SYNC_WAIT_MINUTES_MAX} minutes; it continues, and `plumb module show` prints its status"
        );
        Ok(Some(format!("publishing {}; versions so far: {}", module.address(), module.version_count)))
    }).await
}

/// Prints a module with its versions, and returns whether its last sync published everything that it could.
async fn show(app: &App, document: &Document) -> anyhow::Result<bool> {
    let module: Module = document.read()?;
    let versions: Versions =
        app.client.call(routes::LIST_MODULE_VERSIONS, [&module.id]).send().await?.read()?;
    let is_complete = module.sync_error.is_none() && !versions.has_failures();
    let hint = module.missing_tags_hint();
    app.show(document, |screen, module: Module| {
        view::module(screen, app.server(), module)?;
        view::versions(screen, versions)
    })?;
    if let Some(hint) = hint {
        app.screen.note(&hint);
    }
    Ok(is_complete)
}
