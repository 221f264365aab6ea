//! The Terragrunt units of a commit: which files are units, which modules they use, and what to tell their importer. Pure.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use super::directories::{SAMPLE_DIRECTORIES, TOOL_DIRECTORIES, below, target};
use super::environments::{suiting, words};
use super::selectors::{self, Selectors};
use super::tree::{Tree, ancestors, shown, split};
use super::unit_stacks::Stacks;
use crate::formats::configurations::is_configuration_file;
use crate::formats::terragrunt::{Expectations, File, Files, Origin, PathPattern, Stack, UNIT_FILE, Unit};
use crate::targets::workspaces::variants::Variant;

/// Every `terragrunt.hcl`, and how they refer to other directories.
#[derive(Default)]
pub(super) struct Units<'t> {
    /// By directory. It includes the files that are only included by others.
    pub all: BTreeMap<&'t str, Unit>,
    /// The units whose state an environment variable selects, evaluated for each of its values.
    pub variants: BTreeMap<&'t str, BTreeMap<Variant, Unit>>,
    pub generated: Stacks<'t>,
    /// The environment variables in the location of each unit's state.
    locating: BTreeMap<&'t str, Vec<String>>,
    /// For each directory whose `terragrunt.hcl` is included, one unit that includes it.
    includers: BTreeMap<String, &'t str>,
    /// For each directory that is a `source`, one unit that uses it.
    users: BTreeMap<String, &'t str>,
    /// The same for sources that are partly or wholly unknown.
    computed: BTreeMap<PathPattern, &'t str>,
}

/// The files as one unit sees them. Shared files are parsed once; the unit's own file is dropped afterwards.
struct Reader<'f> {
    tree: &'f Tree,
    own: (&'f str, &'f Result<File, String>),
    shared: &'f BTreeMap<&'f str, OnceCell<Result<File, String>>>,
}

/// Whether a unit can include or read the file as a configuration.
pub(super) fn is_configuration(name: &str) -> bool {
    name.ends_with(".hcl") && name != ".terraform.lock.hcl"
}

impl<'t> Units<'t> {
    /// `repository` is the repository's name, to recognize Git sources that point back to it.
    pub(super) fn evaluate(tree: &'t Tree, repository: &str, given: &Selectors) -> Self {
        let shared = shared_files(tree);
        let generated = Stacks::new(tree, repository, |path| {
            Stack::read(&mut Reader { tree, own: (path, &parse(tree, path)), shared: &shared }, split(path).0)
        });
        let committed = tree.paths.iter().map(|path| split(path)).filter(|(_, name)| *name == UNIT_FILE);
        let all = BTreeSet::from_iter(committed.map(|(path, _)| path).chain(generated.units.keys().copied()));
        let (mut units, mut expected) = (Self { generated, ..Self::default() }, Expectations::default());
        for directory in all.into_iter().filter(|path| below(path, &TOOL_DIRECTORIES).is_none()) {
            let path = format!("{directory}/{UNIT_FILE}");
            let path = path.trim_start_matches('/');
            let own = parse(tree, path);
            let mut reader = Reader { tree, own: (path, &own), shared: &shared };
            let mut unit = Unit::evaluate(&mut reader, directory);
            units.generated.complete(directory, &mut unit);
            if !unit.variables.is_empty() && below(directory, &SAMPLE_DIRECTORIES).is_none() {
                units.locating.insert(directory, expected.add(&mut reader, directory));
            }
            for (included, name) in unit.includes.iter().map(|file| split(file)) {
                if name == UNIT_FILE && included != directory {
                    units.includers.entry(included.to_owned()).or_insert(directory);
                }
            }
            units.all.insert(directory, unit);
        }
        let names = units.all.values().flat_map(|unit| unit.variables.keys()).collect();
        let selectors = selectors::of_units(tree, &names, &expected, given);
        for directory in units.locating.keys().filter(|_| !selectors.is_empty()) {
            let path = format!("{directory}/{UNIT_FILE}");
            let path = path.trim_start_matches('/');
            let own = parse(tree, path);
            let mut reader = Reader { tree, own: (path, &own), shared: &shared };
            let mut found =
                selectors.iter().find_map(|selector| reader.variants(&units.all[directory], selector));
            found
                .iter_mut()
                .flat_map(BTreeMap::values_mut)
                .for_each(|unit| units.generated.complete(directory, unit));
            units.variants.extend(found.map(|found| (*directory, found)));
        }
        for (path, unit) in &units.all {
            // An example does not hide the module that it shows.
            if units.includers.contains_key(*path) || below(path, &SAMPLE_DIRECTORIES).is_some() {
                continue;
            }
            for module in modules(tree, unit, repository) {
                units.users.entry(module).or_insert(*path);
            }
            // Without its values, the source of a template could match any root module.
            let is_deployed = units.generated.template_reason(path, unit).is_none();
            for pattern in unit.modules.iter().filter(|pattern| is_deployed && pattern.known().is_none()) {
                units.computed.entry(pattern.clone()).or_insert(*path);
            }
        }
        units
    }

