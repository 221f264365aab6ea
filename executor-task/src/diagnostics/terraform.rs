//! The notices of one Terraform or OpenTofu command.

use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use plumbline_formats::notices::{
    CHECK_FAILED, Notice, NoticeSeverity, Notices, PREVENT_DESTROY, TERRAFORM_ERROR, TERRAFORM_WARNING,
};
use plumbline_formats::programs::{self, Programs};
use plumbline_formats::protocol::Variable;
use serde_json::Value;

use super::text::{TextParser, state_error};
use super::{Directories, between, leading_number, remedies, unexplained};
use crate::child::{Ended, keep_end};
use crate::log_redaction::{Redactor, Secrets};
use crate::logs::Log;
use crate::overlay::OVERRIDE_NAME;
use crate::session::Session;

/// Errors that are kept until the command ends. Further ones are only counted.
const ERRORS_MAX: usize = 100;
/// Summaries that follow from how Plumbline runs the tool, or that only announce other diagnostics.
const NOISE: [&str; 7] = [
    "Applied changes may be incomplete",
    "Check block assertion known after apply",
    "Ignoring variable when applying a saved plan",
    "Incomplete lock file information for providers",
    "Provider lock file not updated",
    "Resource targeting is in effect",
    "Terraform encountered problems during initiali",
];

/// An error or a warning as the tool reports it.
#[derive(Debug, Default)]
pub(crate) struct Diagnostic {
    pub(crate) is_error: bool,
    pub(crate) summary: String,
    pub(crate) detail: String,
    pub(crate) address: Option<String>,
    /// The file, from the working directory, and the line.
    pub(super) position: Option<(String, u32)>,
    /// The header of the enclosing block, such as `check "redundancy"`.
    pub(super) block: String,
    /// The quoted lines of the file, and the values of their expressions.
    pub(super) code: String,
    /// How many similar warnings the tool left out.
    pub(super) similar: u32,
}

impl Diagnostic {
    /// Reads the `diagnostic` object of a `-json` message.
    pub(crate) fn from_json(json: &Value) -> Self {
        let text = |pointer: &str| json.pointer(pointer).and_then(Value::as_str).map(str::to_owned);
        let line = json["range"]["start"]["line"].as_u64().and_then(|line| u32::try_from(line).ok());
        let mut code = text("/snippet/code").map(|code| code + "\n").unwrap_or_default();
        for value in json["snippet"]["values"].as_array().into_iter().flatten() {
            let [name, statement] =
                ["traversal", "statement"].map(|key| value[key].as_str().unwrap_or_default());
            code.extend(["    │ ", name, " ", statement, "\n"]);
        }
        Self {
            is_error: json["severity"] != "warning",
            summary: text("/summary").unwrap_or_default(),
            detail: text("/detail").unwrap_or_default(),
            address: text("/address"),
            position: text("/range/filename").zip(line),
            block: text("/snippet/context").unwrap_or_default(),
            code,
            similar: 0,
        }
    }
}

/// What a notice needs to know about the workspace.
pub(super) struct Workspace<'a> {
    pub(super) directories: Directories,
    /// From the root of the repository.
    pub(super) working_dir: &'a str,
    pub(super) variables: &'a [Variable],
    pub(super) programs: &'a Programs,
}

/// Collects the diagnostics of one command. Warnings become notices at once, and errors if the command fails.
pub(crate) struct Diagnostics<'a> {
    workspace: Workspace<'a>,
    secrets: &'a Secrets,
    pub(crate) log: &'a Log,
    /// Such as `plan`.
    command: &'a str,
    collected: Mutex<Collected>,
}

#[derive(Default)]
struct Collected {
    redactor: Redactor,
    parser: TextParser,
    /// The end of the output, cut after redaction: the cut may fall between the lines of a secret.
    end: Vec<u8>,
    errors: Vec<Notice>,
}

impl<'a> Diagnostics<'a> {
    pub(crate) fn new(session: &'a Session, log: &'a Log, command: &'a str) -> Self {
        let workspace = Workspace {
            directories: Directories::of(session),
            working_dir: &session.bundle.source.working_dir,
            variables: &session.bundle.variables,
            programs: &session.bundle.programs,
        };
        Self::of(workspace, &session.secrets, log, command)
    }

