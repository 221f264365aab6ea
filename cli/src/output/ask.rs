//! Questions to the person at the terminal, and secrets from stdin.

use std::io::{IsTerminal as _, Write as _};

use super::{one_line, plain};
use crate::failure::Usage;
use crate::input::read_stdin_line;

const SECRET_BYTES_MAX: usize = 4096;

/// Asks for a `yes`. Without a terminal there is nobody to ask, so `flag` is needed.
pub(crate) async fn confirm(question: &str, flag: &str) -> anyhow::Result<bool> {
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

/// Whether a user can answer an optional question. Some CI systems give their jobs a terminal.
pub(crate) fn is_interactive() -> bool {
    std::io::stdin().is_terminal()
        && std::io::stdout().is_terminal()
        && std::io::stderr().is_terminal()
        && std::env::var_os("CI").is_none()
}

/// Asks for one of the options, and returns its index. Enter accepts an only option.
pub(crate) fn choose(question: &str, options: &[String]) -> anyhow::Result<usize> {
    eprintln!("{question}");
    for (index, option) in options.iter().enumerate() {
        eprintln!("  {}  {}", index + 1, plain(&one_line(option)));
    }
    let has_default = options.len() == 1;
    eprint!("Number{}: ", if has_default { " [1]" } else { "" });
    let mut line = String::new();
    // Ctrl-D must not accept the default.
    if std::io::stdin().read_line(&mut line)? > 0 && has_default && line.trim().is_empty() {
        return Ok(0);
    }
    let number = line.trim().parse::<usize>().ok().filter(|number| (1..=options.len()).contains(number));
    Ok(number.ok_or_else(|| Usage::error("nothing was done; enter one of the listed numbers"))? - 1)
}

/// A password from stdin: the next line, with nothing removed but its line ending.
pub(crate) fn read_secret_line(what: &str) -> anyhow::Result<String> {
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
