//! The enums of a workspace's settings, environment names and promotion chains.

pub mod backends;
pub mod tags;

use serde::{Deserialize, Serialize};

use crate::text::words;

const ENVIRONMENT_CHARS_MAX: usize = 63;

words! {
    /// Type of configuration in the workspace's directory.
    WorkspaceKind {
        /// Terraform or OpenTofu code.
        Terraform => "terraform",
        /// A Helm chart.
        Helm => "helm",
    }
}

words! {
    /// Tool that runs plans and applies.
    Tool {
        /// HashiCorp Terraform.
        Terraform => "terraform",
        /// OpenTofu.
        Tofu => "tofu",
    }
}

words! {
    /// Who can write the workspace's state.
    StateWrites {
        /// Only approved runs.
        RunsOnly => "runs_only",
        /// Runs, and users with permission to write state.
        RunsAndPeople => "runs_and_people",
    }
}

words! {
    /// Storage backend for a workspace's Terraform state.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum StateBackend {
        /// The first state store configured on the workspace's AWS, Azure or GCP account, in that order; else the platform's.
        #[default]
        Automatic => "automatic",
        /// The platform's object store, even if the workspace's cloud accounts have state stores.
        Platform => "platform",
        /// The S3 bucket of the workspace's AWS account.
        S3 => "s3",
        /// The blob container of the workspace's Azure subscription.
        Azureblob => "azureblob",
        /// The Cloud Storage bucket of the workspace's GCP project.
        Gcs => "gcs",
    } with parse
}

/// Refuses what cannot be an environment.
pub fn check_environment(environment: &str) -> Result<(), &'static str> {
    let ok = environment.len() <= ENVIRONMENT_CHARS_MAX
        && environment.starts_with(|c: char| c.is_ascii_alphanumeric())
        && environment.bytes().all(|b| b.is_ascii_alphanumeric() || b"_-".contains(&b));
    if ok { Ok(()) } else { Err("must be 1 to 63 letters, digits, _ or -, starting with a letter or digit") }
}

/// Environments in the order in which changes pass them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chain(Vec<String>);

/// What comes after an environment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Next {
    /// This one.
    Environment(String),
    /// Nothing: it is the last.
    End,
    /// The environment is not in the chain.
    Unknown,
}

impl Chain {
    /// Reads environments, separated by commas: two at least, each once.
    pub fn parse(text: &str) -> Option<Self> {
        let names: Vec<String> = text.split(',').map(|name| name.trim().to_owned()).collect();
        let is_repeated = |at: usize| names[..at].contains(&names[at]);
        let fits = names.len() >= 2
            && names.iter().all(|name| check_environment(name).is_ok())
            && !(0..names.len()).any(is_repeated);
        fits.then_some(Self(names))
    }

    pub fn after(&self, environment: &str) -> Next {
        match self.0.iter().position(|name| name == environment) {
            None => Next::Unknown,
            Some(at) => self.0.get(at + 1).map_or(Next::End, |next| Next::Environment(next.clone())),
        }
    }
}

impl std::fmt::Display for Chain {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0.join(", "))
    }
}
