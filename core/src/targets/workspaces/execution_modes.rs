//! Where `terraform plan` and `terraform apply` run for a configuration with a `cloud` block. The mode only instructs
//! the client: who can write state is decided by `state_writes`, and other runs are not affected.

#[cfg(feature = "store")]
use super::{InvalidField, StateWrites, Workspace, WorkspaceKind};
use crate::formats::text::words;

words! {
    /// Where Terraform runs for a configuration with a `cloud` block.
    #[derive(Default)]
    ExecutionMode {
        /// In a Plumbline run, with gates and approvals.
        #[default]
        Remote => "remote",
        /// On the user's machine, without gates or approvals. Plumbline only stores and locks the state.
        Local => "local",
    }
}

#[cfg(feature = "store")]
impl ExecutionMode {
    /// Refuses local execution where its result could not be stored.
    pub(super) fn check(self, workspace: &Workspace) -> Result<(), InvalidField> {
        let reason = match (self, workspace.kind, workspace.state_writes) {
            (Self::Remote, ..) | (Self::Local, WorkspaceKind::Terraform, StateWrites::RunsAndPeople) => {
                return Ok(());
            }
            (Self::Local, WorkspaceKind::Helm, _) => "applies only to Terraform workspaces",
            (Self::Local, WorkspaceKind::Terraform, StateWrites::RunsOnly) => {
                "local execution writes state outside runs; first allow state writes by users, in the workspace's \
                 settings or with `--state-writes runs_and_people`"
            }
        };
        Err(InvalidField::new("execution_mode", reason))
    }
}
