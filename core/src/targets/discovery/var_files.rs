//! Assigns var files to root modules and groups them into deployments, one workspace each.
//!
//! Only the names of the variables in a file are used; values may be secrets.

use std::collections::{BTreeMap, BTreeSet};

use super::SkippedEntry;
use super::directories::Directories;
use super::environments::{self, words};
use super::places::is_region;
use super::tree::{Tree, split};
use super::var_file_owners::Owners;
use crate::formats::configurations;
use crate::targets::workspaces::variants::Variant;

/// Words of a path that mean "var files are here".
pub(super) const CONTAINER_WORDS: [&str; 20] = [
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
    /// The URL of the bucket and the key that a state check matched with a partial backend.
    #[cfg(feature = "store")]
    pub place: Option<(String, String)>,
    /// Why its Terraform workspace is a guess after a state check.
    #[cfg(feature = "store")]
    pub doubt: Option<String>,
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
    let mut files = Vec::new();
    for path in tree.paths.iter().filter(|path| stem(split(path).1).is_some()) {
        if !is_automatic(path, directories)
            && !linked.contains(path)
            && !backend_files.contains(path.as_str())
        {
            match VarFile::read(tree, path) {
                Ok(file) => files.push(file),
                Err(reason) => skipped.push(SkippedEntry { path: path.clone(), reason }),
            }
        }
    }
    let owners = Owners::new(tree, directories, roots, &files);
    let mut assigned: BTreeMap<&str, Vec<VarFile<'_>>> = BTreeMap::new();
    for file in &files {
        match owners.of(file) {
            Ok(roots) => {
                roots.into_iter().for_each(|root| assigned.entry(root).or_default().push(file.clone()))
            }
            Err(why) => skipped.push(SkippedEntry {
                path: file.path.into(),
                reason: format!("var file not assigned to a workspace: {why}"),
            }),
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

/// The AWS region in a label.
pub(super) fn region(label: &[String]) -> Option<String> {
    label.windows(3).chain(label.windows(4)).map(|words| words.join("-")).find(|text| is_region(text))
}

#[derive(Clone)]
pub(super) struct VarFile<'t> {
    pub path: &'t str,
    /// The variables that it sets; empty if it is empty or was not read.
    pub keys: BTreeSet<String>,
}

impl<'t> VarFile<'t> {
    pub(super) fn read(tree: &Tree, path: &'t str) -> Result<Self, String> {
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
}

pub(super) fn is_automatic(path: &str, directories: &Directories<'_>) -> bool {
    let (directory, name) = split(path);
    configurations::is_automatic_var_file(name) && directories.all.contains_key(directory)
}

pub(super) fn has_word(text: &str, wanted: &[&str]) -> bool {
    words(text).iter().any(|word| wanted.contains(&word.as_str()))
}

/// The path of a file relative to a directory.
pub(super) fn relative(directory: &str, path: &str) -> String {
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
        let is_labeled = |label: &[String]| environments::find(label.iter().map(String::as_str)).is_some();
        let has_namesake =
            |other: &VarFile<'_>| other.path != file.path && split(other.path).1 == split(file.path).1;
        let is_part = (is_labeled(&of_directory)
            || (!is_labeled(&own) && !of_directory.is_empty() && files.iter().any(has_namesake)))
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
