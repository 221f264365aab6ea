//! Completion scripts.

use clap::Args;
use clap_complete::Shell;

use crate::outcome::Outcome;

/// `plumb completions SHELL`
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  plumb completions bash > ~/.local/share/bash-completion/completions/plumb
  plumb completions zsh > \"${fpath[1]}/_plumb\"")]
pub(crate) struct CompletionsArgs {
    /// Shell to generate the script for.
    shell: Shell,
}

/// Prints the script to stdout.
pub(crate) fn print(args: &CompletionsArgs) -> anyhow::Result<Outcome> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut crate::command(), "plumb", &mut script);
    std::io::Write::write_all(&mut std::io::stdout().lock(), &script)?;
    Ok(Outcome::Done)
}
