//! Assigns `-backend-config` files to root modules: one to each deployment, or one deployment to each file. Pure.

use std::collections::{BTreeMap, BTreeSet};

use super::SkippedEntry;
use super::directories::{Directories, SAMPLE_DIRECTORIES, below};
use super::environments::{self, words};
use super::tree::{Tree, ancestors, split};
use super::var_files::{self, Deployment, SAMPLE_WORDS, has_word, relative};
use crate::formats::configurations::{Backend, assigned_names, is_backend_file, is_location_setting};
use crate::targets::workspaces::variants::Variant;

/// Words of a path that do not tell one backend file from another.
const GENERIC_WORDS: [&str; 11] =
    ["backend", "backends", "tfbackend", "s3", "gcs", "azurerm", "hcl", "cfg", "state", "tfstate", "remote"];
/// Settings that name one state within a bucket or server.
const STATE_SETTINGS: [&str; 6] = ["key", "prefix", "path", "address", "workspaces", "schema_name"];

pub(super) struct BackendFiles<'a, 't> {
    directories: &'a Directories<'t>,
    /// The root modules that accept such a file.
    roots: BTreeMap<&'t str, &'a Backend>,
    files: Vec<File<'t>>,
}

struct File<'t> {
    path: &'t str,
    settings: Vec<String>,
    /// The nearest root module that contains it.
    owner: Option<&'t str>,
}

impl<'a, 't> BackendFiles<'a, 't> {
    pub(super) fn find(
        tree: &'t Tree,
        directories: &'a Directories<'t>,
        modules: &BTreeSet<&'t str>,
    ) -> Self {
        let backends =
            modules.iter().filter_map(|root| Some((*root, directories.all[root].module.backend.as_ref()?)));
        let roots = BTreeMap::from_iter(backends.filter(|(_, backend)| backend.kind != "cloud"));
        let read = |path: &'t String| {
            let (directory, name) = split(path);
            let settings = assigned_names(name, tree.contents.get(path)?.as_ref().ok()?);
            let owner = ancestors(directory).find(|above| modules.contains(above));
            // The var files of a service that is named `backend` are not backend files.
            let is_named = is_backend_file(&relative(owner.unwrap_or_default(), path));
            let has_location =
                name.ends_with(".tfbackend") || settings.iter().any(|name| is_location_setting(name));
            let is_sample = has_word(name, &SAMPLE_WORDS) || below(directory, &SAMPLE_DIRECTORIES).is_some();
            (is_named && has_location && !is_sample && owner.is_none_or(|root| roots.contains_key(root)))
                .then_some(File { path, settings, owner })
        };
        let files = tree
            .paths
            .iter()
            .filter(|path| !roots.is_empty() && is_backend_file(path))
            .filter_map(read)
            .collect();
        Self { directories, roots, files }
    }

    pub(super) fn paths(&self) -> BTreeSet<&'t str> {
        self.files.iter().map(|file| file.path).collect()
    }

    /// Returns the files that no deployment got.
    pub(super) fn assign(&self, deployments: &mut BTreeMap<&'t str, Vec<Deployment>>) -> Vec<SkippedEntry> {
        let mut unused = self.paths();
        for root in self.roots.keys().filter(|_| !self.files.is_empty()) {
            let all = deployments.entry(root).or_insert_with(|| vec![Deployment::default()]);
            let is_split = all.iter().any(|one| !one.label.is_empty());
            let files = self.usable(root, is_split);
            let labels = BTreeSet::from_iter(
                files.iter().map(|file| file.label(root)).filter(|label| !label.is_empty()),
            );
            if !is_split && !labels.is_empty() {
                *all = labels.into_iter().map(|label| all[0].split(label)).collect();
            }
            for deployment in all {
                let Some(file) = matching(root, &files, &deployment.label) else { continue };
                let path = relative(root, file.path);
                let variant = Variant { backend_file: Some(path.clone()), ..Variant::default() };
                if variant.check(super::tree::shown(root)).is_err() {
                    continue;
                }
                // Some modules read their own bucket from a variable, and get the file twice.
                let declared = &self.directories.all[root].module.variables;
                if var_files::stem(&path).is_some()
                    && file.settings.iter().all(|name| declared.contains(name))
                {
                    deployment.files.insert(0, path);
                }
                deployment.variant = variant;
                unused.remove(file.path);
            }
        }
        let reason = "backend file not assigned to a workspace; set it with --backend-config";
        unused.into_iter().map(|path| SkippedEntry { path: path.to_owned(), reason: reason.into() }).collect()
    }

    /// A root module's own files, or else the nearest that complete its block. Those inside an unrelated root module can only
    /// complete a deployment that var files define.
    fn usable(&self, root: &str, is_split: bool) -> Vec<&File<'t>> {
        let own = Vec::from_iter(self.files.iter().filter(|file| file.owner == Some(root)));
        if !own.is_empty() || !is_partial(self.roots[root]) {
            return own;
        }
        let is_below = |path: &str, top: &str| ancestors(path).any(|above| above == top);
        let near = |top: &str| {
            let mut others =
                self.roots.iter().filter(|(other, backend)| **other != root && is_partial(backend));
            let is_alone = !others.any(|(other, _)| is_below(other, top));
            let name = words(split(root).1);
            let is_usable = |file: &&File<'t>| {
                let names_state = file.settings.iter().any(|name| STATE_SETTINGS.contains(&name.as_str()));
                let names_root =
                    || words(&relative(top, file.path)).windows(name.len().max(1)).any(|found| found == name);
                is_below(file.path, top)
                    && match file.owner {
                        Some(owner) => (is_split || is_below(root, owner)) && !names_state,
                        None => !names_state || is_alone || names_root(),
                    }
            };
            let files = Vec::from_iter(self.files.iter().filter(is_usable));
            environments::suiting(root, files, |file| {
                words(&relative(top, file.path))
                    .into_iter()
                    .filter(|word| !GENERIC_WORDS.contains(&word.as_str()))
                    .collect()
            })
        };
        ancestors(root).skip(1).map(near).find(|files| !files.is_empty()).unwrap_or_default()
    }
}

impl File<'_> {
    fn label(&self, root: &str) -> Vec<String> {
        let root = self.owner.unwrap_or(root);
        let (mut label, own) = (var_files::label(&relative(root, self.path), root), words(split(root).1));
        label.retain(|word| !GENERIC_WORDS.contains(&word.as_str()) && !own.contains(word));
        label
    }
}

/// The only file with the words of a deployment's label.
fn matching<'f, 't>(root: &str, files: &[&'f File<'t>], label: &[String]) -> Option<&'f File<'t>> {
    let own = words(split(root).1);
    let wanted = BTreeSet::from_iter(label.iter().filter(|word| !own.contains(word)).cloned());
    let mut found = files.iter().copied().filter(|file| BTreeSet::from_iter(file.label(root)) == wanted);
    found.next().filter(|_| found.next().is_none())
}

fn is_partial(backend: &Backend) -> bool {
    let has = |name: &&str| backend.settings.get(*name).is_some_and(|value| !value.is_empty());
    match backend.kind.as_str() {
        "s3" => !["bucket", "key"].iter().all(has),
        "gcs" => !has(&"bucket"),
        "azurerm" => !["storage_account_name", "container_name", "key"].iter().all(has),
        "local" => false,
        _ => backend.settings.is_empty(),
    }
}
