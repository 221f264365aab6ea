//! Assigns var files to root modules and groups them into deployments, one workspace each.
//!
//! Only the names of the variables in a file are used; values may be secrets.

use std::collections::{BTreeMap, BTreeSet};

use super::SkippedEntry;
use super::directories::Directories;
use super::environments::{self, words};
use super::places::is_region;
use super::tree::{Tree, ancestors, shown, split};
use crate::formats::configurations;
use crate::targets::workspaces::variants::Variant;

/// Words of a path that mean "var files are here".
const CONTAINER_WORDS: [&str; 20] = [
    "env",
    "envs",
    "environment",
    "environments",
    "var",
    "vars",
    "variables",
    "tfvars",
    "config",
    "configs",
    "conf",
    "params",
    "parameters",
    "values",
    "inputs",
    "settings",
    "workspace",
    "workspaces",
    "stages",
    "deployments",
];
/// Words of a file that is passed in addition to a deployment's own file.
pub(super) const COMMON_WORDS: [&str; 9] =
    ["common", "global", "globals", "default", "defaults", "base", "all", "secret", "secrets"];
const TOOL_WORDS: [&str; 3] = ["terraform", "tofu", "tf"];
pub(super) const SAMPLE_WORDS: [&str; 8] =
    ["example", "examples", "sample", "samples", "template", "tests", "fixture", "fixtures"];

/// One deployment of a root module.
#[derive(Clone, Debug, Default)]
pub(super) struct Deployment {
    /// What distinguishes it from the others, such as `["prod", "eu"]`. Empty if it is the only one.
    pub label: Vec<String>,
    /// Relative to the root module, common files first.
    pub files: Vec<String>,
    pub variant: Variant,
    /// The Terraform workspace, if that distinguishes it.
    pub workspace: Option<String>,
    /// Whether its variant or its Terraform workspace distinguishes it, and its var files do not.
    pub is_split: bool,
    /// Whether a workspace that lacks the variables of its variant has the same state.
    pub is_default: bool,
}

impl Deployment {
    /// One of several deployments with the same var files.
    pub(super) fn split(&self, label: Vec<String>) -> Self {
        Self { label, is_split: true, ..self.clone() }
    }
}

/// The name of a var file without its extension; `None` for other files.
pub(super) fn stem(name: &str) -> Option<&str> {
    name.strip_suffix(".json").unwrap_or(name).strip_suffix(".tfvars")
}

/// The deployments of each root module that has var files. Unused var files are added to `skipped`.
pub(super) fn assign<'t>(
    tree: &'t Tree,
    directories: &Directories<'t>,
    roots: &BTreeSet<&'t str>,
    backend_files: &BTreeSet<&str>,
    skipped: &mut Vec<SkippedEntry>,
) -> BTreeMap<&'t str, Vec<Deployment>> {
    // Terraform loads these automatically, usually through a symlink if they are outside the module.
    let linked: BTreeSet<String> = tree
        .links
        .keys()
        .filter(|link| is_automatic(link, directories))
        .filter_map(|link| tree.resolve(link))
        .collect();
    let mut assigned: BTreeMap<&str, Vec<VarFile<'_>>> = BTreeMap::new();
    for path in tree.paths.iter().filter(|path| stem(split(path).1).is_some()) {
        if is_automatic(path, directories) || linked.contains(path) || backend_files.contains(path.as_str()) {
            continue;
        }
        let found =
            VarFile::read(tree, path).and_then(|file| Ok((file.roots(tree, directories, roots)?, file)));
        match found {
            Ok((owners, file)) => {
                for root in owners {
                    assigned.entry(root).or_default().push(file.clone());
                }
            }
            Err(reason) => skipped.push(SkippedEntry { path: path.clone(), reason }),
        }
    }
    assigned.into_iter().map(|(root, files)| (root, group(root, files))).collect()
}

/// Whether a directory is named like one that holds var files: `env`, `variables`, …
pub(super) fn is_container(directory: &str) -> bool {
    CONTAINER_WORDS.contains(&split(directory).1)
}

/// The words that identify a deployment in the path of a var file, given relative to its root module.
pub(super) fn label(relative: &str, root: &str) -> Vec<String> {
    let own = words(split(root).1);
    let segments = relative.split('/').map(|segment| words(stem(segment).unwrap_or(segment)));
    let mut label: Vec<String> = segments.filter(|segment| *segment != own).flatten().collect();
    let generic = [CONTAINER_WORDS.as_slice(), &COMMON_WORDS, &TOOL_WORDS, &["auto"]].concat();
    label.retain(|word| !generic.contains(&word.as_str()));
    label.dedup();
    label
}

