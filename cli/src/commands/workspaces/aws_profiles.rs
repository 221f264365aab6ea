//! `plumb workspace aws-profiles`: the further AWS accounts of a workspace.

use std::collections::BTreeMap;

use clap::Args;
use serde::Deserialize;
use serde_json::json;

use crate::api::routes;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::Table;

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  plumb workspace aws-profiles web-prod
  plumb workspace aws-profiles web-prod workload=111111111111 dns=222222222222
  plumb workspace aws-profiles web-prod --remove dns")]
pub(crate) struct ProfileArgs {
    /// Workspace name or ID.
    workspace: String,
    /// Profile name and the ID of a registered AWS account. Other profiles are kept.
    #[arg(value_name = "NAME=ACCOUNT_ID", value_parser = link)]
    links: Vec<(String, String)>,
    /// Remove this profile. Repeatable.
    #[arg(long, value_name = "NAME")]
    remove: Vec<String>,
}

#[derive(Deserialize)]
struct Linked {
    #[serde(default)]
    aws_profiles: BTreeMap<String, String>,
}

pub(crate) async fn run(app: &App, args: ProfileArgs) -> anyhow::Result<Outcome> {
    let ProfileArgs { workspace, links, remove } = args;
    let id = super::find_id(app, &workspace).await?;
    let linked = links.into_iter().map(|(name, account)| (name, Some(account)));
    let changes: BTreeMap<_, _> = remove.into_iter().map(|name| (name, None)).chain(linked).collect();
    let call = if changes.is_empty() {
        app.client.call(routes::GET_WORKSPACE, [&id])
    } else {
        app.client.call(routes::UPDATE_AWS_PROFILES, [&id]).body(json!({ "aws_profiles": changes }))
    };
    app.show(&call.send().await?, |screen, linked: Linked| {
        let mut table = Table::new(&["PROFILE", "ACCOUNT"]);
        for (name, account) in linked.aws_profiles {
            table.row([name, account]);
        }
        table.print(screen, "No AWS profiles.", None)
    })
}

fn link(text: &str) -> Result<(String, String), &'static str> {
    let (name, account) = text.split_once('=').ok_or("expected NAME=ACCOUNT_ID, such as dns=222222222222")?;
    Ok((name.to_owned(), account.to_owned()))
}
