//! Changed root modules and charts that no opted-in workspace plans.

use super::model::{DirectoryKind, UnplannedDirectory};
use super::selection::Named;
use crate::formats::configurations::is_backend_file;
use crate::targets::changes::{Uncovered, UncoveredKind, UnusedFile};

/// Longest value that a suggested command repeats.
const ARGUMENT_BYTES_MAX: usize = 200;

/// An affected workspace that is not opted in.
pub(super) fn not_opted_in(workspace: &Named, kind: DirectoryKind) -> UnplannedDirectory {
    UnplannedDirectory {
        directory: workspace.directory.clone(),
        kind,
        is_new: false,
        is_file: false,
        moved_from: None,
        workspace_id: Some(workspace.id),
        workspace_name: Some(workspace.name.clone()),
        commands: vec![opt_in(&reference(workspace))],
        ignored_by: None,
        rule_obstacle: None,
    }
}

/// One entry for each workspace of `tracking` that moves to the directory, or else one that proposes a new workspace.
pub(super) fn uncovered(
    found: &Uncovered,
    tracking: &[&Named],
    url: &str,
    branch: &str,
) -> Vec<UnplannedDirectory> {
    let directory = argument(&found.directory, "DIRECTORY");
    let name = found.directory.trim_matches('.').replace('/', "-");
    let name = argument(&name, "NAME");
    let create = create(name, url, branch, directory);
    let (kind, commands) = match found.kind {
        UncoveredKind::Terraform => (DirectoryKind::Terraform, vec![create, opt_in(name)]),
        UncoveredKind::Helm => {
            (DirectoryKind::Helm, vec![create + " --kind helm --cluster CLUSTER", opt_in(name)])
        }
        UncoveredKind::Terragrunt => {
            (DirectoryKind::Terragrunt, vec![create + " --terragrunt", opt_in(name)])
        }
    };
    let new = UnplannedDirectory {
        directory: found.directory.clone(),
        kind,
        is_new: found.is_new,
        is_file: false,
        moved_from: None,
        workspace_id: None,
        workspace_name: None,
        commands,
        ignored_by: None,
        rule_obstacle: None,
    };
    let moved = tracking.iter().filter(|one| Some(&one.directory) == found.moved_from.as_ref()).map(|one| {
        let mut commands = vec![format!("plumb workspace update {} --dir {directory}", reference(one))];
        commands.extend((!one.is_opted_in).then(|| opt_in(&reference(one))));
        UnplannedDirectory {
            moved_from: found.moved_from.clone(),
            workspace_id: Some(one.id),
            workspace_name: Some(one.name.clone()),
            commands,
            ..new.clone()
        }
    });
    let moved = Vec::from_iter(moved);
    if moved.is_empty() { vec![new] } else { moved }
}

/// A new environment of a directory that has workspaces. Directory rules create no workspace for it.
pub(super) fn unused_file(file: &UnusedFile, url: &str, branch: &str) -> UnplannedDirectory {
    let create = create("NAME", url, branch, argument(&file.working_dir, "DIRECTORY"));
    let option =
        if is_backend_file(&file.argument) { "--keep-backend --backend-config" } else { "--var-file" };
    UnplannedDirectory {
        directory: file.path.clone(),
        kind: DirectoryKind::Terraform,
        is_new: false,
        is_file: true,
        moved_from: None,
        workspace_id: None,
        workspace_name: None,
        commands: vec![format!("{create} {option} {}", argument(&file.argument, "FILE")), opt_in("NAME")],
        ignored_by: None,
        rule_obstacle: None,
    }
}

fn create(name: &str, url: &str, branch: &str, directory: &str) -> String {
    format!(
        "plumb workspace create {name} --environment ENVIRONMENT --repo-url {} --repo-ref {} --dir {directory}",
        argument(url, "URL"),
        argument(branch, "BRANCH"),
    )
}

/// The text if it is safe to paste into a shell, and otherwise a placeholder. The author of a pull request chooses its paths.
pub(super) fn argument<'a>(text: &'a str, placeholder: &'a str) -> &'a str {
    let is_safe = (1..=ARGUMENT_BYTES_MAX).contains(&text.len())
        && !text.starts_with('-')
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_./-:@+".contains(&byte));
    if is_safe { text } else { placeholder }
}

fn opt_in(workspace: &str) -> String {
    format!("plumb workspace git {workspace} --enable")
}

fn reference(workspace: &Named) -> String {
    let id = workspace.id.to_string();
    if workspace.has_namesake { id } else { argument(&workspace.name, &id).to_owned() }
}
