//! Which var files belong to a stack.

use std::path::{Path, PathBuf};

use plumbline_core::formats::configurations::{is_automatic_var_file, is_backend_file, is_var_file};
use plumbline_core::targets::discovery::environment_named;

use super::stacks::Stack;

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
    others.retain(|file| is_var_file(file) && !is_automatic_var_file(file) && !is_backend_file(file));
    let environment =
        stack.candidate["environment"].as_str().filter(|_| stack.candidate["environment_guessed"] != true);
    let (label, is_only) = (stack.terraform_workspace().or(environment), is_alone && others.len() == 1);
    let is_named = |file: &str| label.is_some_and(|label| is_named_after(file, label));
    others.retain(|file| {
        let is_general = file.split(['/', '.']).chain([*file]).all(|part| environment_named(part).is_none());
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

fn has_code(directory: &Path) -> bool {
    let mut names =
        std::fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.file_name());
    names.any(|name| plumbline_core::formats::configurations::is_configuration_file(&name.to_string_lossy()))
}
