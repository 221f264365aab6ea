//! Terraform and environment variables of the business unit, of variable sets and of workspaces.

pub(crate) mod checks;
mod import;
mod prompt;

use std::io::{IsTerminal as _, Read as _};
use std::path::PathBuf;

use chrono::Utc;
use clap::{Args, Subcommand};
use plumbline_core::formats::text_files;
use plumbline_core::formats::variables::files;
use serde_json::{Map, Value, json};

pub(crate) use self::prompt::prompt_secret;
use super::{variable_sets, workspaces};
use crate::api::routes::{self, Route};
use crate::api::views::{Effective, Variable};
use crate::api::{Call, Document, Page, given};
use crate::app::App;
use crate::directory::choose_workspace;
use crate::failure::Usage;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago};

/// Longer values are refused by the server; reading stops there.
const VALUE_BYTES_MAX: u64 = 64 << 10;
/// The API's category of environment variables.
const ENV: &str = "env";

/// `plumb var …`
#[derive(Subcommand)]
pub(crate) enum VariableCommand {
    /// List variables of the business unit, or of one workspace or variable set.
    List {
        #[command(flatten)]
        owner: OwnerArgs,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Create or update a variable. Omitted options keep their values.
    #[command(
        after_help = "Secret values must be passed with --value-file or --value-stdin. The value is stored exactly as read,
including any trailing newline.

Examples:
  plumb var set region eu-west-1
  plumb var set sizes '[1, 2]' --hcl --workspace web-prod
  printf %s \"$PASSWORD\" | plumb var set db_password --secret --value-stdin --workspace web-prod
  plumb var set tls_key --secret --value-file key.pem --variable-set certificates
  plumb var set AWS_MAX_ATTEMPTS 10 --env --workspace web-prod
  plumb var set CLOUDFLARE_API_TOKEN --env --secret --value-file token.txt
  plumb var set file:KUBE_CONFIG_PATH --env --value-file kubeconfig --workspace web-prod
  plumb var set helm:auth.password --secret --value-stdin --workspace shop
  plumb var set helm:replicaCount 3 --hcl --workspace shop"
    )]
    Set(SetArgs),
    /// Delete a variable.
    Delete {
        /// Variable name.
        key: String,
        /// Delete the environment variable with this key, not the Terraform variable.
        #[arg(long)]
        env: bool,
        #[command(flatten)]
        owner: OwnerArgs,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Show the variables that a workspace's next run will use, with their sources and overrides.
    Effective {
        /// Workspace name or ID.
        workspace: String,
    },
    /// Import a .tfvars, .tfvars.json or .env file. Shows the changes first.
    Import(import::ImportArgs),
}

/// Whose variables; without either, the business unit's.
#[derive(Debug, Args)]
pub(crate) struct OwnerArgs {
    /// Use the variables of this workspace (name or ID) instead of the business unit's.
    #[arg(long, short, conflicts_with = "variable_set")]
    workspace: Option<String>,
    /// Use the variables of this variable set (name or ID) instead of the business unit's.
    #[arg(long, visible_alias = "set", value_name = "SET")]
    variable_set: Option<String>,
    /// Use the business unit's variables. This is the default, but a terminal in a workspace's directory prompts.
    #[arg(long, conflicts_with_all = ["workspace", "variable_set"])]
    all_workspaces: bool,
}

