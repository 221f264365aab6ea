//! Workspaces.

pub(crate) mod adopt;
mod assign;
mod aws_profiles;
mod backends;
pub(super) mod candidates;
mod create;
pub(crate) mod default_branch;
pub(crate) mod files;
mod find;
pub(super) mod git;
mod identity_tokens;
pub(super) mod import;
pub(crate) mod locks;
pub(super) mod needs;
pub(super) mod opt_in;
mod overview;
mod profiles;
mod promote;
mod share;
pub(crate) mod state_checks;
mod unblock;
pub(crate) mod verdicts;
mod view;
pub(super) mod writes;

use clap::{Args, Subcommand};
use serde_json::{Map, Value, json};

use super::cloud_accounts::find_cluster_id;
use super::{clearable, require_changes, rules};
use crate::api::views::Workspace;
use crate::api::{given, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;

pub(crate) use find::{find_id, get, here_and_below};
pub(super) use find::{find_ids, find_optional_id, of_checkout};

/// Most urgent first.
const STATUSES: [&str; 9] = [
    "blocked",
    "awaiting_approval",
    "running",
    "waiting",
    "failed",
    "drifted",
    "not_applied",
    "in_sync",
    "unknown",
];

/// `plumb workspace …`
#[derive(Subcommand)]
pub(crate) enum WorkspaceCommand {
    /// List workspaces, each with its status.
    List(ListArgs),
    /// Show a workspace's status, settings and rules.
    Show {
        /// Workspace name or ID.
        workspace: String,
    },
    /// Create a workspace. Those of one directory must differ in their environment, var files or Terraform workspace.
    #[command(after_help = "Examples:
  plumb workspace create web-prod --environment prod --repo-url https://git.example.com/infra.git --dir stacks/web
  plumb workspace create shop --kind helm --cluster prod --environment prod --repo-url https://git.example.com/shop.git")]
    #[command(mut_arg("confirm_access", |flag| flag.hide(true)))]
    #[command(mut_arg("set_tags", |flag| flag.hide(true)), mut_arg("remove_tags", |flag| flag.hide(true)))]
    Create {
        /// Name of the workspace.
        name: String,
        /// Kind of workspace, which cannot be changed later (default: detected from the repository if a cluster is
        /// specified, otherwise `terraform`).
        #[arg(long, value_enum)]
        kind: Option<create::Kind>,
        #[command(flatten)]
        fields: Box<Fields>,
    },
    /// Scan a Git repository for directories that can be imported as workspaces.
    Discover(import::DiscoverArgs),
    /// Create workspaces from the directories of a Git repository.
    Import(import::ImportArgs),
    /// Copy existing state from its old backend into Plumbline, and verify it with a plan (admin only).
    Adopt(adopt::AdoptArgs),
    /// Update a workspace. Omitted options keep their values.
    Update {
        /// Workspace name or ID.
        workspace: String,
        /// New name of the workspace.
        #[arg(long)]
        name: Option<String>,
        #[command(flatten)]
        fields: Box<Fields>,
    },
    /// Delete a workspace. This does not destroy its infrastructure; run `plumb destroy` first.
    Delete {
        /// Workspace name or ID.
        workspace: String,
        /// Delete the workspace even if it is blocked or its state still contains resources (admin only).
        #[arg(long)]
        force: bool,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Plan a workspace's last applied commit in the next environment (admin only). Uses that environment's
    /// workspace, or else creates a copy.
    Promote(Box<promote::PromoteArgs>),
    /// List the branches of a workspace's repository.
    Branches {
        /// Workspace name or ID.
        workspace: String,
        /// Print the task ID and exit without waiting for the result.
        #[arg(long)]
        no_wait: bool,
    },
    /// Show or change how pushes and pull requests start a workspace's runs.
    Git(git::GitArgs),
    /// Show or set which workspaces can read this workspace's outputs with `terraform_remote_state`. Changes require
    /// the admin role.
    ShareState(share::ShareArgs),
    /// Unblock a workspace after an interrupted apply (admin only). Check `plumb run unrecorded` first.
    Unblock(unblock::UnblockArgs),
    /// Set the environment, account and region of workspaces by path (admin only). Shows the changes first.
    Assign(assign::AssignArgs),
    /// List, link or remove the AWS accounts that a workspace's code selects with `profile`.
    AwsProfiles(aws_profiles::ProfileArgs),
    /// Set a workspace's description (admin only).
    SetDescription {
        /// Workspace name or ID.
        workspace: String,
        /// Plain text of at most 1,000 characters. Empty text removes the description.
        text: String,
    },
    /// Show a workspace's deployed commit, monthly cost and Helm release.
    Deployment {
        /// Workspace name or ID.
        workspace: String,
    },
    /// Accept a new, moved or replaced state in a workspace's own backend (admin only).
    AcceptBackend(backends::AcceptArgs),
    /// List, set or remove the audiences, such as Vault, for which runs get an identity token.
    IdentityTokens(identity_tokens::TokenArgs),
    #[command(subcommand)]
    File(files::FileCommand),
    /// Plan workspaces, and show whether each matches its state, differs, or is new.
    Verdict(verdicts::VerdictArgs),
    /// List the executor profiles that this business unit's workspaces can use.
    Profiles,
}

/// Which workspaces.
#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// Filter by text contained in the workspace name.
    #[arg(long, short = 's')]
    search: Option<String>,
    /// Filter by environment.
    #[arg(long)]
    environment: Option<String>,
    /// Filter by region.
    #[arg(long)]
    region: Option<String>,
    /// Filter by AWS account number.
    #[arg(long)]
    aws_account_id: Option<String>,
    /// Filter by tag.
    #[arg(long, value_name = "KEY=VALUE", value_parser = pair)]
    tag: Option<(String, String)>,
    /// Filter by status; separate several with commas.
    #[arg(long, value_delimiter = ',', value_parser = STATUSES)]
    status: Vec<String>,
    /// List only locked workspaces.
    #[arg(long)]
    locked: bool,
    /// List only the workspaces that this rule covers (name or ID, from `plumb rule list`).
    #[arg(long, value_name = "NAME")]
    rule: Option<String>,
    /// Sort order (default: newest). With `status`, the most urgent workspaces come first.
    #[arg(long, value_name = "ORDER", value_parser = ["newest", "name", "status", "last_run"])]
    sort: Option<String>,
    #[command(flatten)]
    page: PageArgs,
}

/// What can be said about a workspace.
#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// Environment name, such as `prod`. Required for a new workspace. With `update`, it also confirms a guess.
    #[arg(long)]
    environment: Option<String>,
    /// Git repository URL. Required for a new workspace, unless --uploads is `plan` or `apply`.
    #[arg(long, value_name = "URL")]
    repo_url: Option<String>,
    /// Branch or tag to clone (default for a new workspace: the repository's default branch).
    #[arg(long, value_name = "REF")]
    repo_ref: Option<String>,
    /// Directory of the root module, or of a Helm release's plumbline.yaml (default for a new workspace: the
    /// repository root).
    #[arg(long = "dir", value_name = "DIRECTORY")]
    tf_working_dir: Option<String>,
    #[command(flatten)]
    inputs: Inputs,
    #[command(flatten)]
    backend: backends::BackendFields,
    /// Cloud region, such as `eu-west-1` (default for a new workspace: `global`).
    #[arg(long)]
    region: Option<String>,
    /// 12-digit AWS account number (default for a new workspace: `global`).
    #[arg(long, value_name = "ACCOUNT")]
    aws_account_id: Option<String>,
    /// Tool that runs use: `terraform` (default for a new workspace) or `tofu`.
    #[arg(long)]
    tool: Option<String>,
    /// Tool version such as 1.10.5, a constraint such as '~> 1.10.0', or `newest` (default for a new workspace).
    #[arg(long, value_name = "VERSION")]
    tool_version: Option<String>,
    /// Who can write the state: `runs_only` (default for a new workspace), or `runs_and_people` to also allow `plumb
    /// tf` and `plumb state push`.
    #[arg(long, value_name = "WHO")]
    state_writes: Option<String>,
    /// Storage for the state: `automatic` (default for a new workspace), `platform`, `s3`, `azureblob` or `gcs`.
    #[arg(long, value_name = "KIND")]
    state_backend: Option<String>,
    /// Registered AWS account whose credentials runs use instead of those of --aws-account-id; `none` clears it.
    #[arg(long, value_name = "NUMBER")]
    state_aws_account_id: Option<String>,
    /// Registered Azure subscription whose credentials runs use; `none` clears it.
    #[arg(long, value_name = "ID")]
    azure_subscription_id: Option<String>,
    /// Registered GCP project whose credentials runs use; `none` clears it.
    #[arg(long, value_name = "ID")]
    gcp_project_id: Option<String>,
    /// Name or ID of the registered Kubernetes cluster that runs connect to; `none` clears it.
    #[arg(long, conflicts_with = "cluster_id")]
    cluster: Option<String>,
    /// ID of the registered Kubernetes cluster that runs connect to; `none` clears it.
    #[arg(long, value_name = "ID")]
    cluster_id: Option<String>,
    /// Executor profile of new runs, from `plumb workspace profiles`; `default` returns to the standard executor.
    #[arg(long, value_name = "NAME")]
    profile: Option<String>,
    /// Agent pool of new runs, whose agents get the workspace's secrets, state and credentials; `none` clears it.
    #[arg(long, value_name = "NAME")]
    pool: Option<String>,
    /// What runs can do with uncommitted code, which can read the workspace's secrets and state (default: `off`, or
    /// `apply` without a repository).
    #[arg(long, value_name = "MODE", value_parser = ["off", "plan", "apply"])]
    uploads: Option<String>,
    /// Where Terraform runs for a `cloud` block: `remote` (default), or `local` without gates or approvals, which
    /// requires --state-writes runs_and_people.
    #[arg(long, value_name = "MODE", value_parser = ["remote", "local"])]
    execution_mode: Option<String>,
    /// Whether runs first plan without a refresh, and show those changes until the full plan is ready (default: `false`).
    #[arg(long, value_name = "BOOL")]
    early_diff: Option<bool>,
    /// When pull requests are planned (default: `automatic`). A comment by a user who may plan always starts the plan.
    #[arg(long, value_name = "WHEN", value_parser = ["automatic", "after_review", "on_request"])]
    pull_request_plans: Option<String>,
    /// Further program for runs, such as tflint=0.62.1; repeat for more. Replaces all of them; `none` removes them.
    #[arg(long = "program", value_name = "NAME=VERSION", value_parser = program)]
    programs: Vec<(String, String)>,
    /// Whether the build command gets the plan's cloud credentials (default: `false`).
    #[arg(long, value_name = "BOOL")]
    build_credentials: Option<bool>,
    /// Workspace tag; repeat for more. With `update`, replaces all existing tags; see --set-tag.
    #[arg(long = "tag", value_name = "KEY=VALUE", value_parser = pair)]
    tags: Vec<(String, String)>,
    /// Add a tag or change its value, and keep the other tags; repeat for more.
    #[arg(long = "set-tag", value_name = "KEY=VALUE", value_parser = pair, conflicts_with = "tags")]
    set_tags: Vec<(String, String)>,
    /// Remove a tag, and keep the other tags; repeat for more.
    #[arg(long = "remove-tag", value_name = "KEY", value_parser = tag_key, conflicts_with = "tags")]
    remove_tags: Vec<String>,
    /// Let the workspace leave approval rules, and let grants, automation rules and self-approving schedules follow it
    /// into a new --environment.
    #[arg(long)]
    confirm_access: bool,
}

