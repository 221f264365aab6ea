//! The `selection` of a run, which the API and the digest of a plan's effect keep apart from its [`RunOptions`].

use serde::{Deserialize, Serialize};

use super::options::{RunOptions, check_addresses};
use crate::protocol::RunCommand;

/// Limits a run to a part of the configuration, as `options.targets` does.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RunSelection {
    /// Leave out these resource addresses and their dependents (`-exclude`). Requires OpenTofu 1.9.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    /// Only invoke the action at this address (`-invoke`). Requires Terraform 1.14.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invoke: Option<String>,
}

impl RunSelection {
    /// Whether no option is set.
    pub fn is_empty(&self) -> bool {
        self.exclude.is_empty() && self.invoke.is_none()
    }

    /// Whether a run with this selection and these options plans only a part of the configuration.
    pub fn is_partial(&self, options: &RunOptions) -> bool {
        !self.is_empty() || !options.targets.is_empty()
    }

    /// The first invalid field, and the reason.
    pub fn check(
        &self,
        command: RunCommand,
        options: &RunOptions,
    ) -> Result<(), (&'static str, &'static str)> {
        check_addresses("selection.exclude", &self.exclude)?;
        check_addresses("selection.invoke", self.invoke.as_slice())?;
        if !self.is_empty() && (command == RunCommand::Drift || !options.targets.is_empty()) {
            return Err(("selection", "exclude and invoke cannot be combined with targets or a drift check"));
        }
        let plans_resources =
            command == RunCommand::Destroy || !self.exclude.is_empty() || !options.replace.is_empty();
        if self.invoke.is_some() && (plans_resources || options.refresh_only) {
            return Err((
                "selection.invoke",
                "cannot be combined with destroy, exclude, replace or refresh-only",
            ));
        }
        Ok(())
    }

    /// The arguments of `plan`. The saved plan carries them to the apply.
    pub fn plan_arguments(&self) -> Vec<String> {
        let excluded = self.exclude.iter().map(|address| format!("-exclude={address}"));
        excluded.chain(self.invoke.iter().map(|address| format!("-invoke={address}"))).collect()
    }
}