/// Whether `file` is to another deployment of `root` what `used` is to an existing one: their paths differ in one name,
/// which labels both.
#[cfg(feature = "store")]
pub(crate) fn is_alternative(file: &str, used: &str, root: &str) -> bool {
    let kind =
        |path: &str| (stem(path).is_some(), configurations::is_backend_file(path), path.matches('/').count());
    let differing = Vec::from_iter(file.split('/').zip(used.split('/')).filter(|(new, old)| new != old));
    let is_label = |name: &str| {
        !label(name, root).is_empty() && !has_word(name, &SAMPLE_WORDS) && !name.contains(".auto.")
    };
    kind(file) == kind(used) && matches!(differing[..], [(new, old)] if is_label(new) && is_label(old))
}

/// The AWS region in a label.
pub(super) fn region(label: &[String]) -> Option<String> {
    label.windows(3).chain(label.windows(4)).map(|words| words.join("-")).find(|text| is_region(text))
}

#[derive(Clone)]
struct VarFile<'t> {
    path: &'t str,
    /// The variables that it sets; empty if it is empty or was not read.
    keys: BTreeSet<String>,
}

impl<'t> VarFile<'t> {
    fn read(tree: &Tree, path: &'t str) -> Result<Self, String> {
        let name = split(path).1;
        if has_word(name, &SAMPLE_WORDS) {
            return Err("example var file".into());
        }
        // A file that cannot be parsed still indicates a deployment, and its plan reports the error.
        let bytes = tree.contents.get(path).and_then(|read| read.as_deref().ok());
        let values = bytes.and_then(|bytes| configurations::parse_literals(name, bytes).ok());
        let keys = values.iter().filter_map(|values| values.as_object()).flat_map(|values| values.keys());
        Ok(Self { path, keys: keys.cloned().collect() })
    }

    /// The root modules that use the file: the one above it, or those near it that declare its variables.
    fn roots(
        &self,
        tree: &Tree,
        directories: &Directories<'t>,
        roots: &BTreeSet<&'t str>,
    ) -> Result<Vec<&'t str>, String> {
        let declared = |root: &str| {
            let Some(module) = directories.all.get(root).map(|directory| &directory.module) else { return 0 };
            self.keys
                .iter()
                .filter(|key| module.variables.contains(*key) || !module.unreadable.is_empty())
                .count()
        };
        let is_backend = has_word(
            self.path.rsplit('/').take(2).collect::<Vec<_>>().join("/").as_str(),
            &["backend", "backends"],
        );
        let may_use = |root: &str| declared(root) > 0 || (self.keys.is_empty() && !is_backend);
        let directory = split(self.path).0;
        // A directory of var files may also hold declarations that root modules link to.
        let above = ancestors(directory).find(|above| {
            directories.all.get(*above).is_some_and(|it| it.kind().is_some())
                && (roots.contains(above) || !is_container(above))
        });
        let unassigned = |why: &str| format!("var file not assigned to a workspace: {why}");
        if let Some(root) = above.filter(|above| roots.contains(above)) {
            let relative = relative(root, self.path);
            let label = label(&relative, root);
            let is_deployment = label.is_empty()
                || has_word(stem(&relative).unwrap_or_default(), &CONTAINER_WORDS)
                || environments::find(label.iter().map(String::as_str)).is_some()
                || region(&label).is_some();
            if !may_use(root) {
                return Err(unassigned(&format!("it sets no variable that {} declares", shown(root))));
            }
            let is_used = is_deployment && !has_word(&relative, &SAMPLE_WORDS);
            return is_used.then(|| vec![root]).ok_or_else(|| unassigned("its path names no environment"));
        }
        // A directory of shared declarations can hold the var files of the root modules below it.
        let has_roots = |above: &str| roots.iter().any(|root| ancestors(root).any(|parent| parent == above));
        if above.is_some_and(|above| !above.is_empty() && !has_roots(above)) {
            return Err(unassigned("its directory is skipped"));
        }
        let near = nearest(directory, roots);
        let segments: Vec<Vec<String>> =
            self.path.split('/').map(|segment| words(stem(segment).unwrap_or(segment))).collect();
        let is_named = |root: &&str| {
            segments.contains(&words(split(root).1)) && !ancestors(directory).any(|above| above == *root)
        };
        let named: Vec<&str> = near.iter().copied().filter(is_named).collect();
        let mut found = if named.is_empty() { near.clone() } else { named.clone() };
        // Among several root modules, a shared variable such as `region` proves nothing.
        let is_certain = near.len() == 1 || !named.is_empty();
        let is_common = has_word(split(self.path).1, &COMMON_WORDS);
        found.retain(|root| {
            let is_match = is_certain
                || (!self.keys.is_empty()
                    && (is_common
                        || declared(root) == self.keys.len()
                        || self.supplies(tree, directories, root)));
            is_match && may_use(root) && self.suits_environment_of(tree, root)
        });
        if found.is_empty() {
            Err(unassigned("no root module matches its name or variables"))
        } else {
            Ok(found)
        }
    }

    /// Whether it sets most variables of a root module that has no var files of its own.
    fn supplies(&self, tree: &Tree, directories: &Directories<'_>, root: &str) -> bool {
        let variables = &directories.all[root].module.variables;
        let shared = self.keys.intersection(variables).count();
        shared > 1 && shared * 2 > variables.len() && var_files_below(tree, root).next().is_none()
    }

    /// Whether it sets variables that a file beside it sets for an environment.
    fn is_among_environments(&self, tree: &Tree) -> bool {
        let directory = split(self.path).0;
        var_files_below(tree, directory).any(|path| {
            split(path).0 == directory
                && environments::find(stem(split(path).1)).is_some()
                && VarFile::read(tree, path)
                    .is_ok_and(|other| other.keys.intersection(&self.keys).count() * 2 > other.keys.len())
        })
    }

    /// Whether a file outside a root module names an environment, and not a different one than the module's path does.
    fn suits_environment_of(&self, tree: &Tree, root: &str) -> bool {
        let of_file = environments::find(words(&relative(root, self.path)).iter().map(String::as_str));
        let of_root = environments::find(root.split('/')).filter(|found| !found.is_guess);
        match (of_file, of_root) {
            (Some(of_file), Some(of_root)) => of_file.name == of_root.name,
            (Some(_), None) => true,
            (None, None) if is_container(split(self.path).0) && self.is_among_environments(tree) => true,
            (None, _) => label(&relative(root, self.path), root).is_empty(),
        }
    }
}

