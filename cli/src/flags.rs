//! The flags that many commands share.

use clap::Args;

use crate::api::Server;

/// Flags that every command takes.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Global options")]
pub(crate) struct GlobalArgs {
    /// Server URL (default: the server you last signed in to).
    #[arg(long, global = true, env = "PLUMB_SERVER", value_name = "URL")]
    pub server: Option<Server>,
    /// Business unit slug (default: your only business unit). Superadmins can pass `all` to read across business
    /// units.
    #[arg(long, global = true, env = "PLUMB_BUSINESS_UNIT", value_name = "SLUG")]
    pub business_unit: Option<String>,
    /// Print the API's JSON response instead of text.
    #[arg(long, global = true)]
    pub json: bool,
    /// Disable colored output (same as setting NO_COLOR).
    #[arg(long, global = true)]
    pub no_color: bool,
    /// Suppress progress and hints, and print full run and instance IDs; warnings and errors are still printed.
    #[arg(long, short, global = true)]
    pub quiet: bool,
}

/// The part of a list to show.
#[derive(Clone, Debug, Args)]
pub(crate) struct PageArgs {
    /// Maximum number of items per page (default: 50).
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub limit: Option<u32>,
    /// Cursor of the page to fetch, as printed after the previous page.
    #[arg(long, value_name = "CURSOR")]
    pub cursor: Option<String>,
}
