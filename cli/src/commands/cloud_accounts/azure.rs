//! `plumb account azure`.

use clap::{Args, Subcommand};
use serde_json::{Map, Value, json};

use super::fields::SecretSource;
use super::kind::{Kind, text};
use super::trust::{self, TrustArgs};
use crate::api::{given, routes};
use crate::app::App;
use crate::commands::clearable;
use crate::flags::PageArgs;
use crate::outcome::Outcome;

const AZURE: Kind = Kind {
    noun: "Azure subscription",
    list: routes::LIST_AZURE_SUBSCRIPTIONS,
    create: routes::CREATE_AZURE_SUBSCRIPTION,
    get: routes::GET_AZURE_SUBSCRIPTION,
    update: routes::UPDATE_AZURE_SUBSCRIPTION,
    delete: routes::DELETE_AZURE_SUBSCRIPTION,
    known_by: "subscription_id",
    secrets: &["client_secret"],
    fields: &[
        "subscription_id",
        "tenant_id",
        "client_id",
        "description",
        "default_location",
        "state_storage_account",
        "state_container",
        "oidc_audience",
    ],
};

/// `plumb account azure …`
#[derive(Debug, Subcommand)]
pub(crate) enum AzureCommand {
    /// List the business unit's Azure subscriptions.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show an Azure subscription.
    Show {
        /// Azure subscription ID, name or Plumbline ID.
        subscription: String,
    },
    /// Register an Azure subscription.
    #[command(after_help = "Examples:
  plumb account azure create SUBSCRIPTION --name payments --tenant-id TENANT --client-id CLIENT --secret-stdin
  plumb account azure create SUBSCRIPTION --name payments --tenant-id TENANT --client-id CLIENT --oidc-audience api://AzureADTokenExchange

With --oidc-audience, CLIENT is the read-only identity for plans. Then set up both identities:
  plumb account azure trust SUBSCRIPTION --workspace WORKSPACE")]
    Create {
        /// Azure subscription ID.
        subscription_id: String,
        #[command(flatten)]
        fields: Box<Fields>,
    },
    /// Update an Azure subscription. Omitted options keep their values.
    Update {
        /// Azure subscription ID, name or Plumbline ID.
        subscription: String,
        #[command(flatten)]
        fields: Box<Fields>,
    },
    /// Remove an unused Azure subscription from Plumbline.
    Delete {
        /// Azure subscription ID, name or Plumbline ID.
        subscription: String,
        /// Skip the confirmation prompt.
        #[arg(long)]
        yes: bool,
    },
    /// Print the commands that set up workload identity for plans and applies.
    Trust(TrustArgs),
    /// Test that the service principal can sign in and read the subscription.
    Test {
        /// Azure subscription ID, name or Plumbline ID.
        subscription: String,
        /// Print the task ID and exit without waiting for the result.
        #[arg(long)]
        no_wait: bool,
    },
}

/// What can be given and changed. `none` clears what need not be.
#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// Display name.
    #[arg(long)]
    name: Option<String>,
    /// Description; `none` clears it.
    #[arg(long)]
    description: Option<String>,
    /// Microsoft Entra tenant ID of the service principal.
    #[arg(long, value_name = "ID")]
    tenant_id: Option<String>,
    /// Client ID of the service principal. Pass its secret with --secret-stdin or --secret-file.
    #[arg(long, value_name = "ID")]
    client_id: Option<String>,
    #[command(flatten)]
    secret: SecretSource,
    /// Remove the client secret, to use OIDC federation instead.
    #[arg(long, conflicts_with_all = ["secret_stdin", "secret_file"])]
    no_secret: bool,
    /// Sign in with Plumbline's OIDC tokens for this audience, instead of a client secret; `none` clears it.
    #[arg(long, value_name = "AUDIENCE")]
    oidc_audience: Option<String>,
    /// Default Azure location (default for a new subscription: eastus).
    #[arg(long)]
    location: Option<String>,
    /// Storage account for new state versions, used with --state-container; `none` clears it.
    #[arg(long, value_name = "NAME")]
    state_storage_account: Option<String>,
    /// Blob container for new state versions; `none` uses Plumbline's own object store.
    #[arg(long, value_name = "NAME")]
    state_container: Option<String>,
}

impl Fields {
    fn named(self) -> anyhow::Result<Map<String, Value>> {
        let mut named = given(json!({
            "name": self.name, "tenant_id": self.tenant_id, "client_id": self.client_id,
            "client_secret": self.secret.read("client secret")?, "default_location": self.location,
        }));
        named.extend(clearable(json!({
            "description": self.description, "oidc_audience": self.oidc_audience,
            "state_storage_account": self.state_storage_account, "state_container": self.state_container,
        })));
        named.extend(self.no_secret.then(|| ("client_secret".into(), Value::Null)));
        Ok(named)
    }
}

/// Runs one of them.
pub(super) async fn run(app: &App, command: AzureCommand) -> anyhow::Result<Outcome> {
    match command {
        AzureCommand::List { page } => AZURE.list(app, page).await,
        AzureCommand::Show { subscription } => AZURE.show(app, &subscription).await,
        AzureCommand::Create { subscription_id, fields } => {
            AZURE.create(app, Some(subscription_id), fields.named()?).await
        }
        AzureCommand::Update { subscription, fields } => {
            AZURE.update(app, &subscription, fields.named()?).await
        }
        AzureCommand::Delete { subscription, yes } => AZURE.delete(app, &subscription, yes).await,
        AzureCommand::Trust(args) => {
            let document = args.fetch(app, (&AZURE, routes::GET_AZURE_SUBSCRIPTION_TRUST), None).await?;
            trust::show(app, &document, "The subscription uses a client secret, not workload identity.")
        }
        AzureCommand::Test { subscription, no_wait } => {
            let asked = (routes::TEST_AZURE_SUBSCRIPTION, "testing the Azure credentials");
            AZURE
                .test(app, asked, &subscription, no_wait, |found| {
                    vec![format!(
                        "Test passed: subscription {} is accessible.",
                        text(found, "subscription_name")
                    )]
                })
                .await
        }
    }
}
