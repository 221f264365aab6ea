//! Parses the commands that users post as comments.

use super::model::{Command, Verb};
use crate::formats::repositories::is_commit_id;

/// The reply to `plumb help`, as plain text.
pub(super) const HELP: &str = "Put a command in the first line of a new comment. \
    `plumb plan` plans the affected workspaces: add the full commit SHA for a fork, or `--allow-destroy` if \
    the change is meant to destroy resources. `plumb approve CODE` approves the plans shown here, and \
    `plumb apply CODE` applies them in workspaces that apply before merging. `plumb cancel` cancels \
    unfinished runs, and `plumb unlock` releases held workspaces. Add `-w NAME`, `-p NAME` or `-d DIR` to select \
    workspaces. To link your account first, run `plumb forge link HOST LOGIN` in a terminal and post \
    `plumb link CODE` here.";

const CODE_CHARS_MAX: usize = 64;
const WORKSPACE_CHARS_MAX: usize = 255;
const DIRECTORY_BYTES_MAX: usize = 1024;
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

/// Whether a line after the first is a command too.
pub(super) fn has_more(comment: &str) -> bool {
    comment.lines().skip(1).any(|line| matches!(parse(line), Some(Ok(_))))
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
    let mut command = Command { verb, workspace: None, directory: None, terraform_workspace: None };
    match command.verb {
        Verb::Link { .. } | Verb::Help => {}
        Verb::Plan { .. } | Verb::Approve { .. } | Verb::Apply { .. } | Verb::Cancel | Verb::Unlock => {
            command.directory = arguments.directory()?;
            command.workspace = arguments.name("-p")?;
            match arguments.name("-w")? {
                Some(_) if command.workspace.is_some() => return Err("Use either `-p` or `-w`.".to_owned()),
                Some(name) if command.directory.is_some() => command.terraform_workspace = Some(name),
                Some(name) => command.workspace = Some(name),
                None => {}
            }
        }
    }
    match arguments.first_unused() {
        Some(word) => Err(format!("Unexpected argument {}. Comment `plumb help` for usage.", echo(word))),
        None => Ok(command),
    }
}

/// The short and long names of the options that take a value.
const OPTIONS: [(&str, &str); 3] = [("-w", "--workspace"), ("-p", "--project"), ("-d", "--dir")];

/// The words after the verb. A command takes those it understands; any that remain are an error.
#[derive(Default)]
struct Arguments<'a> {
    values: Vec<&'a str>,
    flags: Vec<String>,
    /// Short names and values.
    options: Vec<(&'static str, String)>,
}

impl<'a> Arguments<'a> {
    fn parse(mut words: impl Iterator<Item = &'a str>) -> Self {
        let mut arguments = Self::default();
        while let Some(word) = words.next() {
            // Phones replace two hyphens with an em dash or an en dash.
            let flag =
                word.strip_prefix(['—', '–']).map_or_else(|| word.to_owned(), |rest| format!("--{rest}"));
            let (name, value) =
                flag.split_once('=').map_or((&*flag, None), |(name, value)| (name, Some(value)));
            if let Some((short, _)) =
                OPTIONS.into_iter().find(|(short, long)| name == *short || name == *long)
            {
                let value = value.unwrap_or_else(|| words.next().unwrap_or_default());
                arguments.options.push((short, value.to_owned()));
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
        Err(format!(
            "{} is not a full commit SHA. To plan one workspace, use `-w NAME` or `-d DIR`.",
            echo(sha)
        ))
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

    fn option(&mut self, short: &str) -> Result<Option<String>, String> {
        let Some(at) = self.options.iter().position(|(name, _)| *name == short) else { return Ok(None) };
        let (_, value) = self.options.remove(at);
        if self.options.iter().any(|(name, _)| *name == short) {
            return Err(format!("Use `{short}` only once. Post a separate comment for each value."));
        }
        Ok(Some(value))
    }

    fn name(&mut self, short: &str) -> Result<Option<String>, String> {
        let Some(name) = self.option(short)? else { return Ok(None) };
        let is_name = name.len() <= WORKSPACE_CHARS_MAX
            && name.starts_with(|first: char| first.is_ascii_alphanumeric())
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_./-".contains(&byte));
        if is_name { Ok(Some(name)) } else { Err(format!("`{short}` needs a workspace name or ID.")) }
    }

    fn directory(&mut self) -> Result<Option<String>, String> {
        let Some(path) = self.option("-d")? else { return Ok(None) };
        let parts = Vec::from_iter(path.split('/').filter(|part| !matches!(*part, "" | ".")));
        let is_path = (1..=DIRECTORY_BYTES_MAX).contains(&path.len())
            && !path.starts_with(['-', '/'])
            && !path.contains(|c: char| c.is_control() || c == '*')
            && !parts.contains(&"..");
        if !is_path {
            return Err(
                "`-d` needs a directory relative to the repository root, without wildcards.".to_owned()
            );
        }
        Ok(Some(if parts.is_empty() { ".".to_owned() } else { parts.join("/") }))
    }

    fn first_unused(&self) -> Option<&str> {
        let flag = self.flags.first().map(String::as_str);
        flag.or(self.values.first().copied()).or(self.options.first().map(|(short, _)| *short))
    }
}

/// Replies are stored, and Postgres rejects a NUL, so only printable ASCII is repeated.
fn echo(word: &str) -> String {
    let printable = |c: char| if c.is_ascii_graphic() && c != '`' { c } else { '?' };
    format!("`{}`", word.chars().take(ECHO_CHARS_MAX).map(printable).collect::<String>())
}
