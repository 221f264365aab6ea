//! Changed root modules and charts that no opted-in workspace plans.

use super::model::{DirectoryKind, UnplannedDirectory};
use super::selection::Named;
use crate::targets::changes::{NewStack, Uncovered, UncoveredKind};
use crate::targets::workspaces::WorkspaceKind;

/// Longest value that a suggested command repeats.
const ARGUMENT_BYTES_MAX: usize = 200;

/// An affected workspace that is not opted in.
pub(super) fn not_opted_in(workspace: &Named, kind: WorkspaceKind) -> UnplannedDirectory {
    UnplannedDirectory {
        workspace_id: Some(workspace.id),
        workspace_name: Some(workspace.name.clone()),
        commands: vec![opt_in_command(&workspace.name)],
        ..entry(&workspace.directory, kind_of(kind))
    }
}

pub(super) fn opt_in_command(name: &str) -> String {
    format!("plumb workspace git {} --enable", argument(name, "WORKSPACE"))
}

/// Changed code that discovery does not list as a new stack.
pub(super) fn uncovered(found: &Uncovered) -> UnplannedDirectory {
    let kind = match found.kind {
        UncoveredKind::Terraform => DirectoryKind::Terraform,
        UncoveredKind::Helm => DirectoryKind::Helm,
        UncoveredKind::Terragrunt => DirectoryKind::Terragrunt,
    };
    UnplannedDirectory { is_new: found.is_new, ..entry(&found.directory, kind) }
}

/// The entry of a new stack, which is shown while it has no workspace.
pub(super) fn added(stack: &NewStack) -> UnplannedDirectory {
    let kind = if stack.backend.wrapper.is_some() { DirectoryKind::Terragrunt } else { kind_of(stack.kind) };
    UnplannedDirectory { is_new: true, ..entry(&stack.directory, kind) }
}

/// A path for which nothing can be proposed.
pub(super) fn refused(path: &str, why: String) -> UnplannedDirectory {
    UnplannedDirectory { rule_obstacle: Some(why), ..entry(path, DirectoryKind::Terraform) }
}

/// Why a stack that returns is not planned. Its workspace still has credentials.
pub(super) fn retired(name: &str) -> String {
    format!("its earlier workspace {name} does not run from Git; an admin can enable that again")
}

/// The text if it is safe to paste into a shell, and otherwise a placeholder. The author of a pull request chooses its paths.
pub(super) fn argument<'a>(text: &'a str, placeholder: &'a str) -> &'a str {
    let is_safe = (1..=ARGUMENT_BYTES_MAX).contains(&text.len())
        && !text.starts_with('-')
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_./-:@+".contains(&byte));
    if is_safe { text } else { placeholder }
}

fn kind_of(kind: WorkspaceKind) -> DirectoryKind {
    match kind {
        WorkspaceKind::Terraform => DirectoryKind::Terraform,
        WorkspaceKind::Helm => DirectoryKind::Helm,
    }
}

fn entry(directory: &str, kind: DirectoryKind) -> UnplannedDirectory {
    UnplannedDirectory {
        directory: directory.to_owned(),
        kind,
        is_new: false,
        is_file: false,
        moved_from: None,
        workspace_id: None,
        workspace_name: None,
        commands: Vec::new(),
        ignored_by: None,
        rule_obstacle: None,
    }
}
