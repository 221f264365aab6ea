//! What discovery shows: the candidates of a commit, reconciled with `atlantis.yaml` and the existing workspaces. Pure.

use std::collections::{BTreeMap, BTreeSet};

use super::environments::usual_name;
use super::rules::Survey;
use super::selectors::{Selectors, WORKSPACE};
use super::tree::Tree;
use super::{Candidate, Found, Oddity, SkippedEntry, atlantis, moves, names, unit_edges};
use crate::formats::actions::{Action, Subject};
use crate::formats::ids::WorkspaceId;
use crate::targets::workspaces::WorkspaceKind;
use crate::targets::workspaces::imports::Existing;

/// A workspace of the business unit.
#[derive(Clone)]
pub(super) struct Known {
    pub id: WorkspaceId,
    pub workspace: Existing,
    /// `None` unless it tracks the scanned repository and branch.
    pub kind_on_branch: Option<WorkspaceKind>,
    /// Whether it runs Terragrunt on that branch.
    pub is_unit: bool,
    /// The names of its stored environment variables.
    pub variables: BTreeSet<String>,
    pub locations: Locations,
}

/// Where the state of a workspace is.
#[derive(Clone, Default)]
pub(super) struct Locations {
    /// The backend that its code declared at the import.
    pub declared: Option<String>,
    /// The URL of its kept state.
    pub pinned: Option<String>,
}

pub(super) struct Listing {
    pub candidates: Vec<Candidate>,
    pub errors: Vec<Oddity>,
    pub skipped: Vec<SkippedEntry>,
}

pub(super) fn list(
    survey: &Survey<'_>,
    tree: &Tree,
    file: Option<&atlantis::File>,
    branch: &str,
    existing: &[Known],
) -> Listing {
    let Found { candidates, oddities, skipped } = survey.found();
    let mut listing = Listing { candidates, errors: oddities, skipped };
    if let Some(file) = file {
        atlantis::apply(survey, tree, file, branch, &mut listing);
    }
    let derived = listing.candidates.iter_mut().filter(|one| one.settings.atlantis_project.is_none());
    let foreign =
        existing.iter().filter(|one| !one.workspace.is_of_repository).map(|one| &one.workspace.name);
    names::add_prefix(survey.repository, derived.map(|one| &mut one.name).collect(), foreign);
    mark_imported(&mut listing.candidates, existing);
    // Only colliding names change, so that a partial import does not rename the remaining candidates. Projects come first.
    let mut taken: BTreeSet<String> = existing.iter().map(|known| known.workspace.name.clone()).collect();
    let new = listing.candidates.iter_mut().filter(|one| !one.already_imported);
    let colliding = new.filter(|one| !taken.insert(one.name.clone())).collect();
    rename(survey, colliding, &taken);
    set_listed_names(&mut listing.candidates);
    let names = unit_edges::names(&listing.candidates, existing);
    listing
        .candidates
        .iter_mut()
        .for_each(|one| unit_edges::link(survey, &names, &unit_edges::Stage::of(one), one));
    moves::mark(survey, tree, existing, &mut listing);
    listing.candidates.sort_by(|one, other| one.path.cmp(&other.path));
    listing
}

/// Reports the variables of a request that select nothing, since a typo would otherwise leave one workspace per directory.
pub(super) fn unused_selectors(given: &Selectors, candidates: &[Candidate]) -> Vec<Oddity> {
    let is_used = |name: &str| {
        candidates.iter().any(|one| {
            one.settings.variant.variables.contains_key(name)
                || (name == WORKSPACE && one.deployment.workspace.is_some())
        })
    };
    let reason = |name| {
        format!(
            "no directory is known to have a state for each value of {name}; list its workspaces as entries"
        )
    };
    given
        .keys()
        .filter(|name| !is_used(name))
        .map(|name| Oddity { path: ".".into(), reason: reason(name) })
        .collect()
}

