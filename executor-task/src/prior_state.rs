//! Keeps a stack whose state is stored elsewhere from being created a second time.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use plumbline_formats::actions::Action;
use plumbline_formats::configurations::Module;
use plumbline_formats::notices::{Notice, UNADOPTED_STATE};
use plumbline_formats::protocol::RunCommand;

use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;
use crate::terraform::Terraform;
use crate::{generated_backends, links, modules, tfe_hosts};

/// Where the local backend keeps the state of the default workspace, and of named workspaces.
const LOCAL_STATES: [&str; 2] = ["terraform.tfstate", "terraform.tfstate.d"];
/// What a committed `.terraform` remembers of another backend and its selected workspace.
const BACKEND_RECORDS: [&str; 2] = ["terraform.tfstate", "environment"];

/// Whether this attempt has warned already.
static IS_REPORTED: AtomicBool = AtomicBool::new(false);

/// Fails a run that would treat an existing stack as empty; a plan-only run only warns.
pub(crate) fn check(
    session: &Session,
    directory: &Path,
    module: &Module,
    log: &Log,
) -> Result<(), StepError> {
    if !may_be_elsewhere(session) {
        return Ok(());
    }
    let found = match declared(session, directory, module) {
        // Terragrunt is about to generate what it generates, which `check_prepared` then sees.
        None if module.backend.is_none() && session.bundle.terragrunt.is_none() => {
            generated_backends::find(&session.layout.repo, directory)?
        }
        found => found,
    };
    let unmatched = session.bundle.unmatched_state.as_ref();
    let found =
        found.or(unmatched.map(|state| format!("the state {state} matches no stack and may be this one's")));
    found.map_or(Ok(()), |found| report(session, &found, log))
}

/// [`check`] for the files that a hook or Terragrunt has written since.
pub(crate) fn check_prepared(
    session: &Session,
    terraform: &Terraform<'_>,
    log: &Log,
) -> Result<(), StepError> {
    if !may_be_elsewhere(session) || IS_REPORTED.load(Ordering::Relaxed) {
        return Ok(());
    }
    let module = modules::read(terraform.tool_name(), terraform.directory(), &session.layout.repo)?;
    declared(session, terraform.directory(), &module).map_or(Ok(()), |found| report(session, &found, log))
}

fn may_be_elsewhere(session: &Session) -> bool {
    let bundle = &session.bundle;
    bundle.state.is_none() && bundle.terraform.may_have_state_elsewhere && session.bundle.external.is_none()
}

/// Describes the backend or the local state of a directory.
fn declared(session: &Session, directory: &Path, module: &Module) -> Option<String> {
    let (tfe, selected) = (session.bundle.tfe.as_ref(), session.bundle.terraform.workspace_name.as_deref());
    if let Some(backend) = &module.backend
        && backend.is_foreign()
        && !tfe.is_some_and(|tfe| tfe_hosts::is_own_backend(tfe, backend, selected))
    {
        return Some(format!("the configuration uses the backend {}", backend.location()));
    }
    let has_content = |name: &&str| directory.join(name).metadata().is_ok_and(|file| file.len() > 0);
    LOCAL_STATES.into_iter().find(has_content).map(|file| format!("the repository contains {file}"))
}

fn report(session: &Session, found: &str, log: &Log) -> Result<(), StepError> {
    let problem = format!(
        "{found}, and Plumbline has no state for this workspace, so existing resources would be created again"
    );
    let advice = "If the stack is deployed, an admin can import its state.";
    if session.bundle.command != RunCommand::Plan {
        log.notice(Notice::error(UNADOPTED_STATE, &problem).resolved_by(advice, Action::AdoptState));
        let remedy = Action::AdoptState.remedy(advice, &session.subject());
        return Err(StepError::Permanent(format!("{problem}. {remedy}")));
    }
    IS_REPORTED.store(true, Ordering::Relaxed);
    log.warning(Notice::warning(UNADOPTED_STATE, problem).resolved_by(advice, Action::AdoptState));
    Ok(())
}

/// Removes committed states from the checkout: `init` would stop to ask whether to migrate them.
pub(crate) fn remove_committed(root: &Path, directory: &Path, log: &Log) -> Result<(), StepError> {
    let data = links::resolve(&directory.join(".terraform"), root)?;
    let records = data.iter().flat_map(|data| BACKEND_RECORDS.map(|name| data.join(name)));
    for path in LOCAL_STATES.map(|name| directory.join(name)).into_iter().chain(records) {
        let Ok(found) = path.symlink_metadata() else { continue };
        let removed =
            if found.is_dir() { std::fs::remove_dir_all(&path) } else { std::fs::remove_file(&path) };
        removed.map_err(StepError::machine("a committed state cannot be removed from the checkout"))?;
        crate::checkout_changes::record(&path);
        log.line(&format!(
            "Ignoring the committed {}: Plumbline stores the state",
            links::shown(&path, root)
        ));
    }
    Ok(())
}
