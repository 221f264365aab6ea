//! Reports the outputs of a state that contain a secret variable or another workspace's sensitive output, so that the server
//! serves them as sensitive. A new state is reported before the server gets it.
//!
//! The state's own sensitive values do not count: a copy without the mark, as from `nonsensitive`, is the author's choice.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{BufReader, Read};
use std::path::PathBuf;
use std::sync::Arc;

use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::protocol::{RedactedOutputs, RunPhase};
use plumbline_state_proxy::Delivery;
use serde::Deserialize;
use serde_json::Value;

use crate::callback::Callback;
use crate::error::StepError;
use crate::log_redaction::Secrets;
use crate::session::Session;

/// A shorter value, such as `prod`, is a part of too many ordinary outputs.
const VALUE_BYTES_MIN: usize = 6;

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct OutputReporter {
    callback: Callback,
    phase: RunPhase,
    /// `None` if the run has no such values.
    secrets: Option<Arc<Secrets>>,
}

impl OutputReporter {
    pub(crate) fn new<'a>(session: &Session, values: impl IntoIterator<Item = &'a String>) -> Self {
        let secrets = searched(values).map(Arc::new);
        Self { callback: session.callback.direct(), phase: session.bundle.phase, secrets }
    }

    /// Reports a state that is in memory.
    pub(crate) async fn report(&self, state: &[u8]) -> Result<(), StepError> {
        let found = names(self.secrets.as_deref(), state);
        // Only an apply can remove a secret from an output.
        if found.as_ref().is_some_and(BTreeSet::is_empty) && self.phase == RunPhase::Plan {
            return Ok(());
        }
        self.send(Sha256Digest::of(state), found).await
    }

    /// Reports a state file. A failure is only logged, because the state must be stored in any case.
    pub(crate) async fn report_file(self, path: PathBuf, sha256: Sha256Digest) {
        let secrets = self.secrets.clone();
        let read = move || names(secrets.as_deref(), BufReader::new(File::open(path).ok()?));
        let found = tokio::task::spawn_blocking(read).await.ok().flatten();
        if let Err(error) = self.send(sha256, found).await {
            tracing::warn!(%error, "failed to report the outputs that contain a secret");
        }
    }

    /// Reports each state that Terraform writes through the proxy.
    pub(crate) fn watch(&self, delivery: &Delivery) {
        let reporter = self.clone();
        delivery.before_send(move |path, sha256| Box::pin(reporter.clone().report_file(path, sha256)));
    }

    async fn send(
        &self,
        tfstate_sha256: Sha256Digest,
        names: Option<BTreeSet<String>>,
    ) -> Result<(), StepError> {
        let Some(names) = names else { return Ok(()) };
        let report = RedactedOutputs { tfstate_sha256, names };
        self.callback.post("secrets/outputs", &report).await
    }
}

fn searched<'a>(values: impl IntoIterator<Item = &'a String>) -> Option<Secrets> {
    let values = values.into_iter().map(String::as_str).filter(|value| value.len() >= VALUE_BYTES_MIN);
    let values = Vec::from_iter(values);
    (!values.is_empty()).then(|| Secrets::new(values))
}

/// `None` if the state cannot be read.
fn names(secrets: Option<&Secrets>, state: impl Read) -> Option<BTreeSet<String>> {
    #[derive(Deserialize)]
    struct State {
        outputs: BTreeMap<String, Value>,
    }
    let Some(secrets) = secrets else { return Some(BTreeSet::new()) };
    let State { mut outputs } = serde_json::from_reader(state).ok()?;
    outputs.retain(|_, output| {
        output["sensitive"] != true && secrets.redact_text(&output["value"].to_string()).is_some()
    });
    Some(outputs.into_keys().collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_unmarked_outputs_with_a_distinctive_secret_are_named() {
        let secrets = searched(&["hunter\"2".to_owned(), "prod".to_owned()]);
        let state = json!({ "outputs": {
            "nested": { "value": { "db": ["app:hunter\"2@db"] } },
            "encoded": { "value": "aHVudGVyIjI=" },
            "marked": { "value": "hunter\"2", "sensitive": true },
            "host": { "value": "web-prod.example.com" },
        } });
        let found = names(secrets.as_ref(), state.to_string().as_bytes()).unwrap();
        assert_eq!(Vec::from_iter(found), ["encoded", "nested"]);
        assert_eq!(names(secrets.as_ref(), br#"{"encrypted_data": "x"}"#.as_slice()), None);
    }
}
