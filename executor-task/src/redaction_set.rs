//! Completes the redaction set of a Terraform run with its states, its plan and shared outputs.
//!
//! The bundle supplies the secret variables and their earlier values (`session::secrets_of`). The server keeps an earlier
//! value for as long as the state contains it, which this module reports. `archive` carries the plan's sensitive values to
//! the apply. In a Helm run, the release's values take the place of the state.

use std::collections::BTreeSet;
use std::path::Path;

use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::plans::{secrets_in_plan, secrets_in_state, secrets_in_variables};
use plumbline_formats::protocol::{DeployedSecrets, RunPhase, SharedSecrets};
use plumbline_formats::variables::helm;
use plumbline_state_proxy::StateProxy;
use serde_json::Value;

use crate::encryption;
use crate::error::StepError;
use crate::log_redaction::occurring_in;
use crate::logs::Log;
use crate::plan::unread;
use crate::redacted_outputs::OutputReporter;
use crate::session::Session;
use crate::terraform::Terraform;

/// Digests in one request.
const REPORTED_MAX: usize = 5_000;

/// The secrets that reach a state from outside.
pub(crate) struct Tracked {
    /// The values that the server may keep for later runs of the workspace.
    values: BTreeSet<String>,
    pub(crate) outputs: OutputReporter,
}

/// Adds the sensitive values of the variables and the prior state, and returns the state. Call it before `init`.
pub(crate) fn add_own(session: &Session, state: Option<&Path>) -> Result<Option<Vec<u8>>, StepError> {
    let state =
        state.map(std::fs::read).transpose().map_err(StepError::machine("failed to read the state file"))?;
    let mut values = of_variables(session);
    values.extend(state.as_deref().and_then(secrets_in_state).unwrap_or_default());
    session.secrets.add_many(&values);
    Ok(state)
}

/// Adds the sensitive values of shared outputs, and reports which values the prior state and its outputs contain. Call it
/// before Terraform plans or applies.
pub(crate) async fn add_shared(
    session: &Session,
    terraform: &Terraform<'_>,
    state: Option<Vec<u8>>,
) -> Result<Tracked, StepError> {
    let shared: SharedSecrets = session.callback.direct().post("secrets/shared", &()).await?;
    let mut values = BTreeSet::from_iter(shared.secrets);
    session.secrets.add_many(&values);
    values.extend(of_variables(session).into_iter().chain(session.bundle.secrets.iter().cloned()));
    let of_terragrunt = terraform.record().into_iter().flat_map(|record| &record.secrets);
    let outputs = OutputReporter::new(session, values.iter().chain(of_terragrunt));
    if let Some(state) = state {
        report(session, &values, &state, false).await?;
        outputs.report(&state).await?;
    }
    Ok(Tracked { values, outputs })
}

/// Repeats [`add_own`] and [`add_shared`] for a state that OpenTofu encrypts, in which they found nothing. Call it after
/// `init`.
pub(crate) async fn add_decrypted(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    log: &Log,
) -> Result<(), StepError> {
    let Some(path) = encryption::decrypt_state(session, terraform, proxy, log).await? else { return Ok(()) };
    let state = add_own(session, Some(&path))?;
    add_shared(session, terraform, state).await.map(drop)
}

fn of_variables(session: &Session) -> BTreeSet<String> {
    secrets_in_variables(session.bundle.variables.iter().chain(&session.bundle.environment_variables))
}

/// Adds the sensitive values of the plan, and returns those that the apply does not get as secret variables.
pub(crate) fn add_planned(session: &Session, plan: &Value) -> BTreeSet<String> {
    let values = &secrets_in_plan(plan) - &of_variables(session);
    session.secrets.add_many(&values);
    values
}

/// [`add_own`] and [`add_shared`] for an apply, which has no pinned state.
pub(crate) async fn complete_for_apply(
    session: &Session,
    terraform: &Terraform<'_>,
) -> Result<Tracked, StepError> {
    let file = temporary_file(session)?;
    // `external::inspect` adds an external state, after `init`.
    let exists = session.bundle.external.is_none()
        && plumbline_state_proxy::download(&session.callback, &file).await.map_err(unread)?;
    let state = add_own(session, exists.then_some(&*file))?;
    add_shared(session, terraform, state).await
}

/// Adds the sensitive values of the state that the apply stored.
pub(crate) async fn add_applied(session: &Session) -> Result<(), StepError> {
    let state = download_state(session).await?;
    session.secrets.add_many(&state.as_deref().and_then(secrets_in_state).unwrap_or_default());
    Ok(())
}

async fn download_state(session: &Session) -> Result<Option<Vec<u8>>, StepError> {
    if session.bundle.external.is_some() {
        return Ok(std::fs::read(crate::external::pulled_state(session)).ok());
    }
    if let Ok(state) = std::fs::read(encryption::decrypted_state(session)) {
        return Ok(Some(state));
    }
    let file = temporary_file(session)?;
    let exists = plumbline_state_proxy::download(&session.callback, &file).await.map_err(unread)?;
    exists
        .then(|| std::fs::read(&file))
        .transpose()
        .map_err(StepError::machine("failed to read the state file"))
}

impl Tracked {
    /// Reports which values the state still contains after a successful apply.
    pub(crate) async fn settle(&self, session: &Session) -> Result<(), StepError> {
        if self.values.is_empty() {
            return Ok(());
        }
        let Some(state) = download_state(session).await? else { return Ok(()) };
        // A resource that was not refreshed may hold a value that a failed apply deployed and did not record.
        let options = &session.bundle.options;
        let is_refreshed = !session.bundle.selection.is_partial(options) && options.refresh != Some(false);
        report(session, &self.values, &state, is_refreshed && secrets_in_state(&state).is_some()).await
    }
}

async fn report(
    session: &Session,
    tracked: &BTreeSet<String>,
    state: &[u8],
    is_complete: bool,
) -> Result<(), StepError> {
    let present = occurring_in(tracked, state);
    for values in Vec::from_iter(tracked).chunks(REPORTED_MAX) {
        let mut report = DeployedSecrets::default();
        for value in values {
            let digest = Sha256Digest::of(value.as_bytes());
            if present.contains(value.as_str()) {
                report.present.push(digest);
            } else if is_complete {
                report.absent.push(digest);
            }
        }
        if !report.present.is_empty() || !report.absent.is_empty() {
            session.callback.direct().post::<_, ()>("secrets/deployed", &report).await?;
        }
    }
    Ok(())
}

/// Reports which values a Helm release has: the installed ones in a plan, and the new ones after a successful apply.
pub(crate) async fn report_release(session: &Session, values: &Value) -> Result<(), StepError> {
    let bundle = &session.bundle;
    let mut tracked = secrets_in_variables(bundle.variables.iter().filter(|one| helm::is_value(&one.key)));
    tracked.extend(bundle.secrets.iter().cloned());
    report(session, &tracked, values.to_string().as_bytes(), bundle.phase == RunPhase::Apply).await
}

/// A path that the child cannot read. The file is deleted when the path is dropped.
fn temporary_file(session: &Session) -> Result<tempfile::TempPath, StepError> {
    tempfile::TempPath::try_from_path(session.layout.ours.join("searched-state.json"))
        .map_err(StepError::machine("failed to create a temporary file"))
}
