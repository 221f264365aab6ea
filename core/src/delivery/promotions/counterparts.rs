//! Which workspace of the next environment continues a source, also where each environment has its own directory.

use super::NewPromotion;
use super::rules::{self, Ambiguous, Candidates};
use crate::targets::discovery::{names_environment, without_environments};
use crate::targets::workspaces::{InvalidField, NewWorkspace, Workspace};

/// The target among all workspaces of `next` with the source's repository and kind; `None` if it is still to be created.
///
/// It is the remembered one, or its directory differs at most by the names of the two environments: `envs/dev` and
/// `envs/prod`. Workspace names that differ in this way decide only where the directories do not.
pub(super) fn select(
    source: &Workspace,
    next: &str,
    new: &NewPromotion,
    all: &Candidates<'_>,
) -> Result<Option<Workspace>, Ambiguous> {
    let stem = |text: &str| without_environments(text, [&source.environment, next]);
    let (directory, name) = (stem(&source.tf_working_dir), stem(&source.name));
    let by_directory =
        |one: &Workspace| stem(&one.tf_working_dir) == directory || Some(one.id) == all.remembered;
    let by_name = |one: &Workspace| one.name != source.name && stem(&one.name) == name;
    let among = |is_candidate: &dyn Fn(&Workspace) -> bool| {
        let there = Vec::from_iter(all.there.iter().filter(|one| is_candidate(one)).cloned());
        rules::choose(source, new, &Candidates { there: &there, ..*all }).map(Option::<&Workspace>::cloned)
    };
    let found = match among(&by_directory) {
        Ok(Some(found)) => Some(found),
        Ok(None) => among(&by_name)?,
        Err(Ambiguous) => Some(among(&|one| by_directory(one) && by_name(one))?.ok_or(Ambiguous)?),
    };
    // A workspace that plans `envs/dev` as prod may be a mistake if another one has `envs/prod`.
    let shares_directory = |one: &Workspace| one.tf_working_dir == source.tf_working_dir;
    let is_doubtful = found.as_ref().is_some_and(shares_directory)
        && names_environment(&source.tf_working_dir, &source.environment, next)
        && all.there.iter().any(|one| !shares_directory(one) && stem(&one.tf_working_dir) == directory);
    if is_doubtful { Err(Ambiguous) } else { Ok(found) }
}

/// Refuses a copy that would deploy the source environment's code or values a second time.
pub(super) fn check_copy(source: &Workspace, copy: &NewWorkspace) -> Result<(), InvalidField> {
    let (from, to) = (&source.environment, &copy.environment);
    let (field, what) = if names_environment(&copy.tf_working_dir, from, to) {
        ("target_workspace_id", format!("the directory {}", copy.tf_working_dir))
    } else if let Some(file) = copy.var_files.iter().find(|file| names_environment(file, from, to)) {
        ("var_files", format!("the var file {file}"))
    } else {
        return Ok(());
    };
    let reason = format!(
        "no workspace in {to} matches {}, and a copy would use {what}, which names the environment {from}; import or \
         create the workspace for {to}, and select it with --to",
        source.name
    );
    Err(InvalidField::new(field, reason))
}

/// A workflow's values are those of the source's environment, and a copy without them would deploy the defaults.
pub(super) fn check_workflow(source: &Workspace, next: &str) -> Result<(), InvalidField> {
    let Some(workflow) = source.atlantis_project.as_ref().and_then(|project| project.workflow.as_ref())
    else {
        return Ok(());
    };
    let reason = format!(
        "no workspace in {next} matches {}, which gets values from the Atlantis workflow {workflow}; add a project for \
         {next} to atlantis.yaml",
        source.name
    );
    Err(InvalidField::new("target_workspace_id", reason))
}

/// A copy has no variant, so `get_env` would return its default, which names another environment.
pub(super) fn check_variant(source: &Workspace, next: &str) -> Result<(), InvalidField> {
    let Some(name) = source.variant.as_ref().and_then(|variant| variant.variables.keys().next()) else {
        return Ok(());
    };
    let reason = format!(
        "no workspace in {next} matches {}, whose state {name} selects; import one with --each {name}=VALUE",
        source.name
    );
    Err(InvalidField::new("target_workspace_id", reason))
}
