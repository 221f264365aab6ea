//! The namespaces into which a business unit's instances can deliver their outputs.

use anyhow::Context as _;
use clap::Parser;
use serde::Deserialize;
use serde_json::json;

use crate::api::routes;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::Table;

/// Manage the namespaces into which instances can deliver their outputs as Secrets.
#[derive(Debug, Parser)]
#[command(name = "namespace")]
pub(crate) enum NamespaceCommand {
    /// List the namespaces assigned to your business unit, or all of them for a superadmin.
    List,
    /// Assign a namespace to a business unit (superadmin only).
    Assign {
        /// Kubernetes namespace.
        namespace: String,
        /// Name of a cluster in the business unit that operates the catalog.
        #[arg(long, value_name = "NAME")]
        cluster: String,
        /// Slug of the business unit.
        #[arg(long, value_name = "UNIT")]
        to: String,
    },
    /// Remove the assignment of a namespace that has no delivered Secrets (superadmin only).
    Unassign {
        /// Kubernetes namespace.
        namespace: String,
        /// Cluster name.
        #[arg(long, value_name = "NAME")]
        cluster: String,
    },
}

#[derive(Deserialize)]
struct Assignment {
    id: String,
    cluster: String,
    namespace: String,
    business_unit: String,
}

pub(crate) async fn run(app: &App, command: NamespaceCommand) -> anyhow::Result<Outcome> {
    let list = app.client.call(routes::LIST_CATALOG_NAMESPACES, []);
    match command {
        NamespaceCommand::List => app.show(&list.send().await?, |screen, assignments: Vec<Assignment>| {
            let mut table = Table::new(&["CLUSTER", "NAMESPACE", "BUSINESS UNIT"]);
            for assignment in assignments {
                table.row([assignment.cluster, assignment.namespace, assignment.business_unit]);
            }
            table.print(screen, "No namespaces are assigned.", None)
        }),
        NamespaceCommand::Assign { namespace, cluster, to } => {
            let body = json!({ "cluster": cluster, "namespace": namespace, "business_unit": to });
            let assigned = app.client.call(routes::ASSIGN_CATALOG_NAMESPACE, []).body(body).send().await?;
            app.report(&assigned, &format!("Assigned {cluster}/{namespace} to {to}."))
        }
        NamespaceCommand::Unassign { namespace, cluster } => {
            let assignments: Vec<Assignment> = list.send().await?.read()?;
            let found = assignments.iter().find(|it| it.cluster == cluster && it.namespace == namespace);
            let found = found.with_context(|| {
                format!("{cluster}/{namespace} is not assigned; see `plumb catalog namespace list`")
            })?;
            app.client.call(routes::UNASSIGN_CATALOG_NAMESPACE, [&found.id]).send().await?;
            app.say(&format!("Unassigned {cluster}/{namespace} from {}.", found.business_unit))
        }
    }
}
