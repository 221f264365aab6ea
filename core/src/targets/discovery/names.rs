//! Workspace names: as short as possible, and unique.

use std::collections::{BTreeMap, BTreeSet};

use super::environments;
use super::places::is_region;
use crate::formats::text::truncate;

/// Leaves room for a number within the 255 characters of a name.
const NAME_CHARS_MAX: usize = 245;
/// Directory names that do not identify anything.
const GENERIC: [&str; 19] = [
    ".terragrunt-stack",
    "terraform",
    "tofu",
    "opentofu",
    "tf",
    "iac",
    "infra",
    "infrastructure",
    "src",
    "deploy",
    "deployment",
    "deployments",
    "env",
    "envs",
    "environment",
    "environments",
    "stacks",
    "helm",
    "charts",
];

/// The names that a deployment of a directory may get, from the shortest to the longest.
pub(super) fn choices(directory: &str, label: &[String], repository: &str) -> Vec<String> {
    let is_generic = |part: &str| part.is_empty() || GENERIC.contains(&part.to_ascii_lowercase().as_str());
    let mut parts: Vec<&str> = directory.split('/').filter(|part| !is_generic(part)).collect();
    // `network/prod` is `network-prod` even if there is no other `prod`.
    let is_place = |part: &&&str| {
        is_region(part)
            || (environments::words(part).len() == 1
                && environments::find([**part]).is_some_and(|it| !it.is_guess))
    };
    let shortest = (parts.iter().rev().take_while(is_place).count() + 1).min(parts.len()).max(1);
    parts.insert(0, repository);
    let name = |count: usize| {
        let tail = parts[parts.len() - count..].iter().copied();
        sanitize(&tail.chain(label.iter().map(String::as_str)).collect::<Vec<_>>().join("-"))
    };
    (shortest..=parts.len()).map(name).collect()
}

/// One name from each list of choices, all different and none of them taken. All names of a collision get longer, so
/// that none looks like the only one of its kind.
pub(super) fn unique(choices: &[Vec<String>], taken: &BTreeSet<String>) -> Vec<String> {
    let mut current: Vec<&[String]> = choices.iter().map(Vec::as_slice).collect();
    let mut has_changed = true;
    while std::mem::take(&mut has_changed) {
        let mut counts: BTreeMap<&String, usize> = BTreeMap::new();
        for name in current.iter().filter_map(|names| names.first()) {
            *counts.entry(name).or_default() += 1;
        }
        for names in &mut current {
            // The last choice adds the repository's name, which helps only against other repositories.
            let is_longer_needed = match names {
                [name, _] => taken.contains(name),
                [name, _, _, ..] => counts[name] > 1 || taken.contains(name),
                [] | [_] => false,
            };
            if is_longer_needed {
                *names = &names[1..];
                has_changed = true;
            }
        }
    }
    let mut used = taken.clone();
    let numbered = |names: &[String]| {
        let base = names.first().cloned().unwrap_or_default();
        let (mut name, mut number) = (base.clone(), 1);
        while !used.insert(name.clone()) {
            number += 1;
            name = format!("{base}-{number}");
        }
        name
    };
    current.into_iter().map(numbered).collect()
}

/// Starts all names with the repository's if another repository has one of them.
pub(super) fn add_prefix<'a>(
    repository: &str,
    names: Vec<&mut String>,
    foreign: impl Iterator<Item = &'a String>,
) {
    let foreign = BTreeSet::from_iter(foreign);
    if names.iter().any(|name| foreign.contains(&**name)) {
        let prefix = sanitize(repository) + "-";
        for name in names.into_iter().filter(|name| !format!("{name}-").starts_with(&prefix)) {
            *name = sanitize(&format!("{prefix}{name}"));
        }
    }
}

/// The environment that a file or a Terraform workspace is named after.
pub fn environment_named(name: &str) -> Option<&'static str> {
    environments::find([name]).filter(|found| !found.is_guess).map(|found| found.name)
}

/// Replaces `_` and the characters that a name cannot have with dashes.
pub(super) fn sanitize(text: &str) -> String {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '.').filter(|word| !word.is_empty());
    let name = truncate(&words.collect::<Vec<_>>().join("-"), NAME_CHARS_MAX);
    let name = name.trim_matches(['-', '.']);
    if name.is_empty() { "root".into() } else { name.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::{add_prefix, choices};

    #[test]
    fn one_collision_gives_all_names_of_a_repository_its_prefix() {
        for (foreign, expected) in
            [("dev", ["site-dev", "site-staging", "site"]), ("db", ["dev", "staging", "site"])]
        {
            let mut names = ["dev", "staging", "site"].map(String::from);
            add_prefix("site", names.iter_mut().collect(), [foreign.to_owned()].iter());
            assert_eq!(names, expected);
        }
    }

    #[test]
    fn the_directory_of_generated_units_is_not_part_of_a_name() {
        assert_eq!(choices("prod/.terragrunt-stack/net", &[], "site"), ["net", "prod-net", "site-prod-net"]);
    }
}
