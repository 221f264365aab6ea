//! Arguments of several kinds of accounts.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;

use crate::failure::Usage;
use crate::output::read_secret_line;

/// Longest secret file, in bytes.
const FILE_BYTES_MAX: u64 = 256 << 10;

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
            return read_secret_line(what).map(Some);
        }
        let Some(path) = &self.secret_file else { return Ok(None) };
        let text = read_file(path)?;
        let secret = text.lines().next().unwrap_or_default();
        if secret.is_empty() {
            return Err(Usage::error(format!("expected the {what} on the first line of {}", path.display())));
        }
        Ok(Some(secret.into()))
    }
}

/// A secret that is a whole file; `-` is stdin.
pub(super) fn read_file(path: &Path) -> anyhow::Result<String> {
    let mut text = String::new();
    let failed = || format!("cannot read {}", path.display());
    if path == Path::new("-") {
        std::io::stdin()
            .lock()
            .take(FILE_BYTES_MAX)
            .read_to_string(&mut text)
            .context("cannot read stdin")?;
    } else {
        let file = std::fs::File::open(path).with_context(failed)?;
        file.take(FILE_BYTES_MAX).read_to_string(&mut text).with_context(failed)?;
    }
    Ok(text)
}
