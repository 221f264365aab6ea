//! Keeps `Args::command()` complete for programs that generate help or completions from it.

use clap::Command;

pub(crate) trait LaterCommands {
    /// Adds the subcommands and options that the released types cannot hold.
    fn with_later_commands(self) -> Self;
}

impl LaterCommands for Command {
    fn with_later_commands(self) -> Self {
        complete(self, &<super::Plumb as clap::CommandFactory>::command())
    }
}

fn complete(mut released: Command, whole: &Command) -> Command {
    for option in whole.get_arguments() {
        if released.get_arguments().all(|own| own.get_long() != option.get_long()) {
            released = released.arg(option);
        }
    }
    whole.get_subcommands().fold(released, |released, child| {
        match released.find_subcommand(child.get_name()) {
            Some(_) => released.mut_subcommand(child.get_name(), |own| complete(own, child)),
            None => released.subcommand(child),
        }
    })
}

#[cfg(test)]
mod tests {
    use clap::{CommandFactory as _, Parser as _};

    use crate::args::Args;

    #[test]
    fn the_released_definition_still_has_every_command() {
        Args::command().debug_assert();
        for line in ["plumb team list", "plumb workspace profiles", "plumb catalog show postgres"] {
            assert!(Args::command().try_get_matches_from(line.split(' ')).is_ok(), "{line}");
        }
        assert!(Args::try_parse_from(["plumb", "instance", "list"]).is_ok());
    }
}
