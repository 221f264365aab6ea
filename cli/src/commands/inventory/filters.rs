//! The asset filters that `summary`, `list` and `import-blocks` share.

use clap::Args;

use crate::api::Call;
use crate::api::routes::Route;
use crate::app::App;
use crate::commands::workspaces;

const STATUSES: [&str; 7] =
    ["codified", "drifted", "ghost", "unmanaged", "undetermined", "service_managed", "ignored"];

/// Which assets to select. All conditions must hold.
#[derive(Debug, Args)]
pub(crate) struct Filters {
    /// Filter by class.
    #[arg(long, value_parser = STATUSES)]
    pub(super) status: Option<String>,
    /// Filter by cloud provider.
    #[arg(long, value_parser = ["aws", "azure", "gcp"])]
    provider: Option<String>,
    /// Filter by AWS account ID, Azure subscription ID or GCP project ID.
    #[arg(long, value_name = "ID")]
    account: Option<String>,
    /// Filter by region or location.
    #[arg(long)]
    region: Option<String>,
    /// Filter by asset type, such as `ec2:instance`, as shown in the TYPE column.
    #[arg(long = "type", value_name = "TYPE")]
    kind: Option<String>,
    /// Filter by the managing workspace (name or ID).
    #[arg(long, short)]
    workspace: Option<String>,
    /// Filter by tag key, or by key and value.
    #[arg(long, value_name = "KEY[=VALUE]")]
    tag: Option<String>,
    /// Filter by text in the ARN or resource ID, the Terraform address or the Name tag (case-insensitive).
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
}

/// The filters as query parameters.
pub(super) struct AssetQuery(Vec<(&'static str, Option<String>)>);

impl Filters {
    /// Looks up the workspace.
    pub(super) async fn resolve(self, app: &App) -> anyhow::Result<AssetQuery> {
        let workspace_id = workspaces::find_optional_id(app, self.workspace.as_deref()).await?;
        Ok(AssetQuery(vec![
            ("iac_status", self.status),
            ("provider", self.provider),
            ("account_id", self.account),
            ("region", self.region),
            ("asset_type", self.kind),
            ("workspace_id", workspace_id),
            ("tag", self.tag),
            ("search", self.search),
        ]))
    }
}

impl AssetQuery {
    pub(super) fn call<'a>(&self, app: &'a App, route: Route<0>) -> Call<'a> {
        self.0.iter().fold(app.client.call(route, []), |call, (name, value)| call.query(name, value.as_ref()))
    }
}
