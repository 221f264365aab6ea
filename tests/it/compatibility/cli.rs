//! Every released command, alias, flag and positional argument is still accepted, and none has become required.

use clap::{Arg, ArgAction, Command};

use super::surface::Surface;

#[test]
fn plumb_keeps_every_released_command_and_flag() {
    surface("plumb", plumbline_cli::command())
        .assert_keeps_last_release("plumb.txt", "plumb run apply --secret-var");
}

#[test]
fn the_emulator_keeps_every_released_command_and_flag() {
    let current = surface("plumbline-emulator", plumbline_emulator::command());
    current.assert_keeps_last_release("plumbline-emulator.txt", "plumbline-emulator up --port");
}

fn surface(program: &str, mut command: Command) -> Surface {
    command.build();
    let mut surface = Surface::default();
    read_command(&mut surface, program, &command);
    surface
}

/// A renamed flag or command keeps its released name as an alias, so each alias is a subject too.
fn read_command(surface: &mut Surface, path: &str, command: &Command) {
    surface.facts(path).extend(command.get_all_aliases().map(|alias| format!("alias={alias}")));
    let is_inherited = |arg: &Arg| arg.get_help_heading() == Some("Global options") && path.contains(' ');
    for arg in command.get_arguments().filter(|arg| arg.get_long() != Some("help") && !is_inherited(arg)) {
        let position = || format!("#{}", arg.get_index().unwrap_or_default());
        let name = arg.get_long().map_or_else(position, |long| format!("--{long}"));
        if arg.is_required_set() && !command.is_subcommand_negates_reqs_set() {
            surface.add(path, format!("requires={name}"));
        }
        for name in aliases(arg).chain([name]) {
            surface.facts(&format!("{path} {name}")).extend(facts(arg));
        }
    }
    for subcommand in command.get_subcommands().filter(|subcommand| subcommand.get_name() != "help") {
        for name in subcommand.get_all_aliases().chain([subcommand.get_name()]) {
            read_command(surface, &format!("{path} {name}"), subcommand);
        }
    }
}

fn aliases(arg: &Arg) -> impl Iterator<Item = String> {
    arg.get_all_aliases().into_iter().flatten().map(|alias| format!("--{alias}"))
}

fn facts(arg: &Arg) -> Vec<String> {
    let mut facts = Vec::from_iter(aliases(arg));
    facts.extend(arg.get_short().map(|short| format!("-{short}")));
    facts.extend(arg.get_env().map(|name| format!("env={}", name.display())));
    facts.extend(matches!(arg.get_action(), ArgAction::Append).then(|| "repeats".into()));
    facts.extend(arg.is_global_set().then(|| "global".into()));
    // A flag whose optional value needs `=` still works as a switch.
    let is_optional =
        arg.is_require_equals_set() && arg.get_num_args().is_some_and(|count| count.min_values() == 0);
    if !arg.get_action().takes_values() || is_optional {
        facts.push("switch".into());
    } else {
        facts.push("value".into());
        for value in arg.get_possible_values() {
            facts.extend([format!("={}", value.get_name()), "requires=listed-value".into()]);
        }
    }
    facts
}