/// The inputs that distinguish several deployments of one directory.
#[derive(Debug, Args)]
struct Inputs {
    /// Variable file (.tfvars), relative to the working directory; repeat for more, later files win. Replaces the
    /// existing list; `none` clears it.
    #[arg(long = "var-file", value_name = "FILE")]
    var_files: Vec<String>,
    /// Value of `terraform.workspace` in runs (default: `default`).
    #[arg(long, value_name = "NAME")]
    terraform_workspace: Option<String>,
}

impl Inputs {
    /// The inputs that were specified, under the API's names.
    fn named(&self) -> Map<String, Value> {
        let files = match self.var_files.as_slice() {
            [] => None,
            [only] if only == "none" => Some(json!([])),
            files => Some(json!(files)),
        };
        given(json!({ "var_files": files, "terraform_workspace": self.terraform_workspace }))
    }
}

impl Fields {
    /// The fields that were named, under the API's names.
    async fn named(&self, app: &App, name: Option<String>) -> anyhow::Result<Map<String, Value>> {
        let cluster_id = match self.cluster.as_deref() {
            None => self.cluster_id.clone(),
            Some("none") => self.cluster.clone(),
            Some(cluster) => Some(find_cluster_id(app, cluster).await?),
        };
        let mut named = given(json!({
            "name": name, "environment": self.environment, "repo_url": self.repo_url, "repo_ref": self.repo_ref,
            "tf_working_dir": self.tf_working_dir, "region": self.region, "aws_account_id": self.aws_account_id,
            "tool": self.tool, "tool_version": self.tool_version, "state_writes": self.state_writes,
            "state_backend": self.state_backend, "pool": self.pool, "early_diff": self.early_diff,
            "programs": (!self.programs.is_empty()).then(|| Value::from_iter(self.programs.iter().filter(|(name, _)| name != "none").cloned())),
            "build_credentials": self.build_credentials, "pull_request_plans": self.pull_request_plans,
            "executor_profile": self.profile, "execution_mode": self.execution_mode, "uploads": self.uploads,
            "tags": (!self.tags.is_empty()).then(|| Value::from_iter(self.tags.clone())),
            "set_tags": (!self.set_tags.is_empty()).then(|| Value::from_iter(self.set_tags.clone())),
            "remove_tags": (!self.remove_tags.is_empty()).then_some(&self.remove_tags),
        }));
        named.extend(self.inputs.named());
        named.extend(clearable(json!({
            "state_aws_account_id": self.state_aws_account_id, "azure_subscription_id": self.azure_subscription_id,
            "gcp_project_id": self.gcp_project_id, "cluster_id": cluster_id,
        })));
        if self.tool_version.as_deref() == Some("newest") {
            named.insert("tool_version".into(), Value::Null);
        }
        Ok(named)
    }
}

