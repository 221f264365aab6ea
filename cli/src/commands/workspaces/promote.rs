//! Taking what was proven to the next environment.

use clap::Args;
use serde_json::{Map, Value};

use super::{Inputs, find_id};
use crate::api::routes;
use crate::api::views::Promotion;
use crate::app::App;
use crate::outcome::Outcome;

/// `plumb workspace promote`
#[derive(Debug, Args)]
#[command(after_help = "Example:
  plumb workspace promote web@dev --aws-account-id 222222222222
  plumb run show RUN
  plumb approve RUN")]
pub struct PromoteArgs {
    /// The name or id of the workspace whose last apply is to go on.
    workspace: String,
    /// The AWS account of the next environment.
    #[arg(long, value_name = "ACCOUNT")]
    aws_account_id: Option<String>,
    /// Its region.
    #[arg(long)]
    region: Option<String>,
    /// A registered AWS account whose credentials runs get there instead.
    #[arg(long, value_name = "NUMBER")]
    state_aws_account_id: Option<String>,
    /// A registered Azure subscription whose credentials runs get there.
    #[arg(long, value_name = "ID")]
    azure_subscription_id: Option<String>,
    /// A registered GCP project whose credentials runs get there.
    #[arg(long, value_name = "ID")]
    gcp_project_id: Option<String>,
    /// The id of a registered cluster; a new Helm workspace needs one.
    #[arg(long, value_name = "ID")]
    cluster_id: Option<String>,
    #[command(flatten)]
    inputs: Inputs,
    /// Plan the newest commit of this branch instead of what was applied.
    #[arg(long)]
    branch: Option<String>,
    /// Why, for the history.
    #[arg(long, short)]
    message: Option<String>,
    /// Makes a repetition answer what the first did.
    #[arg(long, value_name = "KEY")]
    idempotency_key: Option<String>,
}

impl PromoteArgs {
    fn named(&self) -> Map<String, Value> {
        [
            ("aws_account_id", &self.aws_account_id),
            ("region", &self.region),
            ("state_aws_account_id", &self.state_aws_account_id),
            ("azure_subscription_id", &self.azure_subscription_id),
            ("gcp_project_id", &self.gcp_project_id),
            ("cluster_id", &self.cluster_id),
            ("branch", &self.branch),
            ("message", &self.message),
        ]
        .into_iter()
        .filter_map(|(name, value)| Some((name.to_owned(), value.clone()?.into())))
        .chain(self.inputs.named())
        .collect()
    }
}

pub(super) async fn run(app: &App, args: &PromoteArgs) -> anyhow::Result<Outcome> {
    let id = find_id(app, &args.workspace).await?;
    let call = app.client.call(routes::PROMOTE_WORKSPACE, [&id]).body(args.named().into());
    let document = call.creates(args.idempotency_key.clone()).send().await?;
    app.show(&document, |screen, promotion: Promotion| {
        let Promotion { promoted_from: from, promoted_to: to, workspace_id, run_id, .. } = &promotion;
        let commit = promotion.commit_sha.as_deref().unwrap_or("the newest commit");
        let how = if promotion.created { "new workspace" } else { "workspace" };
        screen.print(&format!(
            "Promoted from {from} to {to}: run {run_id} plans {commit} in {how} {workspace_id}."
        ))?;
        let notes = [
            (&promotion.shared_with_source, "Both environments use the same"),
            (&promotion.variables_not_copied, "Secrets were not copied; set them there:"),
            (&promotion.variable_sets_not_attached, "Variable sets that are not attached there:"),
        ];
        for (names, sentence) in notes.into_iter().filter(|(names, _)| !names.is_empty()) {
            screen.note(&format!("{sentence} {}", names.join(", ")));
        }
        screen.note(&format!("Next: plumb run logs {run_id}"));
        Ok(())
    })
}
