//! Where a workspace's state is stored, and what prepares its directory. A run pins these settings when it is created.

use serde::{Deserialize, Serialize};

use super::option_table::with_backend;
use super::{InvalidField, Workspace, WorkspaceChange, WorkspaceKind, backends_store, check_var_files};
use crate::formats::ids::WorkspaceId;
use crate::formats::states::locations::is_public_setting;
use crate::formats::workspaces::backends::OLDEST_TERRAGRUNT;
use crate::platform::db::{DbError, Tx};

pub(crate) use super::backends_store::{find, read};
pub use crate::formats::workspaces::backends::{Backend, StateMode, Wrapper};

const COMMAND_BYTES_MAX: usize = 2000;
const CONFIG_ENTRIES_MAX: usize = 20;
const CONFIG_ENTRY_BYTES_MAX: usize = 1024;

with_backend! {
    /// Request to change where a workspace's state is stored. Omitted fields are unchanged.
    #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct BackendChange {}
}

impl From<BackendChange> for WorkspaceChange {
    fn from(change: BackendChange) -> Self {
        let BackendChange { state_mode, backend_config, wrapper, build_command, terragrunt_version } = change;
        Self { state_mode, backend_config, wrapper, build_command, terragrunt_version, ..Self::default() }
    }
}

impl WorkspaceChange {
    /// `None` if it names no backend setting.
    pub(super) fn backend(&self) -> Option<BackendChange> {
        let Self { state_mode, backend_config, wrapper, build_command, terragrunt_version, .. } =
            self.clone();
        let change = BackendChange { state_mode, backend_config, wrapper, build_command, terragrunt_version };
        (change != BackendChange::default()).then_some(change)
    }
}

impl BackendChange {
    pub(super) const FIELDS: [&str; 5] =
        ["state_mode", "backend_config", "wrapper", "build_command", "terragrunt_version"];

    /// The validated settings after this change.
    pub(crate) fn over(self, before: &Backend, workspace: &Workspace) -> Result<Backend, InvalidField> {
        self.over_directory(before, workspace.kind, &workspace.tf_working_dir)
    }

    /// [`Self::over`] for a workspace that may not exist yet.
    pub(crate) fn over_directory(
        self,
        before: &Backend,
        kind: WorkspaceKind,
        working_dir: &str,
    ) -> Result<Backend, InvalidField> {
        let state_mode = self.state_mode.unwrap_or(before.state_mode);
        let kept = if state_mode == before.state_mode { before.backend_config.clone() } else { Vec::new() };
        let wrapper = self.wrapper.unwrap_or(before.wrapper);
        let text = |new: Option<String>, old| new.or(old).filter(|text| !text.trim().is_empty());
        let wanted = Backend {
            state_mode,
            backend_config: self.backend_config.unwrap_or(kept),
            wrapper,
            build_command: text(self.build_command, before.build_command.clone()),
            terragrunt_version: text(self.terragrunt_version, wrapper.and(before.terragrunt_version.clone())),
        };
        validate(wanted, kind, working_dir)
    }
}

/// The settings with canonical paths. `working_dir` must be canonical.
fn validate(mut backend: Backend, kind: WorkspaceKind, working_dir: &str) -> Result<Backend, InvalidField> {
    let invalid = |reason: String| InvalidField::new("backend_config", reason);
    check_build(&backend)?;
    if kind == WorkspaceKind::Helm && backend != Backend::default() {
        let field = match (backend.wrapper, &backend.build_command) {
            (Some(_), _) => "wrapper",
            (None, Some(_)) => "build_command",
            (None, None) => "state_mode",
        };
        return Err(InvalidField::new(field, "applies only to Terraform workspaces"));
    }
    if !backend.is_external() && !backend.backend_config.is_empty() {
        return Err(invalid("applies only if state_mode is external".into()));
    }
    if backend.backend_config.len() > CONFIG_ENTRIES_MAX {
        return Err(invalid(format!("must have at most {CONFIG_ENTRIES_MAX} entries")));
    }
    for (at, entry) in (1..).zip(&mut backend.backend_config) {
        if entry.len() > CONFIG_ENTRY_BYTES_MAX || entry.contains(char::is_control) {
            return Err(invalid(format!(
                "entry {at} must be one line of at most {CONFIG_ENTRY_BYTES_MAX} bytes"
            )));
        }
        match entry.split_once('=') {
            Some((name, value)) if is_public_setting(name, value) => {}
            // The entry is not quoted: it may be a secret.
            Some(_) => {
                return Err(invalid(format!(
                    "entry {at} is not a setting that is known to hold no secret. Set credentials as secret \
                     environment variables, and other settings in a backend configuration file"
                )));
            }
            None => {
                let files = check_var_files(std::slice::from_ref(entry), working_dir);
                *entry = files.map_err(|wrong| invalid(wrong.reason))?.concat();
            }
        }
    }
    Ok(backend)
}

fn check_build(backend: &Backend) -> Result<(), InvalidField> {
    let is_invalid = |line: &String| line.len() > COMMAND_BYTES_MAX || line.contains(char::is_control);
    if backend.build_command.as_ref().is_some_and(is_invalid) {
        let reason = format!("must be one line of at most {COMMAND_BYTES_MAX} bytes");
        return Err(InvalidField::new("build_command", reason));
    }
    let Some(version) = &backend.terragrunt_version else { return Ok(()) };
    let reason = match semver::Version::parse(version.trim_start_matches('v')) {
        _ if backend.wrapper.is_none() => "applies only to Terragrunt workspaces".to_owned(),
        Ok(version) if version >= OLDEST_TERRAGRUNT => return Ok(()),
        _ => format!("must be an exact version, {OLDEST_TERRAGRUNT} or newer"),
    };
    Err(InvalidField::new("terragrunt_version", reason))
}

/// Stores validated settings of an existing workspace that the caller has locked.
pub(crate) async fn update(tx: &Tx<'_>, id: WorkspaceId, backend: &Backend) -> Result<(), DbError> {
    backends_store::store(tx, id, backend).await?;
    super::store::touch(tx, id).await
}
