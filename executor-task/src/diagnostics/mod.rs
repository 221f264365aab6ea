//! Turns the errors and warnings that Terraform, OpenTofu and Helm print into notices.
//!
//! The tools run as they would without it: it reads the output that goes to the log. Output is redacted before it is cut,
//! and a notice names files by their path in the repository, never by a path of this machine.

pub(crate) mod helm;
mod remedies;
pub(crate) mod terraform;
mod text;

#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};

use plumbline_formats::notices::{Notice, TOOL_FAILED, TOOL_KILLED};

use crate::child::Ended;
use crate::session::Session;

/// How much of a log stands in for an error that could not be parsed.
const END_LINES_MAX: usize = 20;
const END_BYTES_MAX: usize = 3_000;

/// The temporary directories of an attempt, which mean nothing to users.
pub(crate) struct Directories {
    repository: PathBuf,
    /// Holds the files that Plumbline generates.
    generated: PathBuf,
}

impl Directories {
    pub(crate) fn of(session: &Session) -> Self {
        Self { repository: session.layout.repo.clone(), generated: session.layout.given.clone() }
    }

    /// A text in which paths are relative to the repository, and generated files have only their names.
    fn strip(&self, text: &str) -> String {
        let without = |text: &str, directory: &Path| text.replace(&format!("{}/", directory.display()), "");
        without(&without(text, &self.repository), &self.generated)
    }
}

/// The notice of a command that was killed, or that failed without a recognizable error. `log` must be redacted.
fn unexplained(command: &str, ended: &Ended, log: &str) -> Notice {
    let log = log.trim_end();
    let log = &log[log.ceil_char_boundary(log.len().saturating_sub(END_BYTES_MAX))..];
    let lines: Vec<&str> = log.lines().collect();
    let end = lines[lines.len().saturating_sub(END_LINES_MAX)..].join("\n");
    let code = if ended.signal.is_some() { TOOL_KILLED } else { TOOL_FAILED };
    let notice = Notice::error(code, format!("{command} {}", ended.describe())).detail(end);
    if ended.may_lack_memory() { remedies::more_memory(notice) } else { notice }
}

/// The number at the start of a text, and the rest.
fn leading_number(text: &str) -> Option<(u32, &str)> {
    let (digits, rest) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    Some((digits.parse().ok()?, rest))
}

/// The text between the first `start` and the next `end`.
fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}
