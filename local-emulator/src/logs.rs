//! The emulator's log: for people by default, JSON for programs.

use std::io::IsTerminal as _;

use clap::ValueEnum;
use tracing_subscriber::{EnvFilter, Layer as _};

/// How the log is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// Plain text, colored on a terminal.
    Text,
    /// One JSON object per line.
    Json,
}

/// Logs to standard error, filtered by `PLUMBLINE_LOG`.
pub(crate) fn init(format: Format, default_filter: &str) {
    let filter = EnvFilter::try_from_env("PLUMBLINE_LOG").unwrap_or_else(|_| default_filter.into());
    let lines = tracing_subscriber::fmt::layer().with_writer(std::io::stderr);
    let lines = match format {
        Format::Text => lines.with_ansi(std::io::stderr().is_terminal()).with_target(false).boxed(),
        Format::Json => lines.json().boxed(),
    };
    plumbline_telemetry::init(env!("CARGO_PKG_NAME"), lines.with_filter(filter));
}
