//! The values that a stack gets from var files that are not in Git.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use plumbline_core::formats::configurations::is_automatic_var_file;
use plumbline_core::formats::variables::imports::{self, Assignment};
use plumbline_core::targets::discovery::environment_named;

use super::stacks::Stack;

/// Each variable's file and value.
pub(super) type Values = BTreeMap<String, (PathBuf, Assignment)>;

/// Whether a part of the path is this name, or another name of the same environment.
pub(super) fn is_named_after(file: &str, name: &str) -> bool {
    let environment = |word: &str| environment_named(word).filter(|_| word.chars().all(char::is_alphabetic));
    file.split(['/', '.'])
        .any(|part| part == name || environment(part).is_some_and(|one| environment(name) == Some(one)))
}

/// The var files of a stack, tracked or not, from the lowest precedence to the highest.
pub(super) fn of_stack(root: &Path, untracked: &[PathBuf], stack: &Stack, is_alone: bool) -> Vec<PathBuf> {
    let directory = root.join(&stack.path);
    let entries = std::fs::read_dir(&directory).into_iter().flatten().flatten();
    let mut automatic = Vec::from_iter(entries.filter_map(|entry| entry.file_name().into_string().ok()));
    automatic.retain(|name| is_automatic_var_file(name));
    automatic.sort_by_key(|name| (name.contains(".auto."), name.clone()));

    let is_own =
        |file: &&PathBuf| file.ancestors().skip(1).find(|parent| has_code(parent)) == Some(&directory);
    let mut others = Vec::from_iter(
        untracked.iter().filter(is_own).filter_map(|file| file.strip_prefix(&directory).ok()?.to_str()),
    );
    others.retain(|file| !is_automatic_var_file(file));
    let environment =
        stack.candidate["environment"].as_str().filter(|_| stack.candidate["environment_guessed"] != true);
    let (label, is_only) = (stack.terraform_workspace().or(environment), is_alone && others.len() == 1);
    let is_named = |file: &str| label.is_some_and(|label| is_named_after(file, label));
    others.retain(|file| {
        let is_general = environment_named(file).is_none();
        is_named(file)
            || (is_general && file.starts_with("secret"))
            || (is_only && (is_general || label.is_none()))
    });
    others.sort_by_key(|file| is_named(file));
    automatic
        .iter()
        .map(String::as_str)
        .chain(stack.var_files())
        .chain(others)
        .map(|file| directory.join(file))
        .collect()
}

/// Stored variables override every file, so a value that a tracked file overrides is left out.
pub(super) fn values(files: &[PathBuf], untracked: &[PathBuf]) -> anyhow::Result<Values> {
    let mut values = Values::new();
    for file in files.iter().skip_while(|file| !untracked.contains(file)) {
        let read = || anyhow::Ok(imports::read(&std::fs::read(file)?, file.to_str(), None)?.1);
        let found = read().with_context(|| format!("cannot read {}", file.display()))?;
        values.extend(found.into_iter().map(|one| (one.key.clone(), (file.clone(), one))));
    }
    values.retain(|_, (file, _)| untracked.contains(file));
    Ok(values)
}

fn has_code(directory: &Path) -> bool {
    let mut names =
        std::fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.file_name());
    names.any(|name| plumbline_core::formats::configurations::is_configuration_file(&name.to_string_lossy()))
}
