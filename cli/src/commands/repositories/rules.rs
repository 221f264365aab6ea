//! A repository's rules for directories without a workspace.

use std::collections::BTreeMap;

use clap::{Args, Subcommand};
use serde::Deserialize;
use serde_json::{Value, json};

use super::find_id_or_only;
use crate::api::given;
use crate::api::routes::{self, Route};
use crate::app::App;
use crate::commands::variable_sets;
use crate::commands::workspaces::pair;
use crate::outcome::Outcome;
use crate::output::{Screen, Table};

#[derive(Debug, Subcommand)]
pub(crate) enum RuleCommand {
    /// List the rules. The first that matches a directory applies.
    List,
    /// Add a rule, or replace the rule with this pattern (admin only).
    #[command(after_help = "Examples:
  plumb repo rule set 'prod/*' --environment prod --aws-account production --variable-set prod-defaults
  plumb repo rule set sandbox --ignore")]
    Set(Box<SetArgs>),
    /// Delete a rule (admin only). The workspaces of merged pull requests remain.
    Delete {
        /// The rule's pattern.
        pattern: String,
    },
}

/// `plumb repo rule set`
#[derive(Debug, Args)]
pub(crate) struct SetArgs {
    /// Directories to cover, with everything below them; * matches any characters within one name.
    pattern: String,
    /// Let pull requests change these directories without a plan.
    #[arg(long, conflicts_with_all = [
        "environment", "branch", "aws_account", "region", "azure_subscription", "gcp_project", "tool", "variable_sets", "tags",
        "keep_backend",
    ])]
    ignore: bool,
    /// Environment of new workspaces.
    #[arg(long, required_unless_present = "ignore")]
    environment: Option<String>,
    /// Target branch of the pull requests (default: the only branch that the workspaces with runs from Git track).
    #[arg(long)]
    branch: Option<String>,
    /// AWS account of new workspaces.
    #[arg(long, value_name = "NAME_OR_NUMBER")]
    aws_account: Option<String>,
    /// Cloud region (default: global).
    #[arg(long)]
    region: Option<String>,
    /// Azure subscription of new workspaces.
    #[arg(long, value_name = "NAME_OR_ID")]
    azure_subscription: Option<String>,
    /// GCP project of new workspaces.
    #[arg(long, value_name = "NAME_OR_ID")]
    gcp_project: Option<String>,
    /// Tool that runs the code (default: terraform).
    #[arg(long, value_parser = ["terraform", "tofu"])]
    tool: Option<String>,
    /// Leave the state of new workspaces in their own backend.
    #[arg(long)]
    keep_backend: bool,
    /// Variable set to attach; repeat for more.
    #[arg(long = "variable-set", value_name = "NAME_OR_ID")]
    variable_sets: Vec<String>,
    /// Tag of new workspaces; repeat for more.
    #[arg(long = "tag", value_name = "KEY=VALUE", value_parser = pair)]
    tags: Vec<(String, String)>,
}

#[derive(Deserialize)]
struct Rules {
    rules: Vec<Rule>,
}

#[derive(Deserialize)]
struct Rule {
    pattern: String,
    workspace: Option<Workspace>,
    variable_set_names: Vec<String>,
    broken_field: Option<String>,
}

#[derive(Deserialize)]
struct Workspace {
    branch: Option<String>,
    environment: String,
    aws_account_id: Option<String>,
    region: Option<String>,
    azure_subscription_id: Option<String>,
    gcp_project_id: Option<String>,
    #[serde(default)]
    keep_backend: bool,
    tags: BTreeMap<String, String>,
}

pub(crate) async fn run(app: &App, repo: Option<&str>, command: RuleCommand) -> anyhow::Result<Outcome> {
    let id = find_id_or_only(app, repo, "--repo").await?;
    let update = |change| app.client.call(routes::UPDATE_DIRECTORY_RULES, [&id]).body(change);
    let call = match command {
        RuleCommand::List => app.client.call(routes::LIST_DIRECTORY_RULES, [&id]),
        RuleCommand::Set(args) => update(json!({ "set": [new_rule(app, *args).await?] })),
        RuleCommand::Delete { pattern } => update(json!({ "remove": [pattern] })),
    };
    let rules = call.send().await?;
    app.show(&rules, print)
}

async fn new_rule(app: &App, args: SetArgs) -> anyhow::Result<Value> {
    if args.ignore {
        return Ok(json!({ "pattern": args.pattern, "ignore": true }));
    }
    let mut sets = Vec::new();
    for name in &args.variable_sets {
        sets.push(variable_sets::find(app, name).await?.id);
    }
    let aws =
        account(app, (routes::LIST_AWS_ACCOUNTS, "AWS account", "account_id"), args.aws_account).await?;
    let azure = (routes::LIST_AZURE_SUBSCRIPTIONS, "Azure subscription", "subscription_id");
    let azure = account(app, azure, args.azure_subscription).await?;
    let gcp =
        account(app, (routes::LIST_GCP_PROJECTS, "GCP project", "project_id"), args.gcp_project).await?;
    let workspace = given(json!({
        "branch": args.branch, "environment": args.environment, "aws_account_id": aws, "region": args.region,
        "azure_subscription_id": azure, "gcp_project_id": gcp, "tool": args.tool, "variable_set_ids": sets,
        "tags": BTreeMap::from_iter(args.tags), "keep_backend": args.keep_backend.then_some(true),
    }));
    Ok(json!({ "pattern": args.pattern, "workspace": workspace }))
}

/// The provider's ID, in the field `key`, of the cloud account with this name or ID.
async fn account(
    app: &App,
    (list, noun, key): (Route<0>, &str, &str),
    text: Option<String>,
) -> anyhow::Result<Option<Value>> {
    let Some(text) = text else { return Ok(None) };
    let mut found: Vec<Value> = app.client.call(list, []).all().await?;
    found.retain(|one| one["name"] == *text || one[key] == *text);
    match found.as_slice() {
        [only] => Ok(Some(only[key].clone())),
        [] => anyhow::bail!("{noun} `{text}` not found in this business unit"),
        _ => anyhow::bail!("several {noun}s are named `{text}`; specify its {key}"),
    }
}

fn print(screen: &Screen, Rules { rules }: Rules) -> anyhow::Result<()> {
    let mut table =
        Table::new(&["PATTERN", "ACTION", "BRANCH", "ENVIRONMENT", "CLOUD", "VARIABLE SETS", "TAGS"]);
    for rule in rules {
        let Some(workspace) = rule.workspace else {
            table.row([rule.pattern].into_iter().chain(["ignore", "", "", "", "", ""].map(str::to_owned)));
            continue;
        };
        let cloud = [
            workspace.aws_account_id,
            workspace.azure_subscription_id,
            workspace.gcp_project_id,
            workspace.region,
        ];
        let action = if workspace.keep_backend { "create, keep backend" } else { "create" };
        table.row([
            rule.pattern,
            rule.broken_field.map_or_else(|| action.into(), |field| format!("broken: {field} was deleted")),
            workspace.branch.unwrap_or_default(),
            workspace.environment,
            Vec::from_iter(cloud.into_iter().flatten()).join(" "),
            rule.variable_set_names.join(", "),
            Vec::from_iter(workspace.tags.iter().map(|(key, value)| format!("{key}={value}"))).join(", "),
        ]);
    }
    table.print(screen, "No directory rules.", None)
}
