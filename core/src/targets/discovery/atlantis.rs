//! Replaces discovery's guesses with the projects of `atlantis.yaml`. Pure.
//!
//! Every project becomes a candidate or is listed with a reason.

use std::collections::{BTreeMap, BTreeSet};

use super::dependencies::order;
use super::listing::Listing;
use super::releases::SETTINGS_FILES;
use super::rules::{SHARED_BACKEND, Survey, key};
use super::tree::{Tree, shown};
use super::var_files::Deployment;
use super::{AtlantisFile, Candidate, Oddity, ProjectSettings, SkippedEntry, environments, names};
use crate::formats::atlantis::{Config, FILES, Project};
use crate::formats::yaml::{self, Dialect};
use crate::targets::workspaces::plan_starts::PlanStart;
use crate::targets::workspaces::{Tool, WorkspaceKind};

const NO_CODE: &str = "the directory does not exist or has no Terraform code";
const LISTED_TWICE: &str = "it is listed twice; give each project its own name";
pub(super) const AUTOPLAN_DISABLED: &str = "autoplan is disabled, so it does not run from Git after the import; once you \
    connect it, its pull requests are planned on request";

pub(super) struct File {
    config: Config,
    pub summary: AtlantisFile,
}

/// `None` if the repository has no such file. The error is the message for the user.
pub(super) fn read(tree: &Tree) -> Result<Option<File>, String> {
    let mut present = FILES.iter().filter_map(|path| Some((*path, tree.contents.get(*path)?)));
    let Some((path, contents)) = present.next() else { return Ok(None) };
    let parsed = contents.as_ref().map_err(|reason| (*reason).to_owned()).and_then(|bytes| {
        Config::parse(bytes).map_err(|error| match error.line() {
            None if !error.problem().contains("line") => format!("{error} (line 1)"),
            None | Some(_) => error.to_string(),
        })
    });
    let config = parsed.map_err(|reason| {
        format!("{path}: {reason}. Fix the file, or ignore it with --ignore-atlantis (`ignore_atlantis` in the API)")
    })?;
    let mut warnings = config.notes.clone();
    warnings.extend(present.map(|(other, _)| format!("{other} also exists and is ignored")));
    Ok(Some(File { config, summary: AtlantisFile { path: path.to_owned(), warnings } }))
}

/// Puts the projects first. Their `depends_on` has project names.
pub(super) fn apply(survey: &Survey<'_>, tree: &Tree, file: &File, branch: &str, listing: &mut Listing) {
    let mut left_out = Listing { candidates: Vec::new(), errors: Vec::new(), skipped: Vec::new() };
    let (mut projects, mut chosen, mut listed) = (Vec::new(), Vec::new(), BTreeSet::new());
    let (mut labels, mut excess) = (BTreeSet::new(), 0);
    for project in &file.config.projects {
        for path in directories(survey, tree, project) {
            let label = project.label(&path);
            let reason = |why: &str| format!("project {label}: {why}");
            listed.insert(path.clone());
            if let Some(why) = skip_reason(survey, project, &path, branch) {
                left_out.skipped.push(SkippedEntry { reason: reason(&why), path });
            } else if !labels.insert(label.clone()) {
                let reason = reason(LISTED_TWICE);
                left_out.errors.push(Oddity { path, reason });
            } else if chosen.len() == survey.candidates_max {
                excess += 1;
            } else if let Some(mut candidate) = candidate(survey, tree, file, project, &path, branch) {
                candidate.settings.atlantis_project = Some(label);
                projects.push(project);
                chosen.push(candidate);
            } else {
                let reason = reason(NO_CODE);
                left_out.errors.push(Oddity { path, reason });
            }
        }
    }
    name(survey, &projects, &mut chosen);
    order(&projects, &mut chosen);
    warn_about_twins(&mut chosen);

    let full = |path: &str, file: &String| tree.resolve(&format!("{path}/{file}"));
    let var_files =
        |one: &Candidate| Vec::from_iter(one.var_files.iter().filter_map(|file| full(&one.path, file)));
    let mut mentioned: BTreeSet<String> = chosen.iter().flat_map(var_files).collect();
    mentioned
        .extend(chosen.iter().filter_map(|one| full(&one.path, one.settings.variant.backend_file.as_ref()?)));
    listing.skipped.retain(|entry| !listed.contains(&entry.path) && !mentioned.contains(&entry.path));
    for error in listing.errors.extract_if(.., |error| error.path != "." && listed.contains(&error.path)) {
        for one in chosen.iter_mut().filter(|one| one.path == error.path) {
            one.warnings.push(error.reason.clone());
        }
    }
    for guess in std::mem::take(&mut listing.candidates) {
        let (path, source) = (&guess.path, &file.summary.path);
        if guess.kind == WorkspaceKind::Helm || (!listed.contains(path) && file.config.discovers(path)) {
            chosen.push(guess);
        } else if listed.contains(path) {
            let reason = format!("var file that no imported project of {source} passes");
            let unused = var_files(&guess).into_iter().filter(|file| mentioned.insert(file.clone()));
            left_out.skipped.extend(unused.map(|path| SkippedEntry { path, reason: reason.clone() }));
        } else if mentioned.insert(path.clone()) {
            let reason = format!("not a project in {source}, and its autodiscovery does not apply");
            left_out.skipped.push(SkippedEntry { path: path.clone(), reason });
        }
    }
    excess += chosen.len().saturating_sub(survey.candidates_max);
    chosen.truncate(survey.candidates_max);
    if excess > 0 {
        let reason = format!("{excess} more candidates are not shown: import them by their paths");
        left_out.errors.push(Oddity { path: ".".into(), reason });
    }
    listing.candidates = chosen;
    listing.errors.extend(left_out.errors);
    listing.errors.sort_by(|one, other| one.path.cmp(&other.path));
    listing.skipped.extend(left_out.skipped);
    listing.skipped.sort_by(|one, other| one.path.cmp(&other.path));
}

