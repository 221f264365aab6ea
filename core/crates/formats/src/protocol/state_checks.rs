//! A run that lists the backends of discovered stacks instead of planning. It ends with `POST state-check`.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::terragrunt::GeneratedStack;

/// The name of the Terraform workspace that every backend has.
pub const DEFAULT_WORKSPACE: &str = "default";

/// What one executor checks.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct StateCheck {
    pub probes: BTreeSet<Probe>,
    /// The directories of Terragrunt stack files. Their units are generated and checked.
    pub stacks: Vec<String>,
    /// Values for the settings that a partial `backend` block lacks.
    pub backend_defaults: BTreeMap<String, String>,
}

/// Everything that selects the backend of a stack.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Probe {
    pub directory: String,
    pub is_unit: bool,
    pub is_tofu: bool,
    /// Relative to the directory.
    pub backend_file: Option<String>,
    /// Environment variables.
    pub variables: BTreeMap<String, String>,
}

/// What an executor found. Each error is the reason why something is unchecked.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StateReport {
    pub backends: Vec<(Probe, Result<Located, String>)>,
    /// The keys that may be states, by the URL of their bucket.
    pub objects: BTreeMap<String, BTreeSet<String>>,
    /// The buckets that were searched for the backends without one.
    pub searched: BTreeSet<String>,
    /// For the states that were read, by URL: some resources and module calls of their root modules.
    pub samples: BTreeMap<String, BTreeSet<String>>,
    /// The URLs of the states without resources and outputs.
    #[serde(default)]
    pub destroyed: BTreeSet<String>,
    pub stacks: BTreeMap<String, Result<GeneratedStack, String>>,
}

/// Where a backend keeps its states.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Located {
    /// Such as `s3://states`. `None` if the code leaves it to `-backend-config`.
    pub bucket: Option<String>,
    pub layout: Layout,
    /// `None` if the code leaves the key, or the prefix, to `-backend-config`.
    pub key: Option<String>,
    /// The [`StateCheck::backend_defaults`] that it needs.
    pub defaults: BTreeMap<String, String>,
    /// Why the listing may lack some of its states.
    pub gap: Option<String>,
}

impl Located {
    pub fn is_partial(&self) -> bool {
        self.bucket.is_none() || self.key.is_none()
    }
}

/// How a backend derives the key of an object from its own key and a Terraform workspace.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Layout {
    S3 { workspace_prefix: String },
    Gcs,
    Azure,
}

impl Layout {
    /// The backend setting that holds the key.
    pub fn key_setting(&self) -> &'static str {
        if *self == Self::Gcs { "prefix" } else { "key" }
    }

    pub fn object(&self, key: &str, workspace: &str) -> String {
        let join = |parts: &[&str]| {
            Vec::from_iter(
                parts.iter().flat_map(|part| part.split('/')).filter(|part| !matches!(*part, "" | ".")),
            )
            .join("/")
        };
        match self {
            Self::Gcs => join(&[key, &format!("{workspace}.tfstate")]),
            _ if workspace == DEFAULT_WORKSPACE => key.to_owned(),
            Self::S3 { workspace_prefix } => join(&[workspace_prefix, workspace, key]),
            Self::Azure => format!("{key}env:{workspace}"),
        }
    }

    /// The text around the workspace's name in [`Self::object`].
    pub fn around_workspace(&self, key: &str) -> (String, String) {
        let object = self.object(key, "\0");
        let (before, after) = object.split_once('\0').unwrap_or_default();
        (before.to_owned(), after.to_owned())
    }

    /// The Terraform workspaces of `key` that have a state among the objects.
    pub fn workspaces<'o>(&self, key: &str, objects: &'o BTreeSet<String>) -> BTreeSet<&'o str> {
        let (before, after) = self.around_workspace(key);
        let below = objects.range(before.clone()..).map_while(|object| object.strip_prefix(&before));
        let named = below
            .filter_map(|rest| rest.strip_suffix(&after))
            .filter(|name| !name.is_empty() && !name.contains('/'));
        named.chain([DEFAULT_WORKSPACE]).filter(|name| objects.contains(&self.object(key, name))).collect()
    }

    /// The key that a backend must have for this object to be one of its states.
    pub fn key_of<'o>(&self, object: &'o str) -> &'o str {
        match self {
            Self::S3 { workspace_prefix } => {
                let named = object
                    .strip_prefix(&format!("{workspace_prefix}/"))
                    .and_then(|rest| rest.split_once('/'));
                named.map_or(object, |(_, key)| key)
            }
            Self::Gcs => object.rsplit_once('/').map_or("", |(prefix, _)| prefix),
            Self::Azure => object.rsplit_once("env:").map_or(object, |(key, _)| key),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_backend_finds_only_the_workspaces_of_its_own_key() {
        let s3 = Layout::S3 { workspace_prefix: "env:".into() };
        for (layout, own, others) in [
            (s3, "app env:/dev/app", "app.tflock env:/qa/web/app env:/qa/app2"),
            (Layout::Gcs, "app/default.tfstate app/dev.tfstate", "app/qa.tflock app/db/qa.tfstate"),
            (Layout::Azure, "app appenv:dev", "app2env:qa"),
        ] {
            let objects = own.split(' ').chain(others.split(' ')).map(str::to_owned).collect();
            assert_eq!(Vec::from_iter(layout.workspaces("app", &objects)), ["default", "dev"]);
            assert!(own.split(' ').all(|object| layout.key_of(object) == "app"));
        }
    }
}
