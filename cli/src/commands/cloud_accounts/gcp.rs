//! `plumb account gcp`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use serde_json::{Map, Value, json};

use super::fields::read_file;
use super::kind::{Kind, text};
use super::trust::{self, TrustArgs};
use crate::api::{given, routes};
use crate::app::App;
use crate::commands::clearable;
use crate::flags::PageArgs;
use crate::outcome::Outcome;

const GCP: Kind = Kind {
    noun: "GCP project",
    list: routes::LIST_GCP_PROJECTS,
    create: routes::CREATE_GCP_PROJECT,
    get: routes::GET_GCP_PROJECT,
    update: routes::UPDATE_GCP_PROJECT,
    delete: routes::DELETE_GCP_PROJECT,
    known_by: "project_id",
    secrets: &["service_account_json"],
    fields: &[
        "project_id",
        "client_email",
        "workload_identity_provider",
        "description",
        "default_region",
        "state_bucket",
        "state_prefix",
    ],
};

/// `plumb account gcp …`
#[derive(Debug, Subcommand)]
pub(crate) enum GcpCommand {
    /// List the business unit's GCP projects.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show a GCP project.
    Show {
        /// GCP project ID, name or Plumbline ID.
        project: String,
    },
    /// Register a GCP project.
    #[command(after_help = "Examples:
  plumb account gcp create payments-prod --name payments --key-file key.json
  plumb account gcp create payments-prod --name payments --service-account EMAIL --workload-identity-provider NAME")]
    Create {
        /// GCP project ID.
        project_id: String,
        #[command(flatten)]
        fields: Box<Fields>,
    },
    /// Update a GCP project. Omitted options keep their values.
    Update {
        /// GCP project ID, name or Plumbline ID.
        project: String,
        #[command(flatten)]
        fields: Box<Fields>,
    },
    /// Remove an unused GCP project from Plumbline.
    Delete {
        /// GCP project ID, name or Plumbline ID.
        project: String,
        /// Skip the confirmation prompt.
        #[arg(long)]
        yes: bool,
    },
    /// Print the commands that set up workload identity for plans and applies.
    Trust(TrustArgs),
    /// Test a GCP project's service account key.
    Test {
        /// GCP project ID, name or Plumbline ID.
        project: String,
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
    /// JSON key file of a service account, or `-` for stdin.
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
    /// Remove the service account key, to use Workload Identity Federation instead.
    #[arg(long, conflicts_with = "key_file")]
    no_key: bool,
    /// Full resource name of a workload identity provider that trusts Plumbline's OIDC tokens; `none` clears it.
    #[arg(long, value_name = "NAME")]
    workload_identity_provider: Option<String>,
    /// Email of the service account that runs impersonate when there is no key.
    #[arg(long, value_name = "EMAIL")]
    service_account: Option<String>,
    /// Default GCP region (default for a new project: us-central1).
    #[arg(long)]
    region: Option<String>,
    /// Cloud Storage bucket for new state versions; `none` uses Plumbline's own object store.
    #[arg(long, value_name = "BUCKET")]
    state_bucket: Option<String>,
    /// Object name prefix in the state bucket; `none` clears it.
    #[arg(long, value_name = "PREFIX")]
    state_prefix: Option<String>,
}

impl Fields {
    fn named(self) -> anyhow::Result<Map<String, Value>> {
        let mut named = given(json!({
            "name": self.name, "service_account_json": self.key_file.as_deref().map(read_file).transpose()?,
            "client_email": self.service_account, "default_region": self.region,
        }));
        named.extend(clearable(json!({
            "description": self.description, "workload_identity_provider": self.workload_identity_provider,
            "state_bucket": self.state_bucket, "state_prefix": self.state_prefix,
        })));
        named.extend(self.no_key.then(|| ("service_account_json".into(), Value::Null)));
        Ok(named)
    }
}

/// Runs one of them.
pub(super) async fn run(app: &App, command: GcpCommand) -> anyhow::Result<Outcome> {
    match command {
        GcpCommand::List { page } => GCP.list(app, page).await,
        GcpCommand::Show { project } => GCP.show(app, &project).await,
        GcpCommand::Create { project_id, fields } => GCP.create(app, Some(project_id), fields.named()?).await,
        GcpCommand::Update { project, fields } => GCP.update(app, &project, fields.named()?).await,
        GcpCommand::Delete { project, yes } => GCP.delete(app, &project, yes).await,
        GcpCommand::Trust(args) => {
            let document = args.fetch(app, (&GCP, routes::GET_GCP_PROJECT_TRUST), None).await?;
            trust::show(app, &document, "The project uses a service account key, not workload identity.")
        }
        GcpCommand::Test { project, no_wait } => {
            let asked = (routes::TEST_GCP_PROJECT, "testing the GCP credentials");
            GCP.test(app, asked, &project, no_wait, |found| {
                vec![format!("Test passed: authenticated to GCP as {}.", text(found, "client_email"))]
            })
            .await
        }
    }
}