fn var_files_below<'t>(tree: &'t Tree, directory: &str) -> impl Iterator<Item = &'t String> + use<'t> {
    let prefix = format!("{directory}/");
    tree.paths
        .range(prefix.clone()..)
        .take_while(move |path| path.starts_with(&prefix))
        .filter(|path| stem(path).is_some())
}

pub(super) fn is_automatic(path: &str, directories: &Directories<'_>) -> bool {
    let (directory, name) = split(path);
    configurations::is_automatic_var_file(name) && directories.all.contains_key(directory)
}

pub(super) fn has_word(text: &str, wanted: &[&str]) -> bool {
    words(text).iter().any(|word| wanted.contains(&word.as_str()))
}

/// The root modules below the nearest parent directory that has any.
fn nearest<'t>(directory: &str, roots: &BTreeSet<&'t str>) -> Vec<&'t str> {
    let below = |parent: &str| -> Vec<&'t str> {
        roots.iter().copied().filter(|root| ancestors(root).any(|above| above == parent)).collect()
    };
    ancestors(directory).map(below).find(|found| !found.is_empty()).unwrap_or_default()
}

/// The path of a file relative to a directory.
pub(crate) fn relative(directory: &str, path: &str) -> String {
    let from: Vec<&str> = directory.split('/').filter(|part| !part.is_empty()).collect();
    let shared = from.iter().zip(path.split('/')).take_while(|(one, other)| *one == other).count();
    std::iter::repeat_n("..", from.len() - shared)
        .chain(path.split('/').skip(shared))
        .collect::<Vec<_>>()
        .join("/")
}

fn group(root: &str, mut files: Vec<VarFile<'_>>) -> Vec<Deployment> {
    let is_common = |file: &VarFile<'_>| has_word(split(file.path).1, &COMMON_WORDS);
    files.sort_by_key(|file| (!is_common(file), !relative(root, file.path).starts_with("../")));
    let mut groups: BTreeMap<Vec<String>, Vec<&VarFile<'_>>> = BTreeMap::new();
    for file in &files {
        let path = relative(root, file.path);
        let of_directory = label(split(&path).0, root);
        // `prod/network.tfvars` and `prod/dns.tfvars` complement each other; `prod/eu.tfvars` and `prod/us.tfvars` set the
        // same variables, so they are alternatives.
        let is_alternative = |other: &VarFile<'_>| {
            other.path != file.path
                && split(other.path).0 == split(file.path).0
                && !is_common(other)
                && !other.keys.is_disjoint(&file.keys)
        };
        let own = label(&path, root);
        let is_part = environments::find(of_directory.iter().map(String::as_str)).is_some()
            && region(&own) == region(&of_directory)
            && !files.iter().any(is_alternative);
        groups.entry(if is_part { of_directory } else { own }).or_default().push(file);
    }
    let is_base_of = |base: &[String], label: &[String]| {
        base.len() < label.len()
            && label.starts_with(base)
            && (base.is_empty() || groups[base].iter().all(|file| is_common(file)))
    };
    let labels = groups.keys().filter(|base| !groups.keys().any(|label| is_base_of(base, label)));
    labels
        .map(|label| {
            let layers = groups.iter().filter(|(base, _)| *base == label || is_base_of(base, label));
            let files = layers.flat_map(|(_, files)| files).map(|file| relative(root, file.path));
            Deployment { label: label.clone(), files: files.collect(), ..Deployment::default() }
        })
        .collect()
}
