//! Finds the root modules that use a var file, from the variables that they require and the files beside it. Pure.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use super::directories::Directories;
use super::environments::{self, words};
use super::tree::{Tree, ancestors, shown, split};
use super::var_files::{
    COMMON_WORDS, CONTAINER_WORDS, SAMPLE_WORDS, VarFile, has_word, is_automatic, is_container, label,
    relative, stem,
};
use crate::formats::configurations::variable_blocks;

pub(super) struct Owners<'a, 't> {
    tree: &'t Tree,
    directories: &'a Directories<'t>,
    /// Each root module, with the variables that have neither a default nor an automatic var file.
    roots: BTreeMap<&'t str, OnceCell<BTreeSet<String>>>,
    /// The files that match each of the [`patterns`].
    families: BTreeMap<String, Vec<&'a VarFile<'t>>>,
}

impl<'a, 't> Owners<'a, 't> {
    pub(super) fn new(
        tree: &'t Tree,
        directories: &'a Directories<'t>,
        roots: &BTreeSet<&'t str>,
        files: &'a [VarFile<'t>],
    ) -> Self {
        let mut families = BTreeMap::<_, Vec<_>>::new();
        for file in files {
            patterns(file.path).for_each(|pattern| families.entry(pattern).or_default().push(file));
        }
        Self {
            tree,
            directories,
            roots: roots.iter().map(|root| (*root, OnceCell::new())).collect(),
            families,
        }
    }

    /// The root module above the file, or else those near it that need it. The error is why there is none.
    pub(super) fn of(&self, file: &VarFile<'t>) -> Result<Vec<&'t str>, String> {
        let (directory, above) = (split(file.path).0, self.above(file));
        if let Some(root) = above.filter(|above| self.roots.contains_key(above)) {
            if !self.may_use(root, file) {
                return Err(format!("it sets no variable that {} declares", shown(root)));
            }
            let path = relative(root, file.path);
            let is_used =
                self.is_deployed(root, file) || has_word(stem(&path).unwrap_or_default(), &CONTAINER_WORDS);
            return (is_used && !has_word(&path, &SAMPLE_WORDS))
                .then(|| vec![root])
                .ok_or_else(|| "it is optional, and has no counterpart".into());
        }
        let below = |parent: &str| {
            Vec::from_iter(
                self.roots.keys().copied().filter(|root| ancestors(root).any(|above| above == parent)),
            )
        };
        // A directory of shared declarations can hold the var files of the root modules below it.
        if above.is_some_and(|above| !above.is_empty() && below(above).is_empty()) {
            return Err("its directory is skipped".into());
        }
        let mut found = ancestors(directory).map(below).find(|found| !found.is_empty()).unwrap_or_default();
        let segments = Vec::from_iter(names(file.path).map(words));
        let is_named = |root: &&str| {
            segments.contains(&words(split(root).1)) && !ancestors(directory).any(|above| above == *root)
        };
        let has_name = found.iter().any(is_named);
        found.retain(|root| !has_name || is_named(root));
        let is_certain = has_name
            || found.len() == 1
            || (!file.keys.is_empty() && has_word(split(file.path).1, &COMMON_WORDS));
        let family = Vec::from_iter(self.counterparts(file).chain([file]));
        found.retain(|root| {
            let has_own = self.var_files_below(root).any(|path| !is_automatic(path, self.directories));
            let is_needed = |one: &&VarFile<'_>| {
                !one.keys.is_empty()
                    && (self.declared(root, one) == one.keys.len()
                        || (!has_own && self.is_required(root, one)))
            };
            self.may_use(root, file)
                && (is_certain || family.iter().any(is_needed))
                && self.is_deployed(root, file)
                && suits(root, file)
        });
        if found.is_empty() { Err("no root module matches its name or variables".into()) } else { Ok(found) }
    }

    /// The nearest directory with code. A directory of var files may also hold declarations that root modules link to.
    fn above(&self, file: &VarFile<'t>) -> Option<&'t str> {
        ancestors(split(file.path).0).find(|above| {
            self.directories.all.get(*above).is_some_and(|it| it.kind().is_some())
                && (self.roots.contains_key(above) || !is_container(above))
        })
    }

    /// A single file of optional values, such as `debug.tfvars`, is no deployment.
    fn is_deployed(&self, root: &str, file: &VarFile<'t>) -> bool {
        let label = label(&relative(root, file.path), root);
        label.is_empty()
            || environments::find(label.iter().map(String::as_str)).is_some()
            || self.counterparts(file).next().is_some()
            || self.is_required(root, file)
    }

    /// The files whose paths differ from this one in a single name, and that set some of the same variables.
    fn counterparts<'s>(&'s self, file: &'s VarFile<'t>) -> impl Iterator<Item = &'s VarFile<'t>> {
        let similar = patterns(file.path).flat_map(|pattern| self.families[&pattern].iter().copied());
        similar.filter(move |other| {
            other.path != file.path
                && !other.keys.is_disjoint(&file.keys)
                && self.above(other) == self.above(file)
        })
    }

    fn is_required(&self, root: &str, file: &VarFile<'_>) -> bool {
        let required = self.roots[root].get_or_init(|| {
            let content = |path: &&'t str| Some((*path, self.tree.contents.get(*path)?.as_deref().ok()?));
            let mut blocks =
                variable_blocks(&Vec::from_iter(self.directories.all[root].files.iter().filter_map(content)));
            let automatic = self
                .var_files_below(root)
                .filter(|path| split(path).0 == root && is_automatic(path, self.directories));
            let supplied = BTreeSet::from_iter(
                automatic.flat_map(|path| VarFile::read(self.tree, path)).flat_map(|file| file.keys),
            );
            blocks.retain(|name, block| block.default.is_none() && !supplied.contains(name));
            blocks.into_keys().collect()
        });
        !required.is_disjoint(&file.keys)
    }

    fn may_use(&self, root: &str, file: &VarFile<'_>) -> bool {
        let is_backend = file.path.rsplit('/').take(2).any(|name| has_word(name, &["backend", "backends"]));
        self.declared(root, file) > 0 || (file.keys.is_empty() && !is_backend)
    }

    fn declared(&self, root: &str, file: &VarFile<'_>) -> usize {
        let module = &self.directories.all[root].module;
        file.keys
            .iter()
            .filter(|key| module.variables.contains(*key) || !module.unreadable.is_empty())
            .count()
    }

    fn var_files_below(&self, directory: &str) -> impl Iterator<Item = &'t String> + use<'t> {
        let prefix = format!("{directory}/").trim_start_matches('/').to_owned();
        self.tree
            .paths
            .range(prefix.clone()..)
            .take_while(move |path| path.starts_with(&prefix))
            .filter(|path| stem(path).is_some())
    }
}

/// A root module whose path states an environment takes no file of another one.
fn suits(root: &str, file: &VarFile<'_>) -> bool {
    let path = relative(root, file.path);
    let Some(of_root) = environments::find(root.split('/')).filter(|found| !found.is_guess) else {
        return true;
    };
    environments::find(words(&path).iter().map(String::as_str))
        .map_or(label(&path, root).is_empty(), |of_file| of_file.name == of_root.name)
}

fn names(path: &str) -> impl Iterator<Item = &str> {
    path.split('/').map(|segment| stem(segment).unwrap_or(segment))
}

/// The path with `*` for one of its names: `*/prod/prod` and `env/*/*` for `env/prod/prod.tfvars`.
fn patterns(path: &str) -> impl Iterator<Item = String> {
    let pattern =
        |starred| Vec::from_iter(names(path).map(|name| if name == starred { "*" } else { name })).join("/");
    BTreeSet::from_iter(names(path).map(pattern)).into_iter()
}