fn program(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((name, version)) => Ok((name.to_owned(), version.trim_start_matches('v').to_owned())),
        None if text == "none" => Ok((text.to_owned(), String::new())),
        None => Err("expected NAME=VERSION, such as tflint=0.62.1, or `none`".to_owned()),
    }
}

/// Splits `KEY=VALUE`.
pub(super) fn pair(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((key, value)) if !key.is_empty() => Ok((key.into(), value.into())),
        _ => Err("expected KEY=VALUE".into()),
    }
}

fn tag_key(text: &str) -> Result<String, String> {
    if text.contains('=') { Err("expected only the tag's KEY".into()) } else { Ok(text.into()) }
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: WorkspaceCommand) -> anyhow::Result<Outcome> {
    match command {
        WorkspaceCommand::List(args) => list(app, args).await,
        WorkspaceCommand::Show { workspace } => {
            let document = get(app, &workspace).await?;
            view::show(app, &document).await?;
            rules::append_answers(app, &document.read::<Workspace>()?.id).await
        }
        WorkspaceCommand::Create { name, kind, fields } => create::run(app, name, kind, &fields).await,
        WorkspaceCommand::Discover(args) => import::discover(app, &args).await,
        WorkspaceCommand::Import(args) => import::import(app, &args).await,
        WorkspaceCommand::Adopt(args) => adopt::run(app, &args).await,
        WorkspaceCommand::Update { workspace, name, fields } => update(app, &workspace, name, &fields).await,
        WorkspaceCommand::Delete { workspace, force, yes } => delete(app, &workspace, force, yes).await,
        WorkspaceCommand::Promote(args) => promote::run(app, &args).await,
        WorkspaceCommand::Branches { workspace, no_wait } => import::branches(app, &workspace, no_wait).await,
        WorkspaceCommand::Git(args) => git::run(app, &args).await,
        WorkspaceCommand::ShareState(args) => share::run(app, &args).await,
        WorkspaceCommand::Unblock(args) => unblock::run(app, args).await,
        WorkspaceCommand::Assign(args) => assign::run(app, args).await,
        WorkspaceCommand::AwsProfiles(args) => aws_profiles::run(app, args).await,
        WorkspaceCommand::SetDescription { workspace, text } => {
            overview::set_description(app, &workspace, &text).await
        }
        WorkspaceCommand::Deployment { workspace } => overview::deployment(app, &workspace).await,
        WorkspaceCommand::AcceptBackend(args) => backends::accept(app, args).await,
        WorkspaceCommand::IdentityTokens(args) => identity_tokens::run(app, args).await,
        WorkspaceCommand::File(command) => files::run(app, command).await,
        WorkspaceCommand::Verdict(args) => verdicts::run(app, args).await,
        WorkspaceCommand::Profiles => profiles::list(app).await,
    }
}

