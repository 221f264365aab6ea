//! Keeps a stack whose state is stored elsewhere from being created a second time.

use std::path::Path;

use plumbline_formats::configurations::Module;
use plumbline_formats::notices::{Notice, UNADOPTED_STATE};
use plumbline_formats::protocol::RunCommand;

use crate::error::StepError;
use crate::links;
use crate::logs::Log;
use crate::session::Session;

/// Where the local backend keeps the state of the default workspace, and of named workspaces.
const LOCAL_STATES: [&str; 2] = ["terraform.tfstate", "terraform.tfstate.d"];
/// What a committed `.terraform` remembers of another backend and its selected workspace.
const BACKEND_RECORDS: [&str; 2] = ["terraform.tfstate", "environment"];

/// Fails a run that would treat an existing stack as empty; a plan-only run only warns.
pub(crate) fn check(
    session: &Session,
    directory: &Path,
    module: &Module,
    log: &Log,
) -> Result<(), StepError> {
    let bundle = &session.bundle;
    if bundle.state.is_some() || !bundle.terraform.may_have_state_elsewhere {
        return Ok(());
    }
    let has_content = |name: &&str| directory.join(name).metadata().is_ok_and(|file| file.len() > 0);
    let backend = module.backend.as_ref().filter(|backend| backend.is_foreign());
    let (found, push) = match (backend, LOCAL_STATES.into_iter().find(has_content)) {
        (Some(backend), _) => (format!("the configuration uses the backend {}", backend.location()), ""),
        (None, Some(file)) => (format!("the repository contains {file}"), " (or `plumb state push`)"),
        (None, None) => return Ok(()),
    };
    let workspace = bundle.workspace_id;
    let problem = format!(
        "{found}, and Plumbline has no state for this workspace, so existing resources would be created again"
    );
    let remedy = format!(
        "Import the state with `plumb workspace adopt {workspace}`{push}. For a new stack, run `plumb workspace adopt \
         --start-empty {workspace}`"
    );
    if bundle.command != RunCommand::Plan {
        log.notice(Notice::error(UNADOPTED_STATE, &problem).remedy(&remedy));
        return Err(StepError::Permanent(format!("{problem}. {remedy}")));
    }
    log.warning(Notice::warning(UNADOPTED_STATE, problem).remedy(remedy));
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
        log.line(&format!(
            "Ignoring the committed {}: Plumbline stores the state",
            links::shown(&path, root)
        ));
    }
    Ok(())
}
