//! `plumb inventory ignore`: rules that exclude assets from the codification percentage.

use chrono::Utc;
use clap::{Args, Subcommand};
use plumbline_core::state_backend::inventory::{IgnoreMatch, IgnoreRule, IgnoreRuleDryRun};
use serde_json::json;
use uuid::Uuid;

use crate::api::routes;
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago};

/// `plumb inventory ignore …`
#[derive(Debug, Subcommand)]
pub(crate) enum IgnoreCommand {
    /// Add an ignore rule (admin only). It does not apply to assets that are in a state.
    #[command(after_help = "In a pattern, * matches any characters.

Examples:
  plumb inventory ignore create --arn 'arn:aws:s3:::scratch-*' --dry-run
  plumb inventory ignore create --type ec2:snapshot --note 'Created by the backup job'
  plumb inventory ignore create --tag team=sandbox")]
    #[command(name = "create", visible_alias = "add")]
    Add {
        #[command(flatten)]
        pattern: Pattern,
        /// Reason for ignoring the assets.
        #[arg(long, value_name = "TEXT")]
        note: Option<String>,
        /// Show the assets that the rule would ignore, without adding it.
        #[arg(long)]
        dry_run: bool,
    },
    /// List ignore rules, newest first.
    List(PageArgs),
    /// Delete an ignore rule (admin only).
    Delete {
        /// Rule ID.
        rule: Uuid,
    },
}

/// What a rule matches.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct Pattern {
    /// Pattern for the ARN, Azure resource ID or GCP full resource name.
    #[arg(long, value_name = "PATTERN")]
    arn: Option<String>,
    /// Pattern for the asset type, such as `ec2:snapshot`.
    #[arg(long = "type", value_name = "PATTERN")]
    kind: Option<String>,
    /// Pattern for a tag key, or for a key and value.
    #[arg(long, value_name = "KEY[=VALUE]")]
    tag: Option<String>,
}

pub(super) async fn run(app: &App, command: IgnoreCommand) -> anyhow::Result<Outcome> {
    match command {
        IgnoreCommand::Add { pattern: Pattern { arn, kind, tag }, note, dry_run } => {
            let (match_type, pattern) = match (arn, kind) {
                (Some(arn), _) => (IgnoreMatch::ArnGlob, Some(arn)),
                (None, Some(kind)) => (IgnoreMatch::AssetType, Some(kind)),
                (None, None) => (IgnoreMatch::Tag, tag),
            };
            let rule = json!({ "match_type": match_type, "pattern": pattern, "note": note });
            if dry_run {
                let found = app.client.call(routes::DRY_RUN_IGNORE_RULE, []).fields(rule).send().await?;
                return app.show(&found, print_dry_run);
            }
            let call = app.client.call(routes::CREATE_IGNORE_RULE, []).fields(rule).creates(None);
            app.show(&call.send().await?, |screen, rule: IgnoreRule| {
                screen.print(&format!("Added ignore rule {}.", rule.id))
            })
        }
        IgnoreCommand::List(page) => {
            let rules = app.client.call(routes::LIST_IGNORE_RULES, []).page(&page).send().await?;
            let table = Table::new(&["ID", "MATCH", "PATTERN", "CREATED", "NOTE"]).shrinking("NOTE");
            app.table(&rules, table, "No ignore rules.", |rule: IgnoreRule| {
                let (created, note) = (ago(Some(rule.created_at), Utc::now()), rule.note.unwrap_or_default());
                [rule.id.to_string(), rule.match_type.to_string(), rule.pattern, created, note]
            })
        }
        IgnoreCommand::Delete { rule } => {
            let deleted = app.client.call(routes::DELETE_IGNORE_RULE, [&rule.to_string()]).send().await?;
            app.report(&deleted, "Deleted the ignore rule.")
        }
    }
}

fn print_dry_run(screen: &Screen, found: IgnoreRuleDryRun) -> anyhow::Result<()> {
    let mut lines = vec![format!("Assets that the rule would ignore: {}", found.matched)];
    lines.extend(found.examples.iter().map(|asset| format!("  {asset}")));
    let more = usize::try_from(found.matched).unwrap_or_default().saturating_sub(found.examples.len());
    lines.extend((more > 0).then(|| format!("  and {more} more")));
    screen.print(&lines.join("\n"))
}