    pub(super) fn of(workspace: Workspace<'a>, secrets: &'a Secrets, log: &'a Log, command: &'a str) -> Self {
        Self { workspace, secrets, log, command, collected: Mutex::default() }
    }

    /// Takes a piece of human-readable output.
    pub(crate) fn read(&self, bytes: &[u8]) {
        let (mut redacted, mut found) = (Vec::new(), Vec::new());
        let mut collected = self.collected();
        collected.redactor.push(self.secrets, bytes, &mut redacted);
        keep_end(&mut collected.end, &redacted);
        collected.parser.push(&redacted, &mut found);
        drop(collected);
        found.into_iter().for_each(|diagnostic| self.add(diagnostic));
    }

    /// Takes one diagnostic.
    pub(crate) fn add(&self, diagnostic: Diagnostic) {
        if self.is_noise(&diagnostic) {
            return;
        }
        let notice = self.workspace.notice(diagnostic.map_text(|text| self.redact(text)));
        if !notice.is_error() {
            return self.log.notice(notice);
        }
        let errors = &mut self.collected().errors;
        match errors.get_mut(ERRORS_MAX - 1) {
            Some(last) => last.count = last.count.saturating_add(1),
            None => errors.push(notice),
        }
    }

    /// Reports the errors of a command that failed, and records the first as its cause.
    pub(crate) fn conclude(&self, ended: &mut Ended) {
        let (mut redacted, mut found) = (Vec::new(), Vec::new());
        let mut collected = self.collected();
        collected.redactor.finish(self.secrets, &mut redacted);
        keep_end(&mut collected.end, &redacted);
        collected.parser.push(&redacted, &mut found);
        collected.parser.finish(&mut found);
        drop(collected);
        found.into_iter().for_each(|diagnostic| self.add(diagnostic));
        // A plan with changes exits with 2.
        if ended.stop.is_some() || ended.code == Some(0) || (self.command, ended.code) == ("plan", Some(2)) {
            return;
        }
        let mut errors = std::mem::take(&mut self.collected().errors);
        let end = self.workspace.directories.strip(&String::from_utf8_lossy(&self.collected().end));
        if errors.is_empty() {
            errors.extend(
                state_error(&end).map(|line| Notice::error(TERRAFORM_ERROR, line).detail(end.trim())),
            );
        }
        remedies::explain_failed_decryption(&mut errors);
        remedies::explain_lost_provider(&mut errors);
        remedies::explain_withheld_outputs(&mut errors);
        remedies::explain_missing_profile(&mut errors);
        let details = Vec::from_iter(
            errors.iter().flat_map(|error| error.detail.iter().chain([&error.summary])).cloned(),
        );
        errors.extend(programs::explain_missing(&details.join("\n"), self.workspace.programs));
        match errors.first().filter(|_| ended.signal.is_none()) {
            Some(first) => {
                ended.cause = Notices::from_iter([first.clone()]).notices.first().map(Notice::headline)
            }
            None => errors.insert(0, unexplained(&format!("terraform {}", self.command), ended, &end)),
        }
        errors.into_iter().for_each(|notice| self.log.notice(notice));
    }

    fn is_noise(&self, diagnostic: &Diagnostic) -> bool {
        let is_repeat = match (self.command, &diagnostic.position) {
            (_, Some((file, _))) if file == OVERRIDE_NAME => true,
            ("plan" | "apply", _) | ("init", None) => false,
            // The plan warns about the configuration again.
            _ => true,
        };
        (is_repeat && !diagnostic.is_error) || NOISE.iter().any(|noise| diagnostic.summary.starts_with(noise))
    }

    fn redact(&self, text: String) -> String {
        self.secrets.redact_text(&text).unwrap_or(text)
    }

