//! HCP Terraform's variables about the run and its commit, for the runs to which the server gives those about the workspace.
//!
//! They are not in the bundle: the commit is known only after the clone, and no two plans would have the same inputs.

use std::ffi::OsString;
use std::sync::OnceLock;

use plumbline_formats::protocol::Bundle;
use plumbline_formats::variables::environment::{HCP_WORKSPACE_NAME, INPUT_PREFIX};

static CLONED_COMMIT: OnceLock<String> = OnceLock::new();

pub(crate) fn record_commit(commit: &str) {
    CLONED_COMMIT.get_or_init(|| commit.to_owned());
}

/// Each value as an environment variable and as a Terraform variable, unless a user has set it.
pub(crate) fn variables(bundle: &Bundle) -> Vec<(OsString, OsString)> {
    let is_set = |name: &str| bundle.environment_variables.iter().any(|one| one.key == name);
    if !is_set(HCP_WORKSPACE_NAME) {
        return Vec::new();
    }
    let run = format!("run-{}", bundle.run_id.0.simple());
    let mut values = vec![("TFC_RUN_ID", run.as_str())];
    if let Some(commit) = bundle.source.commit.as_ref().or(CLONED_COMMIT.get()) {
        let name = bundle.source.branch.as_str();
        let (branch, tag) = name.strip_prefix("refs/tags/").map_or((name, ""), |tag| ("", tag));
        values.extend([
            ("TFC_CONFIGURATION_VERSION_GIT_COMMIT_SHA", commit.as_str()),
            ("TFC_CONFIGURATION_VERSION_GIT_BRANCH", branch),
            ("TFC_CONFIGURATION_VERSION_GIT_TAG", tag),
        ]);
    }
    let both = values
        .into_iter()
        .flat_map(|(name, value)| ["", INPUT_PREFIX].map(|prefix| ([prefix, name].concat(), value)));
    both.filter(|(name, _)| !is_set(name)).map(|(name, value)| (name.into(), value.into())).collect()
}
