//! Arguments of several kinds of accounts.

use std::path::PathBuf;

use clap::Args;

use crate::failure::Usage;
pub(super) use crate::input::read_secret_file as read_file;
use crate::output::read_token_line;

/// A secret of one line. Never an argument: others see those.
#[derive(Debug, Args)]
pub(super) struct SecretSource {
    /// Read the secret from the first line of stdin.
    #[arg(long, conflicts_with = "secret_file")]
    secret_stdin: bool,
    /// Read the secret from the first line of a file.
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
}

impl SecretSource {
    /// `None` if none was named.
    pub(super) fn read(&self, what: &str) -> anyhow::Result<Option<String>> {
        if self.secret_stdin {
            return read_token_line(what).map(Some);
        }
        let Some(path) = &self.secret_file else { return Ok(None) };
        let text = read_file(path)?;
        let secret = text.lines().next().unwrap_or_default().trim();
        if secret.is_empty() {
            return Err(Usage::error(format!("expected the {what} on the first line of {}", path.display())));
        }
        Ok(Some(secret.into()))
    }
}