async fn list(app: &App, args: ListArgs) -> anyhow::Result<Outcome> {
    let call = app.client.call(routes::LIST_WORKSPACES, []).query("q", args.search);
    let call = call.query("environment", args.environment).query("region", args.region);
    let call = call.query("aws_account_id", args.aws_account_id);
    let call = call.query("tag", args.tag.map(|(key, value)| format!("{key}:{value}")));
    let rule = match &args.rule {
        Some(name) => rules::find(app, name, None).await?.filter(),
        None => None,
    };
    let call = call.query("status", (!args.status.is_empty()).then(|| args.status.join(",")));
    let call = call.query("locked", args.locked.then_some(true)).query("rule", rule);
    let empty = if call.has_query() {
        "No matching workspaces."
    } else {
        "No workspaces. To import some: plumb workspace import URL"
    };
    let page = call.query("order", args.sort).page(&args.page).send().await?;
    app.look_up(&page, &["reason"]).await;
    app.show(&page, |screen, page| view::table(screen, page, empty))
}

async fn update(app: &App, text: &str, name: Option<String>, fields: &Fields) -> anyhow::Result<Outcome> {
    let mut body = fields.named(app, name).await?;
    body.extend(fields.backend.change());
    let mut body = require_changes(body)?;
    if fields.confirm_access {
        body["confirm_access"] = true.into();
    }
    let current = get(app, text).await?;
    let stored: Workspace = current.read()?;
    profiles::require_available(app, fields, stored.pool.as_deref()).await?;
    if fields.confirm_access {
        Box::pin(super::held_applies::Change::LeaveRules(&stored.id).name_runs(app)).await;
    }
    let call = app.client.call(routes::UPDATE_WORKSPACE, [&stored.id]).if_match(&current).body(body);
    view::show(app, &writes::report(app, call.send().await?)?).await
}