    /// Evaluates units for the variants of existing workspaces, whose values the repository need not mention.
    #[cfg(feature = "store")]
    pub(super) fn add_variants<'w>(
        &mut self,
        tree: &Tree,
        wanted: impl Iterator<Item = (&'w str, &'w Variant)>,
    ) {
        let shared = shared_files(tree);
        for (directory, variant) in wanted.filter(|(_, variant)| !variant.variables.is_empty()) {
            let Some((&directory, _)) = self.all.get_key_value(directory) else { continue };
            self.variants.entry(directory).or_default().entry(variant.clone()).or_insert_with(|| {
                let path = format!("{directory}/{UNIT_FILE}");
                let path = path.trim_start_matches('/');
                let own = parse(tree, path);
                Unit::evaluate_with(
                    &mut Reader { tree, own: (path, &own), shared: &shared },
                    directory,
                    &variant.variables,
                )
            });
        }
    }

    /// The directories of the stacks that a state check generates.
    pub(super) fn stacks(&self) -> impl Iterator<Item = &'t str> {
        self.generated.deployed.keys().copied()
    }

    /// Whether a stack that was not generated may have a unit in this directory, such as in a remote nested stack.
    pub(super) fn may_generate(&self, tree: &Tree, path: &str) -> bool {
        ancestors(path).any(|above| self.generated.deployed.get(above) == Some(&false)) && {
            let mut reader = Reader { tree, own: ("", &Err(String::new())), shared: &shared_files(tree) };
            matches!(Origin::of(&mut reader, path), Origin::Generated { .. })
        }
    }

    /// A unit as it is evaluated for a variant, or else for any environment.
    pub(super) fn find(&self, path: &str, variant: &Variant) -> Option<&Unit> {
        self.variants.get(path).and_then(|all| all.get(variant)).or_else(|| self.all.get(path))
    }

    pub(super) fn warnings(&self, path: &str, variant: &Variant) -> Vec<String> {
        let mut warnings = self.find(path, variant).map(warnings).unwrap_or_default();
        let names = self.locating.get(path).filter(|names| !names.is_empty() && variant.is_empty());
        warnings.extend(names.map(|names| format!("the location of its state depends on {}; for a workspace per value, pass --each NAME=VALUE,VALUE", names.join(", "))));
        warnings
    }

    /// Why a directory's `terragrunt.hcl` is not a unit.
    pub(super) fn include_reason(&self, path: &str) -> Option<String> {
        Some(format!("Terragrunt configuration included by {}", shown(self.includers.get(path)?)))
    }

    /// Why a directory without a `terragrunt.hcl` is not a root module. Its state is the unit's, so a workspace for it
    /// would start from an empty one.
    pub(super) fn module_reason(&self, path: &str, has_state: bool) -> Option<String> {
        if let Some(unit) = self.users.get(path) {
            return Some(format!("module called by {}", shown(unit)));
        }
        let (source, unit) = self.computed.iter().find(|(source, _)| !has_state && source.matches(path))?;
        Some(format!("may be the module of the Terragrunt unit {}, whose source is {source}", shown(unit)))
    }

    /// The files that units are known to read.
    pub(super) fn reads(&self) -> BTreeSet<&str> {
        self.all
            .values()
            .chain(self.variants.values().flat_map(BTreeMap::values))
            .flat_map(|unit| &unit.reads)
            .filter_map(PathPattern::known)
            .collect()
    }
}

/// The directories of this repository that a unit's `source` names.
pub(super) fn modules(tree: &Tree, unit: &Unit, repository: &str) -> Vec<String> {
    let local = unit.modules.iter().filter_map(|module| tree.resolve(module.known()?));
    let remote = unit.remote_sources.iter().filter_map(|source| match source.strip_prefix("//") {
        Some(path) => tree.resolve(path),
        None => target(tree, "", source, repository),
    });
    local.chain(remote).collect()
}

