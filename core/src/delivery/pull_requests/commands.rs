//! Parses the commands that users post as comments.

use super::model::{Command, PlanOptions, RemovalChoice, Verb};
use crate::formats::forges::{COMMENT_VERBS, unfenced};
use crate::formats::protocol::RunCommand;
use crate::formats::repositories::is_commit_id;
use crate::formats::runs::RunOptions;
use crate::formats::text_files::trim_token;

/// The reply to `plumb help`, as plain text.
pub(super) const HELP: &str = "Put a command in the first line of a new comment. \
    `plumb plan` plans again: add the full commit SHA for a fork, `--allow-destroy` if deletions are intended, \
    `--replace ADDRESS`, or `--destroy` for a preview. `plumb approve CODE` and `plumb reject CODE` decide the plans, and \
    `plumb apply CODE` applies them before merging. `plumb reject` withdraws an approval. `plumb retry` repeats unsuccessful runs, \
    `plumb cancel` cancels unfinished ones, and `plumb unlock` releases held workspaces. For a removed stack, choose \
    `plumb destroy` or `plumb keep`. An admin gives a new one credentials with `plumb confirm --like WORKSPACE`. Select \
    workspaces with `-w NAME`, `-p NAME` or `-d DIR`, also repeated or with `*`. \
    To link your account, run `plumb git-host link HOST LOGIN` and post `plumb link CODE` here.";

const OPTIONS_MAX: usize = 50;
const CODE_CHARS_MAX: usize = 64;
const WORKSPACE_CHARS_MAX: usize = 255;
const DIRECTORY_BYTES_MAX: usize = 1024;
/// How much of the input an error repeats.
const ECHO_CHARS_MAX: usize = 40;

/// `None` if the comment is not addressed to Plumbline. An error is the reply to a malformed command.
pub(super) fn parse(comment: &str) -> Option<Result<Command, String>> {
    let mut words = first_line(comment).split_whitespace();
    (words.next()?.eq_ignore_ascii_case("plumb") || is_for_atlantis(comment)).then(|| command(words))
}

/// Whether the comment starts with Atlantis's command word. Capitalized, that word starts a sentence about Atlantis.
pub(super) fn is_for_atlantis(comment: &str) -> bool {
    first_line(comment).split_whitespace().next() == Some("atlantis")
}

fn first_line(comment: &str) -> &str {
    let line = trim_token(unfenced(comment).split(['\n', '\r']).next().unwrap_or_default());
    // A sentence that merely begins with a command in backticks is a remark about that command.
    if line.starts_with('`') && line.ends_with('`') { line.trim_matches('`') } else { line }
}

/// Whether a line after the first is a command too.
pub(super) fn has_more(comment: &str) -> bool {
    unfenced(comment).lines().skip(1).any(|line| matches!(parse(line), Some(Ok(_))))
}

