//! Every released command, alias, flag and positional argument is still accepted, and none has become required.
//!
//! The current `plumb` is read from clap. Released binaries and the emulator, whose parser is private, are read from `-h`.

use std::path::Path;

use clap::{ArgAction, Command};
use plumbline_test_support::emulator::program::programs;

use super::surface::{Surface, stdout};

#[test]
fn plumb_keeps_every_released_command_and_flag() {
    let mut command = plumbline_cli::command();
    command.build();
    let mut current = Surface::default();
    read_command(&mut current, "plumb", &command);
    let read = |binaries: &Path| from_help(binaries, "plumb");
    current.assert_keeps_releases("plumb.txt", &["plumb run apply --secret-var"], read);
}

#[test]
fn the_emulator_keeps_every_released_command_and_flag() {
    let read = |binaries: &Path| from_help(binaries, "plumbline-emulator");
    read(&programs()).assert_keeps_releases(
        "plumbline-emulator.txt",
        &["plumbline-emulator up --port"],
        read,
    );
}

/// A flag, or a positional argument named by its position: `#1`.
struct Argument {
    name: String,
    short: Option<char>,
    aliases: Vec<String>,
    env: Option<String>,
    /// `None` for a switch; empty if any value is accepted.
    values: Option<Vec<String>>,
    required: bool,
    repeats: bool,
    global: bool,
}

impl Argument {
    fn add_to(self, surface: &mut Surface, command: &str) {
        if self.required {
            surface.add(command, format!("requires={}", self.name));
        }
        let facts = surface.facts(&format!("{command} {}", self.name));
        facts.extend(self.short.map(|short| format!("-{short}")));
        facts.extend(self.aliases);
        facts.extend(self.env.map(|name| format!("env={name}")));
        facts.extend(self.repeats.then(|| "repeats".into()));
        facts.extend(self.global.then(|| "global".into()));
        facts.insert(if self.values.is_some() { "value" } else { "switch" }.into());
        for value in self.values.into_iter().flatten() {
            facts.extend([format!("={value}"), "requires=listed-value".into()]);
        }
    }
}

fn read_command(surface: &mut Surface, path: &str, command: &Command) {
    surface.facts(path).extend(command.get_all_aliases().map(|alias| format!("alias={alias}")));
    for arg in command.get_arguments() {
        let position = || format!("#{}", arg.get_index().unwrap_or_default());
        let values =
            Vec::from_iter(arg.get_possible_values().iter().map(|value| value.get_name().to_owned()));
        // A flag whose optional value needs `=` still works as a switch.
        let is_switch =
            arg.is_require_equals_set() && arg.get_num_args().is_some_and(|count| count.min_values() == 0);
        let aliases =
            Vec::from_iter(arg.get_all_aliases().into_iter().flatten().map(|alias| format!("--{alias}")));
        let argument = |name| Argument {
            name,
            short: arg.get_short(),
            aliases: aliases.clone(),
            env: arg.get_env().map(|name| name.to_string_lossy().into_owned()),
            values: (arg.get_action().takes_values() && !is_switch).then(|| values.clone()),
            // The released forms of such a command all have a subcommand.
            required: arg.is_required_set() && !command.is_subcommand_negates_reqs_set(),
            repeats: matches!(arg.get_action(), ArgAction::Append),
            global: arg.is_global_set(),
        };
        // A renamed flag or command keeps its released name as an alias.
        argument(arg.get_long().map_or_else(position, |long| format!("--{long}"))).add_to(surface, path);
        for alias in &aliases {
            argument(alias.clone()).add_to(surface, path);
        }
    }
    for subcommand in command.get_subcommands() {
        for name in subcommand.get_all_aliases().chain([subcommand.get_name()]) {
            read_command(surface, &format!("{path} {name}"), subcommand);
        }
    }
}

fn from_help(binaries: &Path, program: &str) -> Surface {
    let mut surface = Surface::default();
    let mut pending = vec![program.to_owned()];
    while let Some(path) = pending.pop() {
        let arguments: Vec<&str> = path.split(' ').skip(1).chain(["-h"]).collect();
        let help = stdout(&binaries.join(program), &arguments);
        let usage = help.lines().find(|line| line.starts_with("Usage:")).unwrap();
        let mut position = 0;
        surface.facts(&path);
        for (heading, entry) in help_entries(&help) {
            let syntax: Vec<&str> = entry.split("  ").next().unwrap().split([' ', ',']).collect();
            let aliases = [annotation(&entry, "alias"), annotation(&entry, "aliases")].concat();
            let long = syntax.iter().find(|word| word.starts_with("--")).copied();
            let global = matches!(heading, "Everywhere" | "Global options") && long != Some("--version");
            if syntax[0] == "help" || long == Some("--help") || (global && path != program) {
                continue;
            }
            if heading == "More commands" {
                let names = entry.split([' ', ',']).skip(1).filter(|name| !name.is_empty());
                pending.extend(names.map(|name| format!("{path} {name}")));
                continue;
            }
            let is_argument = entry.starts_with(['-', '<', '[']);
            // The top-level help of 0.2.0 has a heading for each group of commands.
            if heading == "Commands" || (path == program && !is_argument) {
                let subcommand = format!("{path} {}", syntax[0]);
                surface.facts(&subcommand).extend(aliases.iter().map(|alias| format!("alias={alias}")));
                pending.push(subcommand);
                continue;
            }
            // Other lists explain values or give examples.
            if !is_argument {
                continue;
            }
            position += usize::from(long.is_none());
            let takes_value = syntax.iter().any(|word| word.starts_with(['<', '[']));
            let argument = Argument {
                name: long.map_or_else(|| format!("#{position}"), str::to_owned),
                short: syntax[0].strip_prefix('-').and_then(|letter| letter.parse().ok()),
                aliases,
                env: annotation(&entry, "env").pop().map(|name| name.trim_end_matches('=').to_owned()),
                values: takes_value.then(|| annotation(&entry, "possible values")),
                required: entry.starts_with('<') || usage.split(' ').any(|word| Some(word) == long),
                repeats: syntax[0].ends_with("..."),
                global,
            };
            argument.add_to(&mut surface, &path);
        }
    }
    surface
}

/// The commands and arguments in a help text, each with its heading. Wrapped lines are joined with two spaces.
fn help_entries(help: &str) -> Vec<(&str, String)> {
    let mut entries: Vec<(&str, String)> = Vec::new();
    let mut heading = None;
    for line in help.lines().filter(|line| !line.is_empty()) {
        let text = line.trim_start();
        match (line.len() - text.len(), heading) {
            (0, _) => {
                heading = text.strip_suffix(':').filter(|name| {
                    name.split(' ').count() <= 3 && !name.contains('.') && !name.starts_with("Example")
                })
            }
            (1..=6, Some(heading)) => entries.push((heading, text.to_owned())),
            (_, Some(_)) => entries.last_mut().unwrap().1.extend(["  ", text]),
            (_, None) => {}
        }
    }
    entries
}

/// The values in `[label: a, b]`.
fn annotation(entry: &str, label: &str) -> Vec<String> {
    let entry = entry.split_whitespace().collect::<Vec<_>>().join(" ");
    let list = entry.split_once(&format!("[{label}: ")).and_then(|(_, rest)| rest.split_once(']'));
    list.map_or_else(Vec::new, |(list, _)| list.split(", ").map(str::to_owned).collect())
}
