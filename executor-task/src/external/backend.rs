//! Which backend a run may keep, how `init` is told about it, and what may be reported of it.

use std::collections::BTreeSet;

use plumbline_formats::states::locations::{BackendLocation, can_keep};
use serde_json::Value;

use super::new_workspace;
use crate::error::StepError;
use crate::session::Session;
use crate::terraform::Terraform;
use crate::{links, modules};

/// A setting with one of these in its name is redacted, unless it is known to be public.
const SECRET_WORDS: [&str; 7] = ["secret", "password", "token", "_key", "credentials", "conn_str", "auth"];

/// Refuses a backend that cannot be kept before `init` contacts it. [`location`] decides about what a file hides.
pub(crate) fn check_declared(session: &Session, terraform: &Terraform<'_>) -> Result<(), StepError> {
    let module = modules::read(terraform.tool_name(), terraform.directory(), &session.layout.repo)?;
    module.backend.map_or(Ok(()), |backend| check_kind(&backend.kind))
}

/// The options of `init`. Empty if Plumbline stores the state.
pub(crate) fn init_arguments(session: &Session, terraform: &Terraform<'_>) -> Result<Vec<String>, StepError> {
    let Some(external) = &session.bundle.external else { return Ok(Vec::new()) };
    // Never a migration, whatever an earlier `init` of a hook or of the plan has left.
    let mut arguments = vec!["-reconfigure".to_owned()];
    let recorded = terraform.record().into_iter().flat_map(|record| &record.backend_config);
    for entry in recorded.chain(&external.backend_config) {
        if !entry.contains('=') && links::resolve(&terraform.path(entry), &session.layout.repo)?.is_none() {
            return Err(StepError::Permanent(format!(
                "the backend configuration file {entry} does not exist in the working directory; correct it with `plumb \
                 workspace update WORKSPACE --backend-config`"
            )));
        }
        arguments.push(format!("-backend-config={entry}"));
    }
    let key = new_workspace::choose_key(session, terraform, &external.backend_config);
    arguments.extend(key.map(|key| format!("-backend-config=key={key}")));
    Ok(arguments)
}

/// Whether `init` failed because it may not create a missing state. `gcs` and `azurerm` lock a state during `init` only to
/// create it.
pub(crate) fn is_creation_denied(output: &str) -> bool {
    // The tools wrap long lines.
    let text = Vec::from_iter(output.split_whitespace()).join(" ");
    [".tflock\" failed", "failed to lock azure state"]
        .iter()
        .filter_map(|words| text.split_once(words))
        .any(|(_, cause)| cause.split(|c: char| !c.is_ascii_alphanumeric()).any(|word| word == "403"))
}

/// The backend that `init` has configured. Its credentials join the redaction set, and are not returned.
pub(super) fn location(session: &Session, terraform: &Terraform<'_>) -> Result<BackendLocation, StepError> {
    let backend = terraform.initialized_backend()?;
    let kind = backend["type"].as_str().unwrap_or("local");
    check_kind(kind)?;
    let settings = backend["config"].as_object().into_iter().flatten();
    let selected = terraform.selected_workspace();
    let location =
        BackendLocation::new(kind, settings.clone(), super::workspace(session).or(selected.as_deref()));
    let is_secret = |name: &str| {
        !location.settings.contains_key(name) && SECRET_WORDS.iter().any(|word| name.contains(word))
    };
    let secrets = settings.filter(|(name, _)| is_secret(name)).filter_map(|(_, value)| Value::as_str(value));
    session.secrets.add_many(&secrets.map(str::to_owned).collect::<BTreeSet<_>>());
    new_workspace::restore(session, location)
}

fn check_kind(kind: &str) -> Result<(), StepError> {
    let why = match kind {
        _ if can_keep(kind) => return Ok(()),
        "local" => "it has no backend or the `local` one, whose state would be deleted with the checkout",
        _ => "it uses HCP Terraform, which would run the plan itself",
    };
    Err(StepError::Permanent(format!(
        "this workspace cannot keep its backend: {why}. Run `plumb workspace update NAME --state-mode managed`, then move \
         the state with `plumb workspace adopt NAME`"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_forbidden_lock_is_a_denied_creation() {
        for (output, is_denied) in [
            (
                "Error loading state: failed to lock azure\nstate: executing request: unexpected status 403 (403 This",
                true,
            ),
            (
                "failed to lock azure state: 2 errors occurred:\n\t* blobs.Client#PutBlockBlob: StatusCode=403 --",
                true,
            ),
            (
                "failed to lock azure state: state blob is already locked\nID: 4031c2d8-403a-4a2f-9403-1f6a",
                false,
            ),
            ("Failed to get existing workspaces: listing blobs: unexpected status 403", false),
            ("writing \"gs://states/app/default.tflock\"\nfailed: googleapi: Error 403: Access denied", true),
            (
                "writing \"gs://states/403/default.tflock\" failed: googleapi: Error 412: conditionNotMet",
                false,
            ),
        ] {
            assert_eq!(is_creation_denied(output), is_denied, "{output}");
        }
    }
}