/// Whether this reason is about a project that should have been imported.
pub(super) fn is_failure(reason: &str) -> bool {
    [NO_CODE, LISTED_TWICE].iter().any(|why| reason.ends_with(why))
}

/// Why a project cannot be imported beside another workspace.
pub(super) fn same_as(other: &str) -> String {
    format!(
        "it has the same directory, environment, Terraform workspace and var files as {other}; import it with an entry \
         that changes one of them"
    )
}

/// A glob without matches stands for itself, so that it is reported as missing.
fn directories(survey: &Survey<'_>, tree: &Tree, project: &Project) -> Vec<String> {
    let written = project.dir.as_str();
    if !project.dir.is_glob() {
        return vec![
            tree.resolve(written).map_or_else(|| written.to_owned(), |path| shown(&path).to_owned()),
        ];
    }
    let all =
        survey.directories.all.iter().filter(|(_, directory)| directory.kind() != Some(WorkspaceKind::Helm));
    let found = Vec::from_iter(all.map(|(path, _)| shown(path)).filter(|path| project.dir.matches(path)));
    if found.is_empty() { vec![written.to_owned()] } else { found.into_iter().map(str::to_owned).collect() }
}

fn skip_reason(survey: &Survey<'_>, project: &Project, path: &str, branch: &str) -> Option<String> {
    if let Some(pattern) = project.other_branches(branch) {
        return Some(format!("`branch: {pattern}` does not match {branch}; import it with --ref"));
    }
    survey.directories.wrapper_reason(key(path))
}

/// `None` if the directory has no Terraform code.
fn candidate(
    survey: &Survey<'_>,
    tree: &Tree,
    file: &File,
    project: &Project,
    path: &str,
    branch: &str,
) -> Option<Candidate> {
    let exists =
        |file: &str| tree.resolve(&format!("{path}/{file}")).is_some_and(|it| tree.paths.contains(&it));
    let inputs = file.config.inputs(project, path, branch, exists);
    let workspace = Some(inputs.workspace).filter(|name| name != "default");
    // The label decides the environment and the region.
    let mut label = survey.deployment(path, &inputs.var_files).label;
    label.extend(workspace.iter().flat_map(|name| environments::words(name)));
    label.extend(project.name.clone());
    let mut deployment = Deployment { label, files: inputs.var_files, ..Deployment::default() };
    // A variant is part of a workspace's identity, so it names only a file that the var files do not imply.
    let implied = survey.backend_file(path, &deployment.files, &deployment.variant);
    deployment.variant.backend_file = inputs.backend_file.filter(|file| Some(file) != implied.as_ref());
    deployment.variant.backend_config = inputs.backend_settings;
    let found = survey.candidate(path, &deployment);
    let mut candidate = found.filter(|one| one.kind == WorkspaceKind::Terraform)?;
    candidate.terraform_workspace = workspace;
    candidate.tool = project.tool().unwrap_or(candidate.tool);
    candidate
        .warnings
        .retain(|warning| !warning.contains("terraform.workspace") && warning != SHARED_BACKEND);
    candidate.warnings.extend(inputs.notes);
    let mut trigger_paths = inputs.trigger_paths;
    trigger_paths.extend((!inputs.values.is_empty()).then(|| file.summary.path.clone()));
    let settings = ProjectSettings {
        tool_version: project.tool_version().map(str::to_owned),
        trigger_paths,
        link: Some(project.link(branch, &inputs.values)),
        values: inputs.values,
        pull_request_plans: match (project.is_autoplan_disabled(), project.plans_after_review()) {
            (true, _) => Some(PlanStart::OnRequest),
            (false, true) => Some(PlanStart::AfterReview),
            (false, false) => None,
        },
        variant: deployment.variant,
        autoplan_disabled: project.is_autoplan_disabled(),
        ..ProjectSettings::default()
    };
    let mut candidate = Candidate { settings, deployment: Deployment::default(), ..candidate };
    if candidate.settings.autoplan_disabled {
        candidate.warnings.push(AUTOPLAN_DISABLED.into());
    }
    defer_to_settings_file(tree, project, &mut candidate);
    Some(candidate)
}