    fn collected(&self) -> MutexGuard<'_, Collected> {
        self.collected.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Diagnostic {
    fn map_text(self, map: impl Fn(String) -> String) -> Self {
        Self {
            summary: map(self.summary),
            detail: map(self.detail),
            address: self.address.map(&map),
            position: self.position.map(|(file, line)| (map(file), line)),
            block: map(self.block),
            code: map(self.code),
            ..self
        }
    }

    /// The address of the enclosing block. Only right for the root module.
    fn block_address(&self) -> Option<String> {
        let words: Vec<&str> = self.block.split(' ').map(|word| word.trim_matches('"')).collect();
        match words[..] {
            ["resource", kind, name] => Some(format!("{kind}.{name}")),
            ["data" | "check" | "module" | "output", _, ..] => Some(words.join(".")),
            _ => None,
        }
    }

    /// A position that the detail names, as in `declared at main.tf:3,1-17`.
    fn position_in_detail(&self) -> Option<(String, u32)> {
        self.detail.split(" at ").skip(1).find_map(|rest| {
            let (file, rest) = rest.split_once(':')?;
            let is_configuration = [".tf", ".tf.json", ".tofu"].iter().any(|ending| file.ends_with(ending));
            let (line, _) = leading_number(rest).filter(|_| is_configuration && !file.contains(' '))?;
            Some((file.to_owned(), line))
        })
    }

    /// The input variable that it is about.
    fn variable(&self, is_generated: bool) -> Option<&str> {
        let named = between(&self.detail, "not suitable for var.", " ")
            .or_else(|| between(&self.detail, "root module input variable \"", "\""));
        // The first quoted line sets or declares it: `4: "size": "7"`, `1: size = (` or `3: variable "size" {`.
        let line =
            self.code.lines().next().and_then(|line| line.split_once(": ")).map_or("", |(_, code)| code);
        let set =
            || line.split([':', ' ']).next().map(|name| name.trim_matches('"')).filter(|_| is_generated);
        let is_in_root = self.position.as_ref().is_some_and(|(file, _)| !file.contains('/'));
        let is_validation = is_in_root && self.summary == "Invalid value for variable";
        named.or_else(set).or_else(|| between(line, "variable \"", "\"").filter(|_| is_validation))
    }
}

impl Workspace<'_> {
    fn notice(&self, diagnostic: Diagnostic) -> Notice {
        let file = diagnostic.position.as_ref().map_or("", |(file, _)| file);
        let is_generated = Path::new(file).starts_with(&self.directories.generated);
        let code = match diagnostic.is_error {
            true if diagnostic.summary.to_lowercase().ends_with("instance cannot be destroyed") => {
                PREVENT_DESTROY
            }
            true => TERRAFORM_ERROR,
            false if diagnostic.summary == "Check block assertion failed" => CHECK_FAILED,
            false => TERRAFORM_WARNING,
        };
        let mut notice = Notice::warning(code, &diagnostic.summary);
        notice.severity = if diagnostic.is_error { NoticeSeverity::Error } else { NoticeSeverity::Warning };
        notice.count = diagnostic.similar.saturating_add(1);
        let in_repository = |(file, line): (String, u32)| Some((self.path(&file)?, line));
        let position = diagnostic.position.clone().filter(|_| !is_generated).and_then(in_repository);
        if let Some((file, line)) = position.or_else(|| in_repository(diagnostic.position_in_detail()?)) {
            notice = notice.at(file, line);
        }
        let variable = diagnostic.variable(is_generated);
        notice.address = (diagnostic.address.clone())
            .or_else(|| variable.map(|name| format!("var.{name}")))
            .or_else(|| diagnostic.block_address().filter(|_| !file.contains('/')));
        let notice = match variable {
            Some(name) => remedies::for_variable(notice, self.variables, name, &diagnostic),
            None if diagnostic.is_error => remedies::for_error(notice, &diagnostic),
            None => notice,
        };
        // Users cannot pass `-var`, and have never seen the generated file.
        let detail = diagnostic.detail.split(" Use a -var or -var-file ").next().unwrap_or_default();
        let code = if is_generated { "" } else { &diagnostic.code };
        let detail = format!("{detail}\n\n{code}");
        notice.detail(detail.trim_matches('\n')).map_text(|text| self.directories.strip(&text))
    }

    /// A path that the tool printed, from the root of the repository. `None` if users do not have the file.
    fn path(&self, file: &str) -> Option<String> {
        if file.starts_with('/') {
            return Some(
                Path::new(file).strip_prefix(&self.directories.repository).ok()?.display().to_string(),
            );
        }
        // Such as `<value for var.region>`.
        if file.starts_with('<') || file == OVERRIDE_NAME {
            return None;
        }
        // A downloaded module is not in the repository.
        let base = if file.starts_with(".terraform/") { "" } else { self.working_dir };
        let mut parts = Vec::new();
        for part in base.split('/').chain(file.split('/')) {
            match part {
                "" | "." => {}
                ".." => _ = parts.pop()?,
                _ => parts.push(part),
            }
        }
        Some(parts.join("/"))
    }
}