/// Gives the candidates names that differ from each other and from `taken`.
pub(super) fn rename(survey: &Survey<'_>, candidates: Vec<&mut Candidate>, taken: &BTreeSet<String>) {
    let (mut taken, mut others) = (taken.clone(), Vec::new());
    for candidate in candidates {
        if candidate.settings.atlantis_project.is_none() {
            others.push(candidate);
            continue;
        }
        let longer = names::sanitize(&format!("{}-{}", survey.repository, candidate.name));
        let name = names::unique(&[vec![longer]], &taken).remove(0);
        let wanted = std::mem::replace(&mut candidate.name, name.clone());
        candidate.warnings.push(format!("another workspace is already named {wanted}"));
        taken.insert(name);
    }
    survey.rename(others, &taken);
}

/// Records the final names, and replaces the project names in `depends_on` with them.
fn set_listed_names(candidates: &mut [Candidate]) {
    let name = |one: &Candidate| Some((one.settings.atlantis_project.clone()?, one.name.clone()));
    let names: BTreeMap<String, String> = candidates.iter().filter_map(name).collect();
    for one in candidates {
        one.listed_name.clone_from(&one.name);
        one.settings.depends_on =
            one.settings.depends_on.iter().filter_map(|project| names.get(project).cloned()).collect();
    }
}

/// Flags the candidates that are imported, and gives them their workspaces' names.
///
/// Account, region and environment are not compared: users correct them after an import, and a second workspace for the
/// same code and inputs would manage the same resources.
fn mark_imported(candidates: &mut [Candidate], existing: &[Known]) {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for one in candidates.iter() {
        *counts.entry(one.path.clone()).or_default() += 1;
    }
    let mut unclaimed = Vec::from_iter(existing.iter().filter(|known| known.workspace.is_of_repository));
    // The projects of one directory can be similar, so the closest matches claim their workspaces first.
    for wanted in [Likeness::SameName, Likeness::SameInputs, Likeness::Compatible] {
        for one in candidates.iter_mut().filter(|one| !one.already_imported) {
            let has_siblings = counts[&one.path] > 1;
            let is_same = |known: &&Known| resemblance(one, known, has_siblings) == Some(wanted);
            let Some(at) = unclaimed.iter().position(is_same) else { continue };
            one.already_imported = true;
            one.name.clone_from(&unclaimed[at].workspace.name);
            one.warnings.extend(unused_var_files(&one.var_files, &unclaimed[at].workspace));
            if one.settings.atlantis_project.is_some() || one.deployment.is_split {
                unclaimed.remove(at);
            }
        }
    }
    for one in candidates.iter_mut().filter(|one| one.deployment.is_split && !one.already_imported) {
        let unclear = existing
            .iter()
            .map(|known| &known.workspace)
            .find(|other| other.is_of_repository && other.tf_working_dir == one.path && is_plain(other));
        let warning = unclear
            .map(|other| format!("check that workspace {} of this directory has another state", other.name));
        one.warnings.extend(warning);
    }
}

/// `None` if the workspace cannot be the candidate's.
pub(super) fn resemblance(candidate: &Candidate, known: &Known, has_siblings: bool) -> Option<Likeness> {
    match candidate.settings.atlantis_project {
        _ if known.workspace.tf_working_dir != candidate.path => None,
        Some(_) => likeness(candidate, known, has_siblings),
        None if candidate.deployment.is_split => variant_likeness(candidate, known, has_siblings),
        None => has_same_inputs(candidate, &known.workspace, has_siblings).then_some(Likeness::SameInputs),
    }
}

/// An import never changes the var files of a workspace.
fn unused_var_files(found: &[String], workspace: &Existing) -> Option<String> {
    let unused = found.iter().find(|file| !workspace.var_files.contains(file))?;
    Some(format!(
        "the workspace does not use {unused}; if it should, run `{}`",
        set_var_files(&workspace.name, found)
    ))
}

pub(super) fn set_var_files(workspace: &str, files: &[String]) -> String {
    Action::ChangeSetting { option: "var-file".into(), values: files.to_vec() }
        .command(&Subject::workspace(workspace))
}

