//! Taking what was proven to the next environment.

use clap::Args;
use plumbline_core::formats::variables::ignored_files::{PREFIX, is_ignored_file};
use serde_json::json;

use super::{Inputs, find_id, find_optional_id, writes};
use crate::api::views::Promotion;
use crate::api::{given, routes};
use crate::app::App;
use crate::outcome::Outcome;

/// `plumb workspace promote`
#[derive(Debug, Args)]
#[command(after_help = "Example:
  plumb workspace promote web@dev --aws-account-id 222222222222
  plumb run show RUN
  plumb approve RUN")]
pub(crate) struct PromoteArgs {
    /// Name or ID of the workspace whose last applied commit to promote.
    workspace: String,
    /// Name or ID of the target workspace in the next environment (default: the previous target, or the workspace whose
    /// directory or name differs only by the environment).
    #[arg(long, value_name = "WORKSPACE")]
    to: Option<String>,
    /// Let grants and automation rules cover a new target although their selectors do not name its environment.
    #[arg(long)]
    confirm_access: bool,
    /// AWS account number of the target workspace.
    #[arg(long, value_name = "ACCOUNT")]
    aws_account_id: Option<String>,
    /// Cloud region of the target workspace.
    #[arg(long)]
    region: Option<String>,
    /// Registered AWS account whose credentials the target workspace uses instead of those of --aws-account-id.
    #[arg(long, value_name = "NUMBER")]
    state_aws_account_id: Option<String>,
    /// Registered Azure subscription whose credentials the target workspace uses.
    #[arg(long, value_name = "ID")]
    azure_subscription_id: Option<String>,
    /// Registered GCP project whose credentials the target workspace uses.
    #[arg(long, value_name = "ID")]
    gcp_project_id: Option<String>,
    /// ID of the target's registered Kubernetes cluster. Required for a new Helm workspace.
    #[arg(long, value_name = "ID")]
    cluster_id: Option<String>,
    #[command(flatten)]
    inputs: Inputs,
    /// Plan the latest commit of this branch instead of the last applied commit.
    #[arg(long)]
    branch: Option<String>,
    /// Message that describes the run.
    #[arg(long, short)]
    message: Option<String>,
    /// Unique key for safe retries: repeating the command with the same key returns the same result.
    #[arg(long, value_name = "KEY")]
    idempotency_key: Option<String>,
}

pub(super) async fn run(app: &App, args: &PromoteArgs) -> anyhow::Result<Outcome> {
    let id = find_id(app, &args.workspace).await?;
    let mut body = given(json!({
        "aws_account_id": args.aws_account_id, "region": args.region, "cluster_id": args.cluster_id,
        "state_aws_account_id": args.state_aws_account_id, "azure_subscription_id": args.azure_subscription_id,
        "gcp_project_id": args.gcp_project_id, "branch": args.branch, "message": args.message,
        "target_workspace_id": find_optional_id(app, args.to.as_deref()).await?,
        "confirm_access": args.confirm_access.then_some(true),
    }));
    body.extend(args.inputs.named());
    let call = app.client.call(routes::PROMOTE_WORKSPACE, [&id]).body(body.into());
    let document = writes::report(app, call.creates(args.idempotency_key.clone()).send().await?)?;
    app.look_up(&document, &["workspace_id", "run_id"]).await;
    app.show(&document, |screen, promotion: Promotion| {
        let Promotion { promoted_from: from, promoted_to: to, workspace_id, run_id, .. } = &promotion;
        let commit = promotion.commit_sha.as_deref().unwrap_or("the latest commit");
        let how = if promotion.created { "new workspace" } else { "workspace" };
        screen.print(&format!(
            "Promoted from {from} to {to}: run {run_id} plans {commit} in {how} {}.",
            screen.named(workspace_id)
        ))?;
        let (files, secrets): (Vec<_>, Vec<_>) =
            promotion.variables_not_copied.iter().cloned().partition(|key| is_ignored_file(key));
        let files = Vec::from_iter(files.iter().map(|key| key[PREFIX.len()..].to_owned()));
        let notes = [
            (&files, "Ignored files were not copied; store them with `plumb workspace file set`:"),
            (&promotion.shared_with_source, "Both environments use the same"),
            (&secrets, "Secrets were not copied; set them in the target workspace:"),
            (&promotion.variable_sets_not_attached, "Variable sets not attached to the target workspace:"),
        ];
        for (names, sentence) in notes.into_iter().filter(|(names, _)| !names.is_empty()) {
            screen.note(&format!("{sentence} {}", names.join(", ")));
        }
        screen.note(&format!("Next: plumb run logs {}", screen.named(run_id)));
        Ok(())
    })
}
