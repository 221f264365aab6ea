//! Removes sensitive values from what policies return. This runs before findings are shortened, because a value that
//! is cut in half is no longer recognized.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use plumbline_formats::gates::Finding;
use plumbline_formats::plans::SensitiveValues;
use plumbline_formats::releases::{ObjectKey, ReleaseName, add_secret_values};
use plumbline_formats::workspaces::WorkspaceKind;
use serde::Deserialize;
use serde_json::Value;

use super::Outcome;
use crate::environment;
use crate::error::StepError;
use crate::log_redaction::Secrets;
use crate::plan::REDACTED_JSON;
use crate::session::Session;

/// The sources of a run's sensitive values.
pub(super) struct Scrubber {
    input: PathBuf,
    redacted: PathBuf,
    is_helm: bool,
    secret_variables: Vec<String>,
    secrets: Arc<Secrets>,
}

impl Scrubber {
    /// `input` is the file that the policies read.
    pub(super) fn new(session: &Session, input: &Path) -> Self {
        let variables = session.bundle.variables.iter().filter(|variable| variable.is_secret);
        let of_files = session.ignored_files.secrets(|_| true);
        let variables = variables.chain(&of_files).map(|variable| variable.value.clone());
        Self {
            input: input.to_owned(),
            redacted: session.layout.ours.join(REDACTED_JSON),
            is_helm: session.bundle.kind == WorkspaceKind::Helm,
            secret_variables: variables.chain(environment::secrets(&session.bundle)).collect(),
            secrets: Arc::clone(&session.secrets),
        }
    }

    /// Scrubs every text that can come from the input. Rule IDs come from the policy's source and stay as they are.
    pub(super) fn scrub(&self, mut outcome: Outcome) -> Result<Outcome, StepError> {
        if outcome.findings.is_empty() && outcome.errors.is_empty() && outcome.warnings.is_empty() {
            return Ok(outcome);
        }
        let values = self.values()?;
        let scrub = |text: &str| {
            let text = values.scrub(text);
            self.secrets.redact_text(&text).unwrap_or(text)
        };
        let mut suspect = Vec::new();
        for Finding { message, resource, guideline, .. } in &mut outcome.findings {
            for text in [message].into_iter().chain(guideline) {
                *text = scrub(text);
            }
            suspect.extend(resource.as_mut().filter(|resource| scrub(resource) != **resource));
        }
        if !suspect.is_empty() {
            // Waivers match addresses, and an address in the redacted plan reveals nothing new.
            let shown = addresses(&read(&self.redacted)?);
            for resource in suspect.into_iter().filter(|resource| !shown.contains(resource.as_str())) {
                *resource = scrub(resource);
            }
        }
        for text in outcome.errors.iter_mut().chain(&mut outcome.warnings) {
            *text = scrub(text);
        }
        Ok(outcome)
    }

    fn values(&self) -> Result<SensitiveValues, StepError> {
        let json = read(&self.input)?;
        let values = if self.is_helm { of_release(&json) } else { SensitiveValues::of_plan(&json) };
        let mut values = values.map_err(|cause| {
            StepError::Permanent(format!("failed to find the sensitive values of the plan: {cause}"))
        })?;
        self.secret_variables.iter().for_each(|value| values.add(value));
        Ok(values)
    }
}

fn read(path: &Path) -> Result<Vec<u8>, StepError> {
    std::fs::read(path).map_err(StepError::machine("failed to read the plan"))
}

fn of_release(json: &[u8]) -> Result<SensitiveValues, String> {
    let plan: Value = serde_json::from_slice(json).map_err(|error| error.to_string())?;
    let mut values = SensitiveValues::default();
    add_secret_values(&plan, &mut values);
    Ok(values)
}

/// The parts of a plan that name resources.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Named {
    resource_changes: Vec<Change>,
    /// Helm hooks and tests are listed only here.
    manifests: Vec<Value>,
    release: Option<ReleaseName>,
}

#[derive(Deserialize)]
struct Change {
    address: String,
}

/// Empty if the plan cannot be read, so that every resource is scrubbed.
fn addresses(json: &[u8]) -> HashSet<String> {
    let plan: Named = serde_json::from_slice(json).unwrap_or_default();
    let namespace = plan.release.map(|release| release.namespace).unwrap_or_default();
    let objects = plan.manifests.iter().filter_map(|body| ObjectKey::of(body, &namespace));
    let changes = plan.resource_changes.into_iter().map(|change| change.address);
    changes.chain(objects.map(|key| key.to_string())).collect()
}
