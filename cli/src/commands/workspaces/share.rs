//! Whose runs may read a workspace's outputs.

use clap::Args;
use serde_json::json;

use super::{find_id, find_ids, writes};
use crate::api::routes;
use crate::api::views::StateConsumers;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table};

/// `plumb workspace share-state`
#[derive(Debug, Args)]
#[command(after_help = "Example:
  plumb workspace share-state network --with web --with batch
  plumb workspace share-state network   # show the current list
  plumb workspace share-state network --nobody   # stop sharing")]
pub(crate) struct ShareArgs {
    /// Name or ID of the workspace whose outputs are shared.
    workspace: String,
    /// Workspace (name or ID) allowed to read the outputs; repeat for more. Replaces the existing list.
    #[arg(long, value_name = "WORKSPACE")]
    with: Vec<String>,
    /// Workspace to add to the existing list; repeat for more.
    #[arg(long, value_name = "WORKSPACE", conflicts_with_all = ["with", "nobody", "all_workspaces"])]
    add: Vec<String>,
    /// Stop sharing the outputs with any workspace.
    #[arg(long, conflicts_with = "with")]
    nobody: bool,
    /// Share the outputs with every present and future workspace of the business unit.
    #[arg(long, conflicts_with_all = ["with", "nobody"])]
    all_workspaces: bool,
}

pub(super) async fn run(app: &App, args: &ShareArgs) -> anyhow::Result<Outcome> {
    let id = find_id(app, &args.workspace).await?;
    let consumers = find_ids(app, &[&args.with[..], &args.add].concat()).await?.unwrap_or_default();
    if args.with.is_empty() && args.add.is_empty() && !args.nobody && !args.all_workspaces {
        return app.show(&app.client.call(routes::LIST_STATE_CONSUMERS, [&id]).send().await?, show);
    }
    let fields = json!({
        "workspace_ids": consumers, "all_workspaces": args.all_workspaces.then_some(true),
        "add": (!args.add.is_empty()).then_some(true),
    });
    let call = app.client.call(routes::SHARE_STATE, [&id]).fields(fields);
    app.show(&writes::report(app, call.send().await?)?, show)
}

fn show(screen: &Screen, consumers: StateConsumers) -> anyhow::Result<()> {
    if consumers.all_workspaces {
        return screen.print("Every workspace of the business unit may read these outputs.");
    }
    let mut table = Table::new(&["WORKSPACE", "ID"]);
    for consumer in consumers.items {
        table.row([consumer.name, consumer.workspace_id]);
    }
    table.print(screen, "No other workspace may read these outputs.", None)
}
