//! Reconciles candidates with the entries of a request and with the workspaces that exist. Pure.

use std::collections::BTreeSet;

use super::directories::IGNORED_HELM_BLOCK;
use super::rules::Survey;
use super::{Candidate, ImportEntry, SkippedEntry};
use crate::targets::workspaces::imports::Existing;
use crate::targets::workspaces::{WorkspaceKind, check_var_files, check_working_dir};

/// Flags the candidates that are imported, and gives the others names that are free in the business unit.
///
/// Account, region and environment are not compared: users correct them after an import, and a second workspace for the
/// same code and inputs would manage the same resources.
pub(super) fn mark_imported(survey: &Survey<'_>, candidates: &mut [Candidate], existing: &[Existing]) {
    let all = candidates.to_vec();
    for candidate in candidates.iter_mut() {
        let has_siblings = all.iter().filter(|other| other.path == candidate.path).count() > 1;
        let is_same = |workspace: &&Existing| {
            let has_same_inputs = match candidate.var_files.last() {
                Some(_) if !has_siblings => true,
                Some(_) if workspace.var_files.is_empty() => workspace.environment == candidate.environment,
                Some(own) => workspace.var_files.contains(own),
                None => true,
            };
            workspace.is_of_repository && workspace.tf_working_dir == candidate.path && has_same_inputs
        };
        if let Some(workspace) = existing.iter().find(is_same) {
            candidate.already_imported = true;
            candidate.name.clone_from(&workspace.name);
        }
    }
    // Only colliding names change, so that a partial import does not rename the remaining candidates.
    let mut taken: BTreeSet<String> = existing.iter().map(|workspace| workspace.name.clone()).collect();
    let new = candidates.iter_mut().filter(|candidate| !candidate.already_imported);
    let colliding = new.filter(|candidate| !taken.insert(candidate.name.clone())).collect();
    survey.rename(colliding, &taken);
}

pub(super) const NO_CODE: &str = "there is no Terraform code and no Helm chart in this directory";

/// The workspaces that the entries ask for, completed with discovery's suggestions.
pub(super) fn complete(
    survey: &Survey<'_>,
    entries: &[ImportEntry],
    existing: &[Existing],
    skipped: &mut Vec<SkippedEntry>,
) -> Vec<Candidate> {
    // Entries get the names that discovery shows for them.
    let mut discovered = survey.found().candidates;
    mark_imported(survey, &mut discovered, existing);
    let mut taken: BTreeSet<String> = existing.iter().map(|workspace| workspace.name.clone()).collect();
    taken.extend(entries.iter().filter_map(|entry| entry.name.clone()));
    let mut chosen = Vec::new();
    for entry in entries {
        // The request was validated; this gives the canonical spelling.
        let path = check_working_dir(&entry.path).unwrap_or_else(|_| entry.path.clone());
        let suggested = suggestions(survey, entry, &path);
        if entry.already_imported || suggested.is_empty() {
            let reason = match entry.already_imported {
                true => "the entry is marked already_imported",
                false => NO_CODE,
            };
            skipped.push(SkippedEntry { path, reason: reason.into() });
            continue;
        }
        for mut candidate in suggested {
            let shown =
                discovered.iter().find(|one| one.path == path && one.var_files == candidate.var_files);
            match shown.filter(|shown| !taken.contains(&shown.name)) {
                Some(shown) => candidate.name.clone_from(&shown.name),
                None => survey.rename(vec![&mut candidate], &taken),
            }
            let candidate = overridden(candidate, entry);
            taken.insert(candidate.name.clone());
            chosen.push(candidate);
        }
    }
    chosen
}

/// Without `var_files`, an entry means each deployment of its directory, or those of the environment that it specifies.
fn suggestions(survey: &Survey<'_>, entry: &ImportEntry, path: &str) -> Vec<Candidate> {
    if let Some(files) = &entry.var_files {
        let files = check_var_files(files, path).unwrap_or_else(|_| files.clone());
        return survey.candidate(path, &survey.deployment(path, &files)).into_iter().collect();
    }
    let mut found = survey.candidates(path);
    if found.iter().all(|one| one.var_files.is_empty()) {
        return found;
    }
    found.retain(|one| entry.environment.as_ref().is_none_or(|wanted| *wanted == one.environment));
    if found.len() == 1 || (found.len() > 1 && entry.name.is_none()) {
        return found;
    }
    let plain = survey.candidate(path, &survey.deployment(path, &[]));
    let warning = "the directory has var files, but the entry selects none; set them with --var-file";
    plain
        .into_iter()
        .map(|one| Candidate { warnings: [one.warnings, vec![warning.into()]].concat(), ..one })
        .collect()
}

fn overridden(suggested: Candidate, entry: &ImportEntry) -> Candidate {
    let entry = entry.clone();
    let is_confirmed = entry
        .environment
        .as_ref()
        .is_some_and(|environment| *environment != suggested.environment || !entry.environment_guessed);
    let mut warnings = suggested.warnings;
    if entry.terraform_workspace.is_some() && entry.terraform_workspace != suggested.terraform_workspace {
        warnings.retain(|warning| !warning.contains("terraform.workspace"));
    }
    if entry.kind == Some(WorkspaceKind::Helm) {
        warnings.retain(|warning| warning != IGNORED_HELM_BLOCK);
    }
    Candidate {
        cluster_id: entry.cluster_id,
        name: entry.name.unwrap_or(suggested.name),
        aws_account_id: entry.aws_account_id.unwrap_or(suggested.aws_account_id),
        region: entry.region.unwrap_or(suggested.region),
        environment: entry.environment.unwrap_or(suggested.environment),
        environment_guessed: suggested.environment_guessed && !is_confirmed,
        kind: entry.kind.unwrap_or(suggested.kind),
        tool: entry.tool.unwrap_or(suggested.tool),
        terraform_workspace: entry.terraform_workspace.or(suggested.terraform_workspace),
        warnings,
        ..suggested
    }
}

impl From<Candidate> for ImportEntry {
    fn from(candidate: Candidate) -> Self {
        Self {
            path: candidate.path,
            name: Some(candidate.name),
            aws_account_id: Some(candidate.aws_account_id),
            region: Some(candidate.region),
            environment: Some(candidate.environment),
            kind: Some(candidate.kind),
            var_files: Some(candidate.var_files),
            terraform_workspace: candidate.terraform_workspace,
            tool: Some(candidate.tool),
            cluster_id: candidate.cluster_id,
            environment_guessed: candidate.environment_guessed,
            already_imported: candidate.already_imported,
            backend: candidate.backend,
            warnings: candidate.warnings,
        }
    }
}