/// What could not be evaluated, and the environment variables that the unit reads.
fn warnings(unit: &Unit) -> Vec<String> {
    let problems = unit.problems.iter().map(|problem| {
        format!("{problem}; dependencies may be missing, and any change in the repository can start a run")
    });
    let unresolved = unit.unresolved.iter().map(|reason| {
        format!("{reason}; add the upstream workspace with plumb workspace git NAME --depends-on UPSTREAM")
    });
    let mut warnings = Vec::from_iter(problems.chain(unresolved));
    let paths = || unit.modules.iter().chain(&unit.reads).filter(|path| path.known().is_none());
    if unit.has_unknown_template() && unit.problems.is_empty() {
        warnings.push(
            "its remote template can read any file, so any change except to other stack files starts a run"
                .into(),
        );
    } else if paths().any(PathPattern::is_unknown) {
        warnings.push(
            "its source or a file path is wholly computed, so any change in the repository starts a run"
                .into(),
        );
    } else if paths().next().is_some() {
        let list = Vec::from_iter(paths().map(PathPattern::to_string)).join(", ");
        warnings
            .push(format!("these paths are partly computed, so a change to any match starts a run: {list}"));
    }
    // The names without a default are among the candidate's needs.
    let optional = unit.variables.iter().filter(|(_, is_required)| !**is_required);
    let names = Vec::from_iter(optional.map(|(name, _)| name.as_str())).join(", ");
    warnings.extend(
        (!names.is_empty()).then(|| format!("get_env uses a default unless the workspace sets {names}")),
    );
    warnings
}

impl Reader<'_> {
    /// The unit for each value with which it deploys something. `None` unless each of those selects its own state.
    fn variants(
        &mut self,
        general: &Unit,
        (name, values): &(String, BTreeSet<String>),
    ) -> Option<BTreeMap<Variant, Unit>> {
        general.variables.get(name)?;
        let directory = split(self.own.0).0;
        let below =
            self.tree.paths.range(directory.to_owned()..).take_while(|path| path.starts_with(directory));
        let has_code = below
            .map(|path| split(path))
            .any(|(parent, name)| parent == directory && is_configuration_file(name));
        let mut found = BTreeMap::<Variant, Unit>::new();
        let (parent, own) = split(directory);
        let has_unit = |value: &&String| {
            self.tree.paths.contains(format!("{parent}/{value}/{UNIT_FILE}").trim_start_matches('/'))
        };
        let wanted = match values.get(own) {
            // Each value has a directory of its own.
            Some(own) if values.iter().filter(has_unit).count() > 1 => vec![own],
            _ => suiting(directory, Vec::from_iter(values), |value| words(value)),
        };
        for value in wanted {
            let variant = Variant { variables: [(name.clone(), value.clone())].into(), ..Variant::default() };
            let unit = Unit::evaluate_with(self, directory, &variant.variables);
            if unit.is_excluded || (unit.has_null_source && !has_code) {
                continue;
            }
            if found.values().any(|other| other.shares_state_with(&unit)) {
                return None;
            }
            found.insert(variant, unit);
        }
        found.values().any(|unit| unit.differs_in_state_from(general)).then_some(found)
    }
}

impl<'f> Files<'f> for Reader<'f> {
    fn exists(&mut self, path: &str) -> bool {
        self.tree.resolve(path).is_some_and(|path| {
            let prefix = format!("{path}/");
            let next = self.tree.paths.range(prefix.clone()..).next();
            self.tree.paths.contains(&path) || next.is_some_and(|next| next.starts_with(&prefix))
        })
    }

    fn read(&mut self, path: &str) -> Result<&'f File, String> {
        let (tree, shared) = (self.tree, self.shared);
        let parsed = if path == self.own.0 {
            self.own.1
        } else {
            let found =
                shared.get_key_value(path).or_else(|| shared.get_key_value(tree.resolve(path)?.as_str()));
            let (path, cell) = found.ok_or("the repository has no such .hcl file")?;
            cell.get_or_init(|| parse(tree, path))
        };
        parsed.as_ref().map_err(String::clone)
    }

    fn text(&mut self, path: &str) -> Option<String> {
        let contents = &self.tree.contents;
        let content = contents.get(path).or_else(|| contents.get(&self.tree.resolve(path)?))?;
        String::from_utf8(content.as_ref().ok()?.clone()).ok()
    }
}

fn shared_files(tree: &Tree) -> BTreeMap<&str, OnceCell<Result<File, String>>> {
    let paths = tree.paths.iter().map(String::as_str).filter(|path| is_configuration(split(path).1));
    paths.map(|path| (path, OnceCell::new())).collect()
}

fn parse(tree: &Tree, path: &str) -> Result<File, String> {
    let content = tree.contents.get(path).ok_or("its content was not read")?;
    File::parse(content.as_ref().map_err(|reason| *reason)?)
}
