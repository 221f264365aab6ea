//! No command is forgotten.

use std::collections::BTreeSet;

use super::rows;

/// The words of every command that has none below it.
fn leaves(command: &clap::Command, before: &str, into: &mut BTreeSet<String>) {
    for below in command.get_subcommands().filter(|below| below.get_name() != "help") {
        let words = format!("{before} {}", below.get_name());
        if below.has_subcommands() {
            leaves(below, &words, into);
        } else {
            into.insert(words.trim().to_owned());
        }
    }
}

#[test]
fn no_command_is_without_its_row() {
    let mut all = BTreeSet::new();
    let plumb = plumbline_cli::command();
    leaves(&plumb, "", &mut all);
    // They need no server, and have tests of their own.
    assert!(all.remove("completions") && all.remove("catalog validate") && all.len() > 40, "{all:?}");
    // They speak the state's own protocol: `tests/it/tf` and `tests/it/emulator/adoption.rs` run them against the real server.
    for own in ["tf", "backend-config", "state push", "workspace adopt"] {
        assert!(all.remove(own), "{own}");
    }
    // `tests/it/emulator/adoption/migration.rs` covers it.
    assert!(all.remove("migrate hcp"));
    // `tests/it/emulator/estates/exports.rs` covers it.
    assert!(all.remove("state export"));
    // `tests/it/emulator/estates/prices.rs` covers them.
    all.retain(|words| !words.starts_with("prices "));
    // `tests/it/emulator/estates/rehearsals.rs` covers them.
    all.retain(|words| !words.starts_with("upgrade "));
    // `tests/it/cli/doctor.rs` covers it.
    assert!(all.remove("doctor"));
    // They read a checkout or a file, or combine several responses, and have their own tests.
    all.retain(|words| !["init", "plan", "apply", "integration list", "gate list"].contains(&words.as_str()));
    all.retain(|words| !words.starts_with("setup ") && words != "workspace verdict");
    // They print one item of a list: `tests/it/cli/rules.rs` covers them.
    all.retain(|words| !words.ends_with("rule show"));
    for row in rows() {
        // A row can use an alias.
        let path = row.0.split(' ').scan(&plumb, |command, word| {
            *command = command.find_subcommand(word)?;
            Some(command.get_name().to_owned())
        });
        all.remove(&Vec::from_iter(path).join(" "));
    }
    assert!(all.is_empty(), "commands without a row: {all:?}");
}
