//! `plumb gate`: the modes of the gates, which the API stores as integrations.

use clap::{Parser, ValueEnum};

use super::integrations::{self, IntegrationCommand, Name, SetArgs};
use super::workspaces::pair;
use crate::app::App;
use crate::outcome::Outcome;

/// Choose whether scan, policy and budget findings block a run.
#[derive(Parser)]
#[command(name = "gate")]
pub(crate) enum GateCommand {
    /// List the gates with their modes and settings (operator or admin).
    List,
    /// Set a gate's mode for the whole business unit (admin only).
    #[command(after_help = "Examples:
  plumb gate set scan warn
  plumb gate set scan enforce block_on=serious
  plumb gate set budget enforce monthly_increase_max=500")]
    Set {
        /// Gate to change.
        gate: Gate,
        /// `off` skips the check, `warn` only reports findings, and `enforce` fails the run.
        #[arg(value_parser = ["off", "warn", "enforce"])]
        mode: String,
        /// Other settings, as listed by `plumb gate list`.
        #[arg(value_name = "FIELD=VALUE", value_parser = pair)]
        fields: Vec<(String, String)>,
    },
}

/// In the order of [`GATES`].
#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum Gate {
    Scan,
    Policy,
    Budget,
}

const GATES: [(&str, Name); 3] = [("scan", Name::Checkov), ("policy", Name::Opa), ("budget", Name::Budget)];

pub(crate) async fn run(app: &App, command: GateCommand) -> anyhow::Result<Outcome> {
    match command {
        GateCommand::List => integrations::list_as(app, GATES.map(|(gate, name)| (gate.into(), name))).await,
        GateCommand::Set { gate, mode, mut fields } => {
            fields.push(("mode".into(), mode));
            let integration = GATES[gate as usize].1;
            let set = SetArgs { integration, fields, secret: None, secret_file: Vec::new() };
            integrations::run(app, IntegrationCommand::Set(set)).await
        }
    }
}