fn command<'a>(mut words: impl Iterator<Item = &'a str>) -> Result<Command, String> {
    let name = words.next().ok_or("The command is missing. Comment `plumb help` to list the commands.")?;
    let verb = name.to_ascii_lowercase();
    let mut arguments = Arguments::parse(words);
    let verb = match COMMENT_VERBS.split(' ').find(|known| *known == verb).unwrap_or_default() {
        "plan" => Verb::Plan { commit_sha: arguments.commit_sha()?, options: arguments.plan_options()? },
        "approve" => Verb::Approve { code: arguments.code("approve")? },
        "apply" if arguments.values.is_empty() => Verb::Apply { code: None },
        "apply" => Verb::Apply { code: Some(arguments.code("apply")?) },
        "confirm" => Verb::Confirm {
            like: arguments.take_one("--like")?,
            environment: arguments.take_one("--environment")?,
        },
        "destroy" => Verb::Choose(RemovalChoice::Destroy),
        "keep" => Verb::Choose(RemovalChoice::Keep),
        "reject" if arguments.values.is_empty() => Verb::Reject { code: None },
        "reject" => Verb::Reject { code: Some(arguments.code("reject")?) },
        "retry" => Verb::Retry,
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
    let mut command =
        Command { verb, workspaces: Vec::new(), directories: Vec::new(), terraform_workspaces: Vec::new() };
    if arguments.options.len() > OPTIONS_MAX {
        return Err(format!(
            "A command takes at most {OPTIONS_MAX} options. Use `*` to select more workspaces."
        ));
    }
    if !matches!(command.verb, Verb::Link { .. } | Verb::Help) {
        command.directories = arguments.take("-d", directory)?;
        command.workspaces = arguments.take("-p", workspace)?;
        match arguments.take("-w", workspace)? {
            names if names.is_empty() => {}
            _ if !command.workspaces.is_empty() => return Err("Use either `-p` or `-w`.".to_owned()),
            names if command.directories.is_empty() => command.workspaces = names,
            names => command.terraform_workspaces = names,
        }
    }
    match arguments.first_unused() {
        Some(word) => Err(format!("Unexpected argument {}. Comment `plumb help` for usage.", echo(word))),
        None if !command.is_narrowed() && matches!(command.verb, Verb::Confirm { .. } | Verb::Choose(_)) => {
            Err("Name the workspaces with `-w NAME` or `-d DIR`.".to_owned())
        }
        None => Ok(command),
    }
}

/// The short and long names of the options that take a value.
const OPTIONS: [(&str, &str); 6] = [
    ("-w", "--workspace"),
    ("-p", "--project"),
    ("-d", "--dir"),
    ("-replace", "--replace"),
    ("--like", "--like"),
    ("--environment", "--environment"),
];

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

    /// Also accepts them as Terraform's arguments after `--`, as Atlantis does.
    fn plan_options(&mut self) -> Result<PlanOptions, String> {
        let mut flag =
            |names: &[&str]| self.flags.extract_if(.., |flag| names.contains(&flag.as_str())).count() > 0;
        flag(&["--"]);
        let (allow_destroy, is_destroy) = (flag(&["--allow-destroy"]), flag(&["--destroy", "-destroy"]));
        let replace = self.take("-replace", |address| {
            let mut options =
                RunOptions { replace: vec![address.replace("\\\"", "\"")], ..RunOptions::default() };
            options
                .check(RunCommand::Plan)
                .map(|()| options.replace.remove(0))
                .map_err(|_| "a resource address")
        })?;
        if is_destroy && !replace.is_empty() {
            return Err("Use either `--destroy` or `--replace`.".to_owned());
        }
        Ok(PlanOptions { allow_destroy, is_destroy, replace })
    }

    fn take_one(&mut self, option: &str) -> Result<Option<String>, String> {
        let mut values = self.take(option, |name| workspace(name).map_err(|_| "a name"))?;
        if values.len() > 1 { Err(format!("Use `{option}` once.")) } else { Ok(values.pop()) }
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

    /// The values of an option. A shell's quotes and Markdown's escape of `*` are removed.
    fn take(
        &mut self,
        short: &str,
        check: fn(&str) -> Result<String, &'static str>,
    ) -> Result<Vec<String>, String> {
        let values = self.options.extract_if(.., |(name, _)| *name == short);
        let checked = values.map(|(_, value)| check(&value.trim_matches(['\'', '"']).replace("\\*", "*")));
        checked.map(|value| value.map_err(|needed| format!("`{short}` needs {needed}."))).collect()
    }

    fn first_unused(&self) -> Option<&str> {
        let flag = self.flags.first().map(String::as_str);
        flag.or(self.values.first().copied()).or(self.options.first().map(|(short, _)| *short))
    }
}

fn workspace(name: &str) -> Result<String, &'static str> {
    let is_name = name.len() <= WORKSPACE_CHARS_MAX
        && name.starts_with(|first: char| first.is_ascii_alphanumeric() || first == '*')
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_./-*".contains(&byte));
    if is_name { Ok(name.to_owned()) } else { Err("a workspace name or ID") }
}

fn directory(path: &str) -> Result<String, &'static str> {
    let parts = Vec::from_iter(path.split('/').filter(|part| !matches!(*part, "" | ".")));
    let is_path = (1..=DIRECTORY_BYTES_MAX).contains(&path.len())
        && !path.starts_with(['-', '/'])
        && !path.contains(char::is_control)
        && !parts.contains(&"..");
    if !is_path {
        return Err("a directory relative to the repository root");
    }
    Ok(if parts.is_empty() { ".".to_owned() } else { parts.join("/") })
}

/// Replies are stored, and Postgres rejects a NUL, so only printable ASCII is repeated.
pub(super) fn echo(word: &str) -> String {
    let printable = |c: char| if c.is_ascii_graphic() && c != '`' { c } else { '?' };
    format!("`{}`", word.chars().take(ECHO_CHARS_MAX).map(printable).collect::<String>())
}
