//! How terraform plans and applies in one run, beyond what the run is for.

use serde::{Deserialize, Serialize};

use crate::protocol::RunCommand;
use crate::text::is_line;

/// Addresses in one list.
const ADDRESSES_MAX: usize = 100;
/// Longest address, in characters.
const ADDRESS_CHARS_MAX: usize = 500;
const PARALLELISM_MAX: u16 = 256;
const LOCK_SECONDS_MAX: u32 = 3_600;

/// Terraform options for a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RunOptions {
    /// Limit the run to these resource addresses and their dependencies (`-target`).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub targets: Vec<String>,
    /// Force replacement of these resource addresses (`-replace`).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub replace: Vec<String>,
    /// Update the state to match the infrastructure without changing resources (`-refresh-only`).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub refresh_only: bool,
    /// `false` plans against the stored state without refreshing it first (`-refresh=false`). Default: `true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refresh: Option<bool>,
    /// Maximum concurrent operations (Terraform's default: 10).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parallelism: Option<u16>,
    /// Seconds that an apply waits for the state lock. Default: no waiting.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lock_timeout_seconds: Option<u32>,
}

impl RunOptions {
    /// The first field that cannot be, and why.
    pub fn check(&self, command: RunCommand) -> Result<(), (&'static str, &'static str)> {
        let invalid = |field, reason| Err((field, reason));
        check_addresses("options.targets", &self.targets)?;
        check_addresses("options.replace", &self.replace)?;
        if command == RunCommand::Drift && !(self.targets.is_empty() && self.replace.is_empty()) {
            return invalid("options", "a drift check cannot target or replace resources");
        }
        if self.refresh_only && (command == RunCommand::Destroy || !self.replace.is_empty()) {
            return invalid("options.refresh_only", "cannot be combined with destroy or replace");
        }
        if self.refresh == Some(false) && (self.refresh_only || command == RunCommand::Drift) {
            return invalid("options.refresh", "a drift check or refresh-only run cannot skip the refresh");
        }
        if self.parallelism.is_some_and(|number| !(1..=PARALLELISM_MAX).contains(&number)) {
            return invalid("options.parallelism", "must be between 1 and 256");
        }
        if self.lock_timeout_seconds.is_some_and(|seconds| seconds > LOCK_SECONDS_MAX) {
            return invalid("options.lock_timeout_seconds", "must be at most 3600");
        }
        Ok(())
    }

    /// What `terraform plan` is given for them.
    pub fn plan_arguments(&self) -> Vec<String> {
        let of = |name: &str, addresses: &[String]| {
            addresses.iter().map(|address| format!("-{name}={address}")).collect::<Vec<_>>()
        };
        let mut arguments =
            [of("target", &self.targets), of("replace", &self.replace), self.apply_arguments()].concat();
        if self.refresh_only {
            arguments.push("-refresh-only".into());
        }
        arguments.extend(self.refresh.map(|refresh| format!("-refresh={refresh}")));
        arguments
    }

    /// What `terraform apply` is given for them; the rest is in the plan.
    pub fn apply_arguments(&self) -> Vec<String> {
        let parallelism = self.parallelism.map(|number| format!("-parallelism={number}"));
        let lock = self.lock_timeout_seconds.map(|seconds| format!("-lock-timeout={seconds}s"));
        parallelism.into_iter().chain(lock).collect()
    }
}

pub(super) fn check_addresses(
    field: &'static str,
    addresses: &[String],
) -> Result<(), (&'static str, &'static str)> {
    if addresses.len() > ADDRESSES_MAX {
        return Err((field, "must list at most 100 addresses"));
    }
    if !addresses.iter().all(|address| is_line(address, ADDRESS_CHARS_MAX)) {
        return Err((field, "each address must be a single line of 1 to 500 characters"));
    }
    Ok(())
}