/// Surveys a repository with the values that a request gives. Other variables also keep the values of earlier imports.
pub(super) fn survey<'t>(
    tree: &'t Tree,
    repository: &'t str,
    given: &Selectors,
    existing: &[Known],
) -> Survey<'t> {
    let mut survey = Survey::with_selectors(tree, repository, given);
    let units = existing.iter().filter(|known| known.is_unit).map(|known| &known.workspace);
    let found = survey.directories.units.variants.values().flat_map(BTreeMap::keys);
    let found = BTreeSet::from_iter(found.flat_map(|variant| variant.variables.clone()));
    let mut imported = BTreeSet::from_iter(units.clone().flat_map(|one| one.variant.variables.clone()));
    imported.retain(|(name, _)| !given.contains_key(name));
    if !imported.is_subset(&found) {
        let mut all = given.clone();
        for (name, value) in &imported | &found {
            all.entry(name).or_default().insert(value);
        }
        survey = Survey::with_selectors(tree, repository, &all);
    }
    survey
        .directories
        .units
        .add_variants(tree, units.map(|one| (super::key(&one.tf_working_dir), &one.variant)));
    survey
}

/// Whether only its variables, which discovery cannot read, can select its state.
fn is_plain(workspace: &Existing) -> bool {
    workspace.variant.is_empty()
        && workspace.terraform_workspace.is_none()
        && workspace.backend_config.iter().all(|entry| entry.contains('='))
}

/// How a deployment that var files do not distinguish resembles a workspace of its directory.
fn variant_likeness(
    candidate: &Candidate,
    Known { workspace, variables, .. }: &Known,
    has_siblings: bool,
) -> Option<Likeness> {
    let deployment = &candidate.deployment;
    if let Some(name) = &deployment.workspace {
        let is_same = workspace.terraform_workspace.as_deref().unwrap_or("default") == name;
        if !is_same || deployment.variant.is_empty() || workspace.variant.is_empty() {
            return is_same.then_some(Likeness::SameInputs);
        }
    }
    let file = deployment.variant.backend_file.as_ref();
    if workspace.variant == deployment.variant
        || file.is_some_and(|file| workspace.backend_config.contains(file))
    {
        return Some(Likeness::SameInputs);
    }
    if deployment.variant.variables.keys().any(|name| !variables.contains(name)) {
        return (is_plain(workspace) && deployment.is_default).then_some(Likeness::Compatible);
    }
    if workspace.name == candidate.name && is_plain(workspace) {
        return Some(Likeness::SameName);
    }
    let is_same_environment =
        !candidate.environment_guessed && usual_name(&workspace.environment) == Some(&candidate.environment);
    ((is_same_environment && is_plain(workspace)) || (file.is_some() && !has_siblings))
        .then_some(Likeness::Compatible)
}

/// The closest comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Likeness {
    SameName,
    SameInputs,
    /// Imported without `atlantis.yaml`, or edited since.
    Compatible,
}

/// How a project resembles a workspace of its directory.
fn likeness(project: &Candidate, known: &Known, has_siblings: bool) -> Option<Likeness> {
    let workspace = &known.workspace;
    if workspace.name == project.name {
        return Some(Likeness::SameName);
    }
    let has_same_workspace = workspace.terraform_workspace == project.terraform_workspace;
    if has_same_workspace && workspace.var_files == project.var_files {
        return Some(Likeness::SameInputs);
    }
    let is_compatible = match (workspace.var_files.last(), project.var_files.last()) {
        _ if !has_siblings => true,
        _ if workspace.terraform_workspace.is_some() => has_same_workspace,
        (Some(theirs), Some(own)) => theirs == own,
        _ => workspace.environment == project.environment,
    };
    (is_compatible && known.kind_on_branch.is_some()).then_some(Likeness::Compatible)
}

fn has_same_inputs(candidate: &Candidate, workspace: &Existing, has_siblings: bool) -> bool {
    match candidate.var_files.last() {
        Some(_) if !has_siblings => true,
        Some(_) if workspace.var_files.is_empty() => workspace.environment == candidate.environment,
        Some(own) => workspace.var_files.contains(own),
        None => true,
    }
}
