//! The instance commands of the released library interface, which take only IDs.

use clap::Subcommand;
use uuid::Uuid;

use super::changes::Options;
use super::deletions::Recovery;
use super::{Command, OrderArgs};
use crate::app::App;
use crate::commands::watch::Watch;
use crate::flags::PageArgs;
use crate::outcome::Outcome;

/// `plumb instance …`
#[derive(Debug, Subcommand)]
pub enum InstanceCommand {
    /// Order an instance of a service. `plumb catalog show SERVICE` lists its sizes and inputs.
    Order(OrderArgs),
    /// List service instances.
    List {
        /// Filter by service name.
        #[arg(long, value_name = "SERVICE")]
        service: Option<String>,
        /// Filter by status, such as `ready` or `deleted`.
        #[arg(long)]
        status: Option<String>,
        #[command(flatten)]
        page: PageArgs,
        #[command(flatten)]
        watch: Watch,
    },
    /// Show an instance's status, health, retained volumes and recent events.
    Status {
        /// Instance ID.
        #[arg(value_name = "INSTANCE")]
        id: Uuid,
        #[command(flatten)]
        watch: Watch,
    },
    /// Print an instance's outputs, such as connection credentials. Access is recorded in the audit log.
    Outputs {
        /// Instance ID.
        #[arg(value_name = "INSTANCE")]
        id: Uuid,
        /// Name of a single output to print the value of (default: all outputs).
        name: Option<String>,
    },
    /// Reinstall an instance that failed, is down, or whose last upgrade failed.
    Retry {
        /// Instance ID.
        #[arg(value_name = "INSTANCE")]
        id: Uuid,
        /// Wait until the instance is ready and healthy.
        #[arg(long, short)]
        wait: bool,
    },
    /// Change when an instance expires. An earlier expiry needs confirmation.
    Extend {
        /// Instance ID.
        #[arg(value_name = "INSTANCE")]
        id: Uuid,
        /// New time to live, counted from now, such as 12h or 7d; `forever` if the catalog allows it.
        ttl: String,
    },
    /// Change an instance's size. The upgrade starts immediately.
    Resize {
        /// Instance ID.
        #[arg(value_name = "INSTANCE")]
        id: Uuid,
        /// New size, as listed by `plumb catalog show`.
        size: String,
    },
    /// Delete an instance. Its volumes are retained or deleted, as the service's volume policy specifies.
    Delete {
        /// Instance ID.
        #[arg(value_name = "INSTANCE")]
        id: Uuid,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
        /// Wait until the instance is deleted.
        #[arg(long, short)]
        wait: bool,
    },
}

/// Runs a `plumb instance` command.
pub async fn run(app: &App, command: InstanceCommand) -> anyhow::Result<Outcome> {
    let command = match command {
        InstanceCommand::Order(args) => Command::Order { args, name: None },
        InstanceCommand::List { service, status, page, watch } => {
            Command::List { service, status, attention: false, page, watch }
        }
        InstanceCommand::Status { id, watch } => Command::Status { instance: id.to_string(), watch },
        InstanceCommand::Outputs { id, name } => Command::Outputs { instance: id.to_string(), name },
        InstanceCommand::Retry { id, wait } => Command::Retry { instance: id.to_string(), yes: false, wait },
        InstanceCommand::Extend { id, ttl } => Command::Extend { instance: id.to_string(), ttl, yes: false },
        InstanceCommand::Resize { id, size } => {
            Command::Resize { instance: id.to_string(), size, options: Options::default() }
        }
        InstanceCommand::Delete { id, yes, wait } => {
            Command::Delete { instance: id.to_string(), yes, wait, recovery: Recovery::default() }
        }
    };
    command.run(app).await
}
