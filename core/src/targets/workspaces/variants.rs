//! What selects a workspace's state among those of its directory, besides var files and the Terraform workspace.
//!
//! Only an import sets it, and it is part of the workspace's identity. It is stored in plain text, because the function
//! that imports has no key for variables.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::formats::states::locations::is_public_setting;
use crate::formats::variables::environment::check_name;

const VALUE_BYTES_MAX: usize = 64;
pub(crate) const VARIABLES_MAX: usize = 4;

/// Selects one of the states of a directory.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = WorkspaceVariant)]
pub struct Variant {
    /// The `-backend-config` file with which the state is kept or adopted, relative to the working directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backend_file: Option<String>,
    /// The backend settings that the code and that file lack, such as `key`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub backend_config: BTreeMap<String, String>,
    /// Environment variables of every run. They are not secret. A workspace variable of the same name overrides them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub variables: BTreeMap<String, String>,
}

impl Variant {
    /// Whether it selects nothing.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// `backend_config` as values of `-backend-config`.
    pub(crate) fn backend_settings(&self) -> Vec<String> {
        self.backend_config.iter().map(|(name, value)| format!("{name}={value}")).collect()
    }

    /// The error is the reason.
    pub fn check(&self, working_dir: &str) -> Result<(), String> {
        super::check_var_files(self.backend_file.as_slice(), working_dir).map_err(|wrong| wrong.reason)?;
        if self.backend_file.as_ref().is_some_and(|file| file.contains('=')) {
            return Err("backend_file must not contain =".into());
        }
        if let Some((name, _)) =
            self.backend_config.iter().find(|(name, value)| !is_public_setting(name, value))
        {
            return Err(format!("{name} may be a credential; set it as a secret environment variable"));
        }
        if self.variables.len() > VARIABLES_MAX {
            return Err(format!("must have at most {VARIABLES_MAX} variables"));
        }
        self.variables.iter().try_for_each(|(name, value)| check_name(name).and_then(|()| check_value(value)))
    }
}

/// Accepts the name of an environment.
pub(crate) fn check_value(value: &str) -> Result<(), String> {
    let is_valid = value.len() <= VALUE_BYTES_MAX
        && value.starts_with(|first: char| first.is_ascii_alphanumeric())
        && value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte));
    if is_valid {
        Ok(())
    } else {
        Err(format!("a value must be 1 to {VALUE_BYTES_MAX} letters, digits, dashes, periods or underscores"))
    }
}