/// What to set.
#[derive(Debug, Args)]
pub(crate) struct SetArgs {
    /// Name of the Terraform variable, or with --env of the environment variable. For a chart value, helm: and its path.
    /// For a secret file whose path the variable holds, file: and the name.
    key: String,
    /// Literal value. Not allowed for secrets.
    #[arg(conflicts_with_all = ["value_file", "value_stdin"])]
    value: Option<String>,
    /// Read the value from this file, byte for byte.
    #[arg(long, value_name = "FILE", conflicts_with = "value_stdin")]
    value_file: Option<PathBuf>,
    /// Read the value from stdin, byte for byte. At a terminal, a secret is read from a hidden prompt.
    #[arg(long)]
    value_stdin: bool,
    /// Set an environment variable for Terraform and its providers, not a Terraform variable.
    #[arg(long, conflicts_with = "hcl")]
    env: bool,
    /// Mark the variable as secret. Its value cannot be displayed afterwards.
    #[arg(long)]
    secret: bool,
    /// Mark the variable as not secret. An existing secret requires a new value.
    #[arg(long, conflicts_with = "secret")]
    no_secret: bool,
    /// Parse the value as an HCL expression, or as JSON for a chart value.
    #[arg(long)]
    hcl: bool,
    /// Treat the value as a literal string (default for a new variable).
    #[arg(long, conflicts_with = "hcl")]
    no_hcl: bool,
    /// Description; an empty string removes it.
    #[arg(long)]
    description: Option<String>,
    #[command(flatten)]
    owner: OwnerArgs,
}

impl SetArgs {
    fn is_secret(&self) -> bool {
        self.secret || files::is_file(&self.key) && !self.no_secret
    }
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: VariableCommand) -> anyhow::Result<Outcome> {
    match command {
        VariableCommand::List { owner, page } => {
            let owner = Owner::find(app, &owner, false).await?;
            let document = owner.list(app).page(&page).send().await?;
            app.show(&document, table)
        }
        VariableCommand::Import(args) => import::run(app, args).await,
        VariableCommand::Set(args) => set(app, &args).await,
        VariableCommand::Delete { key, env, owner, yes } => {
            delete(app, Name { key: &key, is_env: env }, &owner, yes).await
        }
        VariableCommand::Effective { workspace } => {
            let id = workspaces::find_id(app, &workspace).await?;
            let document = app.client.call(routes::GET_EFFECTIVE_VARIABLES, [&id]).send().await?;
            app.show(&document, effective)
        }
    }
}

/// Identifies a variable of one owner: a Terraform variable and an environment variable may share a key.
#[derive(Clone, Copy)]
struct Name<'a> {
    key: &'a str,
    is_env: bool,
}

/// The routes of one operation on a variable of the business unit, of a set and of a workspace.
type Routes = (Route<1>, Route<2>, Route<2>);
const GET: Routes = (routes::GET_VARIABLE, routes::GET_SET_VARIABLE, routes::GET_WORKSPACE_VARIABLE);
const UPDATE: Routes =
    (routes::UPDATE_VARIABLE, routes::UPDATE_SET_VARIABLE, routes::UPDATE_WORKSPACE_VARIABLE);
const DELETE: Routes =
    (routes::DELETE_VARIABLE, routes::DELETE_SET_VARIABLE, routes::DELETE_WORKSPACE_VARIABLE);

/// Whose variables, by id.
pub(crate) enum Owner {
    Unit,
    Set(String),
    Workspace(String),
}

impl Owner {
    /// Does not prompt if `yes` is set.
    async fn find(app: &App, args: &OwnerArgs, yes: bool) -> anyhow::Result<Self> {
        match (&args.workspace, &args.variable_set) {
            (Some(workspace), _) => Ok(Self::Workspace(workspaces::find_id(app, workspace).await?)),
            (None, Some(set)) => Ok(Self::Set(variable_sets::find(app, set).await?.id)),
            (None, None) if args.all_workspaces || yes || app.screen.json => Ok(Self::Unit),
            (None, None) => {
                let unit = "None: the variables of the whole business unit (--all-workspaces)";
                Ok(choose_workspace(app, Some(unit)).await?.map_or(Self::Unit, Self::Workspace))
            }
        }
    }

