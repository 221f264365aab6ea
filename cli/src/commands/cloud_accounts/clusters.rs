//! `plumb cluster`.

use std::io::IsTerminal as _;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use plumbline_core::formats::yaml::{self, Dialect};
use serde_json::{Map, Value, json};

use super::fields::read_file;
use super::kind::{Kind, text};
use crate::api::{given, routes};
use crate::app::App;
use crate::commands::clearable;
use crate::flags::PageArgs;
use crate::outcome::Outcome;

const CLUSTER: Kind = Kind {
    noun: "cluster",
    list: routes::LIST_CLUSTERS,
    create: routes::CREATE_CLUSTER,
    get: routes::GET_CLUSTER,
    update: routes::UPDATE_CLUSTER,
    delete: routes::DELETE_CLUSTER,
    known_by: "server_url",
    secrets: &["kubeconfig"],
    fields: &["server_url", "description", "default_namespace", "aws_account_id", "allow_insecure_tls"],
};

/// `plumb cluster …`
#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// List the business unit's Kubernetes clusters.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show a Kubernetes cluster.
    Show {
        /// Cluster name or ID.
        cluster: String,
    },
    /// Register a Kubernetes cluster.
    #[command(after_help = "Example:
  plumb cluster create --name prod --kubeconfig ~/.kube/prod.yaml")]
    Create {
        #[command(flatten)]
        fields: Box<Fields>,
    },
    /// Update a Kubernetes cluster. Omitted options keep their values.
    Update {
        /// Cluster name or ID.
        cluster: String,
        #[command(flatten)]
        fields: Box<Fields>,
    },
    /// Remove an unused Kubernetes cluster from Plumbline.
    Delete {
        /// Cluster name or ID.
        cluster: String,
        /// Skip the confirmation prompt.
        #[arg(long)]
        yes: bool,
    },
    /// Test that the stored kubeconfig can access the API server and list Secrets in the default namespace.
    Test {
        /// Cluster name or ID.
        cluster: String,
        /// Print the task ID and exit without waiting for the result.
        #[arg(long)]
        no_wait: bool,
    },
}

/// What can be given and changed. `none` clears what need not be.
#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// Name of the cluster.
    #[arg(long)]
    name: Option<String>,
    /// Description; `none` clears it.
    #[arg(long)]
    description: Option<String>,
    /// Kubeconfig file, or `-` for stdin. Only its current context is stored.
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// Namespace for Helm charts that do not specify one (default for a new cluster: `default`). Set it if the
    /// credentials are limited to one namespace.
    #[arg(long)]
    namespace: Option<String>,
    /// Number of the registered AWS account used to authenticate to the cluster; `none` clears it.
    #[arg(long, value_name = "NUMBER")]
    aws_account_id: Option<String>,
    /// Allow a kubeconfig that skips TLS certificate verification (default for a new cluster: false).
    #[arg(long, value_name = "BOOL")]
    allow_insecure_tls: Option<bool>,
}

impl Fields {
    fn named(self) -> anyhow::Result<Map<String, Value>> {
        let mut named = given(json!({
            "name": self.name, "kubeconfig": self.kubeconfig.as_deref().map(read_file).transpose()?,
            "default_namespace": self.namespace, "allow_insecure_tls": self.allow_insecure_tls,
        }));
        named.extend(clearable(
            json!({ "description": self.description, "aws_account_id": self.aws_account_id }),
        ));
        Ok(named)
    }
}

/// The ID of the cluster with this name or ID.
pub(in crate::commands) async fn find_id(app: &App, cluster: &str) -> anyhow::Result<String> {
    Ok(text(&CLUSTER.find(app, cluster).await?.read()?, "id"))
}

async fn update(app: &App, cluster: &str, body: Map<String, Value>) -> anyhow::Result<Outcome> {
    if let Some(new) = body.get("kubeconfig").and_then(Value::as_str).and_then(current_server)
        && std::io::stdin().is_terminal()
    {
        let old = text(&CLUSTER.find(app, cluster).await?.read()?, "server_url");
        let question = format!(
            "The kubeconfig is for {new}, not {old}. If that is another cluster, catalog instances are installed there \
             without their data. Continue?"
        );
        let is_same = new.trim_end_matches('/') == old.trim_end_matches('/');
        if app.declines_at_terminal(is_same, &question).await? {
            return Ok(Outcome::Failed);
        }
    }
    CLUSTER.update(app, cluster, body).await
}

/// The server of a kubeconfig's current context.
fn current_server(kubeconfig: &str) -> Option<String> {
    let file: Value = yaml::from_slice(kubeconfig.as_bytes(), Dialect::Helm).ok()?;
    let named = |list: &str, name: &Value| file[list].as_array()?.iter().find(|one| one["name"] == *name);
    let context = named("contexts", &file["current-context"])?;
    named("clusters", &context["context"]["cluster"])?["cluster"]["server"].as_str().map(str::to_owned)
}

/// Runs one of them.
pub(super) async fn run(app: &App, command: ClusterCommand) -> anyhow::Result<Outcome> {
    match command {
        ClusterCommand::List { page } => CLUSTER.list(app, page).await,
        ClusterCommand::Show { cluster } => CLUSTER.show(app, &cluster).await,
        ClusterCommand::Create { fields } => CLUSTER.create(app, None, fields.named()?).await,
        ClusterCommand::Update { cluster, fields } => update(app, &cluster, fields.named()?).await,
        ClusterCommand::Delete { cluster, yes } => CLUSTER.delete(app, &cluster, yes).await,
        ClusterCommand::Test { cluster, no_wait } => {
            let asked = (routes::TEST_CLUSTER, "testing the cluster connection");
            CLUSTER
                .test(app, asked, &cluster, no_wait, |found| {
                    let version = text(found, "server_version");
                    let mut lines = vec![format!("Test passed: connected to Kubernetes {version}.")];
                    lines.extend(found["detail"].as_str().map(|warning| format!("Warning: {warning}")));
                    lines
                })
                .await
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_the_current_context_names_the_server() {
        let kubeconfig = "current-context: b\n\
            contexts: [{name: a, context: {cluster: one}}, {name: b, context: {cluster: two}}]\n\
            clusters: [{name: one, cluster: {server: 'https://one'}}, {name: two, cluster: {server: 'https://two'}}]";
        assert_eq!(super::current_server(kubeconfig).as_deref(), Some("https://two"));
    }
}
