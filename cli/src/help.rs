//! The top-level help, with commands grouped by task. The descriptions come from the commands' own definitions.

use clap::{Command, CommandFactory as _};

use crate::args::Args;

/// Each heading and its commands, in display order.
const GROUPS: [(&str, &[&str]); 9] = [
    ("Get started", &["login", "logout", "whoami", "doctor", "accept-invite", "migrate", "completions"]),
    (
        "Workspaces and runs",
        &["status", "workspace", "run", "approve", "reject", "schedule", "var", "variable-set"],
    ),
    ("Git", &["repo", "forge", "module", "changelog"]),
    ("State", &["state", "resource", "lock", "tf", "backend-config"]),
    ("Drift and inventory", &["drift", "inventory"]),
    ("Policies and approvals", &["policy", "waiver", "baseline", "approval-rule", "auto-apply"]),
    ("Service catalog", &["catalog", "instance", "fleet"]),
    ("Credentials", &["account", "cluster", "git-credential", "api-key", "ci-trust", "password", "session"]),
    (
        "Administration",
        &[
            "business-unit",
            "user",
            "team",
            "grant",
            "access",
            "integration",
            "config",
            "audit",
            "tasks",
            "admin",
        ],
    ),
];

/// The command line's definition with the grouped help.
pub(crate) fn command() -> Command {
    let root = Args::command();
    let (header, literal) = (root.get_styles().get_header(), root.get_styles().get_literal());
    let width = root.get_subcommands().map(|command| command.get_name().len()).max().unwrap_or(0);
    let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (heading, names) in GROUPS {
        template += &format!("\n{header}{heading}:{header:#}\n");
        for command in names.iter().map(|name| root.find_subcommand(name).expect("groups list only commands"))
        {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            let aliases = command.get_visible_aliases().collect::<Vec<_>>().join(", ");
            let aliases = if aliases.is_empty() { aliases } else { format!(" [alias: {aliases}]") };
            template += &format!("  {literal}{:width$}{literal:#}  {about}{aliases}\n", command.get_name());
        }
    }
    template += &format!("\n{header}Global options:{header:#}\n{{options}}{{after-help}}");
    root.help_template(template)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_visible_command_is_in_exactly_one_group() {
        let help = command().render_help().to_string();
        for command in Args::command().get_subcommands().filter(|command| !command.is_hide_set()) {
            let name = command.get_name();
            let listed = GROUPS.iter().flat_map(|(_, names)| *names).filter(|listed| **listed == name);
            assert_eq!(listed.count(), 1, "{name}");
            let about = command.get_about().expect("a description").to_string();
            let is_its_line = |line: &str| line.starts_with(&format!("  {name} ")) && line.contains(&about);
            assert!(help.lines().any(is_its_line), "{name}: {help}");
        }
    }

    #[test]
    fn every_command_and_argument_has_help() {
        let mut commands = vec![Args::command()];
        while let Some(command) = commands.pop() {
            assert!(command.get_about().is_some(), "{command}");
            for argument in command.get_arguments() {
                assert!(argument.get_help().is_some(), "{command}: {}", argument.get_id());
            }
            commands.extend(command.get_subcommands().cloned());
        }
    }
}