    fn list<'a>(&self, app: &'a App) -> Call<'a> {
        match self {
            Self::Unit => app.client.call(routes::LIST_VARIABLES, []),
            Self::Set(id) => app.client.call(routes::LIST_SET_VARIABLES, [id]),
            Self::Workspace(id) => app.client.call(routes::LIST_WORKSPACE_VARIABLES, [id]),
        }
    }

    /// A call about one variable.
    fn call<'a>(&self, app: &'a App, (of_unit, of_set, of_workspace): Routes, id: &str) -> Call<'a> {
        match self {
            Self::Unit => app.client.call(of_unit, [id]),
            Self::Set(set) => app.client.call(of_set, [set, id]),
            Self::Workspace(workspace) => app.client.call(of_workspace, [workspace, id]),
        }
    }

    async fn create(&self, app: &App, body: Value) -> anyhow::Result<Document> {
        let call = match self {
            Self::Unit => app.client.call(routes::CREATE_VARIABLE, []),
            Self::Set(id) => app.client.call(routes::CREATE_SET_VARIABLE, [id]),
            Self::Workspace(id) => app.client.call(routes::CREATE_WORKSPACE_VARIABLE, [id]),
        };
        call.body(body).creates(None).send().await
    }

    /// The variable with this name, if there is one.
    async fn find_name(&self, app: &App, name: Name<'_>) -> anyhow::Result<Option<Variable>> {
        let is_named = |one: &Variable| one.key == name.key && is_env(one.category.as_deref()) == name.is_env;
        self.list(app).find(is_named).await
    }
}

async fn set(app: &App, args: &SetArgs) -> anyhow::Result<Outcome> {
    let refuse = || {
        Usage::error(
            "pass secret values with --value-file or --value-stdin; other users of this machine can see command-line arguments",
        )
    };
    if args.is_secret() && args.value.is_some() {
        return Err(refuse());
    }
    let owner = Owner::find(app, &args.owner, false).await?;
    let existing = owner.find_name(app, Name { key: &args.key, is_env: args.env }).await?;
    let stored = existing.as_ref();
    let is_secret = args.is_secret() || !args.no_secret && stored.is_some_and(|one| one.is_secret);
    let is_hcl = args.hcl || !args.no_hcl && stored.is_some_and(|one| one.is_hcl);
    if is_secret && args.value.is_some() {
        return Err(refuse());
    }
    let value = value(app, args, is_secret)?;
    // A command that failed earlier in the pipeline leaves stdin empty.
    if args.value_stdin && value.as_deref() == Some("") && stored.is_some_and(|one| one.is_secret) {
        return Err(Usage::error(
            "stdin is empty, so the secret was kept; to empty it, pass --value-file /dev/null",
        ));
    }
    let category = if args.env { ENV } else { "terraform" };
    let known = value.as_ref().or(stored.and_then(|one| one.value.as_ref()));
    let draft = json!({
        "key": args.key, "category": category, "value": known, "is_secret": is_secret, "is_hcl": is_hcl,
    });
    let advice = checks::check(app, &owner, vec![draft]).await?;
    let mut body = named(args, value);
    if advice.iter().any(|one| is_made_secret(args, one)) {
        body.insert("is_secret".into(), true.into());
    }
    let outcome = match existing {
        Some(existing) => {
            if body.is_empty() {
                return Err(Usage::error("nothing to change: specify a value or an option; see --help"));
            }
            let seen = owner.call(app, GET, &existing.id).send().await?;
            let call = owner.call(app, UPDATE, &existing.id).if_match(&seen).body(body.into());
            tell(app, &call.send().await?, "Updated")?
        }
        None => {
            if !body.contains_key("value") {
                return Err(Usage::error(
                    "a new variable requires a value: pass it as an argument, or with --value-file or --value-stdin",
                ));
            }
            body.extend(given(json!({ "key": args.key, "category": args.env.then_some(ENV) })));
            tell(app, &owner.create(app, body.into()).await?, "Created")?
        }
    };
    if matches!(owner, Owner::Unit) {
        app.screen
            .tell("Set in the business unit, for all its workspaces. For one workspace, use --workspace.");
    }
    if let Some(advice) = advice.first() {
        warn(&app.screen, args, advice, is_hcl);
    }
    Ok(outcome)
}

