//! The spellings that every command accepts: synonyms of its verb, and a workspace as an argument or as `-w`.

use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, ArgMatches, Command, Error};
use plumbline_core::formats::text::is_misspelling;

/// Each verb and its synonyms. No command is named by a synonym.
const VERBS: [(&str, &[&str]); 5] = [
    ("list", &["ls"]),
    ("show", &["get", "view"]),
    ("create", &["add"]),
    ("update", &["edit"]),
    ("delete", &["remove", "end"]),
];
const WORKSPACE: &str = "workspace";

/// Parses a command line, including the program's name. If it has the workspace in the form that the command does not
/// declare, it is parsed again with that form.
pub fn parse(definition: impl Fn() -> Command, words: &[OsString]) -> Result<ArgMatches, Error> {
    parse_either_form(&definition, words).map_err(|error| limit_suggestions(error, &definition()))
}

/// Clap suggests any similar name, which can mean something else: `rollback` for `rm-lock`. Only the correction of a
/// typo or the completion of a prefix is kept, and a top-level command comes first.
fn limit_suggestions(mut error: Error, root: &Command) -> Error {
    let (given, suggested) = match error.kind() {
        ErrorKind::InvalidSubcommand => (ContextKind::InvalidSubcommand, ContextKind::SuggestedSubcommand),
        ErrorKind::UnknownArgument => (ContextKind::InvalidArg, ContextKind::SuggestedArg),
        _ => return error,
    };
    let given = error.get(given).map(ToString::to_string).unwrap_or_default();
    let mut names = match error.remove(suggested) {
        Some(ContextValue::String(name)) => vec![name],
        Some(ContextValue::Strings(names)) => names,
        _ => return error,
    };
    names.retain(|name| name.starts_with(&given) || is_misspelling(&given, name));
    if root.find_subcommand(&given).is_some() {
        names = vec![format!("{root} {given}")];
    }
    if !names.is_empty() {
        error.insert(suggested, ContextValue::Strings(names));
    } else if error.kind() == ErrorKind::UnknownArgument {
        // The usage line has the suggested flag too.
        error.remove(ContextKind::Usage);
    }
    error
}

fn parse_either_form(definition: impl Fn() -> Command, words: &[OsString]) -> Result<ArgMatches, Error> {
    let error = match definition().try_get_matches_from(words) {
        Err(error) if error.kind() == ErrorKind::UnknownArgument => error,
        result => return result,
    };
    let unexpected = error.get(ContextKind::InvalidArg).map(ToString::to_string).unwrap_or_default();
    match unexpected.as_str() {
        "-w" | "--workspace" => workspace_as_option(definition()).try_get_matches_from(words),
        flag if flag.starts_with('-') => Err(error),
        _ => workspace_as_positional(definition()).try_get_matches_from(words),
    }
}

/// Adds the synonyms of each verb, and `-w` to each `--workspace`.
pub(super) fn add_aliases(mut command: Command) -> Command {
    let verb = VERBS
        .into_iter()
        .find(|(verb, _)| command.get_all_aliases().chain([command.get_name()]).any(|name| name == *verb));
    for synonym in verb.into_iter().flat_map(|(_, synonyms)| synonyms.iter().copied()) {
        if !command.get_all_aliases().any(|alias| alias == synonym) {
            command = command.alias(synonym);
        }
    }
    command
        .mut_args(|arg| if arg.get_long() == Some(WORKSPACE) { arg.short('w') } else { arg })
        .mut_subcommands(add_aliases)
}

fn workspace_as_option(command: Command) -> Command {
    command
        .mut_args(|arg| if is_positional_workspace(&arg) { arg.long(WORKSPACE).short('w') } else { arg })
        .mut_subcommands(workspace_as_option)
}

/// Only in commands without positionals, where the word can mean nothing else.
fn workspace_as_positional(command: Command) -> Command {
    let is_free = command.get_positionals().next().is_none();
    let convert = |arg: Arg| arg.long(None::<&'static str>).short(None::<char>);
    command
        .mut_args(|arg| if is_free && arg.get_id() == WORKSPACE { convert(arg) } else { arg })
        .mut_subcommands(workspace_as_positional)
}

fn is_positional_workspace(arg: &Arg) -> bool {
    arg.is_positional() && matches!(arg.get_id().as_str(), WORKSPACE | "workspaces")
}

#[cfg(test)]
mod tests {
    use clap::FromArgMatches as _;

    use super::*;
    use crate::tree::{Plumb, command};

    fn parsed(line: &str) -> Result<ArgMatches, Error> {
        parse(command, &Vec::from_iter(format!("plumb {line}").split(' ').map(OsString::from)))
    }

    #[test]
    fn the_tree_is_valid_with_each_form_of_the_workspace() {
        command().debug_assert();
        workspace_as_option(command()).debug_assert();
        workspace_as_positional(command()).debug_assert();
    }

    #[test]
    fn in_every_group_a_synonym_means_its_verb() {
        let root = command();
        let mut groups = vec![&root];
        while let Some(group) = groups.pop() {
            for (verb, synonyms) in VERBS {
                let expected = group.find_subcommand(verb).map(Command::get_name);
                for synonym in synonyms {
                    let found = group.find_subcommand(synonym).map(Command::get_name);
                    assert_eq!(found, expected, "{group} {synonym}");
                }
            }
            groups.extend(group.get_subcommands());
        }
    }

    #[test]
    fn a_workspace_is_a_positional_or_an_option() {
        for line in [
            "state versions web",
            "state versions -w web",
            "state versions --workspace=web",
            "state push saved.tfstate -w web",
            "schedule ls web",
            "resource list web -s vpc",
            "resource list -w web",
            "lock web --reason x",
            "lock -w web --reason x",
            "state --json show-lock web",
            "state force-unlock -w web",
            "output -w web url",
            "run list web --status failed",
            "run list -w web",
            "run apply -w web",
            "var list web",
            "plan -w web",
            "tf -w web -- plan",
        ] {
            let matches = parsed(line).unwrap_or_else(|error| panic!("{line}: {error}"));
            let mut leaf = &matches;
            while let Some((_, below)) = leaf.subcommand() {
                leaf = below;
            }
            assert_eq!(leaf.get_one::<String>(WORKSPACE).unwrap(), "web", "{line}");
            assert!(Plumb::from_arg_matches(&matches).is_ok(), "{line}");
        }
    }

    #[test]
    fn no_suggestion_means_something_else() {
        for (line, other) in [
            ("state rm web", "lock"),
            ("state rm-lock web", "rollback"),
            ("user revoke ann", "remove"),
            ("workspace unlock web", "unblock"),
            ("auto-apply update night --allow x", "--all-workspaces"),
        ] {
            let error = parsed(line).unwrap_err().to_string();
            assert!(!error.contains(other), "{error}");
        }
    }

    #[test]
    fn a_typo_a_prefix_and_a_misplaced_command_get_a_suggestion() {
        for (line, meant) in [
            ("state verisons web", "'versions'"),
            ("state force web", "'force-unlock'"),
            ("lock web --reasn x", "'--reason'"),
            ("workspace unlock web", "'plumb unlock'"),
        ] {
            let error = parsed(line).unwrap_err().to_string();
            assert!(error.contains(meant), "{error}");
        }
    }

    #[test]
    fn a_second_or_missing_workspace_is_a_usage_error() {
        for line in
            ["apply web -w db", "run list web -w db", "var delete size web", "run apply", "whoami -w web"]
        {
            assert_eq!(parsed(line).unwrap_err().exit_code(), 2, "{line}");
        }
    }
}
