//! Adds subcommands to a released enum, which cannot get variants or fields.

use clap::{ArgMatches, Command, Error, FromArgMatches, Subcommand};

/// The subcommands of both enums. A subcommand of `A` replaces that of `R` with the same name, and inherits its
/// description and position.
pub(super) enum Extended<R, A> {
    Released(R),
    Added(A),
}

impl<R: Subcommand, A: Subcommand> FromArgMatches for Extended<R, A> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, Error> {
        if matches.subcommand_name().is_some_and(A::has_subcommand) {
            A::from_arg_matches(matches).map(Self::Added)
        } else {
            R::from_arg_matches(matches).map(Self::Released)
        }
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl<R: Subcommand, A: Subcommand> Subcommand for Extended<R, A> {
    fn augment_subcommands(parent: Command) -> Command {
        let mut parent = R::augment_subcommands(parent);
        let mut additions = A::augment_subcommands(Command::default());
        for added in additions.get_subcommands_mut().map(std::mem::take) {
            let name = added.get_name().to_owned();
            parent = if R::has_subcommand(&name) {
                parent.mut_subcommand(name, |released| {
                    let about = released.get_about().cloned().unwrap_or_default();
                    added.about(about).display_order(released.get_display_order())
                })
            } else {
                parent.subcommand(added.display_order(None::<usize>))
            };
        }
        parent
    }

    fn augment_subcommands_for_update(parent: Command) -> Command {
        Self::augment_subcommands(parent)
    }

    fn has_subcommand(name: &str) -> bool {
        R::has_subcommand(name) || A::has_subcommand(name)
    }
}
