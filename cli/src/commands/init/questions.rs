//! Asks at a terminal. Without one, collects the missing flags so that one error names them all.

use std::io::IsTerminal as _;

use super::InitArgs;
use crate::commands::variables::prompt_secret;
use crate::failure::Usage;
use crate::output::plain;

pub(super) struct Questions {
    pub(super) is_terminal: bool,
    accepts_defaults: bool,
    /// Only flags and defaults answer, and nothing counts as missing.
    pub(super) is_muted: bool,
    pub(super) missing: Vec<String>,
}

impl Questions {
    pub(super) fn new(args: &InitArgs) -> Self {
        Self {
            is_terminal: std::io::stdin().is_terminal(),
            accepts_defaults: args.yes,
            is_muted: args.no_plan,
            missing: Vec::new(),
        }
    }

    /// Whether the question can be asked. Otherwise its flag is recorded as missing.
    pub(super) fn can_ask(&mut self, question: &str, flag: &str) -> bool {
        if !self.is_muted && !self.is_terminal {
            self.missing.push(format!("\n  {flag}\n      {question}"));
        }
        !self.is_muted && self.is_terminal
    }

    /// `None` if the question is unanswered.
    pub(super) fn text(
        &mut self,
        question: &str,
        flag: &str,
        default: Option<&str>,
    ) -> anyhow::Result<Option<String>> {
        if self.accepts_defaults && default.is_some() {
            return Ok(default.map(str::to_owned));
        }
        if !self.can_ask(question, flag) {
            return Ok(None);
        }
        Ok(prompt(question, default.unwrap_or("Enter skips"))?.or(default.map(str::to_owned)))
    }

    /// Whether optional questions are asked.
    pub(super) fn is_interactive(&self) -> bool {
        self.is_terminal && !self.accepts_defaults && !self.is_muted
    }

    /// Requires a typed yes, or the flag. `--yes` is not consent.
    pub(super) fn consent(
        &self,
        subject: &str,
        question: &str,
        (flag, is_given): (&str, bool),
    ) -> anyhow::Result<bool> {
        eprintln!("{}", plain(subject));
        let is_agreed = is_given || (self.is_interactive() && yes_or_no(question, None)?);
        if !is_agreed {
            eprintln!("Skipped. To agree, run this again with {flag}.");
        }
        Ok(is_agreed)
    }

    /// `given` is the flag's value. The first choice is the default.
    pub(super) fn choose(
        &mut self,
        question: &str,
        (flag, given): (&str, Option<&str>),
        choices: &[&str],
    ) -> anyhow::Result<Option<String>> {
        if given.is_some() {
            return Ok(given.map(str::to_owned));
        }
        let list = choices.join("|");
        loop {
            let answer = self.text(question, &format!("{flag} {list}"), choices.first().copied())?;
            if answer.as_deref().is_none_or(|answer| choices.contains(&answer)) {
                return Ok(answer);
            }
            eprintln!("Enter one of: {}", choices.join(", "));
        }
    }

    /// Reads a secret without echo. `None` if it is skipped, or without a terminal.
    pub(super) fn hidden(&self, question: &str) -> anyhow::Result<Option<String>> {
        self.hidden_or(question, "Enter skips")
    }

    /// [`Self::hidden`], with another meaning of an empty answer.
    pub(super) fn hidden_or(&self, question: &str, hint: &str) -> anyhow::Result<Option<String>> {
        if !self.is_terminal {
            return Ok(None);
        }
        let prompt = format!("{} [hidden; {hint}]", plain(question));
        prompt_secret(&prompt, "use --secret-var, --store-aws-keys, or --token-stdin with a pipe")
    }

    pub(super) fn finish(&self) -> anyhow::Result<()> {
        if self.missing.is_empty() {
            return Ok(());
        }
        Err(Usage::error(format!(
            "cannot ask without a terminal, so nothing was imported. Supply these (--yes accepts each first choice):{}",
            self.missing.concat()
        )))
    }
}

/// Without a default, Enter repeats the question.
pub(super) fn yes_or_no(question: &str, default: Option<bool>) -> anyhow::Result<bool> {
    let hint = default.map_or("y/n", |is_yes| if is_yes { "Y/n" } else { "y/N" });
    loop {
        match (prompt(question, hint)?.map(|answer| answer.to_lowercase()).as_deref(), default) {
            (Some("y" | "yes"), _) => return Ok(true),
            (Some("n" | "no"), _) => return Ok(false),
            (None, Some(default)) => return Ok(default),
            _ => eprintln!("Enter y or n."),
        }
    }
}

/// `None` for an empty line.
pub(super) fn prompt(question: &str, hint: &str) -> anyhow::Result<Option<String>> {
    eprint!("{} [{}]: ", plain(question), plain(hint));
    let mut line = String::new();
    // Ctrl-D must not accept the default.
    anyhow::ensure!(
        std::io::stdin().read_line(&mut line)? > 0,
        "cancelled; run `plumb init` again to resume"
    );
    Ok(Some(line.trim().to_owned()).filter(|answer| !answer.is_empty()))
}
