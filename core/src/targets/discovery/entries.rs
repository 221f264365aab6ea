//! Completes the entries of a request with discovery's suggestions. Pure.

use std::collections::BTreeSet;

use super::directories::IGNORED_HELM_BLOCK;
use super::listing::{self, Known};
use super::rules::Survey;
use super::{Candidate, ImportEntry, SkippedEntry, unit_edges};
use crate::targets::workspaces::{WorkspaceKind, check_var_files, check_working_dir};

pub(super) const NO_CODE: &str = "there is no Terraform code and no Helm chart in this directory";
pub(super) const NO_PROJECT: &str =
    "the entry's atlantis_project is not a project of this directory and branch";

/// The workspaces that the entries ask for. `listed` is what discovery shows, whose names they get.
pub(super) fn complete(
    survey: &Survey<'_>,
    entries: &[ImportEntry],
    listed: &[Candidate],
    existing: &[Known],
    skipped: &mut Vec<SkippedEntry>,
) -> Vec<Candidate> {
    let mut taken: BTreeSet<String> = existing.iter().map(|known| known.workspace.name.clone()).collect();
    taken.extend(entries.iter().filter_map(|entry| entry.name.clone()));
    let names = unit_edges::names(listed, existing);
    let mut chosen = Vec::new();
    for entry in entries {
        // The request was validated; this gives the canonical spelling.
        let path = check_working_dir(&entry.path).unwrap_or_else(|_| entry.path.clone());
        let here = Vec::from_iter(listed.iter().filter(|one| one.path == path));
        let mut suggested = projects(entry, &here);
        if suggested.is_empty() && entry.atlantis_project.is_none() {
            suggested.extend(
                suggestions(survey, entry, &path).into_iter().map(|one| as_listed(one, entry, &here)),
            );
            for one in &mut suggested {
                let stage = unit_edges::Stage::of(&with_settings(one.clone(), entry));
                unit_edges::link(survey, &names, &stage, one);
            }
        }
        if entry.already_imported || suggested.is_empty() {
            let reason = match (entry.already_imported, &entry.atlantis_project) {
                (true, _) => "the entry is marked already_imported",
                (false, Some(_)) => NO_PROJECT,
                (false, None) => NO_CODE,
            };
            skipped.push(SkippedEntry { path, reason: reason.into() });
            continue;
        }
        for mut candidate in suggested {
            let is_free = !candidate.listed_name.is_empty() && !taken.contains(&candidate.listed_name);
            if entry.name.is_none() && !is_free && !candidate.already_imported {
                listing::rename(survey, vec![&mut candidate], &taken);
            }
            let candidate = with_settings(candidate, entry);
            taken.insert(candidate.name.clone());
            chosen.push(candidate);
        }
    }
    chosen
}

/// The Atlantis projects that an entry means: the one that its fields identify, or all that match them.
fn projects(entry: &ImportEntry, here: &[&Candidate]) -> Vec<Candidate> {
    let mut found = here.to_vec();
    found.retain(|one| one.settings.atlantis_project.is_some());
    if entry.atlantis_project.is_some() {
        found.retain(|one| one.settings.atlantis_project == entry.atlantis_project);
    }
    let compare = |one: &Candidate| {
        let workspace = one.terraform_workspace.as_deref().unwrap_or("default");
        [
            entry.name.as_ref().map(|name| *name == one.name),
            entry.terraform_workspace.as_ref().map(|name| name == workspace),
            entry.var_files.as_ref().map(|files| *files == one.var_files),
            entry.environment.as_ref().map(|name| *name == one.environment),
        ]
    };
    let best = found.iter().map(|one| compare(one)).max().unwrap_or_default();
    found.retain(|one| compare(one) == best);
    if found.len() > 1 && best.contains(&Some(false)) {
        return Vec::new();
    }
    let mut found = Vec::from_iter(found.into_iter().cloned());
    // An entry that differs from an imported project asks for another workspace.
    for one in &mut found {
        one.already_imported &= !best.contains(&Some(false));
    }
    found
}

