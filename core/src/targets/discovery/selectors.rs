//! The deployments of a directory whose state an environment variable or the Terraform workspace selects. Pure.

use std::collections::{BTreeMap, BTreeSet};

use super::directories::Directories;
use super::environments::{self, words};
use super::pipelines;
use super::tree::{Tree, split};
use super::var_files::{COMMON_WORDS, Deployment, SAMPLE_WORDS, has_word, is_automatic};
use crate::formats::configurations::Requirements;
use crate::formats::terragrunt::Expectations;
use crate::formats::variables::environment::check_name;
use crate::targets::workspaces::variants::VARIABLES_MAX;
use crate::targets::workspaces::variants::check_value;

/// The name under which a request lists Terraform workspaces.
pub(super) const WORKSPACE: &str = "TF_WORKSPACE";
/// Values of one variable. With more, it is unlikely to name the environment.
pub(super) const VALUES_MAX: usize = 32;

/// The values of each environment variable.
pub(super) type Selectors = BTreeMap<String, BTreeSet<String>>;

/// The variables that may select an environment, with their values. Those of the request come first.
pub(super) fn of_units(
    tree: &Tree,
    names: &BTreeSet<&String>,
    expected: &Expectations,
    given: &Selectors,
) -> Vec<(String, BTreeSet<String>)> {
    let is_environment = |word: &&str| environments::find([*word]).is_some();
    let segments = tree.paths.iter().filter(|_| !names.is_empty()).flat_map(|path| path.split(['/', '.']));
    let mut in_paths =
        BTreeSet::from_iter(segments.flat_map(|segment| segment.split(['-', '_']).chain([segment])));
    in_paths.retain(is_environment);
    let found = names.iter().filter(|name| !given.contains_key(**name)).filter_map(|name| {
        let selects_file = |value: &&&str| {
            expected.reads(name, value).iter().any(|read| match read.known() {
                Some(path) => tree.paths.contains(path),
                None => tree
                    .paths
                    .iter()
                    .any(|path| read.matches(path) && path.split(['/', '.']).any(|part| part == **value)),
            })
        };
        let mut values = expected.values(name);
        values.extend(pipelines::values(tree, name));
        values.extend(in_paths.iter().filter(selects_file).map(|value| (*value).to_owned()));
        values.extend(file_names(tree, expected, name));
        values.retain(|value| check_value(value).is_ok());
        let names_environment = values.iter().any(|value| is_environment(&value.as_str()));
        (names_environment && (2..=VALUES_MAX).contains(&values.len())).then(|| ((*name).clone(), values))
    });
    // `prod` is a better name for an environment than `acme-prod-states`.
    let mut found = Vec::from_iter(found);
    found.sort_by_key(|(_, values)| values.iter().map(String::len).min());
    given
        .clone()
        .into_iter()
        .chain(found)
        .filter(|(name, _)| check_name(name).is_ok())
        .take(VARIABLES_MAX)
        .collect()
}

/// The values for which a unit reads an existing file, where nothing else in its path is computed.
fn file_names(tree: &Tree, expected: &Expectations, name: &str) -> Vec<String> {
    // No path of the repository has an empty segment, so this marks the place of the value.
    const MARK: &str = "/?//";
    let reads = expected.reads(name, MARK);
    let found = reads.iter().filter_map(|read| read.known()?.split_once(MARK)).flat_map(|(before, after)| {
        let below = tree.paths.range(before.to_owned()..).map_while(move |path| path.strip_prefix(before));
        below.filter_map(move |rest| rest.strip_suffix(after))
    });
    let is_environment = |value: &&str| {
        !["root", "terragrunt"].contains(value)
            && !has_word(value, &COMMON_WORDS)
            && !has_word(value, &SAMPLE_WORDS)
    };
    found.filter(is_environment).map(str::to_owned).collect()
}

/// Splits the roots whose files do not tell their deployments apart.
pub(super) fn split_roots<'t>(
    tree: &Tree,
    directories: &Directories<'t>,
    roots: &BTreeSet<&'t str>,
    given: &Selectors,
    deployments: &mut BTreeMap<&'t str, Vec<Deployment>>,
) {
    for root in roots {
        let base = deployments.get(root).and_then(|all| all.first()).cloned().unwrap_or_default();
        let directory = &directories.all[root];
        let is_named = directory
            .module
            .backend
            .as_ref()
            .is_some_and(|backend| backend.settings.contains_key("workspaces.name"));
        let mut found = Vec::new();
        if let Some(variants) = directories.units.variants.get(root) {
            found.extend(variants.iter().map(|(variant, unit)| Deployment {
                is_default: unit.is_default,
                variant: variant.clone(),
                ..base.split(variant.variables.values().flat_map(|value| words(value)).collect())
            }));
        } else if base.label.is_empty() && !is_named && directories.uses_workspace_name(root) {
            let names = given.get(WORKSPACE).cloned().unwrap_or_else(|| {
                let mut names = workspace_names(tree, directories, root);
                names.retain(|name| check_value(name).is_ok());
                if (2..=VALUES_MAX).contains(&names.len()) { names } else { BTreeSet::new() }
            });
            let names = environments::suiting(root, Vec::from_iter(names), |name| words(name));
            found.extend(
                names
                    .iter()
                    .map(|name| Deployment { workspace: Some(name.clone()), ..base.split(words(name)) }),
            );
        }
        if !found.is_empty() {
            deployments.insert(root, found);
        }
    }
}

fn workspace_names(tree: &Tree, directories: &Directories<'_>, root: &str) -> BTreeSet<String> {
    let below = tree.contents.range(root.to_owned()..).take_while(|(path, _)| path.starts_with(root));
    let own = below.filter(|(path, _)| {
        split(path).0 == root
            && (directories.all[root].files.contains(&path.as_str()) || is_automatic(path, directories))
    });
    Requirements::workspace_names(&Vec::from_iter(
        own.filter_map(|(path, bytes)| Some((split(path).1, bytes.as_deref().ok()?))),
    ))
}
