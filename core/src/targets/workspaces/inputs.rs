//! Var files and the Terraform workspace name: the inputs that distinguish several deployments of one directory.

use super::{InvalidField, NewWorkspace, WorkspaceKind};

const VAR_FILES_MAX: usize = 20;
const VAR_FILE_BYTES_MAX: usize = 512;
const TERRAFORM_WORKSPACE_BYTES_MAX: usize = 128;
/// The Terraform workspace that is selected when none is set.
const DEFAULT_TERRAFORM_WORKSPACE: &str = "default";

/// The var files in their canonical spelling and original order. `working_dir` must be canonical.
///
/// The check is lexical. Code that opens a var file must also check where symlinks lead.
pub(crate) fn check_var_files(files: &[String], working_dir: &str) -> Result<Vec<String>, InvalidField> {
    let invalid = |reason: String| InvalidField::new("var_files", reason);
    if files.len() > VAR_FILES_MAX {
        return Err(invalid(format!("a workspace can have at most {VAR_FILES_MAX} var files")));
    }
    let mut checked = Vec::new();
    for file in files {
        if file.len() > VAR_FILE_BYTES_MAX {
            return Err(invalid(format!("a path must have at most {VAR_FILE_BYTES_MAX} bytes")));
        }
        let path =
            check_var_file(file, working_dir).map_err(|reason| invalid(format!("{file:?} {reason}")))?;
        if checked.contains(&path) {
            return Err(invalid(format!("{file:?} is listed twice")));
        }
        checked.push(path);
    }
    Ok(checked)
}

/// The name to store; `None` for Terraform's `default` workspace.
pub(crate) fn check_terraform_workspace(name: Option<&str>) -> Result<Option<String>, InvalidField> {
    let Some(name) = name.filter(|name| *name != DEFAULT_TERRAFORM_WORKSPACE) else { return Ok(None) };
    // Terraform accepts the characters that need no escaping in a URL path segment.
    let is_valid = name.len() <= TERRAFORM_WORKSPACE_BYTES_MAX
        && name.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '_')
        && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.~$&+=:@".contains(&b));
    let reason =
        "must be 1 to 128 letters, digits and - _ . ~ $ & + = : @, starting with a letter, digit or _";
    is_valid.then(|| Some(name.to_owned())).ok_or_else(|| InvalidField::new("terraform_workspace", reason))
}

/// Rejects Terraform inputs on a Helm workspace, where they would have no effect.
pub(super) fn check_kind(new: &NewWorkspace) -> Result<(), InvalidField> {
    let unsupported = |field| Err(InvalidField::new(field, "applies only to Terraform workspaces"));
    match new.kind {
        WorkspaceKind::Helm if !new.var_files.is_empty() => unsupported("var_files"),
        WorkspaceKind::Helm if new.terraform_workspace.is_some() => unsupported("terraform_workspace"),
        WorkspaceKind::Helm | WorkspaceKind::Terraform => Ok(()),
    }
}

fn check_var_file(path: &str, working_dir: &str) -> Result<String, &'static str> {
    if path.starts_with('/') {
        return Err("must be relative to the working directory");
    }
    if path.contains('\\') || path.chars().any(char::is_control) {
        return Err("must not contain backslashes or control characters");
    }
    if matches!(path.rsplit('/').next(), Some("" | "." | "..")) {
        return Err("must name a file");
    }
    let parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty() && *part != ".").collect();
    if parts.iter().any(|part| part.eq_ignore_ascii_case(".git")) {
        return Err("must not be inside .git");
    }
    let mut depth = working_dir.split('/').filter(|part| *part != ".").count();
    for part in &parts {
        let next = if *part == ".." { depth.checked_sub(1) } else { Some(depth + 1) };
        depth = next.ok_or("is outside the repository; paths are relative to the working directory")?;
    }
    Ok(parts.join("/"))
}
