//! Recognizes candidates that may be the new location of an existing workspace. Pure.
//!
//! Discovery reads one commit, so the evidence is in backends and names. Equally likely candidates are all flagged: a wrong flag costs a
//! confirmation, and a missed move duplicates resources.

use std::collections::BTreeSet;

use super::listing::{Known, Listing, set_var_files};
use super::rules::{Survey, key};
use super::tree::{Tree, split};
use super::{Candidate, MovedWorkspace, Oddity};
use crate::formats::actions::{Action, Subject};
use crate::targets::workspaces::imports::Existing;

pub(super) fn mark(survey: &Survey<'_>, tree: &Tree, existing: &[Known], listing: &mut Listing) {
    let has_code = |known: &&Known| {
        let path = tree.resolve(key(&known.workspace.tf_working_dir));
        path.is_some_and(|path| {
            survey.directories.all.contains_key(path.as_str())
                || survey.directories.units.may_generate(tree, &path)
        })
    };
    for known in existing.iter().filter(|known| known.kind_on_branch.is_some() && !has_code(known)) {
        let Existing { name, tf_working_dir: path, .. } = &known.workspace;
        let is_new = |one: &&mut Candidate| {
            !one.already_imported
                && Some(one.kind) == known.kind_on_branch
                // A stack can become a unit as it moves, but a unit cannot run without its `terragrunt.hcl`.
                && (!known.is_unit || survey.directories.units.all.contains_key(key(&one.path)))
        };
        let mut likely = Vec::from_iter(listing.candidates.iter_mut().filter(is_new));
        let has_backend = |one: &&mut Candidate| {
            known.locations.declared.as_deref().is_some_and(|own| one.state_location() == Some(own))
        };
        if likely.iter().any(has_backend) {
            likely.retain(has_backend);
        }
        let has_one_directory = BTreeSet::from_iter(likely.iter().map(|one| &one.path)).len() == 1;
        let best = likely.iter().map(|one| evidence(&known.workspace, one)).max().unwrap_or_default();
        let is_plausible = has_one_directory || best.0 != <_>::default();
        likely.retain(|one| is_plausible && evidence(&known.workspace, one) == best);
        if likely.is_empty() {
            let reason = format!(
                "the directory of workspace {name} has no code on this branch; if it moved, run `plumb workspace update \
                 {name} --dir NEW` instead of importing it again"
            );
            listing.errors.push(Oddity { path: path.clone(), reason });
        }
        for one in likely {
            let command = Action::setting("dir", &one.path).command(&Subject::workspace(name));
            one.moved_from.get_or_insert(MovedWorkspace { name: name.clone(), path: path.clone(), command });
        }
    }
    for known in existing.iter().filter(|known| known.kind_on_branch.is_some()) {
        mark_renamed_var_file(tree, &known.workspace, listing);
    }
}

/// If a workspace's last var file is gone, any new environment of its directory may be the same under another name.
fn mark_renamed_var_file(tree: &Tree, workspace: &Existing, listing: &mut Listing) {
    let Existing { name, tf_working_dir: directory, var_files, .. } = workspace;
    let file = var_files.last().and_then(|file| tree.resolve(&format!("{directory}/{file}")));
    let Some(path) = file.filter(|path| !tree.paths.contains(path)) else { return };
    for one in listing.candidates.iter_mut().filter(|one| one.path == *directory && !one.already_imported) {
        let command = set_var_files(name, &one.var_files);
        one.moved_from.get_or_insert(MovedWorkspace { name: name.clone(), path: path.clone(), command });
    }
}

/// Strongest first: the project has the workspace's name, the paths end alike in the same environment, they have the same
/// parent, they end alike. Then whether the inputs are the same, which selects among the candidates of a directory.
fn evidence(workspace: &Existing, new: &Candidate) -> ((bool, usize, bool, usize), bool) {
    let old = &workspace.tf_working_dir;
    let same_end = old.rsplit('/').zip(new.path.rsplit('/')).take_while(|(old, new)| old == new).count();
    let is_same_environment = new.environment_guessed || new.environment == workspace.environment;
    let place = (
        new.settings.atlantis_project.as_ref() == Some(&workspace.name),
        if is_same_environment { same_end } else { 0 },
        split(old).0 == split(&new.path).0,
        same_end,
    );
    let file = |files: &[String]| files.last().map(|file| split(file).1.to_owned());
    let has_same_inputs = file(&workspace.var_files) == file(&new.var_files)
        && workspace.terraform_workspace == new.terraform_workspace;
    (place, has_same_inputs)
}