/// A mistyped rotation must not make the new secret readable.
fn is_made_secret(args: &SetArgs, advice: &checks::Advice) -> bool {
    !args.no_secret && advice.warnings.iter().any(|warning| warning.code == "similar_secret")
}

/// Prints the server's warnings, each with the option that resolves it.
fn warn(screen: &Screen, args: &SetArgs, advice: &checks::Advice, is_hcl: bool) {
    for checks::Warning { code, message } in &advice.warnings {
        let remedy = match code.as_str() {
            "exposed_secret" if args.no_secret || is_made_secret(args, advice) => continue,
            "similar_secret" if !args.no_secret => {
                " The new variable is also secret. To rotate a secret, use its exact key, with --env only for an environment variable."
            }
            "exposed_secret" => " To hide it, repeat the command with --secret and without the value.",
            "wrong_type" if advice.is_hcl && !is_hcl => " Repeat the command with --hcl.",
            "wrong_category" if advice.is_secret => {
                " To set the environment variable, repeat the command with --env and --secret."
            }
            "wrong_category" => " To set the environment variable, repeat the command with --env.",
            _ => "",
        };
        screen.warn(&format!("{}: {message}{remedy}", args.key));
    }
}

fn is_env(category: Option<&str>) -> bool {
    category == Some(ENV)
}

fn noun(is_env: bool) -> &'static str {
    if is_env { "environment variable" } else { "variable" }
}

/// The fields that were named, under the API's names.
fn named(args: &SetArgs, value: Option<String>) -> Map<String, Value> {
    let flag = |yes: bool, no: bool| (yes || no).then_some(yes);
    given(json!({
        "value": value, "is_secret": flag(args.is_secret(), args.no_secret), "is_hcl": flag(args.hcl, args.no_hcl),
        "description": args.description,
    }))
}