/// Adds what discovery shows for the same directory and var files.
fn as_listed(mut candidate: Candidate, entry: &ImportEntry, here: &[&Candidate]) -> Candidate {
    let is_same = |one: &&&Candidate| {
        one.settings.atlantis_project.is_none()
            && one.var_files == candidate.var_files
            && one.settings.variant == candidate.settings.variant
            && one.deployment.workspace == candidate.deployment.workspace
    };
    if let Some(same) = here.iter().find(is_same) {
        candidate.name.clone_from(&same.listed_name);
        candidate.listed_name.clone_from(&same.listed_name);
        candidate.moved_from.clone_from(&same.moved_from);
        candidate.settings.unmatched_state.clone_from(&same.settings.unmatched_state);
        // The database would not recognize a workspace that has this state and no variant.
        let is_same_state = !same.settings.variant.is_empty()
            && entry
                .terraform_workspace
                .as_ref()
                .is_none_or(|name| Some(name) == same.terraform_workspace.as_ref());
        candidate.already_imported = same.already_imported && is_same_state;
    } else {
        candidate.moved_from = here.iter().find_map(|one| one.moved_from.clone());
    }
    candidate
}

fn with_settings(mut candidate: Candidate, entry: &ImportEntry) -> Candidate {
    let (tool, kind) = (candidate.tool, candidate.kind);
    candidate = overridden(candidate, entry);
    // The suggested version is one of the suggested tool.
    let is_same_tool = (tool, kind) == (candidate.tool, candidate.kind);
    let (settings, entry) = (&mut candidate.settings, entry.clone());
    settings.tool_version = entry.tool_version.or(settings.tool_version.take().filter(|_| is_same_tool));
    settings.trigger_paths = entry.trigger_paths.unwrap_or(std::mem::take(&mut settings.trigger_paths));
    settings.depends_on = entry.depends_on.unwrap_or(std::mem::take(&mut settings.depends_on));
    settings.gcp_project_id = entry.gcp_project_id;
    settings.azure_subscription_id = entry.azure_subscription_id;
    let is_terraform = candidate.kind == WorkspaceKind::Terraform;
    settings.wrapper = settings.wrapper.filter(|_| is_terraform);
    settings.state_mode = entry.state_mode.or(settings.state_mode).filter(|_| is_terraform);
    settings.autoplan_disabled = entry.autoplan_disabled.unwrap_or(settings.autoplan_disabled);
    settings.unmatched_state = entry.unmatched_state.or(settings.unmatched_state.take());
    settings.programs = entry.programs.filter(|_| is_terraform).unwrap_or_default();
    candidate.moved_from.take_if(|_| entry.ignore_move);
    candidate
}

/// An entry means each deployment of its directory that its var files, variant, Terraform workspace and environment select.
fn suggestions(survey: &Survey<'_>, entry: &ImportEntry, path: &str) -> Vec<Candidate> {
    let files =
        entry.var_files.as_ref().map(|files| check_var_files(files, path).unwrap_or_else(|_| files.clone()));
    let mut found = survey.candidates(path);
    found.retain(|Candidate { deployment: one, .. }| {
        files.as_ref().is_none_or(|files| *files == one.files)
            && entry.variant.as_ref().is_none_or(|variant| *variant == one.variant)
            && entry
                .terraform_workspace
                .as_ref()
                .zip(one.workspace.as_ref())
                .is_none_or(|(wanted, own)| wanted == own)
    });
    let is_clear = match &found[..] {
        [] => true,
        [only] => files.is_some() || entry.variant.is_some() || only.deployment.files.is_empty(),
        _ => false,
    };
    let warning = if found.iter().any(|one| one.deployment.is_split) {
        "the directory has several states, but the entry selects none; set its variant or terraform_workspace"
    } else {
        "the directory has var files, but the entry selects none; set them with --var-file"
    };
    found
        .retain(|one| is_clear || entry.environment.as_ref().is_none_or(|wanted| *wanted == one.environment));
    if found.is_empty() || (found.len() > 1 && entry.name.is_some()) {
        let mut deployment = survey.deployment(path, &files.unwrap_or_default());
        deployment.variant = entry.variant.clone().unwrap_or(deployment.variant);
        found = Vec::from_iter(survey.candidate(path, &deployment));
        found.iter_mut().filter(|_| !is_clear).for_each(|one| one.warnings.push(warning.into()));
    }
    found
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
        name: entry.name.filter(|_| !suggested.already_imported).unwrap_or(suggested.name),
        aws_account_id: entry.aws_account_id.unwrap_or(suggested.aws_account_id),
        region: entry.region.unwrap_or(suggested.region),
        environment: entry.environment.unwrap_or(suggested.environment),
        environment_guessed: suggested.environment_guessed && !is_confirmed,
        kind: entry.kind.unwrap_or(suggested.kind),
        tool: entry.tool.unwrap_or(suggested.tool),
        terraform_workspace: entry.terraform_workspace.or(suggested.terraform_workspace),
        var_files: entry
            .var_files
            .and_then(|files| check_var_files(&files, &suggested.path).ok())
            .unwrap_or(suggested.var_files),
        warnings,
        ..suggested
    }
}
