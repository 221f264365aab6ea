//! Stdout and stderr of one call, and how they may be used.

use std::collections::BTreeSet;
use std::io::{IsTerminal as _, Write as _};
use std::sync::{Mutex, PoisonError};

use plumbline_core::formats::forges::COMMENT_VERBS;
use plumbline_core::formats::text::shell_word;

use super::Progress;
use super::clean::filter;
use super::names::Names;
use crate::api::Document;
use crate::flags::GlobalArgs;

/// How a word is meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tone {
    /// Went well.
    Good,
    /// Went wrong.
    Bad,
    /// Somebody has to look.
    Attention,
    /// Beside the point.
    Faint,
}

/// Where a command's words go.
#[derive(Debug)]
pub(crate) struct Screen {
    /// For scripts: documents, not tables.
    pub json: bool,
    /// No progress or hints on stderr.
    pub quiet: bool,
    pub(super) color: bool,
    /// Stdout is redirected and `--no-color` was not requested.
    has_raw_logs: bool,
    /// Columns of the terminal; `None` when stdout is a pipe or a file.
    pub width: Option<usize>,
    pub(crate) names: Names,
    /// The business unit of `--business-unit`, if a command without that option would select another.
    overriding_unit: Option<String>,
}

impl Screen {
    /// As the flags and the terminal say.
    pub(crate) fn new(global: &GlobalArgs) -> Self {
        let terminal = std::io::stdout().is_terminal();
        let width =
            terminal.then(terminal_size::terminal_size).flatten().map(|(width, _)| usize::from(width.0));
        let allows_color = !global.no_color && std::env::var_os("NO_COLOR").is_none();
        // Not derived from the width: a terminal may have no size.
        let (color, has_raw_logs) = (allows_color && terminal, allows_color && !terminal);
        let usual = std::env::var("PLUMB_BUSINESS_UNIT").ok().filter(|unit| !unit.is_empty());
        let overriding_unit = global
            .business_unit
            .clone()
            .filter(|unit| !unit.is_empty() && usual.is_some_and(|usual| usual != *unit));
        let names = Names::default();
        Self { json: global.json, quiet: global.quiet, color, has_raw_logs, width, names, overriding_unit }
    }

    /// The text with `--business-unit` in its suggested commands, if they would otherwise act in another business unit.
    pub(crate) fn in_unit(&self, text: &str) -> String {
        let Some(unit) = &self.overriding_unit else { return text.to_owned() };
        let mut parts = text.split("plumb ");
        let mut out = parts.next().unwrap_or_default().to_owned();
        for rest in parts {
            let verb = rest.split(|c: char| !c.is_ascii_lowercase()).next().unwrap_or_default();
            // A pull request comment takes no business unit.
            let is_command =
                out.ends_with([' ', '`', '\n']) && !COMMENT_VERBS.split(' ').any(|one| one == verb);
            out += &if is_command {
                format!("plumb --business-unit {} ", shell_word(unit))
            } else {
                "plumb ".into()
            };
            out += rest;
        }
        out
    }

    /// The text with the names that the command has looked up in place of their IDs.
    pub(crate) fn named(&self, text: &str) -> String {
        self.names.replace(text)
    }

    /// An answer as the server wrote it. Nothing for an answer without a body.
    pub(crate) fn document(&self, document: &Document) -> anyhow::Result<()> {
        if !document.text().is_empty() {
            writeln!(std::io::stdout().lock(), "{}", document.text())?;
        }
        Ok(())
    }

    /// One or more lines of the answer for people.
    pub(crate) fn print(&self, text: &str) -> anyhow::Result<()> {
        writeln!(std::io::stdout().lock(), "{}", filter(&self.in_unit(text), self.color).trim_end())?;
        Ok(())
    }

    /// Prints part of a log. It is unchanged only in a pipe or file, and without `--no-color`.
    pub(crate) fn print_log(&self, text: &str) -> anyhow::Result<()> {
        if self.has_raw_logs { self.print_exact(text) } else { self.print_exact(&filter(text, self.color)) }
    }

    /// Prints content that is meant for a file, such as CSV or HCL. At a terminal, control characters are removed.
    pub(crate) fn print_file(&self, text: &str) -> anyhow::Result<()> {
        if std::io::stdout().is_terminal() {
            self.print_exact(&filter(text, false))
        } else {
            self.print_exact(text)
        }
    }

    /// Prints JSON or other raw output unchanged.
    pub(crate) fn print_exact(&self, text: &str) -> anyhow::Result<()> {
        let mut out = std::io::stdout().lock();
        out.write_all(text.as_bytes())?;
        out.flush()?;
        Ok(())
    }

    /// A hint on stderr.
    pub(crate) fn note(&self, text: &str) {
        if !self.quiet {
            self.tell(text);
        }
    }

    /// A fact on stderr that `--quiet` does not hide, because the output misleads without it.
    pub(crate) fn tell(&self, text: &str) {
        eprintln!("{}", filter(&self.in_unit(text), self.color));
    }

    /// A warning on stderr, also with `--quiet`. It is printed once: a response can have it in `notices` and in `warnings`.
    pub(crate) fn warn(&self, text: &str) {
        static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
        if PRINTED.lock().unwrap_or_else(PoisonError::into_inner).insert(text.to_owned()) {
            self.tell(&format!("{} {text}", self.paint(Tone::Attention, "Warning:")));
        }
    }

    pub(crate) fn warn_all(&self, warnings: impl IntoIterator<Item = impl AsRef<str>>) {
        warnings.into_iter().for_each(|warning| self.warn(warning.as_ref()));
    }

    /// A line on stderr that moves while something takes long.
    pub(crate) fn progress(&self) -> Progress {
        Progress::new(self)
    }

    /// The word in the tone's colour, if colours are wanted.
    pub(crate) fn paint(&self, tone: Tone, word: &str) -> String {
        if !self.color || word.is_empty() {
            return word.into();
        }
        let code = match tone {
            Tone::Good => 32,
            Tone::Bad => 31,
            Tone::Attention => 33,
            Tone::Faint => 2,
        };
        format!("\u{1b}[{code}m{word}\u{1b}[0m")
    }

    /// A status word in the colour of what it means.
    pub(crate) fn status(&self, word: &str) -> String {
        let tone = match word {
            "applied" | "succeeded" | "done" | "planned" | "in_sync" => Tone::Good,
            "failed" | "dead" => Tone::Bad,
            "awaiting_approval" | "blocked" | "drifted" | "not_applied" => Tone::Attention,
            "cancelled" | "skipped" | "superseded" => Tone::Faint,
            _ => return word.into(),
        };
        self.paint(tone, word)
    }
}
