//! Parses the commands that users post as comments.

use super::model::{Command, Verb};
use crate::formats::repositories::is_commit_id;

/// The reply to `plumb help`, as plain text.
pub(super) const HELP: &str = "Put a command in the first line of a new comment. \
    `plumb plan` plans the affected workspaces: add the full commit SHA for a fork, or `--allow-destroy` if \
    the change is meant to destroy resources. `plumb approve CODE` approves the plans shown here, and \
    `plumb apply CODE` applies them in workspaces that apply before merging. `plumb cancel` cancels \
    unfinished runs, and `plumb unlock` releases held workspaces. Add `-w NAME` to limit any of these to one \
    workspace. To link your account first, run `plumb forge link HOST LOGIN` in a terminal and post \
    `plumb link CODE` here.";

const CODE_CHARS_MAX: usize = 64;
const WORKSPACE_CHARS_MAX: usize = 255;
/// How much of the input an error repeats.
const ECHO_CHARS_MAX: usize = 40;

/// `None` if the comment is not addressed to Plumbline. An error is the reply to a malformed command.
pub(super) fn parse(comment: &str) -> Option<Result<Command, String>> {
    let line = comment.trim_start_matches('\u{feff}').split(['\n', '\r']).next()?.trim();
    // A sentence that merely begins with a command in backticks is a remark about that command.
    let line = if line.starts_with('`') && line.ends_with('`') { line.trim_matches('`') } else { line };
    let mut words = line.split_whitespace();
    words.next()?.eq_ignore_ascii_case("plumb").then(|| command(words))
}

fn command<'a>(mut words: impl Iterator<Item = &'a str>) -> Result<Command, String> {
    let name = words.next().ok_or("The command is missing. Comment `plumb help` to list the commands.")?;
    let verb = name.to_ascii_lowercase();
    let mut arguments = Arguments::parse(words);
    let verb = match verb.as_str() {
        "plan" => {
            Verb::Plan { commit_sha: arguments.commit_sha()?, allow_destroy: arguments.allow_destroy() }
        }
        "approve" => Verb::Approve { code: arguments.code("approve")? },
        "apply" => Verb::Apply { code: arguments.code("apply")? },
        "link" => Verb::Link { code: arguments.code("link")? },
        "cancel" => Verb::Cancel,
        "unlock" => Verb::Unlock,
        "help" => Verb::Help,
        _ => {
            return Err(format!(
                "Unknown command {}. Comment `plumb help` to list the commands.",
                echo(name)
            ));
        }
    };
    let workspace =
        if matches!(verb, Verb::Link { .. } | Verb::Help) { None } else { arguments.workspace()? };
    match arguments.first_unused() {
        Some(word) => Err(format!("Unexpected argument {}. Comment `plumb help` for usage.", echo(word))),
        None => Ok(Command { verb, workspace }),
    }
}

/// The words after the verb. A command takes those it understands; any that remain are an error.
#[derive(Default)]
struct Arguments<'a> {
    values: Vec<&'a str>,
    flags: Vec<String>,
    workspaces: Vec<String>,
}

impl<'a> Arguments<'a> {
    fn parse(mut words: impl Iterator<Item = &'a str>) -> Self {
        let mut arguments = Self::default();
        while let Some(word) = words.next() {
            // Phones replace two hyphens with an em dash or an en dash.
            let flag =
                word.strip_prefix(['—', '–']).map_or_else(|| word.to_owned(), |rest| format!("--{rest}"));
            if flag == "-w" || flag == "--workspace" {
                arguments.workspaces.push(words.next().unwrap_or_default().to_owned());
            } else if let Some(name) = flag.strip_prefix("--workspace=") {
                arguments.workspaces.push(name.to_owned());
            } else if flag.starts_with('-') {
                arguments.flags.push(flag);
            } else {
                arguments.values.push(word);
            }
        }
        arguments
    }

    fn next_value(&mut self) -> Option<&'a str> {
        (!self.values.is_empty()).then(|| self.values.remove(0))
    }

    fn commit_sha(&mut self) -> Result<Option<String>, String> {
        let Some(sha) = self.next_value() else { return Ok(None) };
        if is_commit_id(sha) {
            return Ok(Some(sha.to_ascii_lowercase()));
        }
        Err(format!("{} is not a full commit SHA. To plan one workspace, use `-w NAME`.", echo(sha)))
    }

    fn allow_destroy(&mut self) -> bool {
        let count = self.flags.len();
        self.flags.retain(|flag| flag != "--allow-destroy");
        self.flags.len() < count
    }

    fn code(&mut self, verb: &str) -> Result<String, String> {
        self.next_value()
            .filter(|code| {
                code.len() <= CODE_CHARS_MAX && code.bytes().all(|byte| byte.is_ascii_alphanumeric())
            })
            .map(str::to_ascii_lowercase)
            .ok_or_else(|| {
                format!("Use `plumb {verb} CODE`, with the code of letters and digits from Plumbline.")
            })
    }

    fn workspace(&mut self) -> Result<Option<String>, String> {
        let Some(name) = self.workspaces.pop() else { return Ok(None) };
        if !self.workspaces.is_empty() {
            return Err("Use `-w` only once. Post a separate comment for each workspace.".to_owned());
        }
        let is_name = name.len() <= WORKSPACE_CHARS_MAX
            && name.starts_with(|first: char| first.is_ascii_alphanumeric())
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_./-".contains(&byte));
        if is_name { Ok(Some(name)) } else { Err("`-w` needs a workspace name or ID.".to_owned()) }
    }

    fn first_unused(&self) -> Option<&str> {
        let flag = self.flags.first().map(String::as_str);
        flag.or(self.values.first().copied()).or((!self.workspaces.is_empty()).then_some("-w"))
    }
}

/// Replies are stored, and Postgres rejects a NUL, so only printable ASCII is repeated.
fn echo(word: &str) -> String {
    let printable = |c: char| if c.is_ascii_graphic() && c != '`' { c } else { '?' };
    format!("`{}`", word.chars().take(ECHO_CHARS_MAX).map(printable).collect::<String>())
}
