//! The top-level help: it describes the daily commands, and names the others by task. `plumb help admin` has the rest.

use clap::Command;

const DAILY: [&str; 10] =
    ["login", "init", "status", "plan", "apply", "approve", "logs", "run", "workspace", "var"];

/// Each heading and its commands, in display order.
const GROUPS: [(&str, &[&str]); 8] = [
    ("Runs", &["reject", "destroy", "lock", "unlock", "schedule", "variable-set"]),
    ("Resources", &["output", "resource", "drift", "inventory"]),
    ("State", &["state", "tf", "backend-config"]),
    ("Rules", &["rule", "gate", "policy", "approval-rule", "auto-apply", "exception"]),
    ("Code", &["repo", "git-host", "module", "upgrade"]),
    ("Services", &["catalog", "instance"]),
    ("Access", &["access", "user", "team", "api-key", "audit"]),
    ("You", &["whoami", "logout", "password", "session", "accept-invite", "doctor", "completions"]),
];

/// The commands that the help of `plumb admin` describes.
const ADMINISTRATION: [(&str, &[&str]); 2] = [
    (
        "Commands for business unit admins",
        &[
            "account",
            "cluster",
            "git-credential",
            "ci-trust",
            "integration",
            "pool",
            "business-unit",
            "setup",
            "migrate",
            "changelog",
        ],
    ),
    ("Other commands for installation operators", &["config", "tasks", "fleet", "prices"]),
];

const FOOTER: &str = "\
Run `plumb help COMMAND` for a command's subcommands, options and examples.
Run `plumb help admin` for credentials, notifications, freezes and server settings.
Exit codes: 0 success, 1 failure, 2 usage error, 3 run awaiting approval,
4 changes found, 130 interrupted.";

/// Replaces the list of all commands. Completions and suggestions still have them.
pub(crate) fn summarize(root: Command) -> Command {
    let (header, literal) = (root.get_styles().get_header(), root.get_styles().get_literal());
    let describe = |heading: &str, names: &[&str], width: usize| {
        let line = |name: &&str| {
            let about = root.find_subcommand(name).and_then(Command::get_about).expect("a described command");
            format!("  {literal}{name:width$}{literal:#}  {about}\n")
        };
        format!("{header}{heading}:{header:#}\n{}", String::from_iter(names.iter().map(line)))
    };
    let admin = ADMINISTRATION.map(|(heading, names)| describe(heading, names, 14)).join("\n");
    let admin = format!("{admin}\nRun these as `plumb COMMAND`, without `admin`.");
    let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}\n\n");
    template += &describe("Daily commands", &DAILY, 11);
    template += &format!("\n{header}More commands:{header:#}\n");
    for (heading, names) in GROUPS {
        template += &format!("  {heading:11}  {literal}{}{literal:#}\n", names.join(", "));
    }
    template += &format!("\n{header}Global options:{header:#}\n{{options}}{{after-help}}");
    root.help_template(template)
        .after_help(FOOTER)
        .mut_subcommand("admin", |command| command.before_help(admin))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::command;

    #[test]
    fn the_help_lists_every_command_once() {
        let root = command();
        let mut all = Vec::from_iter(root.get_subcommands().map(Command::get_name));
        let mut listed = [&DAILY[..], &["admin"]].concat();
        listed.extend(GROUPS.into_iter().chain(ADMINISTRATION).flat_map(|(_, names)| names.iter().copied()));
        all.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, all);
    }

    #[test]
    fn every_command_and_argument_has_help() {
        let mut commands = vec![command()];
        while let Some(command) = commands.pop() {
            assert!(command.get_about().is_some(), "{command}");
            for argument in command.get_arguments() {
                assert!(argument.get_help().is_some(), "{command}: {}", argument.get_id());
            }
            commands.extend(command.get_subcommands().cloned());
        }
    }
}
