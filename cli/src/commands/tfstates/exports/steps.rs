//! The instructions in an export.

use anyhow::Context as _;
use plumbline_core::formats::text::shell_word;
use plumbline_core::state_backend::tfstates::exports::CurrentState;

use super::files::Place;

/// An override file replaces the code's own `backend` or `cloud` block.
pub(super) const BACKEND_FILE: &str = "backend_override.tf";

pub(super) fn backend(place: &Place) -> anyhow::Result<String> {
    let path = |name: &str| {
        let path = place.directory.join(name);
        let text = serde_json::to_string(path.to_str().context("the directory's path is not UTF-8")?)?;
        anyhow::Ok(text.replace("${", "$${").replace("%{", "%%{"))
    };
    let (file, workspaces) = (path("terraform.tfstate")?, path("workspaces")?);
    Ok(format!(
        "terraform {{\n  backend \"local\" {{\n    path          = {file}\n    workspace_dir = {workspaces}\n  }}\n}}\n"
    ))
}

pub(super) fn of_workspace(state: &CurrentState, place: &Place) -> String {
    let CurrentState { name, environment, repo_url, repo_ref, directory, program, .. } = state;
    let word = |text: &str| shell_word(text).to_string();
    let mut commands = vec![format!("cp {} .", word(&place.directory.join(BACKEND_FILE).to_string_lossy()))];
    commands.push(match &state.terraform_workspace {
        Some(name) => format!("export TF_WORKSPACE={}", word(name)),
        None => "unset TF_WORKSPACE".into(),
    });
    let var_files =
        String::from_iter(state.var_files.iter().map(|file| format!(" -var-file={}", word(file))));
    commands.extend([format!("{program} init -reconfigure"), format!("{program} plan{var_files}")]);
    let code =
        if repo_url.is_empty() { "the code".to_owned() } else { format!("{repo_url} at `{repo_ref}`") };
    format!(
        "# {name} ({environment})\n\n\
         Set the workspace's variables and cloud credentials. Then run this in the directory `{directory}` of {code}.\n\
         The plan should have no changes.\n\n```sh\n{}\n```\n\n\
         To move the state to a shared backend, delete the copy of `{BACKEND_FILE}`, put your `backend` block into the code, and run\n\
         `{program} init -migrate-state`.\n",
        commands.join("\n")
    )
}

pub(super) fn overview(summary: &[String]) -> String {
    format!(
        "# Exported Terraform states\n\n\
         **These files contain secrets.** Each `ENVIRONMENT/WORKSPACE` directory has a state, and a README with its commands.\n\n\
         {}\n\n## Before you stop Plumbline\n\n\
         1. Freeze the business unit, and export again. Otherwise a later apply makes these files outdated.\n\
         2. Copy each workspace's variables from `plumb var effective WORKSPACE`. Secret variables and stored files cannot be read back,\n   \
         so take them from their source.\n\
         3. Point each `terraform_remote_state` block and module source that uses Plumbline at its new location.\n\n\
         Helm releases need no export: their records are in their clusters.\n",
        summary.join("\n")
    )
}

pub(super) const OUTDATED: &str = "# Outdated\n\n\
    **Do not use this state.** Its workspace was renamed, moved or deleted after an earlier export.\n";