fn value(app: &App, args: &SetArgs, is_secret: bool) -> anyhow::Result<Option<String>> {
    if args.value_stdin && is_secret && !files::is_file(&args.key) && std::io::stdin().is_terminal() {
        let prompt = format!("Value of {} (hidden)", args.key.escape_debug());
        let typed = prompt_secret(&prompt, "use --value-file")?;
        return typed.ok_or_else(|| Usage::error("no value was entered")).map(Some);
    }
    let mut bytes = Vec::new();
    match &args.value_file {
        Some(path) => {
            let file = std::fs::File::open(path)
                .map_err(|error| Usage::error(format!("cannot read {}: {error}", path.display())))?;
            file.take(VALUE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
        }
        None if args.value_stdin => {
            std::io::stdin().lock().take(VALUE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
        }
        None => return Ok(args.value.clone()),
    }
    if files::is_file(&args.key) {
        return file_value(app, &bytes).map(Some);
    }
    if bytes.len() as u64 > VALUE_BYTES_MAX {
        return Err(Usage::error("the value exceeds the 64 KiB limit"));
    }
    if bytes.ends_with(b"\n") {
        app.screen.tell("The value ends with a newline, which is stored as part of it.");
    }
    let text = String::from_utf8(bytes).map_err(|_| {
        Usage::error("the value is not valid UTF-8; save text as UTF-8, and encode binary data as base64")
    })?;
    if text_files::has_byte_order_mark(text.as_bytes()) {
        app.screen.tell("The value starts with a byte order mark, which is stored as part of it.");
    }
    Ok(Some(text))
}

fn file_value(app: &App, content: &[u8]) -> anyhow::Result<String> {
    let value = files::encode(content);
    files::decode(&value).map_err(Usage::error)?;
    if text_files::has_byte_order_mark(content) {
        app.screen.tell("The file is stored as it is, with its byte order mark. Some programs reject that.");
    }
    Ok(value)
}

async fn delete(app: &App, name: Name<'_>, args: &OwnerArgs, yes: bool) -> anyhow::Result<Outcome> {
    let owner = Owner::find(app, args, yes).await?;
    let (key, noun) = (name.key, noun(name.is_env));
    let hint = if name.is_env { "" } else { ", and add --env for an environment variable" };
    let found = owner.find_name(app, name).await?;
    let found = found.ok_or_else(|| anyhow::anyhow!("{noun} `{key}` not found; see plumb var list{hint}"))?;
    if app.declines_deletion(yes, &format!("Delete the {noun} {key}?")).await? {
        return Ok(Outcome::Failed);
    }
    owner.call(app, DELETE, &found.id).send().await?;
    app.say(&format!("Deleted the {noun} {key}."))
}

fn tell(app: &App, document: &Document, done: &str) -> anyhow::Result<Outcome> {
    app.show(document, |screen, variable: Variable| {
        let noun = noun(is_env(variable.category.as_deref()));
        screen.print(&format!("{done} the {noun} {}, id {}.", variable.key, variable.id))
    })
}

fn table(screen: &Screen, page: Page<Variable>) -> anyhow::Result<()> {
    let mut table = Table::new(&["KEY", "VALUE", "KIND", "DESCRIPTION"]).shrinking("VALUE");
    for one in page.items {
        let shown = shown(one.value, one.masked_tail.as_deref(), one.is_secret, one.is_readable);
        let kind = kind(one.category.as_deref(), one.is_secret, one.is_hcl);
        table.row([one.key, shown, kind, one.description.unwrap_or_default()]);
    }
    table.print(screen, "No variables.", page.next_cursor.as_deref())
}

/// The merged view, of a workspace or of a run.
pub(super) fn effective(screen: &Screen, all: Effective) -> anyhow::Result<()> {
    let mut table = Table::new(&["KEY", "VALUE", "KIND", "SOURCE", "OVERRIDES"]).shrinking("VALUE");
    for one in all.items {
        let shown = match all.removed_at {
            Some(_) => "(removed)".into(),
            None => shown(one.value, one.masked_tail.as_deref(), one.is_secret, one.is_readable),
        };
        let overrides: Vec<String> = one.overrides.iter().map(ToString::to_string).collect();
        let kind = kind(one.category.as_deref(), one.is_secret, one.is_hcl);
        table.row([one.key, shown, kind, one.source.to_string(), overrides.join(", ")]);
    }
    table.print(screen, "No variables.", None)?;
    if !all.fits {
        screen.tell(
            "These variables exceed the limit for a run. Remove some, or the next run will be rejected.",
        );
    }
    if all.removed_at.is_some() {
        let when = ago(all.removed_at, Utc::now());
        screen.tell(&format!(
            "The run's variable values expired {when}. Values in the state are not affected."
        ));
    }
    if !all.copies.is_empty() {
        let copies = all.copies.join(", ");
        screen
            .tell(&format!("These artifacts may contain the values, and can still be downloaded: {copies}."));
    }
    if all.pinned == Some(false) {
        screen
            .tell("The run has not started. Only its own variables are shown; the rest are added at start.");
    }
    Ok(())
}

fn shown(value: Option<String>, tail: Option<&str>, is_secret: bool, is_readable: bool) -> String {
    match (value, is_secret, is_readable) {
        (_, _, false) => "(cannot be decrypted; set it again)".into(),
        (_, true, true) => format!("(secret{})", tail.unwrap_or_default()),
        (Some(value), false, true) => value,
        (None, false, true) => String::new(),
    }
}

fn kind(category: Option<&str>, is_secret: bool, is_hcl: bool) -> String {
    let words = [(is_env(category), ENV), (is_secret, "secret"), (is_hcl, "hcl")];
    words.iter().filter(|(is, _)| *is).map(|(_, word)| *word).collect::<Vec<_>>().join(" ")
}
