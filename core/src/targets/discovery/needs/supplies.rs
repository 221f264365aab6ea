//! What a business unit already supplies: the names of its variables, its accounts, and its workspaces' links.

use std::collections::{BTreeMap, BTreeSet};

use crate::formats::configurations::Cloud;
use crate::formats::ids::WorkspaceId;
use crate::formats::variables::files;

#[derive(Default)]
pub(in crate::targets::discovery) struct Supplies {
    /// The variables of each workspace and its sets. `None` has those of all workspaces.
    pub(super) variables: BTreeMap<Option<WorkspaceId>, Variables>,
    /// Each registered AWS account, with its profile name.
    pub(super) aws_accounts: BTreeMap<String, Option<String>>,
    pub(super) gcp_projects: BTreeSet<String>,
    pub(super) azure_subscriptions: BTreeSet<String>,
    pub(super) workspaces: BTreeMap<WorkspaceId, Supplied>,
}

/// Names of variables.
#[derive(Default)]
pub(super) struct Variables {
    pub terraform: BTreeSet<String>,
    pub environment: BTreeSet<String>,
}

impl Variables {
    /// Adds a stored variable under the name that a run sees.
    pub(super) fn add(&mut self, key: &str, is_environment: bool) {
        let key = files::name(key);
        match if is_environment { key.strip_prefix("TF_VAR_") } else { Some(key) } {
            Some(name) => self.terraform.insert(name.to_owned()),
            None => self.environment.insert(key.to_owned()),
        };
    }
}

/// What one workspace has.
#[derive(Clone, Default)]
pub(super) struct Supplied {
    pub aws_account_id: Option<String>,
    pub region: Option<String>,
    pub gcp_project_id: Option<String>,
    pub azure_subscription_id: Option<String>,
    pub aws_profiles: BTreeSet<String>,
    pub executor_profile: Option<String>,
    pub has_pool: bool,
    pub has_build_command: bool,
    pub programs: BTreeMap<String, String>,
    pub keeps_backend: bool,
    pub has_state: bool,
    /// Names of the upstream workspaces.
    pub depends_on: Vec<String>,
}

impl Supplied {
    pub(super) fn account(&self, cloud: Cloud) -> Option<&str> {
        match cloud {
            Cloud::Aws => self.aws_account_id.as_deref(),
            Cloud::Google => self.gcp_project_id.as_deref(),
            Cloud::Azure => self.azure_subscription_id.as_deref(),
        }
    }
}

impl Supplies {
    /// The variables that reach a workspace, or a new one.
    pub(super) fn variables(&self, workspace: Option<WorkspaceId>) -> Variables {
        let mut all = Variables::default();
        for some in [None, workspace].iter().filter_map(|owner| self.variables.get(owner)) {
            all.terraform.extend(some.terraform.iter().cloned());
            all.environment.extend(some.environment.iter().cloned());
        }
        all
    }

    pub(in crate::targets::discovery) fn environment_of(&self, workspace: WorkspaceId) -> BTreeSet<String> {
        self.variables(Some(workspace)).environment
    }

    pub(super) fn is_registered(&self, cloud: Cloud, id: &str) -> bool {
        match cloud {
            Cloud::Aws => self.aws_accounts.contains_key(id),
            Cloud::Google => self.gcp_projects.contains(id),
            Cloud::Azure => self.azure_subscriptions.contains(id),
        }
    }
}
