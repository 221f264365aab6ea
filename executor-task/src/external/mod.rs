//! Runs whose state stays in the configuration's own backend.
//!
//! There is no override file. `get` has the Git credential; `init`, `state pull` and `output` have the phase's cloud
//! credentials instead. The server decides whether the state that a run finds is the workspace's.

mod backend;
mod contents;
mod new_workspace;
mod tfstate;

use std::ffi::OsString;
use std::time::Duration;

use plumbline_formats::protocol::RunPhase;
use plumbline_formats::variables::environment::HTTP_LOGIN;
use plumbline_state_proxy::StateProxy;

pub(crate) use self::backend::{check_declared, init_arguments, is_creation_denied};
pub(crate) use self::contents::{instance_key, is_empty, root_names};
pub(crate) use self::tfstate::{bind_plan, check_plan, copy_applied, inspect, pulled_state};
use crate::error::StepError;
use crate::session::{Session, StopSignal, Timer};

const PULL_TIMEOUT: Duration = Duration::from_secs(300);

/// What leads Terraform to the state: the proxy, or the Terraform workspace of its own backend.
pub(crate) fn state_environment(
    session: &Session,
    proxy: &StateProxy,
) -> Result<Vec<(OsString, OsString)>, StepError> {
    let mut environment = proxy.environment();
    let mut names = session.bundle.environment_variables.iter().map(|variable| variable.key.as_str());
    let own_login = names.find(|name| HTTP_LOGIN.contains(name));
    match (&session.bundle.external, own_login) {
        (None, None) => return Ok(environment),
        (None, Some(name)) => {
            return Err(StepError::Permanent(format!(
                "the environment variable {name} is only for a workspace that keeps its own http backend: remove it from \
                 this one (`plumb var effective` shows where it is set)"
            )));
        }
        // The login alone, with which `terraform_remote_state` reads shared outputs.
        (Some(_), None) => environment.retain(|(name, _)| HTTP_LOGIN.iter().any(|login| name == login)),
        (Some(_), Some(_)) => environment.clear(),
    }
    environment.extend(workspace(session).map(|name| ("TF_WORKSPACE".into(), name.into())));
    Ok(environment)
}

/// The Terraform workspace to select in an external backend.
pub(crate) fn workspace(session: &Session) -> Option<&str> {
    let name = session.bundle.terraform.workspace_name.as_deref();
    name.filter(|_| session.bundle.external.is_some() && !new_workspace::is_used())
}

/// A signal in place of the attempt's for the `state pull` of an apply, which must also follow a cancelled one.
pub(crate) fn own_stop_signal(session: &Session, command: &str) -> Option<(StopSignal, Timer)> {
    let is_needed =
        session.bundle.external.is_some() && session.bundle.phase == RunPhase::Apply && command == "state";
    is_needed.then(|| StopSignal::new(session.settings.grace, RunPhase::Plan).1.within(PULL_TIMEOUT))
}
