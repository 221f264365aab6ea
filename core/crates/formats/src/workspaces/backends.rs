//! Where a workspace's state is stored, and what prepares its directory.

use serde::{Deserialize, Serialize};

use crate::text::words;

/// Runs need the `run` and `render` commands and the `TG_` settings of Terragrunt's current CLI.
pub const OLDEST_TERRAGRUNT: semver::Version = semver::Version::new(0, 78, 0);

words! {
    /// Who stores a workspace's state.
    StateMode {
        /// Plumbline stores it, whatever backend the configuration declares.
        Managed => "managed",
        /// It stays in the configuration's own backend. Plumbline keeps a read-only copy.
        External => "external",
    }
}

words! {
    /// A program that prepares the working directory for Terraform.
    Wrapper {
        /// The directory is a Terragrunt unit.
        Terragrunt => "terragrunt",
    }
}

/// Where a workspace's state is stored, and what prepares its directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = WorkspaceBackend)]
pub struct Backend {
    /// Who stores the state.
    pub state_mode: StateMode,
    /// Values of `-backend-config` for an external state: `NAME=VALUE`, or a file relative to the working directory.
    pub backend_config: Vec<String>,
    /// The program that prepares the working directory, if any.
    pub wrapper: Option<Wrapper>,
    /// A shell command that runs in the working directory before each plan.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub build_command: Option<String>,
    /// The exact Terragrunt version. It overrides `.terragrunt-version`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub terragrunt_version: Option<String>,
}

impl Backend {
    /// Whether the state stays in the configuration's own backend.
    pub fn is_external(&self) -> bool {
        self.state_mode == StateMode::External
    }
}

impl Default for Backend {
    fn default() -> Self {
        Self {
            state_mode: StateMode::Managed,
            backend_config: Vec::new(),
            wrapper: None,
            build_command: None,
            terragrunt_version: None,
        }
    }
}
