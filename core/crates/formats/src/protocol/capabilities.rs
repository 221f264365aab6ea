//! What an executor can do that 0.2.0 could not.
//!
//! A custom image lags behind the server, and an executor ignores bundle fields that it does not know. So the server
//! checks this list before it assigns work that an older executor would do incompletely.

use serde::{Deserialize, Serialize};

use super::{IdentityProof, TradeRequest};

/// Checks the gates of catalog instances.
pub const INSTANCE_GATES: &str = "instance_gates";
/// Runs the self-test of `plumb doctor --deep`.
pub const SELF_TEST: &str = "self_test";
/// Sends an object of realistic size in the self-test.
pub const LARGE_SELF_TEST: &str = "large_self_test";
/// Lists the backends of discovered stacks.
pub const STATE_CHECK: &str = "state_check";
/// Plans and applies with the configuration's own backend.
pub const EXTERNAL_STATE: &str = "external_state";
/// Prepares the working directory with Terragrunt.
pub const TERRAGRUNT: &str = "terragrunt";
/// Generates the units of Terragrunt stacks.
pub const TERRAGRUNT_STACKS: &str = "terragrunt_stacks";
/// Gives a run several AWS accounts as named profiles.
pub const AWS_PROFILES: &str = "aws_profiles";
/// Writes the variables that are files, and passes their paths.
pub const SECRET_FILES: &str = "secret_files";
/// Uses a workspace's build command and Terragrunt version.
pub const BUILD_SETTINGS: &str = "build_settings";
/// Unpacks uploaded code instead of cloning.
pub const UPLOADED_SOURCE: &str = "uploaded_source";
/// Follows the `InstanceExtras` of an attempt.
pub const INSTANCE_EXTRAS: &str = "instance_extras";
/// Plans with `-exclude` and `-invoke`.
pub const RUN_SELECTION: &str = "run_selection";
/// Gives a run tokens for the audiences of its workspace.
pub const IDENTITY_TOKENS: &str = "identity_tokens";
/// Restores a workspace's ignored files at their paths.
pub const IGNORED_FILES: &str = "ignored_files";
/// Provides a workspace's pinned programs, and credentials for its build command.
pub const PROGRAMS: &str = "programs";
/// Refuses to apply an empty stack beside a state that no stack matches.
pub const UNMATCHED_STATE: &str = "unmatched_state";
/// Passes the values of the workspace's Atlantis workflow.
pub const WORKFLOW_VALUES: &str = "workflow_values";
/// Plans a workspace with and without an upgrade, and reports the difference.
pub const REHEARSAL: &str = "rehearsal";

/// The capabilities of this version's executor.
pub const ALL: &[&str] = &[
    INSTANCE_GATES,
    SELF_TEST,
    LARGE_SELF_TEST,
    STATE_CHECK,
    EXTERNAL_STATE,
    TERRAGRUNT,
    TERRAGRUNT_STACKS,
    AWS_PROFILES,
    SECRET_FILES,
    BUILD_SETTINGS,
    UPLOADED_SOURCE,
    INSTANCE_EXTRAS,
    RUN_SELECTION,
    IDENTITY_TOKENS,
    IGNORED_FILES,
    PROGRAMS,
    UNMATCHED_STATE,
    WORKFLOW_VALUES,
    REHEARSAL,
];

/// The body of `POST trade`. Older servers ignore the list, and older executors send none.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(from = "Fields")]
pub struct CapableTrade {
    /// The ticket, and who presents it.
    #[serde(flatten)]
    pub request: TradeRequest,
    /// May include names that only a later server knows.
    pub capabilities: Vec<String>,
}

/// An error in a flattened struct would not name its field.
#[derive(Deserialize)]
struct Fields {
    protocol: u32,
    ticket: String,
    nonce: String,
    identity: Option<IdentityProof>,
    #[serde(default)]
    can_scan_inventory: bool,
    #[serde(default)]
    capabilities: Vec<String>,
}

impl From<Fields> for CapableTrade {
    fn from(Fields { protocol, ticket, nonce, identity, can_scan_inventory, capabilities }: Fields) -> Self {
        Self { request: TradeRequest { protocol, ticket, nonce, identity, can_scan_inventory }, capabilities }
    }
}

impl CapableTrade {
    /// The request of an executor of this version.
    pub fn new(request: TradeRequest) -> Self {
        Self { request, capabilities: ALL.iter().map(|name| (*name).to_owned()).collect() }
    }
}

/// Fails with the first required capability that the executor did not report, and the remedy.
pub fn require(reported: &[String], required: &[&str]) -> Result<(), String> {
    match required.iter().find(|name| !reported.iter().any(|known| known == *name)) {
        None => Ok(()),
        Some(name) => Err(format!(
            "the executor is too old: it lacks the capability `{name}`; upgrade the executor image to the server's \
             version, and rebuild custom images from it"
        )),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_list_is_optional_and_an_older_server_can_read_the_request() {
        let old: CapableTrade = serde_json::from_value(
            json!({"protocol": 1, "ticket": "t", "nonce": "n", "can_scan_inventory": true}),
        )
        .unwrap();
        assert!(old.capabilities.is_empty() && old.request.can_scan_inventory);

        let sent = serde_json::to_value(CapableTrade::new(old.request)).unwrap();
        assert_eq!(sent["capabilities"], json!(ALL));
        assert_eq!(serde_json::from_value::<TradeRequest>(sent).unwrap().ticket, "t");
    }

    #[test]
    fn a_missing_capability_is_named_and_an_unknown_one_is_ignored() {
        let reported = ["later".to_owned(), INSTANCE_GATES.to_owned()];
        assert_eq!(require(&reported, &[INSTANCE_GATES]), Ok(()));
        assert_eq!(require(&[], &[]), Ok(()));
        assert!(require(&reported[..1], &[INSTANCE_GATES]).unwrap_err().contains("`instance_gates`"));
    }
}