/// When the files of a deleted workspace are removed. API keys cannot read the settings.
async fn file_retention(app: &App) -> String {
    let response = app.client.call(routes::LIST_TUNABLES, []).send().await.ok();
    let settings: Value = response.and_then(|document| document.read().ok()).unwrap_or_default();
    let days = &settings["retention.deleted_days"]["value"];
    let period = match settings["retention.enabled"]["value"].as_bool() {
        Some(true) if days == 1 => "for 1 day".to_owned(),
        Some(true) => format!("for {days} days"),
        Some(false) => "until a superadmin turns on retention.enabled".to_owned(),
        None => "for as long as the installation's retention settings specify".to_owned(),
    };
    format!(
        "The workspace's files, including any secrets, stay in the object store {period}. Bucket versioning keeps them longer."
    )
}

async fn delete(app: &App, text: &str, force: bool, yes: bool) -> anyhow::Result<Outcome> {
    let workspace: Workspace = get(app, text).await?.read()?;
    let rules = super::approval_rules::names_limited_to(app, &workspace.id).await;
    let and_rules = match rules.as_slice() {
        [] => String::new(),
        [only] => format!(" and its approval rule {only}"),
        several => format!(" and its approval rules {}", several.join(", ")),
    };
    app.screen.note(&file_retention(app).await);
    if force {
        crate::commands::tfstates::warn_of_quarantine(app, &workspace.id, &workspace.name).await;
    }
    let question = format!(
        "Delete workspace {} ({}, {}){and_rules}?",
        workspace.name, workspace.environment, workspace.tf_working_dir
    );
    if app.declines_deletion(yes, &question).await? {
        return Ok(Outcome::Failed);
    }
    let call = app.client.call(routes::DELETE_WORKSPACE, [&workspace.id]);
    let answer = call.query("force", force.then_some(true)).send().await?;
    if force {
        app.screen
            .note(&format!("If it had a state, download it with: plumb state pull-deleted {}", workspace.id));
    }
    app.report(&answer, &format!("Deleted workspace {}{and_rules}.", workspace.name))
}