/// Runs take the tool and version from the directory's settings file, so the workspace must not show others.
fn defer_to_settings_file(tree: &Tree, project: &Project, candidate: &mut Candidate) -> Option<()> {
    let (name, bytes) = SETTINGS_FILES.iter().find_map(|name| {
        let path = format!("{}/{name}", key(&candidate.path));
        Some((name, tree.contents.get(path.trim_start_matches('/'))?.as_ref().ok()?))
    })?;
    let root = yaml::parse(bytes, Dialect::Strict).ok()?;
    let tool =
        root.get("tool").and_then(|tool| Tool::parse(tool.text()?)).filter(|tool| *tool != candidate.tool);
    let versions = [root.get("tool_version"), root.get("terraform").and_then(|block| block.get("version"))];
    let version = versions.into_iter().flatten().find_map(|node| node.text().filter(|text| !text.is_empty()));
    let is_other_version =
        version.is_some_and(|version| Some(version.trim_start_matches('v')) != project.tool_version());
    candidate.tool = tool.unwrap_or(candidate.tool);
    if tool.is_some() && project.tool().is_some() {
        candidate.warnings.push(format!("{name} overrides `terraform_distribution`"));
    }
    if candidate.settings.tool_version.take_if(|_| tool.is_some() || is_other_version).is_some() {
        candidate.warnings.push(format!("{name} overrides `terraform_version`"));
    }
    Some(())
}

/// A project keeps its name if a workspace can have it. The others are named after their directory and Terraform workspace.
fn name(survey: &Survey<'_>, projects: &[&Project], chosen: &mut [Candidate]) {
    let is_valid = |name: &&String| {
        name.len() <= 255
            && name.starts_with(|c: char| c.is_ascii_alphanumeric())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || "_./-".contains(c))
    };
    let kept =
        projects.iter().filter_map(|project| project.name.as_ref()).filter(is_valid).cloned().collect();
    let (mut others, mut choices) = (Vec::new(), Vec::new());
    for (project, candidate) in projects.iter().zip(chosen) {
        match &project.name {
            Some(name) if is_valid(&name) => {
                candidate.name.clone_from(name);
                continue;
            }
            Some(name) => {
                candidate.warnings.push(format!("the project name `{name}` is not a valid workspace name"));
                choices.push(vec![names::sanitize(name)]);
            }
            None => {
                let label = Vec::from_iter(candidate.terraform_workspace.clone());
                choices.push(names::choices(key(&candidate.path), &label, survey.repository));
            }
        }
        others.push(candidate);
    }
    for (candidate, name) in others.into_iter().zip(names::unique(&choices, &kept)) {
        candidate.name = name;
    }
}

/// Projects that differ only in their values, such as `-var`, would be one workspace.
fn warn_about_twins(chosen: &mut [Candidate]) {
    let mut first = BTreeMap::new();
    for one in chosen {
        let place = [&one.path, &one.environment, &one.region].map(String::clone);
        let identity =
            (place, one.terraform_workspace.clone(), one.var_files.clone(), one.settings.variant.clone());
        let name = first.entry(identity).or_insert_with(|| one.name.clone());
        if *name != one.name {
            one.warnings.push(same_as(name));
        }
    }
}
