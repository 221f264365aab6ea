//! Questions to the person at the terminal, and secrets from stdin.

use std::io::{IsTerminal as _, Write as _};

use super::plain;
use crate::failure::Usage;
use crate::input::read_stdin_line;

const SECRET_BYTES_MAX: usize = 4096;

/// Asks for a `yes`. Without a terminal there is nobody to ask, so `flag` is needed.
pub async fn confirm(question: &str, flag: &str) -> anyhow::Result<bool> {
    if !std::io::stdin().is_terminal() {
        return Err(Usage::error(format!(
            "{question} Cannot prompt without a terminal; pass {flag} to confirm"
        )));
    }
    let question = format!("{} Type yes to confirm: ", plain(question));
    let answer = tokio::task::spawn_blocking(move || {
        eprint!("{question}");
        std::io::stderr().flush()?;
        read_stdin_line()
    });
    Ok(answer.await??.trim().eq_ignore_ascii_case("yes"))
}

/// A password from stdin: the next line, with nothing removed but its line ending.
pub fn read_secret_line(what: &str) -> anyhow::Result<String> {
    require_secret(&read_stdin_line()?, what)
}

/// A token or key from stdin: the next line, without surrounding whitespace.
pub(crate) fn read_token_line(what: &str) -> anyhow::Result<String> {
    require_secret(read_stdin_line()?.trim(), what)
}

fn require_secret(secret: &str, what: &str) -> anyhow::Result<String> {
    if secret.is_empty() || secret.len() > SECRET_BYTES_MAX {
        return Err(Usage::error(format!("expected the {what} on the first line of stdin")));
    }
    Ok(secret.into())
}
